/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * journal.c - an append-only file of lines; see journal.h.
 */
#include "host/journal.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/file.h"
#include "host/trust.h"

enum {
	LOCK_WAIT_MS = 5000,
	LOCK_STEP_MS = 10,
	REOPEN_MAX = 16, /* rotations by others while we waited for the lock */
};

static int journal_failed(const char *path, const char *what, struct err *err)
{
	return err_set(err, RC_INTERNAL, "check the folder, its rights and its free space",
		       "%s: cannot %s: %s", path, what, strerror(errno));
}

/* ---- opening ---- */

static int journal_lock(int fd)
{
	mono_t until = mono_add_ms(clock_now(), LOCK_WAIT_MS);

	while (flock(fd, LOCK_EX | LOCK_NB) != 0) {
		mono_t now = clock_now();

		if (errno != EWOULDBLOCK && errno != EINTR)
			return -1;
		if (mono_reached(now, until)) {
			errno = EWOULDBLOCK;
			return -1;
		}
		clock_sleep_until(mono_add_ms(now, LOCK_STEP_MS));
	}
	return 0;
}

/* O_NONBLOCK: a FIFO under this name must not hold us up (it is refused a moment later). */
static int journal_create(const char *path, struct err *err)
{
	const int flags = O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW;
	const char *name;
	struct err why;
	int fd, folder = trust_parent_open(path, 0, NULL, &name, &why);

	if (folder < 0 && why.rc != RC_CONFIG && errno == ENOENT &&
	    folder_make_for(path, 0700) == 0)
		folder = trust_parent_open(path, 0, NULL, &name, &why);
	if (folder < 0 && why.rc == RC_CONFIG) {
		*err = why;
		return err->rc;
	}
	if (folder < 0)
		return journal_failed(path, "open", err);
	fd = openat(folder, name, flags, 0600);
	if (fd < 0)
		fd = journal_failed(path, "open", err);
	close(folder);
	return fd;
}

/* Open and lock the file that has the name now: while we waited for the lock another writer may
 * have rotated it away. */
static int journal_open(const char *path, struct stat *st, struct err *err)
{
	for (int i = 0; i < REOPEN_MAX; i++) {
		struct stat named;
		int fd = journal_create(path, err);

		if (fd < 0)
			return fd;
		if (fstat(fd, st) != 0 || !(S_ISREG(st->st_mode) || S_ISCHR(st->st_mode))) {
			close(fd);
			return err_set(err, RC_INTERNAL, "name another file", "%s: not a file",
				       path);
		}
		if (journal_lock(fd) != 0) {
			int busy = errno == EWOULDBLOCK;

			close(fd);
			if (busy)
				return err_set(err, RC_BUSY, "look for a process that is stuck",
					       "%s: locked by another process", path);
			return journal_failed(path, "lock", err);
		}
		if (fstat(fd, st) == 0 && stat(path, &named) == 0 && named.st_ino == st->st_ino &&
		    named.st_dev == st->st_dev)
			return fd;
		close(fd);
	}
	return err_set(err, RC_BUSY, NULL, "%s: rotated again and again by others", path);
}

/* ---- writing ---- */

static int journal_rotate(const char *path, int *fd, struct stat *st,
			  int (*rescue)(const char *, const char *, struct err *), struct err *err)
{
	char older[PATH_MAX];
	int fresh;

	if ((size_t)snprintf(older, sizeof older, "%s.1", path) >= sizeof older) {
		errno = ENAMETOOLONG;
		return journal_failed(path, "rotate", err);
	}
	if (rescue && rescue(path, older, err))
		return err->rc;
	if (rename(path, older) != 0)
		return journal_failed(path, "rotate", err);
	/* The old file stays locked until the new one is ours, so that two cannot rotate at once. */
	fresh = journal_open(path, st, err);
	if (fresh < 0)
		return err->rc;
	close(*fd);
	*fd = fresh;
	return 0;
}

/* Is the last byte there a newline? An empty file needs none. */
static int journal_is_torn(int fd, const struct stat *st)
{
	char last;

	return S_ISREG(st->st_mode) && st->st_size > 0 &&
	       (pread(fd, &last, 1, st->st_size - 1) != 1 || last != '\n');
}

static int journal_write(int fd, const struct stat *st, const char *text, size_t bytes)
{
	ssize_t n;

	do
		n = write(fd, text, bytes);
	while (n < 0 && errno == EINTR);
	if (n == (ssize_t)bytes)
		return fsync(fd) == 0 || errno == EINVAL ? 0 : -1;
	if (n >= 0) {
		/* If even the cut fails, the torn tail is closed by the next append. */
		if (S_ISREG(st->st_mode) && ftruncate(fd, st->st_size) != 0)
			errno = EIO;
		else
			errno = ENOSPC;
	}
	return -1;
}

int journal_append(const char *path, const char *lines, size_t bytes, size_t max_bytes,
		   struct err *err)
{
	return journal_append_rescuing(path, lines, bytes, max_bytes, nullptr, err);
}

