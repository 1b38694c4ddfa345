/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cache_io.c - this node's cache of a package's devices (S5); see storage.h.
 *
 * fsck and daemons of FUSE go through that cache. The kernel empties it at the last close, so any reader keeps it.
 * Then a start could read old blocks, and an fsck that was killed could write after the package has moved.
 * lockd flushes the guarded disks. The others are listed in a mark, a node on each line.
 */
#include <signal.h>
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
#include "host/mounts.h"

int storage_rescan(const char *path, struct err *err)
{
	const int rc = device_rescan(path, err);

	if (rc == RC_STATE)
		keeper_say("%s; %s", err->text, err->next);
	return rc == RC_STATE ? 0 : rc;
}

/* S11: somebody may have mounted a disk during the wait for the lock.
 * The mark keeps a start that is made again from doing it beside the package's own writers. */
int storage_evict(const struct keeper *keeper, struct err *err)
{
	const char *paths[CLUSTER_GUARDS_MAX];
	const unsigned count = storage_devices(keeper, paths);
	char word[2];

	if (!count || storage_marked_as(keeper, NULL, "evicted", word, sizeof word))
		return 0;
	for (unsigned i = 0; i < count; i++)
		if (access(paths[i], F_OK) == 0 &&
		    (device_may_be_used(paths[i], err) ||
		     device_loop_check(paths[i], LOOPS_ALL, err) || device_evict(paths[i], err) ||
		     storage_rescan(paths[i], err)))
			return err->rc;
	return storage_mark_as(keeper, NULL, "evicted", "yes", err);
}

struct taking {
	const struct keeper *keeper;
	char unguarded[2 * PATH_MAX]; /* what is cut off here is too long for a mark as well */
};

static int device_take(const char *name, const char *node, struct taking *taking, struct err *err)
{
	const size_t used = strlen(taking->unguarded);
	const int rc = device_is_free(node, err);

	if (rc == RC_BUSY)
		return err_set(err, rc, "unmount it, and take it out of /etc/fstab",
			       "%s: is mounted or used elsewhere on this node", name);
	if (rc || storage_owner_check(taking->keeper, node, err) ||
	    device_loop_check(node, LOOPS_WRITABLE, err) || device_evict(node, err))
		return err->rc;
	if (storage_is_guarded(taking->keeper, node))
		return 0;
	snprintf(taking->unguarded + used, sizeof taking->unguarded - used, "%s\n", node);
	return storage_rescan(node, err);
}

/* udev hears nothing when another node adds a device to a btrfs. */
static int member_take(const char *node, void *taking, struct err *err)
{
	if (device_take(node, node, taking, err))
		return err->rc;
	return superblock_btrfs_role(node) != BTRFS_NONE ? btrfs_register(node, err) : 0;
}

/* A btrfs whose node was lost during a replace mounts only with the target. S5: that must be guarded too. */
static void target_register(const char *node, void *)
{
	struct err why;

	if (device_is_free(node, &why) == 0 && superblock_btrfs_role(node) == BTRFS_TARGET &&
	    btrfs_register(node, &why))
		keeper_say("%s", why.text);
}

int storage_caches_take(const struct keeper *keeper, const struct resource *resource,
			const char *name, const char *node, struct err *err)
{
	struct taking taking = { .keeper = keeper };

	if (device_take(name, node, &taking, err) ||
	    storage_members_each(node, member_take, &taking, err))
		return err->rc;
	if (superblock_btrfs_role(node) == BTRFS_MEMBER)
		storage_nodes_each(keeper, target_register, NULL);
	return *taking.unguarded
		       ? storage_mark_as(keeper, resource, "cached", taking.unguarded, err)
		       : 0;
}

int storage_cache_add(const struct keeper *keeper, const struct resource *resource,
		      const char *number, struct err *err)
{
	char nodes[PATH_MAX], node[DEVICE_NODE_BYTES], line[DEVICE_NODE_BYTES + 1];

	if (storage_number_is_guarded(keeper, number) || device_node(number, node))
		return 0;
	storage_marked_as(keeper, resource, "cached", nodes, sizeof nodes);
	snprintf(line, sizeof line, "%s\n", node);
	if (strstr(nodes, line))
		return 0;
	strncat(nodes, line, sizeof nodes - strlen(nodes) - 1);
	return storage_mark_as(keeper, resource, "cached", nodes, err);
}

/* Returns whether nobody has it open any more. A stop that fails costs the node, so the readers of an offline disk go first. */
static int readers_end(const char *node, const char *number)
{
	enum { TRIES = 10, AGAIN_MS = 100 };
	char names[DEVICE_OPENERS_BYTES];

	for (int i = 0; device_openers_find(number, OPENERS_ALL, names); i++) {
		if (i == TRIES || device_write_off(node) != DEVICE_OFFLINE)
			return 0;
		mounts_openers_end(number, node, SIGKILL);
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return 1;
}

/* S1: the cache of a dead device ends with its last close. Until then it may be written, if the device returns.
 * lockd sees to the disks of a base. */
static int cache_end(const struct keeper *keeper, const char *node, struct err *err)
{
	const char *guarded[CLUSTER_GUARDS_MAX];
	char number[DEVICE_NUMBER_BYTES];
	struct err why, ignored;

	if (device_drain(node, &why) == 0)
		return 0;
	if (device_number(node, number, &ignored) == 0 &&
	    !storage_lies_on(node, guarded, storage_devices_with_bases(keeper, guarded)) &&
	    !readers_end(node, number))
		return err_set(err, RC_BUSY, "end the process that has it open", "%.400s",
			       why.text);
	keeper_say("%s; it counts as dead", why.text);
	return 0;
}

/* S5: what a process writes to the raw device would reach the disk after the package has moved.
 * The wait leaves time to report the cause. lockd waits for the writers of a dependency's disks. */
static int writers_await(const struct keeper *keeper, const char *node, struct err *err)
{
	constexpr int AGAIN_MS = 200;
	const mono_t until = mono_add_ms(clock_now(), keeper->may_wait ? call_left_ms() / 2 : 0);
	char number[DEVICE_NUMBER_BYTES], names[DEVICE_OPENERS_BYTES];
	const char *guarded[CLUSTER_GUARDS_MAX];
	struct err ignored;

	if (device_number(node, number, &ignored) ||
	    storage_lies_on(node, guarded, storage_devices_with_bases(keeper, guarded)))
		return 0;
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

int storage_caches_end(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	char nodes[PATH_MAX], *rest = nodes;
	/* The stop of a volume group ends whoever has one of its volumes open. */
	const bool is_volume = volumes_of(keeper, resource->name) != nullptr;

	if (!storage_marked_as(keeper, resource, "cached", nodes, sizeof nodes))
		return 0;
	for (const char *node; (node = strsep(&rest, "\n")) && *node;)
		if ((!is_volume && writers_await(keeper, node, err)) ||
		    cache_end(keeper, node, err))
			return err->rc;
	storage_unmark_as(keeper, resource, "cached");
	return 0;
}
