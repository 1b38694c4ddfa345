/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * storage.h - what the lock, the volume groups and the file systems of a package share.
 *
 * Callers: the files of holdfast-keeper that touch disks, and call_io.c.
 */
#ifndef HOLDFAST_KEEPER_STORAGE_H
#define HOLDFAST_KEEPER_STORAGE_H

#include <jansson.h>
#include <limits.h>

#include "failover/keeper/resource.h"

/* How many GUARDED_DISKs the package has. */
unsigned storage_guards(const struct keeper *keeper);

/* Those that are block devices, or are missing and may be. Returns their number. */
unsigned storage_devices(const struct keeper *keeper, const char *paths[CLUSTER_GUARDS_MAX]);

/* The same, with those of the packages that it runs with. */
unsigned storage_devices_with_bases(const struct keeper *keeper,
				    const char *paths[CLUSTER_GUARDS_MAX]);

/* The sum of device_writes() over storage_devices(). */
uint64_t storage_writes(const struct keeper *keeper);

/* Call `found` with the kernel's node of each of those, and of each device that lies on them. It never waits. */
void storage_nodes_each(const struct keeper *keeper, void (*found)(const char *node, void *context),
			void *context);

/* S5: this node may have read them while another one wrote, and lockd keeps them open. Drop what it has cached of them,
 * and of those of the packages that it runs with. It may wait. */
int storage_refresh(const struct keeper *keeper, struct err *err);

/* Does the block device lie wholly on these disks, or on the guarded ones of the package? */
int storage_lies_on(const char *path, const char *const *paths, unsigned count);
int storage_is_guarded(const struct keeper *keeper, const char *path);

/* The latter by a device's number. S1: a guarded disk that has lost its name does not count. It never waits. */
int storage_number_is_guarded(const struct keeper *keeper, const char *number);

/* True if `node` is the block device with that number. It never waits. */
bool storage_node_is(const char *node, const char *number);

/* device_free() with the package's retries and log. *err is the first error of a target. */
struct free_target;
int storage_free(const struct keeper *keeper, struct free_target *targets, size_t count,
		 struct err *err);

/* The answer of `is_guarded`, about what has that `name`. It may hang, and counts as 0 after 10 s (needs_io.c). */
typedef int storage_question(const struct keeper *keeper, const struct resource *resource);
int storage_is_guarded_in_time(const struct keeper *keeper, const struct resource *resource,
			       const char *name, storage_question *is_guarded);

/* RC_CONFIG: the device lies on a disk of another lock, and the package does not run with that lock's package. Its
 * writes would be refused, and that lock's release would unmount it. */
int storage_owner_check(const struct keeper *keeper, const char *path, struct err *err);

/* S5. RC_CONFIG: the package would start on the ejection alone, but the file system on this guarded device has other devices.
 * `options` are those of the mount, or NULL. It reads the disk, and may wait (superblock_io.c). */
int storage_whole_check(const struct keeper *keeper, const char *path, const char *options,
			struct err *err);

/* Has the file system on this device others too? 0, 1 or -errno (superblock_io.c). */
int superblock_names_more(const char *path);

/* Of an ext3 or ext4; any other counts as clean. FAST: dirty, and with the feature fast_commit. Or it returns -errno. */
enum { JOURNAL_CLEAN, JOURNAL_DIRTY, JOURNAL_FAST };
int superblock_journal(const char *path);

/* BTRFS_NONE also if it cannot be read. The target of an unfinished replace is not counted among the devices of its btrfs. */
enum btrfs_role { BTRFS_NONE, BTRFS_MEMBER, BTRFS_TARGET };
enum btrfs_role superblock_btrfs_role(const char *path);

/* ---- file_system_io.c. For an agent that mounts nothing, the calls do nothing. ---- */

/* True if another user could rename the file, or a directory above it. It need not exist. */
bool file_system_is_exposed(const char *path);

/* The checks of mount point, source and options that need no source to exist yet. */
resource_call file_system_validate;

/* The `needs_now` of a resource that may have mounted a device. */
unsigned file_system_needs_now(const struct keeper *keeper, const struct resource *resource);

