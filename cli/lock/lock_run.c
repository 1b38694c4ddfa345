/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_run.c - `holdfast lock run NAME -- COMMAND`: hold a lock of the cluster while a command runs.
 *
 * lockd holds the lock until this process tells it to release it, or the connection between them ends. It
 * tells again and again until when the lease of this node lasts. This process goes by what it was told last, so the
 * command ends in time also when lockd hangs or is gone:
 *
 *	term_left_ms before the end of the lease	SIGTERM
 *	kill_left_ms before the end of the lease	SIGKILL
 *
 * A new lockd that starts in time finds the command by its control group. This process then comes back to its lock
 * (the op "resume"). In a cluster the lease is clusterd's, and meanwhile this process asks there.
 *
 * The lock is released when no process of the command is left. If this process is killed, lockd ends the
 * command (lockd/locks/lock_run_io.h).
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/common/options.h"
#include "cli/lock/cmd_lock.h"
#include "cli/lock/lock_run.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

enum {
	CONNECT_MS = 5000,
	UNLOCK_MS = 10000,
	HALT_UNLOCK_MS =
		250, /* S8: no halt waits long for a lock disk; the keeper waits for the devices */
	AGAIN_MS = 250,	     /* how often a node that is not active yet is asked */
	LOOK_MS = 50,	     /* how often an ending command is looked at */
	GRACE_MS = 3000,     /* for what a command has left behind when it has ended by itself */
	HAND_OVER_MS = 5000, /* to lockd, what SIGKILL does not end */
	LINES_AT_ONCE = 64,
};

enum phase {
	PHASE_WAIT,   /* for the lock */
	PHASE_RUN,    /* the command runs, or until kill_at what it has left behind */
	PHASE_END,    /* it was asked to end; killed at kill_at */
	PHASE_KILL,   /* it is being killed */
	PHASE_UNLOCK, /* nothing of it is left; lockd was told */
	PHASE_OVER,
};

struct run {
	const struct cli *cli;
	const char *name;
	struct lock_command command;
	struct rpc_client *client;
	json_t *status; /* of lockd; the names of the data disks point into it */
	int signals, linked;
	int is_back;	  /* lockd was asked to go on, and has not said yes yet */
	int is_orderly;	  /* the command has succeeded by itself, and left no process */
	int is_package;	  /* the log has one of this name */
	int is_halted;	  /* by the keeper of a package */
	int is_signalled; /* all of the command has had its SIGTERM */
	int64_t grace_ms; /* HOLDFAST_LOCK_GRACE_MS; 0: not given */
	enum phase phase;
	json_int_t lock_id, unlock_id;
	json_int_t epoch; /* of the term; 0: it rests on no view */
	int exit;	  /* 0: the command's own */
	mono_t lease_until, kill_at, give_up;
	int64_t term_left_ms, kill_left_ms;
	mono_t wait_until; /* for the lock */
	mono_t again_at;   /* when to ask lockd again; MONO_NEVER: no need */
	char stage[32];	   /* lockd's stage as last printed, while it is not active */
};

static const int forwarded[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2 };
/* These are blocked too. The terminal must not stop the process that watches the lease. */
static const int held_back[] = { SIGCHLD, SIGCONT, SIGTSTP, SIGTTIN, SIGTTOU };

/* ---- ending the command ---- */

static void run_kill(struct run *run)
{
	run->phase = PHASE_KILL;
	run->give_up = mono_add_ms(clock_now(), HAND_OVER_MS);
	lock_command_kill(&run->command);
}

static mono_t lease_end_less(const struct run *run, int64_t ms)
{
	return mono_add_ms(run->lease_until, -ms);
}

/* Only once: many a daemon takes a second signal for "do not save". */
static void run_signal(struct run *run)
{
	if (!run->is_signalled)
		lock_command_end(&run->command);
	run->is_signalled = 1;
}

/* End the command. `status` says why. */
static void run_end(struct run *run, int status, mono_t kill_at)
{
	if (run->phase != PHASE_RUN)
		return;
	if (!run->exit && !run->command.has_ended)
		run->exit = status;
	/* Fix the moment of the kill now. Once the lock is lost, a late renewal must not delay it. */
	run->kill_at = mono_min(run->kill_at,
				mono_min(kill_at, lease_end_less(run, run->kill_left_ms)));
	run->phase = PHASE_END;
	run_signal(run);
}

