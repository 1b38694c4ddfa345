/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * control_script_wire.c - reads the assignments at the head of a shell script; see control_script_wire.h.
 */
#include "failover/control_script_wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/conf.h"
#include "failover/control_script_parts_wire.h"
#include "failover/package_names_wire.h"

/* ---- reading ---- */

static void put(struct script *s, const char *bytes, size_t count)
{
	s->is_full |= s->used + count > sizeof s->values;
	if (s->is_full)
		return;
	memcpy(s->values + s->used, bytes, count);
	s->used += count;
}

/* Behind a `$`. */
static void variable_expand(struct script *s)
{
	int is_braced = *s->at == '{';
	const char *name = s->at + is_braced;
	size_t length = is_braced ? strcspn(name, "}\n") : strspn(name, NAME_CHARS);
	const char *value = value_of(s, name, length);

	s->at = name + length + (is_braced && name[length] == '}');
	s->is_unknown |= !value;
	if (value)
		put(s, value, strlen(value));
}

/* One word, as a shell would take it. NULL: only a shell knows. */
static const char *word_read(struct script *s)
{
	const char *word = s->values + s->used;
	char quote = 0;

	s->is_unknown = 0;
	while (*s->at && (quote || !strchr(" \t\r\n;", *s->at))) {
		char c = *s->at++;

		if (quote ? c == quote : c == '"' || c == '\'') {
			quote = (char)(quote ? 0 : c);
		} else if (quote == '\'') {
			put(s, &c, 1);
		} else if (c == '\\' && *s->at && (!quote || strchr("$`\"\\\n", *s->at))) {
			put(s, s->at, *s->at != '\n');
			s->at++;
		} else if (c == '$') {
			variable_expand(s);
		} else {
			s->is_unknown |= c == '`' || (!quote && strchr("()&|<>", c));
			put(s, &c, 1);
		}
	}
	put(s, "", 1);
	s->is_quote_open = quote != 0;
	return s->is_unknown || s->is_full || quote ? NULL : word;
}

static void variable_add(struct script *s, const struct variable *it)
{
	s->is_full |= s->count == VARIABLES_MAX;
	if (!s->is_full)
		s->variables[s->count++] = *it;
}

/* Behind `set`. With -A or +A, ksh fills a whole array. That is refused like NAME=(...). */
static void set_read(struct script *s, const char *at)
{
	struct variable it = { .at = at };

	at += strspn(at, " \t");
	if (strncmp(at, "-A", 2) != 0 && strncmp(at, "+A", 2) != 0)
		return;
	at += 2 + strspn(at + 2, " \t");
	snprintf(it.name, sizeof it.name, "%.*s[@]", (int)strspn(at, NAME_CHARS), at);
	variable_add(s, &it);
}

/* `IP[0] = x`, `IP [0]=x` and `IP[ 0 ]=x` look like assignments, but a shell sees a command. */
static void spaced_assignment_read(struct script *s)
{
	const size_t length = strspn(s->at, NAME_CHARS);
	const char *rest = s->at + length;
	struct variable it = { .at = s->at,
			       .mistake = "a blank before = or in the index makes it a command" };

	if (!is_array(s->at, length) || rest[strspn(rest, " \t[]0123456789")] != '=')
		return;
	snprintf(it.name, sizeof it.name, "%.*s[%lu]", (int)length, s->at,
		 strtoul(rest + strspn(rest, " \t["), nullptr, 10));
	variable_add(s, &it);
}

/* In `NAME=value word` the shell runs `word`, and sets NAME for that command only. */
static void command_prefix_mark(struct script *s, size_t first, bool is_declaration)
{
	for (struct variable *it = s->variables + first; it < s->variables + s->count; it++) {
		/* `export A=1 B` does set A. */
		if (is_declaration && !strchr(it->name, '['))
			continue;
		it->mistake = "a blank outside quotes makes the rest of the line a command";
		it->value = nullptr;
	}
}

