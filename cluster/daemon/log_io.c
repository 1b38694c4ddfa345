/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * log_io.c - the log for the parts: read a key, add an entry and hear when it is committed; see clusterd.h.
 */
#include "cluster/daemon/node_io.h"

enum { WAITERS_MAX = 64 };

static struct waiter {
	uint64_t index;
	int is_void; /* this node has ceased to be coordinator: the index may be another entry's */
	void (*done)(void *context, int rc); /* NULL: free */
	void *context;
} waiters[WAITERS_MAX];

int log_get_until(const struct clusterd *daemon, uint32_t key, uint64_t index,
		  struct log_entry *entry)
{
	const struct log *log = &daemon->node.log.log;
	struct bytes_in in = bytes_in(log->entries, log->bytes);
	struct log_entry next;
	int found = 0;

	while (log_entry_in(&in, &next) && next.index <= index)
		if (next.key == key) {
			*entry = next;
			found = 1;
		}
	return found;
}

int log_get(const struct clusterd *daemon, uint32_t key, struct log_entry *entry)
{
	return log_get_until(daemon, key, daemon->node.log.log.committed, entry);
}

int log_put(struct clusterd *daemon, uint32_t key, const void *value, size_t bytes,
	    void (*done)(void *context, int rc), void *context)
{
	struct log_entry entry = { .key = key, .bytes = (uint16_t)bytes, .value = value };
	struct waiter *waiter = waiters;
	int rc;

	assert(bytes <= LOG_VALUE_MAX);
	while (done && waiter->done)
		if (++waiter == waiters + WAITERS_MAX)
			return RC_BUSY;
	rc = node_append(daemon, &entry);
	if (rc == 0 && done)
		*waiter = (struct waiter){ .index = entry.index, .done = done, .context = context };
	return rc;
}

int log_failed(int rc, struct err *err)
{
	if (rc == RC_TIMEOUT)
		return err_set(err, rc, "it may still take effect; see holdfast status",
			       "the coordinator has changed before the log had it");
	if (rc == RC_STATE)
		return err_set(err, rc, "see holdfast status",
			       "this node is no coordinator with quorum");
	return err_set(err, rc, "try again", "the log takes nothing at the moment");
}

static void news(struct clusterd *daemon, const struct dispatch_news *it)
{
	if (it->kind == DISPATCH_VIEW && !view_core_is_coordinator(&daemon->node.views))
		for (size_t i = 0; i < WAITERS_MAX; i++)
			waiters[i].is_void = 1;
}

static void changed(struct clusterd *daemon)
{
	for (size_t i = 0; i < WAITERS_MAX; i++) {
		struct waiter waiter = waiters[i];
		int is_committed = !waiter.is_void &&
				   waiter.index <= daemon->node.log.log.committed;

		if (!waiter.done ||
		    !(is_committed || waiter.is_void || !clusterd_coordinates(daemon)))
			continue;
		waiters[i].done = NULL;
		waiter.done(waiter.context, is_committed ? 0 : RC_TIMEOUT);
	}
}

const struct clusterd_part log_part = { .news = news, .changed = changed };
