/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_text_wire.c - writes and compares the lines that a package has kept; see package_wire.h.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/conf.h"
#include "failover/package_names_wire.h"

int package_line_next(const struct package *package, size_t *at, struct package_line *line)
{
	if (*at >= package->words_bytes)
		return 0;
	line->row = &package_rows[(unsigned char)package->words[*at]];
	line->key = package->words + *at + 1;
	line->value = line->key + strlen(line->key) + 1;
	*at = (size_t)(line->value - package->words) + strlen(line->value) + 1;
	return 1;
}

size_t package_line_write(const struct package_line *line, char *out, size_t size)
{
	const struct package_row *row = line->row;
	const char *between = row->form == FORM_CONDITION ? " = " : " ";
	char value[CONF_LINE_MAX + 1] = "";

	if (*line->value || row->form == FORM_VARIABLE)
		conf_quote(line->value, value, sizeof value);
	if (row->form == FORM_VARIABLE)
		return (size_t)snprintf(out, size, "%s %s\n", line->key, value);
	return (size_t)snprintf(out, size, "%s %s%s%s\n", row->name, line->key,
				*line->key && *value ? between : "", value);
}

void package_row_values(const struct package_row *row, char *out, size_t size)
{
	unsigned unit = row->form == FORM_DECIMAL ? 1000 : 1;

	out[0] = '\0';
	if (row->most)
		snprintf(out, size, "%g to %u", (double)row->least / unit, row->most / unit);
	for (const char *word = row->words; word; word = strchr(word, '|')) {
		size_t used = strlen(out);

		word += *word == '|';
		snprintf(out + used, size - used, "%s%.*s", used ? " or " : "",
			 (int)strcspn(word, "=|"), word);
	}
}

size_t package_write(const struct package *package, int secrets, char text[PACKAGE_TEXT_MAX])
{
	struct package_line line;
	size_t used = 0;

	text[0] = '\0';
	for (size_t at = 0; package_line_next(package, &at, &line);) {
		enum package_form form = line.row->form;
		char program[CONF_LINE_MAX];

		if (!secrets && (form == FORM_PARAMETER || form == FORM_VARIABLE))
			line.value = "";
		/* Options of a mount may have a password, and so may a variable before a program. */
		if (!secrets && strcmp(line.row->name, "fs_mount_opt") == 0)
			continue;
		if (!secrets && form == FORM_COMMAND) {
			snprintf(program, sizeof program, "%.*s",
				 (int)strcspn(line.value + 1, " \t=") + 1, line.value);
			line.value = program;
		}
		used += package_line_write(&line, text + used, PACKAGE_TEXT_MAX - used);
		assert(used < PACKAGE_TEXT_MAX);
	}
	return used;
}

static int keeper_line_next(const struct package *package, size_t *at, struct package_line *line)
{
	while (package_line_next(package, at, line))
		if (!line->row->only_places &&
		    (!line->row->usual || strcasecmp(line->row->usual, line->value) != 0))
			return 1;
	return 0;
}

int package_runs_same(const struct package *a, const struct package *b)
{
	struct package_line of_a, of_b;
	size_t in_a = 0, in_b = 0;

	while (keeper_line_next(a, &in_a, &of_a))
		if (!keeper_line_next(b, &in_b, &of_b) || of_a.row != of_b.row ||
		    strcmp(of_a.key, of_b.key) != 0 || strcmp(of_a.value, of_b.value) != 0)
			return 0;
	return !keeper_line_next(b, &in_b, &of_b);
}

static void sgconf_expand(enum package_form form, char *value, size_t size)
{
	static const char *const heads[] = { "$SGCONF/", "${SGCONF}/" };
	static const char folder[] = PACKAGE_SGCONF "/";

	if (form != FORM_PATH && form != FORM_COMMAND &&
	    (form < FORM_RUN_SCRIPT || form > FORM_CUSTOMER_SCRIPT))
		return;
	for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
		const size_t length = strlen(heads[i]);

		if (strncmp(value, heads[i], length) != 0 || strlen(value) + sizeof folder > size)
			continue;
		memmove(value + sizeof folder - 1, value + length, strlen(value + length) + 1);
		memcpy(value, folder, sizeof folder - 1);
	}
}

/* What is no time with a unit stays as it is, and is judged by the reader. */
static void unit_convert(char *value, size_t size)
{
	static const struct {
		const char *name;
		unsigned ms;
	} units[] = {
		{ "ms", 1 }, { "s", 1000 }, { "m", 60000 }, { "min", 60000 }, { "h", 3600000 }
	};
	const size_t digits = strspn(value, "0123456789"), length = strspn(value, "0123456789.");

	if (length > digits && strcasecmp(value + length, "s") == 0)
		value[length] = '\0';
	for (size_t i = 0; digits && digits < 10 && i < sizeof units / sizeof *units; i++) {
		unsigned long long ms;

		if (strcasecmp(value + digits, units[i].name) != 0)
			continue;
		ms = strtoull(value, NULL, 10) * units[i].ms;
		if (ms % 1000)
			snprintf(value, size, "%llu.%03llu", ms / 1000, ms % 1000);
		else
			snprintf(value, size, "%llu", ms / 1000);
		return;
	}
}

void package_value_normalize(const struct package_row *row, char *value, size_t size)
{
	if (row->form == FORM_AGENT && strncmp(value, "ocf::", 5) == 0)
		memmove(value + 4, value + 5, strlen(value + 5) + 1);
	else if (row->form == FORM_DECIMAL && row->part != PART_WEIGHT)
		unit_convert(value, size);
	else
		sgconf_expand(row->form, value, size);
}
