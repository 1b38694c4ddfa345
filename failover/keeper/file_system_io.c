/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * file_system_io.c - a file system as a resource: `fs_name`, and the agent Filesystem.
 *
 * Callers: the keeper, through file_system_driver; agent_io.c.
 *
 * A block device must be free before the mount. So all later mounts of the device stem from the
 * package's mount, and the stop ends them all (S11). Other sources, such as NFS or a bind mount,
 * may share their file system with strangers, so there the stop ends only the package's mount.
 *
 * The agent Filesystem runs its own fsck and mount. Everything else is the same for both forms.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/path.h"
#include "failover/client/device_name_io.h"
#include "failover/keeper/dependants_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/mount_record_io.h"
#include "failover/keeper/mount_secret_io.h"
#include "failover/keeper/mount_tools_io.h"
#include "failover/keeper/source_io.h"
#include "failover/keeper/storage.h"
#include "failover/known_agents_wire.h"
#include "failover/mount_options_wire.h"
#include "failover/package_names_wire.h"
#include "host/device_free.h"
#include "host/trust.h"

/* What is to be mounted, as the package's file has it. nullptr for other agents. */
static const char *source_name(const struct resource *resource)
{
	return resource->kind == RESOURCE_FILE_SYSTEM ? resource->name
						      : resource_use(resource).source;
}

/* ---- the mount point ---- */

bool file_system_is_exposed(const char *path)
{
	struct err ignored;
	int is_foreign = 0;
	const int parent = trust_parent_open(path, 0, &is_foreign, nullptr, &ignored);

	if (parent >= 0)
		close(parent);
	return is_foreign;
}

/* The owner of a directory above the mount point could swap it for a link to /etc, and gain root.
 * A device or a tmpfs of `fs_name` is mounted by descriptor. Mount helpers and agents go by the
 * path, so for them that is refused. */
static bool mounts_by_path(const struct resource *resource)
{
	const char *name = resource->name;
	struct stat found;

	if (resource->kind != RESOURCE_FILE_SYSTEM)
		return true;
	if (name[0] != '/')
		return !device_name_is_tag(name) && !package_mount_is_in_memory(resource);
	return name[1] == '/' || (stat(name, &found) == 0 && !S_ISBLK(found.st_mode));
}

static int paths_check(const struct resource *resource, struct err *err)
{
	const char *name = source_name(resource), *directory = package_mount_point(resource);
	struct err ignored;
	int is_foreign = 0;

	if (mounts_by_path(resource)) {
		const int fd = trust_folder_open(directory, 0, &is_foreign, &ignored);

		if (fd >= 0)
			close(fd);
	}
	if (is_foreign)
		return err_set(err, RC_CONFIG,
			       "mount it below directories of root, such as /srv, and put a link "
			       "in its old place",
			       "%.200s: lies below a folder of another user, or one like /tmp, so "
			       "that user could redirect the mount",
			       directory);
	if (name && source_is_path(name) && trust_mount_check(name, err))
		return err->rc;
	return trust_mount_check(directory, err);
}

/* The rules for a package's file compare paths as they are written. `point` has no links. */
static int hiding_check(const struct keeper *keeper, const char *point, struct err *err)
{
	static const char *const forbidden[] = { PACKAGE_FORBIDDEN_FOLDERS };
	char real[PATH_MAX];

	for (size_t i = 0; i < sizeof forbidden / sizeof *forbidden; i++)
		if (paths_overlap(realpath(forbidden[i], real) ? real : forbidden[i], point))
			return err_set(err, RC_UNSUPPORTED, "mount it elsewhere",
				       "%.200s: a mount there would hide files in %s", point,
				       forbidden[i]);
	if (keeper_log_resolve(keeper, real, err))
		return err->rc;
	if (path_is_below(real, point))
		return err_set(err, RC_UNSUPPORTED, "change script_log_file",
			       "%.200s: the package's log would lie inside, and keep it from being "
			       "unmounted",
			       point);
	if (mounted_below(point))
		return err_set(err, RC_UNSUPPORTED,
			       "see findmnt; mount the outer one first, by a dependency",
			       "%.200s: a mount there would hide another that lies inside", point);
	return 0;
}

