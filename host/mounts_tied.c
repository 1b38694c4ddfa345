/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_tied.c - finds the mounts that keep another one busy by propagation, and what a mount stands on.
 * Callers: mounts.c, mounts_volumes.c.
 *
 * An unmount propagates to the peers and slaves of the parent: mount_namespaces(7). Below each it takes the mount on the same folder,
 * whatever that is, unless it has mounts inside. So that one is tied to ours: while it is in use, the unmount fails.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "host/clock.h"
#include "host/mounted.h"
#include "host/mounts_parts.h"

enum { SEARCH_MS = 1000 }; /* a user can make very many mounts */

struct entry {
	long id, parent;
	long group, master; /* peer groups; 0: none */
	int is_fuse, is_seal;
	uint32_t device; /* a checksum of its number */
	char *root, *point;
	const struct space *space;
	struct entry *next; /* in the queue of those that the unmount reaches */
	long reached_by;    /* the id of the mount that it was last queued for */
};

/* The mount tables of all namespaces. */
struct tables {
	struct entry *all;
	size_t count, room;
	mono_t until;
};

static void table_add(struct tables *tables, const struct space *space)
{
	FILE *file = mounts_table_open(space->pid);
	struct mounted_row row = { 0 };

	while (mono_before(clock_now(), tables->until) && mounted_row_next(file, &row)) {
		char *root = strdup(row.words[3]), *point = strdup(row.words[4]);

		if (tables->count == tables->room) {
			tables->room = 2 * tables->room + 64;
			tables->all = reallocarray(tables->all, tables->room, sizeof *tables->all);
		}
		if (!tables->all || !root || !point)
			abort();
		mounted_path_decode(root);
		tables->all[tables->count++] = (struct entry){
			.id = strtol(row.words[0], NULL, 10),
			.parent = strtol(row.words[1], NULL, 10),
			.group = mounted_row_field(&row, " shared:"),
			.master = mounted_row_field(&row, " master:"),
			.device = crc32c(row.words[2], strlen(row.words[2])),
			.is_fuse = strncmp(row.rest, " - fuse", 7) == 0,
			.is_seal = mounted_row_is_seal(&row),
			.root = root,
			.point = point,
			.space = space,
			.reached_by = -1,
		};
	}
	free(row.line);
	if (file)
		fclose(file);
}

static void tables_free(struct tables *tables)
{
	for (size_t i = 0; i < tables->count; i++) {
		free(tables->all[i].root);
		free(tables->all[i].point);
	}
	free(tables->all);
}

static struct entry *entry_find(const struct tables *tables, long id)
{
	for (size_t i = 0; i < tables->count; i++)
		if (tables->all[i].id == id)
			return &tables->all[i];
	return NULL;
}

static const char *unless_root(const char *path)
{
	return strcmp(path, "/") == 0 ? "" : path;
}

/* Its mount point, as a path in the file system of its parent. Returns 0 if a rename has come between. */
static int folder_find(const struct entry *parent, const struct entry *child,
		       char folder[2 * PATH_MAX])
{
	const char *point = unless_root(child->point);
	const size_t length = strlen(unless_root(parent->point));

	if (strncmp(point, parent->point, length) != 0)
		return 0;
	snprintf(folder, 2 * (size_t)PATH_MAX, "%s%s", unless_root(parent->root), point + length);
	return 1;
}

/* A mere cover does not count: the kernel takes a mount from under it. */
static int has_mount_inside(const struct tables *tables, const struct entry *it)
{
	for (size_t i = 0; i < tables->count; i++)
		if (tables->all[i].parent == it->id && strcmp(tables->all[i].point, it->point) != 0)
			return 1;
	return 0;
}

static void child_tie(struct mounts *mounts, const struct tables *tables,
		      const struct entry *parent, const char *folder)
{
	char found[2 * PATH_MAX];

	for (size_t i = 0; i < tables->count; i++) {
		const struct entry *it = &tables->all[i];

		if (it->parent == parent->id && folder_find(parent, it, found) &&
		    strcmp(found, folder) == 0 && !has_mount_inside(tables, it))
			mounts_append(mounts, &(struct mount){ .id = it->id,
							       .space = *it->space,
							       .point = it->point,
							       .group = it->group,
							       .tied_below = parent->id });
	}
}

static void propagation_follow(struct mounts *mounts, const struct tables *tables, long id)
{
	const struct entry *busy = entry_find(tables, id);
	struct entry *first = busy ? entry_find(tables, busy->parent) : NULL, *last = first;
	char folder[2 * PATH_MAX];

	if (!first || !folder_find(first, busy, folder))
		return;
	first->reached_by = id;
	first->next = NULL;
	for (; first && mono_before(clock_now(), tables->until); first = first->next) {
		child_tie(mounts, tables, first, folder);
		for (size_t i = 0; first->group && i < tables->count; i++) {
			struct entry *it = &tables->all[i];

			if (it->reached_by == id ||
			    (it->group != first->group && it->master != first->group))
				continue;
			it->reached_by = id;
			it->next = NULL;
			last->next = it;
			last = it;
		}
	}
}

