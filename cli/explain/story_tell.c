/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story_tell.c - make a short story of ordered facts; see story.h.
 *
 * What several nodes say is said once. Channels that change together share a line. Of what repeats itself, the
 * first and the last time remain.
 */
#include <stdlib.h>

#include "cli/common/date.h"
#include "cli/explain/story.h"

enum {
	RELATED_MS = 10000,
	CHAPTER_MS = 120000, /* a longer pause begins a new one */
};

const char *story_clock(const json_t *line, char text[32])
{
	const json_int_t time_ms = member_number(line, "time_ms");
	char date[24];
	const char *blank;

	date_time(time_ms / 1000, date, sizeof date);
	blank = strchr(date, ' ');
	snprintf(text, 32, "%s.%03d", blank ? blank + 1 : date, (int)(time_ms % 1000));
	return text;
}

const char *story_text(const json_t *line, char text[STORY_TEXT_BYTES])
{
	char times[48] = "";

	if (member_number(line, "times") > 1)
		snprintf(times, sizeof times, " (%lld more times up to here)",
			 member_number(line, "times"));
	snprintf(text, STORY_TEXT_BYTES, "%s%s%s", member_text(line, "text"), times,
		 member_is(line, "source", "disk") ? " (from the lock disk)" : "");
	return text;
}

static void text_set(json_t *line, const char *key, const char *text)
{
	json_object_set_new(line, key, json_string(text));
}

static void number_set(json_t *line, const char *key, json_int_t number)
{
	json_object_set_new(line, key, json_integer(number));
}

json_t *story_line_add(struct story *story, size_t index)
{
	const json_t *fact = json_array_get(story->facts, index);
	const char *kind = member_text(fact, "event"), *source = member_text(fact, "source");
	json_t *line = json_pack("{s:s, s:I, s:s, s:s, s:I, s:[s], s:[], s:s, s:i, s:s, s:I}",
				 "kind", "line", "time_ms", story_fact_ms(fact), "event", kind,
				 "weight", member_text(fact, "weight"), "epoch",
				 member_number(fact, "epoch"), "nodes", member_text(fact, "from"),
				 "about", "source", source[0] ? source : "events", "times", 1,
				 "text", member_text(fact, "text"), "fact", (json_int_t)index);

	/* The channel of a channel event, the arbiter of an arbiter event. */
	if (member_text(fact, kind)[0])
		member_add(line, "about", member_text(fact, kind));
	json_array_append_new(story->lines, line);
	return line;
}

static const json_t *line_fact(const struct story *story, const json_t *line)
{
	return json_array_get(story->facts, (size_t)member_number(line, "fact"));
}

static int agree(const json_t *a, const json_t *b, const char *key)
{
	return member_is(a, key, member_text(b, key));
}

/* ---- what others tell better ---- */

/* The nearest fact of this kind by the same node about the same node and channel. `step` is 1 or -1. */
static const json_t *fact_near(const struct story *story, size_t index, int step, const char *kind,
			       json_int_t within_ms)
{
	const json_t *fact = json_array_get(story->facts, index);

	for (int i = 1; i <= STORY_NEAR_MAX; i++) {
		const json_t *other = json_array_get(story->facts, index + (size_t)(i * step));

		if (!other || llabs(story_fact_ms(other) - story_fact_ms(fact)) > within_ms)
			break;
		if (member_is(other, "event", kind) && agree(fact, other, "from") &&
		    agree(fact, other, "node") && agree(fact, other, "channel"))
			return other;
	}
	return NULL;
}