struct mount_point {
	int fd;
	char handle[48]; /* a path for the descriptor, which also works in a child */
	int is_foreign;	 /* another user owns a directory on the way */
};

/* Open the mount point, and make it if it is missing. Its real path goes into the record. */
static int point_open(const struct resource *resource, struct mount_point *point,
		      struct mount_record *record, struct err *err)
{
	const char *directory = package_mount_point(resource);

	point->fd = trust_folder_open(directory, 0755, &point->is_foreign, err);
	if (point->fd < 0)
		return err->rc;
	snprintf(point->handle, sizeof point->handle, "/proc/%d/fd/%d", (int)getpid(), point->fd);
	if (readlink(point->handle, record->point, sizeof record->point - 1) > 0)
		return 0;
	err_set(err, RC_CONFIG, "check that path", "%s: %s", directory, strerror(errno));
	close(point->fd);
	return err->rc;
}

/* Such files may be what a program has written while the disk was on another node. */
static void hidden_files_report(const struct mount_point *point, const char *path)
{
	char pattern[sizeof point->handle + 2];
	glob_t entries = {};

	snprintf(pattern, sizeof pattern, "%s/*", point->handle);
	if (glob(pattern, GLOB_NOSORT, nullptr, &entries) == 0)
		keeper_say("%s: is not empty, and the mount hides its files", path);
	globfree(&entries);
}

/* ---- validate ---- */

int file_system_validate(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	const char *name = source_name(resource);

	if (!package_mount_point(resource) || !name)
		return 0;
	if (paths_check(resource, err) || storage_owner_check(keeper, name, err) ||
	    source_name_check(keeper, name, err))
		return err->rc;
	return source_options_check(keeper, name, package_mount_options(resource), err);
}

static int validate(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	char source[PATH_MAX];
	struct stat found;

	if (stat(resource->fs.directory, &found) == 0 && !S_ISDIR(found.st_mode))
		return err_set(err, RC_CONFIG, "check fs_directory", "%s: is no directory",
			       resource->fs.directory);
	if (file_system_validate(keeper, resource, err) || mount_secret_validate(resource, err))
		return err->rc;
	/* An earlier resource or a dependency may provide the source. */
	if (resource != keeper->package->resources || keeper->package->dependencies_count)
		return 0;
	if (source_resolve(keeper, resource->name, source, err))
		return err->rc;
	return copies_name_check(keeper, resource->name, source, err);
}

/* ---- the proof that a takeover needs ---- */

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

/* S5: the mount may have moved to another device since the start. */
unsigned file_system_needs_now(const struct keeper *keeper, const struct resource *resource)
{
	struct mount_record record;

	if (!package_mount_point(resource) || !mount_record_read(keeper, resource, &record) ||
	    !record.device[0] || device_is_gone(record.device, record.sequence))
		return 0;
	return storage_number_is_guarded(keeper, record.device) ? 0 : PROVEN_PROCESSES;
}

uint64_t file_system_writes(const struct keeper *keeper, const struct resource *resource)
{
	struct mount_record record;

	if (!mount_record_read(keeper, resource, &record) || !record.device[0])
		return 0;
	return device_writes(record.device);
}

/* ---- monitor ---- */

/* The record of a resource, and what is on its mount point now. */
struct observation {
	struct mount_record record;
	struct mounted mounts[MOUNTED_MAX]; /* the topmost is last */
	size_t count;
};

/* True if a start would mount this very device now. */
static bool name_leads_to(const struct keeper *keeper, const char *name,
			  const struct mounted *mount, char source[PATH_MAX])
{
	char number[DEVICE_NUMBER_BYTES];
	struct err ignored;

	return source_resolve(keeper, name, source, &ignored) == 0 &&
	       device_number(source, number, &ignored) == 0 && mounted_is_of(mount, number) &&
	       source_identity_check(keeper, name, source, &ignored) == 0;
}

static bool former_device_is_free(const struct mount_record *record)
{
	struct err ignored;

	return record->has_moved || device_is_gone(record->device, record->sequence) ||
	       (storage_node_is(record->node, record->device) &&
		device_may_be_used(record->node, &ignored) == 0);
}

/* Let the record learn the mount after a start, and follow it to another device number. That
 * happens when the admin activates a volume again in maintenance, and with `btrfs replace`. */
