/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_wire.c - reads the file of a package; see package_wire.h. A value may be a secret, so no message repeats one.
 */
#include <assert.h>
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/conf.h"
#include "base/nearest.h"
#include "failover/known_agents_wire.h"
#include "failover/mount_options_wire.h"
#include "failover/package_names_wire.h"

#define DIGITS "0123456789"
#define ALNUM "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS

struct parse {
	struct package *package;
	const char *path;
	struct err *err;
	struct conf_reader reader;
	const struct package_row *row; /* of this line */
	void *open[PARTS];	       /* the newest of each part */
	unsigned opened_at[PARTS], seen_at[PACKAGE_ROWS_MAX];
	const char *subnet, *halt_script;
	size_t text_bytes, settings_count;
};

__attribute__((format(printf, 4, 5))) static int fail_at(struct parse *p, unsigned line,
							 const char *remedy, const char *fmt, ...)
{
	char what[256];
	va_list args;

	va_start(args, fmt);
	vsnprintf(what, sizeof what, fmt, args);
	va_end(args);
	return err_set(p->err, RC_CONFIG, remedy, "%s:%u: %s", p->path, line, what);
}

static int fail(struct parse *p, const char *what, const char *remedy)
{
	return fail_at(p, p->reader.line, remedy, "%s: %s", p->row->name, what);
}

static int too_many(struct parse *p, unsigned limit, const char *things)
{
	return fail_at(p, p->reader.line, "divide it into packages that depend on each other",
		       "%s: too many for one package, which may have %u %s", p->row->name, limit,
		       things);
}

/* ---- values ---- */

/* What a word stands for among those of a row; -1: it is none of them. */
static int64_t word_value(const char *words, const char *word)
{
	for (int64_t i = 0; words && *words; i++) {
		size_t length = strcspn(words, "=|");

		if (strlen(word) == length && strncasecmp(words, word, length) == 0)
			return words[length] == '=' ? strtoll(words + length + 1, NULL, 10) : i;
		words += strcspn(words, "|");
		words += *words == '|';
	}
	return -1;
}

/* A number with at most so many decimals, in units of the last; -1: it is none. */
static int64_t decimal_value(const char *text, size_t places)
{
	size_t digits = strspn(text, DIGITS);
	size_t decimals = text[digits] == '.' ? strspn(text + digits + 1, DIGITS) : 0;
	int64_t number;

	if (!digits || digits > 10 || decimals > places ||
	    text[digits + (decimals ? decimals + 1 : 0)])
		return -1;
	number = strtoll(text, NULL, 10);
	for (size_t i = 0; i < places; i++)
		number = number * 10 + (i < decimals ? text[digits + 1 + i] - '0' : 0);
	return number;
}

static int64_t number_value(const struct package_row *row, const char *text)
{
	int64_t number = word_value(row->words, text);

	if (number >= 0 || !row->most)
		return number;
	number = decimal_value(text, row->form == FORM_DECIMAL ? 3 : 0);
	return number >= row->least && number <= row->most ? number : -1;
}

static void *field(struct parse *p, const struct package_row *row)
{
	return (char *)p->open[row->part] + row->at;
}

static int set_number(struct parse *p, const char *value)
{
	int64_t number = number_value(p->row, value);
	char remedy[160] = "write ";

	if (number < 0) {
		package_row_values(p->row, remedy + 6, sizeof remedy - 6);
		/* The help has the unit. */
		if (p->row->form == FORM_DECIMAL)
			snprintf(remedy + strlen(remedy), sizeof remedy - strlen(remedy), " (%s)",
				 p->row->help);
		return fail(p, "not a value that it may have", remedy);
	}
	*(uint32_t *)field(p, p->row) = (uint32_t)number;
	return 0;
}

static int is_subnet(const char *text)
{
	size_t length = strcspn(text, "/"), bytes;
	uint8_t ip[CLUSTER_IP_BYTES];
	char address[64];

	snprintf(address, sizeof address, "%.*s", (int)length, text);
	bytes = cluster_conf_ip(address, ip);
	return bytes &&
	       (!text[length] || (uint64_t)decimal_value(text + length + 1, 0) <= bytes * 8);
}