void mounts_tied_add(struct mounts *mounts)
{
	struct tables tables = { .until = mono_add_ms(clock_now(), SEARCH_MS) };
	const size_t count = mounts->count;

	for (size_t i = 0; i < mounts->spaces_count; i++)
		table_add(&tables, &mounts->spaces[i]);
	tables.until = mono_add_ms(clock_now(), SEARCH_MS);
	for (size_t i = 0; i < count; i++)
		if (mounts->all[i].error == EBUSY)
			propagation_follow(mounts, &tables, mounts->all[i].id);
	tables_free(&tables);
}

/* The peer group of its parent; 0: none, or not known. */
static long parent_group_find(pid_t pid, long id, char folder[2 * PATH_MAX])
{
	struct tables tables = { .until = mono_add_ms(clock_now(), SEARCH_MS) };
	const struct space space = { .pid = pid };
	const struct entry *it, *parent;
	long group;

	table_add(&tables, &space);
	it = entry_find(&tables, id);
	parent = it ? entry_find(&tables, it->parent) : NULL;
	group = parent && folder_find(parent, it, folder) ? parent->group : 0;
	tables_free(&tables);
	return group;
}

int mounts_are_tied(const struct mount *mount, pid_t pid, long id)
{
	char folder[2 * PATH_MAX], other[2 * PATH_MAX];
	const long group = parent_group_find(mount->space.pid, mount->id, folder);

	return group && parent_group_find(pid, id, other) == group && strcmp(folder, other) == 0;
}

static uint32_t folder_sum(const struct entry *on, const char *folder)
{
	return (on->device ^ crc32c(folder, strlen(folder))) ?: 1;
}

/* The next mount on "/". There are several where a root was moved over another. NULL: none is left. */
static const struct entry *root_next(const struct tables *tables, const struct entry *last)
{
	for (size_t i = last ? (size_t)(last - tables->all) + 1 : 0; i < tables->count; i++)
		if (strcmp(tables->all[i].point, "/") == 0)
			return &tables->all[i];
	return NULL;
}

/* One of those that the machine does not have. NULL: there is none. */
static const struct entry *other_root_find(const struct tables *tables,
					   const struct tables *machine)
{
	for (const struct entry *it = NULL; (it = root_next(tables, it));) {
		const struct entry *own = root_next(machine, NULL);

		while (own && folder_sum(own, own->root) != folder_sum(it, it->root))
			own = root_next(machine, own);
		if (!own)
			return it;
	}
	return NULL;
}

static int has_device(const struct tables *tables, uint32_t device)
{
	for (size_t i = 0; i < tables->count; i++)
		if (tables->all[i].device == device)
			return 1;
	return 0;
}

/* Does that path of the machine name this folder, in the file system of `on`? */
static int leads_to(const struct tables *machine, const char *path, const struct entry *on,
		    const char *folder)
{
	char found[2 * PATH_MAX];

	for (const struct entry *it = machine->all; it < machine->all + machine->count; it++)
		if (it->device == on->device &&
		    folder_find(it, &(struct entry){ .point = (char *)path }, found) &&
		    strcmp(found, folder) == 0)
			return 1;
	return 0;
}

static struct footing footing_find(const struct tables *tables, const struct tables *machine,
				   const struct entry *root, long id, const char *bare)
{
	const struct entry *it = entry_find(tables, id);
	const struct entry *parent = it ? entry_find(tables, it->parent) : NULL;
	char folder[2 * PATH_MAX];

	if (!root_next(machine, NULL) || !parent || parent == it ||
	    !folder_find(parent, it, folder))
		return (struct footing){};
	return (struct footing){
		.parent = parent->id,
		.folder = folder_sum(parent, folder),
		.is_reached = parent->master != 0,
		.is_shared = parent->group != 0,
		.is_stacked = strcmp(parent->point, it->point) == 0,
		.is_sealed = parent->is_seal,
		/* A root of FUSE may let nobody through to unmount it. */
		.is_bare = bare && !(root && root->is_fuse) &&
			   leads_to(machine, bare, parent, folder),
		.has_other_root = root != NULL,
		.is_on_own = !has_device(machine, parent->device) || parent == root,
	};
}

void mounts_footings_find(const struct mounts *mounts, const char *bare,
			  struct footing footings[MOUNTS_MAX])
{
	struct tables machine = { .until = MONO_NEVER }, tables = {};
	const struct entry *root = NULL; /* of the namespace, if it is not the machine's */

	table_add(&machine, &(struct space){ .pid = getpid() });
	for (size_t i = 0; i < mounts->count; i++) {
		const struct mount *mount = &mounts->all[i];

		/* Those of one namespace stand together. */
		if (i == 0 || mount->space.pid != mount[-1].space.pid) {
			tables_free(&tables);
			tables = (struct tables){ .until = MONO_NEVER };
			table_add(&tables, &mount->space);
			root = other_root_find(&tables, &machine);
		}
		footings[i] = footing_find(&tables, &machine, root, mount->id, bare);
	}
	tables_free(&tables);
	tables_free(&machine);
}

int mounts_tied_is_there(const struct mount *mount, pid_t pid)
{
	FILE *file = mounts_table_open(pid);
	struct mounted_row row = { 0 };
	int is_there = 0;

	while (!is_there && mounted_row_next(file, &row))
		is_there = strtol(row.words[0], NULL, 10) == mount->id &&
			   strtol(row.words[1], NULL, 10) == mount->tied_below &&
			   strcmp(row.words[4], mount->point) == 0;
	free(row.line);
	if (file)
		fclose(file);
	return is_there;
}
