/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * addresses_io.c - the part that ties floating addresses to the lease, and tells of subnets; see addresses.h.
 *
 * All addresses together are one dependant of the lease. So the node neither leaves nor begins anew while it has one.
 */
#include "cluster/addresses/addresses.h"

#include <stdlib.h>

#include "cluster/channels/channels.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/events/errand_io.h"
#include "host/clock.h"
#include "host/json.h"

#define DEPENDANT "addresses"

enum { QUESTIONS_MAX = 64 };

enum question_kind { QUESTION_RENEWAL, QUESTION_PRESENCE, QUESTION_SUBNETS };

/* A request that the next round answers. */
struct question {
	struct rpc_call *call; /* NULL: free */
	enum question_kind kind;
	struct ip ip;
	int is_in_round;
};

static struct {
	struct clusterd *daemon;
	struct errands errands;
	struct errand errand;
	uv_timer_t timer;
	struct round round;
	int is_due, announces;
	struct question questions[QUESTIONS_MAX];
} part;

#define FOR_EACH_HELD(it)                                                                          \
	for (struct held *it = part.round.held; it && it < part.round.held + part.round.count; it++)

#define FOR_EACH_QUESTION(it)                                                                      \
	for (struct question *it = part.questions; it < part.questions + QUESTIONS_MAX; it++)      \
		if (it->call)

/* ---- the list, between two rounds ---- */

static struct held *held_find(const struct ip *ip)
{
	FOR_EACH_HELD (it)
		if (ip_same(&it->address.ip, ip))
			return it;
	return NULL;
}

static void held_forget(struct held *it)
{
	*it = part.round.held[--part.round.count];
}

/* Do as the file of this address says. S1: one that cannot be read changes nothing, or no halt would remove the address. */
static void held_load(const struct ip *ip)
{
	struct round *round = &part.round;
	struct held *it = held_find(ip);
	struct floating address;
	const int rc = floating_load(round->home, ip, &address);

	if (rc == RC_STATE && it)
		held_forget(it);
	if (rc)
		return;
	if (!it) {
		struct held *all = reallocarray(round->held, round->count + 1, sizeof *all);

		if (!all)
			return;
		round->held = all;
		it = &all[round->count++];
		*it = (struct held){ .side = FLOATING_SIDES };
	}
	it->address = address;
	it->must_go = 0;
	address_core_doubt(&it->core);
}

/* ---- answers ---- */

/* S1: null until that is known. For the address of a package `interface` is its own standby, or
 * "" if it has none. For a subnet it is nullptr, and the standby of any address there will do. */
static json_t *subnet_is_up(const char *text, const char *interface)
{
	const struct round *round = &part.round;
	const struct netlink_address *own;
	struct ip ip;

	if (!text || ip_read(&ip, text))
		return json_false();
	own = floating_subnet(round->addresses, round->subnets_count, &ip);
	if (own && round->subnets[own - round->addresses].has_link) {
		const enum interface_reach reach = interface_reach(
			round->subnets[own - round->addresses].interface);

		return reach == INTERFACE_UNTOLD ? json_null()
						 : json_boolean(reach == INTERFACE_PASSES);
	}
	if (interface)
		return json_boolean(floating_look(round->home, interface).has_link);
	FOR_EACH_HELD (it)
		if (it->lan.has_link && it->address.interfaces[FLOATING_STANDBY][0] &&
		    ip_contains(&it->address.ip, &ip))
			return json_true();
	return json_false();
}

static json_t *subnets_answer(const json_t *request)
{
	const json_t *subnets = json_object_get(request, "subnets");
	const json_t *interfaces = json_object_get(request, "interfaces");
	json_t *up = json_array();

	for (size_t i = 0; i < json_array_size(subnets); i++) {
		const char *subnet = json_string_value(json_array_get(subnets, i));

		json_array_append_new(up, subnet_is_up(subnet, json_string_value(json_object_get(
								       interfaces, subnet))));
	}
	return json_pack("{s:o}", "up", up);
}

/* One that is detached, or runs by hand, is only in the kernel. */
static int is_present(const struct ip *ip)
{
	for (size_t i = 0; i < part.round.subnets_count; i++)
		if (part.round.addresses[i].is_floating && ip_same(&part.round.addresses[i].ip, ip))
			return 1;
	return held_find(ip) != NULL;
}

