/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_rescan.c - compares a disk with the kernel's idea of it; see device_rescan.h.
 *
 * Nothing is rescanned blindly. A rescan of a dead path hangs, one of a standby path may set its
 * size to 0, and a reread partition table takes udev's links away for a moment.
 * All sizes are in sectors of 512 bytes, as sysfs and libblkid have them.
 */
#include "host/device_rescan.h"

#include <blkid/blkid.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/blkpg.h>
#include <scsi/sg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/device.h"
#include "host/file.h"
#include "host/mapping.h"
#include "host/multipath.h"
#include "host/process.h"

constexpr int SECTOR_BYTES = 512;
constexpr int PARTITIONS_MAX = 256;
constexpr int COMMAND_MS = 30000;
constexpr int RESCAN_MS = 5000;
constexpr int TOOL_MS = 30000;

struct disk_view {
	char number[DEVICE_NUMBER_BYTES], node[DEVICE_NODE_BYTES], sysfs[64];
	int fd;
	int only; /* the partition that was named; 0: the whole disk */
	bool is_multipath;
	struct multipath map;
};

/* Indexed by the number of the partition. A size of 0: there is none. */
struct extent {
	uint64_t start, size;
};

/* ---- sysfs and tools ---- */

/* "" if it is not there. */
static const char *attribute_read(const char *directory, const char *name, char text[64])
{
	char path[320];

	snprintf(path, sizeof path, "%s/%s", directory, name);
	text[file_read(path, text, 64) > 0 ? strcspn(text, "\n") : 0] = '\0';
	return text;
}

static uint64_t number_read(const char *directory, const char *name)
{
	char text[64];

	return strtoull(attribute_read(directory, name, text), nullptr, 10);
}

/* Of a partition of the kernel or of kpartx. 0: the device is neither. */
static int partition_number(const char *directory)
{
	char text[64];

	if (device_is_mapped_partition(attribute_read(directory, "dev", text)))
		return (int)strtol(attribute_read(directory, "dm/uuid", text) + strlen("part"),
				   nullptr, 10);
	return (int)number_read(directory, "partition");
}

/* The caller looks at the effect, so the exit status does not matter. */
static void tool_run(const char *const *argv)
{
	const pid_t child = fork();

	if (child == 0) {
		dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO);
		closefrom(STDERR_FILENO + 1);
		setenv("PATH", "/usr/sbin:/usr/bin:/sbin:/bin", 1);
		execvp(argv[0], (char *const *)argv);
		_exit(127);
	}
	if (child > 0)
		process_child_wait(child, TOOL_MS);
}

/* ---- the size ---- */

/* READ CAPACITY (16) of SBC-3. A multipath map passes it to an active path. The first answers
 * after a change are unit attentions. Returns 0 if there is no answer, as from a disk of NVMe
 * or virtio, which tell the kernel of a new size by themselves. */
static uint64_t capacity_ask(int fd)
{
	constexpr int TRIES = 5;
	constexpr int CHECK_CONDITION = 2;
	struct {
		uint64_t last_block;
		uint32_t block_bytes, rest[5];
	} answer = {};
	unsigned char command[16] = { 0x9e, 0x10, [13] = sizeof answer };

	for (int tries = 0; tries < TRIES; tries++) {
		struct sg_io_hdr request = { .interface_id = 'S',
					     .dxfer_direction = SG_DXFER_FROM_DEV,
					     .cmd_len = sizeof command,
					     .cmdp = command,
					     .dxfer_len = sizeof answer,
					     .dxferp = &answer,
					     .timeout = COMMAND_MS };

		if (ioctl(fd, SG_IO, &request))
			break;
		if ((request.info & SG_INFO_OK_MASK) == SG_INFO_OK)
			return (be64toh(answer.last_block) + 1) *
			       (be32toh(answer.block_bytes) / SECTOR_BYTES);
		if (request.status != CHECK_CONDITION)
			break;
	}
	return 0;
}

/* In a child, for the write waits as long as the path hangs. */
static pid_t scsi_rescan_begin(const char *node)
{
	const pid_t child = fork();
	char path[128];

	if (child)
		return child;
	closefrom(STDIN_FILENO);
	snprintf(path, sizeof path, "/sys/class/block/%s/device/rescan", basename(node));
	_exit(write(open(path, O_WRONLY), "1", 1) != 1);
}

