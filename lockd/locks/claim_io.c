/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * claim_io.c - the part of lockd that claims the cluster lock: ops `claim`, `record`, `prepare`.
 *
 * Callers: the list of parts. Disk Paxos decides (quorum/paxos_core.h). It begins anew with each
 * incarnation of this node, because its blocks carry the incarnation. It does one operation at a time;
 * those of other clients wait in line.
 *
 * A value is the mask of the members that go on (bit n - 1 for node n), then bytes of the client's.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "host/clock.h"
#include "host/machine.h"
#include "lockd/daemon/lockd.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_parts.h"
#include "quorum/paxos_io.h"

enum {
	TIMEOUT_MS = 10000,
	TIMEOUT_MOST_MS = 3600000,
	WAITING_MAX = 32,
	MEMBERS_BYTES = 8,
	TEXT_MAX = PAXOS_VALUE_MAX - MEMBERS_BYTES,
};

struct wait {
	struct wait *next;
	struct rpc_call *call; /* NULL: our own first look, or the client is gone */
	int is_claim;
	uint64_t epoch;
	struct paxos_value value;
	mono_t deadline;
};

struct claims {
	struct lockd *lockd;
	struct paxos_io *paxos; /* NULL: not active */
	struct wait *line;	/* the first is under way when is_busy */
	int is_busy;
	/* What was decided last, as far as it was told. */
	uint64_t epoch, members;
	uint16_t winner;
	uint64_t told; /* the same, as told to this incarnation */
};

static void go_on(struct claims *claims);

static struct claims *claims_of(struct lockd *lockd)
{
	return *lockd_data(lockd, &lockd_claim_part);
}

/* ---- answers ---- */

static void put_members(json_t *object, uint64_t members)
{
	json_t *array = json_array();

	for (int n = 1; n <= NODES_MAX; n++)
		if (members >> (n - 1) & 1)
			json_array_append_new(array, json_integer(n));
	json_object_set_new(object, "members", array);
}

static uint64_t members_of(const struct paxos_value *value)
{
	struct bytes_in in = bytes_in(value->data, MEMBERS_BYTES);

	return bytes_get64(&in);
}

/* Text where it is text; always as hexadecimal digits too. */
static void put_value(json_t *object, const struct paxos_value *value)
{
	const uint8_t *data = value->data + MEMBERS_BYTES;
	size_t bytes = (size_t)value->bytes - MEMBERS_BYTES;
	char hex[2 * TEXT_MAX + 1] = "";
	json_t *text = json_stringn((const char *)data, bytes);

	for (size_t i = 0; i < bytes; i++)
		snprintf(hex + 2 * i, 3, "%02x", data[i]);
	put_members(object, members_of(value));
	if (text)
		json_object_set_new(object, "value", text);
	json_object_set_new(object, "value_hex", json_string(hex));
}

/* 0, or why nothing may be concluded from the answer. */
static int answer_check(const struct paxos_answer *answer, struct err *err)
{
	if (answer->why != PAXOS_WHY_NONE)
		return paxos_io_error(answer, "cluster lock", err);
	if (answer->value.node && answer->value.bytes < MEMBERS_BYTES)
		return err_set(err, RC_PROTOCOL, "use the version of the other nodes",
			       "cluster lock: the value of epoch %" PRIu64
			       " makes no sense to this lockd",
			       answer->epoch);
	return 0;
}

