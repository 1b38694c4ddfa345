/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * members.h - lists and order in JSON, beyond host/json.h.
 *
 * Callers: commands that merge the answers of several nodes. What is missing counts as empty.
 */
#ifndef HOLDFAST_CLI_MEMBERS_H
#define HOLDFAST_CLI_MEMBERS_H

#include "host/json.h"

/* The size of the member, an array. */
size_t member_count(const json_t *object, const char *key);

/* Is this text in it? */
int member_has(const json_t *object, const char *key, const char *text);

/* Add this text to it, unless it is there. The texts stay sorted. */
void member_add(json_t *object, const char *key, const char *text);

/* Its texts, as "a, b, c". Returns `text`. */
const char *member_list(const json_t *object, const char *key, char *text, size_t size);

/* Its object with this `name`, or NULL. */
const json_t *member_named(const json_t *object, const char *key, const char *name);

/* The member, which `make` makes if it is missing. The reference is the object's. */
json_t *member_made(json_t *object, const char *key, json_t *(*make)(void));

/* The order of two objects by an integer, as strcmp() tells it. */
int member_compare(const json_t *a, const json_t *b, const char *key);

/* Equal items keep their order. */
void array_sort(json_t *array, int (*compare)(const json_t *a, const json_t *b));

#endif