/* The sectors written to its device. It asks only sysfs. */
uint64_t file_system_writes(const struct keeper *keeper, const struct resource *resource);

/* Before the start of an agent: all that `fs_name` does before its fsck. It sets the agent's
 * parameters in the environment. RC_UNSUPPORTED: the agent must not be called. */
resource_call file_system_agent_take;

/* After the start and before each monitor, for the agent takes any mount for its own (S12). */
resource_call file_system_agent_check;

/* Also before the stop of an agent, which would unmount in one mount namespace only (S11).
 * The caller is outside the resource's control group. */
resource_call file_system_stop;

/* ---- cache_io.c. These calls may wait for a disk. ---- */

/* Before anything of the package runs: take even those pages of its guarded disks away that a reader holds,
 * and rescan the disks. RC_BUSY: one is in use, or old pages stay. */
int storage_evict(const struct keeper *keeper, struct err *err);

/* device_rescan(), whose warning goes to the log. */
int storage_rescan(const char *path, struct err *err);

/* Before fsck and mount: see that all devices of the file system on `node` are free, drop this
 * node's cache of them, and call caches_note() for each. `name` is for the message.
 * RC_BUSY: a device is in use. */
[[nodiscard]] int caches_take(const struct keeper *keeper, const char *name, const char *node,
			      char unguarded[PATH_MAX], struct err *err);

/* Add the device to that list, unless the release of a lock flushes it. It does not wait. */
void caches_note(const struct keeper *keeper, const char *node, char unguarded[PATH_MAX]);

/* After the unmount: flush the devices of the list. RC_BUSY: a write may still reach one. */
[[nodiscard]] int caches_flush(const struct keeper *keeper, const char *unguarded, struct err *err);

/* ---- copies_io.c. A tag is "UUID=..." or the like. These calls read disks, and may wait. ---- */

/* The device that has the tag. The guarded disks come first. RC_CONFIG: none has it, or several. */
[[nodiscard]] int copies_tag_find(const struct keeper *keeper, const char *tag, char node[PATH_MAX],
				  struct err *err);

/* RC_BUSY: a device that the tag could mean is in use. Another code: that is not known. */
int storage_tag_is_free(const struct keeper *keeper, const char *tag, struct err *err);

/* True if a guarded disk of the package, or a device on it, has the tag. */
bool copies_guards_have(const struct keeper *keeper, const char *tag);

/* RC_CONFIG: the name is a tag or udev's link for a tag, and could mean another device than `node`. */
[[nodiscard]] int copies_name_check(const struct keeper *keeper, const char *name, const char *node,
				    struct err *err);

/* A new array with the node of the file system's external journal, or those of all devices of a
 * btrfs that has several. For anything else it is empty. */
json_t *copies_members(const char *node);

/* RC_CONFIG: this node sees a copy of one of those. */
[[nodiscard]] int copies_members_check(const char *node, struct err *err);

/* RC_CONFIG: the device is not guarded, but has the UUID of a disk that is guarded for this package
 * or for one that it runs with. */
[[nodiscard]] int copies_guard_check(const struct keeper *keeper, const char *node,
				     struct err *err);

/* ---- marks ---- */

/* A mark says that this package has taken a resource, or with NULL its lock. What has none is somebody else's, and
 * no stop touches it. A mark is a short text in the package's folder. storage_marked() returns whether it is there. */
int storage_mark(const struct keeper *keeper, const struct resource *resource, const char *text,
		 struct err *err);
int storage_marked(const struct keeper *keeper, const struct resource *resource, char *text,
		   size_t size);
void storage_unmark(const struct keeper *keeper, const struct resource *resource);

/* ---- volumes_io.c ---- */

/* The package's volume group in which this path names a volume; NULL: none. */
const struct resource *volumes_of(const struct keeper *keeper, const char *path);

/* Sectors that were written to the active volumes of a group that the package has taken. It asks only sysfs. */
uint64_t volumes_writes(const struct keeper *keeper, const struct resource *resource);

/* Is that volume of the group active on this machine, or with NULL any? */
bool volumes_are_active(const char *group, const char *volume);

#endif
