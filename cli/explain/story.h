/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story.h - from what nodes and disks remember to the lines of a story.
 *
 * Caller: explain.c, which takes the steps in the order of this file. Only story_gather() touches the world.
 *
 * A fact is an event (cluster/client/event.h). Last words and fence records are given that form. All of them may
 * be hostile. Ownership: all JSON is the story's, until story_end().
 */
#ifndef HOLDFAST_CLI_STORY_H
#define HOLDFAST_CLI_STORY_H

#include <stdio.h>
#include <sys/param.h>

#include "cli/common/command.h"
#include "cli/common/members.h"

#define STORY_NO_BOOT "-" /* of a fact that has only the wall clock */

enum { STORY_NAME_BYTES = 128, STORY_TEXT_BYTES = 1200, STORY_SECOND_US = 1000000 };

constexpr size_t STORY_DURATION_BYTES = 48;
constexpr json_int_t STORY_TOGETHER_MS = 1500; /* facts this close may be one occurrence */
constexpr int STORY_NEAR_MAX = 512;	       /* a search looks at this many neighbouring facts */

struct story {
	char cluster[STORY_NAME_BYTES], self[STORY_NAME_BYTES];
	json_t *known;	 /* facts, by what identifies them */
	json_t *anchors; /* by node: stamps of its clocks, each with `at_us` of ours and `error_us` */
	json_t *notes;	 /* texts: what is missing or doubtful */
	json_t *facts;	 /* in order, each with `at_us`: the time by this machine's wall clock */
	json_t *lines;	 /* as in holdfast-explain(8), and `fact`: the index of its first one */
};

void story_begin(struct story *story);
void story_end(struct story *story);

/* Ask the nodes, and read files and disks. What fails becomes a note. An error means that nothing is known. */
int story_gather(struct story *story, const struct cli *cli, struct err *err);

/* For that: add a fact (taken), unless it is known or not whole; tie a node's stamp to our time; add a note. */
void story_add(struct story *story, json_t *fact);
void story_anchor(struct story *story, const char *node, const json_t *stamp, int64_t at_us,
		  int64_t error_us);
void story_note(struct story *story, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Make `facts`. */
void story_order(struct story *story);

/* Make `lines` of the facts from that time on. With `tells_all` each fact gets its own. */
void story_tell(struct story *story, int64_t since_us, int tells_all);

/* A new array of the summary lines, in the order in which their outages and losses began. */
json_t *story_summaries(const struct story *story);

#define STORY_NO_OUTAGE "No package went down or came back in this period, and no node was lost."

/* Write the page. */
void story_draw(const struct story *story, FILE *out);

/* Of a line: "10:11:12.345"; its text with how often it was so. */
const char *story_clock(const json_t *line, char text[32]);
const char *story_text(const json_t *line, char text[STORY_TEXT_BYTES]);

/* ---- between story_tell.c, story_summary.c and story_outages.c ---- */

/* Append the line of the fact at `index`, and return it. */
json_t *story_line_add(struct story *story, size_t index);

/* The same for a summary of something that began at `since_ms`. Takes `text`. */
json_t *story_summary_add(struct story *story, size_t index, const char *node, json_int_t since_ms,
			  json_t *text);

/* Append the summaries of all node losses, and of all outages of packages. */
void story_losses_add(struct story *story);
void story_outages_add(struct story *story);

/* When `observer` (null: any node) last had a heartbeat of `node`, if those had stopped by the
 * fact at `index`. 0: not known. */
json_int_t story_heard_ms(const struct story *story, size_t index, const char *node,
			  const char *observer);

/* "81.5 s", "12 min 3 s", "26 h 10 min". Returns `text`. */
const char *story_duration(json_int_t ms, char text[STORY_DURATION_BYTES]);

static inline json_int_t story_fact_ms(const json_t *fact)
{
	return member_number(fact, "at_us") / 1000;
}

/* How long a channel or a disk had been silent when the fact reported it down; 0: not known. */
static inline json_int_t story_silent_ms(const json_t *fact)
{
	const json_int_t ms = member_number(fact, "silent_ms");

	return ms > 0 && ms < INT32_MAX ? ms : 0;
}

/* Is it the first report of a view after `view`, which may be null? Each member reports each view.
 * Epochs begin again when a cluster is created anew; then the coordinator's report counts. */
static inline bool story_is_new_view(const json_t *fact, const json_t *view)
{
	return member_is(fact, "event", "view") &&
	       (member_compare(fact, view, "epoch") > 0 ||
		(member_compare(fact, view, "epoch") < 0 &&
		 member_is(fact, "coordinator", member_text(fact, "from"))));
}

static inline bool story_is_summary(const json_t *line)
{
	return json_object_get(line, "since_ms");
}

#endif