static int is_agent(const char *text)
{
	unsigned colons = 0;

	if (strncmp(text, "ocf:/", 5) == 0)
		return !strchr(text + 5, ':');
	for (const char *c = strchr(text, ':'); c; c = strchr(c + 1, ':'), colons++)
		if (!isalnum((unsigned char)c[1]))
			return 0;
	if (text[strspn(text, ALNUM ":._-")])
		return 0;
	if (strncmp(text, "ocf:", 4) == 0)
		return colons == 2;
	return colons == 1 &&
	       (strncmp(text, "lsb:", 4) == 0 || strncmp(text, "heartbeat:", 10) == 0);
}

/* Pacemaker's shells take the first two forms. */
static int agent_refuse(struct parse *p, const char *value)
{
	char remedy[160] = "write ocf:PROVIDER:NAME, lsb:NAME or heartbeat:NAME";

	if (strncmp(value, "systemd:", 8) == 0)
		snprintf(remedy, sizeof remedy, "write systemd_unit %.50s, or say --unit %.50s",
			 value + 8, value + 8);
	else if (*value && !value[strspn(value, ALNUM "._-")])
		snprintf(remedy, sizeof remedy, "did you mean ocf:heartbeat:%.50s, or lsb:%.50s?",
			 value, value);
	return fail(p, "not an agent", remedy);
}

static int text_check(struct parse *p, enum package_form form, const char *value)
{
	uint8_t ip[CLUSTER_IP_BYTES];

	if (form == FORM_NAME && !cluster_conf_is_name(value))
		return fail(
			p, "not a name",
			"use up to 39 letters, digits and . _ -, and begin with a letter or digit");
	if (form == FORM_WORD && (!value[0] || value[0] == '-' || strpbrk(value, " \t")))
		return fail(p, "not a name", "write one word that does not begin with -");
	if (form == FORM_PATH && value[0] != '/')
		return fail(p, "not an absolute path", "begin it with /");
	if (form == FORM_COMMAND && isblank((unsigned char)value[0]))
		return fail(p, "begins with a blank", "begin it with the program");
	if (form == FORM_ADDRESS && !cluster_conf_ip(value, ip))
		return fail(p, "not an address",
			    "write it in numbers; a prefix length belongs to ip_subnet");
	if (form == FORM_IP_SUBNET && !is_subnet(value))
		return fail(p, "not a subnet", "write it as 192.0.2.0 or 192.0.2.0/24");
	if (form == FORM_AGENT && !is_agent(value))
		return agent_refuse(p, value);
	return 0;
}

static int set_criterion(struct parse *p, const char *value)
{
	static const char *const signs[] = { "", "==", "!=", "<", "<=", ">", ">=" };
	struct package_criterion *criterion = p->open[PART_CRITERION];
	size_t length = strspn(value, "=!<>");
	int64_t limit = decimal_value(value + length + strspn(value + length, " "), 0);

	for (unsigned i = IS_EQUAL; i <= IS_AT_LEAST; i++)
		if (strlen(signs[i]) == length && strncmp(signs[i], value, length) == 0)
			criterion->test = i;
	if (criterion->test == IS_UP || limit < 0 || limit > INT32_MAX)
		return fail(p, "not a comparison",
			    "write one of == != < <= > >=, then a whole number");
	criterion->limit = (int32_t)limit;
	return 0;
}

static int add_node(struct parse *p, const char *name, const char *score)
{
	static const struct package_row scores = { .words = "infinity=1000000",
						   .most = PACKAGE_INFINITY };
	struct package *package = p->package;
	int64_t size = *score ? number_value(&scores, score + (*score == '-' || *score == '+')) : 0;

	if (size < 0)
		return fail(p, "not a score",
			    "write one node on each line; a score is from -infinity to infinity");
	for (unsigned i = 0; i < package->nodes_count; i++)
		if (strcmp(package->nodes[i].name, name) == 0)
			return fail(p, "this node is in the list already", "remove this line");
	if (package->nodes_count > CLUSTER_NODES_MAX)
		return fail_at(p, p->reader.line, "remove this line",
			       "%s: more nodes than the %d that a cluster may have", p->row->name,
			       CLUSTER_NODES_MAX);
	package->nodes[package->nodes_count++] = (struct package_node){
		name, (int32_t)(*score == '-' ? -size : size)
	};
	return strcmp(name, "*") ? text_check(p, FORM_NAME, name) : 0;
}

