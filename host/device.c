/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device.c - block devices that nodes use in turn; see device.h.
 */
#include "host/device.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/device_pages.h"
#include "host/disk_identity.h"
#include "host/file.h"

void device_number_print(dev_t device, char number[DEVICE_NUMBER_BYTES])
{
	snprintf(number, DEVICE_NUMBER_BYTES, "%u:%u", major(device), minor(device));
}

int device_number(const char *path, char number[DEVICE_NUMBER_BYTES], struct err *err)
{
	struct stat found;
	int error = stat(path, &found) ? errno : 0;

	if (error || !S_ISBLK(found.st_mode))
		return err_set(err, RC_CONFIG, "name it as /dev/disk/by-id has it", "%s: %s", path,
			       error ? strerror(error) : "is no block device");
	device_number_print(found.st_rdev, number);
	return 0;
}

int device_of_generic(const char *path, char node[DEVICE_NODE_BYTES])
{
	char pattern[96], number[DEVICE_NUMBER_BYTES];
	struct stat found;
	glob_t blocks;

	if (stat(path, &found) != 0 || !S_ISCHR(found.st_mode))
		return -1;
	device_number_print(found.st_rdev, number);
	snprintf(pattern, sizeof pattern, "/sys/dev/char/%s/device/block/*", number);
	if (glob(pattern, 0, NULL, &blocks) != 0)
		return -1;
	snprintf(node, DEVICE_NODE_BYTES, "/dev%s", strrchr(blocks.gl_pathv[0], '/'));
	globfree(&blocks);
	return 0;
}

static int limit_clear(const char *file)
{
	char text[32];
	int fd, is_done;

	if (file_read(file, text, sizeof text) > 0 && strcmp(text, "0\n") == 0)
		return 0;
	fd = open(file, O_WRONLY | O_CLOEXEC);
	is_done = fd >= 0 && write(fd, "0\n", 2) == 2;
	if (fd >= 0)
		close(fd);
	return is_done ? 0 : -1;
}

char *device_scsi_folder(const struct stat *node)
{
	char link[64], number[DEVICE_NUMBER_BYTES], *folder;

	device_number_print(node->st_rdev, number);
	snprintf(link, sizeof link, "/sys/dev/%s/%s/device",
		 S_ISBLK(node->st_mode) ? "block" : "char", number);
	folder = realpath(link, NULL) ?: strdup(link);
	if (!folder)
		abort();
	return folder;
}

int device_write_same_stop(const char *path, struct err *err)
{
	char pattern[PATH_MAX + 64], *folder;
	struct stat found;
	glob_t limits;
	int rc = 0;

	if (stat(path, &found) != 0)
		return err_set(err, RC_UNREACHABLE, NULL, "%s: %s", path, strerror(errno));
	folder = device_scsi_folder(&found);
	snprintf(pattern, sizeof pattern, "%s/scsi_disk/*/max_write_same_blocks", folder);
	free(folder);
	files_find_await(pattern, &limits);
	if (limits.gl_pathc > 0 && limit_clear(limits.gl_pathv[0]))
		rc = err_set(err, RC_CONFIG, "write 0 to its max_write_same_blocks in sysfs",
			     "%s: WRITE SAME cannot be turned off: %s", path, strerror(errno));
	globfree(&limits);
	return rc;
}

/* A file of the device's folder in sysfs, without its last newline. Returns whether it is there. */
static int attribute_read(const char *number, const char *name, char *text, size_t size)
{
	char path[96];
	size_t length;

	snprintf(path, sizeof path, "/sys/dev/block/%s/%s", number, name);
	if (file_read(path, text, size) <= 0)
		return 0;
	length = strlen(text);
	if (length && text[length - 1] == '\n')
		text[length - 1] = '\0';
	return 1;
}

int device_node(const char *number, char node[DEVICE_NODE_BYTES])
{
	char text[1024], found[DEVICE_NUMBER_BYTES];
	const char *name = attribute_read(number, "uevent", text, sizeof text)
				   ? strstr(text, "DEVNAME=")
				   : NULL;
	struct err ignored = { .rc = 0 };

	if (!name)
		return -1;
	name += strlen("DEVNAME=");
	snprintf(node, DEVICE_NODE_BYTES, "/dev/%.*s", (int)strcspn(name, "\n"), name);
	return device_number(node, found, &ignored) == 0 && strcmp(found, number) == 0 ? 0 : -1;
}

