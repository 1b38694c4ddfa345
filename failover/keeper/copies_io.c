/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * copies_io.c - tell a disk from its snapshots and clones; see storage.h.
 *
 * S12: a copy has the UUID and the label of its original. udev and findfs name the one that they saw last. A package
 * that ran on a copy would have lost all that was written since.
 */
#include <string.h>

#include "failover/client/device_name_io.h"
#include "failover/keeper/storage.h"
#include "host/device.h"
#include "host/loop_device.h"

enum { BLKID_NOTHING = 2, UUID_BYTES = 160, TAG_BYTES = UUID_BYTES + 16, LIST_BYTES = 8192 };

/* Without its cache, which may be older than the disk. It is no fault if nothing is found. */
static int blkid_ask(const char *output, const char *match, const char *path, char *out,
		     size_t size, struct err *err)
{
	const char *argv[] = { "blkid", "-c", "/dev/null", "-o", output, match, path, NULL };
	struct err why;
	const int status = keeper_run(argv, out, size, &why);

	if (status == 0 || status == BLKID_NOTHING)
		return 0;
	*err = why;
	return err->rc;
}

/* A line for each device that has the tag. `path`: the only one to look at; NULL: all. */
static int bearers_list(const char *tag, const char *path, char *out, size_t size, struct err *err)
{
	char match[PACKAGE_TEXT_MAX];

	/* S12: an old page could hide the real bearer, and leave only its copy. */
	if (path)
		device_head_forget(path);
	else
		devices_heads_forget();
	snprintf(match, sizeof match, "--match-token=%s", tag);
	return blkid_ask("device", match, path, out, size, err);
}

static int ambiguous(const char *tag, const char *one, const char *other, struct err *err)
{
	return err_set(err, RC_CONFIG,
		       "see lsblk; name it as /dev/disk/by-id has it, or as /dev/GROUP/VOLUME",
		       "%s: both %.200s and %.200s have it", tag, one, other);
}

struct search {
	const char *tag;
	char found[PATH_MAX]; /* "": none */
	int is_top_only;      /* each leg of a mirror has the tags of the whole */
	int rc;
	struct err *err;
};

static void device_search(const char *path, void *context)
{
	struct search *search = context;
	char line[8] = "", number[DEVICE_NUMBER_BYTES];
	struct err ignored;

	if (search->is_top_only && device_number(path, number, &ignored) == 0 &&
	    device_is_below_another(number))
		return;
	if (search->rc == 0)
		search->rc = bearers_list(search->tag, path, line, sizeof line, search->err);
	if (search->rc || !line[0] || superblock_btrfs_role(path) == BTRFS_TARGET)
		return;
	if (search->found[0])
		search->rc = ambiguous(search->tag, search->found, path, search->err);
	else
		snprintf(search->found, sizeof search->found, "%s", path);
}

/* These disks, and their partitions, volumes and arrays. The paths of a multipath device are not among them. */
static int disks_search(const char *const *paths, unsigned count, struct search *search)
{
	char disks[CLUSTER_GUARDS_MAX][DEVICE_NUMBER_BYTES] = { "" };
	struct err ignored;

	for (unsigned i = 0; i < count; i++)
		if (device_number(paths[i], disks[i], &ignored) == 0)
			device_search(paths[i], search);
	if (count)
		devices_on_each(disks, count, device_search, search);
	return search->rc;
}

static int guarded_search(const struct keeper *keeper, struct search *search)
{
	const char *paths[CLUSTER_GUARDS_MAX];

	return disks_search(paths, storage_devices(keeper, paths), search);
}

int storage_guards_have(const struct keeper *keeper, const char *tag)
{
	struct err ignored;
	struct search search = { .tag = tag, .err = &ignored };

	return guarded_search(keeper, &search) || search.found[0] != '\0';
}

int storage_tag_find(const struct keeper *keeper, const char *tag, char path[PATH_MAX],
		     struct err *err)
{
	struct search search = { .tag = tag, .is_top_only = 1, .err = err };

	if (guarded_search(keeper, &search))
		return search.rc;
	snprintf(path, PATH_MAX, "%s", search.found);
	if (!path[0] && keeper_run((const char *[]){ "findfs", tag, NULL }, path, PATH_MAX, err))
		return err_set(err, RC_CONFIG, "see blkid", "%s: no device of this node has it",
			       tag);
	path[strcspn(path, "\n")] = '\0';
	/* findfs believes udev's link. */
	return search.found[0] ? 0 : storage_bearer_check(tag, path, err);
}

/* The next line of such a list that is a whole disk, and no path of one; NULL: none. */
static const char *bearer_next(char **rest)
{
	char number[DEVICE_NUMBER_BYTES];
	struct err ignored;
	const char *path;

	do
		path = strsep(rest, "\n");
	while (path && (device_number(path, number, &ignored) || device_is_below_another(number)));
	return path;
}

int storage_tag_check(const char *tag, struct err *err)
{
	char list[LIST_BYTES] = "", *rest = list;
	const char *first, *second;

	if (bearers_list(tag, NULL, list, sizeof list, err))
		return err->rc;
	first = bearer_next(&rest);
	second = bearer_next(&rest);
	return second ? ambiguous(tag, first, second, err) : 0;
}

