/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * source_io.h - what a file system is mounted from. Caller: file_system_io.c.
 *
 * `name` is what the package says, and `source` what source_resolve() has made of it. These calls may wait for a disk.
 */
#ifndef HOLDFAST_KEEPER_SOURCE_IO_H
#define HOLDFAST_KEEPER_SOURCE_IO_H

#include <limits.h>

#include "failover/keeper/resource.h"

/* Of this machine, unlike //server/share. */
int source_is_path(const char *name);

/* Wait so long for a path that is missing. udev may be late with a link. */
void source_await(const char *name, int64_t ms);

/* The node of a block device; any other source as it is. RC_CONFIG: the path or the tag is missing. */
int source_resolve(const struct keeper *keeper, const char *name, char source[PATH_MAX],
		   struct err *err);

/* RC_CONFIG: it names a disk that is not guarded, and not below /dev. */
int source_name_check(const struct keeper *keeper, const char *name, struct err *err);

/* S12. RC_CONFIG: the device is another package's, or it may be a copy of the one that is meant. */
int source_identity_check(const struct keeper *keeper, const char *name, const char *source,
			  struct err *err);

/* RC_CONFIG: the end of a mount with these options (or NULL) could not be proven, or they do not fit the source. */
int source_options_check(const struct keeper *keeper, const char *source, const char *options,
			 struct err *err);

#endif