void device_identity(const char *number, char id[DISK_ID_BYTES])
{
	static const struct {
		const char *attribute, *kind;
	} sources[] = {
		{ "wwid", "wwid" },
		{ "device/wwid", "wwid" },
		{ "../wwid", "wwid" },
		{ "../device/wwid", "wwid" },
		{ "dm/uuid", "dm" },
		{ "loop/backing_file", "loop" },
		{ "device/serial", "serial" },
		{ "serial", "serial" },
	};
	char text[256], part[16], whole[280], *minor;
	const unsigned long major = strtoul(number, &minor, 10);

	for (size_t i = 0; i < sizeof sources / sizeof sources[0]; i++) {
		if (!attribute_read(number, sources[i].attribute, text, sizeof text) || !text[0])
			continue;
		text[strcspn(text, "\r\n")] = '\0';
		snprintf(whole, sizeof whole, "%s", text);
		if (attribute_read(number, "partition", part, sizeof part))
			snprintf(whole, sizeof whole, "%s part %s", text, part);
		if (disk_identity_of_text(sources[i].kind, whole, strlen(whole), id) == 0)
			return;
	}
	snprintf(id, DISK_ID_BYTES, "block.%lx:%lx", major, strtoul(minor + 1, NULL, 10));
}

int device_is_mapped(const char *number)
{
	char text[256];

	return attribute_read(number, "dm/name", text, sizeof text);
}

int device_is_mapped_partition(const char *number)
{
	char uuid[256];

	return attribute_read(number, "dm/uuid", uuid, sizeof uuid) &&
	       fnmatch("part+([0-9])-mpath-*", uuid, FNM_EXTMATCH) == 0;
}

/* Returns whether the device has holders, all of them are such partitions, and `test` gives 0 for each.
 * It is asked of all partitions. Its last error is in `err`. */
static int mapped_partitions_pass(const char *number,
				  int (*test)(const char *node, struct err *err), struct err *err)
{
	char pattern[64], part[DEVICE_NUMBER_BYTES], node[DEVICE_NODE_BYTES];
	glob_t holders = { 0 };
	int pass;

	snprintf(pattern, sizeof pattern, "/sys/dev/block/%s/holders/*/dev", number);
	pass = glob(pattern, GLOB_ERR, NULL, &holders) == 0;
	for (size_t i = 0; i < holders.gl_pathc; i++)
		pass &= attribute_read(number, strstr(holders.gl_pathv[i], "holders/"), part,
				       sizeof part) &&
			device_is_mapped_partition(part) && device_node(part, node) == 0 &&
			test(node, err) == 0;
	globfree(&holders);
	return pass;
}

uint64_t device_sequence(const char *number)
{
	char text[32];

	if (attribute_read(number, "diskseq", text, sizeof text) ||
	    attribute_read(number, "../diskseq", text, sizeof text))
		return strtoull(text, NULL, 10);
	return 0;
}

int device_is_read_only(const char *number)
{
	char text[4];

	return attribute_read(number, "ro", text, sizeof text) && text[0] == '1';
}

int device_is_gone(const char *number, uint64_t sequence)
{
	const uint64_t now = device_sequence(number);
	char path[64];

	snprintf(path, sizeof path, "/sys/dev/block/%s", number);
	if (access(path, F_OK) != 0)
		return errno == ENOENT && access("/sys/dev/block", F_OK) == 0;
	return sequence && now && now != sequence;
}

/* The fifth field: the kernel's Documentation/block/stat.rst. */
uint64_t device_writes(const char *number)
{
	char text[512], *rest = text;
	uint64_t field = 0;

	if (attribute_read(number, "stat", text, sizeof text))
		for (int i = 0; i < 7; i++)
			field = strtoull(rest, &rest, 10);
	return field;
}

int device_still_writes(struct device_flow *flow, const char *number)
{
	enum { QUIET_MS = 2000, WRITING_MS = 40000 };
	const uint64_t writes = device_writes(number);
	const mono_t now = clock_now();

	if (!flow->most.ns)
		flow->most = mono_add_ms(now, WRITING_MS);
	if (!flow->until.ns || writes != flow->writes)
		flow->until = mono_min(flow->most, mono_add_ms(now, QUIET_MS));
	flow->writes = writes;
	return mono_before(now, flow->until);
}

