/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * snmprec_wire.c - see snmprec_wire.h.
 */
#include "fence-agents/snmp/snmprec_wire.h"

#include <string.h>

#include "base/format.h"
#include "base/rc.h"

void snmp_var_text(struct snmp_var *var, const char *text, size_t length)
{
	size_t kept = length < SNMP_TEXT_MAX ? length : SNMP_TEXT_MAX - 1;

	var->kind = SNMP_TEXT;
	var->length = length;
	if (kept > 0)
		memcpy(var->text, text, kept);
	var->text[kept] = '\0';
}

/* A decimal number and nothing else, a sign allowed. Eighteen digits always fit. */
static int decimal_read(const char *text, size_t length, int64_t *number)
{
	int negative = length > 0 && text[0] == '-';
	int64_t value = 0;

	if (length == (size_t)negative || length - (size_t)negative > 18)
		return 0;
	for (size_t i = (size_t)negative; i < length; i++) {
		if (text[i] < '0' || text[i] > '9')
			return 0;
		value = value * 10 + (text[i] - '0');
	}
	*number = negative ? -value : value;
	return 1;
}

/* A text value without the blanks, line ends and NUL that devices put around it; empty for any
 * other value. */
static const char *text_trimmed(const struct snmp_var *var, size_t *length)
{
	static const char padding[] = " \t\r\n"; /* and its NUL */
	const char *text = var->text;

	*length = var->kind == SNMP_TEXT && var->length < SNMP_TEXT_MAX ? var->length : 0;
	while (*length > 0 && memchr(padding, text[*length - 1], sizeof padding))
		--*length;
	for (; *length > 0 && *text == ' '; --*length)
		text++;
	return text;
}

int snmp_var_number(const struct snmp_var *var, int64_t *number)
{
	size_t length;
	const char *text = text_trimmed(var, &length);

	if (var->kind != SNMP_NUMBER)
		return decimal_read(text, length, number);
	*number = var->number;
	return 1;
}

bool snmp_var_object(const struct snmp_var *var, struct oid *object)
{
	size_t length;
	const char *text = text_trimmed(var, &length);

	if (var->kind != SNMP_OBJECT)
		return oid_read(text, length, object) == 0;
	*object = var->object;
	return true;
}

/* Pairs of hexadecimal digits; 0 when it is something else. */
static int hex_take(struct snmp_var *var, const char *text, size_t length)
{
	char bytes[SNMP_TEXT_MAX];

	if (length % 2)
		return 0;
	for (size_t i = 0; i < length; i += 2) {
		int high = hex_digit(text[i]), low = hex_digit(text[i + 1]);

		if (high < 0 || low < 0)
			return 0;
		if (i / 2 < sizeof bytes)
			bytes[i / 2] = (char)(high * 16 + low);
	}
	/* Of a longer value only the length is told beyond the first bytes. */
	snmp_var_text(var, bytes, length / 2);
	return 1;
}

/* One character of a literal, which may be escaped. Returns how much of the text it took. */
static size_t literal_next(const char *text, size_t length, char *out)
{
	static const char names[] = "nrt", meant[] = "\n\r\t";
	const char *name;

	*out = text[0];
	if (text[0] != '\\' || length < 2)
		return 1;
	if (text[1] == 'x' && length >= 4 && hex_digit(text[2]) >= 0 && hex_digit(text[3]) >= 0) {
		*out = (char)(hex_digit(text[2]) * 16 + hex_digit(text[3]));
		return 4;
	}
	name = memchr(names, text[1], sizeof names - 1);
	*out = name ? meant[name - names] : text[1];
	return 2;
}

static void literal_take(struct snmp_var *var, const char *text, size_t length)
{
	char bytes[SNMP_TEXT_MAX], next;
	size_t count = 0;

	for (size_t i = 0; i < length; count++) {
		i += literal_next(text + i, length - i, &next);
		if (count < sizeof bytes)
			bytes[count] = next;
	}
	snmp_var_text(var, bytes, count);
}

