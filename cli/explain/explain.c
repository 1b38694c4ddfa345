/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * explain.c - `holdfast explain`: make a story (story.h), and print it.
 */
#include "cli/explain/explain.h"

#include "cli/common/date.h"
#include "cli/common/options.h"
#include "cli/common/output.h"
#include "cli/explain/story.h"

enum { DAY_S = 86400, NAMES_MAX = 3 };

static struct {
	const char *since;
	int all, html;
} given;

const struct option_row explain_options[] = {
	{ "since", 0, "WHEN",
	  "start at 12h, 7d, 2026-05-02 or 10:30:15 (default: the last day of events)",
	  .text = &given.since },
	{ "all", 'a', NULL, "show every event of every node, without merging", .flag = &given.all },
	{ "html", 0, NULL, "print an HTML page with a timeline", .flag = &given.html },
	{ .rows = options_output },
	{ 0 },
};

static enum output_style line_style(const json_t *line)
{
	if (member_is(line, "event", "proof"))
		return STYLE_GOOD;
	if (member_is(line, "weight", "fault"))
		return STYLE_BAD;
	return member_is(line, "weight", "warning") ? STYLE_WARN : STYLE_PLAIN;
}

static void line_print(struct output *out, json_t *line)
{
	char clock[32], who[STORY_TEXT_BYTES], text[STORY_TEXT_BYTES];
	const struct output_cell cells[] = {
		{ story_clock(line, clock), STYLE_FAINT },
		{ member_list(line, "nodes", who, sizeof who), STYLE_PLAIN },
		{ story_text(line, text), line_style(line) },
	};

	if (member_count(line, "nodes") > NAMES_MAX)
		snprintf(who, sizeof who, "%zu nodes", member_count(line, "nodes"));
	output_row(out, cells, 3);
}

static void summary_print(struct output *out, const struct story *story)
{
	json_t *summaries = story_summaries(story);
	const json_t *line;
	char began[32];
	size_t i;

	output_line(out, STYLE_PLAIN, "%s", "");
	output_line(out, STYLE_HEADING, "Summary");
	json_array_foreach (summaries, i, line) {
		date_time(member_number(line, "since_ms") / 1000, began, sizeof began);
		output_line(out, STYLE_PLAIN, "%s  %s", began, member_text(line, "text"));
	}
	if (json_array_size(summaries) == 0)
		output_line(out, STYLE_PLAIN, STORY_NO_OUTAGE);
	json_decref(summaries);
}

static void story_print(struct output *out, const struct story *story)
{
	const json_t *before = nullptr;
	char day[32], day_before[32] = "";
	json_t *item;
	size_t i;

	output_line(out, STYLE_PLAIN, "Cluster %s; times are by the clock of %s.%s", story->cluster,
		    story->self,
		    json_array_size(story->lines) ? "" : " No event is known in this period.");
	if (json_array_size(story->lines))
		summary_print(out, story);
	output_begin(out, NULL, 0);
	json_array_foreach (story->lines, i, item) {
		json_object_del(item, "fact");
		output_object(out, json_incref(item));
		if (story_is_summary(item))
			continue;
		date_day(member_number(item, "time_ms") / 1000, day, sizeof day);
		if (member_compare(before, item, "chapter") != 0 || strcmp(day, day_before) != 0) {
			output_line(out, STYLE_PLAIN, "%s", "");
			output_line(out, STYLE_HEADING, "%s", day);
		}
		line_print(out, item);
		before = item;
		memcpy(day_before, day, sizeof day);
	}
	json_array_foreach (story->notes, i, item) {
		if (i == 0)
			output_line(out, STYLE_PLAIN, "%s", "");
		output_line(out, STYLE_PLAIN, "%s", json_string_value(item));
		output_object(out, json_pack("{s:s, s:O}", "kind", "note", "text", item));
	}
	output_end(out);
}

int explain_command(struct cli *cli)
{
	struct err err = { 0 };
	struct story story;
	struct output out;
	const json_t *last;
	int64_t since_s;

	if (cli->args_count)
		return cli_usage(cli, "unexpected argument \"%s\"%s", cli->args[0],
				 given.html    ? "; the page goes to stdout: --html >FILE"
				 : given.since ? "; put a date with a time in quotes"
					       : "");
	if (given.html && cli->json)
		return cli_usage(cli, "give --html or --json, not both");
	if (date_since(given.since, &since_s, &err))
		return cli_usage(cli, "%s", err.text);
	story_begin(&story);
	if (story_gather(&story, cli, &err)) {
		story_end(&story);
		return cli_fail(cli, &err);
	}
	story_order(&story);
	last = json_array_get(story.facts, json_array_size(story.facts) - 1);
	if (!given.since)
		since_s = member_number(last, "at_us") / STORY_SECOND_US - DAY_S;
	story_tell(&story, since_s > 0 ? since_s * STORY_SECOND_US : 0, given.all);
	output_init(&out, cli);
	if (given.html)
		story_draw(&story, out.file);
	else
		story_print(&out, &story);
	story_end(&story);
	return output_finish(&out, cli, CLI_EXIT_OK);
}
