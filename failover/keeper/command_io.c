/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * command_io.c - see command_io.h.
 */
#include "failover/keeper/command_io.h"

#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <wordexp.h>

#include "host/executable.h"

/* ---- words ---- */

static const char ends[] = " \t\n|&;<>()";

/* Where a word of the shell ends. NULL if only the shell can tell. */
static const char *word_end(const char *at)
{
	for (char quote = 0; *at && (quote || !strchr(ends, *at)); at++) {
		if (*at == quote)
			quote = 0;
		else if (quote == '\'')
			continue;
		else if (!quote && strchr("'\"", *at))
			quote = *at;
		else if (*at == '\\' && at[1])
			at++;
		else if (*at == '`' || (*at == '$' && at[1] == '(') ||
			 (*at == '$' && at[1] == '{' && at[strcspn(at, "} \t'\"")] != '}'))
			return NULL;
	}
	return at;
}

/* Does the word only stand before the command: NAME=value, "exec", or the brace of a group? */
static int is_prefix(const char *word, size_t length)
{
	size_t name = 0;

	while (isalnum((unsigned char)word[name]) || word[name] == '_')
		name++;
	return (name && word[name] == '=') || (length == 4 && strncmp(word, "exec", 4) == 0) ||
	       (length == 1 && *word == '{');
}

/* The word that names the program; *end is behind it. NULL if only the shell can tell. */
static const char *first_word(const char *command, const char **end)
{
	for (*end = command; *end;) {
		const char *word = *end + strspn(*end, " \t\n("),
			   *at = word + strspn(word, "0123456789");
		const int redirects = *at == '<' || *at == '>';

		if (redirects) {
			at += strspn(at, "<>&|");
			word = at + strspn(at, " \t");
		}
		*end = word_end(word);
		if (*end && !redirects && !is_prefix(word, (size_t)(*end - word)))
			return word;
	}
	return NULL;
}

/* Copy a word without its quotes. 0: the shell does more with it than that. */
static int plain_read(const char *at, char program[PACKAGE_TEXT_MAX])
{
	if (*at == '~')
		return 0;
	for (char quote = 0; *at; at++) {
		if (*at == quote)
			quote = 0;
		else if (!quote && strchr("'\"", *at))
			quote = *at;
		else if (quote != '\'' && strchr("$\\*?[", *at))
			return 0;
		else
			*program++ = *at;
	}
	*program = '\0';
	return 1;
}

/* 0: only the shell can tell, for a service_user has other variables, and the keeper other arguments. */
static int expanded_read(const char *word, const char *user, char program[PACKAGE_TEXT_MAX],
			 bool *is_split)
{
	wordexp_t words;

	if (user && (*word == '~' || strchr(word, '$')))
		return 0;
	for (const char *at = word; (at = strchr(at, '$')); at++)
		if (at[1] && strchr("0123456789@*#$", at[at[1] == '{' ? 2 : 1]))
			return 0;
	if (wordexp(word, &words, WRDE_NOCMD))
		return 0;
	snprintf(program, PACKAGE_TEXT_MAX, "%s", words.we_wordc ? words.we_wordv[0] : "");
	*is_split = words.we_wordc > 1;
	wordfree(&words);
	return 1;
}

/* *is_split is set if the shell makes several words of it; `out` has the first. */
static bool word_read(const char *begin, const char *end, const char *user,
		      char out[PACKAGE_TEXT_MAX], bool *is_split)
{
	char word[PACKAGE_TEXT_MAX];

	snprintf(word, sizeof word, "%.*s", (int)(end - begin), begin);
	return plain_read(word, out) || expanded_read(word, user, out, is_split);
}

const char *command_program(const char *command, const char *user, char program[PACKAGE_TEXT_MAX])
{
	const char *end, *begin = first_word(command, &end);
	bool is_split;

	if (!begin || !word_read(begin, end, user, program, &is_split))
		return nullptr;
	return strchr(program, '/') ? program : nullptr;
}

/* ---- missing programs ---- */

enum operand {
	OPERAND_PROGRAM,
	OPERAND_SCRIPT,
	OPERAND_SHELL_SCRIPT, /* or a command, after -c */
	OPERAND_JAR,	      /* after -jar */
};

/* Programs that run their operand. An option that is not listed ends the analysis. */
static const struct runner {
	const char *name; /* pattern */
	const char *flags, *options_with_value;
	unsigned skipped; /* operands before the one that is run */
	enum operand operand;
} runners[] = {
	{ "@(exec|command|nohup|setpriv)", "", "", 0, OPERAND_PROGRAM },
	{ "env", "i", "u", 0, OPERAND_PROGRAM },
	{ "nice", "0123456789", "n", 0, OPERAND_PROGRAM },
	{ "ionice", "t", "cn", 0, OPERAND_PROGRAM },
	{ "setsid", "cw", "", 0, OPERAND_PROGRAM },
	{ "stdbuf", "", "ioe", 0, OPERAND_PROGRAM },
	{ "@(sudo|runuser)", "EHn", "ug", 0, OPERAND_PROGRAM },
	{ "timeout", "v", "ks", 1, OPERAND_PROGRAM },
	{ "@(taskset|chrt)", "bcfior", "", 1, OPERAND_PROGRAM },
	{ "flock", "Fnosx", "Ew", 1, OPERAND_PROGRAM },
	{ "@(sh|bash|dash|ksh|ksh93|zsh)", "ceuvx", "o", 0, OPERAND_SHELL_SCRIPT },
	{ "python*([0-9.])", "BEIOsu", "WX", 0, OPERAND_SCRIPT },
	{ "@(perl|ruby|php)", "Tw", "I", 0, OPERAND_SCRIPT },
	{ "java", "", "", 0, OPERAND_JAR },
};

