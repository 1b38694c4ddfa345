/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * storage.h - what the lock, the volume groups and the file systems of a package share.
 *
 * Callers: the files of holdfast-keeper that touch disks, and call_io.c.
 */
#ifndef HOLDFAST_KEEPER_STORAGE_H
#define HOLDFAST_KEEPER_STORAGE_H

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

/* Wait up to 25 s until no LVM command has the lock of this group. They get SIGINT after 5 s and SIGKILL after 20 s;
 * sooner once the lease has ended (volumes_lock_io.c). */
void volumes_lock_free(const struct keeper *keeper, const char *group);

/* ---- file_system_io.c ---- */

/* Could another user rename the folder or file, or one above it? It need not exist, and a mount on it is not touched. */
int file_system_is_exposed(const char *directory);

/* source_name_check() and source_end_check(), for a name that need not exist yet. */
int file_system_source_check(const struct keeper *keeper, const char *name, const char *options,
			     struct err *err);

/* The `needs_now` of a resource that may have mounted a device. */
unsigned file_system_needs_now(const struct keeper *keeper, const struct resource *resource);

/* RC_CONFIG: the agent Filesystem mounts by a path that another user could lead to /etc. */
int file_system_agent_validate(const struct resource *resource, struct err *err);

/* S11: the agent Filesystem unmounts in one mount namespace. So its device must be free and is marked before its start, and
 * after its stop all other mounts of that device are ended; without a device, those on the same path.
 * For other agents both do nothing.
 * The first also makes its bare directory immutable.
 * RC_UNSUPPORTED: something else is mounted on its directory or inside it. */
resource_call file_system_agent_take, file_system_agent_end;

/* If the resource has mounted FUSE: end its mounts, and wait until its control group is empty. Not from inside that group. */
resource_call file_system_fuse_end;

/* S12: the agent takes any mount on its directory for its own. This tells. If the admin has mounted the device again under
 * another number, the mark follows. */
resource_call file_system_agent_check;

/* The agent of resource-agents 4.12 stops vg-data2 with vg-data, and kills its users. With a bind mount it kills those of the source.
 * And it leaves no seal on a named volume. Then this unmounts for it. If that fails, the agent must not be asked. */
resource_call file_system_agent_stop_prepare;

/* Does the kernel show the device that was taken for the agent, mounted on top at its directory? */
int file_system_agent_is_mounted(const struct keeper *keeper, const struct resource *resource);

/* ---- bare_io.c ---- */

/* Just before the mount of `source`: make its folder, which may be of O_PATH, immutable. The log tells of a failure. */
void bare_close(const struct resource *resource, int folder, const char *point, const char *source);

/* The same ahead of the first start, for the empty folders of its disks. Those that are missing are made. */
int bares_close(const struct package *package, struct err *err);

/* Refuse a mount point that cannot be made, as below that of a former package. 0 for a resource that has none. */
int bare_validate(const struct package *package, const struct resource *resource, struct err *err);

/* ---- cache_io.c. These calls may wait for a disk. ---- */

/* Before anything of the package runs: take even those pages of its guarded disks away that a reader holds,
 * and rescan the disks. RC_BUSY: one is in use, or old pages stay. */
int storage_evict(const struct keeper *keeper, struct err *err);

/* device_rescan(), whose warning goes to the log. */
int storage_rescan(const char *path, struct err *err);

/* Before fsck and mount: see that all devices of the file system on `node` are free, and drop what this node has read of them.
 * `name` is for the message. RC_BUSY: one is in use. */
int storage_caches_take(const struct keeper *keeper, const struct resource *resource,
			const char *name, const char *node, struct err *err);

/* The mount has gone over to the device of this number. Let the stop see to its cache too. It does not wait. */
int storage_cache_add(const struct keeper *keeper, const struct resource *resource,
		      const char *number, struct err *err);

