/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * control_script_parts_wire.h - the variables read from a control script. Private to
 * control_script_wire.c, which reads them, and control_script_check_wire.c, which judges them.
 */
#ifndef HOLDFAST_CONTROL_SCRIPT_PARTS_WIRE_H
#define HOLDFAST_CONTROL_SCRIPT_PARTS_WIRE_H

#include <stdio.h>
#include <string.h>

#include "failover/control_script_wire.h"

#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

enum { VARIABLES_MAX = 1024, NAME_BYTES = 64, INDEX_MAX = 256 };

/* The arrays that begin a resource, those that belong to one, and those for which Holdfast has no resource. */
static const char leading
	[] = "VG LV IP SERVICE_NAME",
 following[] =
	 "FS FS_TYPE FS_MOUNT_OPT FS_UMOUNT_OPT FS_FSCK_OPT SUBNET SERVICE_CMD SERVICE_RESTART",
 foreign[] = "MD CVM_DG VXVM_DG DEFERRED_RESOURCE_NAME DTC_NAME XFS";

struct variable {
	char name[NAME_BYTES]; /* with its index: "VG[0]" */
	const char *value;     /* NULL: only a shell knows */
	const char *at;
	const char *mistake; /* why a shell would not set it as it was meant; or nullptr */
};

struct script {
	const char *at;
	unsigned depth; /* in if, case, loops and braces */
	int has_commands, is_full, is_unknown;
	bool is_quote_open; /* after the last word */
	struct variable variables[VARIABLES_MAX];
	size_t count, used, written;
	char values[4 * PACKAGE_TEXT_MAX];
	char *text;
};

static inline int is_among(const char *words, const char *word, size_t length)
{
	for (; *words; words += strcspn(words, " "), words += *words == ' ')
		if (strcspn(words, " ") == length && strncmp(words, word, length) == 0)
			return 1;
	return 0;
}

static inline int is_array(const char *name, size_t length)
{
	return is_among(leading, name, length) || is_among(following, name, length) ||
	       is_among(foreign, name, length);
}

/* To a shell, the name of an array alone is its item 0. */
static inline const char *value_of(const struct script *s, const char *name, size_t length)
{
	char first[NAME_BYTES];

	if (is_array(name, length)) {
		length = (size_t)snprintf(first, sizeof first, "%.*s[0]", (int)length, name);
		name = first;
	}
	for (size_t i = s->count; i-- > 0;)
		if (strlen(s->variables[i].name) == length &&
		    strncmp(s->variables[i].name, name, length) == 0)
			return s->variables[i].value;
	return NULL;
}

/* Is it an item of one of these arrays, and not left empty? */
static inline int is_item(const struct variable *it, const char *arrays)
{
	return strchr(it->name, '[') && is_among(arrays, it->name, strcspn(it->name, "[")) &&
	       (!it->value || it->value[0]);
}

static inline int is_blank(const char *text)
{
	return !text[strspn(text, " ")];
}

static inline unsigned line_of(const struct variable *it, const char *script)
{
	unsigned line = 1;

	for (const char *c = script; c < it->at; c++)
		line += *c == '\n';
	return line;
}

static inline const char *item(const struct script *s, const char *array, unsigned index)
{
	char name[NAME_BYTES];
	const char *value = value_of(s, name,
				     (size_t)snprintf(name, sizeof name, "%s[%u]", array, index));

	return value && *value ? value : NULL;
}

/* ---- control_script_check_wire.c; `script` is the text from which `s` was read ---- */

/* A script with commands that is not from Serviceguard's template uses its arrays itself. */
int script_is_template(const struct script *s, const char *script);

/* Can every item of a template become part of a resource? Returns 0 or RC_CONFIG. */
int script_template_check(const struct script *s, const char *path, const char *script,
			  struct err *err);

/* A script that is run whole must do something, and must use the resources that it names. */
int script_whole_check(const struct script *s, const char *path, const char *script,
		       struct err *err);

/* Report it->mistake. Returns RC_CONFIG. */
int script_mistake_refuse(const struct variable *it, const char *path, const char *script,
			  struct err *err);

constexpr size_t SCRIPT_OWNERSHIPS = 8; /* arrays whose items belong to an item of another */

/* The arrays with a harmless item that belongs to no resource. Returns how many. */
unsigned script_orphans_list(const struct script *s, const char *script,
			     struct cluster_ignored ignored[SCRIPT_OWNERSHIPS]);

#endif