static int record_update(const struct keeper *keeper, const struct resource *resource,
			 struct mount_record *record, const struct mounted *top, struct err *err)
{
	const char *name = source_name(resource);
	char source[PATH_MAX];

	if (mount_record_matches(record, top)) {
		if (record->mount.origin && !record->has_moved &&
		    record->incarnation == btrfs_incarnation(record->btrfs))
			return 0;
		if (record->has_moved && !name_leads_to(keeper, name, top, source))
			keeper_say("%s: its btrfs has moved to device %s; see that %s leads there "
				   "on each node, or no start will find it",
				   record->point, record->device, name);
	} else if (!record->device[0] || !record->mount.origin || !former_device_is_free(record) ||
		   !name_leads_to(keeper, name, top, source) ||
		   !mount_record_set_device(record, source)) {
		return 0;
	}
	mount_record_set_mount(record, top);
	caches_note(keeper, record->node, record->unguarded);
	return mount_record_write(keeper, resource, record, err);
}

/* Fails only if the record cannot be saved. Without a record, its point is "". */
static int observe(const struct keeper *keeper, const struct resource *resource,
		   struct observation *seen, struct err *err)
{
	seen->count = 0;
	if (mount_record_read(keeper, resource, &seen->record))
		seen->count = mounted_at(seen->record.point, seen->mounts);
	if (!seen->count)
		return 0;
	return record_update(keeper, resource, &seen->record, &seen->mounts[seen->count - 1], err);
}

/* S12: the path must lead to the package's mount, or its programs write somewhere else. */
static int path_check(const struct observation *seen, struct err *err)
{
	const char *point = seen->record.point;
	const struct mounted *visible = mounted_visible(point, seen->mounts, seen->count);

	if (visible && mount_record_matches(&seen->record, visible))
		return 0;
	return err_set(err, RC_STATE, "see findmnt, save what was written there, and unmount it",
		       "%.200s: %s", point,
		       visible ? "something else is mounted there"
			       : "is hidden by a mount on a directory above it");
}

static int check(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	const char *directory = resource->fs.directory;
	struct observation seen;
	struct stat found;

	if (observe(keeper, resource, &seen, err))
		return err->rc;
	if (!seen.count)
		return err_set(err, RC_STATE, nullptr, "%s: is not mounted", directory);
	if (path_check(&seen, err))
		return err->rc;
	if (stat(seen.record.point, &found))
		return err_set(err, RC_STATE, "see dmesg", "%s: %s", directory, strerror(errno));
	if (!seen.mounts[seen.count - 1].is_writable &&
	    !options_are_read_only(resource->fs.mount_options))
		return err_set(
			err, RC_STATE,
			"see dmesg; if it is meant to be read-only, give fs_mount_opt \"-o ro\"",
			"%s: is read-only, or has failed", directory);
	/* The kernel's caches answer all of the above, even if the disk hangs. */
	if (storage_node_is(seen.record.node, seen.record.device))
		return device_answers(seen.record.node, err);
	return 0;
}

/* Whether the file system is mounted at all, and healthy, is for the agent's monitor to say. */
int file_system_agent_check(const struct keeper *keeper, const struct resource *resource,
			    struct err *err)
{
	struct observation seen;

	if (!package_mount_point(resource))
		return 0;
	if (observe(keeper, resource, &seen, err))
		return err->rc;
	return seen.count ? path_check(&seen, err) : 0;
}

/* ---- start ---- */

/* Everything before fsck: check the mount point and the source, drop this node's cache of the
 * devices, and save the record. */
static int mount_prepare(const struct keeper *keeper, const struct resource *resource,
			 const char *source, const struct mount_point *point,
			 struct mount_record *record, struct err *err)
{
	const char *name = source_name(resource);
	struct mounted mounts[MOUNTED_MAX];