static json_t *answer_json(const struct claims *claims, const struct paxos_answer *answer,
			   const struct paxos_io_cost *cost)
{
	static const char *const words[] = {
		[PAXOS_GRANTED] = "granted",
		[PAXOS_LOST] = "lost",
		[PAXOS_DECIDED] = "decided",
		[PAXOS_NOTHING] = "nothing",
	};
	uint16_t winner = answer->value.node;
	struct err err = { 0 };
	int rc = answer_check(answer, &err);
	json_t *object = json_pack(
		"{s:s, s:I, s:{s:i, s:i, s:I}}", "outcome", rc ? "unknown" : words[answer->outcome],
		"epoch", (json_int_t)answer->epoch, "cost", "reads", (int)cost->reads, "writes",
		(int)cost->writes, "took_us", (json_int_t)(cost->took_ns / 1000));

	if (rc) {
		char text[sizeof err.text + sizeof err.next + 2];

		snprintf(text, sizeof text, "%s; %s", err.text, err.next);
		json_object_set_new(object, "cause", json_string(rc_word(rc)));
		json_object_set_new(object, "why", json_string(text));
	} else if (winner) {
		json_object_set_new(object, "winner", json_integer(winner));
		json_object_set_new(object, "winner_name",
				    json_string(lockd_node_name(claims->lockd, winner)));
		put_value(object, &answer->value);
	}
	return object;
}

/* Announce a decision if it is newer than the last one announced. */
static void decision_tell(struct claims *claims, const struct paxos_answer *answer)
{
	json_t *event;

	if (answer->value.bytes < MEMBERS_BYTES)
		return;
	if (answer->epoch > claims->told)
		claims->told = answer->epoch;
	if (answer->epoch <= claims->epoch)
		return;
	claims->epoch = answer->epoch;
	claims->winner = answer->value.node;
	claims->members = members_of(&answer->value);
	lockd_say(claims->lockd, DAEMON_INFO, "cluster lock: epoch %" PRIu64 " is node %u's",
		  answer->epoch, answer->value.node);
	event = json_pack("{s:I, s:i}", "epoch", (json_int_t)answer->epoch, "winner",
			  (int)answer->value.node);
	put_members(event, claims->members);
	lockd_event(claims->lockd, LOCKD_TOPIC_ARBITER, event);
}

static struct wait *wait_pop(struct claims *claims)
{
	struct wait *wait = claims->line;

	claims->line = wait->next;
	claims->is_busy = 0;
	return wait;
}

static void answered(const struct paxos_answer *answer, const struct paxos_io_cost *cost,
		     void *context)
{
	struct claims *claims = context;
	struct wait *wait = wait_pop(claims);

	if (wait->call)
		rpc_call_ok(wait->call, answer_json(claims, answer, cost));
	decision_tell(claims, answer);
	free(wait);
	go_on(claims);
}

static void wait_fail(struct wait *wait, const struct err *err)
{
	if (wait->call)
		rpc_call_fail(wait->call, err);
	free(wait);
}

static int epoch_is_far(const struct claims *claims, uint64_t epoch, struct err *err)
{
	char next[80], last[64] = "nothing was decided yet";

	if (paxos_epoch_ok(epoch, claims->told))
		return 0;
	if (claims->told)
		snprintf(last, sizeof last, "epoch %" PRIu64 " was decided last", claims->told);
	snprintf(next, sizeof next, "claim epoch %" PRIu64, claims->told + 1);
	return err_set(err, RC_CONFIG, next,
		       "cluster lock: epoch %" PRIu64
		       " is too far ahead: %s, and a claim goes %d further at most",
		       epoch, last, PAXOS_STEP_MAX);
}

/* We have read the last decided epoch. Begin the claim if its epoch is not too far ahead. */
static void looked(const struct paxos_answer *answer, const struct paxos_io_cost *cost,
		   void *context)
{
	struct claims *claims = context;
	const struct wait *wait = claims->line;
	struct paxos_answer unknown = *answer;
	struct err err = { 0 };

	decision_tell(claims, answer);
	if (answer_check(answer, &err)) {
		unknown.epoch = wait->epoch;
		answered(&unknown, cost, claims);
		return;
	}
	claims->is_busy = 0;
	if (!wait->call || epoch_is_far(claims, wait->epoch, &err))
		wait_fail(wait_pop(claims), &err);
	go_on(claims);
}

