/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_core_readback.c - was a failed REGISTER carried out? See pr_core_readback.h.
 */
#include "reservations/pr_core_readback.h"

bool pr_readback_next(struct pr_readback *readback, enum pr_command command, uint64_t key,
		      uint64_t service_key, enum pr_meaning *meaning)
{
	bool is_carried_out = false, lacks_key = false;

	switch (readback->step) {
	case PR_READBACK_IDLE:
		if (*meaning != PR_MEANS_FAILED ||
		    (command != PR_REGISTER && command != PR_REGISTER_AND_IGNORE))
			return false;
		*readback = (struct pr_readback){ .step = PR_READBACK_ANY_KEY,
						  .only_asks = command == PR_REGISTER &&
							       key == service_key,
						  .wanted = service_key };
		return true;
	case PR_READBACK_ANY_KEY:
		if (*meaning == PR_MEANS_CONFLICT && readback->wanted != 0) {
			readback->step = PR_READBACK_WANTED_KEY;
			readback->probe = readback->wanted;
			return true;
		}
		lacks_key = *meaning == PR_MEANS_GOOD;
		is_carried_out = lacks_key && readback->wanted == 0;
		break;
	case PR_READBACK_WANTED_KEY:
		is_carried_out = *meaning == PR_MEANS_GOOD || *meaning == PR_MEANS_FAILED;
		lacks_key = *meaning == PR_MEANS_CONFLICT;
		break;
	}
	readback->step = PR_READBACK_IDLE;
	if (is_carried_out)
		*meaning = PR_MEANS_GOOD;
	else if (lacks_key && readback->only_asks)
		*meaning = PR_MEANS_CONFLICT;
	else if (*meaning != PR_MEANS_NO_ANSWER)
		*meaning = PR_MEANS_FAILED;
	return false;
}
