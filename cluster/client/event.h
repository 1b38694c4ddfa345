/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * event.h - events of a cluster as they are kept: in a node's file, and in entries of the log.
 *
 * Callers: clusterd, `holdfast explain`. docs/internals/events.md has the formats.
 *
 * A stamp names a moment on one machine: `boot`, `boot_us` since then, and the wall clock's `time_ms`. Two events
 * are the same if `from`, `boot` and `boot_us` are. What is read may be hostile.
 */
#ifndef HOLDFAST_CLUSTER_EVENT_H
#define HOLDFAST_CLUSTER_EVENT_H

#include <jansson.h>

enum { EVENT_LINE_MAX = 8192 };

/* Ends with NULL. */
extern const char *const event_kinds[];

/* Add the present moment to an object, and return that. No two stamps are equal. For one thread only. */
json_t *event_stamp(json_t *object);

/* Has it a stamp, with numbers so small that sums of a few cannot overflow? */
int event_is_stamped(const json_t *object);

/* Has it all that every event has? */
int event_is_whole(const json_t *event);

/* Write events from index *next on as one entry, as many as fit, and move *next behind them. An event that does
 * not fit alone is shortened, or else left out. Returns the bytes, without a NUL; 0 if no event is left. */
size_t events_pack(const json_t *events, size_t *next, char *entry, size_t size);

/* Append the whole events of an entry to the array. */
void events_unpack(json_t *events, const void *entry, size_t bytes);

#endif
