/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packages_io.c - the part of clusterd that stands before packaged: it passes requests in, and events out.
 *
 * Caller: the list of parts. So roles, remote commands and the history exist once. The ops are in docs/internals/packaged-protocol.md.
 */
#include <stdlib.h>

#include "cluster/client/clusterd_client_io.h"
#include "cluster/client/keepers_io.h"
#include "cluster/daemon/clusterd.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/remote/remote.h"
#include "host/clock.h"
#include "host/json.h"

enum {
	FRESH_MS = 2000,       /* a verdict that no `apply` has taken is dropped after this */
	PASSED_MAX = 16,       /* requests of users that packaged has yet to answer */
	LOOKS_PASSED_MAX = 12, /* the rest is for those who may do more than look */
	USER_PASSED_MAX = 4,   /* those of one user */
};

/* Of users, and of root. A connection has room for so many requests only, and root must always get through. */
static struct rpc_link links[2];

/* A request of a user counts until packaged has answered it, even if its client has gone. */
static json_t *passed_by;

struct passed {
	struct rpc_call *call;
	json_t *by; /* in passed_by; NULL: root */
};

static void answered(void *context, const json_t *answer, const struct err *err)
{
	struct passed *passed = context;
	json_t *fields = err ? NULL : json_copy((json_t *)answer);

	for (size_t i = 0; i < json_array_size(passed_by); i++)
		if (json_array_get(passed_by, i) == passed->by) {
			json_array_remove(passed_by, i);
			break;
		}
	json_object_del(fields, "id");
	clusterd_call_end(&passed->call, fields, err);
	free(passed);
}

static int user_has_room(const struct clusterd *daemon, const struct rpc_call *call)
{
	const char *asker = clusterd_asker(call);
	unsigned own = 0;

	for (size_t i = 0; i < json_array_size(passed_by); i++)
		own += strcmp(json_string_value(json_array_get(passed_by, i)), asker) == 0;
	return own < USER_PASSED_MAX &&
	       json_array_size(passed_by) < (role_of(daemon->conf, call->request) > ROLE_MONITOR
						     ? PASSED_MAX
						     : LOOKS_PASSED_MAX);
}

/* One request may cost packaged many milliseconds. So it serves those of users in turns, between its own work. */
static void pass(struct clusterd *daemon, struct rpc_call *call)
{
	const int is_root = !!role_is_root(call->request);
	struct rpc_link *link = &links[is_root];
	struct passed *passed;
	json_t *fields, *by;
	struct err err;

	if (!is_root && !user_has_room(daemon, call)) {
		err_set(&err, RC_BUSY, "try again",
			"packaged: has not answered the earlier requests of users yet");
		rpc_call_fail(call, &err);
		return;
	}
	passed = calloc(1, sizeof *passed);
	passed_by = passed_by ?: json_array();
	by = json_string(clusterd_asker(call)) ?: json_string("?");
	if (!passed || (!is_root && json_array_append(passed_by, by)))
		abort();
	passed->by = is_root ? NULL : by;
	link->loop = &daemon->loop;
	link->daemon = &packaged_daemon;
	fields = json_copy((json_t *)call->request);
	json_object_del(fields, "id");
	json_object_set_new(fields, "by", by);
	json_object_set_new(fields, "paced", json_boolean(!is_root));
	clusterd_call_keep(&passed->call, call);
	if (rpc_link_ask(link, call->op, fields, answered, passed, &err))
		answered(passed, NULL, &err);
}

static int is_score(const char *text)
{
	const char *rest = text + (*text == '-' || *text == '+');
	const size_t digits = strspn(rest, "0123456789");

	return (digits >= 1 && digits <= 10 && !rest[digits]) || strcmp(rest, "INFINITY") == 0;
}

/* Agents run as root, and some hand what they read to a shell. */
static void value_run(struct clusterd *daemon, struct rpc_call *call)
{
	const json_t *request = call->request;
	const char *value = json_string_value(json_object_get(request, "value"));
	struct err err;

	if (role_is_root(request) || !value || is_score(value) ||
	    member_is(request, "value", "up") || member_is(request, "value", "down") ||
	    member_is(request, "value", "unknown")) {
		pass(daemon, call);
		return;
	}
	err_set(&err, RC_PRIVILEGE, "use up, down, unknown or a number",
		"request: only root may set such a value");
	rpc_call_fail(call, &err);
}

static void tell_run(struct clusterd *daemon, struct rpc_call *call)
{
	json_t *event;
	size_t i;

	json_array_foreach (json_object_get(call->request, "events"), i, event) {
		const json_int_t weight = member_number(event, "weight");
		json_t *fields = json_object_get(event, "fields");

		clusterd_event(daemon, json_object_get(fields, "op") ? "command" : "package",
			       weight == DAEMON_FAULT || weight == DAEMON_WARN
				       ? (enum daemon_weight)weight
				       : DAEMON_INFO,
			       json_incref(fields), "%s", member_text(event, "text"));
	}
	rpc_call_ok(call, NULL);
}

