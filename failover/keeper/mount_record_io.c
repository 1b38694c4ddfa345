/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_record_io.c - the saved state of a file system resource; see mount_record_io.h.
 */
#include "failover/keeper/mount_record_io.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "failover/keeper/storage.h"

constexpr size_t TEXT_BYTES = 4 * PATH_MAX;

/* The text has a line for each field. The mount point is last, for it may contain newlines. */
int mount_record_write(const struct keeper *keeper, const struct resource *resource,
		       const struct mount_record *record, struct err *err)
{
	char text[TEXT_BYTES];

	snprintf(text, sizeof text,
		 "%s\n%s\n%" PRIu64 "\n%s\n"
		 "%s\n%" PRIu64 "\n%" PRIu64 "\n%d\n"
		 "%s\n%" PRIu64 "\n%s",
		 record->device, record->node, record->sequence, record->unguarded,
		 record->mount.number, record->mount.id, record->mount.origin,
		 record->mount.is_fuse, record->btrfs, record->incarnation, record->point);
	return storage_mark(keeper, resource, text, err);
}

static void text_take(char **rest, char *field, size_t size)
{
	const char *line = strsep(rest, "\n");

	snprintf(field, size, "%s", line ? line : "");
}

static uint64_t number_take(char **rest)
{
	const char *line = strsep(rest, "\n");

	return line ? strtoull(line, nullptr, 10) : 0;
}

bool mount_record_read(const struct keeper *keeper, const struct resource *resource,
		       struct mount_record *record)
{
	char text[TEXT_BYTES], *rest = text, successor[DEVICE_NUMBER_BYTES];

	*record = (struct mount_record){};
	if (!storage_marked(keeper, resource, text, sizeof text))
		return false;
	text_take(&rest, record->device, sizeof record->device);
	text_take(&rest, record->node, sizeof record->node);
	record->sequence = number_take(&rest);
	text_take(&rest, record->unguarded, sizeof record->unguarded);
	text_take(&rest, record->mount.number, sizeof record->mount.number);
	record->mount.id = number_take(&rest);
	record->mount.origin = number_take(&rest);
	record->mount.is_fuse = number_take(&rest) != 0;
	text_take(&rest, record->btrfs, sizeof record->btrfs);
	record->incarnation = number_take(&rest);
	if (!rest)
		return false;
	snprintf(record->point, sizeof record->point, "%s", rest);

	/* S11: after `btrfs replace` the saved device is free, and proves nothing. */
	if (record->device[0] && btrfs_has_left(record->btrfs, record->device, successor)) {
		memcpy(record->device, successor, sizeof successor);
		record->sequence = device_sequence(successor);
		if (device_node(successor, record->node))
			record->node[0] = '\0';
		record->has_moved = true;
	}
	return true;
}

bool mount_record_set_device(struct mount_record *record, const char *node)
{
	struct err ignored;

	if (device_number(node, record->device, &ignored))
		return false;
	snprintf(record->node, sizeof record->node, "%s", node);
	record->sequence = device_sequence(record->device);
	record->has_moved = false;
	return true;
}

void mount_record_set_mount(struct mount_record *record, const struct mounted *mount)
{
	record->mount = *mount;
	btrfs_find(record->device[0] ? record->device : mount->btrfs, record->btrfs);
	record->incarnation = btrfs_incarnation(record->btrfs);
}

bool mount_record_device_is_reused(const struct mount_record *record)
{
	const uint64_t sequence = record->sequence ? device_sequence(record->device) : 0;

	return sequence && sequence != record->sequence;
}

/* S12: an agent may have followed a name to another disk than the one that was checked. The table
 * shows no disk for FUSE, and a read-only mount may go through a loop device. */
static bool is_other_disk(const struct mount_record *record, const struct mounted *mount)
{
	const bool shows_disk = mount->btrfs[0] || strncmp(mount->number, "0:", 2) != 0;

	return record->device[0] && shows_disk && mount->is_writable &&
	       !mounted_is_of(mount, record->device);
}

/* S12: the origin does not tell one btrfs from another, and a clone has the same UUID. */
static bool is_same_btrfs(const struct mount_record *record, const struct mounted *mount)
{
	char id[BTRFS_ID_BYTES];

	if (record->incarnation == btrfs_incarnation(record->btrfs))
		return strcmp(mount->number, record->mount.number) == 0;
	if (record->device[0])
		return !record->has_moved && mounted_is_of(mount, record->device);
	btrfs_find(mount->btrfs, id);
	return strcmp(id, record->btrfs) == 0;
}

bool mount_record_matches(const struct mount_record *record, const struct mounted *mount)
{
	if (!record->mount.origin)
		return !is_other_disk(record, mount);
	return mount->origin == record->mount.origin && !mount_record_device_is_reused(record) &&
	       (!record->btrfs[0] || is_same_btrfs(record, mount));
}
