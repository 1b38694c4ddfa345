/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * status.c - `holdfast status`: make a survey (survey.h) and print it, once or whenever it changes.
 */
#include "cli/status/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "cli/common/date.h"
#include "cli/common/members.h"
#include "cli/common/options.h"
#include "cli/package/packages.h"
#include "cli/status/survey.h"
#include "host/clock.h"
#include "host/json.h"

enum { STATUS_EXIT_UNPROTECTED = 4, WATCH_EVERY_MS = 1000, USUAL_ROWS = 24, LOSS_WIDTH = 100 };

static int watches;

const struct option_row status_options[] = {
	{ "watch", 'w', NULL, "query every second, and print the answer when it has changed",
	  .flag = &watches },
	{ .rows = options_config },
	{ .rows = options_output },
	{ 0 },
};

static int anything_is_used(const struct survey *survey)
{
	const json_t *part;
	size_t i;

	json_array_foreach (survey->parts, i, part) {
		if (!member_is(part, "state", "not used"))
			return 1;
	}
	return 0;
}

/* Only root may query lockd and watchdogd, and read the fence devices. For a user with a role,
 * clusterd runs this command as root (cluster/daemon/health_io.c). nullptr if it does not. */
static json_t *answer_fetch(void)
{
	struct err ignored;
	json_auto_t *pages = packages_pages("health", nullptr, "items", &ignored);
	json_t *answer, *item;
	size_t i;

	if (!pages)
		return nullptr;
	answer = json_pack("{s:s, s:s, s:O*, s:[], s:[]}", "kind", "health", "state",
			   member_text(pages, "state"), "down", json_object_get(pages, "down"),
			   "findings", "parts");
	json_array_foreach (json_object_get(pages, "items"), i, item) {
		const char *list = json_object_get(item, "cause") ? "findings" : "parts";

		json_array_append(json_object_get(answer, list), item);
	}
	return answer;
}

static json_t *answer_make(const struct cli *cli, struct output *out)
{
	json_t *fetched = geteuid() != 0 && !cli->conf_option ? answer_fetch() : nullptr;
	struct survey survey;

	if (fetched)
		return fetched;
	survey_begin(&survey, cli, out);
	survey_cluster(&survey);
	survey_packages(&survey, json_object_get(survey.packages, "packages"));
	survey_links(&survey);
	survey_lockd(&survey);
	survey_watchdog(&survey);
	survey_fence(&survey);
	survey_nodes(&survey);
	survey_losses(&survey);
	if (!anything_is_used(&survey))
		survey_find(&survey, SURVEY_UNPROTECTED, "nothing stops a node that has failed",
			    "holdfast cluster create --help; for fence devices alone: man "
			    "holdfast.conf",
			    "nothing is set up on this machine");
	return survey_end(&survey);
}

static enum output_style level_style(const json_t *object, const char *key)
{
	for (enum survey_level level = SURVEY_UNKNOWN; level <= SURVEY_DOWN; level++)
		if (member_is(object, key, survey_level_word(level)))
			return STYLE_BAD;
	return member_is(object, key, survey_level_word(SURVEY_DEGRADED)) ? STYLE_WARN : STYLE_GOOD;
}

static void field_print(struct output *out, const char *label, const char *text,
			enum output_style style)
{
	const struct output_cell cells[] = { { label, STYLE_HEADING }, { text, style } };

	output_begin(out, NULL, 0);
	output_row(out, cells, 2);
	output_end(out);
}

/* Either the advice, or all other findings. */
static void findings_print(struct output *out, const json_t *answer, int advice)
{
	const json_t *finding;
	size_t i;

	json_array_foreach (json_object_get(answer, "findings"), i, finding) {
		if (member_is(finding, "level", survey_level_word(SURVEY_ADVICE)) != advice)
			continue;
		output_line(out, STYLE_PLAIN, "%s", "");
		field_print(out, advice ? "advice:" : " cause:", member_text(finding, "cause"),
			    advice ? STYLE_PLAIN : level_style(finding, "level"));
		field_print(out, "effect:", member_text(finding, "effect"), STYLE_PLAIN);
		field_print(out, "  next:", member_text(finding, "next"), STYLE_PLAIN);
	}
}

static struct output_cell state_cell(const json_t *part)
{
	const enum output_style style = level_style(part, "level");

	return (struct output_cell){ member_text(part, "state"),
				     style == STYLE_GOOD ? STYLE_PLAIN : style };
}

static void part_print(struct output *out, const json_t *part)
{
	const struct output_cell cells[] = {
		{ member_text(part, "part"), STYLE_PLAIN },
		{ member_text(part, "name"), STYLE_PLAIN },
		state_cell(part),
		{ member_text(part, "detail"), STYLE_PLAIN },
	};

	output_row(out, cells, 4);
}

/* Each clause of its detail has a row. */
static void loss_print(struct output *out, const json_t *part)
{
	char detail[2048], *rest = detail;
	struct output_cell cells[3] = { { member_text(part, "name"), STYLE_PLAIN },
					state_cell(part) };

	snprintf(detail, sizeof detail, "%s", member_text(part, "detail"));
	while (rest) {
		rest += strspn(rest, " ");
		cells[2].text = strsep(&rest, ";");
		output_row(out, cells, 3);
		cells[0].text = cells[1].text = "";
	}
}