/* Returns 0 if none stands here. */
static int assignment_read(struct script *s, int is_sure)
{
	struct variable it = { .at = s->at };
	size_t length = strspn(s->at, NAME_CHARS);

	if (length && s->at[length] == '[')
		length += strcspn(s->at + length, "= \t\n");
	if (!length || s->at[length] != '=')
		return 0;
	/* NAME[0]+=value depends on the value before it. */
	const bool appends = s->at[length - 1] == '+';

	snprintf(it.name, sizeof it.name, "%.*s%s", (int)length - appends, s->at,
		 s->at[length + 1] == '('  ? "[@]"
		 : is_array(s->at, length) ? "[0]"
					   : "");
	s->at += length + 1;
	it.value = word_read(s);
	if (s->is_quote_open)
		it.mistake = "a quote is never closed";
	if (!is_sure || appends)
		it.value = NULL;
	variable_add(s, &it);
	return 1;
}

/* Up to the next `;` or newline. Returns 0 at a function. */
static int command_read(struct script *s)
{
	size_t first_assigned = s->count;
	bool is_declaration = false;
	int is_first = 1;

	for (; *s->at && !strchr(";\n#", *s->at); s->at += strspn(s->at, " \t\r")) {
		size_t length = strspn(s->at, NAME_CHARS), used = s->used;
		const char *word = s->at;

		if (assignment_read(s, is_first && !s->depth))
			continue;
		if (is_first && (is_among("function", word, length) ||
				 strncmp(word + length + strspn(word + length, " "), "()", 2) == 0))
			return 0;
		if (is_first && !strchr("&|<>)}", *word))
			command_prefix_mark(s, first_assigned, is_declaration);
		if (is_first)
			spaced_assignment_read(s);
		first_assigned = s->count;
		if (is_among("set", word, length))
			set_read(s, word + length);
		s->depth += is_first && is_among("if case for while until", word, length);
		s->depth -= is_first && s->depth && is_among("fi esac done", word, length);
		s->depth += *word == '{';
		s->depth -= *word == '}' && s->depth;
		is_declaration |= is_among("export declare typeset readonly", word, length);
		is_first &= is_among("export declare typeset readonly then else do", word, length);
		s->has_commands |= !is_first;
		word_read(s);
		s->used = used;
	}
	if (*s->at == '#')
		s->at += strcspn(s->at, "\n");
	return 1;
}

/* NAME[NUMBER]= or NAME[NUMBER]+=. The items that the template's own code sets have no number. */
static void late_item_read(struct script *s, const char *at)
{
	const size_t length = strspn(at, NAME_CHARS);
	const size_t digits = at[length] == '[' ? strspn(at + length + 1, "0123456789") : 0;
	const char *end = at + length + 1 + digits;
	struct variable it = { .at = at };

	if (!digits || !is_array(at, length) ||
	    (strncmp(end, "]=", 2) != 0 && strncmp(end, "]+=", 3) != 0))
		return;
	snprintf(it.name, sizeof it.name, "%.*s", (int)(end + 1 - at), at);
	variable_add(s, &it);
}

/* An item behind the first function must not go unnoticed. A quote ends with its line, or an apostrophe in a
 * here-document would hide the rest. */
static void late_items_read(struct script *s)
{
	char quote = 0, before = '\n';

	for (const char *c = s->at; *c; before = *c++) {
		if (*c == '\n' || *c == quote)
			quote = 0;
		else if (*c == '\\' && c[1] && quote != '\'')
			c++;
		else if (!quote && (*c == '"' || *c == '\''))
			quote = *c;
		else if (quote || !strchr(" \t\n;&|()", before))
			continue;
		else if (*c == '#')
			c += strcspn(c, "\n") - 1;
		else
			late_item_read(s, c);
	}
}

