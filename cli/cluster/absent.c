/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * absent.c - proof that nodes are off; see absent.h.
 */
#include "cli/cluster/absent.h"

#include "base/timing_peer.h"
#include "cli/common/ask.h"
#include "cli/common/members.h"
#include "cli/fence/fence.h"
#include "fence-agents/fencer/fence_effect.h"
#include "host/address.h"
#include "host/clock.h"
#include "host/cluster_file.h"

enum {
	CUT_ROUNDS = 2, /* after so many, the operator must look */
	LOOK_EVERY_MS = 100,
	KNOCK_MS = 1500,
};

int absent_silence_check(struct admin *admin, unsigned node)
{
	json_t *channel;
	size_t i;

	if (node == admin->self)
		return ADMIN_FAIL(admin, RC_STATE, NULL, "%s is not off: it is this node",
				  admin->names[node]);
	json_array_foreach (json_object_get(admin_node(admin, node), "channels"), i, channel) {
		if (!member_is(channel, "state", "down"))
			return ADMIN_FAIL(admin, RC_STATE,
					  "mend the network, or switch it off first",
					  "%s is not off: it shows life on the channel \"%s\"",
					  admin->names[node], member_text(channel, "name"));
	}
	return 0;
}

int absent_knock(struct admin *admin, nodes_t nodes)
{
	const unsigned port = (unsigned)member_number(admin->status, "port");
	json_t *ip;
	size_t i;

	FOR_EACH_NODE (n, nodes)
		json_array_foreach (json_object_get(admin_node(admin, n), "addresses"), i, ip) {
			if (address_listens(json_string_value(ip), port, KNOCK_MS))
				return ADMIN_FAIL(admin, RC_STATE,
						  "start clusterd here, or work on that node",
						  "%s may run the package: its clusterd is up, or "
						  "something else listens at %s port %u",
						  admin->names[n], json_string_value(ip), port);
		}
	return 0;
}

static int has_clusterd(const struct admin *admin)
{
	return json_object_get(admin->status, "state") != NULL;
}

/* A question or a cut takes time, and the node may have come back meanwhile. */
static int silence_check_anew(struct admin *admin, unsigned node)
{
	return !has_clusterd(admin) ? 0 : admin_look(admin) ?: absent_silence_check(admin, node);
}

/* A halted node sends no heartbeats, but it may have the newest log, and may run what it has detached (S3, S5). */
static int answers_check(struct admin *admin, nodes_t nodes)
{
	nodes_t answering;

	if (!has_clusterd(admin))
		return absent_knock(admin, nodes);
	answering = nodes & ~admin_silent(admin, nodes);
	if (!answering)
		return 0;
	return ADMIN_FAIL(
		admin, RC_STATE,
		member_is_true(admin->status, "quorate")
			? "switch it off first; or start it, if it is not lost: cmrunnode"
			: "start it: cmrunnode; to run without it: cmhaltnode, cmruncl -n",
		"%s is not off: its clusterd answers", ADMIN_NAMES(admin, answering));
}

/* Those of the nodes to which that status has a channel in this state. */
static nodes_t channels_with(const json_t *status, const char *state, nodes_t nodes)
{
	json_t *node, *channel;
	nodes_t found = 0;
	size_t i, c;

	json_array_foreach (json_object_get(status, "nodes"), i, node) {
		json_array_foreach (json_object_get(node, "channels"), c, channel) {
			if (member_is(channel, "state", state))
				found |= node_bit((unsigned)member_number(node, "node"));
		}
	}
	return found & nodes;
}

/* A channel to a node that has just gone is degraded for a moment. So that is waited out. */
static int hearing_ask(struct admin *admin, unsigned asked, nodes_t silent, nodes_t *heard)
{
	const mono_t began = clock_now();

	for (int is_open = 1; is_open;) {
		json_t *status = admin_status(admin, asked);
		const json_int_t member_ms = member_number(json_object_get(status, "timing"),
							   "member_ms");

		if (!status)
			return admin->err.rc;
		*heard = channels_with(status, "up", silent);
		FOR_EACH_NODE (s, member_is_true(status, "quorate") ? silent : 0)
			*heard |= member_has(status, "members", admin->names[s]) ? node_bit(s) : 0;
		is_open = !*heard && mono_diff_ms(began, clock_now()) < member_ms;
		*heard |= channels_with(status, "degraded", silent);
		is_open &= *heard != 0;
		json_decref(status);
		if (is_open)
			clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
	}
	return 0;
}

