/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_claim.c - `holdfast lock claim`: claim the cluster lock, through lockd.
 *
 * It serves operators who want to see the lock work, and scripts that arbitrate by it. Only exit
 * status 0 says that this node may go on.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/common/options.h"
#include "cli/lock/cmd_lock.h"
#include "cli/lock/decision.h"
#include "diskhb/record_wire.h"

enum { VALUE_BYTES = 200 };

static struct {
	const char *epoch, *members;
} given;

const struct option_row lock_claim_options[] = {
	{ "epoch", 0, "N", "number of the decision, from 1", .text = &given.epoch },
	{ "members", 0, "LIST",
	  "nodes that go on, by their numbers: \"1,2,5-7\"; default: this node alone",
	  .text = &given.members },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

static int epoch_read(const struct cli *cli, json_int_t *epoch)
{
	char *end = NULL;

	errno = 0;
	*epoch = given.epoch ? strtoll(given.epoch, &end, 10) : 0;
	if (!given.epoch)
		return cli_usage(cli, "--epoch: which decision is claimed?");
	if (errno || *end || strspn(given.epoch, "0123456789") == 0 || *epoch < 1)
		return cli_usage(cli, "--epoch %s: expected a whole number from 1 on", given.epoch);
	return 0;
}

static int members_wrong(const struct cli *cli)
{
	return cli_usage(cli, "--members %s: expected numbers of nodes, as in 1,2,5-7",
			 given.members);
}

/* "1,2,5-7" */
static int members_read(const struct cli *cli, json_t *array)
{
	const char *at = given.members;

	while (*at) {
		char *end;
		long first = strtol(at, &end, 10), last = first;

		if (end == at || *at < '0' || *at > '9')
			return members_wrong(cli);
		if (*end == '-' && end[1] >= '0' && end[1] <= '9')
			last = strtol(end + 1, &end, 10);
		if (first < 1 || last < first || last > NODES_MAX ||
		    (*end && (*end != ',' || !end[1])))
			return members_wrong(cli);
		for (long n = first; n <= last; n++)
			json_array_append_new(array, json_integer(n));
		at = end + (*end == ',');
	}
	return json_array_size(array) ? 0 : members_wrong(cli);
}

int lock_claim_command(struct cli *cli)
{
	json_t *fields, *members = NULL;
	json_int_t epoch;
	int status = epoch_read(cli, &epoch);

	if (status)
		return status;
	if (cli->args_count > 1)
		return cli_usage(cli, "one value at most");
	if (cli->args_count == 1 && strlen(cli->args[0]) > VALUE_BYTES)
		return cli_usage(cli, "the value is longer than %d bytes", VALUE_BYTES);
	if (given.members) {
		members = json_array();
		status = members_read(cli, members);
		if (status) {
			json_decref(members);
			return status;
		}
	}
	fields = json_pack("{s:I}", "epoch", epoch);
	if (members)
		json_object_set_new(fields, "members", members);
	if (cli->args_count == 1 &&
	    json_object_set_new(fields, "value", json_string(cli->args[0])) != 0) {
		json_decref(fields);
		return cli_usage(cli, "the value is not UTF-8");
	}
	return decision_ask(cli, "claim", fields, "granted");
}
