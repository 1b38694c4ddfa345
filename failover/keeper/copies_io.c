/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * copies_io.c - tells a disk from its snapshots and clones; see storage.h.
 *
 * S12: a copy has the UUID and the label of its original, and udev links to the device that it saw
 * last. A package that ran on a copy would lose all that was written since the copy was made.
 *
 * A *tag* is "UUID=..." or the like. Lists of devices are JSON arrays of their nodes.
 */
#include <blkid.h>
#include <stdlib.h>
#include <string.h>

#include "failover/client/device_name_io.h"
#include "failover/keeper/storage.h"
#include "host/device.h"
#include "host/loop_device.h"

constexpr size_t TAG_BYTES = 256;

/* ---- libblkid ---- */

/* Probe one device, or all with nullptr. S12: the cache file of libblkid and this node's page cache
 * may both be older than the disk, so neither is used. */
static blkid_cache devices_probe(const char *node)
{
	blkid_cache cache;

	if (blkid_get_cache(&cache, "/dev/null"))
		abort();
	if (node) {
		device_head_forget(node);
		blkid_get_dev(cache, node, BLKID_DEV_NORMAL);
	} else {
		devices_heads_forget();
		blkid_probe_all(cache);
	}
	return cache;
}

/* The devices that have the tag: `node` or none, or with nullptr any of this machine. */
static json_t *devices_with_tag(const char *tag, const char *node)
{
	json_t *found = json_array();
	char *key, *value;
	blkid_dev_iterate all;
	blkid_cache cache;
	blkid_dev device;

	if (blkid_parse_tag_string(tag, &key, &value))
		return found;
	cache = devices_probe(node);
	all = blkid_dev_iterate_begin(cache);
	blkid_dev_set_search(all, key, value);
	while (blkid_dev_next(all, &device) == 0)
		json_array_append_new(found, json_string_nocheck(blkid_dev_devname(device)));
	blkid_dev_iterate_end(all);
	blkid_put_cache(cache);
	free(key);
	free(value);
	return found;
}

static bool has_tag(const char *node, const char *tag)
{
	json_auto_t *found = devices_with_tag(tag, node);

	return json_array_size(found) > 0;
}

/* Write "NAME=VALUE" with the device's value for `key`. Returns false if it has no such value. */
static bool tag_read(const char *node, const char *key, const char *name, char tag[TAG_BYTES])
{
	blkid_cache cache = devices_probe(node);
	char *value = blkid_get_tag_value(cache, key, node);
	const bool is_found = value != nullptr;

	if (is_found)
		snprintf(tag, TAG_BYTES, "%s=%s", name, value);
	free(value);
	blkid_put_cache(cache);
	return is_found;
}

/* ---- searches ---- */

static const char *node_at(const json_t *nodes, size_t index)
{
	return json_string_value(json_array_get(nodes, index));
}

/* Each path of a multipath device, and each leg of a mirror, has the tags of the whole. */
static json_t *parts_drop(json_t *nodes)
{
	char number[DEVICE_NUMBER_BYTES];
	struct err ignored;

	for (size_t i = json_array_size(nodes); i--;)
		if (device_number(node_at(nodes, i), number, &ignored) ||
		    device_is_below_another(number))
			json_array_remove(nodes, i);
	return nodes;
}

static json_t *machine_search(const char *tag)
{
	return parts_drop(devices_with_tag(tag, nullptr));
}

static void node_append(const char *node, void *nodes)
{
	json_array_append_new(nodes, json_string_nocheck(node));
}

/* Search these disks with their partitions, volumes and arrays. S8: no other disk is read. */
static json_t *disks_search(const char *const *paths, unsigned count, const char *tag)
{
	char disks[CLUSTER_GUARDS_MAX][DEVICE_NUMBER_BYTES] = { "" };
	json_t *nodes = json_array();
	struct err ignored;

	for (unsigned i = 0; i < count; i++)
		if (device_number(paths[i], disks[i], &ignored) == 0)
			node_append(paths[i], nodes);
	if (count)
		devices_on_each(disks, count, node_append, nodes);
	for (size_t i = json_array_size(nodes); i--;)
		if (!has_tag(node_at(nodes, i), tag) ||
		    superblock_btrfs_role(node_at(nodes, i)) == BTRFS_TARGET)
			json_array_remove(nodes, i);
	return nodes;
}

static json_t *guards_search(const struct keeper *keeper, const char *tag)
{
	const char *paths[CLUSTER_GUARDS_MAX];

	return disks_search(paths, storage_devices(keeper, paths), tag);
}

/* The guarded devices that have the tag; if there are none, all devices that have it. */
static json_t *tag_search(const struct keeper *keeper, const char *tag)
{
	json_t *guarded = parts_drop(guards_search(keeper, tag));

	if (json_array_size(guarded))
		return guarded;
	json_decref(guarded);
	return machine_search(tag);
}

static int ambiguous(const char *tag, const char *one, const char *other, struct err *err)
{
	return err_set(err, RC_CONFIG,
		       "see lsblk; name it as /dev/disk/by-id has it, or as /dev/GROUP/VOLUME",
		       "%s: both %.200s and %.200s have it", tag, one, other);
}

