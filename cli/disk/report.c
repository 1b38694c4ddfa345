/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * report.c - findings as rows and objects; see report.h.
 */
#include "cli/disk/report.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

enum { LINE_BYTES = 1024 };

static const struct {
	const char *word, *verdict;
	enum output_style style;
} levels[REPORT_LEVELS] = {
	[REPORT_GOOD] = { "good", "fit", STYLE_GOOD },
	[REPORT_NOTE] = { "note", "fit", STYLE_PLAIN },
	[REPORT_DOUBT] = { "doubt", "doubtful", STYLE_WARN },
	[REPORT_UNFIT] = { "unfit", "unfit", STYLE_BAD },
};

void report_begin(struct report *report, const struct cli *cli)
{
	*report = (struct report){ .is_terminal = isatty(STDERR_FILENO) && !cli->json };
	output_init(&report->out, cli);
}

void report_about(struct report *report, const char *disk, enum report_level *level)
{
	report->disk = disk;
	report->disk_level = level;
}

static void progress_clear(struct report *report)
{
	if (report->shows_progress)
		fputs("\r\033[K", stderr);
	report->shows_progress = 0;
}

void report_progress(struct report *report, const char *fmt, ...)
{
	va_list ap;

	if (!report->is_terminal)
		return;
	progress_clear(report);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fflush(stderr);
	report->shows_progress = 1;
}

static void finding_tell(struct report *report, const char *check, enum report_level level,
			 json_t *members, const char *text, const char *next)
{
	json_t *object = json_object();
	char line[LINE_BYTES];

	progress_clear(report);
	if (report->disk_level && *report->disk_level < level)
		*report->disk_level = level;
	if (report->level < level)
		report->level = level;
	object_put_text(&report->out, object, "kind", "check");
	object_put_text(&report->out, object, "disk", report->disk);
	object_put_text(&report->out, object, "check", check);
	object_put_text(&report->out, object, "level", levels[level].word);
	object_put_text(&report->out, object, "text", text);
	object_put_text(&report->out, object, "next", next ? next : "");
	if (members && json_object_update_missing(object, members) != 0)
		report->out.lost = 1;
	json_decref(members);
	if (report->findings) {
		json_array_append_new(report->findings, object);
		return;
	}
	snprintf(line, sizeof line, "%s%s%s", text, next && *next ? "; " : "", next ? next : "");
	output_row(&report->out,
		   (const struct output_cell[]){ { check, STYLE_PLAIN },
						 { levels[level].word, levels[level].style },
						 { line, STYLE_PLAIN } },
		   3);
	output_object(&report->out, object);
}

void report_find(struct report *report, const char *check, enum report_level level, json_t *members,
		 const char *next, const char *fmt, ...)
{
	char text[LINE_BYTES / 2];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	finding_tell(report, check, level, members, text, next);
}

void report_err(struct report *report, const char *check, enum report_level level,
		const struct err *err)
{
	finding_tell(report, check, level, json_pack("{s:s}", "error", rc_word(err->rc)), err->text,
		     err->next);
}

void report_verdict(struct report *report, const char *disk, enum report_level level)
{
	json_t *object = json_object();

	output_line(&report->out, levels[level].style, "%s: %s", disk ? disk : "all together",
		    levels[level].verdict);
	object_put_text(&report->out, object, "kind", "verdict");
	object_put_text(&report->out, object, "disk", disk);
	object_put_text(&report->out, object, "verdict", levels[level].verdict);
	output_object(&report->out, object);
}
