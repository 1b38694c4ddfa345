/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_parts.c - what lockd is made of. A new part is a line here, and one in lockd_parts.h.
 */
#include "lockd/daemon/lockd_parts.h"

#include <assert.h>

const struct lockd_part *const lockd_parts[] = {
	&lockd_show_part, &lockd_mail_part,  &lockd_off_part,	  &lockd_claim_part,
	&lockd_lock_part, &lockd_store_part, &lockd_cluster_part, NULL,
};

static_assert(sizeof lockd_parts / sizeof lockd_parts[0] <= LOCKD_PARTS_MAX,
	      "struct lockd has too little room for the parts' data");

void **lockd_data(struct lockd *lockd, const struct lockd_part *part)
{
	size_t i = 0;

	while (lockd_parts[i] != part) {
		assert(lockd_parts[i]);
		i++;
	}
	return &lockd->data[i];
}
