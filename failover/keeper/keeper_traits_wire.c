/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_traits_wire.c - the properties and timeouts of each kind of resource.
 */
#include "failover/keeper/keeper_traits_wire.h"

#include <string.h>

#include "base/timing_cluster.h"
#include "failover/known_agents_wire.h"
#include "failover/package_names_wire.h"

constexpr uint32_t DRAIN_DEFAULT_MS = 90'000; /* if the stop has no timeout */

static const struct keep_traits traits_by_kind[RESOURCE_KINDS] = {
	[RESOURCE_PRE_SCRIPT] = { .is_program = true, .is_unmonitored = true },
	[RESOURCE_VOLUMES] = { .is_storage = true, .check_every_ms = 60'000 },
	[RESOURCE_FILE_SYSTEM] = { .is_storage = true,
				   .stop_flushes = true,
				   .check_every_ms = 10'000 },
	[RESOURCE_ADDRESS] = { .is_leased = true,
			       .starts_in_parallel = true,
			       .check_every_ms = 10'000 },
	[RESOURCE_SCRIPT] = { .is_program = true, .is_unmonitored = true },
	[RESOURCE_AGENT] = { .is_program = true, .is_external = true, .may_be_broken = true },
	[RESOURCE_UNIT] = { .is_program = true,
			    .is_external = true,
			    .is_supervised = true,
			    .stop_ends_start = true },
	[RESOURCE_SERVICE] = { .is_program = true, .stop_ends_start = true },
};

const char *keep_kind_word(enum resource_kind kind)
{
	static const char *const words[RESOURCE_KINDS] = {
		"pre_script", "volumes", "file_system", "address",
		"script",     "agent",	 "unit",	"service",
	};

	return words[kind];
}

/* ---- timeouts ---- */

static uint32_t sum_ms(uint64_t first, uint64_t second)
{
	return first + second < KEEP_NO_LIMIT ? (uint32_t)(first + second) : KEEP_NO_LIMIT;
}

static uint32_t drain_ms(uint32_t halt_ms)
{
	return halt_ms == KEEP_NO_LIMIT ? DRAIN_DEFAULT_MS : halt_ms;
}

/* An address waits for clusterd while the lease holds, and ends that wait itself. */
static uint32_t address_ms(void)
{
	return sum_ms(KEEP_DEVICE_MS, timing_lease_ms(TIMING_MEMBER_MAX_MS));
}

static void timeouts_fill(struct keep_traits *traits, uint32_t ms)
{
	for (unsigned call = 0; call < CALLS; call++)
		traits->timeout_ms[call] = ms;
	traits->timeout_ms[CALL_CLEAR] = KEEP_KILL_MS;
}

/* Of agents, units and services, which have settings for their timeouts. */
static void program_timeouts_set(struct keep_traits *traits, const struct resource *resource)
{
	/* An agent's monitor runs before and after each change, and has its own time. */
	const uint64_t monitors_ms = resource->kind == RESOURCE_AGENT ? 2ULL * resource->monitor_ms
								      : 0;
	uint32_t *const ms = traits->timeout_ms;

	timeouts_fill(traits, resource->monitor_ms ? resource->monitor_ms : KEEP_DEVICE_MS);
	ms[CALL_START] = ms[CALL_PROMOTE] = sum_ms(resource->start_ms, monitors_ms);
	ms[CALL_STOP] = ms[CALL_DEMOTE] = sum_ms(resource->halt_ms, monitors_ms);
	ms[CALL_KILL] = sum_ms(ms[CALL_STOP], KEEP_KILL_MS);
	ms[CALL_DRAIN] = drain_ms(resource->halt_ms);
	if (resource->kind == RESOURCE_SERVICE) {
		/* SIGKILL after service_halt_timeout is part of a good stop. */
		ms[CALL_STOP] = ms[CALL_KILL];
		ms[CALL_KILL] = KEEP_KILL_MS;
	}
}

/* Scripts, LVM and fsck have only the timeouts of the whole package. */
static void timeouts_set(struct keep_traits *traits, const struct package *package,
			 const struct resource *resource)
{
	uint32_t *const ms = traits->timeout_ms;

	if (traits->is_unmonitored) {
		timeouts_fill(traits, KEEP_KILL_MS);
		ms[CALL_START] = ms[CALL_STOP] = KEEP_NO_LIMIT;
		ms[CALL_KILL] = ms[CALL_DRAIN] = drain_ms(package->halt_ms);
	} else if (traits->is_storage) {
		timeouts_fill(traits, KEEP_DEVICE_MS);
		ms[CALL_START] = KEEP_NO_LIMIT;
	} else if (traits->is_leased) {
		timeouts_fill(traits, address_ms());
		ms[CALL_CHECK] = KEEP_DEVICE_MS;
	} else {
		program_timeouts_set(traits, resource);
	}
}

/* ---- traits that depend on settings ---- */

/* May the resources after this address start ahead of it (ip_wait)? Scripts never do. */
static bool address_may_defer(const struct package *package, const struct resource *address)
{
	const struct resource *const end = package->resources + package->resources_count;
	const struct resource *next = address;

	if (package->ip_wait == IP_WAIT_YES || package->waits_for_all)
		return false;
	while (next < end && next->kind == RESOURCE_ADDRESS)
		next++;
	if (next == end || next->kind == RESOURCE_SCRIPT)
		return false;
	/* Many daemons of a distribution list the interfaces once, and miss a later address. */
	for (; package->ip_wait == IP_WAIT_AUTO && next < end; next++)
		if (traits_by_kind[next->kind].is_external)
			return false;
	return true;
}

static void agent_traits_set(struct keep_traits *traits, const struct package *package,
			     const struct resource *agent)
{
	const bool is_ocf = strncmp(agent->agent.type, "ocf:", 4) == 0;
	const bool is_unknown = resource_reach(agent) == REACH_BEYOND_DISKS;

	traits->has_roles = is_ocf && package->type == PACKAGE_PROMOTABLE;
	/* OCF agents count on their start having ended before their stop begins. */
	traits->start_should_finish = is_ocf && is_unknown;
	traits->starts_by_daemon = known_agent(agent)->asks_a_daemon;
	/* An agent such as ZFS uses disks that its parameters do not name. */
	if (!resource_use(agent).address && (is_unknown || agent->agent.is_disks_only))
		traits->may_store = true;
}

struct keep_traits keep_traits_of(const struct package *package, const struct resource *resource)
{
	struct keep_traits traits = {};
	struct resource_use use;

	if (!resource) {
		timeouts_fill(&traits, KEEP_KILL_MS);
		traits.timeout_ms[CALL_STOP] = address_ms(); /* of the addresses of cmmodnet */
		traits.check_every_ms = KEEP_NO_LIMIT;
		return traits;
	}
	traits = traits_by_kind[resource->kind];
	timeouts_set(&traits, package, resource);
	if (traits.is_external)
		traits.check_every_ms = resource->monitor_every_ms;
	if (!traits.check_every_ms)
		traits.check_every_ms = KEEP_NO_LIMIT;
	traits.unsure_ms = KEEP_EXCUSE_MS;
	traits.unsure_text = "its monitor fails because it cannot reach packaged";
	use = resource_use(resource);
	traits.may_store = use.device || use.group ||
			   (package_mount_point(resource) && !package_mount_is_in_memory(resource));
	switch (resource->kind) {
	case RESOURCE_ADDRESS:
		traits.may_defer = address_may_defer(package, resource);
		break;
	case RESOURCE_AGENT:
		agent_traits_set(&traits, package, resource);
		break;
	case RESOURCE_UNIT:
		traits.unsure_ms = sum_ms(resource->halt_ms, resource->start_ms);
		traits.unsure_text = "waits for systemd";
		break;
	case RESOURCE_SERVICE:
		traits.starts_on_request = !resource->service.command;
		break;
	default:
		break;
	}
	return traits;
}
