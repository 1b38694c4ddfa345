/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keepers_io.c - what runs by hand on this machine; see keepers_io.h.
 */
#include "cluster/client/keepers_io.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "host/cluster_file.h"
#include "host/file.h"
#include "host/json.h"

const char *keepers_folder(void)
{
	return getenv("HOLDFAST_PACKAGES_DIR") ?: "/run/holdfast/packages";
}

static const char *claim_path(char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/.claim", keepers_folder());
	return path;
}

static int claim_open(int flags)
{
	char path[PATH_MAX];

	return open(claim_path(path), flags | O_CLOEXEC, 0600);
}

int keepers_claim(struct err *err)
{
	const int fd = folder_make(keepers_folder(), FOLDER_UNLISTED)
			       ? -1
			       : claim_open(O_RDWR | O_CREAT);

	/* The size of the file counts the claims. A hole needs no room. */
	if (fd >= 0 && flock(fd, LOCK_EX) == 0 && ftruncate(fd, lseek(fd, 0, SEEK_END) + 1) == 0)
		return fd;
	err_set(err, RC_INTERNAL, "make room there", "%s: %s", keepers_folder(), strerror(errno));
	if (fd >= 0)
		close(fd);
	return err->rc;
}

long keepers_claims(void)
{
	char path[PATH_MAX];
	struct stat st;

	return stat(claim_path(path), &st) ? -1 : (long)st.st_size;
}

static int is_claimed(void)
{
	const int fd = claim_open(O_RDONLY);
	int is_held;

	if (fd < 0)
		return errno != ENOENT;
	is_held = flock(fd, LOCK_EX | LOCK_NB) != 0;
	close(fd);
	return is_held;
}

/* -1: the record cannot be read. `missing`: there is none. */
static json_int_t number_read(const char *name, const char *file, const char *member, int missing)
{
	char path[PATH_MAX];
	json_t *record;
	json_int_t number;

	snprintf(path, sizeof path, "%s/%s/%s", keepers_folder(), name, file);
	record = json_load_file(path, 0, NULL);
	if (!record)
		return access(path, F_OK) && (errno == ENOENT || errno == ENOTDIR) ? missing : -1;
	number = member_number(record, member);
	json_decref(record);
	return number;
}

/* S1: a record that cannot be read, or is gone, rules nothing out. */
static int is_by_hand(const char *name)
{
	return number_read(name, "order", "is_by_hand", 1) != 0;
}

/* -1: the file cannot be read. */
static json_int_t text_sum(const char *name)
{
	static char text[1 << 16];
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/%s/text", keepers_folder(), name);
	return file_read(path, text, sizeof text) < 0 ? -1 : (json_int_t)crc32c(text, strlen(text));
}

int keepers_lack(const char *name)
{
	return number_read(name, "report", "state", -2) == -2;
}

static int is_fatal(const char *, int error)
{
	return error != ENOENT;
}

json_t *keepers_files(const char *ending, struct err *err)
{
	char path[PATH_MAX];
	glob_t all = { 0 };
	const int rc = glob(cluster_file_package_path(path, "*", ending), 0, is_fatal, &all);
	json_t *names = rc == 0 || rc == GLOB_NOMATCH ? json_array() : NULL;

	for (size_t i = 0; names && i < all.gl_pathc; i++) {
		const char *name = strrchr(all.gl_pathv[i], '/') + 1;

		json_array_append_new(names, json_stringn(name, strlen(name) - strlen(ending) - 1));
	}
	globfree(&all);
	if (!names)
		err_set(err, RC_INTERNAL, "mend that folder", "%s: cannot be listed", path);
	return names;
}

json_t *keepers_records(struct err *err)
{
	json_t *names = keepers_files(KEEPERS_BY_HAND, err), *sums = names ? json_object() : NULL;
	char path[PATH_MAX], text[16];

	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		/* S1: a record that cannot be read matches no file. */
		const ssize_t bytes = file_read(
			cluster_file_package_path(path, name, KEEPERS_BY_HAND), text, sizeof text);

		if (keepers_lack(name) || is_by_hand(name))
			json_object_set_new(sums, name,
					    json_integer(bytes > 0 ? strtoll(text, NULL, 10) : -1));
	}
	json_decref(names);
	return sums;
}

json_t *keepers_by_hand(struct err *err)
{
	/* In this order: a claim ends only when the folder is there. */
	const int has_claim = is_claimed();
	DIR *all = opendir(keepers_folder());
	const struct dirent *entry;
	json_t *names, *sums, *left, *here, *detached;

	if (!all && errno != ENOENT) {
		err_set(err, RC_INTERNAL, NULL, "%s: %s", keepers_folder(), strerror(errno));
		return NULL;
	}
	names = json_array();
	sums = json_object();
	left = json_array();
	here = json_array();
	detached = json_array();
	while (all && (entry = readdir(all))) {
		json_int_t state;

		if (entry->d_name[0] == '.')
			continue;
		/* State 0 is halted. S1: one that cannot be read may be any other. */
		state = number_read(entry->d_name, "report", "state", 0);
		if (state != 0)
			json_array_append_new(here, json_string(entry->d_name));
		if (!is_by_hand(entry->d_name)) {
			if (state == KEEPERS_DETACHED || state < 0)
				json_array_append_new(detached, json_string(entry->d_name));
			continue;
		}
		/* Without a report nothing was started, or all is being forgotten. */
		if (state != 0)
			json_array_append_new(names, json_string(entry->d_name));
		else if (number_read(entry->d_name, "report", "has_leftovers", 0) != 0)
			json_array_append_new(left, json_string(entry->d_name));
		else
			continue;
		json_object_set_new(sums, entry->d_name, json_integer(text_sum(entry->d_name)));
	}
	if (all)
		closedir(all);
	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:b}", "here", here, "detached", detached,
			 "names", names, "checksums", sums, "leftovers", left, "claimed",
			 has_claim);
}
