/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story.c - collect facts, and put them in order although the clocks of the nodes differ; see story.h.
 *
 * An anchor ties a moment of a node's clocks to ours. There are two kinds: the node has just told us its time; or
 * it has learned a view together with a node that has anchors already. A fact is timed by the anchor that promises
 * the least error. Within one boot that is done by the time since boot, which never steps.
 *
 * What error is left cannot break these rules:
 *  1. The facts of one boot of a node keep their order.
 *  2. Views keep their order, and nothing that happened in a view comes before its coordinator has made it.
 */
#include "cli/explain/story.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/text.h"
#include "cluster/client/event.h"

enum {
	VIEW_ERROR_US = 100000,	 /* between two members that learn a view */
	WALL_ERROR_US = 2000000, /* of a wall clock across a reboot */
	DRIFT_DIVISOR = 20000,	 /* 50 ppm */
};

void story_begin(struct story *story)
{
	*story = (struct story){ .known = json_object(),
				 .anchors = json_object(),
				 .notes = json_array(),
				 .facts = json_array(),
				 .lines = json_array() };
}

void story_end(struct story *story)
{
	json_decref(story->known);
	json_decref(story->anchors);
	json_decref(story->notes);
	json_decref(story->facts);
	json_decref(story->lines);
}

void story_note(struct story *story, const char *fmt, ...)
{
	char text[STORY_TEXT_BYTES];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	text_clean(text, sizeof text, text, strlen(text));
	json_array_append_new(story->notes, json_string(text));
}

void story_add(struct story *story, json_t *fact)
{
	char key[STORY_TEXT_BYTES];
	const json_t *same;

	snprintf(key, sizeof key, "%lld %s %s %s", member_number(fact, "boot_us"),
		 member_text(fact, "boot"), member_text(fact, "event"), member_text(fact, "from"));
	same = json_object_get(story->known, key);
	if (event_is_whole(fact) && (!same || member_is_true(same, "shortened")))
		json_object_set(story->known, key, fact);
	json_decref(fact);
}

/* ---- clocks ---- */

void story_anchor(struct story *story, const char *node, const json_t *stamp, int64_t at_us,
		  int64_t error_us)
{
	if (!event_is_stamped(stamp) || (uint64_t)at_us >> 53)
		return;
	json_array_append_new(member_made(story->anchors, node, json_array),
			      json_pack("{s:s, s:I, s:I, s:I, s:I}", "boot",
					member_text(stamp, "boot"), "boot_us",
					member_number(stamp, "boot_us"), "time_ms",
					member_number(stamp, "time_ms"), "at_us", (json_int_t)at_us,
					"error_us", (json_int_t)error_us));
}

/* A fact's time by our clock. */
static int64_t fact_time_us(const struct story *story, const json_t *fact)
{
	const json_t *anchors = json_object_get(story->anchors, member_text(fact, "from")), *anchor;
	const int64_t wall_ms = member_number(fact, "time_ms");
	int64_t at_us = wall_ms * 1000, least_us = INT64_MAX;
	size_t i;

	json_array_foreach (anchors, i, anchor) {
		const int is_same = member_is(anchor, "boot", member_text(fact, "boot"));
		const int64_t after_us = is_same ? member_number(fact, "boot_us") -
							   member_number(anchor, "boot_us")
						 : (wall_ms - member_number(anchor, "time_ms")) *
							   1000;
		const int64_t error_us = member_number(anchor, "error_us") +
					 llabs(after_us) / DRIFT_DIVISOR +
					 (is_same ? 0 : WALL_ERROR_US);

		if (error_us < least_us) {
			least_us = error_us;
			at_us = member_number(anchor, "at_us") + after_us;
		}
	}
	return at_us;
}

static int boot_compare(const json_t *a, const json_t *b)
{
	const int order = strcmp(member_text(a, "from"), member_text(b, "from"));

	return order ? order : strcmp(member_text(a, "boot"), member_text(b, "boot"));
}

static int stamp_compare(const json_t *a, const json_t *b)
{
	const int order = boot_compare(a, b);

	return order ? order : member_compare(a, b, "boot_us");
}

static int time_compare(const json_t *a, const json_t *b)
{
	const int order = member_compare(a, b, "at_us");

	return order ? order : stamp_compare(a, b);
}

static const char *epoch_key(const json_t *fact, char key[24])
{
	snprintf(key, 24, "%lld", member_number(fact, "epoch"));
	return key;
}

