/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_conf_same.c - whether two configurations name the same disks; see cluster_conf.h.
 */
#include <string.h>

#include "base/cluster_conf.h"

int cluster_disks_same(const struct cluster_conf *a, const struct cluster_conf *b)
{
	if (a->disks_count != b->disks_count)
		return 0;
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		for (unsigned d = 0; a->nodes[n].name && b->nodes[n].name && d < a->disks_count;
		     d++)
			if (strcmp(a->nodes[n].disks[d], b->nodes[n].disks[d]) != 0)
				return 0;
	return 1;
}

/* The next data disk of the lock from *at on; NULL: none. */
static const struct cluster_guard *guard_next(const struct cluster_conf *conf, const char *lock,
					      unsigned *at)
{
	while (*at < conf->guards_count) {
		const struct cluster_guard *guard = &conf->guards[(*at)++];

		if (!lock || strcmp(guard->lock, lock) == 0)
			return guard;
	}
	return NULL;
}

int cluster_guards_same(const struct cluster_conf *a, const struct cluster_conf *b,
			const char *lock)
{
	for (unsigned at_a = 0, at_b = 0;;) {
		const struct cluster_guard *of_a = guard_next(a, lock, &at_a);
		const struct cluster_guard *of_b = guard_next(b, lock, &at_b);

		if (!of_a || !of_b)
			return of_a == of_b;
		if (strcmp(of_a->lock, of_b->lock) != 0 || strcmp(of_a->url, of_b->url) != 0)
			return 0;
	}
}