/* Built into the shell or harmless: these neither make a program nor change a variable. */
static const char inert[] = "@(:|[[]|chmod|chown|echo|false|logger|mkdir|printf|rm|set|sleep|test|"
			    "touch|trap|true|ulimit|umask)";
/* The rest of the shell's own words. What follows them is known only to the shell. */
static const char builtin[] =
	"@(\\!|.|:|[[]|[[][[]|}|alias|break|builtin|case|cd|command|continue|coproc|declare|eval|"
	"exec|exit|for|function|getopts|hash|if|kill|let|local|mapfile|print|pushd|read|readarray|"
	"readonly|return|select|set|setopt|shift|shopt|source|time|times|trap|type|typeset|ulimit|"
	"umask|unalias|unset|until|wait|while)";

struct analysis {
	const struct keeper *keeper;
	const char *at; /* in the command */
	const char *user;
	char directory[PATH_MAX];
	char word[PACKAGE_TEXT_MAX]; /* last read, as the shell would pass it */
	bool is_split;		     /* that word was the first of several */
	bool is_over;		     /* the rest cannot be known */
	struct err *err;
};

static bool matches(const char *word, const char *pattern)
{
	return fnmatch(pattern, word, FNM_EXTMATCH) == 0;
}

/* Of the variables and of ~, a service_user has other values only for these. */
static bool depends_on_user(const char *word, size_t length)
{
	return matches(strndupa(word, length), "@(~*|*$?({)@(HOME|USER|LOGNAME)*)");
}

/* Read the next word of this simple command, past redirections. False at its end. */
static bool word_next(struct analysis *a)
{
	for (;;) {
		const char *word = a->at + strspn(a->at, " \t");
		const char *sign = word + strspn(word, "0123456789");
		const bool redirects = *sign == '<' || *sign == '>';

		if (redirects)
			word = sign + strspn(sign, "<>&| \t");
		const char *end = word_end(word);

		a->is_over |= !end || a->is_split || *word == '#' ||
			      (a->user && depends_on_user(word, (size_t)(end - word)));
		if (a->is_over)
			return false;
		a->at = end;
		if (end == word)
			return false;
		if (redirects)
			continue;
		a->is_over = !word_read(word, end, nullptr, a->word, &a->is_split);
		/* An unquoted variable may be no word at all. */
		if (a->is_over || *a->word || *word != '$')
			return !a->is_over;
	}
}

static void path_join(const struct analysis *a, const char *name, char path[PATH_MAX])
{
	const bool is_root = strcmp(a->directory, "/") == 0;

	while (strncmp(name, "./", 2) == 0)
		name += 2;
	snprintf(path, PATH_MAX, "%.2000s%s%.2000s", *name == '/' || is_root ? "" : a->directory,
		 *name == '/' ? "" : "/", name);
}

/* A script that runs before the services may mount what the package does not name. */
static bool may_appear(const struct keeper *keeper, const char *path)
{
	const struct package *package = keeper->package;

	for (const struct resource *it = package->resources;
	     it < package->resources + package->resources_count; it++)
		if (it->kind == RESOURCE_PRE_SCRIPT ||
		    (it->kind == RESOURCE_SCRIPT && it->script.is_legacy))
			return access(path, F_OK) != 0;
	return program_is_away(keeper, path);
}

/* Find the word as the shell finds a program. False if it is in no directory of PATH. */
static bool program_locate(const struct analysis *a, char path[PATH_MAX])
{
	char name[PATH_MAX];
	bool may_come = false;

	if (strchr(a->word, '/')) {
		path_join(a, a->word, path);
		return true;
	}
	for (char *rest = strdupa(getenv("PATH") ?: ""); rest;) {
		const char *directory = strsep(&rest, ":");

		snprintf(name, sizeof name, "%.2000s/%.255s", *directory ? directory : ".",
			 a->word);
		path_join(a, name, path);
		if (access(path, X_OK) == 0)
			return true;
		may_come |= may_appear(a->keeper, path);
	}
	path[0] = '\0';
	return may_come;
}

static int program_check(const struct analysis *a)
{
	char path[PATH_MAX];

	if (!program_locate(a, path))
		return err_set(a->err, RC_CONFIG, "install it on each node, or write its full path",
			       "%.100s: is in no directory of PATH", a->word);
	return !path[0] || may_appear(a->keeper, path) ? 0 : executable_check(path, a->err);
}

