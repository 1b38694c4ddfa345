/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * added_io.h - the addresses that the scripts of a package have added by cmmodnet. Callers: cmmodnet, and the keeper.
 *
 * S11: a script may get no stop, or forget one of them. They must be gone before the package starts elsewhere.
 */
#ifndef HOLDFAST_ADDED_IO_H
#define HOLDFAST_ADDED_IO_H

#include "base/err.h"

/* Before the address is added. 0, or RC_INTERNAL. */
int added_note(const char *package, const char *ip, struct err *err);

/* Before anybody takes the address. An old note would let another package remove it. 0, or RC_INTERNAL. */
int added_forget(const char *ip, struct err *err);

/* Remove those that are left. Returns as address_stop(), and may wait as long. */
int added_remove(const char *package, struct err *err);

/* Is there one that added_remove() has not removed? */
int added_may_be_left(const char *package);

#endif
