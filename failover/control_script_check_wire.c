/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * control_script_check_wire.c - refuses a control script of which a resource would be misread or
 * lost; see control_script_parts_wire.h.
 */
#include <ctype.h>
#include <stdlib.h>

#include "base/conf.h"
#include "base/nearest.h"
#include "failover/control_script_parts_wire.h"

int script_mistake_refuse(const struct variable *it, const char *path, const char *script,
			  struct err *err)
{
	return err_set(err, RC_CONFIG, "write NAME=\"value\", with no blank outside the quotes",
		       "%s:%u: %s: %s", path, line_of(it, script), it->name, it->mistake);
}

static int item_check(const struct variable *it, const char *path, const char *script,
		      struct err *err)
{
	const char *index = it->name + strcspn(it->name, "["), *value = it->value;
	const unsigned line = line_of(it, script);
	char plain[NAME_BYTES];

	if (it->mistake &&
	    is_among("FS_MOUNT_RETRY_COUNT FS_UMOUNT_COUNT", it->name, strlen(it->name)))
		return script_mistake_refuse(it, path, script, err);
	if (!is_item(it, leading) && !is_item(it, following) && !is_item(it, foreign))
		return 0;
	snprintf(plain, sizeof plain, "[%lu]", strtoul(index + 1, NULL, 10) % INDEX_MAX);
	if (is_item(it, foreign))
		return err_set(err, RC_CONFIG, "start it with an external_pre_script or an agent",
			       "%s:%u: %s: Holdfast does not have this", path, line, it->name);
	if (it->mistake)
		return script_mistake_refuse(it, path, script, err);
	if (strtoul(index + 1, NULL, 10) >= INDEX_MAX)
		return err_set(err, RC_CONFIG, "number the items from 0",
			       "%s:%u: %s: the highest index is %d", path, line, it->name,
			       INDEX_MAX - 1);
	if (!value || strcmp(plain, index) != 0 || conf_quote(value, NULL, 0) < 0)
		return err_set(err, RC_CONFIG,
			       "write index and value out, before the first function and outside "
			       "any if or loop",
			       "%s:%u: %s: cannot be known without running the script", path, line,
			       it->name);
	if (is_item(it, "SERVICE_RESTART") && !is_blank(value) && strncmp(value, "-r", 2) != 0 &&
	    (strncmp(value, "-R", 2) != 0 || !is_blank(value + 2)))
		return err_set(err, RC_CONFIG, "write \"-r COUNT\" or \"-R\"",
			       "%s:%u: %s: not a number of restarts", path, line, it->name);
	return 0;
}

/* ---- what would be lost ---- */

/* Does the script source a file of its own, whose code may use any variable or function? */
static bool sources_own_file(const char *script)
{
	struct lines lines = { .data = script, .size = strlen(script) };

	for (struct line line; lines_next(&lines, &line);) {
		const size_t size = line_comment_offset(&line, LINES_SHELL);

		if (memmem(line.data, size, "cmcluster.conf", strlen("cmcluster.conf")) ||
		    memmem(line.data, size, "SGCONFFILE", strlen("SGCONFFILE")))
			continue;
		for (const char *c = line.data; c < line.data + size; c++)
			if ((c == line.data || strchr(" \t;&|", c[-1])) &&
			    ((c[0] == '.' && isblank((unsigned char)c[1])) ||
			     strncmp(c, "source ", strlen("source ")) == 0))
				return true;
	}
	return false;
}

/* How often a name occurs as a whole word, other than on the left of an assignment. */
static unsigned mentions_count(const char *script, const char *name, size_t length)
{
	struct lines lines = { .data = script, .size = strlen(script) };
	unsigned count = 0;

	for (struct line line; lines_next(&lines, &line);) {
		const char *end = line.data + line_comment_offset(&line, LINES_SHELL);

		for (const char *c = line.data; c < end;) {
			const size_t word = strspn(c, NAME_CHARS);
			const bool is_expanded = c > line.data && strchr("${#!", c[-1]);

			count += word == length && strncmp(c, name, length) == 0 &&
				 (is_expanded || c[word + strspn(c + word, "[]0123456789")] != '=');
			c += word ? word : 1;
		}
	}
	return count;
}

static bool is_unused(const struct variable *it, const char *script)
{
	return mentions_count(script, it->name, strcspn(it->name, "[")) == 0;
}

/* The array of the template that the name of an item resembles; "" if there is none. */
static void similar_array_find(const struct variable *it, char similar[NAME_BYTES])
{
	static const char *const lists[] = { leading, following };
	char name[NAME_BYTES];

	snprintf(name, sizeof name, "%.*s", (int)strcspn(it->name, "["), it->name);
	for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
		for (const char *word = lists[i]; *word; word += *word == ' ') {
			const size_t length = strcspn(word, " ");

			snprintf(similar, NAME_BYTES, "%.*s", (int)length, word);
			/* The distance ignores letter case. Short names all resemble each other. */
			if (nearest_distance(name, similar) <= (length > 2 ? 2U : 0U))
				return;
			word += length;
		}
	similar[0] = '\0';
}

static int spelling_check(const struct variable *it, const char *path, const char *script,
			  struct err *err)
{
	char similar[NAME_BYTES], remedy[2 * NAME_BYTES];

	if (!strchr(it->name, '[') || is_array(it->name, strcspn(it->name, "[")))
		return 0;
	similar_array_find(it, similar);
	if (!similar[0] || !is_unused(it, script))
		return 0;
	snprintf(remedy, sizeof remedy, "did you mean %s? To a shell, letter case matters",
		 similar);
	return err_set(err, RC_CONFIG, remedy, "%s:%u: %s: nothing uses this array", path,
		       line_of(it, script), it->name);
}

