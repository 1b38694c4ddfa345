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

#include "cli/common/command.h"
#include "cli/common/members.h"

#define STORY_NO_BOOT "-" /* of a fact that has only the wall clock */

enum { STORY_NAME_BYTES = 128, STORY_TEXT_BYTES = 1200, STORY_SECOND_US = 1000000 };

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

/* Write the page. */
void story_draw(const struct story *story, FILE *out);

/* Of a line: "10:11:12.345"; its text with how often it was so. */
const char *story_clock(const json_t *line, char text[32]);
const char *story_text(const json_t *line, char text[STORY_TEXT_BYTES]);

#endif