/* The records of starts by hand that were there when clusterd began. */
static json_t *earlier;

static int begin(struct clusterd *, struct err *err)
{
	earlier = keepers_records(err);
	return earlier ? 0 : err->rc;
}

/* As a rule there can be none, and then the disk is not touched. */
static int records_add(json_t *answer, struct err *err)
{
	json_t *records = json_object_size(earlier) || keepers_claims() >= 0 ? keepers_records(err)
									     : json_object();
	json_t *unseen, *sum;
	const char *name;
	void *next;

	if (!records)
		return err->rc;
	unseen = json_array();
	json_object_foreach_safe (earlier, next, name, sum) {
		if (json_object_get(records, name) && keepers_lack(name))
			json_array_append_new(unseen, json_string(name));
		else
			json_object_del(earlier, name);
	}
	json_object_set_new(answer, "unseen", unseen);
	json_object_update_missing(json_object_get(answer, "checksums"), records);
	json_decref(records);
	return 0;
}

/* S1: it is not passed on, for a node without packaged may run something by hand. */
static void by_hand_run(struct clusterd *daemon, struct rpc_call *call)
{
	const char *boot = daemon->memory->boot;
	struct err err;
	json_t *answer = keepers_by_hand(&err);

	if (answer && records_add(answer, &err) == 0) {
		json_object_set_new(answer, "boot", json_string(boot));
		rpc_call_ok(call, answer);
		return;
	}
	json_decref(answer);
	err.rc = RC_STATE; /* the asker must not take it for a node that is out of reach */
	rpc_call_fail_with(call, &err, json_pack("{s:s}", "boot", boot));
}

/* The files are read only while this node may be fenced for its former boot. */
static void tick(struct clusterd *daemon, mono_t now)
{
	const struct view *view = daemon->view;
	json_t *answer = NULL;
	struct err ignored;

	(void)now;
	if (daemon->conf->nodes[daemon->self].has_power &&
	    (!view->epoch || view->bounds.reset_ms == VIEW_UNBOUNDED) &&
	    (!daemon->node.views.is_quorate || nodes_have(view->lost, daemon->self)))
		answer = keepers_by_hand(&ignored);
	node_runs_by_hand(daemon, member_is_true(answer, "claimed") ||
					  json_array_size(json_object_get(answer, "names")));
	json_decref(answer);
}

static void status(struct clusterd *daemon, json_t *object)
{
	if (daemon->node.runs_by_hand &&
	    nodes_have(daemon->view->lost & daemon->view->members, daemon->self))
		json_object_set_new(object, "spared", json_true());
}

/* ---- a new cluster file must fit the packages that run ---- */

static struct {
	json_t *question;
	int is_awaited;
	mono_t fresh_until;
	struct err err;
	uint64_t version; /* of the table that it has judged */
} verdict;

static void judged(void *daemon, const json_t *answer, const struct err *err)
{
	verdict.is_awaited = 0;
	verdict.version = (uint64_t)member_number(answer, "version");
	if (err && err->rc == RC_BUSY)
		return; /* it is asked again with the next tick */
	verdict.err = err ? *err : (struct err){ 0 };
	verdict.fresh_until = mono_add_ms(clock_now(), FRESH_MS);
	((struct clusterd *)daemon)->has_changed = 1;
}

static void guards_compare(const struct cluster_conf *a, const struct cluster_conf *b,
			   json_t *differing)
{
	for (unsigned g = 0; g < a->guards_count; g++)
		if (!cluster_guards_same(a, b, a->guards[g].lock))
			json_object_set_new(differing, a->guards[g].lock, json_true());
}

static int leaves_lock_disks(const struct cluster_conf *now, const struct cluster_conf *next)
{
	return now->disks_count && !cluster_disks_same(now, next);
}

/* By address, the name of its node. */
static json_t *addresses_of(const struct cluster_conf *conf)
{
	json_t *addresses = json_object();

	FOR_EACH_NODE (n, conf->node_set) {
		const struct cluster_node *node = &conf->nodes[n];

		for (unsigned i = 0; i < conf->heartbeats_count; i++)
			if (node->heartbeats[i].ip)
				json_object_set_new(addresses, node->heartbeats[i].ip,
						    json_string(node->name));
		for (unsigned i = 0; i < node->stationary_count; i++)
			json_object_set_new(addresses, node->stationary[i].ip,
					    json_string(node->name));
	}
	return addresses;
}

