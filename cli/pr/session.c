/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * session.c - open a disk for `holdfast pr`, and read from it; see session.h.
 */
#include "cli/pr/session.h"

#include "cli/common/output.h"

enum { TIMEOUT_MS = 10000, ATTENTIONS_MAX = 16 };

static int key_option(const struct cli *cli, const char *option, const char *text, uint64_t *key)
{
	struct err err = { 0 };

	if (pr_key_parse(text, key, &err) == 0)
		return 0;
	return cli_usage(cli, "%s: %s; %s", option, err.text, err.next);
}

/* The keys and the type; whether a key is needed is the subcommand's business. */
static int given_read(struct pr_run *run, int needs_key)
{
	const struct cli *cli = run->cli;

	run->type = PR_TYPE_WRITE_EXCLUSIVE_RO;
	if (needs_key && !pr_given.key)
		return cli_usage(cli, "give the key of this side with --key");
	if (pr_given.key && key_option(cli, "--key", pr_given.key, &run->key))
		return CLI_EXIT_USAGE;
	if (pr_given.old_key && key_option(cli, "--old-key", pr_given.old_key, &run->old_key))
		return CLI_EXIT_USAGE;
	if (pr_given.type)
		run->type = pr_type_parse(pr_given.type);
	if (cli->yes && !cli->for_real)
		return cli_usage(cli, "--yes has no meaning without --for-real");
	return 0;
}

/* Open the unit. 0, or the exit status after a message. */
static int run_open(struct pr_run *run, const struct cli *cli, int needs_key, size_t args)
{
	const struct pr_client_options options = {
		.disk = { .initiator = pr_given.initiator,
			  .nexus = (uint8_t)pr_given.nexus,
			  .commands_only = 1,
			  .open_timeout_ms = cli->timeout_ms ? cli->timeout_ms : TIMEOUT_MS },
		.timeout_ms = cli->timeout_ms ? cli->timeout_ms : TIMEOUT_MS,
		.attentions_max = ATTENTIONS_MAX,
		.takes_any_path = !needs_key || (pr_given.registers && run->leaves_no_key),
	};
	struct err err = { 0 };
	int status;

	run->cli = cli;
	if (cli->args_count != args)
		return cli_usage(cli, args == 1 ? "name one disk" : "name one disk and one key");
	status = given_read(run, needs_key);
	if (status)
		return status;
	if (pr_client_open(cli->args[0], &options, &run->client, &err) != 0)
		return cli_fail(cli, &err);
	output_init(&run->out, cli);
	return 0;
}

static int run_close(struct pr_run *run, int status)
{
	if (!run->client)
		return status;
	pr_client_close(run->client);
	return output_finish(&run->out, run->cli, status);
}

int pr_run_fail(const struct pr_run *run, enum pr_command command)
{
	const struct pr_reply *reply = &run->answer.reply;
	struct err err = run->answer.err;
	char text[200];
	const char *next = NULL;

	if (err.rc != 0 && reply->meaning == PR_MEANS_NOT_SENT)
		return cli_fail(run->cli, &err);
	pr_reply_text(reply, text, sizeof text);
	if (pr_meaning_is_unsupported(reply->meaning))
		next = command == PR_READ_FULL_STATUS
			       ? "\"holdfast pr keys\" and \"holdfast pr reservation\" tell less"
			       : "the target does not have it; \"holdfast pr capabilities\" tells "
				 "what it has";
	else if (reply->meaning == PR_MEANS_BUSY || reply->meaning == PR_MEANS_NOT_READY)
		next = "try again in a moment";
	else if (reply->meaning == PR_MEANS_NO_UNIT)
		next = "check the number of the logical unit in the URL";
	err_set(&err,
		pr_meaning_is_unsupported(reply->meaning) ? RC_UNSUPPORTED
		: reply->meaning == PR_MEANS_NO_ANSWER	  ? RC_TIMEOUT
							  : RC_PROTOCOL,
		next, "%s: %s: %s", pr_client_name(run->client), pr_command_word(command), text);
	return cli_fail(run->cli, &err);
}

int pr_run_keys_read(struct pr_run *run)
{
	struct err err = { 0 };

	pr_client_in(run->client, PR_READ_KEYS, &run->answer);
	if (run->answer.reply.meaning != PR_MEANS_GOOD)
		return pr_run_fail(run, PR_READ_KEYS);
	pr_view_attentions(&run->out, &run->answer);
	if (pr_keys_in(run->answer.data, run->answer.bytes, &run->state.keys, &err) != 0)
		return cli_fail(run->cli, &err);
	return 0;
}

int pr_run_state_read(struct pr_run *run)
{
	struct err err = { 0 };
	int status = pr_run_keys_read(run);

	if (status)
		return status;
	pr_client_in(run->client, PR_READ_RESERVATION, &run->answer);
	if (run->answer.reply.meaning != PR_MEANS_GOOD)
		return pr_run_fail(run, PR_READ_RESERVATION);
	pr_view_attentions(&run->out, &run->answer);
	/* One that cannot be decoded is there all the same, and the worst reason not to clear it. */
	if (pr_reservation_in(run->answer.data, run->answer.bytes, &run->state.reservation, &err) !=
	    0)
		run->state.reservation.is_held = 1;
	return 0;
}

int pr_run_look(const struct cli *cli, enum pr_command command, int (*show)(struct pr_run *run))
{
	static struct pr_run run;
	int status = run_open(&run, cli, 0, 1);

	if (status)
		return run_close(&run, status);
	pr_client_in(run.client, command, &run.answer);
	if (run.answer.reply.meaning != PR_MEANS_GOOD)
		return run_close(&run, pr_run_fail(&run, command));
	pr_view_attentions(&run.out, &run.answer);
	return run_close(&run, show(&run));
}

int pr_run_act(const struct cli *cli, enum pr_act kind, int (*act)(struct pr_run *run))
{
	static struct pr_run run;
	const int has_victim = kind == PR_ACT_EJECTS;
	int status = 0;

	run.leaves_no_key = kind == PR_ACT_CLEARS;
	if (has_victim && cli->args_count == 2)
		status = key_option(cli, "the key to eject", cli->args[1], &run.victim);
	if (status == 0)
		status = run_open(&run, cli, 1, has_victim ? 2 : 1);
	return run_close(&run, status ? status : act(&run));
}
