/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_core_readback.h - finds out whether a REGISTER that ended in a failure was carried out.
 *
 * Callers: pr_core.c and pr_client_readback_io.c. LIO changes a registration first and then saves
 * it to a file. If it cannot write that file, every REGISTER that it carries out fails with sense
 * 2/08/00, while one that it rejects still ends in RESERVATION CONFLICT. READ KEYS does not tell
 * which path a key belongs to. So the same path is sent up to two commands that change no
 * registration (SPC-4 r17, 5.7.7, table 48):
 *
 *  1. REGISTER of key 0 over key 0. GOOD: the path has no key. CONFLICT: it has one, and the
 *     target does compare keys at this moment.
 *  2. REGISTER of the wanted key over itself. CONFLICT: the path has another key. GOOD, or the
 *     failure once more: it has the wanted key.
 *
 * The result only says which path carries a key. Whether the key is on the disk at all is still
 * decided by READ KEYS (S1). A path that has no key may also have been ejected (S10).
 */
#ifndef HOLDFAST_PR_CORE_READBACK_H
#define HOLDFAST_PR_CORE_READBACK_H

#include <stdint.h>

#include "reservations/pr_wire.h"

/* What to tell the admin after the name of the disk. */
#define PR_READBACK_WARNING                                                                        \
	"carried out a REGISTER that it answered as failed, and may lose its keys at a restart; "  \
	"on a LIO target run: mkdir -p $(cat /sys/kernel/config/target/dbroot)/pr"

enum pr_readback_step : uint8_t { PR_READBACK_IDLE, PR_READBACK_ANY_KEY, PR_READBACK_WANTED_KEY };

struct pr_readback {
	enum pr_readback_step step;
	bool only_asks;	 /* the REGISTER was of a key over itself */
	uint64_t wanted; /* the key that the path should have; 0: none */
	uint64_t probe;	 /* both keys of the REGISTER to send next */
};

/* Feed in the answer to any command, with the two keys of that command. Returns true if the
 * caller must now send a REGISTER of readback->probe over readback->probe on the same path.
 * Otherwise *meaning is the answer to act on: after a probe it is GOOD, or one that leaves the
 * outcome unknown, or CONFLICT for a REGISTER that only asked for a key that the path lacks. The
 * caller repeats a probe after a unit attention, and does not feed that in. */
[[nodiscard]] bool pr_readback_next(struct pr_readback *readback, enum pr_command command,
				    uint64_t key, uint64_t service_key, enum pr_meaning *meaning);

#endif
