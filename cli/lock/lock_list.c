/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_list.c - `holdfast lock list`: a row for each named lock.
 */
#include <stdio.h>

#include "cli/common/date.h"
#include "cli/common/output.h"
#include "cli/lock/cmd_lock.h"
#include "cli/lock/named.h"
#include "host/json.h"

static void lock_row(struct output *out, const json_t *lock)
{
	char state[NAMED_TEXT_BYTES], node[NAMED_TEXT_BYTES], since[32], term[24];
	enum output_style style = named_state_text(lock, state, sizeof state);
	const struct output_cell cells[] = {
		{ member_text(lock, "name"), STYLE_PLAIN },
		{ state, style },
		{ node, STYLE_PLAIN },
		{ term, STYLE_PLAIN },
		{ since, STYLE_FAINT },
		{ member_text(lock, "by"), STYLE_PLAIN },
		{ member_text(lock, "command")[0] ? member_text(lock, "command") : "-",
		  STYLE_FAINT },
	};

	named_node_text(lock, node, sizeof node);
	date_time(member_number(lock, "since_s"), since, sizeof since);
	snprintf(term, sizeof term, "%lld", member_number(lock, "term"));
	output_row(out, cells, sizeof cells / sizeof cells[0]);
}

int lock_list_command(struct cli *cli)
{
	static const char *const headings[] = { "NAME",	 "STATE", "NODE",   "TERM",
						"SINCE", "BY",	  "COMMAND" };
	static const struct named_view view = { headings, sizeof headings / sizeof headings[0],
						lock_row };

	return named_print(cli, &view);
}