/* Begin the next operation if none is under way. Skip claims whose client has gone. */
static void go_on(struct claims *claims)
{
	while (!claims->is_busy && claims->line && claims->paxos) {
		struct wait *wait = claims->line;
		struct err err = { 0 };
		int rc;

		claims->is_busy = 1;
		if (wait->is_claim && epoch_is_far(claims, wait->epoch, &err))
			rc = paxos_io_look(claims->paxos, wait->deadline, looked, claims, &err);
		else if (wait->is_claim)
			rc = paxos_io_claim(claims->paxos, wait->epoch, wait->value.data,
					    wait->value.bytes, wait->deadline, answered, claims,
					    &err);
		else
			rc = paxos_io_look(claims->paxos, wait->deadline, answered, claims, &err);
		if (rc)
			wait_fail(wait_pop(claims), &err);
	}
}

/* ---- ops ---- */

/* The client has gone. A running operation goes on, for its outcome is worth knowing. A queued one never begins. */
static void call_gone(struct rpc_call *call)
{
	struct claims *claims = claims_of(lockd_of(call));
	struct wait *wait = call->data;
	struct wait **link = &claims->line;

	wait->call = NULL;
	if (wait == claims->line && claims->is_busy)
		return;
	while (*link != wait)
		link = &(*link)->next;
	*link = wait->next;
	free(wait);
}

static struct wait *wait_add(struct claims *claims, struct rpc_call *call, int64_t timeout_ms,
			     struct err *err)
{
	struct wait **link = &claims->line;
	struct wait *wait;
	unsigned count = 0;

	for (; *link; link = &(*link)->next)
		count++;
	if (count >= WAITING_MAX) {
		err_set(err, RC_BUSY, "try again", "too many claims are waiting: at most %d",
			WAITING_MAX);
		return NULL;
	}
	wait = calloc(1, sizeof *wait);
	if (!wait)
		abort();
	wait->call = call;
	wait->deadline = mono_add_ms(clock_now(), timeout_ms);
	if (call) {
		call->data = wait;
		call->gone = call_gone;
	}
	*link = wait;
	return wait;
}

static int members_read(const struct rpc_call *call, uint64_t *members, struct err *err)
{
	const json_t *array = json_object_get(call->request, "members");
	int most = lockd_of(call)->super.nodes_max;
	const json_t *item;
	size_t i;

	*members = UINT64_C(1) << (lockd_of(call)->config.node - 1);
	if (!array)
		return 0;
	*members = 0;
	json_array_foreach (array, i, item) {
		json_int_t n = json_integer_value(item); /* 0 for what is none */

		if (n < 1 || n > most)
			return err_set(err, RC_CONFIG, NULL,
				       "members: expected numbers of nodes, 1 to %d", most);
		*members |= UINT64_C(1) << (n - 1);
	}
	if (!json_is_array(array) || *members == 0)
		return err_set(err, RC_CONFIG, NULL, "members: expected an array of node numbers");
	return 0;
}

static int claim_read(const struct rpc_call *call, int64_t *epoch, struct paxos_value *value,
		      int64_t *timeout_ms, struct err *err)
{
	struct bytes_out out = bytes_out(value->data, sizeof value->data);
	uint16_t node = lockd_of(call)->config.node;
	const char *text = "";
	uint64_t members = 0;
	size_t length;
	int rc = rpc_call_number(call, "epoch", 1, 1, INT64_MAX, epoch, err);

	if (rc == 0)
		rc = rpc_call_number(call, "timeout_ms", 0, 1, TIMEOUT_MOST_MS, timeout_ms, err);
	if (rc == 0)
		rc = rpc_call_text(call, "value", 0, &text, err);
	if (rc == 0)
		rc = members_read(call, &members, err);
	if (rc)
		return rc;
	length = strlen(text);
	if (length > TEXT_MAX)
		return err_set(err, RC_CONFIG, "store its digest",
			       "value: %zu bytes are too long, %d can be stored", length, TEXT_MAX);
	if (!(members >> (node - 1) & 1))
		return err_set(err, RC_CONFIG, "add it to the members",
			       "node %u claims for members that it is none of", node);
	bytes_put64(&out, members);
	bytes_put_block(&out, text, length);
	value->bytes = (uint16_t)(MEMBERS_BYTES + length);
	return 0;
}

