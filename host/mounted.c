/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounted.c - what is mounted on a folder; see mounted.h.
 */
#include "host/mounted.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/path.h"
#include "host/btrfs.h"
#include "host/clock.h"

void mounted_path_decode(char *text)
{
	char *to = text;

	for (; *text; text++) {
		if (text[0] == '\\' && text[1] && text[2] && text[3]) {
			const char digits[] = { text[1], text[2], text[3], '\0' };

			*to++ = (char)strtol(digits, NULL, 8);
			text += 3;
		} else {
			*to++ = *text;
		}
	}
	*to = '\0';
}

int mounted_btrfs_device(const char *rest, char number[DEVICE_NUMBER_BYTES])
{
	char path[256] = "";
	struct err ignored;

	/* No other type: any user can mount some, of any source. */
	return rest && sscanf(rest, " - btrfs %255s", path) == 1 && path[0] == '/' &&
	       device_number(path, number, &ignored) == 0;
}

int mounted_has_layer(const char *rest, const char *folder)
{
	char *options = strncmp(rest, " - overlay ", 11) == 0 ? strdup(strrchr(rest, ' ')) : NULL;
	int is_found = 0;

	for (char *next = options, *word; (word = strsep(&next, ",=:\n"));) {
		mounted_path_decode(word);
		is_found |= strcmp(word, folder) == 0 || path_is_below(word, folder);
	}
	free(options);
	return is_found;
}

/* Newer kernels leave "rw" on an ext4 that has failed, and add a word. */
static int options_allow_writes(char *options)
{
	for (const char *word; (word = strsep(&options, ", \n"));)
		if (strcmp(word, "ro") == 0 || strcmp(word, "emergency_ro") == 0 ||
		    strcmp(word, "shutdown") == 0)
			return 0;
	return 1;
}

static int type_is_anonymous(const char *rest)
{
	return fnmatch(" - @(overlay|tmpfs|ramfs|hugetlbfs|fuse)[ .]*", rest, FNM_EXTMATCH) == 0;
}

/* The folders of an overlay, in the kernel's order. */
static uint32_t layers_sum(const char *rest)
{
	char *options = strdup(strrchr(rest, ' '));
	uint32_t sum = 0;

	if (!options)
		abort();
	for (char *next = options, *option; (option = strsep(&next, ",\n"));) {
		if (fnmatch("@(lower|upper|data)dir*", strsep(&option, "="), FNM_EXTMATCH) != 0)
			continue;
		for (const char *name; (name = strsep(&option, ":/"));)
			if (*name)
				sum = 31 * sum + crc32c(name, strlen(name));
	}
	free(options);
	return sum;
}

/* A number with major 0 is made up for each mount, and is reused. Then the source tells more. That of a btrfs is any of
 * its devices, by any name. That of an overlay or of FUSE may be any word, so the upper half has the layers, or the type. */
uint64_t mounted_origin(const char *number, const char *root, const char *rest)
{
	char type[32] = "", source[1024] = "", text[2 * PATH_MAX];
	uint64_t upper = 0;

	if (sscanf(rest, " - %31s %1023s", type, source) != 2 || strcmp(type, "btrfs") == 0)
		source[0] = '\0';
	if (type_is_anonymous(rest))
		upper = strcmp(type, "overlay") == 0 ? layers_sum(rest)
						     : crc32c(type, strlen(type));
	snprintf(text, sizeof text, "%s %s", strncmp(number, "0:", 2) == 0 ? source : number, root);
	return upper << 32 | (crc32c(text, strlen(text)) ?: 1);
}

int mounted_origin_is(uint64_t found, uint64_t noted)
{
	return found == noted || (uint32_t)found == noted;
}

/* Does the path lead elsewhere than to the mount with this id? */
static int is_hidden(uint64_t id, const char *point)
{
	struct statx found;

	if (statx(AT_FDCWD, point, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, STATX_MNT_ID, &found))
		return errno == ENOENT || errno == ENOTDIR;
	return found.stx_mask & STATX_MNT_ID && found.stx_mnt_id != id;
}

const char *mounted_row_next(FILE *file, struct mounted_row *row)
{
	while (file && getline(&row->line, &row->room, file) > 0) {
		row->options = row->line;
		row->rest = strstr(row->line, " - ");
		for (size_t i = 0; i < 5; i++)
			row->words[i] = strsep(&row->options, " ");
		if (row->options && row->rest) {
			mounted_path_decode(row->words[4]);
			return row->words[4];
		}
	}
	return NULL;
}

static void row_read(struct mounted_row *row, struct mounted *it)
{
	char *last = strrchr(row->rest, ' ');

	*it = (struct mounted){ .id = strtoull(row->words[0], NULL, 10),
				.is_fuse = strncmp(row->rest, " - fuse", strlen(" - fuse")) == 0,
				.is_anonymous = type_is_anonymous(row->rest),
				.origin = mounted_origin(row->words[2], row->words[3], row->rest) };
	snprintf(it->number, sizeof it->number, "%s", row->words[2]);
	mounted_btrfs_device(row->rest, it->btrfs);
	it->is_writable = options_allow_writes(strsep(&row->options, " ")) &&
			  options_allow_writes(last);
}

