/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * quorum_explain.c - `holdfast quorum explain`: a table of failures, and what follows from each.
 */
#include "cli/cluster/draft.h"
#include "cli/cluster/span.h"
#include "cli/quorum/cmd_quorum.h"

enum {
	PARTS_MAX = CLUSTER_NODES_MAX + CLUSTER_ARBITERS_MAX + CLUSTER_HEARTBEATS_MAX + 1,
	LISTED_NODES_MAX = 5, /* with more, splits that are alike share a row */
	VOTES_MAX = CLUSTER_NODES_MAX * UINT8_MAX,
	TEXT_BYTES = 2 * ADMIN_NAMES_BYTES + 64,
	COLUMNS = 3 + FORECAST_METHODS,
};

static int lists_all;

const struct option_row quorum_explain_options[] = {
	{ "all", 'a', NULL,
	  "with more than five nodes: also list splits that have the same outcome",
	  .flag = &lists_all },
	{ .rows = options_output },
	{ 0 },
};

/* What can fail, or two of those. */
struct part {
	char name[2 * CLUSTER_WORD_BYTES + 16];
	nodes_t nodes;
	unsigned arbiters, channels;
};

/* What is left: sides that do not hear each other. */
struct outcome {
	const char *kind, *failure;
	nodes_t sides[CLUSTER_NODES_MAX];
	unsigned sides_count, arbiters;
};

static struct cluster_file draft;

static unsigned channels_count(void)
{
	const struct cluster_conf *conf = &draft.conf;

	return conf->heartbeats_count +
	       (conf->nodes[nodes_after(conf->node_set, 0)].serial != NULL);
}

/* One row for each side that may go on; winner 0: none does. */
static void row_show(struct admin *admin, const struct outcome *outcome, nodes_t winner,
		     const struct forecast *forecast, int is_second)
{
	const char *rule = winner == admin->nodes ? "all still talk" : forecast->why;
	struct output_cell cells[COLUMNS] = {
		{ is_second ? "  or" : outcome->failure, STYLE_PLAIN },
		{ ADMIN_NAMES(admin, winner), winner ? STYLE_GOOD : STYLE_BAD },
		{ rule, STYLE_PLAIN },
	};
	char spans[FORECAST_METHODS][SPAN_TEXT_BYTES];
	json_t *chains = json_array();

	for (unsigned m = 0; m < FORECAST_METHODS; m++) {
		const struct forecast_proof *proof = &forecast->proofs[m];

		snprintf(spans[m], sizeof spans[m], "%.1f to %.1f s",
			 (double)proof->total.least_ms / 1e3, (double)proof->total.most_ms / 1e3);
		cells[3 + m].text = proof->is_possible ? spans[m] : "-";
		if (proof->is_possible)
			json_array_append_new(chains, span_chain_json(forecast, proof));
	}
	output_row(&admin->out, cells, COLUMNS);
	output_object(&admin->out,
		      json_pack("{s:s, s:s, s:o, s:s, s:o}", "kind", outcome->kind, "failure",
				outcome->failure, "goes_on", admin_array(admin, winner), "rule",
				rule, "chains", chains));
}

static void outcome_show(struct admin *admin, const struct outcome *outcome)
{
	struct forecast_failure failure = { .members = admin->nodes,
					    .arbiters = outcome->arbiters };
	struct forecast best, forecast;

	forecast_make(&best, &draft.conf, &failure);
	for (unsigned i = 0; i < outcome->sides_count; i++) {
		failure.side = outcome->sides[i];
		forecast_make(&forecast, &draft.conf, &failure);
		if (forecast.goes_on)
			row_show(admin, outcome, failure.side, &forecast, best.goes_on);
		if (forecast.rule < best.rule)
			best = forecast;
	}
	if (!best.goes_on)
		row_show(admin, outcome, 0, &best, 0);
}

static void failure_show(struct admin *admin, const char *kind, const struct part *part)
{
	struct outcome outcome = { kind, part->name,
				   .arbiters = draft.conf.arbiters_count - part->arbiters };
	nodes_t alive = admin->nodes & ~part->nodes;

	if (part->channels < channels_count())
		outcome.sides[outcome.sides_count++] = alive;
	else
		FOR_EACH_NODE (n, alive)
			outcome.sides[outcome.sides_count++] = node_bit(n);
	outcome_show(admin, &outcome);
}

static size_t parts_list(struct part *parts)
{
	static const char *const kinds[] = { "lock disk", "quorum server", "etcd" };
	const struct cluster_conf *conf = &draft.conf;
	struct part *it = parts;

	FOR_EACH_NODE (n, conf->node_set) {
		snprintf(it->name, sizeof it->name, "%s", conf->nodes[n].name);
		it++->nodes = node_bit(n);
	}
	for (unsigned a = 0; a < conf->arbiters_count; a++, it++) {
		snprintf(it->name, sizeof it->name, conf->arbiters_count > 1 ? "%s %u" : "%s",
			 kinds[conf->arbiters[a].kind], a + 1);
		it->arbiters = 1;
	}
	for (unsigned c = 0; c < channels_count(); c++, it++) {
		snprintf(it->name, sizeof it->name, c < conf->heartbeats_count ? "lan%u" : "serial",
			 c + 1);
		it->channels = 1;
	}
	return (size_t)(it - parts);
}

