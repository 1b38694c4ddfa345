/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * doctor_lockd.c - check this node's lockd, and reach the other nodes through it; see doctor.h.
 *
 * Two disks of the same name need not be the same disk. A message and its answer prove that they
 * are. lockd sends test pills for this (op "probe").
 */
#include <inttypes.h>
#include <string.h>

#include "cli/disk/doctor.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

enum { ASK_MS = 5000, PROBE_MS = 20000 };

static mono_t deadline_of(const struct doctor *doctor, int64_t most_ms)
{
	return mono_min(doctor->until, mono_add_ms(clock_now(), most_ms));
}

static int64_t member_integer(const json_t *object, const char *key, int64_t otherwise)
{
	const json_t *value = json_object_get(object, key);

	return json_is_integer(value) && json_integer_value(value) > 0 ? json_integer_value(value)
								       : otherwise;
}

static void guard_find(struct doctor_disk *disk, const json_t *status)
{
	const json_t *guard, *unit;
	size_t g, u;

	json_array_foreach (json_object_get(status, "guards"), g, guard) {
		json_array_foreach (json_object_get(guard, "disks"), u, unit) {
			if (member_is(unit, "id", disk_facts(disk->disk->disk)->id) ||
			    member_is(unit, "disk", doctor_name(disk)))
				snprintf(disk->guarded_for, sizeof disk->guarded_for, "%s",
					 member_text(guard, "lock"));
		}
	}
}

uint16_t doctor_lockd_ask(struct doctor *doctor)
{
	struct rpc_client *client;
	json_t *answer = NULL;
	uint16_t node = 0;

	if (rpc_client_open(&client, &lockd_daemon, NULL, deadline_of(doctor, ASK_MS),
			    &doctor->lockd_err) != 0)
		return 0;
	if (rpc_client_call(client, "status", NULL, deadline_of(doctor, ASK_MS), NULL, NULL,
			    &answer, &doctor->lockd_err) == 0) {
		struct doctor_times *times = &doctor->times;

		doctor->has_lockd = 1;
		for (size_t i = 0; i < doctor->count; i++)
			if (doctor->disks[i].disk)
				guard_find(&doctor->disks[i], answer);
		node = (uint16_t)member_integer(answer, "node", 0);
		snprintf(doctor->lockd_cluster, sizeof doctor->lockd_cluster, "%s",
			 member_text(answer, "cluster_id"));
		times->source = "of lockd on this node";
		times->interval_ms = member_integer(answer, "interval_ms", times->interval_ms);
		times->io_timeout_ms = member_integer(answer, "io_timeout_ms",
						      times->io_timeout_ms);
		times->lease_ms = member_integer(answer, "lease_ms", times->lease_ms);
		times->member_timeout_ms = member_integer(answer, "member_timeout_ms",
							  times->member_timeout_ms);
	}
	json_decref(answer);
	rpc_client_close(client);
	return node;
}

static int has_any_superblock(const struct doctor *doctor)
{
	for (size_t i = 0; i < doctor->count; i++)
		if (doctor->disks[i].has_area)
			return 1;
	return 0;
}

/* Are the disks that lockd serves those that are examined? */
static int is_same_cluster(const struct doctor *doctor)
{
	for (size_t i = 0; i < doctor->count; i++) {
		char id[20];

		if (!doctor->disks[i].has_area)
			continue;
		snprintf(id, sizeof id, "%016" PRIx64,
			 doctor->disks[i].disk->area.super.head.cluster);
		if (strcmp(id, doctor->lockd_cluster) == 0)
			return 1;
	}
	return 0;
}

static void node_tell(struct doctor *doctor, const json_t *peer)
{
	int answered = json_is_true(json_object_get(peer, "answered"));
	int64_t node = member_integer(peer, "node", 0);
	int64_t took_ms = json_integer_value(json_object_get(peer, "took_ms"));
	json_t *members = json_object();

	object_put_integer(&doctor->report.out, members, "node", node);
	object_put_text(&doctor->report.out, members, "name", member_text(peer, "name"));
	object_put_boolean(&doctor->report.out, members, "answered", answered);
	object_put_integer(&doctor->report.out, members, "took_ms", took_ms);
	if (answered)
		report_find(&doctor->report, "node", REPORT_GOOD, members, NULL,
			    "node %" PRId64
			    " (\"%s\") read what this one wrote, and its answer came "
			    "back, after %" PRId64 " ms",
			    node, member_text(peer, "name"), took_ms);
	else
		report_find(&doctor->report, "node", REPORT_UNFIT, members,
			    "see that both nodes name the same disks",
			    "node %" PRId64 " (\"%s\") did not answer: %s", node,
			    member_text(peer, "name"), member_text(peer, "why"));
}

static void probed(struct doctor *doctor, const json_t *answer)
{
	const json_t *nodes = json_object_get(answer, "nodes");
	const json_t *peer;
	size_t i;

	json_array_foreach (nodes, i, peer) {
		node_tell(doctor, peer);
	}
	if (json_array_size(nodes) == 0)
		report_find(&doctor->report, "nodes", REPORT_NOTE, NULL,
			    "start lockd on the other nodes and run the doctor again",
			    "no other node is alive on the disks");
}

void doctor_lockd_probe(struct doctor *doctor)
{
	int64_t left_ms = mono_left_ms(clock_now(), deadline_of(doctor, PROBE_MS));
	struct rpc_client *client;
	json_t *answer = NULL;
	struct err err;

	if (!doctor->has_lockd) {
		report_find(&doctor->report, "lockd", REPORT_NOTE, NULL,
			    "start lockd on every node, and run the doctor again; or run it on "
			    "each node "
			    "and see what it finds of the others",
			    "not asked what the other nodes see: %s", doctor->lockd_err.text);
		return;
	}
	/* Only a superblock tells to which cluster a disk belongs. */
	if (!has_any_superblock(doctor))
		return;
	if (!is_same_cluster(doctor)) {
		report_find(&doctor->report, "lockd", REPORT_NOTE, NULL,
			    "name the disks of its cluster",
			    "lockd of this node serves other disks (cluster %s)",
			    doctor->lockd_cluster);
		return;
	}
	report_progress(&doctor->report, "a nonce to every node, and back");
	if (rpc_client_open(&client, &lockd_daemon, NULL, deadline_of(doctor, ASK_MS), &err) != 0) {
		report_err(&doctor->report, "lockd", REPORT_UNFIT, &err);
		return;
	}
	if (rpc_client_call(client, "probe", json_pack("{s:I}", "timeout_ms", (json_int_t)left_ms),
			    mono_add_ms(clock_now(), left_ms + ASK_MS), NULL, NULL, &answer,
			    &err) == 0)
		probed(doctor, answer);
	else
		report_err(&doctor->report, "lockd", REPORT_UNFIT, &err);
	json_decref(answer);
	rpc_client_close(client);
}