static int is_ending(const struct run *run)
{
	return run->phase == PHASE_END || (run->phase == PHASE_RUN && run->command.has_ended);
}

/* lockd's connection has ended, or makes no sense any more. */
static void link_lost(struct run *run, const char *why)
{
	if (!run->linked)
		return;
	run->linked = 0;
	switch (run->phase) {
	case PHASE_WAIT:
		/* In a cluster lockd restarts with each new configuration, and a standby outlasts that. */
		if (json_object_get(run->status, "view") &&
		    mono_before(clock_now(), run->wait_until)) {
			run->again_at = mono_add_ms(clock_now(), AGAIN_MS);
			break;
		}
		lock_run_say(run->cli, why);
		run->exit = LOCK_EXIT_NO_LOCKD;
		run->phase = PHASE_OVER;
		break;
	case PHASE_RUN:
		if (run->command.group[0]) {
			lock_run_say(run->cli,
				     "lockd is gone; the command goes on while the lease lasts");
			run->again_at = mono_add_ms(clock_now(), run->epoch ? 0 : AGAIN_MS);
			break;
		}
		lock_run_say(run->cli, "lockd is gone; the command is ended before the lease is");
		run_end(run, LOCK_EXIT_NO_LOCKD, MONO_NEVER);
		break;
	case PHASE_UNLOCK:
		lock_run_say(run->cli,
			     "the command has ended while no lockd was connected: the next "
			     "one releases the lock, or else the end of the lease does");
		run->phase = PHASE_OVER;
		break;
	case PHASE_END:
	case PHASE_KILL:
	case PHASE_OVER:
		break;
	}
}

/* ---- what lockd says ---- */

static void told_lease(struct run *run, const json_t *object)
{
	run->lease_until.ns = member_number(object, "until_ns");
	if (!json_object_get(object, "term_left_ms"))
		return;
	run->term_left_ms = member_number(object, "term_left_ms");
	run->kill_left_ms = member_number(object, "kill_left_ms");
}

static void told_end(struct run *run, const char *why, mono_t kill_at)
{
	char text[256];

	snprintf(text, sizeof text, "the command is ended: %.200s", why);
	lock_run_say(run->cli, text);
	run_end(run, LOCK_EXIT_LOST, kill_at);
}

static void told_granted(struct run *run, const json_t *object)
{
	struct err err;

	told_lease(run, object);
	run->epoch = member_number(object, "epoch");
	if (run->epoch && lock_run_package_check(run->name, run->is_package, &err)) {
		cli_fail(run->cli, &err);
		run->exit = LOCK_EXIT_NOT_GOT;
		run->phase = PHASE_OVER;
		return;
	}
	/* S6: the grant may be old. The command does not start on a lease that is nearly over. */
	if (mono_reached(clock_now(), lease_end_less(run, run->term_left_ms))) {
		lock_run_say(
			run->cli,
			"got, but the lease was over when this was read; the command is not begun");
		run->exit = LOCK_EXIT_LOST;
		run->phase = PHASE_OVER;
		return;
	}
	run->phase = PHASE_RUN;
	lock_run_say_proof(run->cli, object);
	lock_command_start(&run->command, run->name, (uint64_t)member_number(object, "term"),
			   (unsigned)member_number(object, "node"), member_text(object, "key"));
}

/* lockd is still ending leftovers. Each such report extends our wait. */
static void told_left(struct run *run, const char *text)
{
	char line[400];

	if (run->phase != PHASE_UNLOCK)
		return;
	run->give_up = mono_add_ms(clock_now(), UNLOCK_MS);
	snprintf(line, sizeof line, "the lock is not free yet: %s", text);
	lock_run_say(run->cli, line);
}

