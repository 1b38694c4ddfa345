/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * completion.c - words for the shell's completion; see completion.h.
 */
#include "cli/common/completion.h"

#include <stdio.h>
#include <string.h>

void completion_offer(const struct cli *cli, const char *word, const char *about)
{
	if (strncmp(word, cli->typed, strlen(cli->typed)) == 0)
		printf("%s%s%s\n", word, about ? "\t" : "", about ? about : "");
}

void completion_files(const struct cli *)
{
	puts(":files");
}

/* One of its words, or a file where its value is called one. */
static void value_offer(const struct cli *cli, const struct option_row *row)
{
	static const char *const files[] = { "FILE", "DIR", "PATH", "WALK" };
	char word[32];

	for (const char *at = row->words; at && *at; at += *at == '|') {
		snprintf(word, sizeof word, "%.*s", (int)strcspn(at, "|"), at);
		completion_offer(cli, word, NULL);
		at += strlen(word);
	}
	for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
		if (strcmp(row->value, files[i]) == 0)
			completion_files(cli);
}

static void options_offer(const struct cli *cli, const struct option_row *rows)
{
	const struct option_row *row;
	char word[64];

	for (size_t i = 0; (row = option_at(rows, i)); i++) {
		snprintf(word, sizeof word, "--%s", row->name);
		completion_offer(cli, word, row->help);
	}
}

void completion_print(struct cli *cli, const struct option_row *rows, int count, char **words)
{
	const struct option_row *open = options_open(rows, count, words);
	struct err err;
	int ended = 0;

	for (int i = 0; i < count; i++)
		ended |= strcmp(words[i], "--") == 0;
	if (open) {
		value_offer(cli, open);
	} else if (cli->typed[0] == '-' && !ended) {
		options_offer(cli, rows);
	} else if (cli->command->subcommands) {
		for (const struct command *c = cli->command->subcommands; c->name; c++)
			completion_offer(cli, c->name, c->summary);
	} else if (cli->command->complete) {
		/* --config tells where the targets are. */
		count = options_read(rows, NULL, count, words, &err);
		cli->args_count = count > 0 ? (size_t)count : 0;
		if (cli->conf_option)
			cli->conf_path = cli->conf_option;
		cli->command->complete(cli);
	} else if (cli->takes_disks) {
		completion_files(cli);
	}
}