static void script_read(struct script *s)
{
	s->variables[s->count++] = (struct variable){ .name = "SGCONF",
						      .value = PACKAGE_SGCONF,
						      .at = s->at };
	do
		s->at += strspn(s->at, " \t\r\n;");
	while (*s->at && command_read(s));
	s->has_commands |= *s->at != '\0';
	late_items_read(s);
}

/* ---- writing ---- */

static void line_add(struct script *s, const struct package_line *line)
{
	if (s->written < PACKAGE_TEXT_MAX)
		s->written += package_line_write(line, s->text + s->written,
						 PACKAGE_TEXT_MAX - s->written);
}

static void add(struct script *s, const char *name, const char *value)
{
	const struct package_row row = { .name = name };

	if (value)
		line_add(s, &(struct package_line){ &row, "", value });
}

/* The vendor's code uses these without quotes, so blanks around them do no harm there. */
static void trimmed_add(struct script *s, const char *name, const char *value)
{
	char trimmed[PACKAGE_TEXT_MAX];

	if (!value)
		return;
	snprintf(trimmed, sizeof trimmed, "%s", value + strspn(value, " "));
	for (size_t end = strlen(trimmed); end && trimmed[end - 1] == ' '; end--)
		trimmed[end - 1] = '\0';
	add(s, name, trimmed);
}

/* Returns whether the script turns the restarts of the service off, by an empty value. */
static bool service_add(struct script *s, unsigned i)
{
	char name[NAME_BYTES];
	const char *restart = value_of(
		s, name, (size_t)snprintf(name, sizeof name, "SERVICE_RESTART[%u]", i));

	add(s, "service_cmd", item(s, "SERVICE_CMD", i));
	if (!restart || is_blank(restart))
		return restart != nullptr;
	trimmed_add(s, "service_restart", restart[1] == 'R' ? "unlimited" : restart + 2);
	return false;
}

static int is_service(const struct package_line *line, const char *name)
{
	return name && line->row->part == RESOURCE_SERVICE && line->row->begins &&
	       strcmp(line->value, name) == 0;
}

/* The script gives the order of its services. The package's file adds its lines to each. */
static void services_add(struct script *s, const struct package *package)
{
	for (unsigned i = 0; i < INDEX_MAX; i++) {
		const char *name = item(s, "SERVICE_NAME", i);
		struct package_line line;
		int is_within = 0;
		bool never_restarts;

		if (!name)
			continue;
		add(s, "service_name", name);
		never_restarts = service_add(s, i);
		for (size_t at = 0; package_line_next(package, &at, &line);) {
			if (line.row->part == RESOURCE_SERVICE && line.row->begins)
				is_within = is_service(&line, name);
			else if (line.row->part == RESOURCE_SERVICE && is_within)
				line_add(s, &line);
			if (is_within && strcmp(line.row->name, "service_restart") == 0)
				never_restarts = false;
		}
		if (never_restarts)
			add(s, "service_restart", "none");
	}
}

/* All lines of the file but those that services_add() takes. */
static void package_add(struct script *s, const struct package *package, const char *path)
{
	struct package_line line;
	int is_taken = 0;

	for (size_t at = 0; package_line_next(package, &at, &line);) {
		int is_own = strcmp(line.value, path) == 0;

		if (line.row->part == RESOURCE_SERVICE && line.row->begins) {
			is_taken = 0;
			for (unsigned i = 0; i < INDEX_MAX; i++)
				is_taken |= is_service(&line, item(s, "SERVICE_NAME", i));
		}
		if (line.row->form == FORM_RUN_SCRIPT && is_own)
			add(s, "customer_script", s->has_commands ? path : NULL);
		else if (line.row->part == RESOURCE_SERVICE
				 ? !is_taken
				 : line.row->form != FORM_HALT_SCRIPT || !is_own)
			line_add(s, &line);
	}
}

