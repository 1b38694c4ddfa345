/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_plugs.h - is this plug of the cluster file the same outlet as that one?
 *
 * Callers: fence_outlets.c, which looks for outlets that cut more than they should.
 * Two sections mean one device if agent, address and port are the same, however the address is
 * written. A plug may be given by number or by name. Names are known only after a test has asked
 * the device.
 * Ownership: fence_plugs_open() makes it, fence_plugs_close() frees it; conf and report outlive it.
 */
#ifndef HOLDFAST_CLI_FENCE_PLUGS_H
#define HOLDFAST_CLI_FENCE_PLUGS_H

#include <stddef.h>

#include "fence-agents/fencer/fencer.h"

enum { FENCE_PLUG_MAX = 64 };

struct fence_plugs {
	const struct fence_conf *conf;
	const struct fencer_report *report; /* of a test; NULL: names are not known */
	size_t *devices; /* for each device the first section that reaches the same one */
};

/* With a report, host names are resolved; the agents have just done the same. Without one, only the
 * texts are compared, because a name service may hang when fencing is needed most. Returns 0, or -1
 * without memory. */
int fence_plugs_open(struct fence_plugs *plugs, const struct fence_conf *conf,
		     const struct fencer_report *report);
void fence_plugs_close(struct fence_plugs *plugs);

/* Have two legs an outlet in common? It goes to `shared` as `a` has it. */
int fence_plugs_share(const struct fence_plugs *plugs, const struct fence_leg *a,
		      const struct fence_leg *b, char shared[FENCE_PLUG_MAX]);

#endif