static void failures_show(struct admin *admin)
{
	struct part parts[PARTS_MAX] = { 0 };
	const struct part *end = parts + parts_list(parts);

	for (const struct part *a = parts; a < end; a++)
		failure_show(admin, "single", a);
	for (const struct part *a = parts; a < end; a++) {
		for (const struct part *b = a + 1; b < end; b++) {
			struct part both = { .nodes = a->nodes | b->nodes,
					     .arbiters = a->arbiters + b->arbiters,
					     .channels = a->channels + b->channels };

			snprintf(both.name, sizeof both.name, "%.40s + %.40s", a->name, b->name);
			failure_show(admin, "double", &both);
		}
	}
}

static unsigned votes_of(nodes_t nodes)
{
	unsigned votes = 0;

	FOR_EACH_NODE (n, nodes)
		votes += draft.conf.nodes[n].votes;
	return votes;
}

static void split_show(struct admin *admin, nodes_t side)
{
	char text[TEXT_BYTES];
	nodes_t other = admin->nodes & ~side;
	struct outcome outcome = { "split", text, { side, other }, 2, draft.conf.arbiters_count };
	size_t used = (size_t)snprintf(text, sizeof text, "%s | %s", ADMIN_NAMES(admin, side),
				       ADMIN_NAMES(admin, other));

	outcome_show(admin, &outcome);
	if (!outcome.arbiters || votes_of(side) != votes_of(other))
		return;
	snprintf(text + used, sizeof text - used, " + %s",
		 outcome.arbiters > 1 ? "two arbiters" : "the arbiter");
	outcome.arbiters /= 2;
	outcome_show(admin, &outcome);
}

/* Returns how many were left out. */
static unsigned splits_show(struct admin *admin)
{
	uint16_t sizes_shown[VOTES_MAX + 1] = { 0 }; /* by the votes of a side */
	int folds = !lists_all && nodes_count(admin->nodes) > LISTED_NODES_MAX;
	unsigned left_out = 0;

	for (nodes_t side = 1; side < admin->nodes; side++) {
		uint16_t size = (uint16_t)(1u << nodes_count(side));

		if (side & ~admin->nodes || !nodes_have(side, nodes_after(admin->nodes, 0)))
			continue;
		if (folds && sizes_shown[votes_of(side)] & size)
			left_out++;
		else
			split_show(admin, side);
		sizes_shown[votes_of(side)] |= size;
	}
	return left_out;
}

static int explain(struct admin *admin)
{
	static const char *const headings[COLUMNS] = { "FAILS",	      "GOES ON", "RULE",
						       "RESERVATION", "POWER",	 "WATCHDOG",
						       "LIFETIME" };
	const char *path = admin->cli->args_count ? admin->cli->args[0] : NULL;
	struct output *out = &admin->out;
	unsigned left_out;

	if (path ? draft_read(admin, &draft, path) : draft_fetch(admin, &draft, NULL))
		return admin->err.rc;
	if (!path && draft.self && draft_power_check(admin, &draft, draft.path))
		return admin->err.rc;
	if (!path)
		draft_time_resolve(&draft.conf);
	output_begin(out, headings, COLUMNS);
	failures_show(admin);
	left_out = splits_show(admin);
	output_end(out);
	output_line(out, STYLE_PLAIN, "%s", "");
	if (left_out)
		admin_say(admin, "note",
			  "%u more splits have the sizes and votes of one above; --all lists them.",
			  left_out);
	output_line(out, STYLE_FAINT,
		    "\"+\": at the same moment. \"|\": a split. \"or\": one of the two; the "
		    "coordinator's side tries first.");
	output_line(out, STYLE_FAINT,
		    "Seconds from the last sign of life until it is safe to start, without the "
		    "time of a fence device.");
	output_line(out, STYLE_FAINT,
		    "They cover any coordinator, and any watchdog up to WATCHDOG_TIMEOUT. For the "
		    "present ones: holdfast status");
	if (draft.conf.guards_count)
		output_line(out, STYLE_FAINT,
			    "RESERVATION holds only if all guarded disks can reserve; the status "
			    "tells that too.");
	output_line(out, STYLE_FAINT,
		    "LIFETIME: the kernel of the lost node has dropped its packages' addresses.");
	return 0;
}

int quorum_explain_run(struct cli *cli)
{
	return cli->args_count > 1 ? cli_usage(cli, "name one file") : admin_run(cli, explain);
}
