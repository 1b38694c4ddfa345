/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_break.c - `holdfast lock break`: free a lock whose holder is over.
 *
 * No option answers for the operator. Where nothing proves the holder's end, the command offers to
 * cut its power. The last resort is the operator's word: the lock's name, typed on a terminal.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/common/ask.h"
#include "cli/common/output.h"
#include "cli/fence/fence.h"
#include "cli/lock/cmd_lock.h"
#include "cli/lock/named.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

enum { LOOK_EVERY_MS = 100, CONFIRM_LEASES = 3 };

static int break_ask(struct rpc_client *client, const char *name, const json_t *confirm,
		     json_t **answer, struct err *err)
{
	json_t *fields;
	char user[64];

	lock_user(user, sizeof user);
	fields = json_pack("{s:s, s:s}", "name", name, "by", user);
	if (confirm) {
		json_object_set_new(fields, "confirm", json_string(name));
		json_object_set(fields, "term", json_object_get(confirm, "term"));
	}
	return rpc_client_call(client, "break", fields, mono_add_ms(clock_now(), NAMED_ANSWER_MS),
			       NULL, NULL, answer, err);
}

static void holder_text(const json_t *answer, char *text, size_t size)
{
	const char *name = member_text(answer, "holder");

	if (name[0])
		snprintf(text, size, "%s (node %lld)", name, member_number(answer, "holder_node"));
	else
		snprintf(text, size, "node %lld", member_number(answer, "holder_node"));
}

/* ---- fencing first ---- */

/* The holder among lockd's peers; a new reference. NULL if its node has rebooted since: then a
 * power cut would hit another incarnation, and prove nothing. */
static json_t *holder_peer(const json_t *holder)
{
	json_int_t incarnation = member_number(holder, "incarnation");
	json_t *answer = NULL, *peer, *found = NULL;
	struct err err = { 0 };
	size_t i;

	if (rpc_client_ask(&lockd_daemon, "peers", NULL, NAMED_ANSWER_MS, &answer, &err))
		return NULL;
	json_array_foreach (json_object_get(answer, "peers"), i, peer) {
		if (member_number(peer, "node") == member_number(holder, "holder_node") &&
		    member_number(peer, "first") <= incarnation &&
		    incarnation <= member_number(peer, "incarnation"))
			found = peer;
	}
	json_incref(found);
	json_decref(answer);
	return found;
}

/* Offer a power cut if the cluster file has a device for the holder. 1: the operator wants it. */
static int fence_offer(const struct cli *cli, const char *name, const json_t *holder)
{
	const char *node = member_text(holder, "holder");
	json_t *peer = holder_peer(holder);
	struct fence_conf *conf = NULL;
	struct err err = { 0 };
	int is_target = 0;
	char line[128];

	if (peer && fence_conf_load(cli->conf_path, &conf, &err) == 0)
		is_target = fence_conf_target(conf, node) >= 0;
	else if (peer && (cli->conf_option || access(cli->conf_path, F_OK) == 0))
		cli_warn(cli, "%s cannot be fenced: %s", node, err.text);
	fence_conf_free(conf);
	json_decref(peer);
	if (!is_target)
		return 0;
	fprintf(stderr,
		"%s holds lock %s and is silent. A power cut would prove its end:\n"
		"    holdfast fence off %s\n",
		node, name, node);
	return ask_is_possible() && ask_line("Cut its power now? (yes/no) ", line, sizeof line) &&
	       (strcmp(line, "yes") == 0 || strcmp(line, "y") == 0);
}

/* Returns the exit status of `holdfast fence off`. */
static int holder_fence(const struct cli *cli, const json_t *holder)
{
	char node[NAMED_TEXT_BYTES];
	char *args[] = { node, NULL };
	struct cli fence = *cli;

	snprintf(node, sizeof node, "%s", member_text(holder, "holder"));
	fence.args = args;
	return fence_off_run(&fence);
}

/* Wait while lockd checks a proof of power off against the disks. 1: it is confirmed. */
static int proof_await(const json_t *holder)
{
	json_t *peer = holder_peer(holder);
	mono_t until = mono_add_ms(
		clock_now(), NAMED_ANSWER_MS + CONFIRM_LEASES * member_number(peer, "lease_ms"));
	int is_confirmed;

	for (int looks = 0;
	     member_is(peer, "power_off", "checking") && mono_before(clock_now(), until); looks++) {
		if (looks == 0)
			fprintf(stderr, "Waiting until the disks confirm that %s is off ...\n",
				member_text(holder, "holder"));
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
		json_decref(peer);
		peer = holder_peer(holder);
	}
	is_confirmed = member_is(peer, "power_off", "confirmed");
	json_decref(peer);
	return is_confirmed;
}

/* 1: the holder is proven off, by an earlier power cut or by one that is made now. */
static int power_proves(const struct cli *cli, const char *name, const json_t *holder)
{
	/* The node that gave up holds nothing, and may well be alive. */
	if (member_is_true(holder, "given_up"))
		return 0;
	return proof_await(holder) ||
	       (fence_offer(cli, name, holder) && holder_fence(cli, holder) == CLI_EXIT_OK &&
		proof_await(holder));
}