int device_is_part_of(dev_t part, const char *number)
{
	char own[DEVICE_NUMBER_BYTES], text[DEVICE_NUMBER_BYTES];

	device_number_print(part, own);
	if (device_is_mapped_partition(own)) {
		snprintf(text, sizeof text, "%s", number);
		return device_lies_on(own, &text, 1);
	}
	return strcmp(own, number) == 0 ||
	       (attribute_read(own, "partition", text, sizeof text) &&
		attribute_read(own, "../dev", text, sizeof text) && strcmp(text, number) == 0);
}

int device_has_byte(const char *number, dev_t disk, uint64_t offset)
{
	enum { SECTOR_BYTES = 512 }; /* in sysfs, whatever the disk has */
	char wanted[DEVICE_NUMBER_BYTES], own[DEVICE_NUMBER_BYTES], start[32], size[32];

	device_number_print(disk, wanted);
	return attribute_read(number, "start", start, sizeof start) &&
	       attribute_read(number, "size", size, sizeof size) &&
	       attribute_read(number, "../dev", own, sizeof own) && strcmp(own, wanted) == 0 &&
	       offset / SECTOR_BYTES - strtoull(start, NULL, 10) < strtoull(size, NULL, 10);
}

void device_parts_each(const char *number, device_found *found, void *context)
{
	char below[DEVICE_NUMBER_BYTES], pattern[64];
	glob_t slaves = { 0 };

	if (attribute_read(number, "partition", below, sizeof below)) {
		if (attribute_read(number, "../dev", below, sizeof below))
			found(below, context);
		return;
	}
	snprintf(pattern, sizeof pattern, "/sys/dev/block/%s/slaves/*/dev", number);
	glob(pattern, 0, NULL, &slaves);
	for (size_t i = 0; i < slaves.gl_pathc; i++)
		found(attribute_read(number, strstr(slaves.gl_pathv[i], "slaves/"), below,
				     sizeof below)
			      ? below
			      : "",
		      context);
	globfree(&slaves);
}

struct descent {
	device_found *found;
	void *context;
};

static void descend(const char *number, void *context)
{
	const struct descent *descent = context;

	if (!number[0])
		return;
	descent->found(number, descent->context);
	device_parts_each(number, descend, context);
}

void device_stack_each(const char *number, device_found *found, void *context)
{
	descend(number, &(struct descent){ found, context });
}

struct tally {
	char (*disks)[DEVICE_NUMBER_BYTES];
	unsigned count, parts, parts_on;
};

static void part_tally(const char *number, void *context)
{
	struct tally *tally = context;

	tally->parts++;
	tally->parts_on += number[0] && device_lies_on(number, tally->disks, tally->count);
}

int device_lies_on(const char *number, char (*disks)[DEVICE_NUMBER_BYTES], unsigned count)
{
	struct tally tally = { .disks = disks, .count = count };

	for (unsigned i = 0; i < count; i++)
		if (strcmp(number, disks[i]) == 0)
			return 1;
	device_parts_each(number, part_tally, &tally);
	return tally.parts && tally.parts_on == tally.parts;
}

void devices_on_each(char (*disks)[DEVICE_NUMBER_BYTES], unsigned count,
		     void (*found)(const char *node, void *context), void *context)
{
	glob_t all = { 0 };

	glob("/sys/dev/block/*", 0, NULL, &all);
	for (size_t i = 0; i < all.gl_pathc; i++) {
		const char *number = strrchr(all.gl_pathv[i], '/') + 1;
		char node[DEVICE_NODE_BYTES];
		int is_other = 1;

		for (unsigned d = 0; d < count; d++)
			is_other &= strcmp(number, disks[d]) != 0;
		if (is_other && device_lies_on(number, disks, count) &&
		    device_node(number, node) == 0)
			found(node, context);
	}
	globfree(&all);
}