int journal_append_rescuing(const char *path, const char *lines, size_t bytes, size_t max_bytes,
			    int (*rescue)(const char *path, const char *older, struct err *err),
			    struct err *err)
{
	struct stat st = { 0 };
	char *text;
	int torn, rc = 0, fd;

	assert(bytes > 0 && lines[bytes - 1] == '\n');
	fd = journal_open(path, &st, err);
	if (fd < 0)
		return err->rc;
	if (S_ISREG(st.st_mode) && st.st_size > 0 && (size_t)st.st_size + bytes > max_bytes &&
	    journal_rotate(path, &fd, &st, rescue, err) != 0) {
		close(fd);
		return err->rc;
	}
	torn = journal_is_torn(fd, &st);
	text = malloc(bytes + 1);
	if (!text) {
		close(fd);
		return err_set(err, RC_INTERNAL, NULL, "out of memory");
	}
	text[0] = '\n';
	memcpy(text + 1, lines, bytes);
	if (journal_write(fd, &st, text + !torn, bytes + (size_t)torn) != 0)
		rc = journal_failed(path, "write", err);
	else if (st.st_size == 0)
		folder_sync_of(path);
	free(text);
	close(fd);
	return rc;
}

/* ---- reading ---- */

/* 0 with *stop as cb left it, or -1 with errno: an unreadable history must not look empty. */
static int journal_lines(FILE *file, size_t line_max,
			 int (*cb)(void *arg, const char *line, size_t bytes), void *arg, int *stop)
{
	char *line = malloc(line_max + 1);
	size_t bytes = 0;
	int c, broken;

	if (!line)
		return -1;
	do {
		c = getc_unlocked(file);
		if (c != '\n' && c != EOF) {
			if (bytes < line_max)
				line[bytes] = (char)c;
			if (bytes <= line_max)
				bytes++;
			continue;
		}
		if (c == EOF && bytes == 0)
			break;
		line[bytes <= line_max ? bytes : line_max] = '\0';
		*stop = cb(arg, bytes <= line_max ? line : NULL, bytes);
		bytes = 0;
	} while (c != EOF && !*stop);
	broken = ferror(file);
	free(line);
	return broken ? -1 : 0;
}

/* Is this still the file of that name (or, without a file, is there still none)? */
static int same_file(int fd, const char *path)
{
	struct stat a, b;

	if (stat(path, &b) != 0)
		return fd < 0 && errno == ENOENT;
	return fd >= 0 && fstat(fd, &a) == 0 && a.st_ino == b.st_ino && a.st_dev == b.st_dev;
}

/* To open a device may have effects, as it arms a watchdog. So nothing but a file is opened, and by no link of another user. */
static int journal_open_read(const char *path, struct err *err)
{
	char name[NAME_MAX + 1];
	struct err trust;
	struct stat st;
	const int folder = trust_find(path, name, &st, &trust);
	int fd = -1;

	if (folder < 0) {
		if (folder == RC_CONFIG)
			*err = trust;
		else if (errno != ENOENT && errno != ENOTDIR)
			journal_failed(path, "read", err);
		return -1;
	}
	if (!S_ISREG(st.st_mode)) {
		if (!S_ISCHR(st.st_mode)) /* /dev/null keeps nothing and is asked for nothing */
			err_set(err, RC_CONFIG, "name a file", "%s is not a file", path);
	} else if (trust_check(path, TRUST_FILE, &trust) == RC_CONFIG) {
		*err = trust;
	} else {
		fd = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
		if (fd < 0 && errno != ENOENT)
			journal_failed(path, "read", err);
	}
	close(folder);
	return fd;
}

/* Both files as they were at one moment: a rotation between the two calls of open() is seen by
 * the older name having changed hands. */
static int journal_open_both(const char *path, const char *older, int fds[2], struct err *err)
{
	for (int i = 0; i < REOPEN_MAX; i++) {
		err->rc = 0;
		fds[0] = journal_open_read(older, err);
		fds[1] = journal_open_read(path, err);
		if (err->rc == 0 && same_file(fds[0], older))
			return 0;
		for (int j = 0; j < 2; j++)
			if (fds[j] >= 0)
				close(fds[j]);
		if (err->rc != 0)
			return err->rc;
	}
	return err_set(err, RC_BUSY, "try again", "%s: rotated again and again by others", path);
}

int journal_read(const char *path, size_t line_max,
		 int (*cb)(void *arg, const char *line, size_t bytes), void *arg, struct err *err)
{
	char older[PATH_MAX];
	int fds[2], stop = 0, rc = 0;

	if ((size_t)snprintf(older, sizeof older, "%s.1", path) >= sizeof older) {
		errno = ENAMETOOLONG;
		return journal_failed(path, "read", err);
	}
	if (journal_open_both(path, older, fds, err) != 0)
		return err->rc;
	for (int i = 0; i < 2; i++) {
		FILE *file = fds[i] >= 0 ? fdopen(fds[i], "r") : NULL;

		if (file && !stop && rc == 0 && journal_lines(file, line_max, cb, arg, &stop) != 0)
			rc = journal_failed(path, "read", err);
		if (file)
			fclose(file);
		else if (fds[i] >= 0)
			close(fds[i]);
	}
	return rc;
}