static void question_answer(struct question *question)
{
	const struct held *it = held_find(&question->ip);
	struct err err = { 0 };
	json_t *answer = NULL;

	if (question->kind == QUESTION_RENEWAL) {
		answer = json_pack("{s:b, s:b}", "accepts", 1, "held",
				   it && !it->core.is_doubted && !it->core.is_removed);
		if (it)
			err = it->why;
	} else if (part.round.subnets_rc) {
		err_set(&err, RC_BUSY, "try again", "subnets: %s",
			strerror(-part.round.subnets_rc));
	} else if (question->kind == QUESTION_PRESENCE) {
		answer = json_pack("{s:b}", "listed", is_present(&question->ip));
	} else {
		answer = subnets_answer(question->call->request);
	}
	clusterd_call_end(&question->call, answer, &err);
}

/* One event of each kind stands for all addresses of a round. */
static void changes_tell(void)
{
	const struct held *moved = NULL, *refused = NULL, *lapsed = NULL;

	FOR_EACH_HELD (it) {
		const int is_lapsed = it->side != FLOATING_SIDES &&
				      mono_reached(clock_now(), it->core.expires);

		if (is_lapsed && !it->is_told_lapsed)
			lapsed = it;
		it->is_told_lapsed = is_lapsed;
		if (it->is_told_standby != (it->side == FLOATING_STANDBY))
			moved = it;
		if (it->why.rc && !it->is_told_refused)
			refused = it;
		it->is_told_standby = it->side == FLOATING_STANDBY;
		it->is_told_refused = it->why.rc != 0;
	}
	if (lapsed)
		clusterd_event(part.daemon, "interface", DAEMON_WARN,
			       json_pack("{s:s, s:s}", "interface",
					 lapsed->address.interfaces[lapsed->side], "state",
					 "lapsed"),
			       "the floating addresses of %s have expired, and return when it has "
			       "a lease again",
			       clusterd_name(part.daemon, part.daemon->self));
	if (refused)
		clusterd_alarm(part.daemon, "address", &refused->why);
	if (moved)
		clusterd_event(part.daemon, "interface",
			       moved->is_told_standby ? DAEMON_WARN : DAEMON_INFO,
			       json_pack("{s:s, s:s}", "interface",
					 moved->address.interfaces[moved->side], "state",
					 moved->lan.has_link ? "up" : "down"),
			       "%s takes the floating addresses of %s",
			       moved->address.interfaces[moved->side],
			       moved->address.interfaces[!moved->side]);
}

/* ---- rounds ---- */

/* Whoever has asked for an address gives it up in his own order. What is left when they have all stopped has no owner. */
static int is_last_to_stop(const struct clusterd *daemon)
{
	for (size_t i = 0; i < LEASE_DEPENDANTS_MAX; i++) {
		const char *name = daemon->memory->lease.names[i];

		if (*name && strcmp(name, DEPENDANT) != 0)
			return 0;
	}
	return daemon->lease.stop != NULL;
}

static void renewal_take(struct question *question)
{
	struct held *it = held_find(&question->ip);
	struct err err;

	if (member_is_true(question->call->request, "drops")) {
		if (it)
			it->must_go = 1;
	} else if (member_is_true(question->call->request, "asks") &&
		   floating_accept(part.round.home, &question->ip, &err)) {
		clusterd_call_end(&question->call, NULL, &err);
	} else {
		held_load(&question->ip);
	}
}

/* S5: it may have lifetimes of another configuration. */
static int kernel_may_keep_more(mono_t until)
{
	const mono_t kept = part.daemon->memory->addresses_kept_until;

	return mono_before(until, kept) && mono_before(clock_now(), kept);
}

static void round_begin(uv_timer_t *)
{
	struct clusterd *daemon = part.daemon;
	struct round *round = &part.round;
	struct err err;

	round->wants_subnets = 0;
	FOR_EACH_QUESTION (it) {
		it->is_in_round = 1;
		if (it->kind != QUESTION_RENEWAL)
			round->wants_subnets = 1;
		else if (held_find(&it->ip) ||
			 (daemon->lease.is_held && lease_attach(daemon, DEPENDANT, &err) == 0))
			renewal_take(it);
	}
	if (part.announces)
		FOR_EACH_HELD (it)
			address_core_announce(&it->core);
	round->until = daemon->lease.since ? daemon->memory->addresses_until : (mono_t){ 0 };
	if (mono_before(daemon->memory->addresses_kept_until, round->until))
		daemon->memory->addresses_kept_until = round->until;
	round->wants_subnets |= kernel_may_keep_more(round->until);
	round->drops_all = is_last_to_stop(daemon);
	part.is_due = part.announces = 0;
	errand_add(&part.errands, &part.errand);
}

static void round_ask(void)
{
	part.is_due = 1;
	if (!errands_open(&part.errands))
		uv_timer_start(&part.timer, round_begin, 0, 0);
}

