/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_lockd.c - hand proofs of power off to lockd; see fence_lockd.h.
 */
#include "cli/fence/fence_lockd.h"

#include <stdlib.h>
#include <string.h>

#include "fence-agents/fencer/fence_effect.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

enum { BEFORE_MS = 1000 /* the cut waits no longer */, AFTER_MS = 5000 };

json_t *fence_lockd_peers(const struct fence_run *run)
{
	struct err err = { 0 };
	json_t *answer = NULL, *peers;

	if (rpc_client_ask(&lockd_daemon, "peers", NULL, BEFORE_MS, &answer, &err) == RC_TIMEOUT)
		cli_warn(run->cli, "warning: %s; this will free no lock", err.text);
	peers = json_incref(json_object_get(answer, "peers"));
	json_decref(answer);
	return peers;
}

/* Did every device of the level that decided prove a power cut? */
static int level_cut_power(const struct fence_conf *conf, const struct fencer_target_report *report)
{
	for (size_t i = 0; i < report->legs_count; i++) {
		const struct fence_leg *leg = &conf->targets[report->target].legs[i];

		if (leg->level == report->level && !report->legs[i].off_proven)
			return 0;
	}
	return fence_level_effect(conf, &conf->targets[report->target], report->level) !=
	       FENCE_UNKNOWN_EFFECT;
}

static void target_tell(struct fence_run *run, const json_t *peers,
			const struct fencer_target_report *report)
{
	const char *name = run->conf->targets[report->target].name;
	const json_t *peer, *found = NULL;
	struct err err = { 0 };
	size_t i, count = 0;
	json_t *fields;

	json_array_foreach (peers, i, peer) {
		if (!member_is(peer, "name", name) || member_is(peer, "state", "left"))
			continue;
		found = peer;
		count++;
	}
	if (count == 0)
		return;
	if (count > 1 || !level_cut_power(run->conf, report)) {
		cli_warn(run->cli, "%s: this frees none of its locks: %s", name,
			 count > 1 ? "several nodes have that name"
				   : "a device of that level is not known to cut power");
		return;
	}
	fields = json_pack("{s:I, s:I}", "node", member_number(found, "node"), "incarnation",
			   member_number(found, "incarnation"));
	if (rpc_client_ask(&lockd_daemon, "power-off", fields, AFTER_MS, NULL, &err))
		cli_warn(run->cli, "%s: lockd has not taken the proof: %s", name, err.text);
	else
		output_line(&run->out, STYLE_FAINT,
			    "%s: its locks are free once the shared disks confirm its silence",
			    name);
}

void fence_lockd_tell(struct fence_run *run, const json_t *peers,
		      const struct fencer_report *report)
{
	for (size_t i = 0; i < report->targets_count; i++)
		if (report->targets[i].off_proven)
			target_tell(run, peers, &report->targets[i]);
}
