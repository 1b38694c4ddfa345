/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * machine_io.c - the part of clusterd that notes on which machine the state of this node lies, and which node it is (S12).
 *
 * Caller: the list of parts. A restarted clusterd is on the machine of the incarnation that it follows, and must renew
 * its lease. So it waits for no flush, and leaves the note to a worker.
 */
#include "cluster/daemon/clusterd.h"
#include "cluster/daemon/memory_io.h"

static unsigned notes; /* under way */
static char name[CLUSTER_WORD_BYTES];

static struct note {
	uv_work_t work;
	struct err failure;
} machine_note, name_note;

static void note_write(uv_work_t *work)
{
	if (work == &machine_note.work)
		cluster_file_note_machine(&machine_note.failure);
	else
		cluster_file_note_name(name, &name_note.failure);
}

static void noted(uv_work_t *work, int)
{
	const struct note *note = work->data;

	notes--;
	if (note->failure.rc)
		daemon_log(DAEMON_WARN, "%s; %s", note->failure.text, note->failure.next);
}

static void note_begin(struct clusterd *daemon, struct note *note)
{
	notes++;
	note->work.data = note;
	uv_queue_work(&daemon->loop, &note->work, note_write, noted);
}

static int begin(struct clusterd *daemon, struct err *err)
{
	if (!daemon->memory->first)
		return cluster_file_note_machine(err);
	note_begin(daemon, &machine_note);
	return 0;
}

/* A host's name may be wrong, until a view has admitted this node under it. */
static void tick(struct clusterd *daemon, mono_t)
{
	if (name[0] || !daemon->lease.is_held)
		return;
	snprintf(name, sizeof name, "%s", daemon->conf->nodes[daemon->file.self].name);
	note_begin(daemon, &name_note);
}

static int is_writing(void)
{
	return notes != 0;
}

const struct clusterd_part machine_part = { .begin = begin,
					    .tick = tick,
					    .is_writing = is_writing };