/* By node, then by epoch: the fact by which a member learned a view. The first fact of a boot may be old news. */
static json_t *views_learned(const struct story *story)
{
	json_t *learned = json_object(), *fact;
	char key[24];
	size_t i;

	json_object_set_new(learned, story->self, json_object());
	json_array_foreach (story->facts, i, fact) {
		const json_t *before = json_array_get(story->facts, i - 1);
		const char *from = member_text(fact, "from");
		json_t *views = member_made(learned, from, json_object);

		if (member_is(fact, "event", "view") && member_has(fact, "members", from) &&
		    !json_object_get(views, epoch_key(fact, key)) &&
		    boot_compare(before, fact) == 0)
			json_object_set(views, key, fact);
	}
	return learned;
}

/* Anchor a node at the views that have a time, and give a time to its others. Returns 0 if nothing ties it to us. */
static int node_anchor(struct story *story, const char *node, json_t *views, json_t *times)
{
	const json_t *fact;
	const char *key;

	json_object_foreach (views, key, fact) {
		if (json_object_get(times, key))
			story_anchor(story, node, fact, member_number(times, key), VIEW_ERROR_US);
	}
	if (!json_object_get(story->anchors, node))
		return 0;
	json_object_foreach (views, key, fact) {
		if (!json_object_get(times, key))
			json_object_set_new(times, key, json_integer(fact_time_us(story, fact)));
	}
	return 1;
}

static void nodes_anchor(struct story *story)
{
	json_t *learned = views_learned(story), *times = json_object(), *views;
	const char *node;
	size_t left;
	void *next;

	do {
		left = json_object_size(learned);
		json_object_foreach_safe (learned, next, node, views) {
			if (node_anchor(story, node, views, times))
				json_object_del(learned, node);
		}
	} while (json_object_size(learned) < left);
	json_object_foreach (learned, node, views) {
		story_note(story,
			   "The clock of %s could not be compared with ours, so its times are not "
			   "corrected.",
			   node);
	}
	json_decref(learned);
	json_decref(times);
}

/* ---- order ---- */

static int is_decision(const json_t *fact)
{
	return member_is(fact, "event", "view") &&
	       member_is(fact, "coordinator", member_text(fact, "from"));
}

static int decision_compare(const json_t *a, const json_t *b)
{
	const int order = member_compare(a, b, "epoch");

	return order ? order : time_compare(a, b);
}

/* Returns 1 if the fact had to move. */
static int fact_follow(json_t *fact, const json_t *cause)
{
	if (!cause || cause == fact || member_compare(cause, fact, "at_us") < 0)
		return 0;
	json_object_set_new(fact, "at_us", json_integer(member_number(cause, "at_us") + 1));
	return 1;
}

/* One pass over both rules. Returns 1 if a fact has moved. */
static int rules_apply(struct story *story, const json_t *decisions)
{
	json_t *first = json_object(), *fact;
	const json_t *before = NULL;
	int has_moved = 0;
	char key[24];
	size_t i;

	json_array_foreach (decisions, i, fact) {
		if (json_object_get(first, epoch_key(fact, key)))
			continue;
		has_moved |= fact_follow(fact, before);
		json_object_set(first, key, fact);
		before = fact;
	}
	json_array_foreach (story->facts, i, fact) {
		const json_t *decision = json_object_get(first, epoch_key(fact, key));

		before = json_array_get(story->facts, i - 1);
		if (boot_compare(before, fact) == 0)
			has_moved |= fact_follow(fact, before);
		if (boot_compare(decision, fact) != 0)
			has_moved |= fact_follow(fact, decision);
	}
	json_decref(first);
	return has_moved;
}

void story_order(struct story *story)
{
	enum { PASSES_MAX = 8 }; /* facts may contradict each other */
	json_t *decisions = json_array(), *fact;
	const char *key;
	size_t i;

	json_object_foreach (story->known, key, fact) {
		json_array_append(story->facts, fact);
	}
	array_sort(story->facts, stamp_compare);
	nodes_anchor(story);
	json_array_foreach (story->facts, i, fact) {
		json_object_set_new(fact, "at_us", json_integer(fact_time_us(story, fact)));
		if (is_decision(fact))
			json_array_append(decisions, fact);
	}
	array_sort(decisions, decision_compare);
	for (unsigned pass = 0; pass < PASSES_MAX && rules_apply(story, decisions); pass++)
		continue;
	json_decref(decisions);
	array_sort(story->facts, time_compare);
}
