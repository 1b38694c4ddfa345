/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_options_wire.c - words among the options of mount(8); see mount_options_wire.h.
 */
#include "failover/mount_options_wire.h"

#include <string.h>

static int is_among(const char *text, size_t length, const char *const *words)
{
	while (*words && (length != strlen(*words) || strncmp(text, *words, length) != 0))
		words++;
	return *words != NULL;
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
		length = strcspn(at, ", \t");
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

int options_are_read_only(const char *list)
{
	static const char *const reads[] = { "ro", "-r", "--read-only", NULL };
	static const char *const writes[] = { "rw", "-w", "--rw", "--read-write", NULL };

	return last_of(list, reads) > last_of(list, writes);
}

int options_bind(const char *list)
{
	static const char *const words[] = {
		"bind", "rbind", "--bind", "--rbind", "-B", "-R", NULL
	};

	return last_of(list, words) != 0;
}
