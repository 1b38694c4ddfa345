/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * progress.h - what a command waits for, once it waits longer than a second.
 *
 * Callers: `holdfast fence` while fencer_run() works. On a terminal one line is rewritten in place; with
 * --progress and no terminal a line is written whenever there is something new to say. While a
 * human is waited for, the line shows the command to answer with.
 * Ownership: progress_init() makes it, progress_end() clears the line and frees it.
 */
#ifndef HOLDFAST_CLI_PROGRESS_H
#define HOLDFAST_CLI_PROGRESS_H

#include "base/mono.h"
#include "cli/common/command.h"
#include "fence-agents/fencer/fencer.h"

enum { PROGRESS_LINE_MAX = 512 };

/* What one target does. */
struct progress_phase {
	char words[32]; /* "" when it waits or is finished */
	unsigned level; /* 0: none in particular */
};

struct progress {
	const struct cli *cli;
	const struct fence_conf *conf;
	mono_t started;
	int colour;
	int in_place; /* on a terminal */
	int shown;    /* something stands on the line */
	char last[PROGRESS_LINE_MAX];
	struct progress_phase *phases; /* by index into conf->targets */
	/* Targets at work, longest first. */
	size_t *running;
	size_t running_count;
};

/* 1 when progress can and should be shown: stderr is a terminal, or --progress was given. */
int progress_init(struct progress *progress, const struct cli *cli, const struct fence_conf *conf);

/* The callback for struct fencer_request; arg is the struct progress. */
void progress_update(void *arg, const struct fencer_progress *now);

void progress_end(struct progress *progress);

/* The text of the line, at most `width` characters; for progress_update() and tests. */
void progress_line(const struct progress *progress, const struct fencer_progress *now, size_t width,
		   char *out, size_t size);

#endif