/* An item of `array` needs the item of `owner` with the same index. Without it, a `remark` is
 * noted; nullptr: a resource would be lost, so the script is refused. */
static const struct ownership {
	const char *array, *owner, *remark;
} ownerships[] = {
	{ "FS", "LV", nullptr },
	{ "SERVICE_CMD", "SERVICE_NAME", nullptr },
	{ "SUBNET", "IP", "there is no IP with its index" },
	{ "SERVICE_RESTART", "SERVICE_NAME", "there is no SERVICE_NAME with its index" },
	{ "FS_TYPE", "FS", "there is no FS with its index" },
	{ "FS_MOUNT_OPT", "FS", "there is no FS with its index" },
	{ "FS_UMOUNT_OPT", "FS", "there is no FS with its index" },
	{ "FS_FSCK_OPT", "FS", "there is no FS with its index" },
};

static_assert(sizeof ownerships / sizeof *ownerships == SCRIPT_OWNERSHIPS);

/* The first item that lacks its owner, or nullptr. */
static const struct variable *orphan_find(const struct script *s, const struct ownership *rule)
{
	for (const struct variable *it = s->variables; it < s->variables + s->count; it++)
		if (is_item(it, rule->array) && it->value && !is_blank(it->value) &&
		    value_of(s, it->name, strlen(it->name)) == it->value &&
		    !item(s, rule->owner,
			  (unsigned)strtoul(strchr(it->name, '[') + 1, nullptr, 10)))
			return it;
	return nullptr;
}

/* A copied line whose index was not changed would silently replace a resource. */
static int repetition_check(const struct script *s, const struct variable *it, const char *path,
			    const char *script, struct err *err)
{
	if (!is_item(it, leading) && !is_item(it, "FS"))
		return 0;
	for (const struct variable *earlier = s->variables; earlier < it; earlier++)
		if (strcmp(earlier->name, it->name) == 0 && !is_blank(earlier->value) &&
		    strcmp(earlier->value, it->value) != 0)
			return err_set(err, RC_CONFIG, "give each its own index, or remove one",
				       "%s:%u: %s: replaces the value of line %u", path,
				       line_of(it, script), it->name, line_of(earlier, script));
	return 0;
}

int script_template_check(const struct script *s, const char *path, const char *script,
			  struct err *err)
{
	for (const struct variable *it = s->variables; it < s->variables + s->count; it++)
		if (item_check(it, path, script, err) || spelling_check(it, path, script, err) ||
		    repetition_check(s, it, path, script, err))
			return RC_CONFIG;
	for (const struct ownership *rule = ownerships; rule < ownerships + SCRIPT_OWNERSHIPS;
	     rule++) {
		const struct variable *it = rule->remark ? nullptr : orphan_find(s, rule);

		if (it)
			return err_set(err, RC_CONFIG, "add it, or correct the index",
				       "%s:%u: %s: there is no %s%s", path, line_of(it, script),
				       it->name, rule->owner, strchr(it->name, '['));
	}
	return 0;
}

int script_whole_check(const struct script *s, const char *path, const char *script,
		       struct err *err)
{
	const bool is_self_contained = !sources_own_file(script);

	for (const struct variable *it = s->variables; it < s->variables + s->count; it++) {
		/* Without an index it may be any variable, or the environment of a command. */
		if (it->at[strspn(it->at, NAME_CHARS " \t")] != '[')
			continue;
		if (it->mistake && (is_item(it, leading) || is_item(it, following)))
			return script_mistake_refuse(it, path, script, err);
		if (is_self_contained && is_item(it, leading) && is_unused(it, script))
			return err_set(
				err, RC_CONFIG,
				"if the file is cut short, restore it; else add the function "
				"customer_defined_run_cmds, and Holdfast starts the arrays",
				"%s:%u: %s: nothing uses this array", path, line_of(it, script),
				it->name);
		if (is_self_contained && spelling_check(it, path, script, err))
			return RC_CONFIG;
	}
	if (s->has_commands)
		return 0;
	return err_set(err, RC_CONFIG, "restore its content, or write NO_SCRIPT for its path",
		       "%s: is empty: it has no command and names no resource", path);
}

int script_is_template(const struct script *s, const char *script)
{
	static const char run[] = "customer_defined_run_cmds";
	const bool has_functions = strstr(s->at, "customer_defined_") != nullptr;
	int has_arrays = 0;

	for (size_t i = 0; i < s->count; i++)
		has_arrays |= is_item(&s->variables[i], leading);
	if (has_arrays || strstr(script, CONTROL_SCRIPT_END))
		return !s->has_commands || has_functions;
	/* If it were run whole, nothing would call the function. */
	return has_functions && mentions_count(script, run, strlen(run)) == 1 &&
	       !sources_own_file(script);
}

unsigned script_orphans_list(const struct script *s, const char *script,
			     struct cluster_ignored ignored[SCRIPT_OWNERSHIPS])
{
	unsigned count = 0;

	for (const struct ownership *rule = ownerships; rule < ownerships + SCRIPT_OWNERSHIPS;
	     rule++) {
		const struct variable *it = rule->remark ? orphan_find(s, rule) : nullptr;

		if (it)
			ignored[count++] = (struct cluster_ignored){ rule->array, rule->remark,
								     line_of(it, script) };
	}
	return count;
}
