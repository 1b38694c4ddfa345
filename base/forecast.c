/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * forecast.c - what a failure would do to a cluster; see forecast.h.
 */
#include "base/forecast.h"

#include "base/timing.h"
#include "base/timing_cluster.h"
#include "base/timing_peer.h"

enum { WATCHDOG_LEAST_MS = 1000 };

struct tally {
	unsigned votes, nodes, with_power;
	int has_coordinator;
};

static struct tally tally_of(const struct cluster_conf *conf, unsigned nodes, unsigned coordinator)
{
	struct tally tally = { 0 };

	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++) {
		if (!(nodes >> (n - 1) & 1))
			continue;
		tally.votes += conf->nodes[n].votes;
		tally.nodes++;
		tally.with_power += conf->nodes[n].has_power != 0;
		tally.has_coordinator |= n == coordinator;
	}
	return tally;
}

/* Of equal votes, the better half has more nodes, or else the coordinator. */
static struct forecast_span decide_span(const struct cluster_conf *conf, const struct tally *side,
					const struct tally *lost)
{
	const uint32_t member_ms = conf->member_ms;
	int64_t beat_ms = side->votes == lost->votes ? timing_beat_ms(member_ms) : 0;
	int is_even = side->nodes == lost->nodes;
	int is_worse = is_even ? lost->has_coordinator : side->nodes < lost->nodes;
	int is_better = is_even ? side->has_coordinator : side->nodes > lost->nodes;

	return (struct forecast_span){ is_worse && !conf->disks_count ? beat_ms : 0,
				       (is_better ? 0 : beat_ms) + member_ms };
}

static int64_t reset_ms(const struct cluster_conf *conf, uint32_t watchdog_ms)
{
	uint32_t stop_ms = conf->policy == CLUSTER_STOP ? conf->stop_ms : 0;

	if (cluster_conf_against_time(conf))
		return 0;
	return timing_reset_bound_ms(timing_lease_ms(conf->member_ms) + stop_ms, watchdog_ms);
}

static int64_t drained_ms(const struct cluster_conf *conf, int64_t ms)
{
	return timing_stretch_ms(ms + conf->drain_ms, conf->drift_ppm);
}

/* `is_needed`: the lost nodes got no lease without the one that proves. */
static void lifetime_add(struct forecast *forecast, const struct cluster_conf *conf, int is_needed)
{
	const int64_t ms = timing_stretch_ms(timing_address_bound_ms(conf->member_ms),
					     conf->drift_ppm);
	struct forecast_proof *it = &forecast->proofs[FORECAST_LIFETIME];
	const int64_t soonest_ms = forecast->detect.least_ms + forecast->decide.least_ms;
	const int64_t latest_ms = forecast->detect.most_ms + forecast->decide.most_ms;

	it->prove = (struct forecast_span){ ms, ms };
	if (is_needed)
		it->prove = (struct forecast_span){ ms > latest_ms ? ms - latest_ms : 0,
						    ms - soonest_ms };
	/* The later the decision, the less is left to wait. */
	it->total.least_ms += it->prove.most_ms;
	it->total.most_ms += it->prove.least_ms;
}

void forecast_make(struct forecast *forecast, const struct cluster_conf *conf,
		   const struct forecast_failure *failure)
{
	static const char *const whys[] = { "most votes", "half of the votes, and the arbiter",
					    "half of the votes, and no arbiter", "too few votes" };
	struct tally side = tally_of(conf, failure->members & failure->side, failure->coordinator);
	struct tally lost = tally_of(conf, failure->members & ~failure->side, failure->coordinator);
	int64_t soonest_ms = reset_ms(conf, failure->watchdog_ms ?: WATCHDOG_LEAST_MS);
	int64_t latest_ms = reset_ms(conf, failure->watchdog_ms ?: conf->watchdog_ms);
	enum forecast_rule rule = side.votes > lost.votes ? FORECAST_MAJORITY : FORECAST_MINORITY;
	struct forecast_proof *proofs;

	if (side.votes && side.votes == lost.votes)
		rule = 2 * failure->arbiters > conf->arbiters_count ? FORECAST_ARBITER
								    : FORECAST_TIE;
	*forecast = (struct forecast){
		.rule = rule,
		.why = whys[rule],
		.goes_on = rule <= FORECAST_ARBITER,
		.detect = { conf->member_ms, conf->member_ms },
		.decide = decide_span(conf, &side, &lost),
		.start = { 0, conf->member_ms },
		.reset_ms = latest_ms,
	};
	proofs = forecast->proofs;
	proofs[FORECAST_RESERVATION] = (struct forecast_proof){
		"reservation", "data", .is_possible = conf->guards_count > 0,
		.prove = { 0, drained_ms(conf, 0) }
	};
	proofs[FORECAST_POWER] = (struct forecast_proof){
		"power", "all", .is_possible = lost.with_power == lost.nodes,
		.prove = { drained_ms(conf, 0), drained_ms(conf, 0) }
	};
	proofs[FORECAST_WATCHDOG] = (struct forecast_proof){
		"watchdog", conf->guards_count ? "all but guarded data" : "all",
		.is_possible = latest_ms > 0,
		.prove = { drained_ms(conf, soonest_ms), drained_ms(conf, latest_ms) }
	};
	proofs[FORECAST_LIFETIME] = (struct forecast_proof){
		"lifetime", "addresses", .is_possible = conf->policy != CLUSTER_FREEZE
	};
	for (struct forecast_proof *it = proofs; it < proofs + FORECAST_METHODS; it++) {
		it->is_possible &= forecast->goes_on && lost.nodes > 0;
		it->total.least_ms = forecast->detect.least_ms + forecast->decide.least_ms +
				     it->prove.least_ms + forecast->start.least_ms;
		it->total.most_ms = forecast->detect.most_ms + forecast->decide.most_ms +
				    it->prove.most_ms + forecast->start.most_ms;
	}
	lifetime_add(forecast, conf, side.nodes == 1);
}