/* S1: a table that cannot be opened is not an empty one. */
static FILE *table_await(void)
{
	enum { AGAIN_MS = 20 };
	FILE *file;

	while (!(file = fopen("/proc/self/mountinfo", "re")))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	return file;
}

static size_t table_read(const char *point, int wants_below, struct mounted stack[MOUNTED_MAX])
{
	FILE *file = table_await();
	struct mounted_row row = { 0 };
	size_t count = 0;

	for (const char *at; (at = mounted_row_next(file, &row));) {
		if (wants_below ? !path_is_below(at, point) ||
					  is_hidden(strtoull(row.words[0], NULL, 10), at)
				: strcmp(at, point) != 0)
			continue;
		count += count < MOUNTED_MAX;
		row_read(&row, &stack[count - 1]);
	}
	free(row.line);
	fclose(file);
	return count;
}

int mounted_row_is_seal(const struct mounted_row *row)
{
	return fnmatch(" - tmpfs " MOUNTED_SEAL " ro*", row->rest, 0) == 0;
}

/* The first mount for which `is_meant` holds. */
static int row_find(int (*is_meant)(const struct mounted_row *row, const char *word),
		    const char *word, char *point, size_t size)
{
	FILE *file = fopen("/proc/self/mountinfo", "re");
	struct mounted_row row = { 0 };
	int is_found = 0;

	for (const char *at; !is_found && (at = mounted_row_next(file, &row));) {
		is_found = is_meant(&row, word);
		snprintf(point, size, "%s", at);
	}
	free(row.line);
	if (file)
		fclose(file);
	return is_found;
}

static int stands_on(const struct mounted_row *row, const char *id)
{
	return strcmp(row->words[1], id) == 0;
}

static int is_open_seal(const struct mounted_row *row, const char *point)
{
	return mounted_row_is_seal(row) && (!point || strcmp(row->words[4], point) == 0) &&
	       !row_find(stands_on, row->words[0], NULL, 0);
}

int mounted_seal_find(char *point, size_t size)
{
	return row_find(is_open_seal, NULL, point, size);
}

int mounted_has_seal(const char *point)
{
	return row_find(is_open_seal, point, NULL, 0);
}

int mounted_is_named_volume(const char *point)
{
	return strcmp(strrchr(point, '/') ?: "", "/_data") == 0;
}

static int is_volume_of(const struct mounted_row *row, const char *number)
{
	return strcmp(row->words[2], number) == 0 && mounted_is_named_volume(row->words[4]);
}

int mounted_has_named_volume(const char *number)
{
	return row_find(is_volume_of, number, NULL, 0);
}

int mounted_find(const char *number, char *point, size_t size)
{
	FILE *file = fopen("/proc/self/mountinfo", "re");
	struct mounted_row row = { 0 };
	struct mounted it;
	int is_found = 0;

	for (const char *at; !is_found && (at = mounted_row_next(file, &row));) {
		row_read(&row, &it);
		is_found = mounted_is_of(&it, number);
		snprintf(point, size, "%s", at);
	}
	free(row.line);
	if (file)
		fclose(file);
	return is_found;
}

int mounted_has_namesake(const char *point)
{
	FILE *file = table_await();
	char own[1024] = "", other[1024];
	struct mounted_row row = { 0 };
	int is_found = 0;

	for (const char *at; (at = mounted_row_next(file, &row));)
		if (strcmp(at, point) == 0 && sscanf(row.rest, " - %*s %1023s", own) != 1)
			own[0] = '\0';
	rewind(file); /* NOLINT(bugprone-unsafe-functions): a file of /proc can always be read anew */
	while (own[0] == '/' && !is_found && mounted_row_next(file, &row))
		is_found = sscanf(row.rest, " - %*s %1023s", other) == 1 && strstr(other, own) &&
			   strcmp(other, own) != 0;
	free(row.line);
	fclose(file);
	return is_found;
}

int mounted_thaw(int folder)
{
	const int fd = openat(folder, ".", O_RDONLY | O_CLOEXEC);
	const int was_frozen = fd >= 0 && ioctl(fd, FITHAW, 0) == 0;

	if (fd >= 0)
		close(fd);
	return was_frozen;
}

size_t mounted_at(const char *point, struct mounted stack[MOUNTED_MAX])
{
	return table_read(point, 0, stack);
}

int mounted_below(const char *point)
{
	struct mounted some[MOUNTED_MAX];

	return table_read(point, 1, some) > 0;
}

long mounted_row_field(const struct mounted_row *row, const char *name)
{
	const char *at = strstr(row->options, name);

	return at && at < row->rest ? strtol(at + strlen(name), NULL, 10) : 0;
}

const struct mounted *mounted_visible(const char *point, const struct mounted *stack, size_t count)
{
	while (count--)
		if (!is_hidden(stack[count].id, point))
			return &stack[count];
	return NULL;
}

int mounted_is_of(const struct mounted *mounted, const char *number)
{
	return strcmp(mounted->number, number) == 0 ||
	       (mounted->btrfs[0] && btrfs_is_same(mounted->btrfs, number));
}