static int is_needless(const struct story *story, size_t index)
{
	const json_t *fact = json_array_get(story->facts, index);

	/* clusterd's own fencing is in the fence history too. */
	if (member_is(fact, "event", "power"))
		return fact_near(story, index, 1, "fence", RELATED_MS) ||
		       fact_near(story, index, -1, "fence", RELATED_MS);
	/* Under clusterd, lockd alone knows of named locks. */
	if (member_is(fact, "event", "lockd"))
		return strncmp(member_text(fact, "text"), "lock ", 5) != 0;
	/* A channel is degraded on its way down. */
	if (member_is(fact, "event", "channel") && member_is(fact, "state", "degraded"))
		return member_is(fact_near(story, index, 1, "channel", CHAPTER_MS), "state",
				 "down");
	/* The quorum follows at once. */
	return member_is(fact, "event", "node") && member_is(fact, "state", "member");
}

/* ---- merging ---- */

static void channel_add(json_t *line, const json_t *fact)
{
	char names[STORY_NAME_BYTES], text[STORY_TEXT_BYTES];

	member_add(line, "about", member_text(fact, "channel"));
	snprintf(text, sizeof text, "heartbeats from %s %s on %s", member_text(fact, "node"),
		 member_is(fact, "state", "up")	    ? "arrive"
		 : member_is(fact, "state", "down") ? "have stopped"
						    : "are being missed",
		 member_list(line, "about", names, sizeof names));
	text_set(line, "text", text);
}

/* Let the line of another channel tell of this one too. Returns 1 if it does. */
static int channel_merge(struct story *story, const json_t *fact)
{
	for (size_t i = json_array_size(story->lines); i-- > 0;) {
		json_t *line = json_array_get(story->lines, i);
		const json_t *first = line_fact(story, line);

		if (story_fact_ms(fact) - story_fact_ms(first) > STORY_TOGETHER_MS)
			break;
		if (!member_is(line, "event", "channel") || !agree(fact, first, "from") ||
		    !agree(fact, first, "node"))
			continue;
		if (!agree(fact, first, "state") || member_is_true(fact, "cut_off") ||
		    member_is_true(first, "cut_off"))
			break;
		channel_add(line, fact);
		return 1;
	}
	return 0;
}

/* The same for a view that has a line. */
static int view_merge(const json_t *views, const json_t *fact, const char *epoch)
{
	json_t *line = json_object_get(views, epoch);

	if (!line || !member_is(fact, "event", "view"))
		return 0;
	if (story_fact_ms(fact) - member_number(line, "time_ms") < RELATED_MS &&
	    member_has(fact, "members", member_text(fact, "from")))
		member_add(line, "nodes", member_text(fact, "from"));
	return 1;
}

/* Has another node just said the same? Then this one joins it. */
static int echo_merge(const struct story *story, json_t *kept, json_t *line)
{
	const char *from = member_text(line_fact(story, line), "from");

	for (size_t i = json_array_size(kept); i-- > 0;) {
		json_t *other = json_array_get(kept, i);

		if (member_number(line, "time_ms") - member_number(other, "time_ms") >
		    STORY_TOGETHER_MS)
			break;
		/* It must not overtake what the node has said of the same thing before. */
		if (member_has(other, "nodes", from) && agree(line, other, "event") &&
		    agree(line_fact(story, line), line_fact(story, other), "node"))
			break;
		if (agree(line, other, "text")) {
			member_add(other, "nodes", from);
			return 1;
		}
	}
	return 0;
}

/* If the line was there twice since the last view, it takes the place of the second. */
static int repeat_merge(const struct story *story, json_t *kept, json_t *line)
{
	const size_t count = json_array_size(kept);
	size_t second = 0;

	for (size_t i = count; i-- > 0 && count - i < STORY_NEAR_MAX;) {
		const json_t *other = json_array_get(kept, i);
		const json_t *a = line_fact(story, line), *b = line_fact(story, other);
		const int is_alike = member_text(a, "state")[0] && !member_is(a, "event", "package")
					     ? agree(a, b, "state") && agree(a, b, "node") &&
						       agree(a, b, "means")
					     : agree(line, other, "text");

		if (member_is(other, "event", "view"))
			break;
		if (!is_alike || !agree(line, other, "event") ||
		    !json_equal(json_object_get(line, "about"), json_object_get(other, "about")) ||
		    !json_equal(json_object_get(line, "nodes"), json_object_get(other, "nodes")))
			continue;
		if (second) {
			number_set(line, "times",
				   member_number(json_array_get(kept, second), "times") + 1);
			json_array_remove(kept, second);
			break;
		}
		second = i;
	}
	return 0;
}

