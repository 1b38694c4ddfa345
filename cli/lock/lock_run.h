/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_run.h - what the files of `holdfast lock run` share: lock_run.c talks to lockd and decides,
 * lock_command.c has the command's side of it.
 *
 * Callers: these files.
 */
#ifndef HOLDFAST_CLI_LOCK_RUN_H
#define HOLDFAST_CLI_LOCK_RUN_H

#include <jansson.h>
#include <signal.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "cli/lock/cmd_lock.h"
#include "host/group.h"

/* The command: a process that waits at a gate until the lock is got, so that its control group is
 * known to lockd before anything of it runs. */
struct lock_command {
	const struct cli *cli;
	char *const *argv;
	char group[GROUP_NAME_BYTES]; /* its control group; empty: none, as --no-cgroup says */
	pid_t pid;		      /* leader of its process group; 0: it was abandoned */
	int gate;		      /* what is written here lets it begin */
	int is_begun;
	int terminal;	       /* -1: none, or this process is not in its foreground */
	int has_ended, status; /* status as an exit status */
	sigset_t mask_before;
};

/* Options of `lock run`; lock_run.c. */
enum { LOCK_DEVICES_MAX = 16 };

extern struct lock_run_given {
	const char *devices[LOCK_DEVICES_MAX];
	unsigned devices_count;
	uint32_t wait_ms; /* UINT32_MAX: for as long as it takes */
	int no_cgroup;
} lock_run_given;

/* Fork it, in a control group of its own unless --no-cgroup was given. Signals that the caller waits for
 * are blocked already; mask_before is what they were. 0, or *err. */
int lock_command_fork(struct lock_command *command, struct err *err);

/* Open the gate: it runs, with the lock's name, term, node and reservation key ("": none) in its
 * environment, and has the terminal if this process had it. */
void lock_command_start(struct lock_command *command, const char *name, uint64_t term,
			unsigned node, const char *key);

/* It is not to run at all. */
void lock_command_abandon(struct lock_command *command);

/* To its process group, as from the terminal. */
void lock_command_forward(const struct lock_command *command, int number);

/* SIGTERM, or SIGKILL, to all of its processes, wherever they have gone. */
void lock_command_end(const struct lock_command *command);
void lock_command_kill(const struct lock_command *command);

/* What has become of it? A key of the terminal does not stop it: 1 when one tried to. */
int lock_command_look(struct lock_command *command);

/* SIGCONT: this process was put into the foreground again, maybe. */
void lock_command_resume(struct lock_command *command);

/* 1 when no process of it is left; then the terminal is this process's again. */
int lock_command_is_gone(struct lock_command *command);

/* ---- lock_run_devices.c ---- */

/* Add the lock's data disks to lock_run_given.devices, and check that all devices are free. The added names
 * point into `status`, which is lockd's and may be NULL. 0, or *err. */
int lock_run_devices_check(const char *name, const json_t *status, struct err *err);

/* ---- lock_run_package.c ---- */

/* Does packaged know a package of this name? Ask before the lock, for it may take seconds. */
int lock_run_package_is_logged(const char *name);

/* With the lock won in a cluster: 0 unless its package runs all the same. S1: *err also if a member cannot tell. */
int lock_run_package_check(const char *name, int is_logged, struct err *err);

/* ---- lock_run_say.c: lines on stderr, about the lock that cli->args[0] names ---- */

void lock_run_say(const struct cli *cli, const char *text);

/* A progress line of lockd that comes before the lock is got. */
void lock_run_say_waiting(const struct cli *cli, const char *word, const json_t *object);

/* What proves that the former holder has ended; nothing after an orderly release. */
void lock_run_say_proof(const struct cli *cli, const json_t *granted);

#endif
