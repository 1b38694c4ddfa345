/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * device_list.c - `holdfast device list`: the installed device profiles.
 */
#include <limits.h>
#include <string.h>

#include "base/format.h"
#include "cli/common/options.h"
#include "cli/common/output.h"
#include "cli/device/cmd_device.h"
#include "fence-agents/kit/device_check.h"

static struct {
	unsigned markdown;
} given;

const struct option_row device_list_options[] = {
	{ "format", 0, "FORMAT", "text or markdown", .choice = &given.markdown,
	  .words = "text|markdown" },
	{ .rows = options_output },
	{ 0 },
};

/* "walk of an AP7900; hand-made from the MIB". */
static void tested_text(const struct profile *profile, char *text, size_t size)
{
	text[0] = '\0';
	for (size_t i = 0; i < profile->tests_count; i++)
		text_join(text, size, "; ", "%s: %s", profile_tested_word(profile->tests[i].kind),
			  profile->tests[i].text);
}

static void matches_text(const struct profile *profile, char *text, size_t size)
{
	char oid[OID_TEXT_MAX];

	snprintf(text, size, "%s", profile->matches_count ? "" : "device= only");
	for (size_t i = 0; i < profile->matches_count; i++)
		text_join(text, size, " ", "%s", oid_write(&profile->matches[i], oid));
}

enum { CELL_BYTES = 1024 };

static void profile_print(struct output *out, const struct profile *profile)
{
	char tested[CELL_BYTES], matches[CELL_BYTES];
	json_t *object = json_object();

	tested_text(profile, tested, sizeof tested);
	matches_text(profile, matches, sizeof matches);
	output_row(out,
		   (const struct output_cell[]){
			   { profile->name, STYLE_PLAIN },
			   { profile_class_word(profile->device_class), STYLE_PLAIN },
			   { profile->description, STYLE_PLAIN },
			   { tested, STYLE_PLAIN },
		   },
		   4);
	object_put_text(out, object, "profile", profile->name);
	object_put_text(out, object, "class", profile_class_word(profile->device_class));
	object_put_text(out, object, "description", profile->description);
	object_put_text(out, object, "match", profile->matches_count ? matches : NULL);
	object_put_text(out, object, "tested", tested);
	output_object(out, object);
}

/* Text of a profile in a Markdown table: a bar would end the cell. */
static void markdown_cell(const char *text)
{
	fputs(" ", stdout);
	for (; *text; text++) {
		if (strchr("|<`*_[\\", *text))
			putchar('\\');
		putchar(*text);
	}
	fputs(" |", stdout);
}

static void markdown_print(const struct device_catalog *catalog)
{
	char tested[CELL_BYTES], matches[CELL_BYTES];

	puts("# Supported devices\n");
	puts("Made by `holdfast device list --format markdown` from `fence-agents/devices/`; not "
	     "to be "
	     "edited.\n");
	puts("A device that is not here needs a profile, not a program: "
	     "[writing a device profile](writing-a-device-profile.md).\n");
	puts("The last column says on what the profile was tested: *walk*, a recorded walk of a "
	     "real device; *hand-made*, a walk written from the device's MIB; *real*, a device.\n");
	puts("| `device=` | class | device | recognised by sysObjectID | tested on |");
	puts("|---|---|---|---|---|");
	for (size_t i = 0; i < catalog->count; i++) {
		const struct profile *profile = &catalog->profiles[i];

		tested_text(profile, tested, sizeof tested);
		matches_text(profile, matches, sizeof matches);
		printf("| `%s` | %s |", profile->name, profile_class_word(profile->device_class));
		markdown_cell(profile->description);
		markdown_cell(matches);
		markdown_cell(tested);
		putchar('\n');
	}
}

int device_list_command(struct cli *cli)
{
	static const char *const headings[] = { "DEVICE", "CLASS", "WHAT", "TESTED ON" };
	struct device_catalog catalog;
	char folder[PATH_MAX];
	struct output out;
	struct err err = { 0 };

	if (cli->args_count > 0)
		return cli_usage(cli, "unexpected argument \"%s\"", cli->args[0]);
	if (device_catalog_load(profile_folder(folder, sizeof folder), &catalog, &err))
		return cli_fail(cli, &err);
	output_init(&out, cli);
	if (given.markdown) {
		markdown_print(&catalog);
	} else {
		output_begin(&out, headings, 4);
		for (size_t i = 0; i < catalog.count; i++)
			profile_print(&out, &catalog.profiles[i]);
		output_end(&out);
	}
	device_catalog_free(&catalog);
	return output_finish(&out, cli, CLI_EXIT_OK);
}
