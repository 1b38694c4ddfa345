/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * file_system_io.c - a file system as a resource: `fs_name`.
 *
 * Caller: the keeper, through file_system_driver; agent_io.c, for the agent Filesystem.
 *
 * A block device must be free before the mount. So all its later mounts stem from ours, and the stop ends them all
 * (S11). Other sources (NFS, a bind mount) may share their file system, and only the mount on the directory is ended.
 *
 * An admin may mount something else on the directory, in maintenance or while the package is detached. So the mark says what
 * was mounted. Anything else fails the check (S12), and the stop leaves it alone unless it covers the package's mount.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/path.h"
#include "failover/client/awake_io.h"
#include "failover/client/device_name_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/mount_secret_io.h"
#include "failover/keeper/mount_tools_io.h"
#include "failover/keeper/source_io.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/taken_io.h"
#include "failover/mount_options_wire.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"
#include "host/device.h"
#include "host/mount_point.h"
#include "host/mounted.h"
#include "host/mounts.h"
#include "host/trust.h"

/* ---- what it is ---- */

int file_system_source_check(const struct keeper *keeper, const char *name, const char *options,
			     struct err *err)
{
	return source_name_check(keeper, name, err) ?: source_end_check(keeper, name, options, err);
}

int file_system_is_exposed(const char *directory)
{
	struct err ignored;
	int is_foreign = 0;
	const int folder = trust_parent_open(directory, 0, &is_foreign, NULL, &ignored);

	if (folder >= 0)
		close(folder);
	return is_foreign;
}

/* Validation finds the links of this machine. Those of a shared disk show only at the start. */
static int links_check(const char *source, const char *directory, struct err *err)
{
	if (source_is_path(source) && trust_mount_check(source, err))
		return err->rc;
	return trust_mount_check(directory, err);
}

static int exposed_refuse(const char *directory, const char *what, struct err *err)
{
	return err_set(
		err, RC_CONFIG,
		"mount it below folders of root, such as /srv, and put a link in its old place",
		"%.200s: lies below a folder of another user, or one like /tmp; he could redirect "
		"%s",
		directory, what);
}

/* S11: the stop finds a mount without a block device only by its path. A device may appear later. */
static int path_is_needed(const struct resource *resource)
{
	const char *source = resource->name;
	struct stat found;

	if (source[0] != '/')
		return !device_name_is_tag(source) && !package_mount_is_in_memory(resource);
	return source[1] == '/' || (stat(source, &found) == 0 && !S_ISBLK(found.st_mode));
}

/* The agent goes by the path. So nobody else may be able to change a name on it, also behind a link of root. */
static int agent_paths_check(const char *device, const char *directory, struct err *err)
{
	struct err ignored;
	int is_foreign = 0;
	const int folder = trust_folder_open(directory, 0, &is_foreign, &ignored);

	if (folder >= 0)
		close(folder);
	if (is_foreign)
		return exposed_refuse(directory, "the agent's mount", err);
	return links_check(device, directory, err);
}

int file_system_agent_validate(const struct resource *resource, struct err *err)
{
	const char *device = package_agent_setting(resource, "Filesystem", "device");
	const char *directory = package_agent_setting(resource, "Filesystem", "directory");

	return directory ? agent_paths_check(device ?: "", directory, err) : 0;
}

/* Is the mount what a start would make now? */
static int is_named_so(const struct keeper *keeper, const char *name, const struct mounted *mounted,
		       char number[DEVICE_NUMBER_BYTES])
{
	char source[PATH_MAX];
	struct err ignored;

	return source_resolve(keeper, name, source, &ignored) == 0 &&
	       device_number(source, number, &ignored) == 0 && mounted_is_of(mounted, number) &&
	       source_identity_check(keeper, name, source, &ignored) == 0;
}

/* A volume that was activated again may have another number. */
static int is_renumbered(const struct keeper *keeper, const char *name, const struct taken *taken,
			 const struct mounted *mounted, char number[DEVICE_NUMBER_BYTES])
{
	return taken->number[0] && taken->origin &&
	       (device_is_gone(taken->number, taken->sequence) || !taken_may_be_used(taken)) &&
	       is_named_so(keeper, name, mounted, number);
}