/* Only the link between them and this node may have failed. RC_STATE: one of `asked` hears one of `silent`, has quorum
 * with it, or does not tell (S1). */
static int hearing_check(struct admin *admin, nodes_t asked, nodes_t silent)
{
	FOR_EACH_NODE (n, silent ? asked & ~silent & ~node_bit(admin->self) : 0) {
		nodes_t heard = 0;

		if (hearing_ask(admin, n, silent, &heard)) {
			const struct err why = admin->err;

			return ADMIN_FAIL(admin, RC_STATE, "try again, or switch that node off too",
					  "%s does not tell whether it hears %s: %s",
					  admin->names[n], ADMIN_NAMES(admin, silent), why.text);
		}
		if (heard)
			return ADMIN_FAIL(admin, RC_STATE,
					  "mend the network, or switch it off first",
					  "%s is not off: %s hears it", ADMIN_NAMES(admin, heard),
					  admin->names[n]);
	}
	return 0;
}

static int is_typed(const char *prompt, const char *name)
{
	char line[128];

	return ask_or_read(prompt, line, sizeof line) && strcmp(line, name) == 0;
}

int absent_off_check(struct admin *admin, unsigned node)
{
	return silence_check_anew(admin, node) ?: hearing_check(admin, admin_heard(admin), node_bit(node)) ?: answers_check(admin, node_bit(node));
}

int absent_vouch(struct admin *admin, unsigned node)
{
	const char *name = admin->names[node];

	if (absent_off_check(admin, node))
		return admin->err.rc;
	fprintf(stderr,
		"Nothing proves that %s is off. If it runs, or is only paused, two nodes will\n"
		"write the same data. Go and look. Your word is recorded.\n",
		name);
	if (is_typed("Type its name if it is off: ", name))
		return absent_off_check(admin, node);
	return ADMIN_FAIL(admin, RC_CANCELLED, "switch it off, and then type its name",
			  "no proof that %s is off", name);
}

int absent_vouch_reboot(struct admin *admin, const char *name)
{
	fprintf(stderr,
		"Nothing proves that %s has rebooted. If it is a copy of a machine that still "
		"runs,\n"
		"two will write the same data. Go and look. Your word is recorded.\n",
		name);
	if (is_typed("Type its name if the earlier boot has ended: ", name))
		return 0;
	return ADMIN_FAIL(admin, RC_CANCELLED, "make sure, and then type its name",
			  "no proof that the earlier boot of %s has ended", name);
}

struct drains {
	int64_t least_ms, most_ms;
	uint32_t drift_ppm;
};

static void drain_note(struct drains *drains, int64_t ms)
{
	drains->least_ms = ms < drains->least_ms ? ms : drains->least_ms;
	drains->most_ms = ms > drains->most_ms ? ms : drains->most_ms;
}

/* S5: any of their files and logs may be the one by which the absent have written. */
static int drains_ask(struct admin *admin, nodes_t present, struct drains *drains)
{
	const struct err before = admin->err;

	FOR_EACH_NODE (n, present) {
		json_t *status = admin_status(admin, n);
		const json_int_t logged_ms = member_number(json_object_get(status, "config"),
							   "log_drain_ms");

		/* This node needs no clusterd. */
		if (!status && n != admin->self)
			return admin->err.rc;
		if (status)
			drain_note(drains,
				   member_number(json_object_get(status, "timing"), "drain_ms"));
		if (logged_ms)
			drain_note(drains, logged_ms);
		json_decref(status);
	}
	admin->err = before;
	return 0;
}

static void drain_wait(struct admin *admin, const struct drains *drains)
{
	const int64_t ms = timing_stretch_ms(drains->most_ms, drains->drift_ppm);

	admin_say(admin, "progress", "Waiting %.1f s for the last writes to land (IO_DRAIN_TIME).",
		  (double)ms / 1e3);
	clock_sleep_until(mono_add_ms(clock_now(), ms));
}

int absent_drain(struct admin *admin, const struct cluster_conf *conf, nodes_t present)
{
	struct drains drains = { conf->drain_ms, conf->drain_ms, conf->drift_ppm };

	if (drains_ask(admin, present, &drains))
		return admin->err.rc;
	drain_wait(admin, &drains);
	return 0;
}

/* A level that only cuts a disk or a port leaves the machine running. */
static int power_cut(struct fence_run *run, enum fencer_op op)
{
	struct fence_target *target = &run->conf->targets[run->targets[0]];

	if (fence_target_keep_power(run->conf, target))
		return fence_act_cut(run, op);
	cli_warn(run->cli, "no FENCE_LEVEL of %s is known to cut its power", target->name);
	return CLI_EXIT_NOT;
}