static uint64_t paths_size(const struct multipath *map)
{
	uint64_t largest = 0;

	for (unsigned i = 0; i < map->count; i++) {
		char directory[96];
		uint64_t size;

		snprintf(directory, sizeof directory, "/sys/class/block/%s",
			 basename(map->paths[i]));
		size = number_read(directory, "size");
		largest = size > largest ? size : largest;
	}
	return largest;
}

static int size_update(const struct disk_view *disk, struct err *err)
{
	const uint64_t size = capacity_ask(disk->fd) ?: paths_size(&disk->map);
	const unsigned count = disk->is_multipath ? disk->map.count : 1;
	const mono_t until = mono_add_ms(clock_now(), RESCAN_MS);
	pid_t children[MULTIPATH_PATHS_MAX];

	if (!size || size == number_read(disk->sysfs, "size"))
		return 0;
	for (unsigned i = 0; i < count; i++)
		children[i] = scsi_rescan_begin(disk->is_multipath ? disk->map.paths[i]
								   : disk->node);
	for (unsigned i = 0; i < count; i++)
		if (children[i] > 0)
			process_child_wait(children[i], (int)mono_left_ms(clock_now(), until));
	if (disk->is_multipath)
		tool_run(
			(const char *[]){ "multipathd", "resize", "map", disk->map.name, nullptr });
	if (size == number_read(disk->sysfs, "size"))
		return 0;
	return err_set(err, RC_STATE,
		       disk->is_multipath
			       ? "mend its paths, rescan them, and run multipathd resize map"
			       : "see dmesg, and write 1 to its device/rescan in sysfs",
		       "%s: has %llu MiB now, but this node keeps its old size", disk->node,
		       (unsigned long long)size / 2048);
}

/* ---- the partitions ---- */

static bool is_meant(const struct disk_view *disk, int partition)
{
	return partition > 0 && partition < PARTITIONS_MAX &&
	       (!disk->only || partition == disk->only);
}

/* `known` is what this node has. A partition of kpartx is a holder of its disk. */
static void known_read(const struct disk_view *disk, struct extent known[PARTITIONS_MAX])
{
	char pattern[96], number[64];
	glob_t all = {};

	memset(known, 0, PARTITIONS_MAX * sizeof *known);
	snprintf(pattern, sizeof pattern, "%s/%s", disk->sysfs,
		 disk->is_multipath ? "holders/*" : "*[0-9]");
	files_find_await(pattern, &all);
	for (size_t i = 0; i < all.gl_pathc; i++) {
		const char *directory = all.gl_pathv[i];
		const int n = partition_number(directory);

		if (!is_meant(disk, n))
			continue;
		known[n].size = number_read(directory, "size");
		known[n].start = disk->is_multipath
					 ? mapping_start(attribute_read(directory, "dev", number))
					 : number_read(directory, "start");
	}
	globfree(&all);
}

/* Returns false unless the disk has a table that libblkid and the kernel read alike.
 * The kernel shows only the head of an extended partition, so that stays as it is known. */
static bool table_read(const struct disk_view *disk, const struct extent known[PARTITIONS_MAX],
		       struct extent table[PARTITIONS_MAX])
{
	blkid_probe probe = blkid_new_probe();
	blkid_partlist list = nullptr;
	bool is_plain;

	posix_fadvise(disk->fd, 0, 0, POSIX_FADV_DONTNEED);
	if (probe && blkid_probe_set_device(probe, disk->fd, 0, 0) == 0)
		list = blkid_probe_get_partitions(probe);
	is_plain = list && blkid_partlist_numof_partitions(list) > 0;
	for (int i = 0; is_plain && i < blkid_partlist_numof_partitions(list); i++) {
		blkid_partition partition = blkid_partlist_get_partition(list, i);
		const char *type = blkid_parttable_get_type(blkid_partition_get_table(partition));
		const int n = blkid_partition_get_partno(partition);

		is_plain = strcmp(type, "gpt") == 0 || strcmp(type, "dos") == 0;
		if (!is_meant(disk, n))
			continue;
		table[n] = blkid_partition_is_extended(partition)
				   ? known[n]
				   : (struct extent){
					     (uint64_t)blkid_partition_get_start(partition),
					     (uint64_t)blkid_partition_get_size(partition)
				     };
	}
	blkid_free_probe(probe);
	return is_plain;
}

static void partition_change(int fd, int operation, int n, struct extent extent)
{
	struct blkpg_partition partition = { .start = (long long)extent.start * SECTOR_BYTES,
					     .length = (long long)extent.size * SECTOR_BYTES,
					     .pno = n };

	ioctl(fd, BLKPG,
	      &(struct blkpg_ioctl_arg){
		      .op = operation, .datalen = sizeof partition, .data = &partition });
}

