/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_pages.h - does the cache of a block device have pages that a flush cannot drop?
 *
 * Caller: device.c, where the kernel offers no way to take such pages from their users.
 */
#ifndef HOLDFAST_DEVICE_PAGES_H
#define HOLDFAST_DEVICE_PAGES_H

#include "base/err.h"

/* Call it after a flush. RC_BUSY: a reader has mapped a page, or spliced it into a pipe, and the
 * error names who has the device open. A plain reader is no error. RC_UNREACHABLE: not known.
 * While another process has the device open, this takes a few seconds for each TiB. */
[[nodiscard]] int device_pages_check(const char *path, struct err *err);

#endif
