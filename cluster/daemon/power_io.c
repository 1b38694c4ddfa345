/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * power_io.c - cuts the power of lost nodes, and gives it back (S1, S5).
 *
 * The fencer waits, and parses what devices say. So it runs as a child: cluster/power/holdfast_power.c.
 */
#include <inttypes.h>

#include "cluster/daemon/clusterd.h"
#include "cluster/power/holdfast_power.h"
#include "host/clock.h"
#include "host/program.h"

#define PROGRAM "holdfast-power"

enum { OUTPUT_MAX = 1024 };

/* One child for each node. A request waits for the child before it, so no "on" lands after an "off". */
static struct cut {
	struct clusterd *daemon;
	struct child *child;
	struct takeover_action ask;  /* that the child serves */
	struct takeover_action next; /* token 0: none waits */
	int is_cutting;
	bool owes_power; /* our command turned the lost node off, and it has no power back yet */
	mono_t began_at;
} cuts[VIEW_SLOTS];

static int child_begin(struct cut *cut, const char *verb, mono_t expires, child_done done,
		       struct err *err)
{
	struct clusterd *daemon = cut->daemon;
	char path[PATH_MAX], moment[24];
	const char *args[] = { verb, daemon->file.path, clusterd_name(daemon, cut->ask.node),
			       moment, NULL };
	const struct child_spec spec = { .path = path,
					 .args = args,
					 .input = daemon->file.text,
					 .input_bytes = daemon->file.bytes,
					 .output_max = OUTPUT_MAX,
					 .deadline = expires };

	snprintf(moment, sizeof moment, "%" PRId64, expires.ns);
	if (program_find(PROGRAM, path, err))
		return err->rc;
	cut->began_at = clock_now();
	cut->child = child_start(&daemon->children, &spec, done, cut, err);
	return cut->child ? 0 : err->rc;
}

static const char *child_ended(struct cut *cut, const struct child_result *result)
{
	cut->child = NULL;
	cut->is_cutting = 0;
	cut->daemon->has_changed = 1;
	return result->out_bytes ? result->out : PROGRAM " has ended without an answer";
}

static void on_done(void *arg, const struct child_result *result)
{
	struct cut *cut = arg;
	const char *name = clusterd_name(cut->daemon, cut->ask.node),
		   *why = child_ended(cut, result);
	int is_on = result->exit_status == 0;

	/* An "on" that was ended for a new request is repeated after that request. */
	cut->owes_power &= !is_on && cut->next.token;
	clusterd_event(cut->daemon, "fence", is_on ? DAEMON_INFO : DAEMON_WARN,
		       json_pack("{s:s, s:s, s:s}", "node", name, "means", "power", "state",
				 is_on ? "powered on" : "left off"),
		       "%s %s: %s", name,
		       is_on ? "has power again" : "has to be switched on by hand", why);
}

/* An admin may have switched the machine off, or suspended the guest: "on" would resume it. */
static void left_off_report(const struct cut *cut)
{
	const char *name = clusterd_name(cut->daemon, cut->ask.node);

	clusterd_event(
		cut->daemon, "fence", DAEMON_WARN,
		json_pack("{s:s, s:s, s:s}", "node", name, "means", "power", "state", "left off"),
		"%s stays off, because Holdfast did not turn it off; to start it, run "
		"holdfast fence on %s",
		name, name);
}

static void off_tell(struct cut *cut, int is_off, const char *why)
{
	struct clusterd *daemon = cut->daemon;
	struct err err;

	node_fence_done(daemon, &cut->ask, is_off ? PROOF_PROVEN : PROOF_NONE, why);
	if (is_off && cut->owes_power && daemon->conf->powers_on && !cut->next.token &&
	    child_begin(cut, "on", MONO_NEVER, on_done, &err))
		clusterd_alarm(daemon, "power", &err);
}

static void off_done(void *arg, const struct child_result *result)
{
	/* S1: any other bit is a failure, also in the -1 of a fencer that was killed. */
	const int failure = result->exit_status & ~(POWER_EXIT_MAY_YET_CUT | POWER_EXIT_TURNED_OFF);
	const bool is_off = failure == 0;
	struct cut *cut = arg;

	/* Its agents may live on, or a device may be slow. SIGTERM ends it only before it has any agent. */
	if (result->term_signal ? result->term_signal != SIGTERM
				: result->exit_status & POWER_EXIT_MAY_YET_CUT)
		takeover_core_unended(&cut->daemon->node.takeover, cut->ask.node, cut->ask.expires);
	cut->owes_power |= is_off && (result->exit_status & POWER_EXIT_TURNED_OFF);
	off_tell(cut, is_off, child_ended(cut, result));
	if (is_off && !cut->owes_power && cut->daemon->conf->powers_on)
		left_off_report(cut);
}

static int fence(struct clusterd *daemon, const struct takeover_action *ask)
{
	struct cut *cut = &cuts[ask->node];

	if (ask->means != TAKEOVER_POWER)
		return 0;
	cut->daemon = daemon;
	cut->next = *ask;
	if (cut->child)
		child_kill(cut->child, 0);
	daemon->has_changed = 1;
	return 1;
}

/* A node that no longer coordinates cuts nobody's power. And nobody is asked what an operator has answered. */
static int is_wanted(const struct clusterd *daemon, unsigned node)
{
	const struct takeover_core *takeover = &daemon->node.takeover;

	return clusterd_coordinates(daemon) && nodes_have(takeover->lost, node) &&
	       mono_is_never(takeover->cases[node].proves_at[TAKEOVER_OPERATOR]);
}

static void changed(struct clusterd *daemon)
{
	FOR_EACH_NODE (n, daemon->conf->node_set) {
		struct cut *cut = &cuts[n];
		struct err err;

		cut->owes_power &= nodes_have(daemon->view->lost, n) != 0;
		if (cut->is_cutting && !is_wanted(daemon, n)) {
			cut->is_cutting = 0;
			child_kill(cut->child, 0);
		}
		if (cut->child || !cut->next.token)
			continue;
		cut->ask = cut->next;
		cut->next.token = 0;
		if (!is_wanted(daemon, n))
			node_fence_done(daemon, &cut->ask, PROOF_NONE, "it is no longer wanted");
		else if (proof_was_cut(daemon, n))
			off_tell(cut, 1, "that was done before, and it has not joined since");
		else if (child_begin(cut, "off", cut->ask.expires, off_done, &err))
			node_fence_done(daemon, &cut->ask, PROOF_NONE, err.text);
		else
			cut->is_cutting = 1;
	}
}

int power_is_being_cut(void)
{
	enum { AWAITED_MS = 30000 }; /* a human may never answer */

	for (const struct cut *cut = cuts; cut < cuts + VIEW_SLOTS; cut++)
		if (cut->is_cutting && mono_diff_ms(cut->began_at, clock_now()) < AWAITED_MS)
			return 1;
	return 0;
}

static void status_add(struct clusterd *daemon, json_t *status)
{
	json_t *switching = json_array();

	FOR_EACH_NODE (n, daemon->conf->node_set)
		if (cuts[n].child)
			json_array_append_new(switching, json_string(clusterd_name(daemon, n)));
	json_object_set_new(status, "switching", switching);
}

const struct clusterd_part power_part = { .fence = fence,
					  .changed = changed,
					  .status = status_add };
