/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_conf_parse_parts.h - what the files of the parser share: fence_conf_parse.c reads the settings one by
 * one, fence_conf_parse_legs.c the levels of a node and, at the end, the devices that they name.
 *
 * Callers: these files.
 */
#ifndef HOLDFAST_FENCE_CONF_PARSE_PARTS_H
#define HOLDFAST_FENCE_CONF_PARSE_PARTS_H

#include "base/conf.h"
#include "fence-agents/fencer/fence_conf_parse.h"

enum fence_section { SECTION_NONE, SECTION_DEVICE, SECTION_TARGET };

/* A leg whose device is still a name. */
struct fence_leg_ref {
	size_t target, leg;
	char *device;
	unsigned column;
};

struct fence_parse {
	struct fence_conf *conf;
	struct fence_conf_secret *secret;
	struct err *err;
	struct conf_reader reader;
	enum fence_section section;
	unsigned section_line, section_column; /* of the name that opened it */
	int has_heartbeat;		       /* the open section is a node of a cluster */
	unsigned parallel_line;		       /* FENCE_PARALLEL of this section; 0: not given */
	unsigned unlisted_line;		       /* FENCE_UNLISTED of this section; 0: not given */
	unsigned cuts_power_line;	       /* FENCE_CUTS_POWER likewise */
	unsigned trusts_off_line;	       /* FENCE_TRUST_OFF likewise */
	unsigned off_time_line;		       /* FENCE_OFF_TIME of this section; 0: not given */
	unsigned seen_line[16];		       /* by index into fence_settings, global ones only */
	struct fence_leg_ref *refs;
	size_t refs_count;
};

/* fence_conf_parse.c: errors say where, and return their code. */
int fence_parse_fail(struct fence_parse *p, unsigned line, unsigned column, const char *word,
		     const char *next, const char *problem);
int fence_parse_fail_word(struct fence_parse *p, size_t i, const char *problem);
int fence_parse_fail_memory(struct fence_parse *p);
int fence_parse_number(struct fence_parse *p, size_t i, unsigned min, unsigned max,
		       unsigned *value);
struct fence_target *fence_parse_target(struct fence_parse *p);

/* fence_conf_parse_legs.c */
int fence_set_level(struct fence_parse *p);
int fence_leg_resolve(struct fence_parse *p, const struct fence_leg_ref *ref);
void fence_legs_sort(struct fence_target *target);

#endif
