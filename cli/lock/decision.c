/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * decision.c - a decision of the cluster lock in words; see decision.h.
 */
#include "cli/lock/decision.h"

#include <string.h>

#include "base/format.h"
#include "base/text.h"
#include "cli/common/output.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

enum {
	CLAIM_MS = 10000,
	MARGIN_MS = 2000, /* lockd's own answer comes first */
	TEXT_BYTES = 512,
};

static void members_text(const json_t *answer, char *text, size_t size)
{
	const json_t *item;
	size_t i;

	text[0] = '\0';
	json_array_foreach (json_object_get(answer, "members"), i, item) {
		text_join(text, size, ",", "%lld", json_integer_value(item));
	}
}

static void decision_text(const json_t *answer, char *text, size_t size)
{
	char members[TEXT_BYTES], value[TEXT_BYTES];
	const char *raw = member_text(answer, "value"), *name = member_text(answer, "winner_name");

	members_text(answer, members, sizeof members);
	if (json_object_get(answer, "value"))
		text_clean(value, sizeof value, raw, strlen(raw));
	else
		snprintf(value, sizeof value, "0x%s", member_text(answer, "value_hex"));
	snprintf(text, size,
		 "node %" JSON_INTEGER_FORMAT "%s%s%s goes on, with members %s%s%.200s%s",
		 json_integer_value(json_object_get(answer, "winner")), name[0] ? " (" : "", name,
		 name[0] ? ")" : "", members, value[0] ? ", value \"" : "", value,
		 value[0] ? "\"" : "");
}

/* Print it; 1 when it is `good`. */
static int answer_print(struct output *out, json_t *answer, const char *kind, const char *good)
{
	const char *outcome = member_text(answer, "outcome");
	json_int_t epoch = json_integer_value(json_object_get(answer, "epoch"));
	int is_good = strcmp(outcome, good) == 0;
	json_t *object = json_object();
	char text[2 * TEXT_BYTES];

	if (json_object_get(answer, "winner")) {
		decision_text(answer, text, sizeof text);
		output_line(out, is_good ? STYLE_GOOD : STYLE_BAD,
			    "%s: epoch %" JSON_INTEGER_FORMAT ": %s", outcome, epoch, text);
	} else if (strcmp(outcome, "nothing") == 0) {
		output_line(out, STYLE_PLAIN, "nothing was decided yet");
		is_good = 1;
	} else {
		output_line(out, STYLE_WARN, "%s: %s", outcome, member_text(answer, "why"));
	}
	object_put_text(out, object, "kind", kind);
	json_object_del(answer, "v");
	json_object_del(answer, "id");
	json_object_del(answer, "ok");
	json_object_update(object, answer);
	output_object(out, object);
	return is_good;
}

int decision_ask(struct cli *cli, const char *op, json_t *fields, const char *good)
{
	int64_t timeout_ms = cli->timeout_ms ? cli->timeout_ms : CLAIM_MS;
	struct err err = { 0 };
	json_t *answer = NULL;
	struct output out;
	int rc, is_good;

	json_object_set_new(fields, "timeout_ms", json_integer(timeout_ms));
	rc = rpc_client_ask(&lockd_daemon, op, fields, timeout_ms + MARGIN_MS, &answer, &err);
	if (rc)
		return cli_fail(cli, &err);
	output_init(&out, cli);
	is_good = answer_print(&out, answer, op, good);
	json_decref(answer);
	return output_finish(&out, cli, is_good ? CLI_EXIT_OK : CLI_EXIT_NOT);
}