int device_is_below_another(const char *number)
{
	char pattern[80];
	glob_t found = { 0 };
	int is_below;

	snprintf(pattern, sizeof pattern, "/sys/dev/block/%s/{.,..}/holders/*", number);
	is_below = glob(pattern, GLOB_BRACE, NULL, &found) == 0;
	globfree(&found);
	return is_below;
}

int device_has_holder(const char *number)
{
	char pattern[80], holder[DEVICE_NUMBER_BYTES];
	const int head = snprintf(pattern, sizeof pattern, "/sys/dev/block/%s/", number);
	glob_t found = { 0 };
	int has_one = 0;

	snprintf(pattern + head, sizeof pattern - (size_t)head, "{.,*[0-9]}/holders/*/dev");
	glob(pattern, GLOB_BRACE, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		has_one |= attribute_read(number, found.gl_pathv[i] + head, holder,
					  sizeof holder) &&
			   (!device_is_mapped_partition(holder) || device_has_holder(holder));
	globfree(&found);
	return has_one;
}

static int node_is_free(const char *path, struct err *err)
{
	int fd = open(path, O_RDONLY | O_EXCL | O_CLOEXEC | O_NONBLOCK);

	if (fd >= 0) {
		close(fd);
		return 0;
	}
	if (errno == EBUSY)
		return err_set(err, RC_BUSY,
			       "unmount it, and stop volumes and arrays that have it, unless the "
			       "lock's holder runs here",
			       "%s: is in use on this node", path);
	if (errno == EPERM || errno == EACCES)
		return err_set(err, RC_PRIVILEGE,
			       "be root, and check what restricts access to devices",
			       "%s: may be in use on this node: %s", path, strerror(errno));
	if (errno == EMFILE || errno == ENFILE || errno == ENOMEM)
		return err_set(err, RC_INTERNAL, "check memory and the limit of open files",
			       "%s: may be in use on this node: %s", path, strerror(errno));
	return err_set(err, RC_UNREACHABLE, "check the device", "%s: %s", path, strerror(errno));
}

/* The device mapper claims a disk for its partitions, and then nobody else can. */
int device_is_free(const char *path, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES];
	struct err why, ignored;

	if (node_is_free(path, &why) == 0 ||
	    (why.rc == RC_BUSY && device_number(path, number, &ignored) == 0 &&
	     mapped_partitions_pass(number, node_is_free, &ignored)))
		return 0;
	*err = why;
	return err->rc;
}

int device_may_be_used(const char *path, struct err *err)
{
	struct err why;

	if (device_is_free(path, &why) == 0 || why.rc == RC_UNREACHABLE)
		return 0;
	*err = why;
	return err->rc;
}

static int node_flush(const char *path, struct err *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	/* BLKFLSBUF writes too, but does not tell of errors. */
	int error = fd < 0 || fsync(fd) || ioctl(fd, BLKFLSBUF, 0) ? errno : 0;

	if (fd >= 0)
		close(fd);
	if (error == EACCES || error == EPERM)
		return err_set(err, RC_PRIVILEGE, "run it as root",
			       "%s: cannot flush its buffers: %s", path, strerror(error));
	return error ? err_set(err, RC_UNREACHABLE, "check the device",
			       "%s: cannot flush its buffers: %s", path, strerror(error))
		     : 0;
}

/* fsync tells once of a write that failed long ago. */
static int node_refresh(const char *path, struct err *err)
{
	struct err old;

	return node_flush(path, &old) ? node_flush(path, err) : 0;
}

/* Each partition has a cache of its own. */
static int caches_each(const char *path, int (*flush)(const char *path, struct err *err),
		       struct err *err)
{
	char number[DEVICE_NUMBER_BYTES], pattern[64];
	glob_t found = { 0 };
	struct err mapped = { 0 };
	int rc = 0;

	if (device_number(path, number, err))
		return err->rc = RC_UNREACHABLE;
	mapped_partitions_pass(number, flush, &mapped);
	if (mapped.rc) {
		*err = mapped;
		return err->rc;
	}
	snprintf(pattern, sizeof pattern, "/sys/dev/block/%s/*/partition", number);
	glob(pattern, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc && rc == 0; i++) {
		char name[48], part[DEVICE_NUMBER_BYTES], node[DEVICE_NODE_BYTES];

		*strrchr(found.gl_pathv[i], '/') = '\0';
		snprintf(name, sizeof name, "%s/dev", strrchr(found.gl_pathv[i], '/') + 1);
		if (attribute_read(number, name, part, sizeof part) && device_node(part, node) == 0)
			rc = flush(node, err);
	}
	globfree(&found);
	return rc ? rc : flush(path, err);
}