static int add_setting(struct parse *p, const char *name, const char *value)
{
	struct resource *resource = p->open[p->row->part];
	struct package_setting *setting = p->package->settings + p->settings_count;

	if (p->settings_count == PACKAGE_SETTINGS_MAX)
		return too_many(p, PACKAGE_SETTINGS_MAX, "parameters and routes");
	if (!resource->settings)
		resource->settings = setting;
	if (resource->settings + resource->settings_count != setting)
		return fail(p, "stands apart from the others of its resource",
			    "move it up to them");
	*setting = (struct package_setting){ name, value };
	resource->settings_count++;
	p->settings_count++;
	return 0;
}

/* The checks would go by its first value, and the agent by its last. */
static int add_parameter(struct parse *p, const char *name, const char *value)
{
	const struct resource *resource = p->open[p->row->part];

	if (name[strspn(name, ALNUM "_-.")])
		return fail(p, "not a name", "write the name, a blank, then the value");
	for (unsigned i = 0; i < resource->settings_count; i++)
		if (strcmp(resource->settings[i].name, name) == 0)
			return fail(p, "its agent has that parameter already",
				    "remove one of them");
	return add_setting(p, name, value);
}

static int add_route(struct parse *p, const char *to, const char *gateway)
{
	if ((strcmp(to, "default") != 0 && text_check(p, FORM_IP_SUBNET, to)) ||
	    (*gateway && text_check(p, FORM_ADDRESS, gateway)))
		return RC_CONFIG;
	return add_setting(p, to, *gateway ? gateway : NULL);
}

static int add_variable(struct parse *p, const char *name, const char *value)
{
	struct package *package = p->package;

	if (package->environment_count == 2 * PACKAGE_LIST_MAX)
		return too_many(p, 2 * PACKAGE_LIST_MAX, "variables");
	for (unsigned i = 0; i < package->environment_count; i++)
		if (strcmp(package->environment[i].name, name) == 0)
			return fail(p, "this variable is set already", "remove one of the lines");
	package->environment[package->environment_count++] = (struct package_setting){ name,
										       value };
	return 0;
}

static int set_script(struct parse *p, const char *path)
{
	struct resource *resource = p->open[RESOURCE_SCRIPT];

	resource->name = path;
	resource->script.is_legacy = p->row->form == FORM_RUN_SCRIPT;
	resource->script.is_customer = p->row->form == FORM_CUSTOMER_SCRIPT;
	return text_check(p, FORM_PATH, path);
}

static int set(struct parse *p, const char *key, const char *value)
{
	switch (p->row->form) {
	case FORM_NUMBER:
	case FORM_DECIMAL:
	case FORM_CHOICE:
		return set_number(p, value);
	case FORM_CONDITION:
		((struct package_dependency *)p->open[PART_DEPENDENCY])->package = key;
		return text_check(p, FORM_NAME, key) ?: set_number(p, value);
	case FORM_CRITERION:
		return set_criterion(p, value);
	case FORM_RUN_SCRIPT:
	case FORM_CUSTOMER_SCRIPT:
		return set_script(p, value);
	case FORM_HALT_SCRIPT:
		p->halt_script = value;
		return text_check(p, FORM_PATH, value);
	case FORM_IP_SUBNET:
		p->subnet = value;
		return text_check(p, FORM_IP_SUBNET, value);
	case FORM_MONITORED:
		if (p->package->subnets_count == PACKAGE_LIST_MAX)
			return too_many(p, PACKAGE_LIST_MAX, "monitored subnets");
		p->package->subnets[p->package->subnets_count++] = value;
		return text_check(p, FORM_IP_SUBNET, value);
	case FORM_NODE:
		return add_node(p, key, value);
	case FORM_PARAMETER:
		return add_parameter(p, key, value);
	case FORM_ROUTE:
		return add_route(p, key, value);
	case FORM_VARIABLE:
		return add_variable(p, key, value);
	default:
		*(const char **)field(p, p->row) = value;
		return text_check(p, p->row->form, value);
	}
}

