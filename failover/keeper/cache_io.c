/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cache_io.c - this node's cache of a package's devices (S5); see storage.h.
 *
 * fsck and daemons of FUSE go through that cache. The kernel empties it at the last close, so any reader keeps it.
 * Then a start could read old blocks, and an fsck that was killed could write after the package has moved.
 * lockd flushes the guarded disks. The others are listed in a mark, a node on each line.
 */
#include <string.h>
#include <unistd.h>

#include "failover/keeper/storage.h"
#include "host/btrfs.h"
#include "host/device.h"
#include "host/loop_device.h"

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
		     device_loop_check(paths[i], LOOPS_ALL, err) || device_evict(paths[i], err)))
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
	if (!storage_is_guarded(taking->keeper, node))
		snprintf(taking->unguarded + used, sizeof taking->unguarded - used, "%s\n", node);
	return 0;
}

/* udev hears nothing when another node adds a device to a btrfs. */
static int member_take(const char *node, void *taking, struct err *err)
{
	if (device_take(node, node, taking, err))
		return err->rc;
	return superblock_btrfs_role(node) != BTRFS_NONE ? btrfs_register(node, err) : 0;
}

/* A btrfs whose node was lost during a replace mounts only with the target. S5: that must be guarded too. */
static void target_register(const char *node, void *context)
{
	struct err why;

	(void)context;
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

void storage_caches_end(const struct keeper *keeper, const struct resource *resource)
{
	char nodes[PATH_MAX], *rest = nodes;
	struct err why;

	if (!storage_marked_as(keeper, resource, "cached", nodes, sizeof nodes))
		return;
	for (const char *node; (node = strsep(&rest, "\n")) && *node;)
		if (device_drain(node, &why))
			keeper_say("%s; it counts as dead", why.text);
	storage_unmark_as(keeper, resource, "cached");
}
