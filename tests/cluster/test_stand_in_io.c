/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: cluster rpc cluster/daemon/stand_in_io.c
 *
 * test_stand_in_io.c - whom a new clusterd signals, and how. A child plays the stand-in.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/daemon/stand_in_io.h"
#include "host/process.h"

static struct memory_restart noted;
static struct err err;

struct memory_restart memory_restart(const char *)
{
	return noted;
}

static void stand_in_fork(sighandler_t on_usr1)
{
	struct process process;

	signal(SIGUSR1, on_usr1);
	noted.stand_in.pid = fork();
	if (noted.stand_in.pid == 0)
		_exit((int)sleep(120));
	assert_int_equal(process_look(noted.stand_in.pid, &process), 0);
	noted.stand_in.start = process.start;
}

static void has_ended_by(int number)
{
	int status;

	assert_true(waitpid(noted.stand_in.pid, &status, 0) > 0);
	assert_int_equal(WTERMSIG(status), number);
}

static void stand_in_is_relieved(void **)
{
	stand_in_fork(SIG_DFL);
	assert_int_equal(stand_in_relieve("", &err), 0);
	has_ended_by(SIGUSR1);
}

static void stranger_with_its_number_is_spared(void **)
{
	stand_in_fork(SIG_DFL);
	noted.stand_in.start--;
	assert_int_equal(stand_in_relieve("", &err), 0);
	kill(noted.stand_in.pid, SIGKILL);
	has_ended_by(SIGKILL);
}

/* The last test: its signal stays pending. */
static void halt_is_passed_on(void **)
{
	sigset_t term;

	stand_in_fork(SIG_IGN);
	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, NULL);
	raise(SIGTERM);
	assert_int_equal(stand_in_relieve("", &err), 0);
	has_ended_by(SIGTERM);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stand_in_is_relieved),
		cmocka_unit_test(stranger_with_its_number_is_spared),
		cmocka_unit_test(halt_is_passed_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