static int ready_check(const struct claims *claims, struct err *err)
{
	if (claims->paxos)
		return 0;
	return err_set(err, RC_STATE, "see its log", "cluster lock: this lockd cannot claim it");
}

static void claim_run(struct rpc_call *call)
{
	struct claims *claims = claims_of(lockd_of(call));
	int64_t timeout_ms = TIMEOUT_MS, epoch = 0;
	struct paxos_value value = { 0 };
	struct wait *wait = NULL;
	struct err err = { 0 };

	if (claim_read(call, &epoch, &value, &timeout_ms, &err) == 0 &&
	    ready_check(claims, &err) == 0)
		wait = wait_add(claims, call, timeout_ms, &err);
	if (!wait) {
		rpc_call_fail(call, &err);
		return;
	}
	lockd_heartbeat_event(lockd_of(call), &(struct hb_event){ .kind = HB_EVENT_TAKEOVER });
	wait->is_claim = 1;
	wait->epoch = (uint64_t)epoch;
	wait->value = value;
	go_on(claims);
}

static void record_run(struct rpc_call *call)
{
	struct claims *claims = claims_of(lockd_of(call));
	int64_t timeout_ms = TIMEOUT_MS;
	struct wait *wait = NULL;
	struct err err = { 0 };

	if (rpc_call_number(call, "timeout_ms", 0, 1, TIMEOUT_MOST_MS, &timeout_ms, &err) == 0 &&
	    ready_check(claims, &err) == 0)
		wait = wait_add(claims, call, timeout_ms, &err);
	if (wait)
		go_on(claims);
	else
		rpc_call_fail(call, &err);
}

