/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lun_unit_register.c - REGISTER by a single path, and taking away what it may have left.
 */
#include "fence-agents/lun/lun_unit_parts.h"
#include "host/clock.h"

enum { BUSY_WAIT_MS = 50 };

enum pr_meaning path_register(struct lun_unit *unit, struct lun_path *path, uint64_t key,
			      uint64_t service_key)
{
	const struct pr_out out = { .command = PR_REGISTER,
				    .key = key,
				    .service_key = service_key,
				    .aptpl = service_key != 0 && unit->has_aptpl };
	struct pr_client_answer answer = { .reply = { .meaning = PR_MEANS_NOT_SENT } };
	struct err ignored;

	for (int n = 0; n <= ATTENTIONS_MAX; n++) {
		int64_t left_ms = mono_left_ms(clock_now(), unit->until);

		if (left_ms <= 0)
			return PR_MEANS_NOT_SENT;
		pr_client_set_timeout(path->client, left_ms < unit->io_timeout_ms
							    ? left_ms
							    : unit->io_timeout_ms);
		unit->was_sent = 1;
		if (pr_client_change(path->client, &out, &answer, &ignored) != 0)
			return PR_MEANS_NOT_SENT;
		unit->has_read_back |= answer.was_read_back;
		if (answer.reply.meaning == PR_MEANS_BUSY ||
		    answer.reply.meaning == PR_MEANS_NOT_READY)
			clock_sleep_until(mono_add_ms(clock_now(), BUSY_WAIT_MS));
		else if (answer.reply.meaning != PR_MEANS_ATTENTION)
			break;
	}
	if (answer.reply.meaning == PR_MEANS_NO_ANSWER &&
	    (mono_reached(clock_now(), unit->until) ||
	     pr_client_login(path->client, &ignored) != 0))
		path_silence(path, &answer);
	return answer.reply.meaning;
}

int is_doubtful(enum pr_meaning meaning)
{
	return meaning == PR_MEANS_NO_ANSWER || meaning == PR_MEANS_ABORTED ||
	       meaning == PR_MEANS_FAILED;
}

enum pr_meaning path_leave(struct lun_unit *unit, struct lun_path *path, uint64_t key)
{
	enum pr_meaning meaning = path_register(unit, path, key, 0);

	return is_doubtful(meaning) && path_is_usable(path) ? path_register(unit, path, key, 0)
							    : meaning;
}

void left_fail(struct lun_unit *unit, uint64_t key, const char *how)
{
	char text[PR_KEY_TEXT_BYTES];

	unit->outcome = LUN_FAILED;
	err_set(&unit->err, RC_PRIVILEGE, "let another node eject this one (off)",
		"%.150s: key %s of this node %s, though it is not known that the node was not "
		"ejected",
		unit->name, pr_key_text(key, text), how);
}

void key_withdraw(struct lun_unit *unit, uint64_t key)
{
	enum lun_outcome outcome = unit->outcome;
	struct err err = unit->err;
	int is_open = 0;

	for (size_t i = 0; i < unit->paths_count; i++) {
		if (path_is_usable(unit->paths[i]))
			path_leave(unit, unit->paths[i], key);
		is_open |= unit->paths[i]->client && unit->paths[i]->is_silent;
	}
	lun_unit_read(unit);
	if (unit->outcome != LUN_OK || is_open || unit->keys.total > unit->keys.count) {
		left_fail(unit, key, "may be registered");
	} else if (lun_unit_count(unit, key) > 0) {
		left_fail(unit, key, "is registered");
	} else {
		unit->outcome = outcome;
		unit->err = err;
	}
}

void lun_unit_withdraw(struct lun_unit *unit)
{
	struct pr_keys before = unit->keys;

	unit->outcome = LUN_LOST;
	for (uint32_t i = 0; i < before.count; i++)
		if (pr_key_is_same_node(before.key[i], unit->key))
			key_withdraw(unit, before.key[i]);
}
