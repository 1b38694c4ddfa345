/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_options_wire.c - words among the options of mount(8); see mount_options_wire.h.
 */
#include "failover/mount_options_wire.h"

#include <string.h>

/* A word that ends in "=" stands for that option with any value but an empty one. */
static bool is_word(const char *text, size_t length, const char *word)
{
	const size_t own = strlen(word);

	return (own && word[own - 1] == '=' ? length > own : length == own) &&
	       strncmp(text, word, own) == 0;
}

static int is_among(const char *text, size_t length, const char *const *words)
{
	while (*words && !is_word(text, length, *words))
		words++;
	return *words != NULL;
}

int options_are_plain(const char *list)
{
	static const char *const flags[] = { "--bind",	  "--rbind",	  "--read-only",
					     "--rw",	  "--read-write", "--verbose",
					     "--no-mtab", "--sloppy",	  NULL };
	const char *at = list ?: "";
	int awaits_list = *at && *at != '-'; /* it gets its -o */

	for (size_t length; (length = strcspn(at += strspn(at, " \t"), " \t")); at += length) {
		const size_t bundle = 1 + strspn(at + 1, "rwvnsBR");

		if ((*at != '-') != awaits_list)
			return 0;
		if (awaits_list)
			awaits_list = 0;
		else if (at[bundle] == 'o')
			awaits_list = length == bundle + 1;
		else if (is_among(at, length, (const char *const[]){ "--options", NULL }))
			awaits_list = 1;
		else if ((length != bundle || length == 1) && !is_among(at, length, flags) &&
			 strncmp(at, "--options=", 10) != 0 && strncmp(at, "--make-", 7) != 0)
			return 0;
	}
	return !awaits_list;
}

/* A comma in double quotes parts nothing. */
static size_t word_length(const char *at)
{
	size_t length = 0;

	for (int is_quoted = 0; at[length] && !strchr(is_quoted ? " \t" : ", \t", at[length]);)
		is_quoted ^= at[length++] == '"';
	return length;
}

/* Where the last of `words` stands in the list, from 1; 0: none does. */
static size_t last_of(const char *list, const char *const *words)
{
	static const char lead[] = "--options=";
	size_t found = 0;

	for (const char *at = list ?: ""; *at; at += *at != '\0') {
		size_t length;

		if (strncmp(at, lead, strlen(lead)) == 0) {
			at += strlen(lead);
		} else if (at[0] == '-' && at[1] != '-') {
			/* Flags may be bundled, up to one that takes an argument. */
			for (at++; *at && !strchr(", \totOLUNT", *at); at++)
				if (is_among((const char[]){ '-', *at }, 2, words))
					found = (size_t)(at - list) + 1;
			at += *at == 'o';
		}
		length = word_length(at);
		if (is_among(at, length, words))
			found = (size_t)(at - list) + 1;
		at += length;
	}
	return found;
}

int options_have(const char *list, const char *word)
{
	return last_of(list, (const char *const[]){ word, NULL }) != 0;
}

const char *options_find(const char *list, const char *name, size_t *length)
{
	const size_t place = last_of(list, (const char *const[]){ name, nullptr });

	if (!place)
		return nullptr;
	*length = word_length(list + place - 1);
	return list + place - 1;
}

int options_are_read_only(const char *list)
{
	static const char *const reads[] = { "ro", "-r", "--read-only", NULL };
	static const char *const writes[] = { "rw", "-w", "--rw", "--read-write", NULL };

	return last_of(list, reads) > last_of(list, writes);
}

static int is_recursive(const char *list)
{
	return last_of(list, (const char *const[]){ "rbind", "--rbind", "-R", NULL }) != 0;
}

int options_bind(const char *list)
{
	return is_recursive(list) ||
	       last_of(list, (const char *const[]){ "bind", "--bind", "-B", NULL });
}

int options_move(const char *list)
{
	return last_of(list, (const char *const[]){ "move", "--move", "-M", NULL }) != 0;
}

int options_follow_source(const char *list)
{
	static const char *const words[] = { "slave",	      "rslave",		"--make-slave",
					     "--make-rslave", "shared",		"rshared",
					     "--make-shared", "--make-rshared", NULL };

	return last_of(list, words) != 0;
}

int options_copy_inner_mounts(const char *list)
{
	return is_recursive(list) || options_follow_source(list);
}