static int script_check(const struct analysis *a)
{
	char path[PATH_MAX];

	/* bash also looks in PATH. */
	if (!strchr(a->word, '/') && program_locate(a, path))
		return 0;
	path_join(a, a->word, path);
	if (may_appear(a->keeper, path) || access(path, F_OK) == 0)
		return 0;
	return err_set(a->err, RC_CONFIG, "install it on each node", "%s: %s", path,
		       strerror(errno));
}

/* NAME=value. Later words may use it, and this process is a child made for the check. */
static bool assignment_take(const struct analysis *a)
{
	const char *equals = strchr(a->word, '=');

	if (!equals || !is_prefix(a->word, strlen(a->word)))
		return false;
	setenv(strndupa(a->word, (size_t)(equals - a->word)), equals + 1, 1);
	return true;
}

/* Advance to the operand that is run. False if there is none, or it cannot be known. */
static bool operand_find(struct analysis *a, const struct runner *runner, bool *is_command)
{
	unsigned skipped = 0;

	while (word_next(a)) {
		const char *option = a->word + 1;

		if (runner->operand == OPERAND_JAR) {
			if (strcmp(a->word, "-jar") == 0)
				return word_next(a);
			if (a->word[0] != '-')
				return false;
		} else if (a->word[0] != '-') {
			if (runner->operand == OPERAND_PROGRAM && assignment_take(a))
				continue;
			if (skipped++ == runner->skipped)
				return true;
		} else if (!matches(option, "-?(*=*)") || matches(option, "-@(ch|split)*")) {
			option += strspn(option, runner->flags);
			if (!a->word[1] ||
			    (*option && !strchr(runner->options_with_value, *option)))
				return false;
			*is_command |= runner->operand == OPERAND_SHELL_SCRIPT &&
				       memchr(a->word, 'c', (size_t)(option - a->word));
			if (*option && !option[1] && !word_next(a))
				return false;
		}
	}
	return false;
}

static const struct runner *runner_find(const char *program)
{
	for (size_t i = 0; i < sizeof runners / sizeof *runners; i++)
		if (matches(basename(program), runners[i].name))
			return &runners[i];
	return nullptr;
}

static int list_check(struct analysis *a);

/* The word at hand names a program. */
static int run_check(struct analysis *a)
{
	for (;;) {
		const struct runner *runner = runner_find(a->word);
		bool is_command = false;

		if (!matches(a->word, builtin) && program_check(a))
			return RC_CONFIG;
		/* Without -u the operand of runuser is a user. */
		if (matches(basename(a->word), "runuser") && !matches(a->at, "+([ \t])-u*"))
			return 0;
		if (!runner || !operand_find(a, runner, &is_command))
			return 0;
		if (is_command) {
			struct analysis inner = *a;

			inner.at = a->word;
			return list_check(&inner);
		}
		if (runner->operand != OPERAND_PROGRAM)
			return script_check(a);
	}
}

/* One simple command. *has_effects is set if it may make programs for later commands. */
static int simple_command_check(struct analysis *a, bool *has_effects)
{
	char path[PATH_MAX];

	do
		if (!word_next(a))
			return 0;
	while (assignment_take(a) || strcmp(a->word, "{") == 0);
	/* The definition of a function. */
	if (a->at[strspn(a->at, " \t")] == '(')
		return 0;
	if (strcmp(a->word, "export") == 0) {
		while (word_next(a))
			assignment_take(a);
		return 0;
	}
	if (strcmp(a->word, "cd") == 0) {
		a->is_over = !word_next(a) || a->word[0] == '-';
		path_join(a, a->word, path);
		memcpy(a->directory, path, sizeof path);
		return 0;
	}
	*has_effects |= !matches(basename(a->word), inert);
	a->is_over = matches(a->word, builtin) && !matches(a->word, inert) && !runner_find(a->word);
	return a->is_over ? 0 : run_check(a);
}

/* Commands are followed through pipes, and through ; and && for as long as they have no effects. */
static int list_check(struct analysis *a)
{
	bool has_effects = false;

	a->is_over = matches(a->at, "*([ \t])[(][(]*"); /* arithmetic */
	for (a->at += strspn(a->at, " \t("); !a->is_over; a->at += strspn(a->at, ";&| \t")) {
		if (simple_command_check(a, &has_effects))
			return RC_CONFIG;
		while (!a->is_over && word_next(a))
			continue;
		if (!matches(a->at, has_effects ? "[|][!|]*" : "@([|][!|]|;|&&)*"))
			break;
	}
	return 0;
}

int command_programs_check(const struct keeper *keeper, const char *command, const char *user,
			   struct err *err)
{
	struct analysis a = {
		.keeper = keeper, .at = command, .user = user, .directory = "/", .err = err
	};

	char *const path = strdupa(getenv("PATH") ?: "");
	const int rc = list_check(&a);

	setenv("PATH", path, 1);
	return rc;
}
