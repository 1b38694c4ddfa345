/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * role_io.c - the role of whoever asks, by USER_NAME, USER_HOST and USER_ROLE; see remote.h.
 *
 * The kernel tells a user's number, and the configuration has names. A directory service may hang, so a child
 * looks them up: all at once, when a user connects or asks and the last result is old. Root never waits for that.
 */
#include <stdlib.h>

#include "cluster/daemon/node_io.h"
#include "cluster/remote/remote.h"
#include "host/clock.h"
#include "host/json.h"

enum {
	WAITING_MAX = 32,
	USER_WAITING_MAX = 8,
	FRESH_MS = 10000,
	LOOKUP_MS = 3000,
	QUIET_MS = 60000
};

static struct {
	uid_t uids[CLUSTER_USERS_MAX]; /* by line of the configuration; 0: there is no such user */
	mono_t fresh_until;
	int is_looking, has_failed;
	struct waiting {
		struct rpc_call *call;
		const struct clusterd_op *op;
		uid_t uid;
	} waiting[WAITING_MAX];
	unsigned waiting_count;
} users;

int role_is_root(const json_t *request)
{
	return member_is(json_object_get(request, "as"), "user", "root");
}

const char *clusterd_asker(const struct rpc_call *call)
{
	const json_t *as = json_object_get(call->request, "as");
	static char asker[160];

	snprintf(asker, sizeof asker, "%s@%s", member_text(as, "user"), member_text(as, "host"));
	return asker;
}

enum cluster_role role_of(const struct cluster_conf *conf, const json_t *request)
{
	enum cluster_role role = role_is_root(request) ? ROLE_ROOT : ROLE_NONE;
	const json_t *as = json_object_get(request, "as");

	for (const struct cluster_user *user = conf->users; user < conf->users + conf->users_count;
	     user++)
		if ((!user->name || member_is(as, "user", user->name)) &&
		    (!user->host || member_is(as, "host", user->host)) && user->role > role)
			role = user->role;
	return role;
}

/* A user whom the configuration does not name goes by his number. */
static json_t *user_name(const struct cluster_conf *conf, uid_t uid)
{
	if (rpc_is_privileged(uid))
		return json_string("root");
	for (unsigned i = 0; i < conf->users_count; i++)
		if (users.uids[i] == uid)
			return json_string(conf->users[i].name);
	return json_sprintf("#%u", (unsigned)uid);
}

static json_t *as_make(struct clusterd *daemon, uid_t uid)
{
	return json_pack("{s:o, s:s}", "user", user_name(daemon->conf, uid), "host",
			 clusterd_name(daemon, daemon->self));
}

/* Not as an event, and not each one: any user can cause them. */
static void refusal_log(const struct err *err)
{
	static unsigned long count;
	static mono_t quiet_until;

	count++;
	if (!mono_reached(clock_now(), quiet_until))
		return;
	quiet_until = mono_add_ms(clock_now(), QUIET_MS);
	daemon_log(DAEMON_WARN, "%s (refusal %lu)", err->text, count);
}

static void judge(struct clusterd *daemon, const struct clusterd_op *op, struct rpc_call *call)
{
	static const char *const roles[] = { "", "MONITOR", "PACKAGE_ADMIN", "FULL_ADMIN", "root" };
	struct err err;

	/* Root alone may speak for another. */
	if (!rpc_is_privileged(call->uid) || !json_object_get(call->request, "as")) {
		json_object_del((json_t *)call->request, "as");
		json_object_set_new((json_t *)call->request, "as", as_make(daemon, call->uid));
	}
	if (role_of(daemon->conf, call->request) >= op->role) {
		remote_route(daemon, op, call);
		return;
	}
	err_set(&err, RC_PRIVILEGE,
		op->role == ROLE_ROOT ? "ask as root"
		: users.has_failed    ? "the user database does not answer; ask as root"
				      : "see USER_ROLE in holdfast.conf(5)",
		"%s: may not ask \"%s\", which needs %s", clusterd_asker(call), op->name,
		roles[op->role]);
	refusal_log(&err);
	rpc_call_fail(call, &err);
}

