/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_show.c - the part of lockd that tells: hello, status, peers, subscribe.
 *
 * Callers: the list of parts. Reads the daemon's state, changes nothing.
 */
#include <inttypes.h>

#include "base/timing_peer.h"
#include "host/clock.h"
#include "host/rpc/rpc_request.h"
#include "lockd/daemon/lockd.h"
#include "lockd/daemon/lockd_disks_io.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_off_io.h"
#include "lockd/daemon/lockd_parts.h"
#include "lockd/daemon/lockd_server_io.h"
#include "lockd/daemon/lockd_watch_io.h"

static void put_cluster(const struct lockd *lockd, json_t *object)
{
	char id[24];

	snprintf(id, sizeof id, "%016" PRIx64, lockd->super.head.cluster);
	json_object_set_new(object, "cluster", json_string(lockd->super.cluster_name));
	json_object_set_new(object, "cluster_id", json_string(id));
	json_object_set_new(object, "node", json_integer(lockd->config.node));
	json_object_set_new(object, "name", json_string(lockd->config.name));
}

static void hello(struct rpc_call *call)
{
	json_t *answer = json_pack("{s:s, s:s, s:i}", "program", "lockd", "version",
				   HOLDFAST_VERSION, "protocol", RPC_VERSION);

	put_cluster(lockd_of(call), answer);
	rpc_call_ok(call, answer);
}

/* The chain of timeouts that follows from the options, in milliseconds. */
static void put_timing(const struct lockd *lockd, json_t *object)
{
	const struct hb_config *c = &lockd->config;

	json_object_set_new(object, "interval_ms", json_integer(c->interval_ms));
	json_object_set_new(object, "io_timeout_ms", json_integer(c->io_timeout_ms));
	json_object_set_new(object, "member_timeout_ms", json_integer(c->member_timeout_ms));
	json_object_set_new(object, "lease_ms", json_integer(c->lease_ms));
	json_object_set_new(object, "drain_ms", json_integer(c->drain_ms));
	json_object_set_new(object, "drift_ppm", json_integer(c->drift_ppm));
	if (c->watchdog_ms == 0)
		return;
	json_object_set_new(
		object, "dead_ms",
		json_integer(timing_peer_gone_ms(c->lease_ms, c->watchdog_ms, c->grain_ms,
						 c->drain_ms, c->drift_ppm)));
	if (!(c->flags & SLOT_FLAG_SURVIVES))
		json_object_set_new(object, "pill_ms",
				    json_integer(timing_pill_ms(c->lease_ms, c->watchdog_ms,
								c->grain_ms, c->drift_ppm)));
}

static json_t *lease_json(const struct lockd *lockd)
{
	mono_t until = lockd_lease_until(lockd), now = clock_now();
	json_t *object = json_pack("{s:s, s:i}", "expiry",
				   lockd->options.expiry == LOCKD_EXPIRY_NODE ? "node" : "locks",
				   "resting", (int)lockd->resting);

	json_object_set_new(object, "valid", json_boolean(mono_before(now, until)));
	if (mono_before(now, until))
		json_object_set_new(object, "left_ms", json_integer(mono_left_ms(now, until)));
	return object;
}

/* What whoever ends a peer has to know of it: may its silence be believed, which incarnations it says
 * to have followed, and how long it may go on once it renews nothing, its last writes included. */
static void put_end(const struct lockd *lockd, const struct hb_peer *peer, json_t *object)
{
	const struct hb_config *c = &lockd->config;
	const struct heartbeat_record *last = &peer->last;
	char machine[2 * MACHINE_ID_BYTES + 1], boot[2 * MACHINE_ID_BYTES + 1];

	for (size_t i = 0; i < MACHINE_ID_BYTES; i++) {
		snprintf(machine + 2 * i, 3, "%02x", last->machine[i]);
		snprintf(boot + 2 * i, 3, "%02x", last->boot[i]);
	}
	json_object_set_new(object, "machine", json_string(machine));
	json_object_set_new(object, "boot", json_string(boot));
	json_object_set_new(object, "first", json_integer(last->first));
	json_object_set_new(object, "undead", json_boolean(peer->undead));
	json_object_set_new(object, "duplicate", json_boolean(peer->duplicate));
	if (last->watchdog_ms > 0)
		json_object_set_new(object, "gone_ms",
				    json_integer(timing_peer_gone_ms(
					    last->lease_ms, last->watchdog_ms, last->grain_ms,
					    c->drain_ms, c->drift_ppm)));
}