static json_t *addresses_added(const struct cluster_conf *now, const struct cluster_conf *next)
{
	json_t *added = addresses_of(next), *known = addresses_of(now), *node;
	const char *ip;

	json_object_foreach (known, ip, node) {
		json_object_del(added, ip);
	}
	json_decref(known);
	return added;
}

/* Would a takeover wait less for the last writes? */
static int shortens_drain(const struct cluster_conf *now, const struct cluster_conf *next)
{
	return next->drain_ms < now->drain_ms || next->drift_ppm < now->drift_ppm;
}

static int concerns_packages(const struct cluster_conf *now, const struct cluster_conf *next)
{
	json_t *added = addresses_added(now, next);
	const int has_addresses = json_object_size(added) > 0;

	json_decref(added);
	return has_addresses || !cluster_guards_same(now, next, NULL) ||
	       shortens_drain(now, next) || leaves_lock_disks(now, next) ||
	       now->node_set != next->node_set;
}

static json_t *question_make(const struct cluster_conf *now, const struct cluster_conf *next)
{
	json_t *guards = json_object(), *removed = json_object(), *disks = json_array();

	guards_compare(now, next, guards);
	guards_compare(next, now, guards);
	for (unsigned g = 0; g < next->guards_count; g++)
		if (json_object_get(guards, next->guards[g].lock) && next->guards[g].url[0] == '/')
			json_array_append_new(disks,
					      json_pack("{s:s, s:s}", "lock", next->guards[g].lock,
							"path", next->guards[g].url));
	FOR_EACH_NODE (n, now->node_set & ~next->node_set)
		json_object_set_new(removed, now->nodes[n].name, json_true());
	return json_pack("{s:o, s:o, s:o, s:b, s:b, s:o, s:b}", "guards", guards, "disks", disks,
			 "removed", removed, "lock_disks", leaves_lock_disks(now, next), "shortens",
			 shortens_drain(now, next), "addresses", addresses_added(now, next), "adds",
			 next->node_set & ~now->node_set);
}

static int allows(struct clusterd *daemon, const struct cluster_conf *next, struct err *err)
{
	json_t *question;
	int is_answered;

	if (!clusterd_table_version(daemon) || !concerns_packages(daemon->conf, next))
		return 0;
	if (verdict.is_awaited)
		return CLUSTERD_NOT_YET;
	question = question_make(daemon->conf, next);
	/* S5: a package may have started since. An older packaged tells no version. */
	is_answered = json_equal(question, verdict.question) &&
		      (!verdict.version || verdict.version == clusterd_table_version(daemon)) &&
		      mono_before(clock_now(), verdict.fresh_until);
	json_decref(verdict.question);
	verdict.question = question;
	verdict.fresh_until = (mono_t){ 0 };
	if (is_answered) {
		*err = verdict.err;
		return err->rc;
	}
	if (clusterd_ask(daemon, "packages-allow", json_copy(question), judged, daemon, err))
		return err->rc;
	verdict.is_awaited = 1;
	return CLUSTERD_NOT_YET;
}

static const struct clusterd_op ops[] = {
	{ "packages", pass, ROLE_MONITOR, 0 },
	{ "packages-here", pass, ROLE_MONITOR, 0 },
	{ "packages-outdated", pass, ROLE_MONITOR, 0 },
	{ "package-here", pass, ROLE_MONITOR, 0 },
	{ "package-why", pass, ROLE_MONITOR, 0 },
	{ "package-plan", pass, ROLE_MONITOR, 0 },
	{ "package-public-config", pass, ROLE_MONITOR, 0 },
	{ "package-script", pass, ROLE_MONITOR, 0 },
	{ "values", pass, ROLE_MONITOR, 0 },
	{ "package-log", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-start", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-probe", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-stop", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-move", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-set", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-reset", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "value-set", value_run, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-detach", pass, ROLE_FULL_ADMIN, 0 },
	{ "package-attach", pass, ROLE_FULL_ADMIN, 0 },
	{ "package-forget", pass, ROLE_FULL_ADMIN, 0 },
	{ "package-forget-node", pass, ROLE_FULL_ADMIN, 0 },
	{ "package-config", pass, ROLE_ROOT, 0 },
	{ "package-apply", pass, ROLE_ROOT, 0 },
	{ "package-delete", pass, ROLE_ROOT, 0 },
	{ "package-validate", pass, ROLE_ROOT, 0 },
	{ "device-ids", pass, ROLE_ROOT, 0 },
	{ "package-probe-text", pass, ROLE_ROOT, 0 },
	{ "package-leftovers", pass, ROLE_ROOT, 0 },
	{ "packages-by-hand", by_hand_run, ROLE_ROOT, 0 },
	{ "packages-allow", pass, ROLE_ROOT, 0 },
	{ "package-tell", tell_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part packages_part = {
	.ops = ops, .begin = begin, .tick = tick, .status = status, .allows = allows
};