/* ---- names ---- */

/* From lines of passwd(5); 0 if the name is not there. */
static uid_t uid_find(const char *lines, const char *name)
{
	size_t length = strlen(name);

	for (const char *end; (end = strchr(lines, '\n')); lines = end + 1) {
		const char *number;

		if (strncmp(lines, name, length) != 0 || lines[length] != ':')
			continue;
		number = strchr(lines + length + 1, ':');
		if (number && number < end)
			return (uid_t)strtoul(number + 1, NULL, 10);
	}
	return 0;
}

/* A number may be another user's by now. So no name has a role until the next answer. */
static void lookup_fail(const char *why)
{
	if (!users.has_failed)
		daemon_log(DAEMON_WARN, "users cannot be looked up, and so have no role: %s", why);
	users.has_failed = 1;
	memset(users.uids, 0, sizeof users.uids);
}

static void looked_up(void *context, const struct child_result *result)
{
	struct clusterd *daemon = context;
	const struct cluster_conf *conf = daemon->conf;

	for (unsigned i = 0; i < conf->users_count && result->exit_status >= 0; i++)
		users.uids[i] = conf->users[i].name ? uid_find(result->out, conf->users[i].name)
						    : 0;
	if (result->exit_status < 0)
		lookup_fail("getent passwd has given no answer in time");
	else
		users.has_failed = 0;
	users.is_looking = 0;
	node_settle(daemon); /* S6 */
	for (unsigned i = 0; i < users.waiting_count; i++)
		if (users.waiting[i].call)
			judge(daemon, users.waiting[i].op, users.waiting[i].call);
	users.waiting_count = 0;
}

static void lookup_renew(struct clusterd *daemon)
{
	const mono_t now = clock_now();
	const char *args[CLUSTER_USERS_MAX + 3] = { "--", "passwd" }, **next = args + 2;
	const struct child_spec spec = { .path = "/usr/bin/getent",
					 .args = args,
					 .output_max = 32768,
					 .deadline = mono_add_ms(now, LOOKUP_MS) };
	struct err err;

	if (users.is_looking || !mono_reached(now, users.fresh_until))
		return;
	users.fresh_until = mono_add_ms(now, FRESH_MS);
	for (unsigned i = 0; i < daemon->conf->users_count; i++)
		if (daemon->conf->users[i].name)
			*next++ = daemon->conf->users[i].name;
	if (!args[2])
		return;
	users.is_looking = child_start(&daemon->children, &spec, looked_up, daemon, &err) != NULL;
	if (!users.is_looking)
		lookup_fail(err.text);
}

unsigned role_rank(void *context, uid_t uid)
{
	struct clusterd *daemon = context;
	json_t *request = json_pack("{s:o}", "as", as_make(daemon, uid));
	const enum cluster_role role = role_of(daemon->conf, request);

	json_decref(request);
	lookup_renew(daemon);
	return role;
}

static int has_room_to_wait(uid_t uid)
{
	unsigned own = 0;

	for (unsigned i = 0; i < users.waiting_count; i++)
		own += users.waiting[i].uid == uid;
	return users.waiting_count < WAITING_MAX && own < USER_WAITING_MAX;
}

void role_admit(struct clusterd *daemon, const struct clusterd_op *op, struct rpc_call *call)
{
	int is_user = !rpc_is_privileged(call->uid);
	struct err err;

	if (is_user)
		lookup_renew(daemon);
	if (!is_user || !users.is_looking) {
		judge(daemon, op, call);
	} else if (has_room_to_wait(call->uid)) {
		users.waiting[users.waiting_count].uid = call->uid;
		users.waiting[users.waiting_count].op = op;
		clusterd_call_keep(&users.waiting[users.waiting_count++].call, call);
	} else {
		err_set(&err, RC_BUSY, "try again", "clusterd: is looking up the names of users");
		rpc_call_fail(call, &err);
	}
}
