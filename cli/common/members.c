/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * members.c - lists and order in JSON; see members.h.
 */
#include "cli/common/members.h"

#include <stdlib.h>

#include "base/format.h"

static const char *item_text(const json_t *item)
{
	return json_is_string(item) ? json_string_value(item) : "";
}

size_t member_count(const json_t *object, const char *key)
{
	return json_array_size(json_object_get(object, key));
}

int member_has(const json_t *object, const char *key, const char *text)
{
	const json_t *item;
	size_t i;

	json_array_foreach (json_object_get(object, key), i, item) {
		if (strcmp(item_text(item), text) == 0)
			return 1;
	}
	return 0;
}

void member_add(json_t *object, const char *key, const char *text)
{
	json_t *array = member_made(object, key, json_array);
	size_t at = json_array_size(array);

	if (member_has(object, key, text))
		return;
	while (at > 0 && strverscmp(item_text(json_array_get(array, at - 1)), text) > 0)
		at--;
	json_array_insert_new(array, at, json_string(text));
}

const char *member_list(const json_t *object, const char *key, char *text, size_t size)
{
	const json_t *item;
	size_t i;

	text[0] = '\0';
	json_array_foreach (json_object_get(object, key), i, item) {
		text_append(text, size, "%s%s", i ? ", " : "", item_text(item));
	}
	return text;
}

const json_t *member_named(const json_t *object, const char *key, const char *name)
{
	const json_t *item;
	size_t i;

	json_array_foreach (json_object_get(object, key), i, item) {
		if (member_is(item, "name", name))
			return item;
	}
	return NULL;
}

json_t *member_made(json_t *object, const char *key, json_t *(*make)(void))
{
	if (!json_object_get(object, key))
		json_object_set_new(object, key, make());
	return json_object_get(object, key);
}

int member_compare(const json_t *a, const json_t *b, const char *key)
{
	const json_int_t one = member_number(a, key), other = member_number(b, key);

	return (one > other) - (one < other);
}

struct ranked {
	json_t *item;
	size_t index;
	int (*compare)(const json_t *a, const json_t *b);
};

static int ranked_compare(const void *one, const void *other)
{
	const struct ranked *a = one, *b = other;
	const int order = a->compare(a->item, b->item);

	return order ? order : (a->index > b->index) - (a->index < b->index);
}

void array_sort(json_t *array, int (*compare)(const json_t *a, const json_t *b))
{
	const size_t count = json_array_size(array);
	struct ranked *all = calloc(count + 1, sizeof *all);

	if (!all)
		abort();
	for (size_t i = 0; i < count; i++)
		all[i] = (struct ranked){ json_incref(json_array_get(array, i)), i, compare };
	qsort(all, count, sizeof *all, ranked_compare);
	for (size_t i = 0; i < count; i++)
		json_array_set_new(array, i, all[i].item);
	free(all);
}
