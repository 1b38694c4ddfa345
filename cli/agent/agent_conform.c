/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_conform.c - `holdfast agent conform`: prove that a fence agent keeps to its interface.
 */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/agent/cmd_agent.h"
#include "cli/common/options.h"
#include "cli/common/output.h"
#include "fence-agents/fencer/agent_catalog.h"
#include "fence-agents/kit/conform.h"
#include "host/text_file.h"
#include "host/trust.h"

enum {
	RUN_MS = 60000, /* Pacemaker's fencing-timeout */
	ID_WIDTH = 19,	/* of the longest id of a check */
	VERDICT_WIDTH = 7,
	FILE_BYTES_MAX = 1 << 16,
	PAIRS_MAX = 256,
};

/* ---- options of the device ---- */

struct device_options {
	struct conform_pair pairs[PAIRS_MAX];
	size_t count;
	char *words[PAIRS_MAX]; /* "key\0value" */
};

static void device_options_clear(struct device_options *options)
{
	for (size_t i = 0; i < options->count; i++) {
		explicit_bzero((char *)options->pairs[i].value, strlen(options->pairs[i].value));
		free(options->words[i]);
	}
	options->count = 0;
}

/* Returns 0, or what is wrong with it: static text. */
static const char *device_option_add(struct device_options *options, const char *word,
				     size_t length)
{
	const char *equals = memchr(word, '=', length);
	char *copy;

	if (!equals || equals == word)
		return "is not key=value";
	if (options->count == PAIRS_MAX)
		return "is one option too many: at most 256";
	copy = strndup(word, length);
	if (!copy)
		return "does not fit into memory";
	copy[equals - word] = '\0';
	if (strcmp(copy, "action") == 0 || strcmp(copy, "option") == 0) {
		free(copy);
		return "is chosen by the kit";
	}
	options->words[options->count] = copy;
	options->pairs[options->count++] = (struct conform_pair){ copy,
								  copy + (equals - word) + 1 };
	return NULL;
}

static int secrets_among(const struct device_options *options)
{
	for (size_t i = 0; i < options->count; i++)
		if (conform_option_is_secret(options->pairs[i].key))
			return 1;
	return 0;
}

/* Lines key=value; blank lines and comments are skipped. */
static int device_options_parse(struct cli *cli, const char *name, const char *text,
				struct device_options *options)
{
	struct lines lines = { .data = text, .size = strlen(text) };

	for (struct line line; lines_next(&lines, &line);) {
		const char *wrong = NULL;

		while (line.size > 0 && isblank((unsigned char)line.data[line.size - 1]))
			line.size--;
		if (line.size > 0 && line.data[0] != '#')
			wrong = device_option_add(options, line.data, line.size);
		if (wrong)
			return cli_usage(cli, "%s:%u: this line %s", name, lines.number, wrong);
	}
	return 0;
}

static struct {
	const char *options_file, *check;
} given;

const struct option_row agent_conform_options[] = {
	{ "for-real", 0, NULL, "switch the plug off and on as well", .flag = &cli_given.for_real },
	{ "options-file", 0, "FILE", "options of the device, one key=value a line; - is stdin",
	  .text = &given.options_file },
	{ "check", 0, "ID[,ID...]", "only these checks", .text = &given.check },
	{ "timeout", 't', "SECONDS", "time for each run of the agent",
	  .seconds = &cli_given.timeout_ms, .least = 1, .most = TIMEOUT_MAX_MS },
	{ .rows = options_output },
	{ 0 },
};

/* `-` is stdin. A file with a password in it that others can read is refused, as the cluster
 * file is. */
static int device_options_read(struct cli *cli, struct device_options *options)
{
	const char *path = given.options_file;
	int is_stdin = strcmp(path, "-") == 0, status;
	struct err err;
	/* Its author chooses which secret files are read, and where they are sent. */
	const int fd = is_stdin ? STDIN_FILENO : trust_open(path, TRUST_FILE, &err);
	char text[FILE_BYTES_MAX];
	struct stat st = {};

	if (fd < 0)
		return cli_usage(cli, "%s; %s", err.text,
				 err.next[0] ? err.next : "check --options-file");
	if (fstat(fd, &st) != 0)
		status = cli_usage(cli, "%s: cannot be read: %s", path, strerror(errno));
	else if (text_file_read(fd, path, LINES_VERBATIM, text, sizeof text, &err))
		status = cli_usage(cli, "%s; %s", err.text, err.next);
	else
		status = device_options_parse(cli, path, text, options);
	if (!is_stdin)
		close(fd);
	explicit_bzero(text, sizeof text);
	if (!status && !is_stdin && S_ISREG(st.st_mode) && st.st_mode & (S_IRWXG | S_IRWXO) &&
	    secrets_among(options))
		status = cli_usage(
			cli, "%s: holds a password and can be read by others; chmod 600 it", path);
	return status;
}