static json_t *peer_json(struct lockd *lockd, uint16_t node, const struct hb_peer *peer)
{
	json_t *object = json_pack("{s:i, s:s, s:s, s:I}", "node", (int)node, "name",
				   peer->last.name, "state", hb_peer_state_word(peer->state),
				   "incarnation", (json_int_t)peer->last.head.incarnation);
	int64_t silent_ms = mono_diff_ms(peer->changed_at, clock_now());
	const char *off = lockd_off_word(lockd, node);

	json_object_set_new(object, "unchanged_ms", json_integer(silent_ms));
	json_object_set_new(object, "slot", json_string(slot_state_word(peer->last.state)));
	json_object_set_new(object, "lease_ms", json_integer(peer->last.lease_ms));
	json_object_set_new(object, "watchdog_ms", json_integer(peer->last.watchdog_ms));
	json_object_set_new(object, "epoch", json_integer((json_int_t)peer->last.epoch));
	json_object_set_new(object, "survives",
			    json_boolean(peer->last.flags & SLOT_FLAG_SURVIVES));
	json_object_set_new(object, "link_test",
			    json_boolean(peer->last.flags & SLOT_FLAG_LINK_TEST));
	json_object_set_new(object, "ejected", json_boolean(peer->last.flags & SLOT_FLAG_EJECTED));
	json_object_set_new(object, "sees_us",
			    json_boolean(peer->last.seen >> (lockd->config.node - 1) & 1));
	json_object_set_new(object, "was_alive", json_boolean(peer->was_alive));
	if (off)
		json_object_set_new(object, "power_off", json_string(off));
	put_end(lockd, peer, object);
	return object;
}

static json_t *peer_brief_json(uint16_t node, const struct hb_peer *peer)
{
	return json_pack("{s:i, s:I, s:I, s:I, s:b}", "node", (int)node, "epoch",
			 (json_int_t)peer->last.epoch, "members", (json_int_t)peer->last.members,
			 "unchanged_ms", (json_int_t)mono_diff_ms(peer->changed_at, clock_now()),
			 "was_alive", peer->was_alive);
}

static json_t *peers_json(struct lockd *lockd, int is_brief)
{
	json_t *array = json_array();

	for (uint16_t node = 1; lockd->heartbeat && node <= lockd->super.nodes_max; node++) {
		const struct hb_peer *peer = hb_core_peer(hb_io_core(lockd->heartbeat), node);

		if (node != lockd->config.node && peer->state != HB_PEER_NEVER)
			json_array_append_new(array, is_brief ? peer_brief_json(node, peer)
							      : peer_json(lockd, node, peer));
	}
	return array;
}

static void peers(struct rpc_call *call)
{
	const int is_brief = json_is_true(json_object_get(call->request, "brief"));

	rpc_call_ok(call, json_pack("{s:o}", "peers", peers_json(lockd_of(call), is_brief)));
}

static void status(struct rpc_call *call)
{
	struct lockd *lockd = lockd_of(call);
	json_t *answer = json_object();
	char key[CLUSTER_KEY_PRINT_TEXT_BYTES];

	put_cluster(lockd, answer);
	cluster_key_print_text(lockd->super.key_print, key);
	json_object_set_new(answer, "key", lockd->key.is_set ? json_string(key) : json_null());
	json_object_set_new(answer, "state", json_string(lockd_stage_word(lockd)));
	json_object_set_new(answer, "stopping", json_boolean(lockd->is_stopping));
	json_object_set_new(answer, "incarnation",
			    json_integer(lockd->heartbeat
						 ? hb_core_incarnation(hb_io_core(lockd->heartbeat))
						 : 0));
	json_object_set_new(answer, "lease", lease_json(lockd));
	json_object_set_new(answer, "watchdog", lockd_watch_json(lockd));
	put_timing(lockd, answer);
	json_object_set_new(answer, "disks", lockd_disks_json(lockd));
	json_object_set_new(answer, "peers", peers_json(lockd, 0));
	json_object_set_new(answer, "clients", json_integer(rpc_server_clients(lockd->server)));
	for (size_t i = 0; lockd_parts[i]; i++)
		if (lockd_parts[i]->status)
			lockd_parts[i]->status(lockd, answer);
	rpc_call_ok(call, answer);
}

static const struct lockd_op ops[] = {
	{ "hello", hello, 0 },
	{ "status", status, 0 },
	{ "peers", peers, 0 },
	{ "subscribe", rpc_subscribe, 0 },
	{ 0 },
};

const struct lockd_part lockd_show_part = { .name = "show", .ops = ops };

void lockd_say(struct lockd *lockd, enum daemon_weight weight, const char *fmt, ...)
{
	char text[DAEMON_TEXT_BYTES];
	va_list ap;

	va_start(ap, fmt);
	daemon_format(text, fmt, ap);
	va_end(ap);
	daemon_log(weight, "%s", text);
	hb_io_say(&lockd->words, text);
}