/* Either the losses, which need no first column, or all other parts. */
static void parts_print(struct output *out, const json_t *answer, int losses)
{
	static const char *const headings[][4] = { { "PART", "NAME", "STATE", "DETAIL" },
						   { "IF IT DIED NOW", "RESULT", "DETAIL" } };
	const size_t width = out->width;
	const json_t *part;
	size_t i;

	if (losses && (!width || width > LOSS_WIDTH))
		out->width = LOSS_WIDTH;
	json_array_foreach (json_object_get(answer, "parts"), i, part) {
		if (member_is(part, "part", "loss") != losses)
			continue;
		if (!out->in_table) {
			output_line(out, STYLE_PLAIN, "%s", "");
			output_begin(out, headings[losses], losses ? 3 : 4);
		}
		(losses ? loss_print : part_print)(out, part);
	}
	output_end(out);
	out->width = width;
}

/* One sentence for each package that runs. */
static void failovers_print(struct output *out, const json_t *answer)
{
	bool is_first = true;
	const json_t *part;
	size_t i;

	json_array_foreach (json_object_get(answer, "parts"), i, part) {
		const char *text = member_text(json_object_get(part, "failover"), "text");

		if (!text[0])
			continue;
		if (is_first)
			output_line(out, STYLE_PLAIN, "%s", "");
		is_first = false;
		output_line(out, STYLE_PLAIN, "%s", text);
	}
}

static void verdict_print(struct output *out, const json_t *answer)
{
	const size_t down = member_count(answer, "down");
	char text[1024], names[900];

	snprintf(text, sizeof text, "%s", member_text(answer, "state"));
	if (down)
		survey_clause(text, sizeof text, " ", "(package%s %s)", down > 1 ? "s" : "",
			      member_list(answer, "down", names, sizeof names));
	field_print(out, " state:", text, level_style(answer, "state"));
}

static int exit_status(const json_t *answer)
{
	if (member_is(answer, "state", survey_level_word(SURVEY_OK)))
		return CLI_EXIT_OK;
	return member_is(answer, "state", survey_level_word(SURVEY_DEGRADED))
		       ? CLI_EXIT_NOT
		       : STATUS_EXIT_UNPROTECTED;
}

static void answer_print(struct output *out, json_t *answer)
{
	json_t *object = json_copy(answer);
	char now[32];

	verdict_print(out, answer);
	date_time(time(NULL), now, sizeof now);
	if (watches)
		field_print(out, "  seen:", now, STYLE_FAINT);
	findings_print(out, answer, 0);
	parts_print(out, answer, 0);
	parts_print(out, answer, 1);
	failovers_print(out, answer);
	findings_print(out, answer, 1);
	date_iso(time(NULL), now, sizeof now);
	object_put_text(out, object, "time", now);
	output_object(out, object);
}

/* Overwrite the screen with as many lines as fit. The last row is for the cursor. */
static void screen_fill(FILE *terminal, const char *text)
{
	struct winsize window;
	int rows = USUAL_ROWS;

	if (ioctl(fileno(terminal), TIOCGWINSZ, &window) == 0 && window.ws_row > 1)
		rows = window.ws_row;
	fputs("\033[H", terminal);
	for (int row = 1; row < rows && text[0]; row++) {
		const size_t length = strcspn(text, "\n");

		/* Wrapping is off for each line, so that it takes one row. */
		fprintf(terminal, "\033[K\033[?7l%.*s\033[?7h\n", (int)length, text);
		text += length + (text[length] == '\n');
	}
	fprintf(terminal, "\033[m\033[J%s", text[0] ? "(more: holdfast status)" : "");
}

static void answer_draw(struct output *out, json_t *answer)
{
	FILE *terminal = out->file;
	char *text = NULL;
	size_t size;

	out->width = output_width(fileno(terminal), 0);
	out->file = open_memstream(&text, &size);
	if (out->file)
		answer_print(out, answer);
	if (out->file && fclose(out->file) == 0 && text)
		screen_fill(terminal, text);
	else
		out->lost = 1;
	out->file = terminal;
	free(text);
}

/* Runs until a signal ends the process, or the output fails. */
static int status_watch(const struct cli *cli, struct output *out)
{
	json_t *shown = NULL;

	while (!out->lost && !ferror(out->file)) {
		json_t *answer = answer_make(cli, out);

		if (!cli->json && isatty(fileno(out->file))) {
			answer_draw(out, answer);
		} else if (!json_equal(answer, shown)) {
			answer_print(out, answer);
			output_line(out, STYLE_PLAIN, "%s", "");
		}
		fflush(out->file);
		json_decref(shown);
		shown = answer;
		clock_sleep_until(mono_add_ms(clock_now(), WATCH_EVERY_MS));
	}
	json_decref(shown);
	return output_finish(out, cli, CLI_EXIT_NOT);
}

int status_command(struct cli *cli)
{
	json_auto_t *answer = nullptr;
	struct output out;

	if (cli->args_count)
		return cli_usage(
			cli, "unexpected argument \"%s\"; for a power state: holdfast fence status",
			cli->args[0]);
	output_init(&out, cli);
	if (watches)
		return status_watch(cli, &out);
	answer = answer_make(cli, &out);
	answer_print(&out, answer);
	return output_finish(&out, cli, exit_status(answer));
}