static void prepare_run(struct rpc_call *call)
{
	struct claims *claims = claims_of(lockd_of(call));
	int64_t epoch = 0;
	struct err err = { 0 };

	if (rpc_call_number(call, "epoch", 1, 1, INT64_MAX, &epoch, &err) ||
	    ready_check(claims, &err) || epoch_is_far(claims, (uint64_t)epoch, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	if (!claims->is_busy)
		paxos_io_prepare(claims->paxos, (uint64_t)epoch);
	rpc_call_ok(call, NULL);
}

static const struct lockd_op ops[] = {
	{ .name = "claim", .run = claim_run, .needs_active = 1 },
	{ .name = "record", .run = record_run, .needs_active = 1 },
	{ .name = "prepare", .run = prepare_run, .needs_active = 1 },
	{ .name = NULL },
};

/* ---- incarnations ---- */

static int submit(unsigned disk, const struct disk_request *request, void *context, struct err *err)
{
	const struct claims *claims = context;

	return lockd_submit(claims->lockd, disk, request, err);
}

static void incarnation_end(struct claims *claims, const char *why)
{
	struct err err;

	paxos_io_free(claims->paxos);
	claims->paxos = NULL;
	claims->is_busy = 0;
	err_set(&err, RC_STATE, "claim again when it is active",
		"cluster lock: %s, the outcome is not known", why);
	while (claims->line) {
		struct wait *wait = claims->line;

		claims->line = wait->next;
		wait_fail(wait, &err);
	}
}

static void incarnation_begin(struct claims *claims, uint32_t incarnation)
{
	struct lockd *lockd = claims->lockd;
	struct paxos_io_setup setup = {
		.loop = &lockd->loop,
		.witness = &lockd->witness,
		.node = lockd->config.node,
		.incarnation = incarnation,
		.nonce = lockd->config.nonce,
		.disks = lockd->disks_count,
		.io_timeout_ms = lockd->config.io_timeout_ms,
		.lock = PAXOS_IO_CLUSTER,
		.owns_next = 1,
		.token = LOCKD_TOKEN_ARBITER,
		.submit = submit,
		.context = claims,
	};
	struct err err = { 0 };

	claims->told = 0;
	machine_random(&setup.seed, sizeof setup.seed);
	for (unsigned d = 0; d < lockd->disks_count; d++)
		if (lockd->disks[d].is_known)
			setup.areas[d] = &lockd->disks[d].area;
	if (paxos_io_create(&setup, &claims->paxos, &err)) {
		claims->paxos = NULL;
		lockd_say(lockd, DAEMON_FAULT, "%s; %s", err.text, err.next);
		return;
	}
	/* The first look is ours: it makes the first claim cheaper, and tells who won last. */
	if (wait_add(claims, NULL, TIMEOUT_MS, &err))
		go_on(claims);
}

static int claim_begin(struct lockd *lockd, struct err *err)
{
	struct claims *claims = calloc(1, sizeof *claims);

	if (!claims)
		return err_set(err, RC_INTERNAL, NULL, "no memory");
	claims->lockd = lockd;
	*lockd_data(lockd, &lockd_claim_part) = claims;
	return 0;
}

static void claim_noted(struct lockd *lockd, const struct hb_note *note)
{
	struct claims *claims = claims_of(lockd);

	if (note->kind == HB_NOTE_ACTIVE) {
		incarnation_end(claims, "this node has begun anew");
		incarnation_begin(claims, (uint32_t)note->value);
	} else if (!lockd->heartbeat && claims->paxos) {
		incarnation_end(claims, "this node's lease has ended");
	}
}

static void claim_dying(struct lockd *lockd)
{
	incarnation_end(claims_of(lockd), "a pill is ending this node");
}

static void claim_answered(struct lockd *lockd, unsigned d, const struct disk_answer *answer)
{
	struct claims *claims = claims_of(lockd);

	if (claims->paxos)
		paxos_io_answered(claims->paxos, d, answer);
}

static void claim_path(struct lockd *lockd, unsigned d, enum lockd_path what)
{
	struct claims *claims = claims_of(lockd);

	if (claims && claims->paxos && what == LOCKD_PATH_OPENED)
		paxos_io_area(claims->paxos, d, &lockd->disks[d].area);
}

static void claim_status(struct lockd *lockd, json_t *status)
{
	const struct claims *claims = claims_of(lockd);
	json_t *object = json_pack("{s:b}", "ready", claims->paxos != NULL);
	json_t *damaged = json_array();

	for (unsigned d = 0; claims->paxos && d < lockd->disks_count; d++)
		json_array_append_new(damaged, json_boolean(paxos_io_is_damaged(claims->paxos, d)));
	json_object_set_new(object, "damaged", damaged);
	if (claims->winner) {
		json_object_set_new(object, "epoch", json_integer((json_int_t)claims->epoch));
		json_object_set_new(object, "winner", json_integer(claims->winner));
		put_members(object, claims->members);
	}
	json_object_set_new(status, "arbiter", object);
}

static void claim_end(struct lockd *lockd)
{
	struct claims *claims = claims_of(lockd);

	if (!claims)
		return;
	paxos_io_free(claims->paxos);
	while (claims->line) {
		struct wait *wait = claims->line;

		claims->line = wait->next;
		free(wait);
	}
	free(claims);
	*lockd_data(lockd, &lockd_claim_part) = NULL;
}

const struct lockd_part lockd_claim_part = {
	.name = "claim",
	.token_bit = LOCKD_TOKEN_ARBITER,
	.ops = ops,
	.begin = claim_begin,
	.answered = claim_answered,
	.path = claim_path,
	.noted = claim_noted,
	.dying = claim_dying,
	.status = claim_status,
	.end = claim_end,
};