static void resources_add(struct script *s)
{
	static const char *const groups[][7][2] = {
		{ { "VG", "vg" } },
		{ { "LV", "fs_name" },
		  { "FS", "fs_directory" },
		  { "FS_TYPE", "fs_type" },
		  { "FS_MOUNT_OPT", "fs_mount_opt" },
		  { "FS_UMOUNT_OPT", "fs_umount_opt" },
		  { "FS_FSCK_OPT", "fs_fsck_opt" } },
		{ { "SUBNET", "ip_subnet" }, { "IP", "ip_address" } },
	};
	static const char *const needed[] = { "VG", "FS", "IP" }; /* an LV without FS is used raw */
	static const char mounts[] = "FS_MOUNT_RETRY_COUNT", umounts[] = "FS_UMOUNT_COUNT";

	add(s, "fs_mount_retry_count", value_of(s, mounts, strlen(mounts)));
	add(s, "fs_umount_retry_count", value_of(s, umounts, strlen(umounts)));
	for (size_t g = 0; g < sizeof groups / sizeof *groups; g++)
		for (unsigned i = 0; i < INDEX_MAX; i++)
			for (size_t k = 0; groups[g][k][0] && item(s, needed[g], i); k++)
				trimmed_add(s, groups[g][k][1], item(s, groups[g][k][0], i));
}

int control_script_is_template(const char *script)
{
	struct script s = { .at = script };

	script_read(&s);
	return script_is_template(&s, script);
}

int control_script_merge(const struct package *package, const char *path, const char *script,
			 char text[PACKAGE_TEXT_MAX], struct err *err)
{
	struct script s = { .at = script, .text = text };

	text[0] = '\0';
	script_read(&s);
	if (!script_is_template(&s, script))
		return script_whole_check(&s, path, script, err);
	if (s.is_full)
		return err_set(err, RC_CONFIG, "divide the package",
			       "%s: has too many settings: at most %d assignments and %zu bytes",
			       path, VARIABLES_MAX - 1, sizeof s.values);
	if (script_template_check(&s, path, script, err))
		return RC_CONFIG;
	package_add(&s, package, path);
	resources_add(&s);
	services_add(&s, package);
	if (s.written >= PACKAGE_TEXT_MAX)
		return err_set(err, RC_CONFIG, "divide the package",
			       "%s: has too many settings: a package may have %d bytes", path,
			       PACKAGE_TEXT_MAX);
	return 1;
}

/* ---- variables without effect ---- */

static const char *ignored_why(const char *name)
{
	for (const struct package_row *row = package_rows; row->name; row++)
		if (strcmp(row->name, name) == 0)
			return row->help;
	return name;
}

unsigned control_script_ignored(const char *script,
				struct cluster_ignored ignored[CONTROL_SCRIPT_IGNORED_MAX])
{
	static const char no_raid[] = "start an array with an external_pre_script or an agent";
	/* Each with the name that it has in a package file, or else with the reason. */
	static const char *const names[][2] = {
		{ "VGCHANGE", "vgchange_cmd" },
		{ "CVM_ACTIVATION_CMD", "cvm_activation_cmd" },
		{ "VXVOL", "vxvol_cmd" },
		{ "VXVM_DG_RETRY", "vxvm_dg_retry" },
		{ "DEACTIVATION_RETRY_COUNT", "deactivation_retry_count" },
		{ "KILL_PROCESSES_ACCESSING_RAW_DEVICES", "kill_processes_accessing_raw_devices" },
		{ "CONCURRENT_VGCHANGE_OPERATIONS", "concurrent_vgchange_operations" },
		{ "CONCURRENT_FSCK_OPERATIONS", "concurrent_fsck_operations" },
		{ "CONCURRENT_MOUNT_AND_UMOUNT_OPERATIONS",
		  "concurrent_mount_and_umount_operations" },
		{ "ENABLE_THREADED_VGCHANGE", "enable_threaded_vgchange" },
		{ "RAIDTAB", no_raid },
		{ "RAIDSTART", no_raid },
		{ "RAIDSTOP", no_raid },
		{ "GFS", "FS_TYPE alone says what a file system is" },
		{ "DATA_REP", "switch replicated storage in an external_pre_script" },
	};
	struct script s = { .at = script };
	unsigned count = 0;