int storage_tag_is_free(const struct keeper *keeper, const char *tag, struct err *err)
{
	char list[LIST_BYTES] = "", *rest = list;
	struct search search = { .tag = tag, .is_top_only = 1, .err = err };

	if (guarded_search(keeper, &search) == 0 && search.found[0])
		return device_is_free(search.found, err)
			       ?: device_loop_check(search.found, LOOPS_WRITABLE, err);
	if (bearers_list(tag, NULL, list, sizeof list, err))
		return err->rc;
	for (const char *path; (path = bearer_next(&rest));)
		if (device_may_be_used(path, err) || device_loop_check(path, LOOPS_WRITABLE, err))
			return err->rc;
	return 0;
}

int storage_bearer_check(const char *name, const char *path, struct err *err)
{
	char tag[PATH_MAX], line[8] = "";
	const int is_link = device_link_tag(name, tag, sizeof tag);

	if (!is_link && !device_name_is_tag(name))
		return 0;
	if (bearers_list(is_link ? tag : name, path, line, sizeof line, err))
		return err->rc;
	return line[0] ? 0
		       : err_set(err, RC_CONFIG, "run udevadm trigger",
				 "%.200s: leads to a device that no longer has that tag", name);
}

int storage_link_check(const struct keeper *keeper, const char *name, const char *path,
		       struct err *err)
{
	char tag[PATH_MAX], linked[DEVICE_NUMBER_BYTES], found[DEVICE_NUMBER_BYTES];
	struct search search = { .tag = tag, .is_top_only = 1, .err = err };

	if (!device_link_tag(name, tag, sizeof tag))
		return 0;
	if (device_number(path, linked, err) || storage_bearer_check(name, path, err) ||
	    guarded_search(keeper, &search))
		return err->rc;
	if (!search.found[0])
		return storage_tag_check(tag, err);
	if (device_number(search.found, found, err))
		return err->rc;
	return strcmp(linked, found) == 0 ? 0 : ambiguous(tag, path, search.found, err);
}

/* The device's value of `key`, behind `head`; "": it has none. */
static int tag_read(const char *path, const char *key, const char *head, char tag[TAG_BYTES],
		    struct err *err)
{
	char match[32], value[UUID_BYTES] = "";

	tag[0] = '\0';
	snprintf(match, sizeof match, "--match-tag=%s", key);
	if (blkid_ask("value", match, path, value, sizeof value, err))
		return err->rc;
	snprintf(tag, TAG_BYTES, "%s%.*s", value[0] ? head : "", (int)strcspn(value, "\n"), value);
	return 0;
}

static int member_check(const char *path, const char *key, const char *head, struct err *err)
{
	char tag[TAG_BYTES];

	if (tag_read(path, key, head, tag, err))
		return err->rc;
	if (!tag[0] || storage_tag_check(tag, err) == 0)
		return 0;
	snprintf(err->next, sizeof err->next,
		 "its file system could take either; hide the copy from this node");
	return err->rc;
}

/* e2fsck finds a journal by its UUID, and btrfs takes the device that was scanned last. */
int storage_members_check(const char *path, struct err *err)
{
	char tag[TAG_BYTES], list[LIST_BYTES] = "", *rest = list, number[DEVICE_NUMBER_BYTES];
	struct err ignored;

	if (device_number(path, number, &ignored) || superblock_names_more(path) == 0)
		return 0;
	if (member_check(path, "EXT_JOURNAL", "UUID=", err) ||
	    tag_read(path, "UUID", "UUID=", tag, err) ||
	    (tag[0] && bearers_list(tag, NULL, list, sizeof list, err)))
		return err->rc;
	for (const char *member; (member = bearer_next(&rest));)
		if (member_check(member, "UUID_SUB", "UUID_SUB=", err))
			return err->rc;
	return 0;
}

int storage_members_each(const char *path,
			 int (*found)(const char *node, void *context, struct err *err),
			 void *context, struct err *err)
{
	char tag[TAG_BYTES], list[LIST_BYTES] = "", *rest = list;

	if (superblock_names_more(path) == 0)
		return 0;
	if (tag_read(path, "EXT_JOURNAL", "UUID=", tag, err) ||
	    (!tag[0] && tag_read(path, "UUID", "UUID=", tag, err)) ||
	    (tag[0] && bearers_list(tag, NULL, list, sizeof list, err)))
		return err->rc;
	for (const char *member; (member = bearer_next(&rest));)
		if (found(member, context, err))
			return err->rc;
	return 0;
}

int storage_copy_check(const struct keeper *keeper, const char *path, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES], tag[TAG_BYTES];
	struct search search = { .tag = tag, .err = err };
	struct err ignored;
	const char *paths[CLUSTER_GUARDS_MAX];
	const unsigned count = storage_devices_with_bases(keeper, paths);

	if (!count || device_number(path, number, &ignored) || storage_lies_on(path, paths, count))
		return 0;
	if (tag_read(path, "UUID", "UUID=", tag, err))
		return err->rc;
	if (!tag[0])
		return 0;
	if (disks_search(paths, count, &search) || !search.found[0])
		return search.rc;
	return err_set(err, RC_CONFIG, "name the guarded disk, or give the copy a UUID of its own",
		       "%.200s: is a copy of the guarded %.200s, or another path to it", path,
		       search.found);
}
