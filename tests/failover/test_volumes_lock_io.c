/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_volumes_lock_io.c - who keeps LVM's lock of a group is ended. Real processes and locks, in a /run of its own.
 *
 * LINK: keeperclient failover/keeper/volumes_lock_io.c
 */
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/keeper/storage.h"

void keeper_say(const char *, ...)
{
}

/* The signal that ends the holder of this file in a stop of the group "db". SIGTERM: it was spared. */
static int holder_end(const char *file, void (*at_interrupt)(int))
{
	static const struct keeper without_lease;
	int ends[2], status;
	char byte;
	pid_t pid;

	assert_int_equal(pipe(ends), 0);
	pid = fork();
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		signal(SIGINT, at_interrupt);
		flock(open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0600), LOCK_EX);
		close(ends[1]);
		_exit(pause());
	}
	assert_true(pid > 0);
	close(ends[1]);
	assert_int_equal(read(ends[0], &byte, 1), 0);
	close(ends[0]);
	volumes_lock_free(&without_lease, "db");
	kill(pid, SIGTERM);
	waitpid(pid, &status, 0);
	return WTERMSIG(status);
}

static void folder_enter(void)
{
	if (unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
	    mount("run", "/run", "tmpfs", 0, NULL))
		skip();
	mkdir("/run/lock", 0755);
	mkdir("/run/lock/lvm", 0700);
}

static void only_the_holder_is_ended_and_mildly_first(void **)
{
	folder_enter();
	assert_int_equal(holder_end("/run/lock/lvm/V_db", SIG_DFL), SIGINT);
	assert_int_equal(holder_end("/run/lock/lvm/V_db", SIG_IGN), SIGKILL);
	assert_int_equal(holder_end("/run/lock/lvm/V_other", SIG_DFL), SIGTERM);
	assert_int_equal(chown("/run/lock/lvm", 1, 1), 0);
	assert_int_equal(holder_end("/run/lock/lvm/V_db", SIG_DFL), SIGTERM);
}

/* This process takes the lock, and leaves it to a child. */
static void who_no_longer_has_the_lock_is_spared(void **)
{
	static const struct keeper without_lease;
	pid_t pid;
	int fd;

	folder_enter();
	fd = open("/run/lock/lvm/V_db", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	assert_int_equal(flock(fd, LOCK_EX), 0);
	pid = fork();
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		_exit(pause());
	}
	assert_true(pid > 0);
	close(fd);
	volumes_lock_free(&without_lease, "db");
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_holder_is_ended_and_mildly_first),
		cmocka_unit_test(who_no_longer_has_the_lock_is_spared),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
