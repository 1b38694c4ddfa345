/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story_summary.c - the lines that no node has reported: the summary of each node loss, and the
 * last heartbeat before it. story_outages.c adds the summaries of packages. See story.h.
 */
#include "cli/explain/story.h"

const char *story_duration(json_int_t ms, char text[STORY_DURATION_BYTES])
{
	const json_int_t s = ms / 1000;

	if (s < 120)
		snprintf(text, STORY_DURATION_BYTES, "%.1f s", (double)ms / 1e3);
	else if (s < 3600)
		snprintf(text, STORY_DURATION_BYTES, "%lld min %lld s", s / 60, s % 60);
	else
		snprintf(text, STORY_DURATION_BYTES, "%lld h %lld min", s / 3600, s / 60 % 60);
	return text;
}

/* Takes `text`. */
static json_t *derived_add(struct story *story, size_t index, const char *kind, const char *node,
			   json_t *text)
{
	json_t *line = story_line_add(story, index);

	json_object_update_new(line, json_pack("{s:s, s:s, s:s, s:o, s:[s], s:[]}", "event", kind,
					       "weight", "info", "source", "derived", "text", text,
					       "nodes", node, "about"));
	return line;
}

json_t *story_summary_add(struct story *story, size_t index, const char *node, json_int_t since_ms,
			  json_t *text)
{
	json_t *line = derived_add(story, index, "summary", node, text);

	json_object_set_new(line, "since_ms", json_integer(since_ms));
	return line;
}

static int since_compare(const json_t *a, const json_t *b)
{
	return member_compare(a, b, "since_ms");
}

json_t *story_summaries(const struct story *story)
{
	json_t *summaries = json_array(), *line;
	size_t i;

	json_array_foreach (story->lines, i, line) {
		if (story_is_summary(line))
			json_array_append(summaries, line);
	}
	array_sort(summaries, since_compare);
	return summaries;
}

json_int_t story_heard_ms(const struct story *story, size_t index, const char *node,
			  const char *observer)
{
	const json_t *at = json_array_get(story->facts, index);
	json_int_t heard_ms = 0;

	/* One step of a node may report the view before it reports the channel. */
	for (size_t i = index + STORY_NEAR_MAX; i-- > 0 && i + STORY_NEAR_MAX > index;) {
		const json_t *fact = json_array_get(story->facts, i);

		if (!member_is(fact, "event", "channel") || !member_is(fact, "node", node) ||
		    (observer && !member_is(fact, "from", observer)) ||
		    member_is(fact, "channel", "disk") ||
		    (i > index && !member_is(fact, "state", "down")) ||
		    story_fact_ms(fact) > story_fact_ms(at) + STORY_TOGETHER_MS)
			continue;
		if (!member_is(fact, "state", "down") ||
		    (observer && !member_is(fact, "boot", member_text(at, "boot"))))
			break;
		if (story_silent_ms(fact))
			heard_ms = MAX(heard_ms, story_fact_ms(fact) - story_silent_ms(fact));
	}
	return heard_ms < story_fact_ms(at) ? heard_ms : 0;
}

/* A loss has `heard_ms`, `dropped_ms`, the index of its latest `fact`, and the `means` of proof. */
static json_t *loss_begin(struct story *story, size_t index, const char *node)
{
	const json_t *view = json_array_get(story->facts, index);
	const char *observer = member_text(view, "from");
	const json_int_t heard_ms = story_heard_ms(story, index, node, observer);
	size_t before = index;

	while (heard_ms && before > 0 &&
	       story_fact_ms(json_array_get(story->facts, before)) > heard_ms)
		before--;
	if (heard_ms)
		json_object_set_new(derived_add(story, before, "silence", node,
						json_sprintf("the last heartbeat of %s reaches %s",
							     node, observer)),
				    "time_ms", json_integer(heard_ms));
	return json_pack("{s:I, s:I, s:I}", "heard_ms", heard_ms, "dropped_ms", story_fact_ms(view),
			 "fact", (json_int_t)index);
}

static void loss_report(struct story *story, const char *node, const json_t *loss, bool is_proven)
{
	const size_t index = (size_t)member_number(loss, "fact");
	const json_int_t heard_ms = member_number(loss, "heard_ms"),
			 dropped_ms = member_number(loss, "dropped_ms"),
			 since_ms = heard_ms ? heard_ms : dropped_ms;
	char took[STORY_DURATION_BYTES], means[STORY_NAME_BYTES];
	char dropped[STORY_TEXT_BYTES] = "was dropped from the cluster";
	char proof[STORY_TEXT_BYTES] = "no proof that it has stopped is recorded";

	if (heard_ms)
		snprintf(dropped, sizeof dropped,
			 "stopped answering, and was dropped from the cluster after %s",
			 story_duration(dropped_ms - heard_ms, took));
	if (is_proven)
		snprintf(proof, sizeof proof, "proven stopped after %s (%s)",
			 story_duration(story_fact_ms(json_array_get(story->facts, index)) -
						since_ms,
					took),
			 member_list(loss, "means", means, sizeof means));
	story_summary_add(story, index, node, since_ms,
			  json_sprintf("node %s %s; %s", node, dropped, proof));
}

void story_losses_add(struct story *story)
{
	const json_t *fact, *lost, *view = nullptr;
	json_t *losses = json_object(), *loss;
	const char *node;
	size_t index, i;

	json_array_foreach (story->facts, index, fact) {
		node = member_text(fact, "node");
		loss = json_object_get(losses, node);
		if (loss && member_is(fact, "event", "proof")) {
			member_add(loss, "means", member_text(fact, "means"));
			json_object_set_new(loss, "fact", json_integer((json_int_t)index));
			if (member_is_true(fact, "complete")) {
				loss_report(story, node, loss, true);
				json_object_del(losses, node);
			}
		}
		if (!story_is_new_view(fact, view))
			continue;
		json_array_foreach (json_object_get(fact, "lost"), i, lost) {
			node = json_string_value(lost);
			if (!node || member_has(view, "lost", node))
				continue;
			if (json_object_get(losses, node))
				loss_report(story, node, json_object_get(losses, node), false);
			json_object_set_new(losses, node, loss_begin(story, index, node));
		}
		view = fact;
	}
	json_object_foreach (losses, node, loss) {
		loss_report(story, node, loss, false);
	}
	json_decref(losses);
}
