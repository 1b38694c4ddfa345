/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clusterd.c - the daemon that makes this machine a node of a cluster: main, signals, the loop.
 *
 * SIGTERM halts the node in order, and then ends the daemon. SIGUSR1 ends the daemon and stops nothing: the
 * next clusterd takes on the lease, and has to come before that ends. SIGTERM wins over SIGUSR1, in
 * either order: after it no next clusterd comes.
 *
 * A process neither ends nor executes while one of its threads waits for a disk, and no heartbeat would go out
 * meanwhile. So before a restart the loop goes on until no thread writes.
 */
#include "cluster/daemon/clusterd.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <sodium.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/option.h"
#include "base/timing_cluster.h"
#include "cluster/client/clusterd_client_io.h"
#include "cluster/daemon/heir_io.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/node_io.h"
#include "cluster/daemon/stand_in_io.h"
#include "host/clock.h"
#include "watchdog/client/notify_io.h"

enum {
	EXIT_FAULT = 1,
	EXIT_OPTIONS = 2,
	FAREWELL_MS = 200, /* for the last answers and events to go out */
};

static struct clusterd clusterd;
static uv_timer_t ticker, farewell;
static char own_path[PATH_MAX];
static int signals_fd;
static int is_replaced; /* by SIGUSR1 */
static pid_t replacer;	/* who has sent it */

static struct {
	unsigned priority;
	int halted, watchdog_timeout, help, version;
} given = { .priority = 50 };

static const struct option_row rows[] = {
	{ "socket", 0, "PATH",
	  "listen at this absolute path; default: $HOLDFAST_CLUSTERD_SOCKET, else "
	  "/run/holdfast/clusterd.sock",
	  .text = &clusterd.socket },
	{ "halted", 0, NULL, "after a boot, wait for cmrunnode instead of joining",
	  .flag = &given.halted },
	{ "priority", 0, "N", "real-time priority; 0: none", .number = &given.priority,
	  .most = 99 },
	{ "watchdog-timeout", 0, NULL, "print the --timeout for watchdogd, or \"none\", and exit",
	  .flag = &given.watchdog_timeout },
	{ "help", 'h', NULL, "this help", .flag = &given.help },
	{ "version", 'V', NULL, "version of clusterd", .flag = &given.version },
	{ 0 },
};

static int fail(const struct err *err)
{
	daemon_log(DAEMON_FAULT, "%s%s%s", err->text, err->next[0] ? "; " : "", err->next);
	return err->rc == RC_CONFIG ? EXIT_OPTIONS : EXIT_FAULT;
}

/* ---- the end ---- */

static void parts_end(void)
{
	mono_t deadline = mono_add_ms(clock_now(), timing_beat_ms(clusterd.conf->member_ms) / 4);

	FOR_EACH_PART (part, end)
		part->end(&clusterd, deadline);
}

static void restart_wish(void)
{
	clusterd.is_restarting |= !clusterd.is_ending && (clusterd.is_outdated || is_replaced);
}

/* Not exit(): it would wait for a worker on a disk that hangs. */
static void restart(void)
{
	char priority[16];
	const char *const argv[] = {
		program_invocation_name, "--socket", clusterd.socket, "--priority", priority, NULL
	};

	if (clusterd.is_ending)
		return;
	FOR_EACH_PART (part, is_writing)
		if (part->is_writing())
			return;
	if (is_replaced && stand_in_is_forsaken(clusterd.memory, replacer)) {
		is_replaced = clusterd.is_restarting = 0;
		return;
	}
	/* A new configuration does not wait: the other nodes use it already. */
	if ((!clusterd.is_outdated && power_is_being_cut()) ||
	    (clusterd.memory->first && !heir_would_start(&clusterd, own_path, restart_wish))) {
		clusterd.is_restarting = 0;
		return;
	}
	parts_end();
	snprintf(priority, sizeof priority, "%u", given.priority);
	if (is_replaced && clusterd.memory->first)
		stand_in_start(clusterd.memory, own_path, (char *const *)argv);
	if (is_replaced)
		_exit(0);
	execv(own_path, (char *const *)argv);
	daemon_log(DAEMON_FAULT, "%s: %s; restart clusterd for the new configuration", own_path,
		   strerror(errno));
	clusterd.is_outdated = clusterd.is_restarting = 0;
}

static void signalled(uv_poll_t *, int, int)
{
	struct signalfd_siginfo info;

	if (read(signals_fd, &info, sizeof info) != sizeof info)
		return;
	if (clusterd.is_ending)
		return;
	if (info.ssi_signo == SIGUSR1) {
		daemon_log(DAEMON_INFO, "ends for a restart; what runs goes on");
		is_replaced = clusterd.is_restarting = 1;
		replacer = (pid_t)info.ssi_pid;
		return;
	}
	clusterd.is_ending = 1;
	clusterd.is_restarting = 0;
	notify_send("STOPPING=1");
}

/* A restart of the unit would pull lockd in, which has no options any more. */
enum { EXIT_DELETED = 3 };