static void progress_take(struct run *run, const json_t *object)
{
	const char *word = member_text(object, "progress");

	if (run->phase == PHASE_WAIT && strcmp(word, "granted") == 0) {
		told_granted(run, object);
	} else if (run->phase == PHASE_WAIT && lock_run_given.wait_ms &&
		   strcmp(word, "waiting") == 0 && member_is(object, "command", "(package)")) {
		/* It would run in the midst of the next move or takeover, on the package's data. */
		lock_run_say(run->cli,
			     "its package holds it; stop that first: holdfast package stop");
		run->exit = LOCK_EXIT_NOT_GOT;
		run->phase = PHASE_OVER;
	} else if (run->phase == PHASE_WAIT) {
		lock_run_say_waiting(run->cli, word, object);
	} else if (strcmp(word, "left") == 0) {
		told_left(run, member_text(object, "text"));
	} else if (strcmp(word, "paths") == 0 || strcmp(word, "unwritten") == 0) {
		lock_run_say(run->cli, member_text(object, "text"));
	} else if (strcmp(word, "lease") == 0) {
		if (run->is_back)
			lock_run_say(run->cli, "lockd is back, and the lock still held");
		run->is_back = 0;
		told_lease(run, object);
	} else if (strcmp(word, "end") == 0 && run->phase == PHASE_RUN) {
		told_end(run, member_text(object, "text"), MONO_NEVER);
	}
}

/* Did lockd refuse only because this node is not active yet? Then we ask again. */
static int is_not_active_yet(struct run *run, const json_t *object)
{
	const char *stage = member_text(object, "stage");
	mono_t now = clock_now();

	if (run->phase != PHASE_WAIT || !stage[0] || strcmp(stage, "dying") == 0 ||
	    strcmp(stage, "leaving") == 0 || mono_reached(now, run->wait_until))
		return 0;
	run->again_at = mono_min(mono_add_ms(now, AGAIN_MS), run->wait_until);
	if (strcmp(stage, run->stage) != 0) {
		char text[128];

		snprintf(run->stage, sizeof run->stage, "%s", stage);
		snprintf(text, sizeof text, "waiting; this node is not active on its disks (%s)",
			 run->stage);
		lock_run_say(run->cli, text);
	}
	return 1;
}

/* The lock was won, and then a disk did not answer in time. A standby does not give up for that. */
static int is_worth_another_try(struct run *run, const json_t *object)
{
	const char *cause = member_text(object, "cause");
	const mono_t again_at = mono_add_ms(clock_now(), AGAIN_MS);

	if (run->phase != PHASE_WAIT || mono_reached(again_at, run->wait_until) ||
	    (strcmp(cause, "timeout") != 0 && strcmp(cause, "unreachable") != 0))
		return 0;
	lock_run_say(run->cli, "waiting for another try");
	run->again_at = again_at;
	return 1;
}

/* The final answer to "lock": it is not held any more, or never was. */
static void lock_over(struct run *run, const json_t *object)
{
	int fine = json_is_true(json_object_get(object, "ok"));

	run->lock_id = 0;
	if (is_not_active_yet(run, object))
		return;
	if (!fine)
		lock_run_say(run->cli, member_text(object, "error"));
	if (is_worth_another_try(run, object))
		return;
	switch (run->phase) {
	case PHASE_WAIT:
		run->exit = LOCK_EXIT_NOT_GOT;
		run->phase = PHASE_OVER;
		break;
	case PHASE_RUN:
	case PHASE_END:
		run->exit = LOCK_EXIT_LOST;
		run_kill(run);
		break;
	case PHASE_UNLOCK:
		/* lockd has killed it, or its last writes may have been refused. */
		if (!fine && !run->exit)
			run->exit = LOCK_EXIT_LOST;
		run->phase = PHASE_OVER;
		break;
	case PHASE_KILL:
	case PHASE_OVER:
		break;
	}
}

static void line_take(struct run *run, const json_t *object)
{
	json_int_t id = member_number(object, "id");

	if (json_object_get(object, "progress"))
		progress_take(run, object);
	else if (id == run->lock_id && json_object_get(object, "ok"))
		lock_over(run, object);
}

static void link_read(struct run *run)
{
	struct err err = { .rc = 0 };

	for (int i = 0; run->linked && i < LINES_AT_ONCE; i++) {
		json_t *object = NULL;
		int rc = rpc_client_next(run->client, clock_now(), &object, &err);

		if (rc == RC_TIMEOUT)
			return;
		if (rc) {
			link_lost(run, err.text);
			return;
		}
		line_take(run, object);
		json_decref(object);
	}
}

/* ---- signals ---- */