static int power_read(struct fence_run *run, enum fencer_op op)
{
	struct fencer_report *report = NULL;
	int is_off;

	if (!fence_target_keep_power(run->conf, &run->conf->targets[run->targets[0]]) ||
	    fence_report_make(run, op, 1, &report))
		return CLI_EXIT_NOT;
	is_off = report->targets[0].rc == 0 && report->targets[0].state == POWER_OFF;
	return fence_report_end(run, report, is_off ? CLI_EXIT_OK : CLI_EXIT_NOT);
}

/* FENCER_OFF cuts its power, FENCER_STATUS only looks. */
static int is_off_after(struct admin *admin, unsigned node, enum fencer_op op)
{
	char *args[] = { admin->names[node], NULL };
	struct cli fence = *admin->cli;
	char applied[PATH_MAX];

	/* S12: only this file was compared with the others', whatever HOLDFAST_CONF names. */
	fence.conf_path = cluster_file_path(applied, CLUSTER_FILE_APPLIED);
	fence.args = args;
	fence.args_count = 1;
	fence.timeout_ms = 0;
	return fence_operate(&fence, op, op == FENCER_OFF ? power_cut : power_read) == CLI_EXIT_OK;
}

/* Anybody can forge a refusal. So it only leaves the first cut to the operator. */
static int is_spared(struct admin *admin, unsigned node)
{
	if (!nodes_have(admin->refusing, node) || is_off_after(admin, node, FENCER_STATUS))
		return 0;
	cli_warn(admin->cli,
		 "%s seems to be up, with another key or version, so its power is not cut; "
		 "mend that, or: holdfast fence off %s",
		 admin->names[node], admin->names[node]);
	return 1;
}

static int may_cut(struct admin *admin, unsigned node)
{
	char question[96];

	if (!member_is_true(admin_node(admin, node), "has_power") || is_spared(admin, node))
		return 0;
	snprintf(question, sizeof question, "Cut the power of %s?", admin->names[node]);
	if (admin_consent(admin, question) == 0)
		return 1;
	cli_warn(admin->cli, "%s is not fenced; --yes would cut its power", admin->names[node]);
	return 0;
}

/* Those of the nodes whose status passes the test. It gets NULL for one that does not answer, which is no error. */
static nodes_t nodes_where(struct admin *admin, nodes_t nodes,
			   int (*test)(const struct admin *admin, const json_t *status))
{
	const struct err before = admin->err;
	nodes_t found = 0;

	FOR_EACH_NODE (n, nodes) {
		json_t *status = admin_status(admin, n);

		found |= test(admin, status) ? node_bit(n) : 0;
		json_decref(status);
	}
	admin->err = before;
	return found;
}

/* The log will replace its file. Nobody can tell which of the two is newer. */
static int is_unlogged(const struct admin *admin, const json_t *status)
{
	(void)admin;
	return member_is_true(json_object_get(status, "config"), "log_differs");
}

/* Ask it when the others are proven off: from then on the node cannot become a member by itself. */
static int is_halted_clean(const struct admin *admin, const json_t *status)
{
	(void)admin;
	return member_is_true(status, "halted_clean");
}

/* Does its file, its log or its view differ from our file, or may it? */
static int shows_other_file(const struct admin *admin, const json_t *status)
{
	const char *ours = member_text(json_object_get(admin->status, "config"), "hash");
	const json_t *config = json_object_get(status, "config");

	if (!status)
		return *ours != '\0';
	return *ours && config &&
	       (!member_is(config, "hash", ours) || is_unlogged(admin, status) ||
		(member_number(status, "epoch") && !member_is_true(config, "in_force")));
}

/* S12: the fence devices of an old file may switch other machines by now. A node that was away and is alone cannot know. */
static int file_is_doubted(struct admin *admin, nodes_t silent)
{
	const int is_doubted = nodes_where(admin, admin->nodes & ~silent, shows_other_file) != 0;

	if (is_doubted)
		cli_warn(admin->cli, "the configuration of this node may be out of date, so its "
				     "fence devices are not used");
	return is_doubted;
}

int absent_strangers_check(struct admin *admin, const json_t *status)
{
	const char *why = member_text(status, "stranger");

	return why[0] ? ADMIN_FAIL(admin, RC_STATE, NULL, "%s", why) : 0;
}