int device_flush(const char *path, struct err *err)
{
	return caches_each(path, node_flush, err);
}

int device_refresh(const char *path, struct err *err)
{
	return caches_each(path, node_refresh, err);
}

/* It needs the device for itself, and another process may just be asking whether that is free. Returns 0 or errno. */
static int block_size_set(int fd, int bytes)
{
	enum { TRIES = 5, AGAIN_MS = 5 };

	for (int tries = 1; ioctl(fd, BLKBSZSET, &bytes); tries++) {
		if (errno != EBUSY || tries == TRIES)
			return errno;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return 0;
}

/* The kernel takes all pages away when the cache gets another block size. */
static int node_evict(const char *path, struct err *err)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	int block = 0, sector = 0, error;

	if (fd < 0 || ioctl(fd, BLKBSZGET, &block) || ioctl(fd, BLKSSZGET, &sector))
		error = errno;
	else
		error = block_size_set(fd, block > sector ? sector : 2 * sector)
				?: block_size_set(fd, block);
	if (fd >= 0)
		close(fd);
	if (!error)
		return 0;
	/* EINVAL: its sectors are as large as a block may be. EBUSY: kpartx has claimed it. */
	if (error == EINVAL || error == EBUSY)
		return device_pages_check(path, err);
	return err_set(err, RC_UNREACHABLE, "check the device", "%s: cannot empty its cache: %s",
		       path, strerror(error));
}

int device_evict(const char *path, struct err *err)
{
	return device_refresh(path, err) ?: caches_each(path, node_evict, err);
}

void device_head_forget(const char *path)
{
	enum { HEAD_BYTES = 4 << 20 };
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0)
		return;
	posix_fadvise(fd, 0, HEAD_BYTES, POSIX_FADV_DONTNEED);
	close(fd);
}

void devices_heads_forget(void)
{
	char node[DEVICE_NODE_BYTES];
	glob_t all = { 0 };

	glob("/sys/dev/block/*", 0, NULL, &all);
	for (size_t i = 0; i < all.gl_pathc; i++)
		if (device_node(strrchr(all.gl_pathv[i], '/') + 1, node) == 0)
			device_head_forget(node);
	globfree(&all);
}

int device_drain(const char *path, struct err *err)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	const int error = fd < 0 || ioctl(fd, BLKFLSBUF, 0) ? errno : 0;

	if (fd >= 0)
		close(fd);
	return error ? err_set(err, RC_UNREACHABLE, NULL, "%s: cannot empty its cache: %s", path,
			       strerror(error))
		     : 0;
}

enum device_death device_write_off(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct err ignored;

	if (fd < 0)
		return errno == ENXIO ? DEVICE_OFFLINE : DEVICE_IN_DOUBT;
	close(fd);
	if (device_is_free(path, &ignored) || device_answers(path, &ignored) == 0 ||
	    caches_each(path, device_drain, &ignored))
		return DEVICE_IN_DOUBT;
	return DEVICE_DEAD;
}

int device_answers(const char *path, struct err *err)
{
	alignas(4096) char block[4096];
	const int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	int rc = 0;

	/* EINVAL: its blocks are larger, which is no fault. */
	if ((fd < 0 || read(fd, block, sizeof block) < 0) && errno != EINVAL)
		rc = err_set(err, RC_UNREACHABLE, "check its paths, and see dmesg",
			     "%s: cannot be read: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return rc;
}

unsigned long device_errors(const char *path)
{
	char name[80], text[24];
	struct stat found;

	if (stat(path, &found) != 0 || !found.st_rdev)
		return 0;
	snprintf(name, sizeof name, "/sys/dev/%s/%u:%u/device/ioerr_cnt",
		 S_ISBLK(found.st_mode) ? "block" : "char", major(found.st_rdev),
		 minor(found.st_rdev));
	return file_read(name, text, sizeof text) > 0 ? strtoul(text, NULL, 16) : 0;
}
