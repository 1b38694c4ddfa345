/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * session_change.c - send a command that changes a disk, and read back; see session.h.
 */
#include <stdio.h>
#include <string.h>

#include "cli/common/ask.h"
#include "cli/common/output.h"
#include "cli/pr/session.h"
#include "reservations/pr_core_readback.h"

uint32_t pr_run_key_count(const struct pr_run *run, uint64_t key)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < run->state.keys.count; i++)
		count += run->state.keys.key[i] == key;
	return count;
}

int pr_run_key_holds(const struct pr_run *run)
{
	const struct pr_reservation *r = &run->state.reservation;

	return r->is_held &&
	       (pr_type_is_all_registrants(r->type) ? pr_run_key_count(run, run->key) > 0
						    : r->key == run->key);
}

/* Why a reservation or key was in the way, by what is there now. */
static void conflict_explain(const struct pr_run *run, enum pr_command command, struct err *err)
{
	char key[PR_KEY_TEXT_BYTES], held[80];
	const char *name = pr_client_name(run->client), *word = pr_command_word(command);

	pr_reservation_text(&run->state.reservation, held, sizeof held);
	if (command == PR_REGISTER || command == PR_REGISTER_AND_IGNORE)
		err_set(err, RC_STATE,
			"give --old-key with the key that it has now, or --ignore-existing",
			"%s: %s: this initiator port is registered with another key, or with none",
			name, word);
	else if (pr_run_key_count(run, run->key) == 0)
		err_set(err, RC_STATE,
			"if it was ejected, let the node join again; by hand: --register",
			"%s: %s: key %s is not registered", name, word, pr_key_text(run->key, key));
	else if (run->victim && pr_run_key_count(run, run->victim) == 0)
		err_set(err, RC_STATE, "\"holdfast pr keys\" tells what is registered",
			"%s: %s: key %s is not registered; reservation: %s", name, word,
			pr_key_text(run->victim, key), held);
	else if (command == PR_RESERVE && run->state.reservation.is_held && !pr_run_key_holds(run))
		err_set(err, RC_STATE, "release or preempt that first", "%s: %s: it is held: %s",
			name, word, held);
	else if (command == PR_RESERVE && run->state.reservation.is_held &&
		 run->state.reservation.type != run->type)
		err_set(err, RC_STATE, "release it first, or give that type",
			"%s: %s: held with another type: %s", name, word, held);
	else
		err_set(err, RC_STATE,
			"register it by this session (--register); targets that tie a registration "
			"to its session lose it with each login",
			"%s: %s: key %s is registered, but not by this initiator port", name, word,
			pr_key_text(run->key, key));
}

/* Neither done nor in conflict: refused, or not known. Returns the exit status. */
static int not_done(struct pr_run *run, enum pr_command command, const struct pr_reply *reply)
{
	int status = pr_run_fail(run, command);

	if (pr_meaning_may_have_acted(reply->meaning)) {
		cli_warn(run->cli, "the outcome is unknown, and the command may act yet; look at "
				   "it with \"holdfast pr keys\" before anything else");
		pr_view_result(&run->out, command, "unknown", STYLE_WARN, "the outcome is unknown",
			       reply, NULL);
	} else {
		pr_view_result(&run->out, command,
			       pr_meaning_is_unsupported(reply->meaning) ? "unsupported"
									 : "refused",
			       STYLE_BAD, "not done", reply, NULL);
	}
	return status;
}

static int change_send(struct pr_run *run, const struct pr_out *out, struct err *err)
{
	if (pr_client_change(run->client, out, &run->answer, err) != 0)
		return err->rc;
	if (run->answer.was_read_back)
		cli_warn(run->cli, "%s " PR_READBACK_WARNING, pr_client_name(run->client));
	return 0;
}

/* --register: our key, where none is. That it is there already is as good. */
static int register_first(struct pr_run *run)
{
	struct pr_out out = { .command = PR_REGISTER, .service_key = run->key };
	struct err err = { 0 };

	if (!pr_given.registers)
		return 0;
	if (change_send(run, &out, &err) != 0)
		return cli_fail(run->cli, &err);
	pr_view_attentions(&run->out, &run->answer);
	if (run->answer.reply.meaning == PR_MEANS_CONFLICT) {
		out.key = run->key; /* our key over our key: only where it is registered */
		if (change_send(run, &out, &err) != 0)
			return cli_fail(run->cli, &err);
	}
	if (run->answer.reply.meaning == PR_MEANS_GOOD)
		return 0;
	if (run->answer.reply.meaning != PR_MEANS_CONFLICT)
		return pr_run_fail(run, PR_REGISTER);
	conflict_explain(run, PR_REGISTER, &err);
	return cli_fail(run->cli, &err);
}

int pr_run_change(struct pr_run *run, const struct pr_change *change)
{
	enum pr_command command = change->out.command;
	struct pr_reply reply;
	struct err err = { 0 };
	const char *lacks;
	char text[PR_SENTENCE_BYTES];
	int status = register_first(run);

	if (status)
		return status;
	if (change_send(run, &change->out, &err) != 0)
		return cli_fail(run->cli, &err);
	reply = run->answer.reply;
	pr_view_attentions(&run->out, &run->answer);
	if (reply.meaning != PR_MEANS_GOOD && reply.meaning != PR_MEANS_CONFLICT)
		return not_done(run, command, &reply);
	/* By what is read, not by what was sent. */
	if (pr_run_state_read(run) != 0) {
		cli_warn(run->cli, "%s was answered %s, but cannot be read back",
			 pr_command_word(command), pr_meaning_word(reply.meaning));
		pr_view_result(&run->out, command, "unknown", STYLE_WARN, "not read back", &reply,
			       NULL);
		return CLI_EXIT_NOT;
	}
	if (reply.meaning == PR_MEANS_CONFLICT) {
		conflict_explain(run, command, &err);
		pr_view_result(&run->out, command, "conflict", STYLE_BAD,
			       "not done: RESERVATION CONFLICT", &reply, &run->state);
		return cli_fail(run->cli, &err);
	}
	lacks = change->lacks ? change->lacks(run) : NULL;
	if (lacks) {
		snprintf(text, sizeof text, "answered as done, but %s", lacks);
		pr_view_result(&run->out, command, "conflict", STYLE_BAD, text, &reply,
			       &run->state);
		return CLI_EXIT_NOT;
	}
	pr_view_result(&run->out, command, "done", STYLE_GOOD, change->done, &reply, &run->state);
	return CLI_EXIT_OK;
}

int pr_run_confirm(const struct pr_run *run, const char *what, const char *label,
		   const char *wanted)
{
	char prompt[640], line[64];

	if (!run->cli->for_real) {
		cli_warn(run->cli, "this %s; nothing was done, give --for-real if it is meant",
			 what);
		return CLI_EXIT_USAGE;
	}
	if (run->cli->yes)
		return 0;
	if (!ask_is_possible())
		return cli_usage(run->cli,
				 "--for-real ejects others, and there is no terminal to ask on; "
				 "give --yes if it is meant");
	snprintf(prompt, sizeof prompt, "This %s.\nType %s, %s to go on: ", what, label, wanted);
	if (ask_line(prompt, line, sizeof line) && strcmp(line, wanted) == 0)
		return 0;
	cli_warn(run->cli, "not confirmed; nothing was done");
	return CLI_EXIT_NOT;
}