/* Before a cut. One that refuses only now is taken out of *cuttable. */
static int last_look(struct admin *admin, nodes_t nodes, nodes_t *cuttable)
{
	const nodes_t refused_before = admin->refusing;

	if (answers_check(admin, nodes))
		return admin->err.rc;
	FOR_EACH_NODE (n, nodes)
		if (silence_check_anew(admin, n))
			return admin->err.rc;
	FOR_EACH_NODE (n, *cuttable & admin->refusing & ~refused_before)
		if (is_spared(admin, n))
			*cuttable &= ~node_bit(n);
	return 0;
}

/* S2, S5: the silent nodes may be a cluster, which switches on again whom it has fenced. So all must be off at one time.
 * The last step is therefore a read of each device, with no question and no cut after it. */
int absent_prove(struct admin *admin, nodes_t silent, nodes_t *vouched)
{
	/* Daemons that have just started have not heard anybody yet. */
	const mono_t listened_at = mono_add_ms(
		clock_now(), member_number(json_object_get(admin->status, "timing"), "member_ms"));
	nodes_t open = silent, cuttable = 0;

	*vouched = 0;
	FOR_EACH_NODE (n, silent)
		if (absent_silence_check(admin, n))
			return RC_STATE;
	if (hearing_check(admin, admin->nodes, silent))
		return RC_STATE;
	if (silent && !member_is_true(admin->status, "quorate"))
		fputs("This node cannot know what has changed while it was away.\n"
		      "  If it was removed, stop here: it would become a second cluster.\n"
		      "  Nodes that were added must be off too.\n"
		      "  If fence devices have changed, cut no power, and apply the newer file "
		      "afterwards.\n"
		      "  If IO_DRAIN_TIME was raised, the nodes must have been off for that "
		      "long.\n",
		      stderr);
	FOR_EACH_NODE (n, silent && !file_is_doubted(admin, silent) ? silent : 0)
		cuttable |= may_cut(admin, n) ? node_bit(n) : 0;
	if (cuttable)
		clock_sleep_until(listened_at);
	if (cuttable && hearing_check(admin, admin->nodes, silent))
		return RC_STATE;
	for (unsigned round = 0; open; round++) {
		if (open & cuttable && last_look(admin, open, &cuttable))
			return admin->err.rc;
		FOR_EACH_NODE (n, open & cuttable)
			if (round >= CUT_ROUNDS || !is_off_after(admin, n, FENCER_OFF))
				cuttable &= ~node_bit(n);
		FOR_EACH_NODE (n, open & ~cuttable)
			if (absent_vouch(admin, n))
				return admin->err.rc;
		if (answers_check(admin, open & ~cuttable))
			return admin->err.rc;
		*vouched |= open & ~cuttable;
		open = 0;
		FOR_EACH_NODE (n, nodes_count(silent) > 1 ? cuttable : 0)
			open |= is_off_after(admin, n, FENCER_STATUS) ? 0 : node_bit(n);
		if (open)
			cli_warn(admin->cli, "%s: is not read as off any more",
				 ADMIN_NAMES(admin, open));
	}
	return 0;
}

/* Only a node with the best log may force a view. If that is another one, the refusal names it. The proofs still hold. */
static int decree_ask(struct admin *admin, unsigned asked, const char *op, nodes_t absent,
		      json_t **answer)
{
	const nodes_t present = admin->nodes & ~absent;
	json_t *request = json_pack(
		"{s:o, s:o}", "declared_off", admin_array(admin, absent), "halted_clean",
		admin_array(admin, nodes_where(admin, present, is_halted_clean)));
	int rc = admin_try(admin, asked, op, json_copy(request), answer);

	FOR_EACH_NODE (n, rc && strcmp(op, "override") == 0 ? present : 0)
		if (member_has(*answer, "better", admin->names[n])) {
			json_decref(*answer);
			rc = admin_try(admin, n, op, json_copy(request), answer);
			break;
		}
	json_decref(request);
	return rc;
}

/* The nodes may first complete a view that was proposed before the absent went down. The proofs still hold then. */
static int decree_repeat(struct admin *admin, unsigned asked, const char *op, nodes_t absent,
			 json_t **answer)
{
	const int rc = decree_ask(admin, asked, op, absent, answer);

	if (rc == 0 || strcmp(op, "override") != 0 || !member_is_true(*answer, "overtaken"))
		return rc;
	FOR_EACH_NODE (n, absent)
		if (silence_check_anew(admin, n))
			return admin->err.rc;
	json_decref(*answer);
	return decree_ask(admin, asked, op, absent, answer);
}