/* ---- the program ---- */

/* A path as the shell knows it, or the name of an installed agent. The caller frees it. The name under
 * which it is called counts, so a symbolic link stays one. */
static char *program_find(const char *word, struct err *err)
{
	char *here, *path = NULL, *found;

	if (!strchr(word, '/') || word[0] == '/')
		return agent_find(word, err);
	while (strncmp(word, "./", 2) == 0)
		word += 2;
	here = getcwd(NULL, 0);
	if (!here || asprintf(&path, "%s/%s", here, word) < 0)
		path = NULL;
	free(here);
	if (!path) {
		err_set(err, RC_INTERNAL, NULL, "%s: %s", word, strerror(errno));
		return NULL;
	}
	found = agent_find(path, err);
	free(path);
	return found;
}

/* ---- the report ---- */

static const enum output_style verdict_styles[] = {
	[CONFORM_PASS] = STYLE_GOOD,
	[CONFORM_FAIL] = STYLE_BAD,
	[CONFORM_MISSED] = STYLE_WARN,
	[CONFORM_SKIP] = STYLE_FAINT,
};

/* A table of one row, for the next one may be a while. */
static void row_print(struct output *out, const struct conform_row *row)
{
	const char *verdict = conform_verdict_word(row->verdict);
	const struct output_cell cells[] = {
		{ row->id, STYLE_PLAIN },
		{ verdict, verdict_styles[row->verdict] },
		{ row->verdict == CONFORM_PASS || row->verdict == CONFORM_SKIP ? row->required
									       : row->happened,
		  STYLE_PLAIN },
	};
	json_t *object = json_object();

	output_begin(out, NULL, 3);
	output_row(out, cells, 3);
	if (row->verdict == CONFORM_SKIP)
		output_line(out, STYLE_FAINT, "    left out: %s", row->happened);
	else if (row->verdict != CONFORM_PASS)
		output_line(out, STYLE_PLAIN, "    required: %s", row->required);
	object_put_text(out, object, "kind", "check");
	object_put_text(out, object, "id", row->id);
	object_put_text(out, object, "group", row->group);
	object_put_text(out, object, "level", conform_level_word(row->level));
	object_put_text(out, object, "verdict", row->verdict == CONFORM_FAIL ? "fail" : verdict);
	object_put_text(out, object, "required", row->required);
	object_put_text(out, object, "happened", row->happened);
	output_object(out, object);
	output_end(out);
	fflush(out->file);
}

static void summary_print(struct output *out, const struct cli *cli, const char *path,
			  const struct conform_report *report)
{
	const size_t *counts = report->counts;
	int conforms = counts[CONFORM_FAIL] == 0 && !report->left[0];
	json_t *object = json_object();

	if (!cli->for_real)
		output_line(
			out, STYLE_WARN,
			"Nothing was switched; what needs that was left out. --for-real runs it "
			"all: the plug goes off and on several times.");
	if (report->left[0])
		output_line(out, STYLE_BAD, "WARNING: %s", report->left);
	output_line(out, conforms ? STYLE_GOOD : STYLE_BAD,
		    "%s: %s: %zu passed, %zu failed, %zu should be better, %zu left out; %zu runs",
		    report->agent,
		    !conforms	    ? "does not conform"
		    : cli->for_real ? "conforms"
				    : "conforms as far as looked at",
		    counts[CONFORM_PASS], counts[CONFORM_FAIL], counts[CONFORM_MISSED],
		    counts[CONFORM_SKIP], report->runs);
	object_put_text(out, object, "kind", "summary");
	object_put_text(out, object, "agent", report->agent);
	object_put_text(out, object, "path", path);
	object_put_boolean(out, object, "native", report->native);
	object_put_boolean(out, object, "for_real", cli->for_real);
	object_put_boolean(out, object, "conforms", conforms);
	object_put_integer(out, object, "passed", (long long)counts[CONFORM_PASS]);
	object_put_integer(out, object, "failed", (long long)counts[CONFORM_FAIL]);
	object_put_integer(out, object, "should", (long long)counts[CONFORM_MISSED]);
	object_put_integer(out, object, "skipped", (long long)counts[CONFORM_SKIP]);
	object_put_integer(out, object, "runs", (long long)report->runs);
	object_put_text(out, object, "left", report->left);
	output_object(out, object);
}

/* ---- conform ---- */

struct progress {
	struct output out;
	int on_terminal; /* it shows which check is at work, too */
};