	if (mounted_at(record->point, mounts))
		return err_set(err, RC_BUSY, "unmount it, and take it out of /etc/fstab",
			       "%s: something is mounted there already",
			       package_mount_point(resource));
	if (hiding_check(keeper, record->point, err) || source_name_check(keeper, name, err) ||
	    source_identity_check(keeper, name, source, err) ||
	    source_options_check(keeper, source, package_mount_options(resource), err))
		return err->rc;
	/* S12: the first check of the identity may have read an old cache. */
	if (mount_record_set_device(record, source) &&
	    (caches_take(keeper, name, source, record->unguarded, err) ||
	     source_identity_check(keeper, name, source, err)))
		return err->rc;
	if (point->is_foreign && !record->device[0] && !package_mount_is_in_memory(resource))
		return err_set(err, RC_CONFIG, "check fs_name", "%.200s: is no block device",
			       source);
	if (!options_bind(package_mount_options(resource)))
		hidden_files_report(point, record->point);
	return mount_record_write(keeper, resource, record, err);
}

static int start(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct mount_record record = {};
	struct mount_point point;
	char source[PATH_MAX];
	int rc;

	source_await(resource->name, (int64_t)keeper->package->mount_retries * MOUNT_AGAIN_MS);
	if (paths_check(resource, err) || source_resolve(keeper, resource->name, source, err) ||
	    point_open(resource, &point, &record, err))
		return err->rc;
	rc = mount_prepare(keeper, resource, source, &point, &record, err);
	if (!rc && record.device[0] && !device_is_read_only(record.device))
		rc = fsck_run(resource, source, err);
	if (!rc)
		rc = mount_run(keeper, resource, source, point.is_foreign ? point.handle : nullptr,
			       err);
	close(point.fd);
	return rc ? rc : check(keeper, resource, err);
}

/* The agent skips fsck for these types. In a package with many instances another node may have
 * the file system mounted, so nothing is replayed there. */
static bool agent_runs_fsck(const struct keeper *keeper, const struct resource *resource)
{
	static const char skipped[] = "ext3 ext4 ext4dev xfs jfs vfat fat reiserfs reiser4 nss "
				      "gfs2 ocfs2 lustre zfs cvfs none";
	const char *type = agent_value(resource, AGENT_FS_TYPE);
	const char *wish = agent_value(resource, AGENT_FSCK);

	if (keeper->package->type != PACKAGE_FAILOVER || (wish && strcmp(wish, "no") == 0))
		return false;
	return (wish && strcmp(wish, "force") == 0) || !type || !options_have(skipped, type);
}

int file_system_agent_take(const struct keeper *keeper, const struct resource *resource,
			   struct err *err)
{
	const char *name = source_name(resource);
	char source[PATH_MAX], options[MOUNT_OPTIONS_BYTES];
	struct mount_record record = {};
	struct mount_point point;
	struct stat found;
	int rc;

	if (!package_mount_point(resource) || !name)
		return 0;
	source_await(name, resource->start_ms / 4);
	if (paths_check(resource, err) || source_resolve(keeper, name, source, err))
		return RC_UNSUPPORTED;
	/* The agent can also bind a file to a file. */
	if (source_is_path(source) && stat(source, &found) == 0 && !S_ISDIR(found.st_mode) &&
	    !S_ISBLK(found.st_mode) && options_bind(package_mount_options(resource)))
		return 0;
	if (point_open(resource, &point, &record, err))
		return RC_UNSUPPORTED;
	rc = mount_prepare(keeper, resource, source, &point, &record, err);
	close(point.fd);
	if (rc)
		return RC_UNSUPPORTED;
	if (record.device[0] && !device_is_read_only(record.device) &&
	    agent_runs_fsck(keeper, resource) && journal_replay(source, err))
		return err->rc;
	if (mount_secret_hide(keeper, resource, options, err))
		return err->rc;
	if (options[0])
		setenv("OCF_RESKEY_options", options, 1);
	/* S12: the agent must mount the device that was checked. */
	if (!device_name_is_tag(name))
		setenv("OCF_RESKEY_device", source, 1);
	return 0;
}

/* ---- stop ---- */

static int mounts_free(const struct keeper *keeper, const struct mount_record *record,
		       const struct mounted *mount, struct err *err)
{
	struct free_target target = { .number = mount->number,
				      .point = record->point,
				      .origin = mount->origin };

	return storage_free(keeper, &target, 1, err);
}

static int disk_free(const struct keeper *keeper, const struct mount_record *record,
		     bool spares_claimers, struct err *err)
{
	struct free_target target = { .number = record->device,
				      .point = record->point,
				      .spares_claimers = spares_claimers };

	if (!record->device[0] || mount_record_device_is_reused(record))
		return 0;
	if (storage_node_is(record->node, record->device))
		target.node = record->node;
	return storage_free(keeper, &target, 1, err);
}

