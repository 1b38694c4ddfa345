/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_rows.c - the rows of a mount table as text, for mounts.c and the seals.
 */
#include <fnmatch.h>
#include <libmount.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/path.h"
#include "host/clock.h"
#include "host/mounted.h"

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

int mounted_origin_is(uint64_t found, uint64_t noted)
{
	return found == noted || (uint32_t)found == noted;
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

static FILE *table_await(void)
{
	enum { AGAIN_MS = 20 };
	FILE *file;

	while (!(file = fopen("/proc/self/mountinfo", "re")))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	return file;
}

int mounted_row_is_seal(const struct mounted_row *row)
{
	return fnmatch(" - tmpfs " MOUNTED_SEAL " ro*", row->rest, 0) == 0;
}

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

long mounted_row_field(const struct mounted_row *row, const char *name)
{
	const char *at = strstr(row->options, name);

	return at && at < row->rest ? strtol(at + strlen(name), NULL, 10) : 0;
}

uint64_t mounted_origin(const char *number, const char *root, const char *rest)
{
	char line[4 * PATH_MAX];
	struct libmnt_table *table = mnt_new_table();
	struct libmnt_fs *fs;
	uint64_t origin;
	FILE *file;

	snprintf(line, sizeof line, "2 1 %s %s / rw%s", number, root, rest);
	file = fmemopen(line, strlen(line), "r");
	if (!table || !file)
		abort();
	mnt_table_parse_stream(table, file, "mountinfo");
	fs = mounted_next(table, nullptr);
	origin = fs ? mounted_describe(fs).origin : 1;
	fclose(file);
	mnt_unref_table(table);
	return origin;
}
