/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounted.c - reads mount tables with libmount; see mounted.h.
 */
#include "host/mounted.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libmount.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/path.h"
#include "host/btrfs.h"
#include "host/clock.h"
#include "host/file_users.h"

#define OWN_TABLE "/proc/self/mountinfo"

struct libmnt_table *mounted_table_read(const char *path)
{
	struct libmnt_table *table = mnt_new_table();

	if (table && mnt_table_parse_file(table, path) == 0)
		return table;
	mnt_unref_table(table);
	return nullptr;
}

struct libmnt_fs *mounted_next(struct libmnt_table *table, struct libmnt_fs *previous)
{
	struct libmnt_iter *position = mnt_new_iter(MNT_ITER_FORWARD);
	struct libmnt_fs *next = nullptr;

	if (!position)
		abort();
	/* The iterator then yields `previous` first. */
	if (previous && mnt_table_set_iter(table, position, previous) == 0)
		mnt_table_next_fs(table, position, &next);
	if (mnt_table_next_fs(table, position, &next))
		next = nullptr;
	mnt_free_iter(position);
	return next;
}

static uint64_t sum_add(uint64_t sum, const char *text, size_t length)
{
	return 31 * sum + crc32c(text, length);
}

static uint64_t sum_add_text(uint64_t sum, const char *text)
{
	return text ? sum_add(sum, text, strlen(text)) : sum;
}

/* A number with major 0 is made up for each mount, and is reused. Then the type and the source
 * tell more, and for an overlay the layers. The source of a btrfs is any of its devices. */
static uint64_t origin_of(struct libmnt_fs *fs, const char *type, const char *number)
{
	static const char *const layers[] = { "lowerdir", "upperdir" };
	uint64_t sum = sum_add_text(1, mnt_fs_get_root(fs));

	if (major(mnt_fs_get_devno(fs)) != 0)
		return sum_add_text(sum, number);
	sum = sum_add_text(sum, type);
	if (strcmp(type, "btrfs") != 0)
		sum = sum_add_text(sum, mnt_fs_get_source(fs));
	for (size_t i = 0; i < sizeof layers / sizeof *layers; i++) {
		char *value;
		size_t length;

		if (mnt_fs_get_option(fs, layers[i], &value, &length) == 0)
			sum = sum_add(sum, value, length);
	}
	return sum;
}

static bool has_option(struct libmnt_fs *fs, const char *name)
{
	return mnt_fs_get_option(fs, name, nullptr, nullptr) == 0;
}

struct mounted mounted_describe(struct libmnt_fs *fs)
{
	const char *type = mnt_fs_get_fstype(fs), *source = mnt_fs_get_srcpath(fs);
	struct mounted mounted = { .id = (uint64_t)mnt_fs_get_id(fs) };
	struct err ignored;

	device_number_print(mnt_fs_get_devno(fs), mounted.number);
	mounted.origin = origin_of(fs, type, mounted.number);
	mounted.is_fuse = fnmatch("fuse*", type, 0) == 0;
	/* Newer kernels leave "rw" on an ext4 that has failed, and add a word. */
	mounted.is_writable = !has_option(fs, "ro") && !has_option(fs, "emergency_ro") &&
			      !has_option(fs, "shutdown");
	/* The source of other types is not trusted: any user can mount some, with any source. */
	if (strcmp(type, "btrfs") == 0 && source && device_number(source, mounted.btrfs, &ignored))
		mounted.btrfs[0] = '\0';
	return mounted;
}

bool mounted_is_of(const struct mounted *mounted, const char *number)
{
	return strcmp(mounted->number, number) == 0 ||
	       (mounted->btrfs[0] && btrfs_is_same(mounted->btrfs, number));
}

static struct libmnt_table *own_table_await(void)
{
	constexpr int AGAIN_MS = 20;
	struct libmnt_table *table;

	while (!(table = mounted_table_read(OWN_TABLE)))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	return table;
}

size_t mounted_at(const char *point, struct mounted stack[MOUNTED_MAX])
{
	struct libmnt_table *table = own_table_await();
	size_t count = 0;

	MOUNTED_FOR_EACH (fs, table) {
		if (strcmp(mnt_fs_get_target(fs), point) != 0)
			continue;
		count += count < MOUNTED_MAX;
		stack[count - 1] = mounted_describe(fs);
	}
	mnt_unref_table(table);
	return count;
}

/* True if the path leads elsewhere than to the mount with this id. */
static bool is_hidden(uint64_t id, const char *point)
{
	struct file_place found;

	if (!file_place_read(AT_FDCWD, point, 0, &found))
		return errno == ENOENT || errno == ENOTDIR;
	return (uint64_t)found.mount_id != id;
}

const struct mounted *mounted_visible(const char *point, const struct mounted *stack, size_t count)
{
	while (count--)
		if (!is_hidden(stack[count].id, point))
			return &stack[count];
	return nullptr;
}

bool mounted_below(const char *point)
{
	struct libmnt_table *table = own_table_await();
	bool is_found = false;

	MOUNTED_FOR_EACH (fs, table)
		is_found |= path_is_below(mnt_fs_get_target(fs), point) &&
			    !is_hidden((uint64_t)mnt_fs_get_id(fs), mnt_fs_get_target(fs));
	mnt_unref_table(table);
	return is_found;
}

bool mounted_find(const char *number, char *point, size_t size)
{
	struct libmnt_table *table = mounted_table_read(OWN_TABLE);
	bool is_found = false;

	MOUNTED_FOR_EACH (fs, table) {
		const struct mounted mounted = mounted_describe(fs);

		is_found = mounted_is_of(&mounted, number);
		if (is_found) {
			snprintf(point, size, "%s", mnt_fs_get_target(fs));
			break;
		}
	}
	mnt_unref_table(table);
	return is_found;
}

bool mounted_thaw(int directory)
{
	const int fd = openat(directory, ".", O_RDONLY | O_CLOEXEC);
	const bool was_frozen = fd >= 0 && ioctl(fd, FITHAW, 0) == 0;

	if (fd >= 0)
		close(fd);
	return was_frozen;
}