	static_assert(sizeof names / sizeof *names + SCRIPT_OWNERSHIPS <=
		      CONTROL_SCRIPT_IGNORED_MAX);
	script_read(&s);
	for (size_t n = 0; n < sizeof names / sizeof *names; n++) {
		size_t i = s.count;

		while (i && strcmp(s.variables[i - 1].name, names[n][0]) != 0)
			i--;
		if (i && (!s.variables[i - 1].value || s.variables[i - 1].value[0]))
			ignored[count++] = (struct cluster_ignored){
				names[n][0], ignored_why(names[n][1]),
				line_of(&s.variables[i - 1], script)
			};
	}
	return count + script_orphans_list(&s, script, ignored + count);
}

/* ---- comparing ---- */

/* Without blanks around it, "/dev/" before it and slashes behind it. Returns the length of what is left. */
static size_t name_bare(const char **name)
{
	size_t length;

	*name += strspn(*name, " \t");
	*name += strncmp(*name, "/dev/", 5) == 0 ? 5 : 0;
	length = strlen(*name);
	while (length && strchr(" \t/", (*name)[length - 1]))
		length--;
	return length;
}

static int is_resource(const struct package *package, const struct variable *it)
{
	static const char *const arrays[RESOURCE_KINDS] = {
		[RESOURCE_VOLUMES] = "VG",
		[RESOURCE_FILE_SYSTEM] = "LV FS",
		[RESOURCE_ADDRESS] = "IP",
		[RESOURCE_SERVICE] = "SERVICE_NAME",
	};
	const char *value = it->value;
	const size_t length = name_bare(&value);

	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource *resource = &package->resources[r];
		const char *name;

		if (!is_item(it, arrays[resource->kind] ?: ""))
			continue;
		name = is_item(it, "FS") ? resource->fs.directory : resource->name;
		if (name_bare(&name) == length && strncmp(name, value, length) == 0)
			return 1;
	}
	return 0;
}

static enum script_flaw item_compare(const struct script *s, const struct variable *it,
				     const struct package *package)
{
	if (!is_item(it, leading) && !is_item(it, "FS") && !is_item(it, foreign))
		return SCRIPT_FITS;
	/* The last assignment counts. */
	if (value_of(s, it->name, strlen(it->name)) != it->value)
		return SCRIPT_FITS;
	if (!it->value)
		return SCRIPT_DIFFERS;
	if (is_blank(it->value) || is_resource(package, it) ||
	    (is_item(it, "LV") && !item(s, "FS", (unsigned)strtoul(it->name + 3, NULL, 10))))
		return SCRIPT_FITS;
	return is_item(it, "IP SERVICE_NAME") ? SCRIPT_DIFFERS : SCRIPT_NO_START;
}

enum script_flaw control_script_compare(const struct package *package, const char *path,
					const char *script, struct err *err)
{
	struct script s = { .at = script };
	enum script_flaw worst = SCRIPT_FITS;

	script_read(&s);
	for (const struct variable *it = s.variables; it < s.variables + s.count; it++) {
		const enum script_flaw flaw = item_compare(&s, it, package);

		if (flaw <= worst)
			continue;
		worst = flaw;
		if (it->mistake)
			script_mistake_refuse(it, path, script, err);
		else if (it->value)
			err_set(err, RC_CONFIG,
				"undo the edit, or cmapplyconf -P with the package's original file",
				"%s:%u: %s=%s is no resource of the package", path,
				line_of(it, script), it->name, it->value);
		else
			err_set(err, RC_CONFIG,
				"write it out, then cmapplyconf -P with the package's original "
				"file",
				"%s:%u: %s is known only at the start, which it may fail", path,
				line_of(it, script), it->name);
	}
	return worst;
}