/* ---- parts ---- */

static bool is_given(const struct parse *p, unsigned part, size_t field_at)
{
	for (const struct package_row *row = package_rows; row->name; row++)
		if (row->part == part && row->at == field_at && p->seen_at[row - package_rows])
			return true;
	return false;
}

/* A number of restarts without a window counts for ever, as under Serviceguard. */
static void restart_window_finish(struct parse *p, unsigned part)
{
	if (part < RESOURCE_KINDS && is_given(p, part, offsetof(struct resource, restarts)) &&
	    !is_given(p, part, offsetof(struct resource, restart_window_ms)))
		((struct resource *)p->open[part])->restart_window_ms = 0;
}

static int part_close(struct parse *p, unsigned part)
{
	restart_window_finish(p, part);
	for (const struct package_row *row = package_rows; p->open[part] && row->name; row++)
		if (row->part == part && row->is_needed && !p->seen_at[row - package_rows])
			return fail_at(p, p->opened_at[part], "add it below this line",
				       "%s is missing", row->name);
	return 0;
}

/* NULL: there is no room. */
static void *part_new(struct parse *p, unsigned part)
{
	struct package *k = p->package;
	struct resource *resource = k->resources + k->resources_count;

	if (part == PART_WHOLE)
		return k;
	if (part == PART_CRITERION)
		return k->criteria_count < PACKAGE_LIST_MAX ? k->criteria + k->criteria_count++
							    : NULL;
	if (part == PART_WEIGHT)
		return k->weights_count < PACKAGE_WEIGHTS_MAX ? k->weights + k->weights_count++
							      : NULL;
	if (part == PART_DEPENDENCY) {
		if (k->dependencies_count == PACKAGE_LIST_MAX)
			return NULL;
		k->dependencies[k->dependencies_count].line = p->reader.line;
		return k->dependencies + k->dependencies_count++;
	}
	if (k->resources_count == PACKAGE_RESOURCES_MAX)
		return NULL;
	k->resources_count++;
	resource->kind = part;
	resource->line = p->reader.line;
	if (part == RESOURCE_ADDRESS)
		resource->ip.subnet = p->subnet;
	if (part == RESOURCE_SERVICE) {
		resource->monitor_every_ms = 1000;
		resource->monitor_ms = 20000;
	}
	return resource;
}

static int part_open(struct parse *p, unsigned part)
{
	if (part_close(p, part))
		return RC_CONFIG;
	p->open[part] = part_new(p, part);
	p->opened_at[part] = p->reader.line ?: 1;
	if (!p->open[part] && part < RESOURCE_KINDS)
		return too_many(p, PACKAGE_RESOURCES_MAX, "resources");
	if (!p->open[part])
		return too_many(p, part == PART_WEIGHT ? PACKAGE_WEIGHTS_MAX : PACKAGE_LIST_MAX,
				"of these");
	for (const struct package_row *row = package_rows; row->name; row++) {
		if (row->part != part || row->form >= FORM_MODULE)
			continue;
		p->seen_at[row - package_rows] = 0;
		if (row->usual)
			*(uint32_t *)field(p, row) = (uint32_t)number_value(row, row->usual);
	}
	return 0;
}

/* May this line stand here? */
static int place_check(struct parse *p)
{
	const struct package_row *row = p->row, *first = package_rows;
	unsigned *seen_at = &p->seen_at[row - package_rows];

	if (row->begins)
		return part_open(p, row->part);
	if (!p->open[row->part]) {
		while (first->part != row->part)
			first++;
		return fail_at(p, p->reader.line, "move it below that line",
			       "%s needs a %s before it", row->name, first->name);
	}
	if (*seen_at && row->form < FORM_IP_SUBNET)
		return fail_at(p, p->reader.line, "remove one of them",
			       "%s stands in line %u already", row->name, *seen_at);
	*seen_at = p->reader.line;
	return 0;
}