static int file_is_deleted(void)
{
	char path[PATH_MAX];

	return access(cluster_file_path(path, CLUSTER_FILE_APPLIED), F_OK) && errno == ENOENT;
}

static void farewell_over(uv_timer_t *)
{
	if (clusterd.is_ending && clusterd.state == CLUSTERD_HALTED) {
		parts_end();
		memory_text_set(clusterd.memory, "", 0); /* it may hold passwords */
		unlink(clusterd.socket);
		if (!file_is_deleted())
			_exit(0);
		memory_remove(clusterd.memory, clusterd.socket);
		_exit(EXIT_DELETED);
	}
	restart_wish();
}

/* ---- the loop ---- */

/* libuv reaps its children at once. One that is still there a tick later is from before an exec. */
static void strays_reap(void)
{
	static pid_t seen;
	siginfo_t info = { 0 };

	waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT);
	if (info.si_pid && info.si_pid == seen)
		waitpid(seen, NULL, WNOHANG);
	seen = info.si_pid;
}

static void ticked(uv_timer_t *)
{
	mono_t now = clock_now();

	node_settle(&clusterd);
	notify_alive(now);
	/* The restart waits. If systemd killed us for that, the heartbeats would end. */
	if (is_replaced && !clusterd.is_ending)
		notify_send("EXTEND_TIMEOUT_USEC=90000000");
	strays_reap();
	FOR_EACH_PART (part, tick)
		part->tick(&clusterd, now);
}

/* Before the loop sleeps: all that follows from what has happened. */
static void settle(uv_prepare_t *)
{
	for (node_settle(&clusterd); clusterd.has_changed; node_settle(&clusterd)) {
		clusterd.has_changed = 0;
		FOR_EACH_PART (part, changed)
			part->changed(&clusterd);
	}
	if ((clusterd.is_ending ? clusterd.state == CLUSTERD_HALTED
				: clusterd.is_outdated || is_replaced) &&
	    !uv_is_active((uv_handle_t *)&farewell))
		uv_timer_start(&farewell, farewell_over, FAREWELL_MS, 0);
	if (clusterd.is_restarting)
		node_between_saves(restart);
}

/* They stay blocked in all threads, and so across an exec: one that comes then waits for the next program.
 * libuv unblocks them in children. */
static void signals_block(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGUSR1);
	sigprocmask(SIG_BLOCK, &set, NULL);
	signals_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

static void loop_begin(void)
{
	static uv_poll_t signals;
	static uv_prepare_t before_sleep;

	if (uv_loop_init(&clusterd.loop) != 0 || sodium_init() < 0 || signals_fd < 0 ||
	    uv_poll_init(&clusterd.loop, &signals, signals_fd) != 0)
		abort();
	/* A file that has reached its limit is an error of the write. */
	signal(SIGXFSZ, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	uv_poll_start(&signals, UV_READABLE, signalled);
	uv_prepare_init(&clusterd.loop, &before_sleep);
	uv_prepare_start(&before_sleep, settle);
	uv_timer_init(&clusterd.loop, &farewell);
	uv_timer_init(&clusterd.loop, &ticker);
	uv_timer_start(&ticker, ticked, 0, timing_beat_ms(clusterd.conf->member_ms));
}

/* ---- the beginning ---- */

static void arbiters_add(const struct cluster_file *file, int is_former)
{
	for (unsigned a = 0; a < file->conf.arbiters_count; a++) {
		const struct cluster_arbiter *conf = &file->conf.arbiters[a];
		const char *name = conf->kind == CLUSTER_DISK
					   ? file->conf.nodes[file->self].disks[conf->disk]
					   : conf->address;
		int is_known = 0;

		for (unsigned b = 0; b < clusterd.arbiters_count; b++)
			is_known |= strcmp(clusterd.arbiters[b].name, name) == 0 &&
				    clusterd.arbiters[b].conf->port == conf->port;
		if (!is_former || !is_known)
			clusterd.arbiters[clusterd.arbiters_count++] = (struct clusterd_arbiter){
				.conf = conf, .name = name, .is_former = is_former
			};
	}
}

/* S12: with a file that somebody has replaced, an heir could miss its peers and drop them. Without a lease the file counts, so
 * that an admin can bring a newer one. */
static int file_load(struct cluster_file *file, struct err *err)
{
	const struct memory *memory;
	struct err ignored;

	/* A machine that is no node gets no memory. */
	if ((cluster_file_load(file, CLUSTER_FILE_APPLIED, err) &&
	     memory_check(clusterd.socket, &ignored)) ||
	    memory_open(&clusterd.memory, clusterd.socket, err))
		return err->rc;
	memory = clusterd.memory;
	if (memory->member_since && mono_before(clock_now(), memory->lease.until) &&
	    cluster_file_take(file, memory->text, memory->text_bytes, &ignored) == 0)
		return 0;
	if (cluster_file_load(file, CLUSTER_FILE_APPLIED, err)) {
		/* The last one has ended in order, and the cluster was deleted since. */
		if (!memory->text_bytes && file_is_deleted())
			memory_remove(clusterd.memory, clusterd.socket);
		return err->rc;
	}
	memory_text_set(clusterd.memory, file->text, file->bytes);
	return 0;
}

static int configure(struct err *err)
{
	static struct cluster_file former;
	struct err ignored;

	if (file_load(&clusterd.file, err))
		return err->rc;
	/* S12: no lease passes to another node. */
	if (clusterd.memory->member_since && clusterd.memory->self &&
	    clusterd.memory->self != clusterd.file.self)
		return err_set(
			err, RC_CONFIG, "give it its name back; see node-name in clusterd(8)",
			"this machine has been a member as node %u, and now calls itself %s",
			clusterd.memory->self, clusterd.file.conf.nodes[clusterd.file.self].name);
	clusterd.memory->self = clusterd.file.self;
	clusterd.conf = &clusterd.file.conf;
	clusterd.self = clusterd.file.self;
	clusterd.view = &clusterd.node.views.view;
	clusterd.channels = clusterd.conf->heartbeats_count +
			    !!clusterd.conf->nodes[clusterd.self].serial;
	arbiters_add(&clusterd.file, 0);
	if (cluster_file_load(&former, CLUSTER_FILE_FORMER, &ignored))
		return 0;
	arbiters_add(&former, 1);
	clusterd.former = &former;
	return 0;
}

/* Children parse what devices say, and run the admin's programs. They get no priority.
 * Threads must keep it, which rules out SCHED_RESET_ON_FORK. libuv's loop spins while a thread is inside
 * uv_async_send(), and a thread of lower priority on the same processor would not get out of there. */
static void priority_drop(void)
{
	sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){ 0 });
}

