/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * log_io.c - the log of a package, for the keeper and all that it runs.
 *
 * Programs write to the file itself: a pipe would stop them while no keeper lives. So a full log is
 * emptied in place, after its end was copied to NAME.1.
 */
#include <fcntl.h>
#include <libgen.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "failover/keeper/keeper.h"
#include "host/clock.h"
#include "host/daemon.h"
#include "host/trust.h"

enum { LOG_BYTES = 1 << 20, ROOM_BYTES = 64 << 10, TRIM_MS = 3000, TRIM_SOON_MS = 200 };

static char log_path[PATH_MAX];
static int is_in_memory; /* then each program has a log of its own, for it can read that */

void log_begin(const char *path)
{
	char copy[PATH_MAX];
	struct err ignored;
	int folder;

	if (!path) {
		is_in_memory = 1;
		return;
	}
	snprintf(log_path, sizeof log_path, "%s", path);
	snprintf(copy, sizeof copy, "%s", path);
	folder = trust_folder_open(dirname(copy), 0700, NULL, &ignored);
	if (folder >= 0)
		close(folder);
}

int log_open(int mode)
{
	const int fd = is_in_memory ? memfd_create("log", MFD_CLOEXEC)
				    : keeper_log_open(log_path, mode | O_CREAT | O_APPEND);
	struct statvfs disk;
	struct stat st;

	/* A service can give it the largest size that a file may have. Then each write of root's
	 * scripts would fail. */
	if (fd >= 0 && fstat(fd, &st) == 0 && st.st_size > INT32_MAX / 2)
		log_trim();
	if (fd >= 0 &&
	    (fstatvfs(fd, &disk) || !disk.f_blocks || disk.f_bavail * disk.f_frsize >= ROOM_BYTES))
		return fd;
	if (fd >= 0)
		close(fd);
	return open("/dev/null", O_RDWR | O_CLOEXEC);
}

static void hint_remove(char *text)
{
	static const char hint[] = "; " SEE_LOG;

	for (char *at; (at = strstr(text, hint));)
		memmove(at, at + strlen(hint), strlen(at) - strlen(hint) + 1);
}

void keeper_say(const char *fmt, ...)
{
	char text[DAEMON_TEXT_BYTES], date[32];
	const int fd = log_open(O_WRONLY);
	struct timespec now;
	struct tm parts;
	va_list ap;

	va_start(ap, fmt);
	daemon_format(text, fmt, ap);
	va_end(ap);
	hint_remove(text);
	clock_gettime(CLOCK_REALTIME, &now);
	strftime(date, sizeof date, "%F %T", localtime_r(&now.tv_sec, &parts));
	dprintf(fd, "%s.%03ld %s\n", date, now.tv_nsec / 1000000, text);
	close(fd);
}

mono_t log_trim(void)
{
	char path[PATH_MAX + 2];
	struct stat st;
	int fd, older;
	off_t from;

	/* fallocate() takes blocks and leaves the size. */
	if (lstat(log_path, &st) ||
	    (st.st_size <= LOG_BYTES && st.st_blocks <= 4 * LOG_BYTES / 512))
		return mono_add_ms(clock_now(), TRIM_MS);
	snprintf(path, sizeof path, "%s.1", log_path);
	fd = keeper_log_open(log_path, O_RDWR);
	older = keeper_log_open(path, O_WRONLY | O_CREAT);
	from = st.st_size > LOG_BYTES ? st.st_size - LOG_BYTES : 0;
	if (older >= 0) {
		(void)!ftruncate(older, 0);
		sendfile(older, fd, &from, LOG_BYTES);
		close(older);
	}
	if (fd >= 0) {
		(void)!ftruncate(fd, 0);
		close(fd);
	}
	return mono_add_ms(clock_now(), TRIM_SOON_MS);
}

const char *error_words(const struct err *err, char *text, size_t size)
{
	snprintf(text, size, "%s%s%s", err->text, *err->next ? "; " : "", err->next);
	if (is_in_memory)
		hint_remove(text);
	text_clean(text, size, text, strlen(text));
	return text;
}
