/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_ability_io.c - what a disk can do with reservations; see pr_ability_io.h.
 */
#include "reservations/pr_ability_io.h"

#include <stdio.h>
#include <string.h>

#include "host/machine.h"

static const struct {
	enum pr_command command;
	int is_needed;
} questions[] = {
	{ PR_READ_KEYS, 1 },	    { PR_READ_RESERVATION, 1 }, { PR_REPORT_CAPABILITIES, 0 },
	{ PR_READ_FULL_STATUS, 0 }, { PR_PREEMPT, 1 },		{ PR_PREEMPT_AND_ABORT, 0 },
};

static void lack_add(struct pr_ability *ability, const char *what, int is_needed)
{
	const size_t used = strlen(ability->lacks);

	snprintf(ability->lacks + used, sizeof ability->lacks - used, "%s%s", used ? ", " : "",
		 what);
	ability->can_eject &= !is_needed;
}

static int ask(struct pr_client *client, enum pr_command command, struct pr_client_answer *answer,
	       struct err *err)
{
	struct pr_out out = { .command = command, .type = PR_TYPE_WRITE_EXCLUSIVE_RO };

	machine_random(&out.key, sizeof out.key);
	out.key |= 1;
	out.service_key = out.key;
	if (!pr_command_is_out(command))
		pr_client_in(client, command, answer);
	else if (pr_client_out(client, &out, answer, err))
		return err->rc;
	if (answer->reply.meaning != PR_MEANS_NOT_SENT &&
	    answer->reply.meaning != PR_MEANS_NO_ANSWER)
		return 0;
	*err = answer->err;
	return err->rc ? err->rc : RC_UNREACHABLE;
}

static void answer_read(struct pr_ability *ability, enum pr_command command,
			const struct pr_client_answer *answer)
{
	struct pr_capabilities *can = &ability->capabilities;
	struct pr_reservation reservation;
	struct pr_keys keys;
	struct err ignored;

	if (command == PR_READ_KEYS &&
	    pr_keys_in(answer->data, answer->bytes, &keys, &ignored) == 0)
		ability->keys_count = keys.total;
	if (command == PR_READ_RESERVATION &&
	    pr_reservation_in(answer->data, answer->bytes, &reservation, &ignored) == 0)
		ability->is_held = reservation.is_held;
	if (command != PR_REPORT_CAPABILITIES ||
	    pr_capabilities_in(answer->data, answer->bytes, can, &ignored) != 0)
		return;
	ability->has_capabilities = 1;
	if (can->has_types && !(can->types >> PR_TYPE_WRITE_EXCLUSIVE_RO & 1))
		lack_add(ability, "the reservation type we-ro", 1);
}

int pr_ability_probe(const char *url, uint8_t nexus, int64_t timeout_ms, struct pr_ability *ability,
		     struct err *err)
{
	const struct pr_client_options options = {
		.disk = { .nexus = nexus, .open_timeout_ms = timeout_ms },
		.timeout_ms = timeout_ms,
		.attentions_max = PR_CLIENT_ATTENTIONS_MAX,
	};
	struct pr_client_answer answer = { 0 };
	struct pr_client *client = NULL;
	int rc = pr_client_open(url, &options, &client, err);

	*ability = (struct pr_ability){ .can_eject = 1 };
	for (size_t i = 0; rc == 0 && i < sizeof questions / sizeof questions[0]; i++) {
		rc = ask(client, questions[i].command, &answer, err);
		if (rc == 0 && answer.reply.meaning == PR_MEANS_GOOD)
			answer_read(ability, questions[i].command, &answer);
		else if (rc == 0 && pr_meaning_is_unsupported(answer.reply.meaning))
			lack_add(ability, pr_command_word(questions[i].command),
				 questions[i].is_needed);
	}
	pr_client_close(client);
	return rc;
}
