/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * json.h - members of a JSON object, with a value for those that are missing.
 *
 * Callers: whoever reads an answer or a record with jansson and needs no more than this. Where a
 * missing member is an error, jansson's own functions tell.
 */
#ifndef HOLDFAST_JSON_H
#define HOLDFAST_JSON_H

#include <jansson.h>
#include <string.h>

/* "" where there is no such text. */
static inline const char *member_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

/* Is the member this text? */
static inline int member_is(const json_t *object, const char *key, const char *text)
{
	return strcmp(member_text(object, key), text) == 0;
}

/* 0 where there is no such integer. */
static inline json_int_t member_number(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

/* 0 for all but true. */
static inline int member_is_true(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

#endif