/* ---- lines ---- */

static int row_find(struct parse *p, const char *name)
{
	const char *names[PACKAGE_ROWS_MAX];
	char remedy[96] = "holdfast-package.conf(5) has all names";
	size_t count = 0;
	long near;

	for (p->row = package_rows; p->row->name; p->row++) {
		const struct package_row *row = p->row;

		if (strcasecmp(name, row->name) == 0 ||
		    (row->former && strcasecmp(name, row->former) == 0) ||
		    (row->form == FORM_VARIABLE && strncasecmp(name, row->name, 4) == 0 &&
		     !strchr(name, '/')))
			return 0;
		names[count++] = row->name;
	}
	near = nearest_find(name, names, count);
	if (near >= 0)
		snprintf(remedy, sizeof remedy, "did you mean %s?", names[near]);
	/* A word alone may be a password, in a file that was not meant. */
	return fail_at(p, p->reader.line, remedy, "unknown name %.60s",
		       p->reader.words_count > 1 ? name : "without a value");
}

static int line_ignore(struct parse *p, const char *why)
{
	struct package *package = p->package;
	unsigned i = 0;

	while (i < package->ignored_count && package->ignored[i].name != p->row->name)
		i++;
	if (i == package->ignored_count && i < CLUSTER_IGNORED_MAX)
		package->ignored[package->ignored_count++] = (struct cluster_ignored){
			p->row->name, why, p->reader.line
		};
	return 0;
}

enum { VALUE_BYTES = 2 * CONF_LINE_MAX };

/* Several words are one value. Each then keeps the quotes that it had. */
static void words_join(const struct conf_reader *reader, size_t from, char value[VALUE_BYTES])
{
	unsigned column = conf_column(reader, from);

	if (from + 1 == reader->words_count)
		snprintf(value, VALUE_BYTES, "%s", conf_word(reader, from));
	else
		snprintf(value, VALUE_BYTES, "%.*s", (int)(reader->end_column - column),
			 reader->source + column - 1);
}

static void line_split(const struct parse *p, char key[VALUE_BYTES], char value[VALUE_BYTES])
{
	enum package_form form = p->row->form;
	int has_key = form >= FORM_NODE && form != FORM_VARIABLE;
	size_t length;

	snprintf(key, VALUE_BYTES, "%s", form >= FORM_NODE ? conf_word(&p->reader, has_key) : "");
	words_join(&p->reader, has_key ? 2 : 1, value);
	package_value_normalize(p->row, value, VALUE_BYTES);
	for (char *c = key; form == FORM_VARIABLE && *c; c++)
		*c = (char)toupper((unsigned char)*c);
	if (form == FORM_CONDITION) {
		length = strcspn(value, " \t=");
		snprintf(key, VALUE_BYTES, "%.*s", (int)length, value);
		length += strspn(value + length, " \t=");
		memmove(value, value + length, strlen(value + length) + 1);
	}
}

static int line_keep(struct parse *p)
{
	char key[VALUE_BYTES], value[VALUE_BYTES];
	struct package_line line = { p->row, key, value };
	struct package *package = p->package;
	char *kept = package->words + package->words_bytes;
	size_t bytes;

	line_split(p, key, value);
	bytes = package_line_write(&line, NULL, 0);
	/* Without its secret a line may be one byte longer. */
	p->text_bytes += bytes + 1;
	if (bytes >= CONF_LINE_MAX)
		return fail_at(
			p, p->reader.line, "put long commands into scripts",
			"%s: the line is too long: at most %d bytes, with quotes and escapes",
			p->row->name, CONF_LINE_MAX - 2);
	if (p->text_bytes >= PACKAGE_TEXT_MAX)
		return fail_at(p, p->reader.line,
			       "put long commands into scripts, or divide the package",
			       "%s: the package is too long: at most %d bytes without comments",
			       p->row->name, PACKAGE_TEXT_MAX);
	*kept = (char)(p->row - package_rows);
	stpcpy(stpcpy(kept + 1, key) + 1, value);
	bytes = package->words_bytes;
	package->words_bytes += strlen(key) + strlen(value) + 3;
	assert(package->words_bytes <= p->text_bytes);
	package_line_next(package, &bytes, &line);
	return set(p, line.key, line.value);
}

