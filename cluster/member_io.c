/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * member_io.c - a member's file on its own disk; see member_io.h.
 */
#include "cluster/member_io.h"

#include <errno.h>

#include "base/rc.h"
#include "host/file.h"

static uint32_t checksum_of(const uint8_t *data, size_t bytes)
{
	uint32_t checksum = 0;

	if (bytes >= sizeof checksum)
		memcpy(&checksum, data + bytes - sizeof checksum, sizeof checksum);
	return checksum;
}

int member_io_load(struct member_io *io, uint8_t data[MEMBER_BYTES_MAX + 1], size_t *bytes,
		   struct err *err)
{
	ssize_t got = file_read(io->path, (char *)data, MEMBER_BYTES_MAX + 1);
	uint32_t checksum = got > 0 ? checksum_of(data, (size_t)got) : 0;
	int is_durable = checksum && checksum == *io->flushed;

	*bytes = 0;
	if (got < 0 && errno == ENOENT)
		return 0;
	/* A process that was killed may have left the name unflushed, and all that we read counts as saved. */
	if (got < 0 || (!is_durable && folder_sync_of(io->path) != 0))
		return err_set(err, RC_INTERNAL, "mend that, or remove it to join with a new store",
			       "%s: cannot be read: %s", io->path, strerror(errno));
	*io->flushed = checksum;
	*bytes = (size_t)got;
	return 0;
}

int member_io_check(const struct member_io *io, uint8_t scratch[MEMBER_BYTES_MAX + 1],
		    struct err *err)
{
	const ssize_t got = file_read(io->path, (char *)scratch, MEMBER_BYTES_MAX + 1);

	if (got < 0 ? errno == ENOENT && !*io->flushed
		    : checksum_of(scratch, (size_t)got) == *io->flushed)
		return 0;
	return err_set(err, RC_STATE, "this node saves its own again", "%s: %s", io->path,
		       got < 0 ? strerror(errno) : "is not the file that this node has saved");
}

static void save_run(uv_work_t *work)
{
	struct member_io *io = work->data;

	io->error = file_replace(io->path, (const char *)io->data, io->bytes) == 0 ? 0 : errno;
}

static void save_done(uv_work_t *work, int status)
{
	const struct member_io *io = work->data;
	struct err err = { 0 };
	int rc = 0;

	assert(status == 0); /* nobody cancels it */
	if (io->error)
		rc = err_set(&err, RC_INTERNAL, "this node loses its vote until that is mended",
			     "%s: cannot be saved: %s", io->path, strerror(io->error));
	else
		*io->flushed = checksum_of(io->data, io->bytes);
	io->saved(io->context, rc, &err);
}

void member_io_save(struct member_io *io, uv_loop_t *loop, const uint8_t *data, size_t bytes)
{
	io->data = data;
	io->bytes = bytes;
	io->work.data = io;
	uv_queue_work(loop, &io->work, save_run, save_done);
}
