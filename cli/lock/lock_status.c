/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_status.c - `holdfast lock status`: what this node's lockd says of itself, its disks, the other
 * nodes.
 *
 * Callers: cmd_lock.c. All of it is one answer of lockd (docs/internals/lockd-protocol.md, "status"), which the
 * JSON output hands on as it is.
 */
#include <inttypes.h>
#include <string.h>

#include "cli/common/output.h"
#include "cli/lock/cmd_lock.h"
#include "cli/lock/health.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

enum { ANSWER_MS = 5000, CELL_MAX = 64 };

/* ---- this node ---- */

static void lease_line(struct output *out, const json_t *answer)
{
	const json_t *lease = json_object_get(answer, "lease");
	int is_node = strcmp(member_text(lease, "expiry"), "node") == 0;

	if (member_is_true(lease, "valid"))
		output_line(out, STYLE_PLAIN,
			    "  lease      %lld ms, %lld ms left; %lld lock(s) rest on it",
			    member_number(answer, "lease_ms"), member_number(lease, "left_ms"),
			    member_number(lease, "resting"));
	else
		output_line(out, STYLE_BAD, "  lease      none; %lld lock(s) rest on it",
			    member_number(lease, "resting"));
	output_line(out, STYLE_PLAIN, "  at its end %s",
		    is_node ? "this machine is reset"
			    : "locks are dropped; this machine is reset only if that fails");
}

static void watchdog_line(struct output *out, const json_t *answer)
{
	const json_t *watchdog = json_object_get(answer, "watchdog");

	if (strcmp(member_text(watchdog, "state"), "off") == 0)
		output_line(
			out, STYLE_WARN,
			"  watchdog   off: nothing stands behind the lease, and no pill can end "
			"this node");
	else if (member_is(watchdog, "state", "clusterd"))
		output_line(out, STYLE_PLAIN,
			    "  watchdog   that of clusterd: locks rest on the lease of the view");
	else
		output_line(out,
			    strcmp(member_text(watchdog, "state"), "renewed") == 0 ? STYLE_PLAIN
										   : STYLE_BAD,
			    "  watchdog   %s; proof %s, device %lld ms, at a deadline: %s",
			    member_text(watchdog, "state"), member_text(watchdog, "proof"),
			    member_number(watchdog, "timeout_ms"),
			    member_text(watchdog, "at_deadline"));
}

/* The state for the first line. Returns 1 if all is well. */
static int state_text(const json_t *answer, char *text, size_t size)
{
	size_t i, disks = json_array_size(json_object_get(answer, "disks"));
	size_t good = health_disks_good(answer);
	/* S8: under clusterd, locks rest on the lease of the view. */
	const char *without_majority = json_object_get(answer, "view")
					       ? "DEGRADED (takes no new lock)"
					       : "LOSING ITS LEASE";
	const json_t *guard;

	if (good < disks) {
		snprintf(text, size, "%s, %zu of %zu disks work",
			 !member_is(answer, "state", "active") ? member_text(answer, "state")
			 : health_has_majority(answer)	       ? "DEGRADED"
							       : without_majority,
			 good, disks);
		return 0;
	}
	json_array_foreach (json_object_get(answer, "guards"), i, guard) {
		if (!member_is(guard, "state", "ejected"))
			continue;
		snprintf(text, size, "EJECTED from lock %s", member_text(guard, "lock"));
		return 0;
	}
	snprintf(text, size, "%s", member_text(answer, "state"));
	return member_is(answer, "state", "active");
}

/* Returns 1 if all is well. */
static int node_lines(struct output *out, const json_t *answer)
{
	char state[2 * CELL_MAX];
	int is_well = state_text(answer, state, sizeof state);

	output_line(out, is_well ? STYLE_GOOD : STYLE_BAD,
		    "node %lld (%s) of cluster \"%s\": %s%s, incarnation %lld",
		    member_number(answer, "node"), member_text(answer, "name"),
		    member_text(answer, "cluster"), state,
		    member_is_true(answer, "stopping") ? " and stopping" : "",
		    member_number(answer, "incarnation"));
	lease_line(out, answer);
	watchdog_line(out, answer);
	output_line(out, STYLE_PLAIN, "  others see it suspect after %lld ms of silence",
		    member_number(answer, "member_timeout_ms"));
	if (json_object_get(answer, "dead_ms"))
		output_line(out, STYLE_PLAIN, "  and its lease dead after %lld ms",
			    member_number(answer, "dead_ms"));
	return is_well;
}

/* ---- tables ---- */

static enum output_style disk_style(const char *state)
{
	return strcmp(state, "good") == 0 ? STYLE_GOOD : STYLE_BAD;
}

