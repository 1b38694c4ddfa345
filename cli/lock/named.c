/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * named.c - the named locks as lockd knows them; see named.h.
 */
#include "cli/lock/named.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/common/completion.h"
#include "cli/common/output.h"
#include "cli/lock/cmd_lock.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

int lock_name_check(const struct cli *cli, const char *name)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
				      "0123456789.-_:/@";
	size_t length = strlen(name);

	if (length > 0 && length <= 63 && strspn(name, letters) == length)
		return 0;
	return cli_usage(cli, "\"%s\": a lock's name is 1 to 63 letters, digits and . - _ : / @",
			 name);
}

void lock_user(char *text, size_t size)
{
	const char *sudo = getenv("SUDO_USER");
	const struct passwd *user = sudo && sudo[0] ? NULL : getpwuid(getuid());
	char number[32];

	snprintf(number, sizeof number, "uid %u", (unsigned)getuid());
	if (user)
		sudo = user->pw_name;
	else if (!sudo || !sudo[0])
		sudo = number;
	text_clean(text, size, sudo, strlen(sudo));
}

void named_node_text(const json_t *lock, char *text, size_t size)
{
	const char *name = member_text(lock, "node_name");

	if (name[0])
		snprintf(text, size, "%s (%lld)", name, member_number(lock, "node"));
	else
		snprintf(text, size, "node %lld", member_number(lock, "node"));
}

const char *named_absence_text(const json_t *lock)
{
	if (member_is_true(lock, "restarted"))
		return "has restarted";
	return member_number(lock, "epoch") && !member_is(lock, "fate", "unprovable") ? "is lost"
										      : "is silent";
}

enum output_style named_state_text(const json_t *lock, char *text, size_t size)
{
	const char *state = member_text(lock, "state"), *fate = member_text(lock, "fate");

	if (member_is_true(lock, "given_up")) {
		snprintf(text, size, "takeover given up: the holder before may still write");
		return STYLE_WARN;
	}
	if (strcmp(state, "detached") == 0) {
		snprintf(text, size, "detached: its package runs without the cluster");
		return STYLE_WARN;
	}
	if (strcmp(state, "held") != 0) {
		snprintf(text, size, "free (%s%s)", state,
			 json_is_true(json_object_get(lock, "vouched")) ? ", vouched for" : "");
		return STYLE_PLAIN;
	}
	if (strcmp(fate, "pending") == 0 && member_number(lock, "epoch")) {
		snprintf(text, size, "held, holder is lost: its end is not proven yet");
		return STYLE_WARN;
	}
	if (strcmp(fate, "pending") == 0) {
		snprintf(text, size, "held, holder %s: over in %lld ms", named_absence_text(lock),
			 member_number(lock, "in_ms"));
		return STYLE_WARN;
	}
	if (strcmp(fate, "unprovable") == 0) {
		snprintf(text, size, "held, holder %s, nothing proves its end",
			 named_absence_text(lock));
		return STYLE_BAD;
	}
	if (strcmp(fate, "over") == 0 && member_is_true(lock, "by_ejection")) {
		snprintf(text, size, "held, holder %s: the next \"lock run\" ejects it",
			 named_absence_text(lock));
		return STYLE_WARN;
	}
	if (strcmp(fate, "over") == 0) {
		snprintf(text, size, "held, holder over: for the next who wants it");
		return STYLE_WARN;
	}
	snprintf(text, size, "held");
	return STYLE_GOOD;
}

/* The lock whose name follows `last`; NULL when there is none. */
static const json_t *next_by_name(const json_t *all, const char *last)
{
	const json_t *next = NULL;

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *lock = json_array_get(all, i);

		if (strcmp(member_text(lock, "name"), last) > 0 &&
		    (!next || strcmp(member_text(lock, "name"), member_text(next, "name")) < 0))
			next = lock;
	}
	return next;
}

static int is_wanted(const struct cli *cli, const json_t *lock, int *found)
{
	int wanted = cli->args_count == 0;

	for (size_t i = 0; i < cli->args_count; i++)
		if (strcmp(cli->args[i], member_text(lock, "name")) == 0)
			wanted = found[i] = 1;
	return wanted;
}

int named_read(int64_t timeout_ms, json_t *all, long long *unread, struct err *err)
{
	mono_t deadline = mono_add_ms(clock_now(), timeout_ms);
	json_t *next = json_integer(0);

	while (next) {
		json_t *answer;
		int rc = rpc_client_ask(&lockd_daemon, "locks", json_pack("{s:o}", "from", next),
					mono_left_ms(clock_now(), deadline), &answer, err);

		if (rc)
			return rc;
		json_array_extend(all, json_object_get(answer, "locks"));
		*unread += member_number(answer, "unread");
		next = json_incref(json_object_get(answer, "next"));
		json_decref(answer);
	}
	return 0;
}

static int locks_show(const struct cli *cli, const struct named_view *view, const json_t *all,
		      int *found)
{
	const json_t *lock = next_by_name(all, "");
	struct output out;

	output_init(&out, cli);
	if (view->headings)
		output_begin(&out, view->headings, view->headings_count);
	for (; lock; lock = next_by_name(all, member_text(lock, "name"))) {
		if (!is_wanted(cli, lock, found))
			continue;
		view->print(&out, lock);
		output_object(&out, json_deep_copy(lock));
	}
	if (view->headings)
		output_end(&out);
	return output_finish(&out, cli, CLI_EXIT_OK);
}

void lock_names_complete(const struct cli *cli)
{
	json_t *all = json_array(), *lock;
	long long unread = 0;
	struct err err;
	size_t i;

	named_read(NAMED_ANSWER_MS, all, &unread, &err);
	json_array_foreach (all, i, lock) {
		completion_offer(cli, member_text(lock, "name"), NULL);
	}
	json_decref(all);
}

int named_print(const struct cli *cli, const struct named_view *view)
{
	struct err err = { .rc = 0 };
	int *found = calloc(cli->args_count + 1, sizeof *found);
	json_t *all = json_array();
	long long unread = 0;
	int status;

	for (size_t i = 0; i < cli->args_count; i++)
		if (lock_name_check(cli, cli->args[i])) {
			free(found);
			json_decref(all);
			return CLI_EXIT_USAGE;
		}
	if (!found || named_read(NAMED_ANSWER_MS, all, &unread, &err)) {
		cli_fail(cli, &err);
		status = CLI_EXIT_NOT;
	} else {
		status = locks_show(cli, view, all, found);
		for (size_t i = 0; i < cli->args_count; i++)
			if (!found[i]) {
				cli_warn(cli, "%s: there is no lock of that name", cli->args[i]);
				status = CLI_EXIT_NOT;
			}
		if (unread) {
			cli_warn(cli,
				 "%lld of the locks could not be read; see holdfast disk doctor",
				 unread);
			status = CLI_EXIT_NOT;
		}
	}
	json_decref(all);
	free(found);
	return status;
}
