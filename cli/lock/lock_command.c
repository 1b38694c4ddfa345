/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_command.c - the command that runs under a lock, as `holdfast lock run` sees it; see lock_run.h.
 *
 * The command is a child of this process. It is never reaped (WNOWAIT), so the kernel cannot reuse
 * its pid or its process group id.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/lock/lock_run.h"
#include "host/confine.h"
#include "host/device.h"
#include "host/device_rescan.h"

/* What the command is told through the gate. */
struct begin {
	uint64_t term;
	unsigned node;
	char name[128], key[32];
};

/* ---- the child ---- */

static void signals_default(void)
{
	const struct sigaction plain = { .sa_handler = SIG_DFL };

	for (int i = 1; i < NSIG; i++)
		if (i != SIGHUP) /* nohup */
			sigaction(i, &plain, NULL);
}

static int variable_set(const char *name, uint64_t value)
{
	char text[32];

	snprintf(text, sizeof text, "%" PRIu64, value);
	return setenv(name, text, 1);
}

/* From here on they are this node's. In the command's own process: a disk may let it wait. */
static void devices_refresh(const struct cli *cli)
{
	struct err err;
	/* Somebody may have mounted one during the wait. */
	int rc = lock_run_devices_check(cli->args[0], NULL, &err);

	for (unsigned i = 0; i < lock_run_given.devices_count && rc == 0; i++) {
		const char *path = lock_run_given.devices[i];

		rc = device_evict(path, &err) ?: device_rescan(path, &err);
		if (rc == RC_STATE) {
			cli_warn(cli, "%s; %s", err.text, err.next);
			rc = 0;
		}
	}
	if (rc) {
		cli_fail(cli, &err);
		_exit(LOCK_EXIT_FAILED);
	}
}

[[noreturn]] static void child_run(const struct lock_command *command, int gate)
{
	struct begin begin;
	char shown[256];
	int status;

	/* What was typed for the command must not meet this program's own handling of signals. */
	signals_default();
	setpgid(0, 0);
	if (read(gate, &begin, sizeof begin) != sizeof begin) {
		/* If `lock run` was killed while it waited, nobody else removes the group. */
		if (command->group[0]) {
			group_leave(command->group);
			group_remove(command->group);
		}
		_exit(LOCK_EXIT_FAILED);
	}
	devices_refresh(command->cli);
	if (command->group[0] && confine_late_writes())
		cli_warn(command->cli, "io_uring stays open to the command: a write of it may land "
				       "after the lock was released");
	setrlimit(RLIMIT_CORE, &command->cli->core_limit);
	if (setenv("HOLDFAST_LOCK_NAME", begin.name, 1) ||
	    variable_set("HOLDFAST_LOCK_TERM", begin.term) ||
	    variable_set("HOLDFAST_LOCK_NODE", begin.node) ||
	    (begin.key[0] ? setenv("HOLDFAST_LOCK_KEY", begin.key, 1)
			  : unsetenv("HOLDFAST_LOCK_KEY")))
		_exit(LOCK_EXIT_FAILED);
	sigprocmask(SIG_SETMASK, &command->mask_before, NULL);
	execvp(command->argv[0], command->argv);
	status = errno == ENOENT ? LOCK_EXIT_NOT_FOUND : LOCK_EXIT_NOT_EXECUTABLE;
	text_clean(shown, sizeof shown, command->argv[0], strlen(command->argv[0]));
	fprintf(stderr, "%s: %s: cannot be run: %s\n", command->cli->name, shown, strerror(errno));
	_exit(status);
}

/* ---- beginning ---- */

static int group_prepare(struct lock_command *command, struct err *err)
{
	if (lock_run_given.no_cgroup) {
		cli_warn(command->cli,
			 "no control group: what COMMAND starts in a process group of its own "
			 "goes on without the lock");
		return 0;
	}
	if (group_begin(err) == 0 && group_make(command->group, err) == 0)
		return 0;
	command->group[0] = '\0';
	snprintf(err->next, sizeof err->next, "%s",
		 "run it as root, and not in a container, or give --no-cgroup (see "
		 "holdfast-lock(8) for what is not promised then)");
	return err->rc;
}

