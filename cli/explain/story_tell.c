/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story_tell.c - make a short story of ordered facts; see story.h.
 *
 * What several nodes say is said once. Channels that change together share a line. Of what repeats itself, the
 * first and the last time remain. Each loss gets the last sign of life before it, and a summary after it.
 */
#include <stdlib.h>

#include "cli/common/date.h"
#include "cli/explain/story.h"

enum {
	TOGETHER_MS = 1500,
	RELATED_MS = 10000,
	CHAPTER_MS = 120000, /* a longer pause begins a new one */
	NEAR_MAX = 512,	     /* so many neighbours are looked at */
};

struct teller {
	struct story *story;
	json_t *views;	/* epochs that have a line */
	json_t *losses; /* by node: when it was `heard` and `dropped`; the `means` of its proofs */
	const json_t *view; /* the last that was told */
	json_t *packages;   /* by name: the `node` where it ran last, and `since` when it is down */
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
		snprintf(times, sizeof times, " (%lld more times until now)",
			 member_number(line, "times"));
	snprintf(text, STORY_TEXT_BYTES, "%s%s%s", member_text(line, "text"), times,
		 member_is(line, "source", "disk") ? " (from the lock disk)" : "");
	return text;
}

static json_int_t fact_ms(const json_t *fact)
{
	return member_number(fact, "at_us") / 1000;
}

static void text_set(json_t *line, const char *key, const char *text)
{
	json_object_set_new(line, key, json_string(text));
}

static void number_set(json_t *line, const char *key, json_int_t number)
{
	json_object_set_new(line, key, json_integer(number));
}

