/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_names_wire.h - the names of the package file, each a row of one table.
 *
 * Callers: the reader and the writer of that file; cmmakepkg, whose template comes from the same rows.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_PACKAGE_NAMES_WIRE_H
#define HOLDFAST_PACKAGE_NAMES_WIRE_H

#include "failover/package_wire.h"

/* $SGCONF, where an admin of Serviceguard keeps the scripts of packages. */
#define PACKAGE_SGCONF "/etc/cmcluster"

/* What a line is about. The first ones are those of enum resource_kind. */
enum package_part {
	PART_WHOLE = RESOURCE_KINDS,
	PART_DEPENDENCY,
	PART_CRITERION,
	PART_WEIGHT,
	PARTS,
};

enum package_form {
	FORM_TEXT,
	FORM_NAME,
	FORM_WORD,
	FORM_PATH,
	FORM_COMMAND,
	FORM_ADDRESS,
	FORM_AGENT,
	FORM_NUMBER,
	FORM_DECIMAL, /* kept in thousandths: seconds become milliseconds */
	FORM_CHOICE,
	FORM_CONDITION,
	FORM_CRITERION,
	FORM_RUN_SCRIPT,
	FORM_HALT_SCRIPT,
	FORM_CUSTOMER_SCRIPT,
	/* These may stand more than once. */
	FORM_IP_SUBNET,
	FORM_MONITORED,
	/* These too, and they have a key before their value. */
	FORM_NODE,
	FORM_PARAMETER,
	FORM_ROUTE,
	FORM_VARIABLE,
	/* These are not kept. */
	FORM_MODULE,
	FORM_IGNORED,
	FORM_REFUSED,
};

struct package_row {
	const char *name;
	enum package_form form;
	unsigned part;
	size_t at;	    /* of its field, in the struct of the part */
	const char *module; /* of cmmakepkg */
	const char *help;   /* IGNORED: why. REFUSED: what to do. */
	const char *usual;  /* the default */
	const char *words;  /* "no|yes" count from 0; "none=0|unlimited=1000000" */
	uint32_t least, most;
	int begins;	    /* a new one of its part */
	int is_needed;	    /* by each of its part */
	int only_places;    /* no keeper acts on it, so a change counts at once */
	const char *former; /* its name in a legacy file */
};

enum { PACKAGE_ROWS_MAX = 160 };

/* Ended by a row without a name. */
extern const struct package_row package_rows[];

/* In `words` of a package it is the row's number in one byte, then key and value, each with its NUL. */
struct package_line {
	const struct package_row *row;
	const char *key, *value;
};

/* The next line; *at begins as 0. Returns 0 at the end. */
int package_line_next(const struct package *package, size_t *at, struct package_line *line);

/* As in a file, with its newline. Size and result are as with snprintf. */
size_t package_line_write(const struct package_line *line, char *out, size_t size);

/* Give a value the spelling in which it is kept, in place: $SGCONF written out, a time in seconds, "ocf:" for "ocf::". */
void package_value_normalize(const struct package_row *row, char *value, size_t size);

/* What a number or a choice may be: "1 to 3000, no_priority". Else "". */
void package_row_values(const struct package_row *row, char *out, size_t size);

/* The volumes, device, mount point, address, unit or instance of an agent that both take; NULL: none. */
const char *package_resources_clash(const struct resource *a, const struct resource *b);

/* A pid file that both have, as far as their parameters tell; NULL: none. */
const char *package_resources_pid_file(const struct resource *a, const struct resource *b);

/* The `address` of resource_use() alone, and whether two such texts mean the same. */
const char *resource_address(const struct resource *r);
int package_addresses_same(const char *a, const char *b);

/* Such a text without what stands around the address. Returns `address`. */
enum { PACKAGE_ADDRESS_BYTES = 64 };
const char *package_address_cut(const char *text, char address[PACKAGE_ADDRESS_BYTES]);

/* Do two resources of one kind take the same address, volumes and mount point, bound in the same way, and two agents the same device, instance and pid file? */
int package_resources_take_the_same(const struct resource *a, const struct resource *b);

/* Of a file system, or of the agent Filesystem; else NULL. */
const char *package_mount_point(const struct resource *r);
const char *package_mount_options(const struct resource *r);

/* Can the rules across packages compare its mount point, and the source of a bind mount? Also true of what is no mount. */
int package_mount_is_comparable(const struct resource *r);

/* Would two mounts destroy it? A server's export, a bind mount and "tmpfs" are no disks. */
bool package_mount_is_exclusive(const struct resource *r);

/* Such a mount stores nothing, and shares nothing with another node. */
int package_mount_is_in_memory(const struct resource *r);

/* Agents call it pid, pidfile, pid_file, or that behind their own name. */
int package_setting_is_pid_file(const struct package_setting *setting);

/* Holdfast's own. No mount point of a package may lie at, above or inside one of them. */
#define PACKAGE_FORBIDDEN_FOLDERS "/run/holdfast", "/var/lib/holdfast", "/etc/holdfast"

#endif
