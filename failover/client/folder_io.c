/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * folder_io.c - the files of a package that is on this machine; see folder_io.h.
 */
#include "failover/client/folder_io.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/text.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/keeper_io.h"
#include "host/clock.h"
#include "host/json.h"

const struct field keeper_report_fields[] = {
	FIELD(struct keeper_report, state),	     FIELD(struct keeper_report, failure),
	FIELD(struct keeper_report, halt_failure),   FIELD(struct keeper_report, fails_fast),
	FIELD(struct keeper_report, has_leftovers),  FIELD(struct keeper_report, is_unleased),
	FIELD(struct keeper_report, restarts),	     FIELD(struct keeper_report, text),
	FIELD(struct keeper_report, halted_service), FIELD(struct keeper_report, is_role_unsure),
	FIELD(struct keeper_report, is_maintained),  FIELD(struct keeper_report, is_baseless),
	FIELD(struct keeper_report, is_revoked),     FIELD(struct keeper_report, restart_why),
	FIELD(struct keeper_report, is_left),	     FIELD(struct keeper_report, detaches),
	FIELD(struct keeper_report, cycle),	     FIELD(struct keeper_report, is_spared),
	FIELD(struct keeper_report, is_restarting),  FIELD(struct keeper_report, killed_service),
	FIELD(struct keeper_report, is_halt_spared), { 0 },
};

const struct field keeper_wish_fields[] = {
	FIELD(struct keeper_wish, serial),
	FIELD(struct keeper_wish, is_to_run),
	FIELD(struct keeper_wish, restarts),
	FIELD(struct keeper_wish, command),
	{ 0 },
};

static json_t *text_pack(const char *text)
{
	json_t *packed = json_string(text);
	char clean[2048];

	if (packed)
		return packed;
	text_clean(clean, sizeof clean, text, strlen(text));
	return json_string(clean);
}

static int64_t number_get(const void *at, size_t bytes)
{
	if (bytes == sizeof(bool))
		return *(const bool *)at;
	if (bytes == sizeof(int32_t))
		return *(const int32_t *)at;
	assert(bytes == sizeof(int64_t));
	return *(const int64_t *)at;
}

static void number_set(void *at, size_t bytes, int64_t value)
{
	if (bytes == sizeof(bool))
		*(bool *)at = value != 0;
	else if (bytes == sizeof(int32_t))
		*(int32_t *)at = (int32_t)value;
	else
		*(int64_t *)at = value;
}

json_t *fields_pack(const struct field *fields, const void *from)
{
	json_t *object = json_object();

	for (const struct field *field = fields; field->name; field++) {
		const void *at = (const char *)from + field->offset;

		json_object_set_new(object, field->name,
				    field->is_text ? text_pack(at)
						   : json_integer(number_get(at, field->bytes)));
	}
	return object;
}

void fields_unpack(const struct field *fields, void *to, const json_t *object)
{
	for (const struct field *field = fields; field->name; field++) {
		void *at = (char *)to + field->offset;

		if (field->is_text)
			snprintf(at, field->bytes, "%s", member_text(object, field->name));
		else
			number_set(at, field->bytes, member_number(object, field->name));
	}
}

const char *keeper_path(char path[PATH_MAX], const char *name, const char *file)
{
	snprintf(path, PATH_MAX, "%s%s%s%s%s", keepers_folder(), *name ? "/" : "", name,
		 *file ? "/" : "", file);
	return path;
}

const char *keeper_numbered(const char *file, unsigned number)
{
	static char name[32];

	snprintf(name, sizeof name, "%s.%u", file, number);
	return name;
}

bool keeper_lacks_room(const char *folder)
{
	constexpr unsigned long LEAST_BYTES = 256UL * 1024;
	constexpr unsigned long LEAST_INODES = 32;
	struct statvfs room;

	/* A file system without a limit reports 0 as its size. */
	return statvfs(folder, &room) == 0 &&
	       ((room.f_blocks && room.f_bfree * room.f_frsize < LEAST_BYTES) ||
		(room.f_files && room.f_ffree < LEAST_INODES));
}

int keeper_file_put(const char *name, const char *file, const char *text)
{
	char path[PATH_MAX], fresh[PATH_MAX + 16];
	const size_t bytes = strlen(text);
	int fd, error = 0;

	snprintf(fresh, sizeof fresh, "%s~%d", keeper_path(path, name, file), (int)getpid());
	fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return -1;
	errno = ENOSPC; /* for a short write */
	if (write(fd, text, bytes) != (ssize_t)bytes || rename(fresh, path)) {
		error = errno;
		unlink(fresh);
	}
	close(fd);
	errno = error;
	return error ? -1 : 0;
}

int keeper_record_put(const char *name, const char *file, json_t *record)
{
	char *text = json_dumps(record, JSON_COMPACT);
	const int failed = text ? keeper_file_put(name, file, text) : -1;

	free(text);
	json_decref(record);
	return failed;
}

int keeper_folder_lock(const char *name, int wait_ms)
{
	enum { AGAIN_MS = 10 };
	const mono_t until = mono_add_ms(clock_now(), wait_ms);
	char path[PATH_MAX];
	const int fd = open(keeper_path(path, name, ""), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	while (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB)) {
		if (mono_reached(clock_now(), until)) {
			close(fd);
			return -1;
		}
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return fd;
}

int keeper_lacks(const char *name, const char *file)
{
	char path[PATH_MAX];

	return access(keeper_path(path, name, file), F_OK) && (errno == ENOENT || errno == ENOTDIR);
}

json_t *keeper_record(const char *name, const char *file)
{
	char path[PATH_MAX];

	return json_load_file(keeper_path(path, name, file), 0, NULL);
}

int keeper_record_read(const char *name, const char *file, const struct field *fields, void *to)
{
	json_t *record = keeper_record(name, file);
	const int rc = record ? 0 : keeper_lacks(name, file) ? RC_STATE : RC_INTERNAL;

	fields_unpack(fields, to, record);
	json_decref(record);
	return rc;
}

/* Returns how many earlier bytes are unread; 0 also if that is not known. */
static int bell_write(const char *name, char byte)
{
	char path[PATH_MAX];
	/* For reading too, so that no SIGPIPE comes. */
	const int fd = open(keeper_path(path, name, "bell"), O_RDWR | O_NONBLOCK | O_CLOEXEC);
	int unread = 0;

	if (fd < 0)
		return 0;
	ioctl(fd, FIONREAD, &unread);
	(void)!write(fd, &byte, 1);
	close(fd);
	return unread;
}

void keeper_ring(const char *name)
{
	bell_write(name, BELL_RING);
}

int keeper_ping(const char *name)
{
	return bell_write(name, BELL_PING) == 0;
}

int keepers_each(void (*found)(const char *name))
{
	char path[PATH_MAX];
	DIR *all = opendir(keeper_path(path, "", ""));
	const struct dirent *entry;

	if (!all)
		return -1;
	while ((entry = readdir(all)))
		if (entry->d_name[0] != '.')
			found(entry->d_name);
	closedir(all);
	return 0;
}