static void signal_take(struct run *run, int number)
{
	if (number == SIGCHLD)
		return; /* command_look() */
	if (number == SIGCONT) {
		lock_command_resume(&run->command);
		return;
	}
	for (size_t i = 0; i < sizeof forwarded / sizeof forwarded[0]; i++) {
		if (forwarded[i] != number)
			continue;
		if (run->phase == PHASE_WAIT) {
			run->exit = LOCK_EXIT_SIGNAL + number;
			run->phase = PHASE_OVER;
		} else if (number == SIGTERM && run->grace_ms) {
			run->is_halted = 1;
			run->give_up = mono_add_ms(clock_now(), HALT_UNLOCK_MS);
			run->is_signalled &= run->phase != PHASE_RUN || run->command.has_ended;
			run_signal(run);
		} else if (run->phase < PHASE_UNLOCK) {
			lock_command_forward(&run->command, number);
		}
	}
}

static void signals_read(struct run *run)
{
	struct signalfd_siginfo info;

	while (read(run->signals, &info, sizeof info) == sizeof info)
		signal_take(run, (int)info.ssi_signo);
}

static void command_look(struct run *run)
{
	if (lock_command_look(&run->command))
		lock_run_say(run->cli, "a command that holds a lock is not suspended");
	if (!run->command.has_ended || run->phase > PHASE_RUN || !mono_is_never(run->kill_at))
		return;
	if (run->phase == PHASE_WAIT) {
		run->exit = LOCK_EXIT_FAILED;
		run->phase = PHASE_OVER;
		return;
	}
	run->is_orderly = run->command.status == 0 && lock_command_is_gone(&run->command);
	run->kill_at = mono_add_ms(clock_now(), run->grace_ms ?: GRACE_MS);
	run_signal(run);
}

static int signals_begin(struct run *run, struct err *err)
{
	struct sigaction hangup;
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < sizeof forwarded / sizeof forwarded[0]; i++)
		sigaddset(&set, forwarded[i]);
	for (size_t i = 0; i < sizeof held_back / sizeof held_back[0]; i++)
		sigaddset(&set, held_back[i]);
	if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler == SIG_IGN)
		sigdelset(&set, SIGHUP);
	sigprocmask(SIG_BLOCK, &set, &run->command.mask_before);
	/* With SIGCHLD ignored, the child would leave no zombie, and its pid could be reused at once. */
	signal(SIGCHLD, SIG_DFL);
	run->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (run->signals < 0)
		return err_set(err, RC_INTERNAL, NULL, "cannot wait for signals: %s",
			       strerror(errno));
	return 0;
}

/* ---- asking ---- */

static json_t *lock_request(const struct run *run)
{
	json_t *fields;
	/* The program's name alone: it stands on the shared disk, and arguments may be secrets. */
	const char *slash = strrchr(run->command.argv[0], '/');
	const char *program = slash ? slash + 1 : run->command.argv[0];
	char clean[128], user[64];

	text_clean(clean, sizeof clean, program, strlen(program));
	lock_user(user, sizeof user);
	fields = json_pack("{s:s, s:I, s:s, s:s}", "name", run->name, "pid",
			   (json_int_t)run->command.pid, "command", clean, "by", user);
	if (fields && run->command.group[0])
		json_object_set_new(fields, "group", json_string(run->command.group));
	if (fields && lock_run_given.devices_count) {
		json_t *devices = json_array();

		for (unsigned i = 0; i < lock_run_given.devices_count; i++)
			json_array_append_new(devices, json_string(lock_run_given.devices[i]));
		json_object_set_new(fields, "devices", devices);
	}
	if (fields && lock_run_given.wait_ms != UINT32_MAX)
		json_object_set_new(fields, "wait_ms",
				    json_integer(mono_left_ms(clock_now(), run->wait_until)));
	return fields;
}

/* ---- the loop ---- */

static void unlock(struct run *run)
{
	struct err err = { .rc = 0 };

	run->phase = PHASE_UNLOCK;
	if (!run->lock_id) {
		run->phase = PHASE_OVER;
	} else if (!run->linked) {
		run->linked = 1;
		link_lost(run, "");
	} else if (rpc_client_post(
			   run->client, "unlock",
			   json_pack("{s:s, s:b}", "name", run->name, "orderly", run->is_orderly),
			   &run->unlock_id, &err)) {
		link_lost(run, err.text);
	}
	run->give_up = mono_add_ms(clock_now(), run->is_halted ? HALT_UNLOCK_MS : UNLOCK_MS);
}