/* Let the mark follow a btrfs to another device. S12: one that was mounted anew may be a copy. */
static void successor_note(const struct keeper *keeper, const struct resource *resource,
			   struct taken *taken, const struct mounted *top)
{
	char number[DEVICE_NUMBER_BYTES];
	struct err ignored;
	int is_named;

	if (!taken->former || !taken_is(taken, top))
		return;
	is_named = is_named_so(keeper, taken->source, top, number);
	if ((!is_named && !taken_btrfs_lasts(taken)) ||
	    storage_cache_add(keeper, resource, taken->number, &ignored))
		return;
	taken->former = NULL;
	if (taken_write(keeper, resource, taken->number, top, taken->source, taken->point,
			&ignored) == 0 &&
	    !is_named)
		keeper_say("%s: its btrfs has moved to device %s; see that %s leads there on each "
			   "node, or no start will find it",
			   taken->point, taken->number, taken->source);
}

/* Does the mount tell what the mark lacks? A btrfs has other numbers when the admin has mounted it again. */
static int has_news(const struct taken *taken, const struct mounted *top)
{
	return !taken->origin || (top->is_fuse && !taken->fuse) || taken_is_remade(taken, top) ||
	       (top->btrfs[0] && !taken->former && !taken_btrfs_lasts(taken));
}

/* S11: copies of the former mount may be left. Then no single number finds all, and none is noted. */
static void news_note(const struct keeper *keeper, const struct resource *resource,
		      const struct taken *taken, struct mounted top)
{
	struct err ignored;

	top.is_anonymous &= !taken_is_remade(taken, &top);
	taken_write(keeper, resource, taken->number, &top, taken->source, taken->point, &ignored);
}

/* Read the mark, after it has learnt what is mounted. Returns how many mounts the directory has. */
static size_t taken_look(const struct keeper *keeper, const struct resource *resource,
			 struct taken *taken, struct mounted stack[MOUNTED_MAX])
{
	const size_t count = taken_read(keeper, resource, taken) ? mounted_at(taken->point, stack)
								 : 0;
	const struct mounted *top = &stack[count ? count - 1 : 0];
	const char *name = package_agent_setting(resource, "Filesystem", "device")
				   ?: resource->name;
	char number[DEVICE_NUMBER_BYTES];
	struct err ignored;

	if (count && has_news(taken, top) && taken_is(taken, top))
		news_note(keeper, resource, taken, *top);
	else if (count && !taken_is(taken, top) &&
		 is_renumbered(keeper, name, taken, top, number) &&
		 storage_cache_add(keeper, resource, number, &ignored) == 0)
		taken_write(keeper, resource, number, top, name, taken->point, &ignored);
	else
		return count;
	return taken_read(keeper, resource, taken) ? count : 0;
}

/* S11: without this the stop would miss copies of the mount, and a daemon of FUSE. So nothing may begin to write. */
static int noted_check(const struct taken *taken, struct err *err)
{
	return taken->origin ? 0
			     : err_set(err, RC_STATE, "make room in /run",
				       "%.200s: its mount cannot be noted", taken->point);
}

static int top_check(const struct taken *taken, const struct mounted *stack, size_t count,
		     struct err *err)
{
	const struct mounted *top = mounted_visible(taken->point, stack, count);
	struct stat found;

	/* S1: where the kernel cannot tell, the mount has seemed visible. */
	if (top && taken_is(taken, top) && !taken->former)
		return stat(taken->point, &found)
			       ? err_set(err, RC_STATE, "see dmesg", "%.200s: %s", taken->point,
					 strerror(errno))
			       : noted_check(taken, err);
	return err_set(err, RC_STATE, "see findmnt, save what was written there, and unmount it",
		       "%.200s: %s", taken->point,
		       top ? "something else is mounted there"
			   : "is hidden by a mount on a folder above it");
}

/* The rules for a package's file compare paths as they are written. Here all links are followed. */
static int own_files_check(const struct keeper *keeper, const char *point, struct err *err)
{
	static const char *const folders[] = { PACKAGE_FORBIDDEN_FOLDERS };
	char real[PATH_MAX];

	for (size_t f = 0; f < sizeof folders / sizeof *folders; f++)
		if (paths_overlap(realpath(folders[f], real) ?: folders[f], point))
			return err_set(err, RC_UNSUPPORTED, "mount it elsewhere",
				       "%.200s: a mount there would hide files in %s", point,
				       folders[f]);
	if (keeper_log_resolve(keeper, real, err))
		return err->rc;
	if (path_is_below(real, point))
		return err_set(err, RC_UNSUPPORTED, "change script_log_file",
			       "%.200s: the package's log would lie inside, and keep it from being "
			       "unmounted",
			       point);
	return 0;
}