static void round_work(struct errand *)
{
	round_run(&part.round);
}

/* The kernel may have refused a shorter lifetime, or got it late. And nobody gives one to an address whose stop has got halfway. */
static void lifetimes_note(const struct round *round)
{
	if (!round->wants_subnets || round->subnets_rc)
		return;
	for (size_t i = 0; i < round->subnets_count; i++)
		if (round->addresses[i].is_floating && !held_find(&round->addresses[i].ip))
			return;
	FOR_EACH_HELD (it)
		if (it->core.is_doubted || it->core.was_late)
			return;
	part.daemon->memory->addresses_kept_until = round->until;
}

static void round_done(struct errand *)
{
	struct round *round = &part.round;

	for (size_t i = round->count; i-- > 0;) {
		if (!round->held[i].is_dropped)
			continue;
		floating_forget(round->home, &round->held[i].address.ip);
		held_forget(&round->held[i]);
	}
	lifetimes_note(round);
	if (!round->count)
		lease_detach(part.daemon, DEPENDANT);
	node_has_addresses(part.daemon, round->count > 0);
	changes_tell();
	connections_follow(round);
	FOR_EACH_QUESTION (it)
		if (it->is_in_round)
			question_answer(it);
	if (round->count || part.is_due)
		uv_timer_start(&part.timer, round_begin, part.is_due ? 0 : ADDRESS_STEP_MS, 0);
}

/* ---- the part ---- */

static void question_add(struct rpc_call *call, enum question_kind kind, struct ip ip)
{
	struct err err;

	for (struct question *it = part.questions; it < part.questions + QUESTIONS_MAX; it++) {
		if (it->call)
			continue;
		*it = (struct question){ .kind = kind, .ip = ip };
		clusterd_call_keep(&it->call, call);
		round_ask();
		return;
	}
	err_set(&err, RC_BUSY, "try again", "clusterd: waits for the kernel's network");
	rpc_call_fail(call, &err);
}

/* Returns 0 if it has ended the call. */
static int ip_take(struct rpc_call *call, struct ip *ip)
{
	struct err err;

	if (ip_read(ip, member_text(call->request, "ip")) == 0)
		return 1;
	err_set(&err, RC_CONFIG, "write it in numbers", "request: \"ip\" is no address");
	rpc_call_fail(call, &err);
	return 0;
}

static void address_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct ip ip;

	(void)daemon;
	if (ip_take(call, &ip))
		question_add(call, QUESTION_RENEWAL, ip);
}

static void has_address_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct ip ip;

	(void)daemon;
	if (ip_take(call, &ip))
		question_add(call, QUESTION_PRESENCE, ip);
}

static void subnets_run(struct clusterd *daemon, struct rpc_call *call)
{
	(void)daemon;
	question_add(call, QUESTION_SUBNETS, (struct ip){ 0 });
}

static void news_take(struct clusterd *daemon, const struct dispatch_news *news)
{
	struct memory *memory = daemon->memory;

	/* A lease that the watchdog has refused is not in the memory. */
	if (news->kind == DISPATCH_MEMBERSHIP && news->membership->kind == VIEW_LEASE &&
	    news->membership->until.ns == memory->lease.until.ns)
		memory->addresses_until = news->membership->addresses_until;
	/* After a split the neighbours on the other side have missed what was announced. */
	part.announces |= news->kind == DISPATCH_VIEW ||
			  (news->kind == DISPATCH_CHANNEL && news->channel.state == CHANNEL_UP);
	if (news->kind == DISPATCH_MEMBERSHIP &&
	    (part.round.count || kernel_may_keep_more(memory->addresses_until)))
		round_ask();
}

/* Without the dependant, the file is from before a halt or an eviction. */
static void file_found(const struct ip *ip)
{
	if (lease_is_attached(part.daemon, DEPENDANT))
		held_load(ip);
	else
		floating_forget(part.round.home, ip);
}

static int begin(struct clusterd *daemon, struct err *err)
{
	part.daemon = daemon;
	part.round.home = daemon->socket;
	part.errand = (struct errand){ round_work, round_done };
	part.errands.keeps_priority = 1;
	uv_timer_init(&daemon->loop, &part.timer);
	floating_list(daemon->socket, file_found);
	round_ask();
	return errands_begin(&part.errands, &daemon->loop, err);
}

static const struct clusterd_op ops[] = {
	{ "address", address_run, ROLE_ROOT, 0 },
	{ "has-address", has_address_run, ROLE_ROOT, 0 },
	{ "subnets", subnets_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part addresses_part = { .ops = ops, .begin = begin, .news = news_take };
