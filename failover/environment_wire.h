/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * environment_wire.h - a package as the shell variables that scripts for Serviceguard expect.
 *
 * Callers: the keeper, cmgetpkgenv.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_ENVIRONMENT_WIRE_H
#define HOLDFAST_ENVIRONMENT_WIRE_H

#include "failover/package_wire.h"

/* Enough for any package: quoting makes a text four times as long at most. */
enum { ENVIRONMENT_BYTES = 8 * PACKAGE_TEXT_MAX };

/* Lines for bash, such as SG_SERVICE_NAME[0]='db'. */
void environment_write(const struct package *package, const char *log_path,
		       char text[ENVIRONMENT_BYTES]);

#endif
