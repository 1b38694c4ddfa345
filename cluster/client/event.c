/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * event.c - stamps of events, and entries of the log; see event.h.
 */
#include "cluster/client/event.h"

#include <time.h>

#include "base/text.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/machine.h"

enum { BOOT_DIGITS = 8, SHORT_TEXT_BYTES = 240 };

const char *const event_kinds[] = { "node",    "view",	    "quorum",  "waiting",
				    "channel", "interface", "arbiter", "fence",
				    "proof",   "config",    "command", "key",
				    "alarm",   "package",   "disk",    NULL };

json_t *event_stamp(json_t *object)
{
	static char boot[MACHINE_BOOT_TEXT_BYTES];
	static int64_t last_us;
	const int64_t now_us = clock_now().ns / 1000;
	struct timespec wall;
	struct err err;

	if (!boot[0] && machine_boot_text(boot, &err) != 0)
		boot[0] = '?';
	boot[BOOT_DIGITS] = '\0';
	last_us = now_us > last_us ? now_us : last_us + 1;
	clock_gettime(CLOCK_REALTIME, &wall);
	json_object_set_new(object, "time_ms",
			    json_integer((json_int_t)wall.tv_sec * 1000 + wall.tv_nsec / 1000000));
	json_object_set_new(object, "boot", json_string(boot));
	json_object_set_new(object, "boot_us", json_integer(last_us));
	return object;
}

static int has_number(const json_t *object, const char *key, unsigned bits)
{
	return json_is_integer(json_object_get(object, key)) &&
	       (uint64_t)member_number(object, key) >> bits == 0;
}

int event_is_stamped(const json_t *object)
{
	return member_text(object, "boot")[0] && has_number(object, "boot_us", 53) &&
	       has_number(object, "time_ms", 43);
}

int event_is_whole(const json_t *event)
{
	return event_is_stamped(event) && has_number(event, "epoch", 63) &&
	       member_text(event, "event")[0] && member_text(event, "from")[0] &&
	       member_text(event, "text")[0];
}

static size_t packed_bytes(const json_t *batch)
{
	return json_dumpb(batch, NULL, 0, JSON_COMPACT);
}

/* Add an event to an empty batch, without what is missed least. */
static void short_add(json_t *batch, json_t *event, size_t size)
{
	static const char *const lists[] = { "replicas", "declared_off", "waiting_for", "members",
					     "joined",	 "left",	 "lost" };
	const char *whole = member_text(event, "text");
	json_t *copy = json_copy(event);
	char text[SHORT_TEXT_BYTES];

	text_clean(text, sizeof text, whole, strlen(whole));
	if (text[0])
		json_object_set_new(copy, "text", json_string(text));
	json_object_set_new(copy, "shortened", json_true());
	json_array_append_new(batch, copy);
	for (size_t i = 0; i < sizeof lists / sizeof *lists && packed_bytes(batch) > size; i++)
		json_object_del(copy, lists[i]);
	if (packed_bytes(batch) > size)
		json_array_clear(batch);
}

size_t events_pack(const json_t *events, size_t *next, char *entry, size_t size)
{
	json_t *batch = json_array(), *event;
	size_t bytes = 0;

	for (; (event = json_array_get(events, *next)); ++*next) {
		json_array_append(batch, event);
		if (packed_bytes(batch) <= size)
			continue;
		json_array_remove(batch, json_array_size(batch) - 1);
		if (json_array_size(batch) > 0)
			break;
		short_add(batch, event, size);
	}
	if (json_array_size(batch) > 0)
		bytes = json_dumpb(batch, entry, size, JSON_COMPACT);
	json_decref(batch);
	return bytes;
}

void events_unpack(json_t *events, const void *entry, size_t bytes)
{
	json_t *batch = json_loadb(entry, bytes, 0, NULL), *event;
	size_t i;

	json_array_foreach (batch, i, event) {
		if (event_is_whole(event))
			json_array_append(events, event);
	}
	json_decref(batch);
}