/* A bind mount gets another origin when its source is renamed, but keeps its id. */
static bool is_own(const struct mount_record *record, const struct mounted *mount)
{
	return mount_record_matches(record, mount) ||
	       (!record->device[0] && mount->id == record->mount.id &&
		strcmp(mount->number, record->mount.number) == 0);
}

/* End the mounts that the mount table does not attribute to the record's device. */
static int deviceless_mounts_free(const struct keeper *keeper, const struct observation *seen,
				  struct err *err)
{
	const struct mount_record *record = &seen->record;
	bool is_recorded_there = false;

	for (size_t i = seen->count; i--;) {
		const struct mounted *mount = &seen->mounts[i];

		is_recorded_there |= strcmp(mount->number, record->mount.number) == 0;
		if (is_own(record, mount) &&
		    !(record->device[0] && mounted_is_of(mount, record->device)) &&
		    mounts_free(keeper, record, mount, err))
			return err->rc;
	}
	/* S11: after an unmount by hand, other mount namespaces may still have copies. */
	if (!is_recorded_there && record->mount.origin &&
	    (!record->device[0] || record->mount.is_fuse))
		return mounts_free(keeper, record, &record->mount, err);
	return 0;
}

/* A daemon of FUSE may write back its cache only after the unmount, so it must not be killed. It
 * runs in the resource's control group. The keeper ends this wait at the deadline. */
static void fuse_daemon_await(const struct keeper *keeper, const struct resource *resource)
{
	char group[GROUP_NAME_BYTES];

	group_derive(keeper->group, item_of(keeper, resource), 1, group);
	if (!group_looks_empty(group))
		keeper_say("%s: waits for the end of its FUSE daemon",
			   package_mount_point(resource));
	program_await_end(group, 0, MONO_NEVER);
}

/* umount(8) runs only for the sake of fs_umount_opt, such as -f for an NFS server that is down.
 * S11: without a device, the mount must stay until device_free() has found the containers that use
 * it. So it is held open meanwhile. */
static void umount_options_apply(const struct resource *resource, const struct observation *seen)
{
	const struct mount_record *record = &seen->record;
	struct err ignored;
	int held;

	if (resource->kind != RESOURCE_FILE_SYSTEM || !resource->fs.umount_options ||
	    !resource->fs.umount_options[0] || !seen->count ||
	    !is_own(record, &seen->mounts[seen->count - 1]) ||
	    file_system_is_exposed(record->point))
		return;
	held = record->device[0] ? -1 : open(record->point, O_PATH | O_CLOEXEC);
	umount_run(resource, record->point, &ignored);
	if (held >= 0)
		close(held);
}

int file_system_stop(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct observation seen;
	const struct mount_record *record = &seen.record;
	struct err ignored;

	if (!package_mount_point(resource))
		return 0;
	observe(keeper, resource, &seen, &ignored);
	if (!record->point[0])
		return 0;
	mount_secret_forget(keeper, resource);
	if (dependants_end(keeper, err))
		return err->rc;
	umount_options_apply(resource, &seen);
	if (deviceless_mounts_free(keeper, &seen, err))
		return err->rc;
	if (record->mount.is_fuse) {
		if (strcmp(record->mount.number, record->device) == 0 &&
		    disk_free(keeper, record, true, err))
			return err->rc;
		fuse_daemon_await(keeper, resource);
	}
	if (disk_free(keeper, record, false, err))
		return err->rc;
	/* The stop of a volume group ends whoever has a volume open, and the last close flushes. */
	if (!volumes_of(keeper, source_name(resource)) &&
	    caches_flush(keeper, record->unguarded, err))
		return err->rc;
	if (mounted_at(record->point, seen.mounts))
		keeper_say("%s: what is there is not the package's, and stays mounted; unmount it "
			   "before the next start here",
			   record->point);
	storage_unmark(keeper, resource);
	return 0;
}

const struct resource_driver file_system_driver = {
	.needs = needs,
	.needs_now = file_system_needs_now,
	.validate = validate,
	.start = start,
	.check = check,
	.stop = file_system_stop,
};
