/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_show.c - `holdfast lock show`: all that is known of a named lock.
 */
#include "cli/common/date.h"
#include "cli/common/output.h"
#include "cli/lock/cmd_lock.h"
#include "cli/lock/named.h"
#include "host/json.h"

static void lock_lines(struct output *out, const json_t *lock)
{
	char state[NAMED_TEXT_BYTES], node[NAMED_TEXT_BYTES], since[32];
	enum output_style style = named_state_text(lock, state, sizeof state);

	named_node_text(lock, node, sizeof node);
	date_time(member_number(lock, "since_s"), since, sizeof since);
	output_line(out, style, "%s: %s", member_text(lock, "name"), state);
	output_line(out, STYLE_PLAIN, "  node       %s", node);
	output_line(out, STYLE_PLAIN, "  term       %lld, since %s", member_number(lock, "term"),
		    since);
	if (member_text(lock, "proof")[0])
		output_line(out, STYLE_PLAIN, "  proof      %s (that the term before has ended)",
			    member_text(lock, "proof"));
	output_line(out, STYLE_PLAIN, "  by         %s", member_text(lock, "by"));
	if (member_text(lock, "command")[0])
		output_line(out, STYLE_PLAIN, "  command    %s", member_text(lock, "command"));
	if (member_text(lock, "fate")[0])
		output_line(out, STYLE_PLAIN, "  holder     %s, incarnation %lld",
			    member_is(lock, "fate", "over") && member_is_true(lock, "by_ejection")
				    ? "can be ejected"
				    : member_text(lock, "fate"),
			    member_number(lock, "incarnation"));
	if (member_is_true(lock, "guards_differ"))
		output_line(out, STYLE_WARN,
			    "  data disks differ between the holder and this node");
	if (member_is_true(lock, "keyless"))
		output_line(out, STYLE_WARN, "  a data disk of this node lacks the lock's key");
	output_line(out, STYLE_PLAIN, "  waiting    %lld on this node",
		    member_number(lock, "waiters"));
	output_line(out, STYLE_FAINT, "  slot       %lld on the disks",
		    member_number(lock, "slot"));
}

int lock_show_command(struct cli *cli)
{
	static const struct named_view view = { .print = lock_lines };

	if (cli->args_count == 0)
		return cli_usage(cli, "the name of a lock is missing");
	return named_print(cli, &view);
}