/* A mount that is hidden takes no writes any more, and cannot be unmounted. */
static int nesting_check(const struct keeper *keeper, const char *point, struct err *err)
{
	if (own_files_check(keeper, point, err))
		return err->rc;
	if (!mounted_below(point))
		return taken_outer_check(keeper, point, err);
	return err_set(err, RC_UNSUPPORTED,
		       "see findmnt; mount the outer one first, by a dependency",
		       "%.200s: a mount there would hide another that lies inside", point);
}

/* ---- the driver ---- */

static int is_guarded(const struct keeper *keeper, const struct resource *resource)
{
	char source[PATH_MAX];
	struct err ignored;

	return source_resolve(keeper, resource->name, source, &ignored) == 0 &&
	       storage_is_guarded(keeper, source);
}

static unsigned needs(const struct keeper *keeper, const struct resource *resource)
{
	const struct resource *group = volumes_of(keeper, resource->name);

	if (storage_is_guarded_in_time(keeper, resource, resource->name, is_guarded))
		return 0;
	return group ? volumes_driver.needs(keeper, group) : PROVEN_PROCESSES;
}

/* S5: the mark may have followed the admin to another device. One that is gone takes no writes. */
unsigned file_system_needs_now(const struct keeper *keeper, const struct resource *resource)
{
	struct taken taken = { 0 };

	if (!package_mount_point(resource) || !taken_read(keeper, resource, &taken) ||
	    !taken.number[0] || device_is_gone(taken.number, taken.sequence))
		return 0;
	return storage_number_is_guarded(keeper, taken.number) ? 0 : PROVEN_PROCESSES;
}

static int validate(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	char source[PATH_MAX];
	struct stat found;

	if (stat(resource->fs.directory, &found) == 0 && !S_ISDIR(found.st_mode))
		return err_set(err, RC_CONFIG, "check fs_directory", "%s: is no directory",
			       resource->fs.directory);
	if (path_is_needed(resource) && file_system_is_exposed(resource->fs.directory))
		return exposed_refuse(resource->fs.directory, "a mount that has no device", err);
	if (links_check(resource->name, resource->fs.directory, err) ||
	    mount_secret_validate(resource, err) || bare_validate(keeper->package, resource, err) ||
	    storage_owner_check(keeper, resource->name, err) ||
	    file_system_source_check(keeper, resource->name, resource->fs.mount_options, err))
		return err->rc;
	/* What starts before it may bring its source. */
	if (resource != keeper->package->resources || keeper->package->dependencies_count)
		return 0;
	return source_resolve(keeper, resource->name, source, err)
		       ?: source_tag_check(keeper, resource->name, source, err);
}

static int check(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	const char *directory = resource->fs.directory, *options = resource->fs.mount_options;
	char node[DEVICE_NODE_BYTES];
	struct mounted stack[MOUNTED_MAX];
	struct taken taken = { 0 };
	const size_t count = taken_look(keeper, resource, &taken, stack);

	if (!count)
		return err_set(err, RC_STATE, NULL, "%s: is not mounted", directory);
	successor_note(keeper, resource, &taken, &stack[count - 1]);
	if (top_check(&taken, stack, count, err))
		return err->rc;
	if (!stack[count - 1].is_writable && !options_are_read_only(options))
		return err_set(
			err, RC_STATE,
			"see dmesg; if it is meant to be read-only, give fs_mount_opt \"-o ro\"",
			"%s: is read-only, or has failed", directory);
	/* The cache has answered all that, even if the disk hangs. */
	if (!taken.number[0])
		return 0;
	if (device_node(taken.number, node) == 0)
		return device_answers(node, err);
	return access(taken.source, F_OK) == 0 ? device_answers(taken.source, err) : 0;
}