/* One by one, for the kernel rereads a whole table only while no partition is open. */
static void kernel_partitions_update(int fd, const struct extent known[PARTITIONS_MAX],
				     const struct extent table[PARTITIONS_MAX])
{
	bool has_added = false;

	for (int n = 1; n < PARTITIONS_MAX; n++)
		if (known[n].size && known[n].start != table[n].start)
			partition_change(fd, BLKPG_DEL_PARTITION, n, known[n]);
	for (int n = 1; n < PARTITIONS_MAX; n++)
		if (known[n].start == table[n].start && known[n].size != table[n].size)
			partition_change(fd, BLKPG_RESIZE_PARTITION, n, table[n]);
	for (int n = 1; n < PARTITIONS_MAX; n++)
		if (table[n].size && known[n].start != table[n].start) {
			partition_change(fd, BLKPG_ADD_PARTITION, n, table[n]);
			has_added = true;
		}
	if (has_added)
		tool_run((const char *[]){ "udevadm", "settle", nullptr });
}

/* A partition that this node lacks may be a guest's, and nothing here can write to it. */
static int partitions_check(const struct disk_view *disk, const struct extent known[PARTITIONS_MAX],
			    const struct extent table[PARTITIONS_MAX], struct err *err)
{
	const char *next = disk->is_multipath ? "end its users, and run kpartx -u"
					      : "end its users, and run partx -u";
	int rc = 0;

	for (int n = 1; n < PARTITIONS_MAX; n++) {
		if (known[n].start && table[n].start && known[n].start != table[n].start)
			return err_set(
				err, RC_BUSY, next,
				"%s: partition %d has moved, but this node keeps the old one",
				disk->node, n);
		if (known[n].size && known[n].size != table[n].size)
			rc = err_set(
				err, RC_STATE, next,
				"%s: partition %d has changed, but this node keeps its old size",
				disk->node, n);
	}
	return rc;
}

static int partitions_update(const struct disk_view *disk, struct err *err)
{
	struct extent known[PARTITIONS_MAX], table[PARTITIONS_MAX] = {};

	/* A volume, or another device for which the kernel makes no partitions. */
	if (!disk->is_multipath && number_read(disk->sysfs, "ext_range") <= 1)
		return 0;
	known_read(disk, known);
	if (!table_read(disk, known, table) || memcmp(known, table, sizeof table) == 0)
		return 0;
	/* udev's rule runs kpartx, with this system's names, unless multipath.conf forbids it. */
	if (disk->is_multipath) {
		tool_run((const char *[]){ "udevadm", "trigger", "--action=change", disk->node,
					   nullptr });
		/* Also for the event of a new partition, which makes its name. */
		tool_run((const char *[]){ "udevadm", "settle", nullptr });
	} else {
		kernel_partitions_update(disk->fd, known, table);
	}
	known_read(disk, known);
	return partitions_check(disk, known, table, err);
}

/* ---- both ---- */

struct disk_search {
	char *number;
	unsigned depth;
};

/* device_stack_each() names a partition first, and then its disk. */
static void disk_note(const char *number, void *context)
{
	struct disk_search *search = context;

	if (search->depth++ == 1)
		snprintf(search->number, DEVICE_NUMBER_BYTES, "%s", number);
}

int device_rescan(const char *path, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES];
	struct disk_view disk = {};
	struct err ignored;
	int rc;

	if (device_number(path, number, &ignored))
		return 0;
	memcpy(disk.number, number, sizeof number);
	snprintf(disk.sysfs, sizeof disk.sysfs, "/sys/dev/block/%s", number);
	disk.only = partition_number(disk.sysfs);
	if (disk.only)
		device_stack_each(number, disk_note, &(struct disk_search){ disk.number, 0 });
	snprintf(disk.sysfs, sizeof disk.sysfs, "/sys/dev/block/%s", disk.number);
	/* A disk that cannot be opened fails whoever uses it next, with a better message. */
	if (device_node(disk.number, disk.node) ||
	    (disk.fd = open(disk.node, O_RDONLY | O_CLOEXEC | O_NONBLOCK)) < 0)
		return 0;
	disk.is_multipath = multipath_read(disk.node, &disk.map);
	rc = size_update(&disk, err);
	const int partitions_rc = partitions_update(&disk, err);

	if (partitions_rc)
		rc = partitions_rc;
	close(disk.fd);
	return rc;
}