bool copies_guards_have(const struct keeper *keeper, const char *tag)
{
	json_auto_t *found = guards_search(keeper, tag);

	return json_array_size(found) > 0;
}

int copies_tag_find(const struct keeper *keeper, const char *tag, char node[PATH_MAX],
		    struct err *err)
{
	json_auto_t *found = tag_search(keeper, tag);

	if (json_array_size(found) == 0)
		return err_set(err, RC_CONFIG, "see blkid", "%s: no device of this node has it",
			       tag);
	if (json_array_size(found) > 1)
		return ambiguous(tag, node_at(found, 0), node_at(found, 1), err);
	snprintf(node, PATH_MAX, "%s", node_at(found, 0));
	return 0;
}

int storage_tag_is_free(const struct keeper *keeper, const char *tag, struct err *err)
{
	json_auto_t *found = tag_search(keeper, tag);

	for (size_t i = 0; i < json_array_size(found); i++)
		if (device_may_be_used(node_at(found, i), err) ||
		    device_loop_check(node_at(found, i), LOOPS_WRITABLE, err))
			return err->rc;
	return 0;
}

/* ---- checks ---- */

/* S12: packaged follows udev's link when it looks for one disk in two packages. */
static int udev_link_check(const struct keeper *keeper, const char *tag, const char *node,
			   struct err *err)
{
	char linked[DEVICE_NUMBER_BYTES];

	if (storage_is_guarded(keeper, node))
		return 0;
	if (device_tags_are_guarded(keeper->package, keeper->conf))
		return err_set(err, RC_CONFIG, "guard that disk too, or name it below /dev",
			       "%.200s: is %.200s, which is no guarded disk of the package", tag,
			       node);
	if (!device_name_number(tag, linked) || !storage_node_is(node, linked))
		return err_set(
			err, RC_CONFIG, "run udevadm trigger on that device",
			"%.200s: is %.200s, but udev's link below /dev/disk does not lead there",
			tag, node);
	return 0;
}

int copies_name_check(const struct keeper *keeper, const char *name, const char *node,
		      struct err *err)
{
	char link_tag[PATH_MAX], found[PATH_MAX], number[DEVICE_NUMBER_BYTES];
	const bool is_link = device_link_tag(name, link_tag, sizeof link_tag);
	const char *tag = is_link ? link_tag : name;

	if (!is_link && !device_name_is_tag(name))
		return 0;
	if (!has_tag(node, tag))
		return err_set(err, RC_CONFIG, "run udevadm trigger",
			       "%.200s: leads to a device that no longer has that tag", name);
	if (copies_tag_find(keeper, tag, found, err) || device_number(found, number, err))
		return err->rc;
	if (!storage_node_is(node, number))
		return ambiguous(tag, node, found, err);
	return is_link ? 0 : udev_link_check(keeper, tag, node, err);
}

json_t *copies_members(const char *node)
{
	char tag[TAG_BYTES], number[DEVICE_NUMBER_BYTES];
	struct err ignored;

	if (device_number(node, number, &ignored) == 0 && superblock_names_more(node) &&
	    (tag_read(node, "EXT_JOURNAL", "UUID", tag) || tag_read(node, "UUID", "UUID", tag)))
		return machine_search(tag);
	return json_array();
}

/* e2fsck finds a journal by its UUID, and btrfs takes the device that was scanned last. */
int copies_members_check(const char *node, struct err *err)
{
	json_auto_t *members = copies_members(node);
	json_auto_t *owners = json_object();
	char tag[TAG_BYTES];

	for (size_t i = 0; i < json_array_size(members); i++) {
		const char *member = node_at(members, i), *other;

		if (!tag_read(member, "UUID_SUB", "UUID_SUB", tag) &&
		    !tag_read(member, "UUID", "UUID", tag))
			continue;
		other = json_string_value(json_object_get(owners, tag));
		if (other)
			return err_set(err, RC_CONFIG,
				       "its file system could take either; hide the copy from this "
				       "node",
				       "%s: both %.200s and %.200s have it", tag, other, member);
		json_object_set(owners, tag, json_array_get(members, i));
	}
	return 0;
}

int copies_guard_check(const struct keeper *keeper, const char *node, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES], tag[TAG_BYTES];
	const char *paths[CLUSTER_GUARDS_MAX];
	const unsigned count = storage_devices_with_bases(keeper, paths);
	json_auto_t *originals = nullptr;
	struct err ignored;

	if (!count || device_number(node, number, &ignored) ||
	    storage_lies_on(node, paths, count) || !tag_read(node, "UUID", "UUID", tag))
		return 0;
	originals = disks_search(paths, count, tag);
	if (json_array_size(originals) == 0)
		return 0;
	return err_set(err, RC_CONFIG, "name the guarded disk, or give the copy a UUID of its own",
		       "%.200s: is a copy of the guarded %.200s, or another path to it", node,
		       node_at(originals, 0));
}