static void lines_thin(struct story *story,
		       int (*merge)(const struct story *story, json_t *kept, json_t *line))
{
	json_t *kept = json_array(), *line;
	size_t i;

	json_array_foreach (story->lines, i, line) {
		if (!merge(story, kept, line))
			json_array_append(kept, line);
	}
	json_decref(story->lines);
	story->lines = kept;
}

/* ---- the whole ---- */

/* A node tells of the last proof just after the view that has followed from it. */
static void proof_advance(struct story *story, json_t *line)
{
	const size_t at = json_array_size(story->lines) - 2;
	const json_t *view = json_array_get(story->lines, at);

	if (!member_is(view, "event", "view") ||
	    member_number(line, "time_ms") - member_number(view, "time_ms") > STORY_TOGETHER_MS ||
	    member_has(line_fact(story, view), "lost", member_text(line_fact(story, line), "node")))
		return;
	number_set(line, "time_ms", member_number(view, "time_ms"));
	json_array_insert(story->lines, at, line);
	json_array_remove(story->lines, at + 2);
}

static void fact_tell(struct story *story, json_t *views, size_t index)
{
	const json_t *fact = json_array_get(story->facts, index);
	char epoch[24];
	json_t *line;

	snprintf(epoch, sizeof epoch, "%lld", member_number(fact, "epoch"));
	if (is_needless(story, index) || view_merge(views, fact, epoch) ||
	    (member_is(fact, "event", "channel") && channel_merge(story, fact)))
		return;
	line = story_line_add(story, index);
	if (member_is(fact, "event", "view"))
		json_object_set(views, epoch, line);
	/* The disk shows this late, often after the node has been switched off. */
	if (member_is_true(fact, "cut_off"))
		json_object_set_new(
			line, "text",
			json_sprintf("%s was cut off, not dead: it still wrote to the lock "
				     "disk after its network heartbeats had stopped",
				     member_text(fact, "node")));
	else if (member_is(fact, "event", "channel"))
		channel_add(line, fact);
	else if (member_is(fact, "event", "proof"))
		proof_advance(story, line);
}

static int line_compare(const json_t *a, const json_t *b)
{
	return member_compare(a, b, "time_ms");
}

void story_tell(struct story *story, int64_t since_us, int tells_all)
{
	json_t *views = json_object(); /* by epoch: the line of that view */
	json_int_t chapter = 1;
	json_t *item;
	size_t i;

	json_array_foreach (story->facts, i, item) {
		if (member_number(item, "at_us") < since_us)
			continue;
		if (tells_all)
			story_line_add(story, i);
		else
			fact_tell(story, views, i);
	}
	array_sort(story->lines, line_compare);
	if (!tells_all) {
		lines_thin(story, echo_merge);
		lines_thin(story, repeat_merge);
	}
	/* These read all facts: an outage that ends in the period may have begun before it. */
	story_losses_add(story);
	story_outages_add(story);
	array_sort(story->lines, line_compare);
	while (json_array_size(story->lines) &&
	       member_number(json_array_get(story->lines, 0), "time_ms") < since_us / 1000)
		json_array_remove(story->lines, 0);
	json_array_foreach (story->lines, i, item) {
		const json_t *next = json_array_get(story->lines, i + 1);

		number_set(item, "chapter", chapter);
		chapter += member_number(next, "time_ms") - member_number(item, "time_ms") >
			   CHAPTER_MS;
	}
	json_decref(views);
}