/* ---- breaking ---- */

/* 1: the operator vouches for it. */
static int operator_vouches(const struct cli *cli, const char *name, const json_t *answer,
			    int is_off)
{
	const int holder_is_over = is_off || member_is_true(answer, "given_up");
	char holder[NAMED_TEXT_BYTES], line[128];

	holder_text(answer, holder, sizeof holder);
	if (holder_is_over)
		fprintf(stderr,
			"Lock %s: %s %s, but a holder before it may still write.\n"
			"Break the lock only if that one is switched off, or has rebooted since.\n",
			name, holder, is_off ? "is off" : "gave up its takeover");
	else
		fprintf(stderr,
			"Lock %s is held by %s, which %s:\n"
			"nothing proves that its command has ended%s%s.\n"
			"By breaking the lock you vouch that %s is switched off, or that nothing "
			"of that\n"
			"command runs there any more and will not run again, and that the lock's "
			"devices\n"
			"are unmounted there. If that is not so, two nodes will do at the same "
			"time\n"
			"what this lock was to prevent.\n",
			name, holder, named_absence_text(answer),
			member_text(answer, "command")[0] ? ": " : "",
			member_text(answer, "command"), holder);
	for (size_t i = 0; i < json_array_size(json_object_get(answer, "earlier")); i++)
		fprintf(stderr,
			"You vouch for %s%s: it held the lock before, and may never have been "
			"ejected.\n",
			json_string_value(json_array_get(json_object_get(answer, "earlier"), i)),
			holder_is_over ? "" : " too");
	if (!ask_is_possible()) {
		cli_warn(cli, "%s: not broken; run it on a terminal, it asks for the lock's name",
			 name);
		return 0;
	}
	if (ask_line("Type the name of the lock to break it: ", line, sizeof line) &&
	    strcmp(line, name) == 0)
		return 1;
	cli_warn(cli, "%s: not broken: that is not its name", name);
	return 0;
}

/* Ask again, with a proof of power off or the operator's word. Power covers the last holder only. */
static int break_confirm(const struct cli *cli, struct rpc_client *client, const json_t *confirm,
			 json_t **answer, struct err *err)
{
	const char *name = cli->args[0];
	const int is_off = power_proves(cli, name, confirm);

	if (is_off) {
		const int rc = break_ask(client, name, NULL, answer, err);

		if (rc || !member_is(*answer, "state", "confirm") ||
		    member_number(*answer, "term") != member_number(confirm, "term"))
			return rc;
		json_decref(*answer);
		*answer = NULL;
	}
	if (!operator_vouches(cli, name, confirm, is_off))
		return RC_CANCELLED;
	return break_ask(client, name, confirm, answer, err);
}

static int break_show(const struct cli *cli, const char *name, const json_t *answer)
{
	struct output out;

	output_init(&out, cli);
	if (strcmp(member_text(answer, "state"), "free") == 0) {
		output_line(&out, STYLE_PLAIN, "%s: nobody holds it", name);
	} else if (member_is_true(answer, "given_up")) {
		output_line(&out, STYLE_GOOD, "%s: broken", name);
	} else {
		char holder[NAMED_TEXT_BYTES];

		holder_text(answer, holder, sizeof holder);
		output_line(&out, STYLE_GOOD, "%s: broken; its holder was %s", name, holder);
	}
	output_object(&out, json_deep_copy(answer));
	return output_finish(&out, cli, CLI_EXIT_OK);
}

int lock_break_command(struct cli *cli)
{
	struct rpc_client *client = NULL;
	json_t *answer = NULL, *confirm = NULL;
	struct err err = { .rc = 0 };
	const char *name;
	int status, rc;

	if (cli->args_count != 1)
		return cli_usage(cli, "expected one NAME");
	name = cli->args[0];
	if (lock_name_check(cli, name))
		return CLI_EXIT_USAGE;
	rc = rpc_client_open(&client, &lockd_daemon, NULL,
			     mono_add_ms(clock_now(), NAMED_ANSWER_MS), &err);
	if (rc == 0)
		rc = break_ask(client, name, NULL, &answer, &err);
	if (rc == 0 && strcmp(member_text(answer, "state"), "confirm") == 0) {
		confirm = answer;
		answer = NULL;
		if (member_is_true(confirm, "by_ejection") && !member_is_true(confirm, "barred"))
			fprintf(stderr,
				"You need not break it. This ejects its holder, and takes over "
				"safely:\n"
				"    holdfast lock run %s -- COMMAND\n",
				name);
		rc = break_confirm(cli, client, confirm, &answer, &err);
	}
	/* Another holder than the one that was vouched for. */
	if (rc == 0 && strcmp(member_text(answer, "state"), "confirm") == 0)
		rc = err_set(&err, RC_STATE, "look again: holdfast lock list",
			     "%s: not broken: it has another holder now", name);
	if (rc) {
		if (rc != RC_CANCELLED)
			cli_fail(cli, &err);
		status = CLI_EXIT_NOT;
	} else {
		status = break_show(cli, name, answer);
	}
	rpc_client_close(client);
	json_decref(confirm);
	json_decref(answer);
	return status;
}
