/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_metadata.h - what the XML says that an agent prints for `metadata`.
 *
 * Callers: agent_catalog.c and the fuzzer. The text comes from a program that anybody may have
 * written: nothing is fetched, no entity is expanded, a document type is refused.
 */
#ifndef HOLDFAST_AGENT_METADATA_H
#define HOLDFAST_AGENT_METADATA_H

#include <stddef.h>

struct agent_info {
	char *name;	    /* "fence_ipmi" */
	char *path;	    /* absolute */
	char *device_class; /* "lights-out"; "-" when the metadata does not say */
	char *shortdesc;    /* "" when unknown */
	int native;	    /* made with the SDK: answers json=1, has probe */
	int has_off, has_on, has_reboot, has_status, has_list, has_probe;
	int takes_plug;	   /* has plugs, and a plug or port parameter for them */
	char **parameters; /* names of all of them, the old ones too */
	size_t parameters_count;
	int valid;     /* metadata is well-formed and has the fence agent shape */
	char *problem; /* why not valid, one sentence; "" when valid */
};

/* Fill everything in *info that metadata tells: class, shortdesc, native, has_*, takes_plug, parameters,
 * valid, problem. Members that are pointers must be NULL before. Returns 0, or RC_INTERNAL when
 * memory ran out. */
int agent_metadata_read(const char *xml, size_t bytes, struct agent_info *info);

#endif
