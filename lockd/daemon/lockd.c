/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd.c - the daemon that owns a node's shared disks: main, signals, start and stop.
 *
 * A heartbeat is a promise to other nodes, so it starts last:
 *  1. options;
 *  2. disks, which are only read;
 *  3. the lock of this node's slot, so that no second lockd serves it;
 *  4. the socket for clients, and the parts (lockd.h);
 *  5. the watchdog;
 *  6. the heartbeat, which is the first to write to a disk.
 * The stop lets go of what is held, then says goodbye on the disks, then to the watchdog.
 */
#include "lockd/daemon/lockd.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "diskhb/key_io.h"
#include "host/clock.h"
#include "host/daemon.h"
#include "host/machine.h"
#include "host/program.h"
#include "lockd/daemon/lockd_cluster_io.h"
#include "lockd/daemon/lockd_disks_io.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_heir_io.h"
#include "lockd/daemon/lockd_server_io.h"
#include "lockd/daemon/lockd_state_io.h"
#include "lockd/daemon/lockd_watch_io.h"
#include "lockd/guard/guard_hand_io.h"
#include "lockd/locks/lock_device_io.h"
#include "watchdog/client/notify_io.h"

enum {
	EXIT_FAULT = 1,
	EXIT_OPTIONS = 2,
	/* How long handles may take to close. A disk that hangs keeps its own. */
	LAST_TURNS_MS = 1500,
	RESTART_AGAIN_MS = 10,
	RESTART_TRIES_A_SECOND = 1000 / RESTART_AGAIN_MS,
};

/* Static: some memory must not be freed at the end, and leak checkers find it through this. */
static struct lockd lockd;
static uv_signal_t signals[3];
static uv_timer_t restart;
/* Whoever sent SIGTERM or SIGUSR1 waits for this process to exit. An exec would forget that. */
static bool stop_is_wanted, restart_is_wanted;

static int fail(const struct err *err)
{
	daemon_log(DAEMON_FAULT, "%s%s%s", err->text, err->next[0] ? "; " : "", err->next);
	return err->rc == RC_CONFIG ? EXIT_OPTIONS : EXIT_FAULT;
}

/* A thread that waits for a disk keeps the process. Neither systemd nor the lock of the slot lets the next lockd start
 * beside it, and its write may still land (S7). So this one serves until no thread waits. */
static void restart_try(uv_timer_t *)
{
	static unsigned tries;
	/* The next one could not start, and so not end the commands in place of a reset. */
	const int is_needed = !lockd.options.cluster && lockd.resting > 0 &&
			      !lockd_disks_work(&lockd);
	const int has_heir = lockd_cluster_heir_would_start(&lockd);

	if (!has_heir || is_needed || disk_any_waits() || lockd_state_drain(&lockd)) {
		if (++tries == RESTART_TRIES_A_SECOND && has_heir)
			daemon_log(DAEMON_WARN,
				   "the restart waits for a disk; see holdfast status");
		if (tries % RESTART_TRIES_A_SECOND == 0)
			notify_send("EXTEND_TIMEOUT_USEC=90000000");
		return;
	}
	/* S8: the next one may not start, for want of its disks. */
	lockd_watch_hand_over(&lockd);
	_exit(0);
}

static void signalled(uv_signal_t *, int number)
{
	stop_is_wanted |= number != SIGUSR1;
	restart_is_wanted = number == SIGUSR1;
	if (number == SIGUSR1) {
		daemon_log(DAEMON_INFO, "ends for a restart; the commands of its locks run on");
		restart_try(&restart);
		uv_timer_start(&restart, restart_try, RESTART_AGAIN_MS, RESTART_AGAIN_MS);
		return;
	}
	uv_timer_stop(&restart);
	lockd.is_restarting = 0;
	lockd_lease_look(&lockd);
	lockd_stop(&lockd, number == SIGTERM ? "told to by SIGTERM" : "told to by SIGINT");
}

static void signals_watch(void)
{
	static const int numbers[] = { SIGTERM, SIGINT, SIGUSR1 };

	uv_timer_init(&lockd.loop, &restart);
	signal(SIGPIPE, SIG_IGN);
	/* A file that has reached its limit is an error of the write. */
	signal(SIGXFSZ, SIG_IGN);
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
		uv_signal_init(&lockd.loop, &signals[i]);
		uv_signal_start(&signals[i], signalled, numbers[i]);
	}
}

static int parts_begin(struct err *err)
{
	for (size_t i = 0; lockd_parts[i]; i++) {
		int rc = lockd_parts[i]->begin ? lockd_parts[i]->begin(&lockd, err) : 0;

		if (rc)
			return rc;
	}
	return 0;
}

