/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * thaw_io.c - thaws the file systems of a package that is to stop. Caller: call_io.c; see storage.h.
 *
 * No signal ends a process that writes to a frozen file system. And one that is unmounted frozen keeps its device, while
 * nobody has a path to thaw it by. Either would cost the node (S11).
 */
#include <glob.h>
#include <poll.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "host/clock.h"
#include "host/mapping.h"
#include "host/mounted.h"
#include "host/trust.h"

enum { THAW_MS = 500, SUSPENDED_MS = 2000, AGAIN_MS = 20 };

/* LVM suspends a volume for a moment, and resumes it itself. Returns 0 if it stays suspended. */
static int suspension_end(const char *number, mono_t since)
{
	const mono_t until = mono_add_ms(since, SUSPENDED_MS);
	int is_resumed;

	while (mapping_is_suspended(number) && mono_before(clock_now(), until))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	if (!mapping_is_suspended(number))
		return 1;
	is_resumed = mapping_resume(number);
	keeper_say("device %s: %s", number,
		   is_resumed ? "was suspended, and is resumed"
			      : "is suspended; see dmsetup info, and dmsetup resume");
	return is_resumed;
}

/* The mark of a mount begins with its device. Its path may be old, for a user may have renamed a folder on it. */
static void mark_thaw(char *mark, mono_t since)
{
	char point[PATH_MAX];
	struct err ignored;
	int folder;

	mark[strcspn(mark, " ")] = '\0';
	if (!strchr(mark, ':') || !suspension_end(mark, since) ||
	    !mounted_find(mark, point, sizeof point))
		return;
	folder = trust_folder_open(point, 0, NULL, &ignored);
	if (folder < 0)
		return;
	if (mounted_thaw(folder))
		keeper_say("%s: " MOUNTED_THAWED, point);
	close(folder);
}

/* In a child, for the kernel waits there if the disk hangs. */
void storage_thaw(const struct keeper *keeper, const struct resource *resource)
{
	struct pollfd end = { .events = POLLIN };
	char mark[DEVICE_NUMBER_BYTES];
	pid_t pid;

	if (!storage_marked(keeper, resource, mark, sizeof mark))
		return;
	pid = fork();
	if (pid == 0) {
		mark_thaw(mark, clock_now());
		_exit(0);
	}
	end.fd = pidfd_open(pid, 0);
	if (end.fd < 0)
		return;
	mark[strcspn(mark, " ")] = '\0';
	poll(&end, 1, mapping_is_suspended(mark) ? SUSPENDED_MS + 2 * THAW_MS : THAW_MS);
	close(end.fd);
}

/* `package` may be "*". */
static void thawer_fork(const char *package, mono_t from)
{
	const pid_t caller = getpid();
	char pattern[PATH_MAX];
	glob_t marks;

	keeper_path(pattern, package, "taken.[0-9]*");
	if (mono_is_never(from) || glob(pattern, 0, NULL, &marks))
		return;
	if (fork()) {
		globfree(&marks);
		return;
	}
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	for (; getppid() == caller; from = mono_add_ms(clock_now(), THAW_MS)) {
		clock_sleep_until(from);
		for (size_t i = 0; i < marks.gl_pathc; i++) {
			char mark[DEVICE_NUMBER_BYTES] = "";

			if (readlink(marks.gl_pathv[i], mark, sizeof mark - 1) > 0)
				mark_thaw(mark, from);
		}
	}
	_exit(0);
}

/* A child waits at a disk that hangs. That of another package must not keep it from ours. */
void storage_thaw_from(const struct keeper *keeper, int of_all, mono_t from)
{
	thawer_fork(keeper->package->name, from);
	if (of_all)
		thawer_fork("*", from);
}
