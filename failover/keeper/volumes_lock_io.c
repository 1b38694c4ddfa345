/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * volumes_lock_io.c - ends the LVM commands that keep the lock of a volume group. Caller: volumes_io.c, in a stop.
 *
 * One that waits at its question would fail the stop, which costs the node. S11: it must not get its answer after a move.
 */
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "failover/keeper/storage.h"
#include "host/clock.h"
#include "host/file.h"

#define FOLDER "/run/lock/lvm"

enum { AGAIN_MS = 100, INTERRUPT_ROUND = 50, KILL_ROUND = 200, ROUNDS = 250 };

/* The table names who has taken the lock. A child may have kept it, and the number may be a stranger's by now. */
static int has_lock(pid_t pid, const char *file)
{
	char pattern[64], text[1024];
	glob_t all = { 0 };
	int is_found = 0;

	snprintf(pattern, sizeof pattern, "/proc/%d/fdinfo/*", (int)pid);
	glob(pattern, GLOB_NOSORT, NULL, &all);
	for (size_t i = 0; !is_found && i < all.gl_pathc; i++)
		is_found = file_read(all.gl_pathv[i], text, sizeof text) > 0 && strstr(text, file);
	globfree(&all);
	return is_found;
}

/* Returns whether there was one. In proc_locks(5) a waiter has "->" before FLOCK. */
static int holders_signal(const char *group, int signal)
{
	char path[PATH_MAX], line[256], wanted[64], file[64], number[16];
	int is_held = 0;
	struct stat st;
	FILE *locks;

	snprintf(path, sizeof path, FOLDER "/V_%s", group);
	/* Any user may have made that folder. */
	if (lstat(FOLDER, &st) || st.st_uid || lstat(path, &st))
		return 0;
	snprintf(wanted, sizeof wanted, "%02x:%02x:%llu", major(st.st_dev), minor(st.st_dev),
		 (unsigned long long)st.st_ino);
	locks = fopen("/proc/locks", "re");
	while (locks && fgets(line, sizeof line, locks)) {
		pid_t pid;

		if (sscanf(line, "%*s FLOCK %*s %*s %15s %63s", number, file) != 2 ||
		    strcmp(file, wanted) != 0)
			continue;
		is_held = 1;
		pid = (pid_t)strtol(number, NULL, 10);
		if (signal && pid > 1 && has_lock(pid, wanted) && kill(pid, signal) == 0)
			keeper_say(
				"volume group %s: process %d keeps its lock of LVM, and gets SIG%s",
				group, (int)pid, sigabbrev_np(signal));
	}
	if (locks)
		fclose(locks);
	return is_held;
}

/* LVM takes SIGINT for "no", and otherwise puts it off until its change is whole. */
void volumes_lock_free(const struct keeper *keeper, const char *group)
{
	int round = mono_is_never(keeper->order.stop_by) ? 0 : KILL_ROUND - 10;

	for (; round < ROUNDS; round++) {
		const int signal = round >= KILL_ROUND ? SIGKILL : SIGINT;

		if (!holders_signal(group,
				    round >= INTERRUPT_ROUND && round % 10 == 0 ? signal : 0))
			return;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
}