static int begin(struct err *err)
{
	int rc = cluster_key_read(lockd.options.key_file, &lockd.key, err);

	if (rc == 0)
		rc = lockd.options.cluster ? lockd_cluster_disks_open(&lockd, err)
					   : lockd_disks_open(&lockd, 0, err);
	if (rc == 0)
		rc = lockd_options_check(&lockd.options, lockd.super.claim_window_ms, err);
	if (rc == 0)
		rc = lockd_state_open(&lockd, err);
	if (rc == 0)
		rc = lockd_server_open(&lockd, err);
	if (rc == 0)
		rc = parts_begin(err);
	/* Before the watchdog: soon after boot the kernel may take seconds for its first random numbers.
	 * They must not pass between the registration there and the first renewal. */
	if (rc == 0)
		machine_random(&lockd.config.nonce, sizeof lockd.config.nonce);
	/* After the parts. One of them refuses to begin while something of an earlier lockd's locks still
	 * runs. Then the watchdog that is about to end it must not have been taken over. */
	if (rc == 0)
		rc = lockd_watch_open(&lockd, err);
	if (rc == 0)
		rc = lockd_heartbeat_begin(&lockd, err);
	return rc;
}

static void last_turn_over(uv_timer_t *timer)
{
	uv_stop(timer->loop);
}

/* Free what can be freed. */
static void finish(void)
{
	uv_timer_t limit;

	rpc_server_close(&lockd.server);
	for (size_t i = 0; lockd_parts[i]; i++)
		if (lockd_parts[i]->end)
			lockd_parts[i]->end(&lockd);
	lockd_heartbeat_close(&lockd);
	lockd_watch_close(&lockd);
	lockd_disks_close(&lockd);
	for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
		if (uv_is_active((uv_handle_t *)&signals[i]))
			uv_close((uv_handle_t *)&signals[i], NULL);
	uv_close((uv_handle_t *)&restart, NULL);
	uv_timer_init(&lockd.loop, &limit);
	uv_timer_start(&limit, last_turn_over, LAST_TURNS_MS, 0);
	uv_unref((uv_handle_t *)&limit);
	uv_run(&lockd.loop, UV_RUN_DEFAULT);
	uv_close((uv_handle_t *)&limit, NULL);
	uv_run(&lockd.loop, UV_RUN_NOWAIT);
	uv_loop_close(&lockd.loop);
	free(lockd.paths);
	cluster_key_wipe(&lockd.key);
	/* Last: until here nobody else may serve this slot. */
	lockd_state_close(&lockd);
}

static int serve(void)
{
	struct err err = { 0 };
	int status;

	/* Whoever stands on the file system of a lock is killed at its release. */
	(void)!chdir("/");
	words_init(&lockd.words);
	signals_watch();
	daemon_harden(lockd.options.priority);
	if (begin(&err)) {
		status = err.rc == RC_CANCELLED ? 0 : fail(&err);
	} else {
		daemon_log(DAEMON_INFO, "node %u (%s) of cluster \"%s\", %u disk(s), at %s",
			   lockd.config.node, lockd.config.name, lockd.super.cluster_name,
			   lockd.disks_count, lockd.options.socket);
		if (!lockd.key.is_set)
			daemon_log(DAEMON_WARN,
				   "cluster \"%s\" " CLUSTER_KEY_NONE "; " CLUSTER_KEY_NONE_NEXT,
				   lockd.super.cluster_name);
		while (!lockd.is_ended)
			uv_run(&lockd.loop, UV_RUN_ONCE);
		status = lockd.exit_status;
	}
	finish();
	return status;
}

/* Returns only if lockd is not to restart, or cannot. */
static int cluster_serve(char **words)
{
	struct err err = { 0 };
	char *program = lockd.program;
	int status, rc = lockd_cluster_read(&lockd.options, &err);

	if (rc == RC_STATE) {
		daemon_log(DAEMON_INFO, "%s; lockd has nothing to do", err.text);
		notify_send("READY=1");
		return 0;
	}
	if (rc)
		return fail(&err);
	/* Now, for an upgrade may replace the file. */
	if (readlink("/proc/self/exe", program, PATH_MAX - 1) < 0)
		snprintf(program, PATH_MAX, "%s", words[0]);
	status = serve();
	if (!lockd.is_restarting || stop_is_wanted || lockd_cluster_is_deleted())
		return status;
	if (disk_any_waits())
		return lockd_heir_run(&lockd, program, words, restart_is_wanted);
	if (restart_is_wanted)
		return status;
	lockd_state_close(&lockd);
	execv(program, words);
	err_set(&err, RC_INTERNAL, "start lockd again", "%.256s: %s", program, strerror(errno));
	return fail(&err);
}

int main(int argc, char **argv)
{
	const char *socket = getenv("HOLDFAST_LOCKD_SOCKET");
	char *first = argv[1]; /* the parser overwrites it */
	struct err err = { 0 };

	program_descriptors_fill();
	if (lockd_options_parse(&lockd.options, argc, argv, &err))
		return fail(&err);
	if (lockd.options.help) {
		lockd_options_help(stdout);
		return 0;
	}
	if (lockd.options.version) {
		puts("lockd " HOLDFAST_VERSION);
		return 0;
	}
	if (lockd.options.frees)
		return lock_devices_free(argv + 1, lockd.options.lease_ms) ?: puts("done") == EOF;
	if (!lockd.options.socket)
		lockd.options.socket = socket && *socket ? socket : LOCKD_SOCKET_PATH;
	if (uv_loop_init(&lockd.loop) != 0)
		abort();
	if (lockd.options.by_hand)
		return guard_by_hand(&lockd, argv[1], argv + 2, &err) ? fail(&err)
								      : puts("done") == EOF;
	argv[1] = first;
	return lockd.options.cluster ? cluster_serve(argv) : serve();
}