/* clusterd waits for the drain of its own file. That is enough if all agree. */
static int other_drain_wait(struct admin *admin, nodes_t absent)
{
	struct drains drains = { INT64_MAX, 0, TIMING_DRIFT_PPM_MAX };

	if (absent && drains_ask(admin, admin->nodes & ~absent, &drains))
		return admin->err.rc;
	if (drains.least_ms >= drains.most_ms)
		return 0;
	drain_wait(admin, &drains);
	FOR_EACH_NODE (n, absent)
		if (silence_check_anew(admin, n))
			return admin->err.rc;
	return 0;
}

/* Where time proves nothing, a member that has rebooted runs no package, and is fenced when another vote returns. */
static void reboots_vouch(struct admin *admin, unsigned asked)
{
	const struct err before = admin->err;
	json_t *status = admin_status(admin, asked), *node;
	size_t i;

	json_array_foreach (json_object_get(status, "nodes"), i, node) {
		const char *name = member_text(node, "name");

		if (!member_has(status, "members", name) || !member_has(status, "lost", name) ||
		    member_number(node, "reset_ms") > 0)
			continue;
		if (absent_vouch_reboot(admin, name) ||
		    admin_ask(admin, asked, "confirm",
			      json_pack("{s:s, s:I}", "node", name, "epoch",
					member_number(status, "epoch")),
			      NULL))
			admin_say(admin, "warning",
				  "warning: nothing proves the end of the earlier boot of %s, so "
				  "what ran there stays down%s. First run: holdfast cluster "
				  "confirm %s",
				  name,
				  member_is_true(node, "has_power")
					  ? ", and its power is cut when another node returns"
					  : "",
				  name);
		else
			admin_say(admin, "confirmed", "The earlier boot of %s counts as ended.",
				  name);
	}
	json_decref(status);
	admin->err = before;
}

int absent_override(struct admin *admin, unsigned asked, nodes_t absent)
{
	/* The lock disk may know later views, and serves no epoch below them. */
	json_t *status = admin_status_with_disk(admin, asked), *answer = NULL;
	char former[PATH_MAX];
	json_int_t epoch = member_number(status, "epoch");
	int rc = status ? absent_strangers_check(admin, status) : admin->err.rc;
	nodes_t vouched, unlogged;

	/* clusterd refuses both too, but only after the power was cut. */
	if (rc == 0 && member_text(status, "outdated")[0])
		rc = ADMIN_FAIL(admin, RC_STATE, NULL, "%s", member_text(status, "outdated"));
	json_decref(status);
	if (rc)
		return rc;
	if (answers_check(admin, absent) || admin_nodes_check(admin, admin->nodes & ~absent) ||
	    absent_prove(admin, absent, &vouched) || other_drain_wait(admin, absent))
		return admin->err.rc;
	unlogged = nodes_where(admin, admin->nodes & ~absent, is_unlogged);
	rc = decree_repeat(admin, asked, epoch ? "override" : "create", absent, &answer);
	if (rc == 0)
		admin_say(admin, "overridden", "The cluster goes on %s%s, in view %lld.",
			  absent ? "without " : "with all nodes",
			  absent ? ADMIN_NAMES(admin, absent) : "", member_number(answer, "epoch"));
	if (rc == 0 && epoch)
		reboots_vouch(admin, asked);
	if (rc == 0 && epoch && absent)
		admin_say(admin, "warning",
			  "An override begins a new history. As a rule %s can simply boot again; "
			  "see RETURNING in "
			  "holdfast-cluster(8).",
			  ADMIN_NAMES(admin, absent));
	if (rc == 0 && absent & ~vouched)
		admin_say(admin, "next", "The power of %s stays off until: holdfast fence on %s",
			  ADMIN_NAMES(admin, absent & ~vouched),
			  __builtin_popcount(absent & ~vouched) > 1
				  ? "NODE"
				  : ADMIN_NAMES(admin, absent & ~vouched));
	if (rc == 0 && epoch)
		admin_say(admin, "next",
			  "Packages start when their locks and proofs are there: holdfast status "
			  "--watch");
	if (rc == 0 && unlogged)
		admin_say(admin, "warning",
			  "warning: the configuration of the log replaces the file of %s. If that "
			  "file was newer, run there at once: cmapplyconf -C %s",
			  ADMIN_NAMES(admin, unlogged),
			  cluster_file_path(former, CLUSTER_FILE_FORMER));
	json_decref(answer);
	return rc;
}
