/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * health.c - what follows from lockd's status; see health.h.
 */
#include "cli/lock/health.h"

#include <stdio.h>

#include "host/json.h"

size_t health_disks_good(const json_t *status)
{
	const json_t *disk;
	size_t i, good = 0;

	json_array_foreach (json_object_get(status, "disks"), i, disk) {
		good += member_is(disk, "state", "good") != 0;
	}
	return good;
}

int health_has_majority(const json_t *status)
{
	return 2 * health_disks_good(status) > json_array_size(json_object_get(status, "disks"));
}

const char *health_peer_word(const json_t *status, const json_t *peer)
{
	if (!health_has_majority(status))
		return "unknown";
	if (member_is(peer, "power_off", "confirmed"))
		return "off";
	if (member_is(peer, "state", "suspect") && !member_is_true(peer, "was_alive"))
		return "not seen alive";
	return member_text(peer, "state");
}

void health_guard_disk_text(const json_t *disk, char *text, size_t size)
{
	const json_t *reserves = json_object_get(disk, "reserves");

	snprintf(text, size, "%lld of %lld paths, %s", member_number(disk, "paths_ok"),
		 member_number(disk, "paths"),
		 !reserves			 ? "not examined yet"
		 : json_is_true(reserves)	 ? "reserves"
		 : member_is_true(disk, "leaky") ? "reserves, but not against discards"
						 : "cannot reserve");
}