static int begin(struct err *err)
{
	size_t size = sizeof own_path;

	if (clusterd.socket[0] != '/')
		return err_set(err, RC_CONFIG, "begin it with /",
			       "socket %.200s: not an absolute path", clusterd.socket);
	/* Whoever stands on the file system of a package is killed at its stop. */
	(void)!chdir("/");
	signals_block();
	uv_exepath(own_path, &size);
	daemon_harden((int)given.priority);
	pthread_atfork(NULL, NULL, priority_drop);
	if (stand_in_relieve(clusterd.socket, err) || configure(err))
		return err->rc;
	if (given.halted && !clusterd.memory->incarnation)
		clusterd.memory->is_halted = 1;
	loop_begin();
	if (child_host_init(&clusterd.children, &clusterd.loop, err))
		return err->rc;
	FOR_EACH_PART (part, begin)
		if (part->begin(&clusterd, err))
			return err->rc;
	return 0;
}

/* For the unit of watchdogd, which reads no configuration. Drivers take whole seconds. */
static int watchdog_timeout_print(void)
{
	struct err err;

	if (cluster_file_load(&clusterd.file, CLUSTER_FILE_APPLIED, &err))
		return fail(&err);
	if (clusterd.file.conf.watchdog_ms)
		printf("%u\n", clusterd.file.conf.watchdog_ms / 1000);
	else
		puts("none");
	return 0;
}

static void help(void)
{
	char text[2048];

	options_help(rows, text, sizeof text);
	printf("Usage: clusterd [OPTION]...\n\n"
	       "Make this machine a node of its cluster: heartbeats, views, the lease, fencing of "
	       "lost nodes.\n"
	       "holdfast cluster create makes a cluster.\n\n"
	       "Options:\n%s\nManual: man clusterd\n",
	       text);
}

enum { FAILED_PAUSE_MS = 200 };

int main(int argc, char **argv)
{
	struct err err = { 0 };
	struct stat found;

	if (options_read(rows, NULL, argc - 1, argv + 1, &err) > 0)
		err_set(&err, RC_CONFIG, "see clusterd --help", "%s: is no option", argv[1]);
	if (err.rc)
		return fail(&err);
	if (given.help)
		help();
	else if (given.version)
		puts("clusterd " HOLDFAST_VERSION);
	if (given.help || given.version)
		return 0;
	if (given.watchdog_timeout)
		return watchdog_timeout_print();
	if (!clusterd.socket)
		clusterd.socket = rpc_daemon_socket(&clusterd_daemon);
	if (begin(&err)) {
		/* A socket that stays tells cmdeleteconf that this node may be a member. */
		if (clusterd.memory && !clusterd.memory->member_since &&
		    !clusterd.memory->armed_ms && lstat(clusterd.socket, &found) == 0 &&
		    S_ISSOCK(found.st_mode))
			unlink(clusterd.socket);
		/* Its unit restarts it without a pause. */
		clock_sleep_until(mono_add_ms(clock_now(), FAILED_PAUSE_MS));
		return fail(&err);
	}
	daemon_log(DAEMON_INFO, "node %u (%s) of cluster \"%s\", at %s", clusterd.self,
		   clusterd_name(&clusterd, clusterd.self), clusterd.conf->name, clusterd.socket);
	notify_send("READY=1");
	return uv_run(&clusterd.loop, UV_RUN_DEFAULT);
}