/* An empty id wipes it away. */
static void check_begun(void *arg, const char *id)
{
	const struct progress *progress = arg;

	if (!progress->on_terminal)
		return;
	fprintf(stderr, "\r\033[K%s%s", id[0] ? "checking " : "", id);
	fflush(stderr);
}

static void check_ended(void *arg, const struct conform_row *row)
{
	struct progress *progress = arg;

	check_begun(progress, "");
	row_print(&progress->out, row);
}

/* Are these ids of checks? 0, or the exit status after a message. */
static int checks_known(const struct cli *cli, const char *ids)
{
	for (const char *at = ids; at;) {
		size_t length = strcspn(at, ","), i = 0;
		const char *id;

		while ((id = conform_check_id(i)) &&
		       !(strlen(id) == length && memcmp(id, at, length) == 0))
			i++;
		if (!id)
			return cli_usage(cli,
					 "--check %.*s: no such check; holdfast-agent(8) has them",
					 (int)length, at);
		at = at[length] == ',' ? at + length + 1 : NULL;
	}
	return 0;
}

static int conform_with(struct cli *cli, const char *path, const struct device_options *options)
{
	static const char *const headings[] = { "CHECK", "VERDICT", "WHAT" };
	struct progress progress = { .on_terminal = isatty(STDERR_FILENO) && !cli->json };
	const struct conform_options request = {
		.path = path,
		.pairs = options->pairs,
		.pairs_count = options->count,
		.for_real = cli->for_real,
		.timeout_ms = cli->timeout_ms ? cli->timeout_ms : RUN_MS,
		.only = given.check,
		.begun = check_begun,
		.ended = check_ended,
		.arg = &progress,
	};
	struct conform_report report;
	struct err err = { 0 };
	int rc, status = given.check ? checks_known(cli, given.check) : 0;

	if (status)
		return status;
	output_init(&progress.out, cli);
	progress.out.least_widths[0] = ID_WIDTH;
	progress.out.least_widths[1] = VERDICT_WIDTH;
	output_begin(&progress.out, headings, 3);
	output_end(&progress.out);
	rc = conform_run(&request, &report, &err);
	check_begun(&progress, "");
	if (rc == 0)
		summary_print(&progress.out, cli, path, &report);
	status = rc ? cli_fail(cli, &err)
		    : output_finish(&progress.out, cli,
				    report.counts[CONFORM_FAIL] || report.left[0] ? CLI_EXIT_NOT
										  : CLI_EXIT_OK);
	conform_report_clear(&report);
	return status;
}

static void words_free(char **words, size_t count)
{
	for (size_t i = 0; words && i < count; i++) {
		if (words[i])
			explicit_bzero(words[i], strlen(words[i]));
		free(words[i]);
	}
	free(words);
}

/* Copies of all arguments; the values of key=value are wiped where every user of the machine could
 * read them for as long as the kit runs. NULL without memory. */
static char **words_take(const struct cli *cli)
{
	char **words = calloc(cli->args_count, sizeof *words);

	for (size_t i = 0; words && i < cli->args_count; i++) {
		char *equals = i > 0 ? strchr(cli->args[i], '=') : NULL;

		words[i] = strdup(cli->args[i]);
		if (equals)
			explicit_bzero(equals + 1, strlen(equals + 1));
		if (!words[i]) {
			words_free(words, i);
			return NULL;
		}
	}
	return words;
}

static int conform_words(struct cli *cli, char *const *words)
{
	static struct device_options options;
	struct err err = { 0 };
	const char *wrong = NULL;
	char *path;
	int status = 0;

	path = program_find(words[0], &err);
	if (!path) {
		/* The advice is for a line of the cluster file. */
		err.next[0] = '\0';
		return cli_fail_conf(cli, &err);
	}
	if (given.options_file)
		status = device_options_read(cli, &options);
	for (size_t i = 1; i < cli->args_count && !status; i++) {
		wrong = device_option_add(&options, words[i], strlen(words[i]));
		if (wrong)
			status = cli_usage(cli, "argument %zu %s", i + 1, wrong);
	}
	if (!status && cli->for_real && options.count == 0)
		status = cli_usage(cli, "--for-real needs options of a device, after \"--\" or by "
					"--options-file");
	if (!status)
		status = conform_with(cli, path, &options);
	device_options_clear(&options);
	free(path);
	return status;
}

int agent_conform_command(struct cli *cli)
{
	struct err err = { 0 };
	char **words;
	int status;

	if (cli->args_count == 0)
		return cli_usage(cli, "which agent? Give its path or name");
	words = words_take(cli);
	if (!words) {
		err_set(&err, RC_INTERNAL, NULL, "out of memory");
		return cli_fail(cli, &err);
	}
	status = conform_words(cli, words);
	words_free(words, cli->args_count);
	return status;
}