static int reconnect(struct run *run, struct err *err)
{
	rpc_client_close(run->client);
	run->client = NULL;
	return rpc_client_open(&run->client, &lockd_daemon, NULL,
			       mono_add_ms(clock_now(), AGAIN_MS), err);
}

static void ask_again(struct run *run)
{
	struct err err = { .rc = 0 };
	const int rc = run->linked ? 0 : reconnect(run, &err);

	run->linked = 1;
	run->again_at = MONO_NEVER;
	if (rc || rpc_client_post(run->client, "lock", lock_request(run), &run->lock_id, &err))
		link_lost(run, err.text);
}

/* lockd is still a dependant of clusterd's lease, so the watchdog stands behind the answer. */
static void lease_fetch(struct run *run)
{
	const int64_t left_ms = mono_left_ms(clock_now(), lease_end_less(run, run->term_left_ms));
	struct err err = { .rc = 0 };
	json_t *lease = NULL;

	if (rpc_client_ask(&clusterd_daemon, "lock-lease", json_pack("{s:I}", "epoch", run->epoch),
			   left_ms < CONNECT_MS ? left_ms : CONNECT_MS, &lease, &err) == 0) {
		told_lease(run, lease);
	} else if (err.rc == RC_STATE) {
		told_end(run, err.text, mono_add_ms(clock_now(), run->kill_left_ms));
	}
	json_decref(lease);
}

/* Return to our lock, if a new lockd has started. */
static void resume(struct run *run)
{
	struct err err = { .rc = 0 };
	json_t *fields;

	if (run->epoch)
		lease_fetch(run);
	run->again_at = mono_add_ms(clock_now(), run->epoch ? LOOK_MS : AGAIN_MS);
	if (reconnect(run, &err))
		return;
	fields = json_pack("{s:s, s:I}", "name", run->name, "pid", (json_int_t)run->command.pid);
	if (rpc_client_post(run->client, "resume", fields, &run->lock_id, &err))
		return;
	run->linked = run->is_back = 1;
	run->again_at = MONO_NEVER;
}

/* Act on every deadline that has passed. */
static void run_look(struct run *run)
{
	mono_t now = clock_now();

	if (run->phase == PHASE_WAIT && mono_reached(now, run->again_at))
		ask_again(run);
	if (run->phase == PHASE_RUN && mono_reached(now, lease_end_less(run, run->term_left_ms))) {
		lock_run_say(run->cli,
			     run->epoch ? "the command is ended: this node's lease in the cluster "
					  "was not renewed, see holdfast status"
			     : run->linked
				     ? "the command is ended: the lease was not renewed; the "
				       "lock disks or lockd do not answer, see holdfast status"
				     : "the command is ended: no lockd has come back in time");
		run_end(run, run->linked ? LOCK_EXIT_LOST : LOCK_EXIT_NO_LOCKD, MONO_NEVER);
	}
	if (run->phase == PHASE_RUN && !run->linked && mono_reached(now, run->again_at))
		resume(run);
	if (is_ending(run)) {
		if (lock_command_is_gone(&run->command))
			unlock(run);
		else if (mono_reached(now, mono_min(run->kill_at,
						    lease_end_less(run, run->kill_left_ms))))
			run_kill(run);
	} else if (run->phase == PHASE_KILL) {
		if (lock_command_is_gone(&run->command) || mono_reached(now, run->give_up))
			unlock(run);
		else
			lock_command_kill(&run->command);
	} else if (run->phase == PHASE_UNLOCK && mono_reached(now, run->give_up)) {
		lock_run_say(
			run->cli,
			"the command has ended, but lockd does not say that the lock is released");
		run->phase = PHASE_OVER;
	}
}

static int wait_ms(const struct run *run)
{
	mono_t until = MONO_NEVER;
	int64_t left;

	if (is_ending(run) || run->phase == PHASE_KILL)
		return LOOK_MS;
	if (run->phase == PHASE_WAIT)
		until = run->again_at;
	else if (run->phase == PHASE_RUN)
		until = mono_min(run->again_at, lease_end_less(run, run->term_left_ms));
	else if (run->phase == PHASE_UNLOCK)
		until = run->give_up;
	left = mono_left_ms(clock_now(), until);
	return left > INT32_MAX ? -1 : (int)left;
}

