/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * batches.c - see batches.h. A group is a run of packages that must come in one request.
 */
#include "cli/package/batches.h"

enum { BATCH_BYTES = 56000 };

static uint8_t is_tied_to_next[PACKAGES_MAX];

json_t *batch_text(const struct package *package)
{
	char text[PACKAGE_TEXT_MAX];

	package_write(package, 1, text);
	return json_string(text);
}

static int needs(const struct package *package, const struct package *other)
{
	for (unsigned d = 0; d < package->dependencies_count; d++)
		if (package->dependencies[d].condition != NEEDS_DOWN &&
		    strcmp(package->dependencies[d].package, other->name) == 0)
			return 1;
	return 0;
}

static int needs_later(const struct package *package, size_t from)
{
	for (size_t i = from; i < files.count; i++)
		if (needs(package, files.packages[i]))
			return 1;
	return 0;
}

static void move_up(size_t from, size_t to)
{
	struct package *const moved = files.packages[from];

	for (; from > to; from--)
		files.packages[from] = files.packages[from - 1];
	files.packages[to] = moved;
}

/* Move all that must come with the package at `first` behind it. */
static void group_gather(size_t first)
{
	for (size_t member = first, end = first + 1; member < end; member++) {
		const struct package *package = files.packages[member];

		for (size_t i = end; i < files.count; i++)
			if (needs(package, files.packages[i]) ||
			    package_excludes(package, files.packages[i]->name) ||
			    package_excludes(files.packages[i], package->name))
				move_up(i, end++);
		is_tied_to_next[member] = member + 1 < end;
	}
}

/* Returns its size in a request. *next passes it. */
static size_t group_bytes(size_t *next)
{
	size_t bytes = 0;

	do {
		json_auto_t *text = batch_text(files.packages[*next]);

		bytes += json_dumpb(text, NULL, 0, JSON_ENCODE_ANY) + 1;
	} while (is_tied_to_next[(*next)++]);
	return bytes;
}

int batches_sort(struct admin *admin)
{
	for (size_t done = 0; done < files.count;) {
		const size_t first = done;
		size_t i = first;

		while (i < files.count && needs_later(files.packages[i], first))
			i++;
		/* The cluster refuses a circle, and says where it is. */
		move_up(i < files.count ? i : first, first);
		group_gather(first);
		if (group_bytes(&done) > BATCH_BYTES)
			return ADMIN_FAIL(admin, RC_CONFIG, "apply fewer of these files at a time",
					  "package %s: exclusions tie it to %zu others, which is "
					  "too much for one change of at most %d bytes",
					  files.packages[first]->name, done - first - 1,
					  BATCH_BYTES);
	}
	return 0;
}

json_t *batch_take(size_t *next)
{
	json_t *texts = json_array();

	for (size_t bytes = 0, end = *next; end < files.count;) {
		bytes += group_bytes(&end);
		if (bytes > BATCH_BYTES && json_array_size(texts))
			break;
		while (*next < end)
			json_array_append_new(texts, batch_text(files.packages[(*next)++]));
	}
	return texts;
}
