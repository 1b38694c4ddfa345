/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mtu_core.c - the search for the path MTU; see mtu_core.h.
 */
#include "cluster/channels/mtu_core.h"

/* So many probes of the full size must be lost in a row that chance does not explain it. */
constexpr unsigned FULL_PROBES = 3;
constexpr unsigned IDLE_ROUNDS = 3;

void mtu_core_answer(struct mtu_core *core, unsigned bytes)
{
	if (bytes <= core->passed)
		return;
	core->passed = bytes;
	core->idle_rounds = 0;
}

unsigned mtu_core_round(struct mtu_core *core, mono_t now, unsigned full,
			unsigned probes[MTU_PROBES_MAX])
{
	unsigned count = 0, base;

	if (core->rounds && (core->passed >= core->full || core->idle_rounds >= IDLE_ROUNDS)) {
		core->mtu = core->passed < core->full ? core->passed : 0;
		core->rounds = 0;
		core->due_at = mono_add_ms(now, MTU_PAUSE_MS);
		return 0;
	}
	core->due_at = mono_add_ms(now, MTU_ROUND_MS);
	if (core->rounds++ == 0) {
		core->full = full < MTU_LARGEST ? full : MTU_LARGEST;
		core->passed = core->idle_rounds = 0;
		probes[0] = core->full;
		return 1;
	}
	core->idle_rounds++;
	base = core->passed ? core->passed : MTU_SMALLEST;
	for (unsigned more = 0; base + more < core->full; more = more ? 2 * more : 1)
		probes[count++] = base + more;
	for (unsigned i = 0; i < FULL_PROBES; i++)
		probes[count++] = core->full;
	return count;
}
