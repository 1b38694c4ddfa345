/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * path.h - compare paths by their text. Callers: whoever asks what a mount covers.
 *
 * Pure: it follows no link, and knows no "..".
 */
#ifndef HOLDFAST_PATH_H
#define HOLDFAST_PATH_H

#include <string.h>

/* Slashes at the end of `folder` do not count. So "/a/" lies below "/a", and "/a" does not. */
static inline int path_is_below(const char *path, const char *folder)
{
	size_t length = strlen(folder);

	while (length && folder[length - 1] == '/')
		length--;
	return strncmp(path, folder, length) == 0 && path[length] == '/';
}

/* Slashes at their ends do not count. */
static inline int paths_equal(const char *a, const char *b)
{
	while (*a && *a == *b)
		a++, b++;
	return !a[strspn(a, "/")] && !b[strspn(b, "/")];
}

/* Are they the same, or is one below the other? */
static inline int paths_overlap(const char *a, const char *b)
{
	return strcmp(a, b) == 0 || path_is_below(a, b) || path_is_below(b, a);
}

#endif
