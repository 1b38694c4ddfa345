/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hang_io.c - ends a keeper that no longer reads its bell. Caller: the loop.
 *
 * Its package would be neither watched nor stopped. A keeper may be killed at any point, and machine_io.c starts the next.
 * Pings are counted, not seconds, so a machine that has stood still loses no keeper.
 */
#include "failover/client/folder_io.h"
#include "failover/daemon/packaged.h"
#include "host/fuse.h"

enum { PING_EVERY_MS = 10000, UNREAD_MAX = 3 };

/* A service can keep the lock of its log, by writing a page that is slow to come, or that it serves by FUSE. SIGKILL does not end
 * the keeper's wait for that lock, and the next keeper would wait again. So such a package gets no orderly stop. */
static void stall_break(struct local *local)
{
	if (local->unread_pings > UNREAD_MAX && fuse_abort_waiting())
		packaged_tell(DAEMON_WARN, json_pack("{s:s}", "package", local->name),
			      "package %s: %s has cut off FUSE file systems that do not answer",
			      local->name, node_name(packaged.self));
	if (local->order.wanted == COPY_HALTED)
		machine_kill(local);
}

static void hang_look(struct local *local)
{
	machine_files_look(local);
	if (!local->has_keeper || !local->report.is_alive || local->order.is_by_hand ||
	    keeper_ping(local->name)) {
		local->unread_pings = 0;
		local->has_hung &= local->has_keeper;
		return;
	}
	if (++local->unread_pings == UNREAD_MAX)
		packaged_tell(DAEMON_WARN, json_pack("{s:s}", "package", local->name),
			      "package %s: its keeper on %s hangs, and gets SIGKILL", local->name,
			      node_name(packaged.self));
	if (local->unread_pings % UNREAD_MAX == 0)
		keeper_end(local->name);
	if (local->unread_pings < UNREAD_MAX)
		return;
	if (local->has_hung)
		stall_break(local);
	local->has_hung = 1;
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
