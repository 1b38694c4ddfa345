/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * draft.h - a cluster file in memory: read from a file or from clusterd, or composed from a command line.
 *
 * Callers: the commands that check, show or apply a configuration. Functions return 0, or a code with the
 * reason in admin->err. Those that give a checked draft also give admin its names.
 */
#ifndef HOLDFAST_CLI_DRAFT_H
#define HOLDFAST_CLI_DRAFT_H

#include "cli/cluster/admin.h"
#include "host/cluster_file.h"

/* Is this node in a cluster? */
int draft_is_applied(void);

/* Read a file and check it, fence devices included. */
int draft_read(struct admin *admin, struct cluster_file *draft, const char *path);

/* The configuration in force on this node. Whoever may not read it gets it from clusterd, without secrets.
 * `cluster` (may be NULL) is the name that it must have. */
int draft_fetch(struct admin *admin, struct cluster_file *draft, const char *cluster);

/* Append text; append a line of a name and one or two values. What does not fit fails draft_check(). */
void draft_add(struct cluster_file *draft, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void draft_set(struct cluster_file *draft, const char *name, const char *value, const char *second);

/* Fill draft->conf from the text. */
int draft_check(struct admin *admin, struct cluster_file *draft);

/* Refuse a checked draft for what only a configuration in force may have: conf.flaw. */
int draft_new_check(struct admin *admin, const struct cluster_file *draft);

/* Refuse a disk that is to be guarded if this machine lacks its path. From a typo no lost node could be ejected. */
int draft_guard_find(struct admin *admin, const char *url);

/* The same for a new one. Warn of its flaws, such as that it cannot reserve. */
int draft_guard_examine(struct admin *admin, const char *url);

/* For a forecast on a node: turn WATCHDOG_PROOF auto into "no" if this is a virtual machine. */
void draft_time_resolve(struct cluster_conf *conf);

/* Ask the agents of the file that the fence devices came from. has_power then means that a level cuts power (S9). */
int draft_power_check(struct admin *admin, struct cluster_file *draft, const char *path);

/* Warn of each file with a secret that the configuration in force names, and that this machine lacks. */
void draft_secrets_advise(struct admin *admin);

/* Write a NODE_ID for each node that has none: its number in `former` (may be NULL), or one that both leave free. */
int draft_number(struct admin *admin, struct cluster_file *draft,
		 const struct cluster_conf *former);

/* To a file of mode 0600; NULL: to stdout. */
int draft_write(struct admin *admin, const struct cluster_file *draft, const char *path);

/* ---- draft_networks.c ---- */

/* Rewrite the address lines of each node that lists its subnets in another order than the others.
 * Pairs that are in force in `former` (may be NULL) stay, with a warning. */
int draft_networks_pair(struct admin *admin, struct cluster_file *draft,
			const struct cluster_conf *former);

/* ---- draft_compose.c ---- */

/* What a command line says. A text that was not given is NULL. */
struct draft_wish {
	const char *name;
	const char *nodes[CLUSTER_NODES_MAX];	   /* NAME, or NAME=IP,IP */
	const char *disks[CLUSTER_NODES_MAX];	   /* for all nodes, or one for each */
	const char *servers[CLUSTER_ARBITERS_MAX]; /* HOST, HOST:PORT, [IP]:PORT */
	const char *guards[CLUSTER_GUARDS_MAX];	   /* LOCK=DISK */
	unsigned nodes_count, disks_count, servers_count, guards_count;
	int has_disk_each, is_fast, is_virtual, trusts_watchdog;
	const char *alternate, *watchdog;
	const char *fence_path; /* a file whose fence devices are taken over */
	unsigned port;
	uint32_t member_ms, drain_ms;
};

/* Write the text, and leave it unchecked. A draft that is a cluster already only gets the nodes that it lacks. */
int draft_compose(struct admin *admin, struct cluster_file *draft, const struct draft_wish *wish);

#endif
