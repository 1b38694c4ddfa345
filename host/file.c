/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * file.c - files that are written whole or not at all; see file.h.
 */
#include "host/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- folders ---- */

/* The folder of a path: "." for a bare name, "/" for one in the root. */
static int folder_of(const char *path, char folder[PATH_MAX])
{
	const char *slash = strrchr(path, '/');
	size_t length = slash && slash != path ? (size_t)(slash - path) : 1;

	if (length >= PATH_MAX) {
		errno = ENAMETOOLONG;
		return -1;
	}
	memcpy(folder, slash ? path : ".", length);
	folder[length] = '\0';
	return 0;
}

static int folder_open_of(const char *path)
{
	char folder[PATH_MAX];

	if (folder_of(path, folder) != 0)
		return -1;
	return open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* EINVAL: this file system has nothing to flush for a folder. */
static int folder_flush(int folder)
{
	return fsync(folder) == 0 || errno == EINVAL ? 0 : -1;
}

int folder_sync_of(const char *path)
{
	int folder = folder_open_of(path), failed;

	if (folder < 0)
		return -1;
	failed = folder_flush(folder);
	close(folder);
	return failed;
}

static int folder_make_one(const char *path, mode_t mode)
{
	/* mkdir() waits for the lock of the folder above, even if there is nothing to make. */
	if (access(path, F_OK) == 0)
		return 0;
	if (mkdir(path, mode) == 0)
		return folder_sync_of(path);
	return errno == EEXIST ? 0 : -1;
}

int folder_make(const char *path, mode_t mode)
{
	char part[PATH_MAX];

	if ((size_t)snprintf(part, sizeof part, "%s", path) >= sizeof part) {
		errno = ENAMETOOLONG;
		return -1;
	}
	for (char *slash = strchr(part + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (folder_make_one(part, FOLDER_UNLISTED) != 0)
			return -1;
		*slash = '/';
	}
	return folder_make_one(part, mode);
}

int folder_make_for(const char *path, mode_t mode)
{
	char folder[PATH_MAX];

	return folder_of(path, folder) == 0 ? folder_make(folder, mode) : -1;
}

/* ---- files ---- */

static int data_write(int fd, const char *data, size_t size)
{
	while (size > 0) {
		ssize_t done = write(fd, data, size);

		if (done < 0 && errno == EINTR)
			continue;
		if (done <= 0)
			return -1;
		data += done;
		size -= (size_t)done;
	}
	return fsync(fd);
}

/* Steps 1 to 3 of file.h, with the flags of renameat2(2). Returns the open file. */
static int file_put(int folder, const char *name, const char *data, size_t size, unsigned flags)
{
	char fresh[NAME_MAX + 1];
	int fd, error;

	if ((size_t)snprintf(fresh, sizeof fresh, "%s.%d" FILE_NEW_SUFFIX, name, (int)gettid()) >=
	    sizeof fresh) {
		errno = ENAMETOOLONG;
		return -1;
	}
	/* It can only be of a dead thread that had our number. */
	unlinkat(folder, fresh, 0);
	fd = openat(folder, fresh, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return -1;
	if (fchmod(fd, 0600) == 0 && data_write(fd, data, size) == 0 &&
	    renameat2(folder, fresh, folder, name, flags) == 0)
		return fd;
	error = errno;
	unlinkat(folder, fresh, 0);
	close(fd);
	errno = error;
	return -1;
}

int file_create(int folder, const char *name, const char *data, size_t size)
{
	int fd = file_put(folder, name, data, size, RENAME_NOREPLACE);

	if (fd >= 0)
		folder_flush(folder);
	return fd;
}

int file_replace(const char *path, const char *data, size_t size)
{
	const char *slash = strrchr(path, '/');
	int folder = folder_open_of(path), fd, failed, error;

	if (folder < 0)
		return -1;
	fd = file_put(folder, slash ? slash + 1 : path, data, size, 0);
	failed = fd < 0 || folder_flush(folder) != 0;
	error = errno;
	if (fd >= 0)
		close(fd);
	close(folder);
	errno = error;
	return failed ? -1 : 0;
}

ssize_t file_read(const char *path, char *text, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), error = 0;
	size_t length = 0;
	ssize_t got = 1;

	text[0] = '\0';
	if (fd < 0)
		return -1;
	while (!error && got != 0 && length + 1 < size) {
		got = read(fd, text + length, size - 1 - length);
		if (got > 0)
			length += (size_t)got;
		else if (got < 0 && errno != EINTR)
			error = errno;
	}
	close(fd);
	text[length] = '\0';
	errno = error;
	return error ? -1 : (ssize_t)length;
}

static int is_lack(const char *, int error)
{
	return error == EMFILE || error == ENFILE || error == ENOMEM;
}

enum { LACK_AGAIN_MS = 20 };

ssize_t file_read_await(const char *path, char *text, size_t size)
{
	ssize_t got;

	while ((got = file_read(path, text, size)) < 0 && is_lack(path, errno))
		poll(NULL, 0, LACK_AGAIN_MS);
	return got;
}

void files_find_await(const char *pattern, glob_t *found)
{
	for (;; poll(NULL, 0, LACK_AGAIN_MS)) {
		const int rc = glob(pattern, 0, is_lack, memset(found, 0, sizeof *found));

		if (rc == 0 || rc == GLOB_NOMATCH)
			return;
		globfree(found);
	}
}

#define BORN " born "

int folder_identify(const char *path, char identity[FOLDER_IDENTITY_BYTES])
{
	struct statx about;
	int length;

	if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &about))
		return -1;
	length = snprintf(identity, FOLDER_IDENTITY_BYTES, "inode %llu",
			  (unsigned long long)about.stx_ino);
	if (about.stx_mask & STATX_BTIME)
		snprintf(identity + length, FOLDER_IDENTITY_BYTES - (size_t)length,
			 BORN "%lld.%09u", (long long)about.stx_btime.tv_sec,
			 about.stx_btime.tv_nsec);
	return 0;
}

/* Of the part of a note that the other one has too. */
static size_t note_length(const char *note, const char *other)
{
	const char *born = strstr(note, BORN);

	return born && !strstr(other, BORN) ? (size_t)(born - note) : strcspn(note, "\n");
}

int folder_notes_agree(const char *a, const char *b)
{
	const size_t length = note_length(a, b);

	return length == note_length(b, a) && strncasecmp(a, b, length) == 0;
}