static void run_loop(struct run *run)
{
	while (run->phase != PHASE_OVER) {
		struct pollfd fds[2] = {
			{ .fd = run->signals, .events = POLLIN },
			{ .fd = run->linked ? rpc_client_fd(run->client) : -1, .events = POLLIN },
		};

		if (poll(fds, 2, wait_ms(run)) < 0 && errno != EINTR) {
			lock_run_say(run->cli, strerror(errno));
			run_end(run, LOCK_EXIT_FAILED, clock_now());
		}
		/* Check the lease first, because all other news may be stale (S6). */
		if (fds[1].revents)
			link_read(run);
		run_look(run);
		signals_read(run);
		command_look(run);
		run_look(run);
	}
}

/* ---- the command line ---- */

struct lock_run_given lock_run_given = { .wait_ms = UINT32_MAX };

const struct option_row lock_run_options[] = {
	{ "wait", 0, "SECONDS",
	  "how long to wait for the lock, 0: not at all; default: forever, but never for a "
	  "package's lock",
	  .seconds = &lock_run_given.wait_ms, .most = TIMEOUT_MAX_MS },
	{ "device", 0, "PATH",
	  "a block device that the lock protects: the lock is released only when nothing uses the "
	  "device; may be repeated",
	  .list = lock_run_given.devices, .count = &lock_run_given.devices_count,
	  .most = LOCK_DEVICES_MAX },
	{ "no-cgroup", 0, NULL,
	  "run the command without a control group of its own, so some of its processes may be "
	  "missed",
	  .flag = &lock_run_given.no_cgroup },
	{ 0 },
};

static int run_begin(struct run *run, struct err *err)
{
	struct err ignored;

	/* Without an answer our request lacks the data disks, and lockd refuses it. */
	rpc_client_ask(&lockd_daemon, "status", NULL, CONNECT_MS, &run->status, &ignored);
	run->is_package = json_object_get(run->status, "view") &&
			  lock_run_package_is_logged(run->name);
	if (lock_run_devices_check(run->name, run->status, err))
		return LOCK_EXIT_FAILED;
	if (signals_begin(run, err) || lock_command_fork(&run->command, err))
		return LOCK_EXIT_FAILED;
	if (rpc_client_open(&run->client, &lockd_daemon, NULL, mono_add_ms(clock_now(), CONNECT_MS),
			    err) ||
	    rpc_client_post(run->client, "lock", lock_request(run), &run->lock_id, err)) {
		lock_command_abandon(&run->command);
		return LOCK_EXIT_NO_LOCKD;
	}
	run->linked = 1;
	return 0;
}

int lock_run_command(struct cli *cli)
{
	struct run run = {
		.cli = cli,
		.signals = -1,
		.grace_ms = (uint32_t)strtoul(getenv("HOLDFAST_LOCK_GRACE_MS") ?: "", NULL, 10),
		.lease_until = MONO_NEVER,
		.kill_at = MONO_NEVER,
		.wait_until = MONO_NEVER,
		.again_at = MONO_NEVER,
	};
	struct err err = { .rc = 0 };
	int status;

	if (cli->args_count < 2)
		return cli_usage(cli, "%s",
				 cli->args_count ? "which command? put it behind \"--\""
						 : "which lock, and which command?");
	run.name = cli->args[0];
	run.command.cli = cli;
	run.command.argv = cli->args + 1;
	if (lock_name_check(cli, run.name))
		return CLI_EXIT_USAGE;
	if (lock_run_given.wait_ms != UINT32_MAX)
		run.wait_until = mono_add_ms(clock_now(), lock_run_given.wait_ms);
	status = run_begin(&run, &err);
	if (status) {
		cli_fail(cli, &err);
	} else {
		run_loop(&run);
		if (!run.command.is_begun)
			lock_command_abandon(&run.command);
		status = run.exit ? run.exit : run.command.status;
	}
	rpc_client_close(run.client);
	json_decref(run.status);
	if (run.signals >= 0)
		close(run.signals);
	cli->exit_status = status;
	return CLI_EXIT_COMMAND;
}