static int device_prepare(const struct keeper *keeper, const struct resource *resource,
			  const char *name, const char *source, struct err *err)
{
	if (storage_caches_take(keeper, resource, name, source, err) ||
	    storage_bearer_check(name, source, err))
		return err->rc;
	/* S12: of disks that are not guarded, the first check may have read an old cache. */
	return storage_is_guarded(keeper, source)
		       ? storage_members_check(source, err)
		       : source_identity_check(keeper, name, source, err);
}

/* Returns 0 if the folder has no name any more. */
static int point_find(const char *handle, char point[PATH_MAX])
{
	const ssize_t length = readlink(handle, point, PATH_MAX - 1);

	point[length > 0 ? length : 0] = '\0';
	return length > 0;
}

/* The stop of a package ends all mounts of its file systems, so also one that is bound to a folder there.
 * S11: but it misses the copies of a mount without a device, and of FUSE. packages_check() has the rules; here a link is followed. */
static int bound_check(const struct keeper *keeper, const char *source, const char *options,
		       struct err *err)
{
	char real[PATH_MAX], inside[PATH_MAX + 1];

	if (!options_bind(options) || !realpath(source, real))
		return 0;
	if (options_copy_inner_mounts(options) && taken_inner_check(keeper, real, err))
		return err->rc;
	snprintf(inside, sizeof inside, "%s/", real);
	return taken_outer_check(keeper, inside, err);
}

/* Another user could swap a folder of his for a link to /etc. So below such a folder the mount goes by the descriptor. */
static int folder_mount(const struct keeper *keeper, const struct resource *resource, int folder,
			int is_foreign, struct err *err)
{
	char source[PATH_MAX], point[PATH_MAX], after[PATH_MAX];
	char handle[48], number[DEVICE_NUMBER_BYTES] = "";
	const char *directory = resource->fs.directory;
	struct mounted stack[MOUNTED_MAX];
	struct err ignored;

	snprintf(handle, sizeof handle, "/proc/%d/fd/%d", (int)getpid(), folder);
	if (!point_find(handle, point))
		return err_set(err, RC_CONFIG, "check fs_directory", "%s: %s", directory,
			       strerror(errno));
	if (mounted_at(point, stack))
		return err_set(err, RC_BUSY, "unmount it, and take it out of /etc/fstab",
			       "%s: something is mounted there already", directory);
	if (nesting_check(keeper, point, err) ||
	    bound_check(keeper, resource->name, resource->fs.mount_options, err) ||
	    source_resolve(keeper, resource->name, source, err) ||
	    source_identity_check(keeper, resource->name, source, err) ||
	    source_name_check(keeper, resource->name, err) ||
	    source_end_check(keeper, source, resource->fs.mount_options, err))
		return err->rc;
	if (device_number(source, number, &ignored) == 0) {
		if (device_prepare(keeper, resource, resource->name, source, err) ||
		    (!device_is_read_only(number) && fsck_run(resource, source, err)))
			return err->rc;
	} else if (is_foreign && !package_mount_is_in_memory(resource)) {
		return path_is_needed(resource)
			       ? exposed_refuse(directory, "a mount that has no device", err)
			       : err_set(err, RC_CONFIG, "check fs_name",
					 "%.200s: is no block device", source);
	}
	bare_close(resource, folder, point, source);
	if (taken_write(keeper, resource, number, NULL, resource->name, point, err) ||
	    mount_run(keeper, resource, source, is_foreign ? handle : NULL, err))
		return err->rc;
	if (!point_find(handle, after) || strcmp(point, after) == 0)
		return 0;
	taken_write(keeper, resource, number, NULL, resource->name, after, &ignored);
	return err_set(err, RC_STATE, "see who may write the folders above it",
		       "%s: was renamed during the mount", directory);
}

static int start(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct mounted stack[MOUNTED_MAX];
	struct taken taken = { 0 };
	int folder, is_foreign, rc;

	if (taken_read(keeper, resource, &taken) && mounted_at(taken.point, stack))
		return check(keeper, resource, err);
	source_await(resource->name, (int64_t)keeper->package->mount_retries * MOUNT_AGAIN_MS);
	if (links_check(resource->name, resource->fs.directory, err))
		return err->rc;
	folder = trust_folder_open(resource->fs.directory, 0755, &is_foreign, err);
	if (folder < 0)
		return err->rc;
	rc = folder_mount(keeper, resource, folder, is_foreign, err);
	close(folder);
	return rc ?: check(keeper, resource, err);
}