static int line_read(struct parse *p)
{
	const char *value = p->reader.words_count > 1 ? conf_word(&p->reader, 1) : NULL;
	enum package_form form;

	if (row_find(p, conf_word(&p->reader, 0)))
		return RC_CONFIG;
	form = p->row->form;
	/* Serviceguard's templates leave names without a value. */
	if (!value || (!*value && form != FORM_VARIABLE) ||
	    ((form == FORM_RUN_SCRIPT || form == FORM_HALT_SCRIPT) &&
	     strcasecmp(value, "no_script") == 0))
		return 0;
	if (form == FORM_REFUSED)
		return fail(p, "Holdfast does not have this", p->row->help);
	if (form == FORM_MODULE && strncasecmp(value, "sg/", 3) != 0)
		return fail(p, "a toolkit, which Holdfast cannot run",
			    "start the application with an agent, a unit or an external_script");
	if (form >= FORM_MODULE)
		return line_ignore(p, p->row->help);
	if (strcmp(p->row->name, "script_log_file") == 0 && (value[0] != '/' || strchr(value, '$')))
		return line_ignore(p, "it is no absolute path, or has a variable; `holdfast "
				      "package log` shows the log");
	return place_check(p) ?: line_keep(p);
}

/* ---- the whole ---- */

static int resource_order(const void *left, const void *right)
{
	const struct resource *a = left, *b = right;

	if (a->kind != b->kind && (a->kind < RESOURCE_AGENT || b->kind < RESOURCE_AGENT))
		return (int)a->kind - (int)b->kind;
	return (int)a->line - (int)b->line;
}

static int resources_finish(struct parse *p)
{
	struct package *package = p->package;
	int is_halt_placed = !p->halt_script;

	qsort(package->resources, package->resources_count, sizeof *package->resources,
	      resource_order);
	for (unsigned i = 0; i < package->resources_count; i++) {
		struct resource *r = &package->resources[i];

		if (r->kind == RESOURCE_SCRIPT && (r->script.is_legacy || r->script.is_customer) &&
		    !is_halt_placed) {
			r->script.halt = strcmp(r->name, p->halt_script) ? p->halt_script : NULL;
			is_halt_placed = 1;
		}
		if (r->kind == RESOURCE_SERVICE && !r->service.command && !p->open[RESOURCE_SCRIPT])
			return fail_at(p, r->line, "add it below this line",
				       "service_cmd is missing");
		if (package->type != PACKAGE_FAILOVER && r->kind == RESOURCE_ADDRESS)
			return fail_at(p, r->line,
				       "put it into a failover package that depends on this one",
				       "an address cannot be on many nodes");
		if (package->type != PACKAGE_FAILOVER && r->kind == RESOURCE_VOLUMES)
			return fail_at(p, r->line, "put it into a failover package",
				       "a volume group cannot be active on many nodes");
		/* S5: all rules go by fs_name, fs_type and the list of -o. */
		if (r->kind == RESOURCE_FILE_SYSTEM && !options_are_plain(r->fs.mount_options))
			return fail_at(p, r->line,
				       "write it as \"-o ONE,TWO\", and a type as fs_type",
				       "its fs_mount_opt has more than -o and simple flags");
		/* Also with `copies 1`: only a failover package has a lock, and is probed. */
		if (package->type != PACKAGE_FAILOVER && r->kind == RESOURCE_FILE_SYSTEM &&
		    package_mount_is_exclusive(r))
			return fail_at(
				p, r->line,
				"put it into a failover package, or a local disk into /etc/fstab",
				"a disk cannot be mounted on many nodes, but as gfs2 or ocfs2");
		for (const struct resource *other = package->resources; other < r; other++)
			if (package_resources_clash(r, other) ||
			    (r->kind >= RESOURCE_AGENT && other->kind >= RESOURCE_AGENT &&
			     strcmp(r->name, other->name) == 0))
				return fail_at(
					p, r->line,
					resource_use(r).device ? "mount a device once, and bind "
								 "its folders or subvolumes"
							       : "remove or rename one of them",
					"this resource stands in line %u already", other->line);
	}
	return is_halt_placed ? 0 : fail_at(p, 1, "add it", "halt_script needs a run_script");
}