static json_t *line_add(struct story *story, size_t index)
{
	const json_t *fact = json_array_get(story->facts, index);
	const char *kind = member_text(fact, "event"), *source = member_text(fact, "source");
	json_t *line = json_pack("{s:s, s:I, s:s, s:s, s:I, s:[s], s:[], s:s, s:i, s:s, s:I}",
				 "kind", "line", "time_ms", fact_ms(fact), "event", kind, "weight",
				 member_text(fact, "weight"), "epoch", member_number(fact, "epoch"),
				 "nodes", member_text(fact, "from"), "about", "source",
				 source[0] ? source : "events", "times", 1, "text",
				 member_text(fact, "text"), "fact", (json_int_t)index);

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

	for (int i = 1; i <= NEAR_MAX; i++) {
		const json_t *other = json_array_get(story->facts, index + (size_t)(i * step));

		if (!other || llabs(fact_ms(other) - fact_ms(fact)) > within_ms)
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
	snprintf(text, sizeof text, "%s is %s on %s", member_text(fact, "node"),
		 member_is(fact, "state", "up")	    ? "heard"
		 : member_is(fact, "state", "down") ? "silent"
						    : "heard badly",
		 member_list(line, "about", names, sizeof names));
	text_set(line, "text", text);
}

/* Let the line of another channel tell of this one too. Returns 1 if it does. */
static int channel_merge(struct story *story, const json_t *fact)
{
	for (size_t i = json_array_size(story->lines); i-- > 0;) {
		json_t *line = json_array_get(story->lines, i);
		const json_t *first = line_fact(story, line);

		if (fact_ms(fact) - fact_ms(first) > TOGETHER_MS)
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
static int view_merge(struct teller *t, const json_t *fact, const char *epoch)
{
	json_t *line = json_object_get(t->views, epoch);

	if (!line || !member_is(fact, "event", "view"))
		return 0;
	if (fact_ms(fact) - member_number(line, "time_ms") < RELATED_MS &&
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

		if (member_number(line, "time_ms") - member_number(other, "time_ms") > TOGETHER_MS)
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

	for (size_t i = count; i-- > 0 && count - i < NEAR_MAX;) {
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

/* ---- losses ---- */

/* When did a member of the view at this index last hear the node? 0: it is not known. */
static json_int_t last_heard_ms(const struct story *story, size_t index, const char *node)
{
	const json_t *view = json_array_get(story->facts, index);
	json_int_t heard_ms = 0;

	/* One step of a node may tell of the view before it tells of the channel. */
	for (size_t i = index + NEAR_MAX; i-- > 0 && i + NEAR_MAX > index;) {
		const json_t *fact = json_array_get(story->facts, i);
		const json_int_t silent_ms = member_number(fact, "silent_ms");

		if (!member_is(fact, "event", "channel") || !member_is(fact, "node", node) ||
		    !agree(fact, view, "from") || member_is(fact, "channel", "disk") ||
		    (i > index && !member_is(fact, "state", "down")) ||
		    fact_ms(fact) > fact_ms(view) + TOGETHER_MS)
			continue;
		if (!member_is(fact, "state", "down") || fact_ms(view) - fact_ms(fact) > CHAPTER_MS)
			break;
		if (silent_ms > 0 && silent_ms < INT32_MAX && fact_ms(fact) - silent_ms > heard_ms)
			heard_ms = fact_ms(fact) - silent_ms;
	}
	return heard_ms < fact_ms(view) ? heard_ms : 0;
}

/* A line that no node has said. */
static json_t *remark_add(struct story *story, size_t index, const char *kind, const char *node,
			  const char *text)
{
	json_t *line = line_add(story, index);

	text_set(line, "event", kind);
	text_set(line, "weight", "info");
	text_set(line, "source", "derived");
	text_set(line, "text", text);
	json_object_set_new(line, "nodes", json_pack("[s]", node));
	json_object_set_new(line, "about", json_array());
	return line;
}

static void packages_lose(struct teller *t, const char *node, json_int_t since_ms)
{
	const char *name;
	json_t *it;

	json_object_foreach (t->packages, name, it) {
		if (member_is(it, "node", node) && !member_number(it, "since"))
			number_set(it, "since", since_ms);
	}
}

/* A package that comes up elsewhere after a failure gets a summary. */
static void package_follow(struct teller *t, size_t index)
{
	const json_t *fact = json_array_get(t->story->facts, index);
	const char *name = member_text(fact, "package"), *from = member_text(fact, "from");
	json_t *it = member_made(t->packages, name, json_object);
	const json_int_t since_ms = member_number(it, "since");
	char text[STORY_TEXT_BYTES];

	if (member_is(fact, "state", "starting"))
		text_set(it, "starter", from);
	if (member_is(fact, "state", "running")) {
		snprintf(text, sizeof text,
			 "in short: package %s runs on %s, %.1f s after it was lost on %s", name,
			 from, (double)(fact_ms(fact) - since_ms) / 1e3, member_text(it, "node"));
		if (since_ms && member_is(it, "starter", from))
			remark_add(t->story, index, "summary", from, text);
		json_object_clear(it);
		text_set(it, "node", from);
	} else if (!since_ms && member_is(it, "node", from)) {
		if (member_text(fact, "failure")[0])
			number_set(it, "since", fact_ms(fact));
		else if (member_is(fact, "state", "halted"))
			json_object_clear(it);
	}
}

/* Of the time before the story, only where packages run counts. */
static void package_note(struct teller *t, const json_t *fact)
{
	const char *name = member_text(fact, "package"), *from = member_text(fact, "from");

	if (!member_is(fact, "event", "package"))
		return;
	if (member_is(fact, "state", "running"))
		text_set(member_made(t->packages, name, json_object), "node", from);
	else if (member_is(json_object_get(t->packages, name), "node", from))
		json_object_del(t->packages, name);
}

static void loss_begin(struct teller *t, size_t index, const char *node)
{
	const json_t *facts = t->story->facts, *view = json_array_get(facts, index);
	const json_int_t heard_ms = last_heard_ms(t->story, index, node);
	char text[STORY_TEXT_BYTES];

	json_object_set_new(t->losses, node,
			    json_pack("{s:I, s:I}", "heard", heard_ms, "dropped", fact_ms(view)));
	packages_lose(t, node, heard_ms ?: fact_ms(view));
	if (!heard_ms)
		return;
	while (index > 0 && fact_ms(json_array_get(facts, index)) > heard_ms)
		index--;
	snprintf(text, sizeof text, "the last heartbeat of %s reaches %s", node,
		 member_text(view, "from"));
	number_set(remark_add(t->story, index, "silence", node, text), "time_ms", heard_ms);
}

static void loss_end(struct teller *t, size_t index, const char *node)
{
	const json_t *loss = json_object_get(t->losses, node);
	const json_int_t heard_ms = member_number(loss, "heard"),
			 dropped_ms = member_number(loss, "dropped");
	const json_int_t proven_ms = fact_ms(json_array_get(t->story->facts, index));
	char means[STORY_NAME_BYTES], text[STORY_TEXT_BYTES];

	member_list(loss, "means", means, sizeof means);
	if (heard_ms)
		snprintf(text, sizeof text,
			 "in short: %s fell silent, was out after %.1f s, and proven ended after "
			 "%.1f s (%s)",
			 node, (double)(dropped_ms - heard_ms) / 1e3,
			 (double)(proven_ms - heard_ms) / 1e3, means);
	else
		snprintf(text, sizeof text,
			 "in short: %s was lost, and proven ended %.1f s later (%s)", node,
			 (double)(proven_ms - dropped_ms) / 1e3, means);
	remark_add(t->story, index, "summary", node, text);
	json_object_del(t->losses, node);
}

static void losses_follow(struct teller *t, size_t index)
{
	const json_t *fact = json_array_get(t->story->facts, index), *node;
	json_t *loss = json_object_get(t->losses, member_text(fact, "node"));
	size_t i;

	json_array_foreach (json_object_get(fact, "lost"), i, node) {
		const char *name = json_string_value(node);

		if (name && !member_has(t->view, "lost", name))
			loss_begin(t, index, name);
	}
	if (member_is(fact, "event", "view"))
		t->view = fact;
	if (!loss || !member_is(fact, "event", "proof"))
		return;
	member_add(loss, "means", member_text(fact, "means"));
	if (member_is_true(fact, "complete"))
		loss_end(t, index, member_text(fact, "node"));
}

/* ---- the whole ---- */

/* A node tells of the last proof just after the view that has followed from it. */
static void proof_advance(struct story *story, json_t *line)
{
	const size_t at = json_array_size(story->lines) - 2;
	const json_t *view = json_array_get(story->lines, at);

	if (!member_is(view, "event", "view") ||
	    member_number(line, "time_ms") - member_number(view, "time_ms") > TOGETHER_MS ||
	    member_has(line_fact(story, view), "lost", member_text(line_fact(story, line), "node")))
		return;
	number_set(line, "time_ms", member_number(view, "time_ms"));
	json_array_insert(story->lines, at, line);
	json_array_remove(story->lines, at + 2);
}

static void fact_tell(struct teller *t, size_t index)
{
	const json_t *fact = json_array_get(t->story->facts, index);
	char epoch[24];
	json_t *line;

	snprintf(epoch, sizeof epoch, "%lld", member_number(fact, "epoch"));
	if (is_needless(t->story, index) || view_merge(t, fact, epoch) ||
	    (member_is(fact, "event", "channel") && channel_merge(t->story, fact)))
		return;
	line = line_add(t->story, index);
	if (member_is(fact, "event", "view"))
		json_object_set(t->views, epoch, line);
	/* The disk shows this late, often after the node has been switched off. */
	if (member_is_true(fact, "cut_off"))
		json_object_set_new(line, "text",
				    json_sprintf("%s was only cut off: it wrote to the lock disk "
						 "after it fell silent",
						 member_text(fact, "node")));
	else if (member_is(fact, "event", "channel"))
		channel_add(line, fact);
	else if (member_is(fact, "event", "proof"))
		proof_advance(t->story, line);
	else if (member_is(fact, "event", "package"))
		package_follow(t, index);
	losses_follow(t, index);
}

static int line_compare(const json_t *a, const json_t *b)
{
	return member_compare(a, b, "time_ms");
}

void story_tell(struct story *story, int64_t since_us, int tells_all)
{
	struct teller t = { story, json_object(), json_object(), NULL, json_object() };
	json_int_t chapter = 1;
	json_t *item;
	size_t i;

	json_array_foreach (story->facts, i, item) {
		if (member_number(item, "at_us") < since_us)
			package_note(&t, item);
		else if (tells_all)
			line_add(story, i);
		else
			fact_tell(&t, i);
	}
	array_sort(story->lines, line_compare);
	if (!tells_all) {
		lines_thin(story, echo_merge);
		lines_thin(story, repeat_merge);
	}
	json_array_foreach (story->lines, i, item) {
		const json_t *next = json_array_get(story->lines, i + 1);

		number_set(item, "chapter", chapter);
		chapter += member_number(next, "time_ms") - member_number(item, "time_ms") >
			   CHAPTER_MS;
	}
	json_decref(t.views);
	json_decref(t.losses);
	json_decref(t.packages);
}
