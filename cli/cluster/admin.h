/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * admin.h - one run of a command that administers the cluster: it asks clusterd, waits, and says what it did.
 *
 * Callers: `holdfast cluster`, `holdfast quorum`, the cm commands. Functions return 0, or a code with the
 * reason in admin->err. A node is its number; 0 is this one.
 * Ownership: objects that are handed in are taken, and those that are handed out are the caller's.
 */
#ifndef HOLDFAST_CLI_ADMIN_H
#define HOLDFAST_CLI_ADMIN_H

#include "base/cluster_conf.h"
#include "base/mono.h"
#include "cli/common/options.h"
#include "cli/common/output.h"
#include "host/json.h"
#include "quorum/view_wire.h"

enum {
	ADMIN_WAIT_MS = 900000, /* without --timeout; a human may have to go to another machine */
	ADMIN_NAMES_BYTES = CLUSTER_NODES_MAX * (CLUSTER_WORD_BYTES + 1),
};

struct admin {
	struct cli *cli;
	struct output out;
	struct err err;
	/* From admin_look(). */
	json_t *status;
	unsigned self;
	/* From admin_status() and admin_silent(): something answers at their address, with another key or version. */
	nodes_t refusing;
	/* From admin_look() or admin_know(). */
	nodes_t nodes;
	char names[VIEW_SLOTS][CLUSTER_WORD_BYTES];
};

#define ADMIN_FAIL(admin, ...) err_set(&(admin)->err, __VA_ARGS__)

/* Do the work, and tell its failure. Returns the exit status. Arguments are refused where the usage has none. */
int admin_run(struct cli *cli, int (*work)(struct admin *admin));

/* A line for humans, or {"kind","text"}. It is shown at once. */
void admin_say(struct admin *admin, const char *kind, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Ask at the terminal, unless --yes was given. RC_CANCELLED: no, or there is no terminal. */
int admin_consent(struct admin *admin, const char *question);

/* Replace a plain file, or make it; mode 0600. */
int admin_write(struct admin *admin, const char *path, const void *data, size_t bytes);

/* Make a new file for output, and open it; if `replaces`, in the place of a plain one. -1 with admin->err. */
int admin_create(struct admin *admin, const char *path, int replaces, mode_t mode);

/* Remove a file, if it is still there. None of these three functions follows another user's link. */
void admin_remove(const char *path);

/* RC_CONFIG if a cluster was asked for (else NULL), and this node is in another. */
int admin_cluster_check(struct admin *admin, const char *own, const char *asked);

/* When a wait ends that begins now. */
mono_t admin_deadline(const struct admin *admin);

/* One request to the clusterd of a node. `fields` and `answer` may be NULL. */
int admin_ask(struct admin *admin, unsigned node, const char *op, json_t *fields, json_t **answer);

/* The same, but *answer gets a refusal too. It is NULL if nothing came. */
int admin_try(struct admin *admin, unsigned node, const char *op, json_t *fields, json_t **answer);

/* The same without an answer. `what` completes "waiting for ", if the answer is slow. */
int admin_ask_aloud(struct admin *admin, unsigned node, const char *op, json_t *fields,
		    const char *what);

/* The same request to several nodes at once. *done are those that have carried it out. */
int admin_ask_all(struct admin *admin, nodes_t nodes, const char *op, nodes_t *done);

/* Would they carry it out? It fails as the real request would. */
int admin_preview_all(struct admin *admin, nodes_t nodes, const char *op);

/* The status of a node; NULL, with admin->err, if it does not answer. */
json_t *admin_status(struct admin *admin, unsigned node);

/* The same, but a node that has just started gets the time to read its lock disk. The wait is bounded, and told. */
json_t *admin_status_with_disk(struct admin *admin, unsigned node);

/* Of a request that has failed. S1: a node that was not asked, for lack of room or of a right, may well answer. */
int admin_is_silence(int rc);

/* Those of the nodes whose clusterd is silent in that sense. */
nodes_t admin_silent(struct admin *admin, nodes_t nodes);

/* Take the status of this node, and the names in it. */
int admin_look(struct admin *admin);

/* For a command that is about all nodes, after admin_look(). A node that was halted while another was added
 * has an old list of them. RC_STATE: one of `asked` knows a node that this one lacks, or with other addresses,
 * and may be right. */
int admin_nodes_check(struct admin *admin, nodes_t asked);

/* The same, but other addresses pass. For a start of all nodes, which takes nobody's word for anything. */
int admin_names_check(struct admin *admin, nodes_t asked);

/* The reverse, for a command that trusts all nodes. RC_STATE: one of `asked` may know of a removal that this node has missed. */
int admin_removals_check(struct admin *admin, nodes_t asked);

/* The nodes that answer at once, and whose status has that member true. Also those that could not be asked (S1). */
nodes_t admin_saying(const struct admin *admin, const char *member);

/* Take the names of a file instead. */
void admin_know(struct admin *admin, const struct cluster_conf *conf);

/* Wait until the status of a node passes the test, and tell why it does not yet. NULL: until it answers. */
int admin_await(struct admin *admin, unsigned node, const char *what,
		int (*test)(const json_t *status, const void *context), const void *context);

/* Wait until each of them is a member with quorum. */
int admin_await_members(struct admin *admin, nodes_t nodes);

/* The nodes of these names; `otherwise` if there are none. RC_CONFIG: one is unknown. */
int admin_choose(struct admin *admin, const char *const *names, size_t count, nodes_t otherwise,
		 nodes_t *nodes);

/* The same for the arguments of the command. */
int admin_choose_args(struct admin *admin, nodes_t otherwise, nodes_t *nodes);

/* Of admin->status: the nodes in a list such as "members"; the object of one node, borrowed. */
nodes_t admin_listed(const struct admin *admin, const char *list);
json_t *admin_node(const struct admin *admin, unsigned node);

/* Of admin->status: this node, and those whose heartbeats it hears. */
nodes_t admin_heard(const struct admin *admin);

/* "a, b", and ["a","b"]. */
const char *admin_names(const struct admin *admin, nodes_t nodes, char text[ADMIN_NAMES_BYTES]);
json_t *admin_array(const struct admin *admin, nodes_t nodes);

/* The text lives until the end of the block. */
#define ADMIN_NAMES(admin, nodes) admin_names(admin, nodes, (char[ADMIN_NAMES_BYTES]){ 0 })

#endif
