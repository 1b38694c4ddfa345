/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * orphans_io.c - resets a package's orphaned TCP connections; see orphans_io.h.
 */
#include "failover/keeper/orphans_io.h"

#include <glob.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/systemd_io.h"
#include "host/clock.h"
#include "host/net/netlink_io.h"

constexpr int DELIVERY_MS = 1000;
constexpr int POLL_MS = 20;

/* Each recorded group is an empty file in the package's directory. */
struct marker {
	char name[32];
};

static struct marker marker_of(uint64_t group)
{
	struct marker marker;

	snprintf(marker.name, sizeof marker.name, "cgroup.%" PRIu64, group);
	return marker;
}

static void group_record(const struct keeper *keeper, uint64_t group)
{
	if (group && keeper_lacks(keeper->package->name, marker_of(group).name))
		keeper_file_put(keeper->package->name, marker_of(group).name, "");
}

static void process_record(pid_t pid, void *keeper)
{
	group_record(keeper, group_id_of_process(pid));
}

void orphans_record_groups(const struct keeper *keeper, const struct resource *resource)
{
	char group[GROUP_NAME_BYTES];
	struct err ignored;

	if (resource->kind == RESOURCE_UNIT) {
		json_auto_t *properties = systemd_query(resource->name, &ignored);

		group_record(keeper, group_id_of_path(property_text(properties, "ControlGroup")));
		return;
	}
	/* Not just the resource's own group: `su` moves its child into that of a session. */
	group_derive(keeper->group, item_of(keeper, resource), 1, group);
	group_members_each(group, process_record, (void *)keeper);
}

struct search {
	const struct keeper *keeper;
	bool resets;
	unsigned found;
};

/* Returns whether to reset the connection. A group that still has processes is shared with others. */
static int orphan_judge(const struct ip_connection *connection, uint64_t group, void *context)
{
	struct search *search = context;

	if (keeper_lacks(search->keeper->package->name, marker_of(group).name) ||
	    !group_id_is_vacant(group))
		return false;
	if (search->found++ == 0 && search->resets)
		keeper_say("its processes have left data that %s, port %u, has not taken; all such "
			   "connections are reset",
			   IP_TEXT(&connection->remote), connection->remote_port);
	return search->resets;
}

static void markers_remove(const struct keeper *keeper)
{
	char pattern[PATH_MAX];
	glob_t found = {};

	glob(keeper_path(pattern, keeper->package->name, "cgroup.*"), 0, nullptr, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		unlink(found.gl_pathv[i]);
	globfree(&found);
}

void orphans_reset(const struct keeper *keeper, bool may_wait)
{
	const mono_t until = mono_add_ms(clock_now(), may_wait ? DELIVERY_MS : 0);

	for (;;) {
		struct search search = { .keeper = keeper,
					 .resets = mono_reached(clock_now(), until) };
		const int rc = netlink_orphans(orphan_judge, &search);

		if (rc)
			keeper_say("warning: its connections cannot be reset, so what it has sent "
				   "may still arrive: %s",
				   strerror(-rc));
		if (rc || search.resets || !search.found)
			break;
		clock_sleep_until(mono_add_ms(clock_now(), POLL_MS));
	}
	markers_remove(keeper);
}