/* An unmount of FUSE does not wait for the daemon, which may write back only then. The keeper ends this at the deadline. */
int file_system_fuse_end(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	enum { QUIET_MS = 1000 };
	char group[GROUP_NAME_BYTES];
	struct taken taken = { 0 };

	if (!taken_read(keeper, resource, &taken) || !taken.fuse)
		return 0;
	/* Its device leads to no mount, and is free only after the daemon. */
	if (taken.fuse == FUSE_ANONYMOUS) {
		taken.number = taken.source = "";
		taken.sequence = 0;
		taken.has_copies = 1;
	}
	if (taken_end(keeper, &taken, err))
		return err->rc;
	group_derive(keeper->group, item_of(keeper, resource), 1, group);
	if (program_await_end(group, 0, awake_after(QUIET_MS)))
		return 0;
	keeper_say("%s: waits for its daemon of FUSE, which a mount on another path would keep",
		   taken.point);
	taken_copies_detach(&taken);
	program_await_end(group, 0, MONO_NEVER);
	return 0;
}

static int needs_isolation(const char *point)
{
	struct mounted stack[MOUNTED_MAX];

	for (size_t i = mounted_below(point) ? mounted_at(point, stack) : 0; i--;)
		if (mounts_need_isolation(
			    stack[i].number,
			    &(struct mounts_only){ .point = point, .origin = stack[i].origin }))
			return 1;
	return 0;
}

/* Is a mount there made private by this stop, now or at an earlier call? Then the unmounts below it do not propagate.
 * S11: a sandbox of systemd keeps a copy that no mount table shows, and that would hold the disk of the source. */
static int is_isolated(const struct keeper *keeper, const struct resource *resource,
		       const char *point)
{
	struct err err;
	char text[8];

	if (!needs_isolation(point))
		return storage_marked_as(keeper, resource, "isolated", text, sizeof text);
	if (storage_mark_as(keeper, resource, "isolated", point, &err))
		keeper_say("%s: cannot note that it has peers: %s", point, err.text);
	return 1;
}

static int all_end(const struct keeper *keeper, const struct resource *resource,
		   const struct taken *taken, struct err *err)
{
	const int may_hide_copies = !taken->number[0] &&
				    is_isolated(keeper, resource, taken->point);

	mount_secret_forget(keeper, resource);
	mount_point_mend(taken->point);
	if (file_system_fuse_end(keeper, resource, err) || taken_end(keeper, taken, err))
		return err->rc;
	if (may_hide_copies)
		taken_copies_detach(taken);
	storage_unmark_as(keeper, resource, "isolated");
	if (storage_caches_end(keeper, resource, err))
		return err->rc;
	storage_unmark(keeper, resource);
	return 0;
}

static int stop(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct mounted stack[MOUNTED_MAX];
	struct taken taken = { 0 };
	const size_t count = taken_look(keeper, resource, &taken, stack);
	const struct mounted *own = taken_find(&taken, stack, count);
	struct err ignored;

	if (!taken.point)
		return storage_caches_end(keeper, resource, err);
	taken.has_copies = !taken.number[0] && !package_mount_is_in_memory(resource);
	if (count && taken_is(&taken, &stack[count - 1])) {
		/* umount(8) would follow a link that a user has just put there. taken_end() does not. */
		if (!file_system_is_exposed(taken.point))
			umount_run(resource, taken.point, &ignored);
	} else if (own) {
		keeper_say("%s: another mount covers the package's, and is unmounted with it",
			   taken.point);
	} else if (count && taken.has_copies && strcmp(stack[count - 1].number, taken.shown) == 0) {
		/* S1: a bind mount shows another origin once its source is renamed or removed. */
		return all_end(keeper, resource, &taken, err)
			       ?: err_set(err, NOT_UNDONE,
					  "unmount it before you start the package again",
					  "%s: what is mounted there may be the package's, with a "
					  "source that was renamed",
					  taken.point);
	} else if (count) {
		keeper_say("%s: what is there is not the package's, and stays mounted; unmount it "
			   "before the next start here",
			   taken.point);
	} else if (taken.has_copies && taken.origin) {
		keeper_say("%s: is unmounted already; if that was by umount -l, processes outside "
			   "the package may still write there",
			   taken.point);
	}
	return all_end(keeper, resource, &taken, err);
}

