/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * thaw_io.c - thaws the file systems of a package that is to stop. Caller: call_io.c; see storage.h.
 *
 * No signal ends a process that writes to a frozen file system. And one that is unmounted frozen keeps its device, while
 * nobody has a path to thaw it by. Either would cost the node (S11).
 */
#include <glob.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/taken_io.h"
#include "host/clock.h"
#include "host/mapping.h"
#include "host/mounted.h"
#include "host/process.h"
#include "host/trust.h"

enum { THAW_MS = 500, SUSPENDED_MS = 2000, AGAIN_MS = 20 };

/* LVM suspends a volume for a moment, and resumes it itself. Returns 0 if it stays suspended. */
static int suspension_end(const char *number)
{
	const mono_t until = mono_add_ms(clock_now(), SUSPENDED_MS);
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

/* Not by the path in its mark, for a user may have renamed a folder on that. */
static void device_thaw(const struct taken *taken)
{
	char point[PATH_MAX];
	struct err ignored;
	int folder;

	if (!suspension_end(taken->number) ||
	    !mounted_find(taken_number_shown(taken), point, sizeof point))
		return;
	folder = trust_folder_open(point, 0, NULL, &ignored);
	if (folder < 0)
		return;
	mounted_thaw(folder, point);
	close(folder);
}

/* In a child, for the kernel waits there if the disk hangs. Returns the child if it has outlasted `wait_ms`, else 0. */
static pid_t thaw_fork(const struct taken *taken, int wait_ms)
{
	const pid_t pid = fork();

	if (pid < 0)
		return 0;
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		device_thaw(taken);
		_exit(0);
	}
	process_ends_within(pid, wait_ms);
	return waitpid(pid, NULL, WNOHANG) ? 0 : pid;
}

void storage_thaw(const struct keeper *keeper, const struct resource *resource)
{
	struct taken taken = { 0 };

	if (taken_read(keeper, resource, &taken) && taken.number[0])
		thaw_fork(&taken, mapping_is_suspended(taken.number) ? SUSPENDED_MS + 2 * THAW_MS
								     : THAW_MS);
}

/* Each mark has one child at most. */
static void marks_thaw(const glob_t *marks, pid_t *children)
{
	for (size_t i = 0; i < marks->gl_pathc; i++) {
		struct taken taken = { 0 };

		if ((!children[i] || waitpid(children[i], NULL, WNOHANG)) &&
		    readlink(marks->gl_pathv[i], taken.text, sizeof taken.text - 1) > 0 &&
		    taken_parse(&taken) && taken.number[0])
			children[i] = thaw_fork(&taken, AGAIN_MS);
	}
}

void storage_thaw_from(const struct keeper *keeper, int of_all, mono_t from)
{
	const pid_t caller = getpid();
	char pattern[PATH_MAX];
	pid_t *children;
	glob_t marks;

	keeper_path(pattern, of_all ? "*" : keeper->package->name, "taken.[0-9]*");
	if (mono_is_never(from) || glob(pattern, 0, NULL, &marks))
		return;
	if (fork()) {
		globfree(&marks);
		return;
	}
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	children = calloc(marks.gl_pathc, sizeof *children);
	for (; children && getppid() == caller; from = mono_add_ms(clock_now(), THAW_MS)) {
		clock_sleep_until(from);
		marks_thaw(&marks, children);
	}
	_exit(0);
}
