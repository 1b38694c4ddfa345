/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * off_core.c - has a proven power cut ended a node? The steps are those of off_core.h.
 */
#include "lockd/daemon/off_core.h"

#include "base/timing_peer.h"

enum off_verdict off_judge(const struct off_proof *proof, const struct off_facts *facts)
{
	int64_t grace_ms = timing_stretch_ms((int64_t)facts->io_timeout_ms + facts->round_ms,
					     facts->drift_ppm);
	int64_t drain_ms = timing_stretch_ms(facts->drain_ms, facts->drift_ppm);
	int64_t silent_ms = timing_peer_silent_ms(facts->lease_ms, facts->io_timeout_ms,
						  facts->drift_ppm);
	mono_t grace_end = mono_add_ms(proof->told_at, grace_ms);

	if (proof->incarnation == 0 || proof->incarnation != facts->incarnation)
		return OFF_NONE;
	if (facts->has_copy || mono_before(grace_end, facts->changed_at))
		return OFF_VOID;
	if (mono_before(facts->read_at, mono_add_ms(grace_end, drain_ms)) ||
	    mono_before(facts->read_at, mono_add_ms(facts->changed_at, silent_ms)))
		return OFF_CHECKING;
	return OFF_CONFIRMED;
}

void off_remember(struct off_memory *memory, enum off_verdict verdict,
		  const struct off_facts *facts)
{
	const struct off_range before = memory->confirmed;

	if (before.last != 0 && facts->first > before.last) {
		if (memory->ended.last == 0 || memory->ended.last + 1 != before.first)
			memory->ended.first = before.first;
		memory->ended.last = before.last;
	}
	memory->confirmed = (struct off_range){ 0 };
	if (verdict == OFF_CONFIRMED) {
		memory->confirmed.first = facts->first ? facts->first : facts->incarnation;
		memory->confirmed.last = facts->incarnation;
	}
}
