/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_new.c - `holdfast agent new`: write the skeleton of a fence agent.
 */
#include "cli/agent/cmd_agent.h"
#include "cli/common/options.h"
#include "cli/common/output.h"
#include "fence-agents/kit/skeleton.h"

static struct {
	const char *lang, *dir;
} given = { .lang = "c" };

const struct option_row agent_new_options[] = {
	{ "lang", 0, "LANGUAGE", "c, sh or python", .text = &given.lang, .words = "c|sh|python" },
	{ "dir", 0, "DIR", "directory that is written; default: the agent's name",
	  .text = &given.dir },
	{ .rows = options_output },
	{ 0 },
};

int agent_new_command(struct cli *cli)
{
	struct skeleton_made made;
	struct err err = { 0 };
	struct output out;
	json_t *object, *files;

	if (cli->args_count != 1)
		return cli_usage(cli, "give one name, such as fence_acme");
	if (skeleton_make(cli->args[0], given.lang, given.dir, &made, &err))
		return cli_fail(cli, &err);
	output_init(&out, cli);
	object = json_object();
	files = json_array();
	object_put_text(&out, object, "agent", made.name);
	object_put_text(&out, object, "dir", made.dir);
	for (size_t i = 0; i < made.files_count; i++) {
		output_line(&out, STYLE_PLAIN, "%s/%s", made.dir, made.files[i]);
		if (json_array_append_new(files, json_string(made.files[i])) != 0)
			out.lost = 1;
	}
	object_put(&out, object, "files", files);
	output_object(&out, object);
	output_line(&out, STYLE_FAINT, "Next: read %s/README", made.dir);
	return output_finish(&out, cli, CLI_EXIT_OK);
}
