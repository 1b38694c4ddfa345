/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * path.h - compare paths by their text. Callers: whoever asks what a mount covers.
 *
 * Pure: it follows no link, and knows no "..".
 */
#ifndef HOLDFAST_PATH_H
#define HOLDFAST_PATH_H

#include <string.h>

/* The length of the separator at `at`. "//" and "/./" are one separator each. */
static inline size_t path_gap(const char *at)
{
	size_t length = 0;

	while (at[length] == '/')
		length += 1 + (at[length + 1] == '.' && strcspn(at + length + 1, "/") == 1);
	return length;
}

/* What follows `folder` in `path`; NULL if it does not begin so. A separator at the end of `folder` does not count. */
static inline const char *path_after(const char *path, const char *folder)
{
	while (folder[path_gap(folder)]) {
		if (*path != *folder)
			return NULL;
		path += path_gap(path) ?: 1;
		folder += path_gap(folder) ?: 1;
	}
	return path;
}

/* "/a/" lies below "/a", and "/a" does not. */
static inline int path_is_below(const char *path, const char *folder)
{
	const char *rest = path_after(path, folder);

	return rest && *rest == '/';
}

/* Separators at their ends do not count. */
static inline int paths_equal(const char *a, const char *b)
{
	const char *rest = path_after(a, b);

	return rest && !rest[path_gap(rest)];
}

/* Can it be compared? It must be absolute, and have no "..". */
static inline int path_is_comparable(const char *path)
{
	const char *last = strrchr(path, '/');

	return path[0] == '/' && !strstr(path, "/../") && strcmp(last, "/..") != 0;
}

/* Are they the same, or is one below the other? */
static inline int paths_overlap(const char *a, const char *b)
{
	return paths_equal(a, b) || path_is_below(a, b) || path_is_below(b, a);
}

#endif
