/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_client_readback_io.c - pr_core_readback.h over the blocking client; see pr_client_io.h.
 */
#include "reservations/pr_client_io.h"
#include "reservations/pr_core_readback.h"

int pr_client_change(struct pr_client *client, const struct pr_out *out,
		     struct pr_client_answer *answer, struct err *err)
{
	struct pr_readback readback = {};
	struct pr_client_answer probed;
	enum pr_meaning meaning;

	if (pr_client_out(client, out, answer, err) != 0)
		return err->rc;
	meaning = answer->reply.meaning;
	while (pr_readback_next(&readback, out->command, out->key, out->service_key, &meaning)) {
		const struct pr_out probe = { .command = PR_REGISTER,
					      .key = readback.probe,
					      .service_key = readback.probe,
					      .aptpl = out->aptpl,
					      .all_target_ports = out->all_target_ports };
		unsigned attentions = 0;

		do {
			if (pr_client_out(client, &probe, &probed, err) != 0)
				return err->rc;
			meaning = probed.reply.meaning;
		} while (meaning == PR_MEANS_ATTENTION && attentions++ < PR_CLIENT_ATTENTIONS_MAX);
		answer->err = probed.err;
	}
	answer->was_read_back = meaning == PR_MEANS_GOOD && answer->reply.meaning != PR_MEANS_GOOD;
	answer->reply.meaning = meaning;
	return 0;
}