/* The link that an address needs; its subnet is nullptr if the file does not tell. */
static struct package_link link_of(const struct resource *resource)
{
	const char *address = resource_address(resource), *interface = nullptr;

	/* A script of Heartbeat 1 may have a prefix length and an interface behind the address. */
	if (!address || strpbrk(address, "/ \t"))
		return (struct package_link){};
	if (resource->kind == RESOURCE_ADDRESS)
		interface = resource->ip.standby;
	else
		interface = agent_value(resource, AGENT_INTERFACE);
	return (struct package_link){ address, interface ?: "" };
}

static void links_list(struct package *package)
{
	for (unsigned s = 0; s < package->subnets_count; s++)
		package->links[package->links_count++].subnet = package->subnets[s];
	for (unsigned r = 0; package->follows_link && r < package->resources_count; r++) {
		const struct package_link link = link_of(&package->resources[r]);

		if (link.subnet)
			package->links[package->links_count++] = link;
	}
}

static int proofs_finish(struct parse *p)
{
	struct package *package = p->package;

	package->waits_for_all = package->takeover_proof == TAKEOVER_PROOF_ALL;
	if (package->waits_for_all && package->is_disks_only)
		return fail_at(p, 1, "remove one of them",
			       "disks_only yes contradicts takeover_proof all");
	for (unsigned i = 0; package->is_disks_only && i < package->resources_count; i++) {
		struct resource *r = &package->resources[i];

		/* Only the node can tell whether the device of a mount is guarded. */
		if (r->kind == RESOURCE_AGENT && !resource_use(r).source)
			r->agent.is_disks_only = true;
	}
	return 0;
}

static int package_finish(struct parse *p)
{
	struct package *package = p->package;

	for (unsigned part = 0; part < PARTS; part++)
		if (part_close(p, part))
			return RC_CONFIG;
	if (package->type == PACKAGE_FAILOVER && package->copies > 1)
		return fail_at(p, 1, "set package_type multi_node",
			       "a failover package has one copy");
	if (!package->copies)
		package->copies = package->type == PACKAGE_FAILOVER ? 1 : CLUSTER_NODES_MAX;
	if (package->stickiness < 0)
		package->stickiness = package->fails_back ? 0 : PACKAGE_INFINITY;
	if (!package->nodes_count)
		package->nodes[package->nodes_count++].name = "*";
	package->retries = package->failure_window_ms == UINT32_MAX;
	if (package->retries)
		package->failure_window_ms = PACKAGE_FAILURE_WINDOW_MS;
	if (resources_finish(p) || proofs_finish(p))
		return RC_CONFIG;
	links_list(package);
	return 0;
}

int package_read(struct package *package, const char *path, const char *text, size_t bytes,
		 struct err *err)
{
	struct parse p = { .package = package, .path = path, .err = err, .row = package_rows };
	struct conf_fault fault;
	int rc, got = 0;

	memset(package, 0, sizeof *package);
	package->stickiness = -1;
	conf_reader_init(&p.reader, text, bytes);
	p.reader.is_lenient = 1;
	rc = part_open(&p, PART_WHOLE);
	while (rc == 0 && (got = conf_next(&p.reader, &fault)) > 0)
		rc = line_read(&p);
	conf_reader_wipe(&p.reader);
	if (got < 0)
		return fail_at(&p, fault.line, NULL, "%s; expected %s", fault.problem,
			       fault.expected);
	return rc ?: package_finish(&p);
}