const struct resource_driver file_system_driver = {
	.needs = needs,
	.needs_now = file_system_needs_now,
	.validate = validate,
	.start = start,
	.check = check,
	.stop = stop,
};

/* ---- the agent Filesystem ---- */

/* Only where the agent would run fsck. In a package with many copies it refuses an ext4, which another node may have mounted. */
static int agent_journal_replay(const struct keeper *keeper, const struct resource *resource,
				const char *source, const char *number, struct err *err)
{
	static const char spared[] = "ext3 ext4 ext4dev xfs jfs vfat fat reiserfs reiser4 nss gfs2 "
				     "ocfs2 lustre zfs cvfs none";
	const char *type = package_agent_setting(resource, "Filesystem", "fstype");
	const char *wish = package_agent_setting(resource, "Filesystem", "run_fsck") ?: "";
	const int runs_fsck = strcmp(wish, "force") == 0 ||
			      (strcmp(wish, "no") != 0 && !(type && options_have(spared, type)));

	if (keeper->package->type != PACKAGE_FAILOVER || !runs_fsck || device_is_read_only(number))
		return 0;
	return journal_replay(source, err);
}

static int agent_secret_hide(const struct keeper *keeper, const struct resource *resource,
			     struct err *err)
{
	char options[MOUNT_OPTIONS_BYTES];

	if (mount_secret_hide(keeper, resource, options, err))
		return err->rc;
	if (options[0])
		setenv("OCF_RESKEY_options", options, 1);
	return 0;
}

int file_system_agent_take(const struct keeper *keeper, const struct resource *resource,
			   struct err *err)
{
	const char *device = package_agent_setting(resource, "Filesystem", "device");
	const char *directory = package_agent_setting(resource, "Filesystem", "directory");
	const char *options = package_mount_options(resource);
	char source[PATH_MAX], path[PATH_MAX], number[DEVICE_NUMBER_BYTES];
	struct mounted stack[MOUNTED_MAX];
	const char *point;
	struct err ignored;
	struct stat found;
	size_t count;
	int folder, is_device;

	if (!device || !directory)
		return 0;
	source_await(device, resource->start_ms / 4);
	if (agent_paths_check(device, directory, err) || source_name_check(keeper, device, err) ||
	    source_resolve(keeper, device, source, err) ||
	    source_end_check(keeper, source, options, err))
		return RC_UNSUPPORTED;
	if (source_identity_check(keeper, device, source, err))
		return err->rc;
	is_device = device_number(source, number, &ignored) == 0;
	if (!is_device && stat(source, &found) == 0 && !S_ISDIR(found.st_mode))
		return 0; /* a file is bound to a file */
	/* The agent would make it, perhaps below a link. The mark needs its real name. */
	folder = trust_folder_open(directory, 0755, NULL, err);
	if (folder < 0)
		return RC_UNSUPPORTED;
	close(folder);
	point = realpath(directory, path) ?: directory;
	count = mounted_at(point, stack);
	if (count && !is_device)
		return 0;
	if (count && !mounted_is_of(&stack[count - 1], number))
		return err_set(err, RC_UNSUPPORTED, "unmount it, and take it out of /etc/fstab",
			       "%s: something is mounted there already", directory);
	if ((!count && nesting_check(keeper, point, err)) ||
	    bound_check(keeper, device, options, err) ||
	    (is_device && device_prepare(keeper, resource, device, source, err)) ||
	    (is_device && !count && agent_journal_replay(keeper, resource, source, number, err)))
		return err->rc;
	folder = trust_folder_open(point, 0, NULL, err);
	if (folder < 0)
		return err->rc;
	bare_close(resource, folder, point, source);
	close(folder);
	/* Its start must mount the device that was checked. */
	if (!device_name_is_tag(device))
		environment_set("OCF_RESKEY_device", "%s", source);
	return taken_write(keeper, resource, is_device ? number : "", NULL, device, point, err)
		       ?: agent_secret_hide(keeper, resource, err);
}