struct tag {
	int64_t type;
	char mark;	 /* 'x', 'e' or 0 */
	int has_module;	 /* a module of a simulator makes the value */
	int has_subtree; /* ... and those of everything below */
};

/* "4", "4x", "2:writecache", ":sql" */
static int tag_read(const char *text, size_t length, struct tag *tag)
{
	const char *colon = memchr(text, ':', length);

	*tag = (struct tag){ .has_module = colon != NULL, .has_subtree = colon == text };
	if (colon)
		length = (size_t)(colon - text);
	if (length > 1 && (text[length - 1] == 'x' || text[length - 1] == 'e'))
		tag->mark = text[--length];
	return tag->has_subtree ||
	       (decimal_read(text, length, &tag->type) && tag->type >= 0 && tag->type <= 255);
}

/* What a module answers at first, of its "key=value,key=value". 0 when that is not told: what changes
 * by itself is no state (rule S1). */
static int module_value(struct tag *tag, const char **value, size_t *length)
{
	static const char *const keys[] = { "value=", "initial=", "hexvalue=" };
	const char *at = *value, *end = at + *length;

	while (at < end) {
		const char *comma = memchr(at, ',', (size_t)(end - at));
		size_t bytes = (size_t)((comma ? comma : end) - at);

		for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
			size_t skip = strlen(keys[i]);

			if (bytes < skip || memcmp(at, keys[i], skip) != 0)
				continue;
			tag->mark = keys[i][0] == 'h' ? 'x' : 0;
			*value = at + skip;
			*length = bytes - skip;
			return 1;
		}
		at += bytes + 1;
	}
	return 0;
}

/* The value for a tag; returns the problem, NULL when all is well. */
static const char *value_take(struct snmp_var *var, int64_t tag, char mark, const char *value,
			      size_t length)
{
	var->kind = SNMP_OTHER;
	switch (tag) {
	/* Counters and time ticks are no states, whatever they count (rule S1): SNMP_OTHER. */
	case 2:
	case 66:
		if (!decimal_read(value, length, &var->number))
			return "the value is not a whole number";
		var->kind = SNMP_NUMBER;
		break;
	case 4:
		if (mark == 'e')
			literal_take(var, value, length);
		else if (mark != 'x')
			snmp_var_text(var, value, length);
		else if (!hex_take(var, value, length))
			return "the value is not in pairs of hexadecimal digits";
		break;
	case 6:
		if (oid_read(value, length, &var->object))
			return "the value is not an object identifier";
		var->kind = SNMP_OBJECT;
		break;
	default:
		break;
	}
	return NULL;
}

int snmprec_line_read(const char *line, size_t length, struct snmp_var *var, const char **problem)
{
	const char *bar, *type, *value, *end;
	size_t value_length;
	struct tag tag;

	if (length > 0 && line[length - 1] == '\r')
		length--;
	if (length == 0 || line[0] == '#')
		return 0;
	end = line + length;
	bar = memchr(line, '|', length);
	*problem = "not of the form OID|TYPE|VALUE";
	if (!bar)
		return RC_CONFIG;
	type = bar + 1;
	if (oid_read(line, (size_t)(bar - line), &var->oid)) {
		*problem = "the first field is not an object identifier";
		return RC_CONFIG;
	}
	bar = memchr(type, '|', (size_t)(end - type));
	if (!bar)
		return RC_CONFIG;
	if (!tag_read(type, (size_t)(bar - type), &tag)) {
		*problem = "the second field is no type";
		return RC_CONFIG;
	}
	if (tag.has_subtree)
		return 0;
	value = bar + 1;
	value_length = (size_t)(end - value);
	var->kind = SNMP_OTHER;
	if (tag.has_module && !module_value(&tag, &value, &value_length))
		return 1;
	*problem = value_take(var, tag.type, tag.mark, value, value_length);
	return *problem ? RC_CONFIG : 1;
}
