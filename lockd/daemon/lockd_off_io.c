/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_off_io.c - proofs that other nodes have lost their power; see lockd_off_io.h.
 */
#include "lockd/daemon/lockd_off_io.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/clock.h"
#include "lockd/daemon/lockd_parts.h"
#include "lockd/daemon/off_core.h"

struct entry {
	struct off_proof proof;
	struct off_memory memory;
	enum off_verdict logged;
};

/* NODES_MAX of them; that of node n is at n - 1. */
static struct entry *entries(struct lockd *lockd)
{
	return *lockd_data(lockd, &lockd_off_part);
}

static struct off_facts facts_of(const struct lockd *lockd, uint16_t node)
{
	const struct hb_core *core = hb_io_core(lockd->heartbeat);
	const struct hb_peer *peer = hb_core_peer(core, node);
	const struct hb_config *own = &lockd->config;

	return (struct off_facts){
		.incarnation = peer->last.head.incarnation,
		.first = peer->last.first,
		.lease_ms = peer->last.lease_ms,
		.io_timeout_ms = peer->last.io_timeout_ms,
		.changed_at = peer->changed_at,
		.has_copy = peer->duplicate || peer->undead,
		.read_at = hb_core_peer_read_at(core, node),
		.round_ms = own->interval_ms + 2 * own->io_timeout_ms,
		.drain_ms = own->drain_ms,
		.drift_ppm = own->drift_ppm,
	};
}

static enum off_verdict verdict_of(struct lockd *lockd, uint16_t node)
{
	struct entry *entry = &entries(lockd)[node - 1];
	enum off_verdict verdict;
	struct off_facts facts;

	if (!lockd->heartbeat || entry->proof.incarnation == 0)
		return OFF_NONE;
	facts = facts_of(lockd, node);
	verdict = off_judge(&entry->proof, &facts);
	off_remember(&entry->memory, verdict, &facts);
	return verdict;
}

/* An outlet that feeds the wrong machine stays wrong through every restart. An empty file says so, until the
 * operator removes it. */
static const char *void_path(const struct lockd *lockd, uint16_t node, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/lockd-%016" PRIx64 "-%u.outlived-by-%u",
		 lockd->options.state_dir, lockd->super.head.cluster, lockd->options.node, node);
	return path;
}

static int is_void(struct lockd *lockd, uint16_t node)
{
	char path[PATH_MAX];

	return verdict_of(lockd, node) == OFF_VOID ||
	       access(void_path(lockd, node, path), F_OK) == 0;
}

static void void_keep(struct lockd *lockd, uint16_t node)
{
	char path[PATH_MAX];
	int fd = open(void_path(lockd, node, path), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
		      0600);

	lockd_say(lockd, DAEMON_FAULT,
		  "node %u (%s) may run although its power was proven off; check which machine its "
		  "fence device switches",
		  node, lockd_node_name(lockd, node));
	if (fd < 0) {
		daemon_log(DAEMON_WARN, "%s: %s; a restart of lockd forgets that", path,
			   strerror(errno));
		return;
	}
	close(fd);
	entries(lockd)[node - 1] = (struct entry){ 0 };
	daemon_log(DAEMON_WARN, "no power cut frees its locks until %s is removed", path);
}

struct off_memory lockd_off_memory(struct lockd *lockd, uint16_t node)
{
	verdict_of(lockd, node);
	return entries(lockd)[node - 1].memory;
}

const char *lockd_off_word(struct lockd *lockd, uint16_t node)
{
	static const char *const words[] = {
		[OFF_CHECKING] = "checking",
		[OFF_CONFIRMED] = "confirmed",
		[OFF_VOID] = "void",
	};

	return words[is_void(lockd, node) ? OFF_VOID : verdict_of(lockd, node)];
}

static void power_off(struct rpc_call *call)
{
	struct lockd *lockd = lockd_of(call);
	int64_t number = 0, incarnation = 0;
	struct err err = { 0 };
	char path[PATH_MAX];
	uint16_t node;

	if (rpc_call_number(call, "node", 1, 1, lockd->super.nodes_max, &number, &err) ||
	    rpc_call_number(call, "incarnation", 1, 1, UINT32_MAX, &incarnation, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	node = (uint16_t)number;
	if (node == lockd->config.node || facts_of(lockd, node).incarnation != incarnation) {
		err_set(&err, RC_STATE, "see holdfast lock status",
			"node %u: incarnation %u is not the newest one of another node", node,
			(unsigned)incarnation);
		rpc_call_fail(call, &err);
		return;
	}
	if (is_void(lockd, node)) {
		err_set(&err, RC_STATE,
			"see that its fence device switches the right machine, then remove that "
			"file",
			"node %u: has outlived a proven power cut before (%s)", node,
			void_path(lockd, node, path));
		rpc_call_fail(call, &err);
		return;
	}
	if (verdict_of(lockd, node) == OFF_NONE)
		entries(lockd)[node - 1].proof = (struct off_proof){ (uint32_t)incarnation,
								     clock_now() };
	lockd_say(lockd, DAEMON_WARN, "node %u (%s): process %d reports its power proven off", node,
		  lockd_node_name(lockd, node), (int)call->pid);
	rpc_call_ok(call, NULL);
}

static void verdicts_log(struct lockd *lockd, mono_t, mono_t)
{
	for (uint16_t node = 1; node <= lockd->super.nodes_max; node++) {
		struct entry *entry = &entries(lockd)[node - 1];
		enum off_verdict verdict = verdict_of(lockd, node);

		if (verdict == entry->logged)
			continue;
		entry->logged = verdict;
		if (verdict == OFF_CONFIRMED)
			lockd_say(lockd, DAEMON_WARN,
				  "node %u (%s) is off and silent: its locks are free", node,
				  lockd_node_name(lockd, node));
		if (verdict == OFF_VOID)
			void_keep(lockd, node);
	}
}

/* Our next incarnation sees every record for the first time, and would call every proof void. */
static void noted(struct lockd *lockd, const struct hb_note *note)
{
	if (note->kind == HB_NOTE_LEASE_LOST || note->kind == HB_NOTE_ACTIVE)
		memset(entries(lockd), 0, NODES_MAX * sizeof(struct entry));
}

static int begin(struct lockd *lockd, struct err *err)
{
	*lockd_data(lockd, &lockd_off_part) = calloc(NODES_MAX, sizeof(struct entry));
	return entries(lockd) ? 0 : err_set(err, RC_INTERNAL, NULL, "out of memory");
}

static void end(struct lockd *lockd)
{
	free(entries(lockd));
}

static const struct lockd_op ops[] = {
	{ "power-off", power_off, 1 },
	{ 0 },
};

const struct lockd_part lockd_off_part = {
	.name = "off",
	.ops = ops,
	.begin = begin,
	.noted = noted,
	.lease = verdicts_log,
	.end = end,
};
