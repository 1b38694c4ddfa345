/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey.c - collect rows and findings; see survey.h.
 */
#include "cli/status/survey.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hostlist.h"
#include "cli/common/members.h"

enum { TEXT_BYTES = 1024 };

const char *survey_level_word(enum survey_level level)
{
	static const char *const words[] = { "OK",	"ADVICE",      "DEGRADED",
					     "UNKNOWN", "UNPROTECTED", "DOWN" };

	return words[level];
}

void survey_begin(struct survey *survey, const struct cli *cli, struct output *out)
{
	*survey = (struct survey){ .cli = cli,
				   .out = out,
				   .parts = json_array(),
				   .findings = json_array(),
				   .holders = json_object(),
				   .unfit = json_object(),
				   .targets = json_object() };
}

static void append(struct survey *survey, json_t *array, json_t *value)
{
	if (json_array_append_new(array, value) != 0)
		survey->out->lost = 1;
}

json_t *survey_part(struct survey *survey, const char *part, const char *name, const char *state,
		    const char *fmt, ...)
{
	json_t *row = json_pack("{s:s, s:s}", "part", part, "level", survey_level_word(SURVEY_OK));
	char detail[TEXT_BYTES];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(detail, sizeof detail, fmt, ap);
	va_end(ap);
	object_put_text(survey->out, row, "name", name);
	object_put_text(survey->out, row, "state", state);
	object_put_text(survey->out, row, "detail", detail);
	append(survey, survey->parts, row);
	return json_array_get(survey->parts, json_array_size(survey->parts) - 1);
}

json_t *survey_row(const struct survey *survey, const char *part, const char *name)
{
	json_t *row;
	size_t i;

	json_array_foreach (survey->parts, i, row) {
		if (member_is(row, "part", part) && member_is(row, "name", name))
			return row;
	}
	return nullptr;
}

bool survey_row_has_fault(const json_t *row)
{
	return row && !member_is(row, "level", survey_level_word(SURVEY_OK)) &&
	       !member_is(row, "level", survey_level_word(SURVEY_ADVICE));
}

void survey_clause(char *text, size_t size, const char *between, const char *fmt, ...)
{
	size_t used = strlen(text);
	va_list ap;

	snprintf(text + used, size - used, "%s", used ? between : "");
	used = strlen(text);
	va_start(ap, fmt);
	vsnprintf(text + used, size - used, fmt, ap);
	va_end(ap);
}

/* An earlier finding that says the same of another machine, or NULL. */
static json_t *finding_same(const struct survey *survey, const char *part, enum survey_level level,
			    const char *cause)
{
	json_t *finding;
	size_t i;

	if (strcmp(part, "node") != 0 && strcmp(part, "fence") != 0 && strcmp(part, "loss") != 0)
		return NULL;
	json_array_foreach (survey->findings, i, finding) {
		if (member_is(finding, "cause", cause) &&
		    member_is(finding, "level", survey_level_word(level)))
			return finding;
	}
	return NULL;
}

void survey_find(struct survey *survey, enum survey_level level, const char *effect,
		 const char *next, const char *fmt, ...)
{
	json_t *row = json_array_get(survey->parts, json_array_size(survey->parts) - 1), *finding;
	const char *part = member_text(row, "part"), *word = survey_level_word(level);
	char cause[TEXT_BYTES];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(cause, sizeof cause, fmt, ap);
	va_end(ap);
	if (level > SURVEY_ADVICE && level > survey->level)
		survey->level = level;
	for (enum survey_level lower = SURVEY_OK; lower < level; lower++)
		if (member_is(row, "level", survey_level_word(lower)))
			object_put_text(survey->out, row, "level", word);
	finding = finding_same(survey, part, level, cause);
	if (finding) {
		append(survey, json_object_get(finding, "names"),
		       json_string(member_text(row, "name")));
		return;
	}
	finding = json_pack("{s:s, s:s, s:[s]}", "level", word, "part", part, "names",
			    member_text(row, "name"));
	object_put_text(survey->out, finding, "cause", cause);
	object_put_text(survey->out, finding, "effect", effect);
	object_put_text(survey->out, finding, "next", next);
	append(survey, survey->findings, finding);
}

void survey_demote(struct survey *survey, const char *cause)
{
	json_t *finding;
	size_t i;

	json_array_foreach (survey->findings, i, finding) {
		if (!member_is(finding, "cause", cause))
			continue;
		append(survey, survey->findings, json_incref(finding));
		json_array_remove(survey->findings, i);
		return;
	}
}

static int name_compare(const void *one, const void *other)
{
	return strverscmp(*(const char *const *)one, *(const char *const *)other);
}

/* Put the finding's names, as a host list, into its cause and its next step. */
static void finding_name(struct survey *survey, json_t *finding)
{
	const json_t *array = json_object_get(finding, "names");
	const char *next = member_text(finding, "next");
	const char *first = strstr(next, "FIRST_NAME"), *mark;
	size_t count = json_array_size(array);
	const char **names = calloc(count + 1, sizeof *names);
	char list[TEXT_BYTES], text[3 * TEXT_BYTES], named[3 * TEXT_BYTES] = "";

	if (!names) {
		survey->out->lost = 1;
		return;
	}
	for (size_t i = 0; i < count; i++)
		names[i] = json_string_value(json_array_get(array, i));
	qsort(names, count, sizeof *names, name_compare);
	hostlist_fold(names, count, list, sizeof list);
	if (first && count) {
		snprintf(text, sizeof text, "%.*s%s", (int)(first - next), next, names[0]);
		object_put_text(survey->out, finding, "next", text);
	}
	free(names);
	if (member_is(finding, "part", "loss"))
		snprintf(text, sizeof text, "if %s%s died: %s", count > 1 ? "one of " : "", list,
			 member_text(finding, "cause"));
	else
		snprintf(text, sizeof text, "%s %s: %s", member_text(finding, "part"), list,
			 member_text(finding, "cause"));
	if (list[0])
		object_put_text(survey->out, finding, "cause", text);
	while (!first && (mark = strstr(next, "NAMES"))) {
		survey_clause(named, sizeof named, "", "%.*s%s", (int)(mark - next), next, list);
		next = mark + strlen("NAMES");
	}
	if (!named[0])
		return;
	survey_clause(named, sizeof named, "", "%s", next);
	object_put_text(survey->out, finding, "next", named);
}

json_t *survey_end(struct survey *survey)
{
	json_t *sorted = json_array(), *down = json_array(), *finding, *row, *answer;
	size_t i;

	for (enum survey_level level = SURVEY_DOWN; level > SURVEY_OK; level--) {
		json_array_foreach (survey->findings, i, finding) {
			if (!member_is(finding, "level", survey_level_word(level)))
				continue;
			finding_name(survey, finding);
			append(survey, sorted, json_incref(finding));
		}
	}
	json_array_foreach (survey->parts, i, row) {
		if (member_is(row, "level", survey_level_word(SURVEY_DOWN)))
			json_array_append(down, json_object_get(row, "name"));
	}
	answer = json_pack("{s:s, s:s, s:o, s:o, s:o}", "kind", "health", "state",
			   survey_level_word(survey->level), "down", down, "findings", sorted,
			   "parts", survey->parts);
	if (!answer)
		survey->out->lost = 1;
	json_decref(survey->findings);
	json_decref(survey->reports);
	json_decref(survey->unfit);
	json_decref(survey->packages);
	json_decref(survey->lockd);
	json_decref(survey->targets);
	json_decref(survey->holders);
	return answer;
}
