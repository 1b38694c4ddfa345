/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hang_io.c - ends a keeper that no longer reads its bell. Caller: the loop.
 *
 * Its package would be neither watched nor stopped. A keeper may be killed at any point, and machine_io.c starts the next.
 * Pings are counted, not seconds, so a machine that has stood still loses no keeper.
 */
#include "failover/client/folder_io.h"
#include "failover/daemon/packaged.h"

enum { PING_EVERY_MS = 10000, UNREAD_MAX = 3 };

static void hang_look(struct local *local)
{
	if (!local->has_keeper || !local->report.is_alive || local->order.is_by_hand ||
	    keeper_ping(local->name)) {
		local->unread_pings = 0;
		return;
	}
	if (++local->unread_pings == UNREAD_MAX)
		packaged_tell(DAEMON_WARN, json_pack("{s:s}", "package", local->name),
			      "package %s: its keeper on %s hangs, and gets SIGKILL", local->name,
			      node_name(packaged.self));
	if (local->unread_pings % UNREAD_MAX == 0)
		keeper_end(local->name);
}

void hangs_settle(void)
{
	static mono_t ping_at;

	while (is_due(ping_at)) {
		ping_at = mono_add_ms(clock_now(), PING_EVERY_MS);
		FOR_EACH_PACKAGE (p, &packaged.world)
			hang_look(machine_local(packaged.world.packages[p]->name));
	}
}
