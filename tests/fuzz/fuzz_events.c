/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_events.c - an entry of the log full of anything: its events can be packed again, and make a story that is
 * in order and a page without a script.
 *
 * LINK: clusterclient cli/explain/story.c cli/explain/story_tell.c cli/explain/story_summary.c cli/explain/story_outages.c cli/explain/story_draw.c cli/common/members.c cli/common/date.c
 */
#include <assert.h>
#include <stdlib.h>

#include "cli/explain/story.h"
#include "cluster/client/event.h"
#include "cluster/log_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void pack_check(const json_t *events)
{
	json_t *again = json_array();
	char entry[LOG_VALUE_MAX];
	size_t next = 0, bytes;

	while ((bytes = events_pack(events, &next, entry, sizeof entry)) > 0) {
		assert(bytes <= sizeof entry);
		json_array_clear(again);
		events_unpack(again, entry, bytes);
		assert(json_array_size(again) > 0);
	}
	assert(next == json_array_size(events));
	json_decref(again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *events = json_array(), *item;
	struct story story;
	char *page = NULL;
	size_t bytes, i;
	FILE *out = open_memstream(&page, &bytes);

	events_unpack(events, data, size);
	pack_check(events);
	story_begin(&story);
	story_anchor(&story, "a", json_array_get(events, 0), 1000000000, 0);
	json_array_foreach (events, i, item) {
		story_add(&story, json_incref(item));
	}
	story_order(&story);
	story_tell(&story, 0, 0);
	json_array_foreach (story.lines, i, item) {
		assert(member_compare(json_array_get(story.lines, i - 1), item, "time_ms") <= 0);
	}
	story_draw(&story, out);
	fclose(out);
	assert(page && !strstr(page, "<script"));
	free(page);
	story_end(&story);
	json_decref(events);
	return 0;
}