static void disks_table(struct output *out, const json_t *answer)
{
	static const char *const headings[] = {
		"DISK", "STATE", "LAST", "LONGEST", "FAILED", "URL"
	};
	const json_t *disk;
	size_t i;

	output_begin(out, headings, sizeof headings / sizeof headings[0]);
	json_array_foreach (json_object_get(answer, "disks"), i, disk) {
		char cells[4][CELL_MAX];
		const char *state = member_text(disk, "state"), *url = member_text(disk, "url");
		const struct output_cell row[] = {
			{ cells[0], STYLE_PLAIN },
			{ state, disk_style(state) },
			{ cells[1], STYLE_PLAIN },
			{ cells[2], STYLE_PLAIN },
			{ cells[3], STYLE_PLAIN },
			{ *url ? url : member_text(disk, "why"), STYLE_PLAIN },
		};

		snprintf(cells[0], CELL_MAX, "%lld", member_number(disk, "disk"));
		snprintf(cells[1], CELL_MAX, "%.1f ms",
			 (double)member_number(disk, "last_us") / 1000);
		snprintf(cells[2], CELL_MAX, "%.1f ms",
			 (double)member_number(disk, "longest_us") / 1000);
		snprintf(cells[3], CELL_MAX, "%lld of %lld", member_number(disk, "failed"),
			 member_number(disk, "requests"));
		if (!*url)
			snprintf(cells[0], CELL_MAX, "?");
		output_row(out, row, sizeof row / sizeof row[0]);
	}
	output_end(out);
}

static enum output_style peer_style(const char *state)
{
	if (strcmp(state, "alive") == 0)
		return STYLE_GOOD;
	return strcmp(state, "left") == 0 ? STYLE_FAINT : STYLE_BAD;
}

static void peers_table(struct output *out, const json_t *answer)
{
	static const char *const headings[] = { "NODE",	     "NAME",	    "STATE",
						"UNCHANGED", "INCARNATION", "WATCHDOG" };
	const json_t *peers = json_object_get(answer, "peers"), *peer;
	size_t i;

	if (json_array_size(peers) == 0) {
		output_line(
			out, STYLE_FAINT, "%s",
			health_has_majority(answer) && member_is(answer, "state", "active")
				? "no other node was ever seen"
				: "other nodes: not known until this one is active on its disks");
		return;
	}
	output_begin(out, headings, sizeof headings / sizeof headings[0]);
	json_array_foreach (peers, i, peer) {
		char cells[4][CELL_MAX];
		const char *state = health_peer_word(answer, peer);
		const struct output_cell row[] = {
			{ cells[0], STYLE_PLAIN },    { member_text(peer, "name"), STYLE_PLAIN },
			{ state, peer_style(state) }, { cells[1], STYLE_PLAIN },
			{ cells[2], STYLE_PLAIN },    { cells[3], STYLE_PLAIN },
		};

		snprintf(cells[0], CELL_MAX, "%lld", member_number(peer, "node"));
		snprintf(cells[1], CELL_MAX, "%.1f s",
			 (double)member_number(peer, "unchanged_ms") / 1000);
		snprintf(cells[2], CELL_MAX, "%lld", member_number(peer, "incarnation"));
		if (member_number(peer, "watchdog_ms"))
			snprintf(cells[3], CELL_MAX, "%lld ms", member_number(peer, "watchdog_ms"));
		else
			snprintf(cells[3], CELL_MAX, "none");
		output_row(out, row, sizeof row / sizeof row[0]);
	}
	output_end(out);
}

static void guard_rows(struct output *out, const json_t *guard)
{
	int is_ejected = member_is(guard, "state", "ejected");
	const json_t *disk;
	size_t i;

	json_array_foreach (json_object_get(guard, "disks"), i, disk) {
		char access[CELL_MAX];
		const struct output_cell row[] = {
			{ member_text(guard, "lock"), STYLE_PLAIN },
			{ member_text(guard, "state"), is_ejected ? STYLE_BAD : STYLE_PLAIN },
			{ access, STYLE_PLAIN },
			{ member_text(disk, "disk"), STYLE_PLAIN },
		};

		health_guard_disk_text(disk, access, sizeof access);
		output_row(out, row, sizeof row / sizeof row[0]);
		if (json_object_get(disk, "problem"))
			output_line(out, STYLE_WARN, "    %s", member_text(disk, "problem"));
	}
	if (is_ejected)
		output_line(out, STYLE_BAD,
			    "    this node stays out of that lock until its machine has rebooted");
	if (member_is(guard, "state", "abandoned"))
		output_line(out, STYLE_BAD,
			    "    lock %s needs its former --guard and --node, or a reboot",
			    member_text(guard, "lock"));
}

static void guards_table(struct output *out, const json_t *answer)
{
	static const char *const headings[] = { "LOCK", "GUARD", "ACCESS", "DATA DISK" };
	const json_t *guards = json_object_get(answer, "guards"), *guard;
	size_t i;

	if (json_array_size(guards) == 0)
		return;
	output_begin(out, headings, sizeof headings / sizeof headings[0]);
	json_array_foreach (guards, i, guard) {
		guard_rows(out, guard);
	}
	output_end(out);
}

int lock_status_command(struct cli *cli)
{
	struct output out;
	struct err err = { .rc = 0 };
	json_t *answer = NULL;
	int rc, status;

	if (cli->args_count)
		return cli_usage(cli, "no arguments, please");
	rc = rpc_client_ask(&lockd_daemon, "status", NULL,
			    cli->timeout_ms ? cli->timeout_ms : ANSWER_MS, &answer, &err);
	if (rc)
		return cli_fail(cli, &err);
	output_init(&out, cli);
	status = node_lines(&out, answer) ? CLI_EXIT_OK : CLI_EXIT_NOT;
	disks_table(&out, answer);
	peers_table(&out, answer);
	guards_table(&out, answer);
	object_put_text(&out, answer, "kind", "status");
	output_object(&out, answer);
	return output_finish(&out, cli, status);
}