int lock_command_fork(struct lock_command *command, struct err *err)
{
	int gate[2], rc;

	command->gate = command->terminal = -1;
	if (group_prepare(command, err))
		return err->rc;
	rc = pipe2(gate, O_CLOEXEC) ? -errno : 0;
	if (rc == 0) {
		command->pid = fork();
		if (command->pid == 0) {
			close(gate[1]);
			child_run(command, gate[0]);
		}
		rc = command->pid < 0 ? -errno : 0;
		close(gate[0]);
		command->gate = gate[1];
	}
	if (rc == 0) {
		/* Both do it, so that it is done whoever comes first. */
		setpgid(command->pid, command->pid);
		rc = command->group[0] ? group_enter(command->group, command->pid) : 0;
	}
	if (rc == 0)
		return 0;
	lock_command_abandon(command);
	return err_set(err, RC_INTERNAL, "check the limits of processes and open files",
		       "cannot prepare the command: %s", strerror(-rc));
}

/* ---- the terminal ---- */

/* Give it to the command's process group, if this process has it. */
static void terminal_give(struct lock_command *command)
{
	int fd = open("/dev/tty", O_RDWR | O_CLOEXEC);

	if (fd >= 0 && tcgetpgrp(fd) == getpgrp() && tcsetpgrp(fd, command->pid) == 0) {
		if (command->terminal >= 0)
			close(command->terminal);
		command->terminal = fd;
	} else if (fd >= 0) {
		close(fd);
	}
}

static void terminal_take(struct lock_command *command)
{
	if (command->terminal < 0)
		return;
	/* SIGTTOU is blocked. Only if nobody else has taken it meanwhile. */
	if (tcgetpgrp(command->terminal) == command->pid)
		tcsetpgrp(command->terminal, getpgrp());
	close(command->terminal);
	command->terminal = -1;
}

/* ---- while it runs ---- */

void lock_command_start(struct lock_command *command, const char *name, uint64_t term,
			unsigned node, const char *key)
{
	struct begin begin = { .term = term, .node = node };

	snprintf(begin.name, sizeof begin.name, "%s", name);
	snprintf(begin.key, sizeof begin.key, "%s", key);
	terminal_give(command);
	command->is_begun = 1;
	/* Less than a pipe holds: whole, or the command is gone, which its end tells. */
	(void)!write(command->gate, &begin, sizeof begin);
	close(command->gate);
	command->gate = -1;
}

void lock_command_abandon(struct lock_command *command)
{
	if (command->gate >= 0)
		close(command->gate);
	command->gate = -1;
	while (command->pid > 0 && waitpid(command->pid, NULL, 0) < 0 && errno == EINTR)
		;
	command->pid = 0;
	if (command->group[0])
		group_remove(command->group);
}

void lock_command_forward(const struct lock_command *command, int number)
{
	kill(-command->pid, number);
}

static void all_signal(const struct lock_command *command, int number)
{
	if (command->group[0])
		group_signal(command->group, number);
	else
		lock_command_forward(command, number);
}

void lock_command_end(const struct lock_command *command)
{
	all_signal(command, SIGTERM);
	/* What is stopped must run to end. */
	all_signal(command, SIGCONT);
}

void lock_command_kill(const struct lock_command *command)
{
	if (command->group[0])
		group_kill(command->group);
	else
		lock_command_forward(command, SIGKILL);
}

int lock_command_look(struct lock_command *command)
{
	siginfo_t info = { .si_pid = 0 };

	if (command->has_ended)
		return 0;
	if (waitid(P_PID, (id_t)command->pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
	    info.si_pid == command->pid) {
		command->has_ended = 1;
		command->status = info.si_code == CLD_EXITED ? info.si_status
							     : LOCK_EXIT_SIGNAL + info.si_status;
		return 0;
	}
	info.si_pid = 0;
	if (waitid(P_PID, (id_t)command->pid, &info, WSTOPPED | WNOHANG) ||
	    info.si_pid != command->pid || info.si_status != SIGTSTP)
		return 0;
	lock_command_forward(command, SIGCONT);
	return 1;
}

void lock_command_resume(struct lock_command *command)
{
	if (!command->is_begun || command->has_ended)
		return;
	terminal_give(command);
	lock_command_forward(command, SIGCONT);
}

int lock_command_is_gone(struct lock_command *command)
{
	if (!command->has_ended || (command->group[0] && !group_close(command->group)))
		return 0;
	/* Without a control group nobody can say whether more is left. */
	if (!command->group[0])
		lock_command_forward(command, SIGKILL);
	terminal_take(command);
	return 1;
}
