/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cache_io.c - this node's page cache of a package's block devices (S5); see storage.h.
 *
 * fsck and FUSE daemons go through that cache, and the kernel empties it only at the last close.
 * So with any reader on the node, a start could read old blocks, and the writes of an fsck that was
 * killed could reach the disk after the package has moved. The release of the package's lock
 * flushes the guarded disks. The stop of a file system flushes its other devices.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "host/btrfs.h"
#include "host/clock.h"
#include "host/device.h"
#include "host/device_openers.h"
#include "host/device_rescan.h"
#include "host/loop_device.h"

int storage_rescan(const char *path, struct err *err)
{
	const int rc = device_rescan(path, err);

	if (rc == RC_STATE)
		keeper_say("%s; %s", err->text, err->next);
	return rc == RC_STATE ? 0 : rc;
}

/* S11: somebody may have mounted a disk during the wait for the lock.
 * The file "evicted" keeps the start of a later service from doing this beside running writers. */
int storage_evict(const struct keeper *keeper, struct err *err)
{
	const char *paths[CLUSTER_GUARDS_MAX];
	const unsigned count = storage_devices(keeper, paths);

	if (!count || !keeper_lacks(keeper->package->name, "evicted"))
		return 0;
	for (unsigned i = 0; i < count; i++)
		if (access(paths[i], F_OK) == 0 &&
		    (device_may_be_used(paths[i], err) ||
		     device_loop_check(paths[i], LOOPS_ALL, err) || device_evict(paths[i], err) ||
		     storage_rescan(paths[i], err)))
			return err->rc;
	if (keeper_file_put(keeper->package->name, "evicted", ""))
		return err_set(err, RC_INTERNAL, "make room there", "%.256s: %s", keeper->folder,
			       strerror(errno));
	return 0;
}

void caches_note(const struct keeper *keeper, const char *node, char unguarded[PATH_MAX])
{
	const char *guarded[CLUSTER_GUARDS_MAX];
	const size_t used = strlen(unguarded);
	char word[PATH_MAX + 1];

	snprintf(word, sizeof word, "%s ", node);
	if (node[0] && !strstr(unguarded, word) &&
	    !storage_lies_on(node, guarded, storage_devices_with_bases(keeper, guarded)))
		snprintf(unguarded + used, PATH_MAX - used, "%s", word);
}

static int device_take(const struct keeper *keeper, const char *name, const char *node,
		       char unguarded[PATH_MAX], struct err *err)
{
	const int rc = device_is_free(node, err);

	if (rc == RC_BUSY)
		return err_set(err, rc, "unmount it, and take it out of /etc/fstab",
			       "%s: is mounted or used elsewhere on this node", name);
	if (rc || storage_owner_check(keeper, node, err) ||
	    device_loop_check(node, LOOPS_WRITABLE, err) || device_evict(node, err))
		return err->rc;
	caches_note(keeper, node, unguarded);
	return storage_is_guarded(keeper, node) ? 0 : storage_rescan(node, err);
}

/* A btrfs whose node was lost during a replace mounts only together with the target of that
 * replace. S5: the target must be guarded too. */
static void replace_target_register(const char *node, void *)
{
	struct err why;

	if (device_is_free(node, &why) == 0 && superblock_btrfs_role(node) == BTRFS_TARGET &&
	    btrfs_register(node, &why))
		keeper_say("%s", why.text);
}

int caches_take(const struct keeper *keeper, const char *name, const char *node,
		char unguarded[PATH_MAX], struct err *err)
{
	json_auto_t *members = nullptr;

	if (device_take(keeper, name, node, unguarded, err))
		return err->rc;
	members = copies_members(node);
	for (size_t i = 0; i < json_array_size(members); i++) {
		const char *member = json_string_value(json_array_get(members, i));

		if (device_take(keeper, member, member, unguarded, err))
			return err->rc;
		/* udev hears nothing when another node adds a device to a btrfs. */
		if (superblock_btrfs_role(member) != BTRFS_NONE && btrfs_register(member, err))
			return err->rc;
	}
	if (superblock_btrfs_role(node) == BTRFS_MEMBER)
		storage_nodes_each(keeper, replace_target_register, nullptr);
	return 0;
}

/* S5: what a process writes to the raw device would reach the disk after the package has moved.
 * The wait ends early enough for the error to be reported. */
static int writers_await(const struct keeper *keeper, const char *node, const char *number,
			 struct err *err)
{
	constexpr int AGAIN_MS = 200;
	const mono_t until = mono_add_ms(clock_now(), keeper->may_wait ? call_left_ms() / 2 : 0);
	char names[DEVICE_OPENERS_BYTES];

	for (bool is_first = true; device_openers_find(number, OPENERS_WRITING, names);
	     is_first = false) {
		if (mono_reached(clock_now(), until))
			return err_set(err, RC_BUSY, "end that process",
				       "%s: is open for writing in %s", node, names);
		if (is_first)
			keeper_say("%s: is open for writing in %s; the stop waits", node, names);
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return 0;
}

static int cache_flush(const struct keeper *keeper, const char *node, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES], names[DEVICE_OPENERS_BYTES];
	struct err why;

	if (device_number(node, number, &why))
		return 0;
	if (writers_await(keeper, node, number, err))
		return err->rc;
	if (device_drain(node, &why) == 0)
		return 0;
	/* S1: the cache of a dead device lasts until the last close, and is written if it returns. */
	if (device_openers_find(number, OPENERS_ALL, names))
		return err_set(err, RC_BUSY, "end that process", "%.250s, and is open in %.150s",
			       why.text, names);
	keeper_say("%s; it counts as dead", why.text);
	return 0;
}

int caches_flush(const struct keeper *keeper, const char *unguarded, struct err *err)
{
	char *rest = strdupa(unguarded);

	for (const char *node; (node = strsep(&rest, " "));)
		if (cache_flush(keeper, node, err))
			return err->rc;
	return 0;
}
