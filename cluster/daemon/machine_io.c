/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * machine_io.c - the part of clusterd that notes on which machine the state of this node lies, and which node it is (S12).
 *
 * Caller: the list of parts. A restarted clusterd is on the machine of the incarnation that it follows, and must renew
 * its lease. So it waits for no flush, and leaves the note to a worker.
 */
#include "cluster/daemon/clusterd.h"
#include "cluster/daemon/memory_io.h"

static int is_noting;
static char name[CLUSTER_WORD_BYTES];
static struct err failure;

static void note(uv_work_t *work)
{
	(void)work;
	if (cluster_file_note_machine(&failure) == 0)
		cluster_file_note_name(name, &failure);
}

static void noted(uv_work_t *work, int status)
{
	(void)work, (void)status;
	is_noting = 0;
	if (failure.rc)
		daemon_log(DAEMON_WARN, "%s; %s", failure.text, failure.next);
}

static int begin(struct clusterd *daemon, struct err *err)
{
	static uv_work_t work;

	if (!daemon->memory->first && cluster_file_note_machine(err))
		return err->rc;
	snprintf(name, sizeof name, "%s", daemon->conf->nodes[daemon->file.self].name);
	is_noting = 1;
	uv_queue_work(&daemon->loop, &work, note, noted);
	return 0;
}

static int is_writing(void)
{
	return is_noting;
}

const struct clusterd_part machine_part = { .begin = begin, .is_writing = is_writing };
