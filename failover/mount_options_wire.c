/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_options_wire.c - words among the options of mount(8); see mount_options_wire.h.
 */
#include "failover/mount_options_wire.h"

#include <string.h>

/* The number of the last word that is one of `words`, from 1; 0: none is. */
static unsigned last_of(const char *list, const char *const *words)
{
	unsigned found = 0;

	for (unsigned number = 1; list && *list; number++) {
		size_t length;

		list += strncmp(list, "-o", 2) == 0 ? 2 : 0;
		length = strcspn(list, ", \t");
		for (const char *const *word = words; *word; word++)
			if (length == strlen(*word) && strncmp(list, *word, length) == 0)
				found = number;
		list += length + (list[length] != '\0');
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
