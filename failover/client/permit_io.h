/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * permit_io.h - systemd starts a unit of a package only where that package's keeper permits it (S11).
 *
 * Callers: packaged demands permits, and the keeper gives them.
 *
 * A permit is an empty file with the unit's name in /run/holdfast/units. A drop-in asserts that it is there
 * (AssertPathExists= of systemd.unit(5)). That holds whoever asks for the start: another unit, a timer, an upgrade, an admin.
 * The drop-in is in /etc and the permit in /run, so the unit cannot start at a boot either. On a
 * machine that is no node any more the assertion always holds.
 *
 * A unit is named as in the package's file: without a suffix it is a service.
 */
#ifndef HOLDFAST_PERMIT_IO_H
#define HOLDFAST_PERMIT_IO_H

#include <jansson.h>

#include "base/err.h"

enum { UNIT_NAME_BYTES = 272 };

#define HANDOVER_UNIT "holdfast-handover.service"

/* The name with its suffix. Returns `id`. */
const char *unit_id(const char *unit, char id[UNIT_NAME_BYTES]);

/* Without a question to systemd. 0 proves nothing. */
int unit_is_seen_active(const char *name);

/* Both may be repeated. 0 or RC_INTERNAL. */
int permit_give(const char *unit, struct err *err);
int permit_withdraw(const char *unit, struct err *err);

/* 1 or 0. */
int permit_is_given(const char *unit);

/* Write the drop-in of each unit whose id is a key of `packages`; the value names its package. With `is_complete`, remove all
 * other such drop-ins. Without systemd it does nothing. 0 or RC_INTERNAL; it does all that it can. */
int permits_demand(json_t *packages, int is_complete, struct err *err);

/* Has a drop-in changed since permits_reloaded()? Then systemd must reload. That outlasts the process. */
int permits_need_reload(void);
void permits_reloaded(void);

#endif
