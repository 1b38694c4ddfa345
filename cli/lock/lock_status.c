/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_status.c - `holdfast lock status`: what this node's lockd says of itself, its disks, the other
 * nodes.
 *
 * Callers: cmd_lock.c. All of it is one answer of lockd (docs/lockd-protocol.md, "status"), which the
 * JSON output hands on as it is.
 */
#include <inttypes.h>
#include <string.h>

#include "cli/common/output.h"
#include "cli/lock/cmd_lock.h"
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
	else
		output_line(out,
			    strcmp(member_text(watchdog, "state"), "renewed") == 0 ? STYLE_PLAIN
										   : STYLE_BAD,
			    "  watchdog   %s; proof %s, device %lld ms, at a deadline: %s",
			    member_text(watchdog, "state"), member_text(watchdog, "proof"),
			    member_number(watchdog, "timeout_ms"),
			    member_text(watchdog, "at_deadline"));
}

static void node_lines(struct output *out, const json_t *answer)
{
	int is_active = strcmp(member_text(answer, "state"), "active") == 0;

	output_line(out, is_active ? STYLE_GOOD : STYLE_BAD,
		    "node %lld (%s) of cluster \"%s\": %s%s, incarnation %lld",
		    member_number(answer, "node"), member_text(answer, "name"),
		    member_text(answer, "cluster"), member_text(answer, "state"),
		    member_is_true(answer, "stopping") ? " and stopping" : "",
		    member_number(answer, "incarnation"));
	lease_line(out, answer);
	watchdog_line(out, answer);
	output_line(out, STYLE_PLAIN, "  others see it suspect after %lld ms of silence",
		    member_number(answer, "member_timeout_ms"));
	if (json_object_get(answer, "dead_ms"))
		output_line(out, STYLE_PLAIN, "  and its lease dead after %lld ms",
			    member_number(answer, "dead_ms"));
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
		output_line(out, STYLE_FAINT, "no other node was ever seen");
		return;
	}
	output_begin(out, headings, sizeof headings / sizeof headings[0]);
	json_array_foreach (peers, i, peer) {
		char cells[4][CELL_MAX];
		const char *state = member_text(peer, "state");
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

int lock_status_command(struct cli *cli)
{
	struct output out;
	struct err err = { .rc = 0 };
	json_t *answer = NULL;
	int rc, status;

	if (cli->args_count)
		return cli_usage(cli, "no arguments, please");
	rc = lockd_client_ask("status", NULL, cli->timeout_ms ? cli->timeout_ms : ANSWER_MS,
			      &answer, &err);
	if (rc)
		return cli_fail(cli, &err);
	output_init(&out, cli);
	node_lines(&out, answer);
	disks_table(&out, answer);
	peers_table(&out, answer);
	status = strcmp(member_text(answer, "state"), "active") == 0 ? CLI_EXIT_OK : CLI_EXIT_NOT;
	object_put_text(&out, answer, "kind", "status");
	output_object(&out, answer);
	return output_finish(&out, cli, status);
}
