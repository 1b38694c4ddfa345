/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_cluster_conf.c - a cluster file keeps the promises of cluster_conf.h, or is refused with line and remedy.
 */
#include <assert.h>
#include <string.h>

#include "base/forecast.h"
#include "quorum/view_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct cluster_conf conf;
	struct forecast forecast;
	struct err err;

	if (cluster_conf_read(&conf, "f", (const char *)data, size, &err)) {
		assert(strncmp(err.text, "f:", 2) == 0 && err.next[0]);
		return 0;
	}
	assert(conf.name && conf.node_set && conf.heartbeats_count && conf.arbiters_count != 2);
	FOR_EACH_NODE (n, conf.node_set) {
		const struct cluster_node *node = &conf.nodes[n];
		const struct forecast_failure failure = { .members = conf.node_set,
							  .side = node_bit(n) };

		assert(cluster_conf_node(&conf, node->name) == n);
		assert(node->heartbeats[conf.heartbeats_count - 1].ip);
		assert(!conf.disks_count || node->disks[conf.disks_count - 1]);
		forecast_make(&forecast, &conf, &failure);
		assert(node->has_power || conf.guards_count || forecast.reset_ms);
		assert(forecast.reset_ms <= forecast.proofs[FORECAST_WATCHDOG].prove.most_ms);
	}
	return 0;
}
