/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * progress.c - the progress line; see progress.h.
 */
#include "cli/fence/progress.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/format.h"
#include "cli/common/output.h"
#include "cli/fence/fence.h"
#include "host/clock.h"

enum { PATIENCE_MS = 1000 };

int progress_init(struct progress *progress, const struct cli *cli, const struct fence_conf *conf)
{
	memset(progress, 0, sizeof *progress);
	progress->in_place = isatty(STDERR_FILENO);
	if (!progress->in_place && !(cli->progress))
		return 0;
	progress->cli = cli;
	progress->conf = conf;
	progress->started = clock_now();
	progress->colour = output_colour_wanted(cli, STDERR_FILENO);
	progress->phases = calloc(conf->targets_count, sizeof *progress->phases);
	progress->running = calloc(conf->targets_count, sizeof *progress->running);
	if (progress->phases && progress->running)
		return 1;
	progress_end(progress); /* no memory: then without progress */
	return 0;
}

/* Keep the list of those at work up to date. */
static void progress_note(struct progress *progress, const struct fencer_progress *now)
{
	struct progress_phase *phase = &progress->phases[now->target];
	int finished = strcmp(now->phase, "done") == 0 || strcmp(now->phase, "failed") == 0;
	int was_running = phase->words[0] != '\0';

	snprintf(phase->words, sizeof phase->words, "%s", finished ? "" : now->phase);
	phase->level = now->level;
	if (!was_running && !finished)
		progress->running[progress->running_count++] = now->target;
	if (!was_running || !finished)
		return;
	for (size_t i = 0; i < progress->running_count; i++) {
		if (progress->running[i] != now->target)
			continue;
		progress->running_count--;
		memmove(&progress->running[i], &progress->running[i + 1],
			(progress->running_count - i) * sizeof *progress->running);
	}
}

/* The devices of the level that the target is at: "bmc1", "pdu-a:3 + pdu-b:3". Returns whether one of them
 * is a human. */
static int devices_at_work(const struct progress *progress, size_t target, char *out, size_t size)
{
	const struct fence_target *what = &progress->conf->targets[target];
	unsigned level = progress->phases[target].level;
	int is_human = 0;

	out[0] = '\0';
	for (size_t i = 0; i < what->legs_count; i++) {
		char label[FENCE_LABEL_MAX];

		if (what->legs[i].level != level)
			continue;
		fence_leg_label(progress->conf, &what->legs[i], label, sizeof label);
		text_join(out, size, " + ", "%s", label);
		is_human |= fence_device_is_human(&progress->conf->devices[what->legs[i].device]);
	}
	return is_human;
}

/* "node5 needs a human: run holdfast fence ack node5", "node1 off level 1 by bmc1". Returns whether it
 * is the first. */
static int target_item(const struct progress *progress, size_t target, char *out, size_t size)
{
	const struct cli *cli = progress->cli;
	const char *name = progress->conf->targets[target].name;
	int names_file = cli && cli->conf_option;
	char devices[FENCE_LABEL_MAX];

	/* A test asks nobody. */
	if (devices_at_work(progress, target, devices, sizeof devices) &&
	    strncmp(progress->phases[target].words, "test", 4) != 0) {
		snprintf(out, size, "%s needs a human: run holdfast fence ack%s%s %s", name,
			 names_file ? " -c " : "", names_file ? cli->conf_path : "", name);
		return 1;
	}
	snprintf(out, size, "%s %s%s%s", name, progress->phases[target].words,
		 devices[0] ? " by " : "", devices);
	return 0;
}

/* Add the targets at work that need a human, or the others, as far as there is room: whole items only,
 * and dots where some are left out. Returns 0 when the line is full. */
static int items_add(const struct progress *progress, int humans, size_t *used, size_t *items,
		     char *out, size_t room)
{
	for (size_t i = 0; i < progress->running_count; i++) {
		char item[PROGRESS_LINE_MAX];

		if (target_item(progress, progress->running[i], item, sizeof item) != humans)
			continue;
		if (*used + strlen(item) + 2 + sizeof " ..." > room) {
			if (*used + sizeof " ..." <= room)
				snprintf(out + *used, room - *used, " ...");
			return 0;
		}
		*used += (size_t)snprintf(out + *used, room - *used, "%s%s",
					  (*items)++ ? ", " : ": ", item);
	}
	return 1;
}

void progress_line(const struct progress *progress, const struct fencer_progress *now, size_t width,
		   char *out, size_t size)
{
	size_t room = width < size ? width + 1 : size, used, items = 0;

	out[0] = '\0';
	if (now->total == 1) {
		char item[PROGRESS_LINE_MAX];

		if (progress->running_count > 0) {
			target_item(progress, progress->running[0], item, sizeof item);
			snprintf(out, room, "%s", item);
		}
		return;
	}
	used = (size_t)snprintf(out, room, "%zu of %zu done, %zu failed, %zu running", now->done,
				now->total, now->failed, now->running);
	if (used < room && items_add(progress, 1, &used, &items, out, room))
		items_add(progress, 0, &used, &items, out, room);
}

static void line_rewrite(struct progress *progress, const struct fencer_progress *now)
{
	char line[PROGRESS_LINE_MAX], passed[32];
	size_t width = output_width(STDERR_FILENO, 80) - 1;
	int64_t seconds = mono_diff_ms(progress->started, clock_now()) / 1000;
	size_t length = (size_t)snprintf(passed, sizeof passed, " (%lld s)", (long long)seconds);

	progress_line(progress, now, width > 2 * length ? width - length : width, line,
		      sizeof line);
	fprintf(stderr, "\r%s%s%s%s\033[K",
		progress->colour ? now->failed ? "\033[33m" : "\033[2m" : "", line,
		width > 2 * length ? passed : "", progress->colour ? "\033[0m" : "");
	progress->shown = 1;
}

void progress_update(void *arg, const struct fencer_progress *now)
{
	struct progress *progress = arg;
	char line[PROGRESS_LINE_MAX];

	if (now->phase)
		progress_note(progress, now);
	if (progress->running_count == 0 ||
	    mono_diff_ms(progress->started, clock_now()) < PATIENCE_MS)
		return;
	if (progress->in_place) {
		line_rewrite(progress, now);
	} else {
		progress_line(progress, now, sizeof line - 1, line, sizeof line);
		if (strcmp(line, progress->last) != 0)
			fprintf(stderr, "%s: %s\n", progress->cli->name, line);
		memcpy(progress->last, line, sizeof line);
	}
	fflush(stderr);
}

void progress_end(struct progress *progress)
{
	if (progress->shown)
		fputs("\r\033[K", stderr);
	free(progress->phases);
	free(progress->running);
	memset(progress, 0, sizeof *progress);
}
