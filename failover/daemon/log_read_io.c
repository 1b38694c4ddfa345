/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * log_read_io.c - the op "package-log": a page of a package's log file; see packaged.h.
 *
 * A read may hang for ever, and must take nothing away from the rest:
 *  - The four workers of libuv also kill what outlasts the lease (S4). So reads take turns on two, and on one for each file.
 *  - clusterd's connection has room for few requests, and agents need it. So each request is answered in time.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/text.h"
#include "failover/daemon/packaged.h"

enum { PAGE_BYTES = 8000, WORKERS_MAX = 2, ANSWER_MS = 10000 };

struct reading {
	struct reading *next;
	struct rpc_call *call; /* NULL: it is answered, or the client has gone */
	mono_t answer_by;
	uv_work_t work;
	int is_at_work, is_done;
	char path[PATH_MAX], text[PAGE_BYTES];
	off_t offset;
	ssize_t bytes; /* or -errno */
};

static struct reading *readings; /* the oldest first */

static void page_read(uv_work_t *work)
{
	struct reading *it = work->data;
	const int fd = keeper_log_open(it->path, O_RDONLY);
	off_t size;

	if (fd < 0) {
		it->bytes = errno == ENOENT ? 0 : -errno;
		it->offset = 0;
		return;
	}
	size = lseek(fd, 0, SEEK_END);
	if (it->offset < 0 || it->offset > size)
		it->offset = MAX(size - PAGE_BYTES, 0);
	it->bytes = pread(fd, it->text, sizeof it->text, it->offset);
	if (it->bytes < 0)
		it->bytes = -errno;
	close(fd);
}

/* A line that is not whole waits for the next page, unless it is the only one. */
static json_t *page_json(const struct reading *it)
{
	char clean[PAGE_BYTES + 2];
	size_t length = 0;
	ssize_t at = 0;

	while (at < it->bytes) {
		const char *end = memchr(it->text + at, '\n', (size_t)(it->bytes - at));
		const ssize_t next = end ? end - it->text + 1 : it->bytes;

		if (!end && at)
			break;
		length += text_clean(clean + length, sizeof clean - 1 - length, it->text + at,
				     (size_t)(next - at));
		clean[length++] = '\n';
		at = next;
	}
	return json_pack("{s:s%, s:I, s:s}", "text", clean, length, "offset",
			 (json_int_t)it->offset + at, "path", it->path);
}

static void reading_answer(struct reading *it)
{
	struct rpc_call *call = it->call;
	struct err err = { 0 };

	it->call = NULL;
	if (!it->is_done)
		err_set(&err, RC_TIMEOUT, "look at the file systems that hold logs of packages",
			"%s: could not be read in time", it->path);
	else if (it->bytes < 0)
		err_set(&err, RC_INTERNAL, NULL, "%s: %s", it->path, strerror((int)-it->bytes));
	if (err.rc)
		rpc_call_fail(call, &err);
	else
		rpc_call_ok(call, page_json(it));
}

static void page_done(uv_work_t *work, int)
{
	struct reading *it = work->data;

	it->is_at_work = 0;
	it->is_done = 1;
}

static int has_turn(const struct reading *waiting)
{
	unsigned workers = 0;

	for (const struct reading *it = readings; it; it = it->next) {
		if (it->is_at_work && strcmp(it->path, waiting->path) == 0)
			return 0;
		workers += (unsigned)it->is_at_work;
	}
	return workers < WORKERS_MAX;
}

void log_reads_settle(void)
{
	for (struct reading **link = &readings, *it; (it = *link);) {
		if (it->call && (it->is_done || is_due(it->answer_by)))
			reading_answer(it);
		if (!it->call && !it->is_at_work) {
			*link = it->next;
			free(it);
			continue;
		}
		if (!it->is_at_work && has_turn(it)) {
			it->is_at_work = 1;
			uv_queue_work(&packaged.loop, &it->work, page_read, page_done);
		}
		link = &it->next;
	}
}

static void client_gone(struct rpc_call *call)
{
	((struct reading *)call->data)->call = NULL;
}

void log_read_run(struct rpc_call *call, unsigned p)
{
	const struct package *package = packaged.world.packages[p];
	struct reading *it = allocated(calloc(1, sizeof *it)), **last = &readings;

	it->call = call;
	call->data = it->work.data = it;
	call->gone = client_gone;
	it->answer_by = mono_add_ms(clock_now(), ANSWER_MS);
	it->offset = json_object_get(call->request, "offset")
			     ? member_number(call->request, "offset")
			     : -1;
	keeper_log_path(package->name, package->log_file, it->path, sizeof it->path);
	while (*last)
		last = &(*last)->next;
	*last = it;
}