int file_system_agent_check(const struct keeper *keeper, const struct resource *resource,
			    struct err *err)
{
	struct mounted stack[MOUNTED_MAX];
	struct taken taken = { 0 };
	const size_t count = package_agent_setting(resource, "Filesystem", "device")
				     ? taken_look(keeper, resource, &taken, stack)
				     : 0;

	if (!count)
		return 0;
	/* A server that is away for a while is for the agent to judge. */
	if (!taken.number[0] && mounted_visible(taken.point, stack, count) &&
	    taken_is(&taken, &stack[count - 1]))
		return noted_check(&taken, err);
	successor_note(keeper, resource, &taken, &stack[count - 1]);
	return top_check(&taken, stack, count, err);
}

int file_system_agent_is_mounted(const struct keeper *keeper, const struct resource *resource)
{
	struct mounted stack[MOUNTED_MAX];
	struct taken taken = { 0 };
	struct err ignored;
	const size_t count = taken_look(keeper, resource, &taken, stack);

	return count && taken.number[0] && top_check(&taken, stack, count, &ignored) == 0;
}

int file_system_agent_end(const struct keeper *keeper, const struct resource *resource,
			  struct err *err)
{
	struct taken taken = { .is_device_only = 1 };

	if (!taken_read(keeper, resource, &taken))
		return 0;
	taken.has_copies = !taken.number[0] && !package_mount_is_in_memory(resource);
	return all_end(keeper, resource, &taken, err);
}

/* The agent uses fuser only by default, and for what ocf_is_true() accepts. */
static int is_careful(const struct resource *resource)
{
	const char *force = package_agent_setting(resource, "Filesystem", "force_unmount") ?: "";

	return *force && !program_is_true(force);
}

/* If a bind mount is busy, the agent ends all users of the file system of its source (fuser -m). */
static int bind_end(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct mounted stack[MOUNTED_MAX];
	struct taken taken = { 0 };
	const size_t count = taken_look(keeper, resource, &taken, stack);

	/* For one that has no mark. Then the agent goes by the names of open files. */
	environment_set("OCF_RESKEY_force_unmount", "safe");
	return taken_find(&taken, stack, count) ? file_system_agent_end(keeper, resource, err) : 0;
}

/* The agent unmounts all that lies below. That would propagate to the mounts inside the source, which may be another package's. */
static int bind_isolate(const struct keeper *keeper, const struct resource *resource,
			struct err *err)
{
	char point[PATH_MAX];

	if (!realpath(package_mount_point(resource), point) ||
	    !is_isolated(keeper, resource, point))
		return 0;
	/* EINVAL: nothing is mounted there. */
	if (mount(NULL, point, NULL, MS_REC | MS_PRIVATE, NULL) == 0 || errno == EINVAL)
		return 0;
	return err_set(err, RC_STATE, "run mount --make-rprivate on it", "%.200s: %s", point,
		       strerror(errno));
}

int file_system_agent_stop_prepare(const struct keeper *keeper, const struct resource *resource,
				   struct err *err)
{
	const char *directory = package_mount_point(resource), *point;
	struct taken taken = { 0 };
	char path[PATH_MAX];

	if (!directory)
		return 0;
	if (options_bind(package_mount_options(resource))) {
		if (!is_careful(resource))
			return bind_end(keeper, resource, err)
				       ?: bind_isolate(keeper, resource, err);
		if (bind_isolate(keeper, resource, err))
			return err->rc;
	}
	if (taken_read(keeper, resource, &taken))
		point = taken.number[0] ? taken.point : NULL;
	else
		point = resource_use(resource).device ? realpath(directory, path) : NULL;
	/* S11: the agent would unmount that without a seal. */
	if (taken.point && taken.number[0] && mounted_has_named_volume(taken_number_shown(&taken)))
		return file_system_agent_end(keeper, resource, err);
	if (!point || !mounted_has_namesake(point))
		return 0;
	keeper_say("%s: is unmounted before the agent's stop, which could take another device for "
		   "its own",
		   point);
	if (file_system_agent_end(keeper, resource, err))
		return err->rc;
	/* What was there before the start has no mark. */
	while (mounted_has_namesake(point))
		if (umount2(point, UMOUNT_NOFOLLOW))
			return err_set(err, RC_STATE, "end its users, and unmount it", "%.200s: %s",
				       point, strerror(errno));
	return 0;
}
