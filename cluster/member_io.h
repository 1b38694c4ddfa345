/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * member_io.h - a member's file on its own disk.
 *
 * Caller: whoever starts a dispatcher and carries out dispatch_ops.save. One process at a time uses a
 * path. A save runs on a worker, so a slow disk delays no heartbeat.
 */
#ifndef HOLDFAST_MEMBER_IO_H
#define HOLDFAST_MEMBER_IO_H

#include <uv.h>

#include "base/err.h"
#include "cluster/member_wire.h"

/* The caller fills in the first four, and keeps all of it until `saved` is called. */
struct member_io {
	const char *path;
	void (*saved)(void *context, int rc, const struct err *err); /* on the thread of the loop */
	void *context;
	uint32_t *
		flushed; /* checksum of the last file that was durable; it is kept for a boot. 0: none */
	uv_work_t work;
	const uint8_t *data;
	size_t bytes;
	int error;
};

/* *bytes is 0 if there is no file. One that cannot be read is RC_INTERNAL, never a new store.
 * It waits for the disk, unless the file is known to be durable. */
int member_io_load(struct member_io *io, uint8_t data[MEMBER_BYTES_MAX + 1], size_t *bytes,
		   struct err *err);

/* RC_STATE if somebody else has removed or replaced the file since the last load or save, or if it cannot be read. */
int member_io_check(const struct member_io *io, uint8_t scratch[MEMBER_BYTES_MAX + 1],
		    struct err *err);

/* One save at a time. `data` must stay as it is until `saved` is called. */
void member_io_save(struct member_io *io, uv_loop_t *loop, const uint8_t *data, size_t bytes);

#endif