/* When its mounts and its fsck have ended: write the dirty pages of those that are not guarded.
 * RC_BUSY: that has failed, and somebody keeps the cache alive; or a process can still write. */
resource_call storage_caches_end;

/* ---- thaw_io.c ---- */

/* Undo fsfreeze(8), if the package has mounted a device for this resource. It takes half a second at most;
 * or 3 s to undo dmsetup suspend. */
void storage_thaw(const struct keeper *keeper, const struct resource *resource);

/* The same for all of this package, or of all packages, again and again from that moment until the caller ends. It does not wait. */
void storage_thaw_from(const struct keeper *keeper, int of_all, mono_t from);

/* ---- copies of disks (copies_io.c). `tag`: "UUID=..." and its like. These calls read disks, and may wait. ---- */

/* The device that has the tag. Those on the guarded disks come first; RC_CONFIG: several of these have it, or no
 * device at all. */
int storage_tag_find(const struct keeper *keeper, const char *tag, char path[PATH_MAX],
		     struct err *err);

/* May a guarded disk of the package, or a device on it, have this tag of blkid? S1: yes, if blkid fails. */
int storage_guards_have(const struct keeper *keeper, const char *tag);

/* RC_CONFIG: several disks of this node have the tag. */
int storage_tag_check(const char *tag, struct err *err);

/* RC_BUSY: the guarded device with the tag is in use, or else any that has it. Another code: that is not known. */
int storage_tag_is_free(const struct keeper *keeper, const char *tag, struct err *err);

/* RC_CONFIG: the name is a tag or udev's link for one, and the device at `path` does not have that tag. */
int storage_bearer_check(const char *name, const char *path, struct err *err);

/* RC_CONFIG: the name is udev's link for a tag, and `path`, where it has led, may be a copy. */
int storage_link_check(const struct keeper *keeper, const char *name, const char *path,
		       struct err *err);

/* RC_CONFIG: the file system has several devices, and this node sees two of its journal, or of a device of a btrfs. */
int storage_members_check(const char *path, struct err *err);

/* Call `found` for the external journal of the file system, or for each device of a btrfs that has several. It ends at an error. */
int storage_members_each(const char *path,
			 int (*found)(const char *node, void *context, struct err *err),
			 void *context, struct err *err);

/* RC_CONFIG: the device is not guarded, but has the UUID of one that is, for this package or one that it runs with. */
int storage_copy_check(const struct keeper *keeper, const char *path, struct err *err);

/* ---- marks ---- */

/* A mark says that this package has taken a resource, or with NULL its lock. What has none is somebody else's, and
 * no stop touches it. A mark is a short text in the package's folder. storage_marked() returns whether it is there. */
int storage_mark(const struct keeper *keeper, const struct resource *resource, const char *text,
		 struct err *err);
int storage_marked(const struct keeper *keeper, const struct resource *resource, char *text,
		   size_t size);
void storage_unmark(const struct keeper *keeper, const struct resource *resource);

/* The same for a second mark of a resource. `kind` begins the name of its file. */
int storage_mark_as(const struct keeper *keeper, const struct resource *resource, const char *kind,
		    const char *text, struct err *err);
int storage_marked_as(const struct keeper *keeper, const struct resource *resource,
		      const char *kind, char *text, size_t size);
void storage_unmark_as(const struct keeper *keeper, const struct resource *resource,
		       const char *kind);

/* The package's volume group in which this path names a volume; NULL: none. */
const struct resource *volumes_of(const struct keeper *keeper, const char *path);

/* For an agent of LVM whose stop has failed: end what keeps its guarded volumes active. Others may be the machine's. */
void volumes_agent_free(const struct keeper *keeper, const struct resource *agent);

/* Sectors that were written to the active volumes of a group that the package has taken. It asks only sysfs. */
uint64_t volumes_writes(const struct keeper *keeper, const struct resource *resource);

/* Is that volume of the group active on this machine, or with NULL any? */
int volumes_are_active(const char *group, const char *volume);

#endif
