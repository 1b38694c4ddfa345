/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * events.h - where the events of clusterd go: its file, the log, the admin's program, the journal.
 *
 * Callers: clusterd, and the files of this folder. docs/internals/events.md has the whole.
 *
 * Nothing here is needed for safety, so nothing here may cost the loop time. Every queue is bounded, and drops
 * what does not fit. Failures go to the daemon's log and never become events, which would fail in turn.
 */
#ifndef HOLDFAST_CLUSTER_EVENTS_H
#define HOLDFAST_CLUSTER_EVENTS_H

#include "cluster/client/event.h"
#include "cluster/daemon/clusterd.h"
#include "cluster/events/errand_io.h"

/* Give an event to systemd's journal, with its members as fields. Returns 0 if stderr does not go there, or if the
 * journal has no room; then the caller logs the text. */
int event_journal_send(enum daemon_weight weight, json_t *event);

/* ---- inside this folder ---- */

/* Add a line to the file, soon. */
void event_file_add(const json_t *line);

/* Run an errand after all lines so far are written. RC_BUSY: too many wait, and nothing follows. */
int event_file_then(struct errand *errand, struct err *err);

/* The events in entries of the log above this index, oldest first: a new array. */
json_t *event_log_read(const struct clusterd *daemon, uint64_t after);

/* Add members (taken) to `events` of a status. */
void events_status_add(json_t *status, json_t *members);

#endif
