/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packaged.c - the daemon that takes this node's steps of the plan: main, the loop, the socket, events.
 *
 * Its end stops nothing. Packages stop when their node halts, and that is clusterd's to say.
 */
#include "failover/daemon/packaged.h"

#include <unistd.h>

#include "base/option.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/boot_timer.h"
#include "host/confine.h"
#include "watchdog/client/notify_io.h"

enum { EXIT_FAULT = 1, EXIT_OPTIONS = 2, EVENTS_MAX = 2048, EVENTS_AT_ONCE = 24 };

struct packaged packaged;

static struct boot_timer timer;
static mono_t wake_at;

static struct {
	json_t *unsent;
	int is_sending;
} events;

static int wants_help, wants_version;

static const struct option_row rows[] = {
	{ "help", 'h', NULL, "this help", .flag = &wants_help },
	{ "version", 'V', NULL, "version of packaged", .flag = &wants_version },
	{ 0 },
};

void *allocated(void *memory)
{
	if (!memory)
		abort();
	return memory;
}

const char *node_name(unsigned node)
{
	return packaged.world.conf->nodes[node].name ?: "?";
}

/* ---- events ---- */

void packaged_tell(enum daemon_weight weight, json_t *fields, const char *fmt, ...)
{
	char text[DAEMON_TEXT_BYTES];
	va_list ap;

	va_start(ap, fmt);
	daemon_format(text, fmt, ap);
	va_end(ap);
	if (!packaged.clusterd.client)
		daemon_log(weight, "%s", text);
	if (json_array_size(events.unsent) == EVENTS_MAX)
		json_array_remove(events.unsent, 0);
	json_array_append_new(events.unsent, json_pack("{s:i, s:s, s:o}", "weight", (int)weight,
						       "text", text, "fields", fields));
}

static void events_sent(void *, const json_t *, const struct err *)
{
	events.is_sending = 0;
}

static void events_send(void)
{
	struct err err;
	json_t *some;

	if (events.is_sending || !json_array_size(events.unsent) || !packaged.clusterd.client)
		return;
	some = json_array();
	while (json_array_size(events.unsent) && json_array_size(some) < EVENTS_AT_ONCE) {
		json_array_append(some, json_array_get(events.unsent, 0));
		json_array_remove(events.unsent, 0);
	}
	events.is_sending = rpc_link_ask(&packaged.clusterd, "package-tell",
					 json_pack("{s:o}", "events", some), events_sent, NULL,
					 &err) == 0;
}

/* ---- requests ---- */

static int look_run(struct rpc_call *call, const struct look_op *op, struct err *err)
{
	int p = op->run ? 0 : mirror_find(member_text(call->request, "name"), err);

	if (p < 0)
		return p;
	if (op->run)
		op->run(call);
	else
		op->run_for(call, (unsigned)p);
	return 0;
}

static int op_run(struct rpc_call *call, struct err *err)
{
	for (const struct change_op *op = change_ops; op->name; op++)
		if (strcmp(op->name, call->op) == 0) {
			turn_request(call, op);
			return 0;
		}
	if (packaged.version < 0)
		return err_set(err, RC_BUSY, "try again", "packaged: has not read the log yet");
	for (const struct look_op *op = look_ops; op->name; op++)
		if (strcmp(op->name, call->op) == 0)
			return look_run(call, op, err);
	return err_set(err, RC_UNSUPPORTED, "see docs/internals/packaged-protocol.md",
		       "request: this packaged knows no op \"%s\"", call->op);
}

static void call_run(struct rpc_call *call)
{
	struct err err;

	if (member_is_true(call->request, "paced"))
		rpc_call_pace(call);
	if (op_run(call, &err))
		rpc_call_fail(call, &err);
}

/* ---- the loop ---- */

int is_due(mono_t when)
{
	if (mono_reached(clock_now(), when))
		return 1;
	wake_at = mono_min(wake_at, when);
	return 0;
}

static void settle(uv_prepare_t *)
{
	wake_at = MONO_NEVER;
	mirror_settle();
	crashes_settle();
	drop_ins_settle();
	machine_settle();
	turn_settle();
	machine_settle();
	spares_settle();
	log_reads_settle();
	hangs_settle();
	events_send();
	boot_timer_set(&timer, wake_at);
}

static void timer_fired(struct boot_timer *fired)
{
	(void)fired; /* the loop has woken, and settles before it sleeps */
}

static void heard(void *, const json_t *object)
{
	machine_lease_heard(object);
}

/* Not exit(): it would wait for a worker on a disk that hangs. */
static void signalled(int)
{
	_exit(0);
}

static int begin(struct err *err)
{
	static const char *const no_topics[] = { NULL };
	static struct rpc_server *server;
	static uv_prepare_t before_sleep;
	const struct rpc_service service = { .name = "packaged",
					     .path = rpc_daemon_socket(&packaged_daemon),
					     .topics = no_topics,
					     .run = call_run };

	/* Whoever stands on the file system of a package is killed at its stop. */
	(void)!chdir("/");
	confine_secrets();
	signal(SIGTERM, signalled);
	signal(SIGUSR1, signalled);
	signal(SIGHUP, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
	if (uv_loop_init(&packaged.loop) ||
	    boot_timer_init(&timer, &packaged.loop, timer_fired, NULL))
		abort();
	uv_prepare_init(&packaged.loop, &before_sleep);
	uv_prepare_start(&before_sleep, settle);
	events.unsent = json_array();
	packaged.socket = service.path;
	packaged.clusterd = (struct rpc_link){ .loop = &packaged.loop,
					       .daemon = &clusterd_daemon,
					       .heard = heard };
	if (machine_boot_text(packaged.boot, err) ||
	    child_host_init(&packaged.children, &packaged.loop, err) || mirror_begin(err) ||
	    rpc_server_open(&server, &packaged.loop, &service, err))
		return err->rc;
	values_begin();
	crashes_begin();
	return machine_begin(err);
}

int main(int argc, char **argv)
{
	struct err err = { 0 };
	char text[512];

	if (options_read(rows, NULL, argc - 1, argv + 1, &err) > 0)
		err_set(&err, RC_CONFIG, "see packaged --help", "%s: is no option", argv[1]);
	if (!err.rc && wants_help) {
		options_help(rows, text, sizeof text);
		printf("Usage: packaged [OPTION]...\n\nStart, watch and stop the packages of this "
		       "node.\n"
		       "holdfast package add makes a package.\n\nOptions:\n%s\nManual: man "
		       "packaged\n",
		       text);
		return 0;
	}
	if (!err.rc && wants_version) {
		puts("packaged " HOLDFAST_VERSION);
		return 0;
	}
	if (err.rc || begin(&err)) {
		daemon_log(DAEMON_FAULT, "%s%s%s", err.text, err.next[0] ? "; " : "", err.next);
		return err.rc == RC_CONFIG ? EXIT_OPTIONS : EXIT_FAULT;
	}
	notify_send("READY=1");
	return uv_run(&packaged.loop, UV_RUN_DEFAULT);
}
