/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packaged.h - the daemon that takes this node's steps of the plan: its state, and its files.
 *
 * Callers: the files of packaged alone.
 *
 *	mirror_io.c	the log and the view, as a world for the planner
 *	machine_io.c	what this machine does with its packages, and the lease on which they rest
 *	machine_keepers_io.c	the reports and the orders of its keepers
 *	detach_io.c	lets them go on without the daemons
 *	hang_io.c	keepers that hang
 *	crash_io.c	agents that have outlasted a crash
 *	turn_io.c	writes the log, and then acts
 *	disk_loss_io.c	packages that have lost their guarded disks
 *	base_loss_io.c	and those that have lost a package which they need
 *	hand_io.c	what other nodes run by hand
 *	removed_io.c	what the log still has of removed nodes
 *	change_io.c	what admins ask to be changed
 *	apply_io.c	the files of packages that they bring
 *	look_io.c	what they ask to see
 *	list_io.c	of that, where packages run
 *	log_read_io.c	and their log files
 *	alias_io.c	which names lead to the same device
 *	value_io.c	values of nodes, and monitored subnets
 *	drop_in_io.c	keeps systemd from starting the units of packages by itself
 *	spare_io.c	copies of the package files and of their leftovers, for a start without the cluster
 *
 * It keeps nothing that is not in the log or in a keeper's files. So it may be killed at any point.
 */
#ifndef HOLDFAST_PACKAGED_H
#define HOLDFAST_PACKAGED_H

#include "cluster/client/table_page.h"
#include "failover/client/keeper_io.h"
#include "failover/plan_core_turn.h"
#include "host/child.h"
#include "host/clock.h"
#include "host/cluster_file.h"
#include "host/daemon.h"
#include "host/machine.h"
#include "host/rpc/rpc_link.h"
#include "host/rpc/rpc_server.h"

enum { VALUES_MAX = 512, AGAIN_MS = 50, LIST_PAGE_BYTES = 40000 };

#define FOR_EACH_PACKAGE(p, world)                                                                 \
	for (unsigned p = 0; p < PACKAGES_MAX; p++)                                                \
		if ((world)->packages[p])

#define FOR_EACH_NAMED_NODE(n)                                                                     \
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)                                          \
		if (packaged.world.conf->nodes[n].name)

extern struct packaged {
	uv_loop_t loop;
	struct child_host children;
	struct rpc_link clusterd;
	const char *socket;
	unsigned self;
	char boot[MACHINE_BOOT_TEXT_BYTES];
	int has_changed; /* set it to have a turn taken */
	mono_t rest_until; /* no turn before: an order could not be written, and the next turn would repeat it */
	/* Only mirror_io.c changes the rest. */
	int is_current; /* it is what clusterd has said last */
	struct plan_world world;
	json_int_t epoch, version, since;
	int is_halting, has_newcomers;
	int has_old_config; /* S5: a copy would lack the lock and keys on which a takeover relies */
	int is_idle;	    /* the node runs only to take a configuration, and gives no lease */
	uint32_t incarnations[CLUSTER_NODES_MAX + 1]; /* 0: no member */
	enum table_mode modes[CLUSTER_NODES_MAX + 1];
	bool is_doubted[CLUSTER_NODES_MAX + 1]; /* see hand_io.c */
	char *texts[PACKAGES_MAX];
	json_t *values[VALUES_MAX];
	json_t *unreached; /* its keys are locks that this node cannot take; "*": all */
	json_t *missed;	   /* the same, but it may not have lasted yet */
} packaged;

/* ---- packaged.c ---- */

/* Has the moment come? If not, the loop wakes for it. */
int is_due(mono_t when);

/* An event for clusterd's history; `fields` is taken. */
void packaged_tell(enum daemon_weight weight, json_t *fields, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

const char *node_name(unsigned node);

/* Aborts for NULL. */
void *allocated(void *memory);

/* ---- mirror_io.c ---- */

int mirror_begin(struct err *err);
void mirror_settle(void);

/* Its slot; RC_CONFIG: there is none. */
int mirror_find(const char *name, struct err *err);

/* The checksum that a copy of it would have if it started now (failover/client/copy_text_io.h). */
uint32_t mirror_sum(unsigned p);

/* The nodes on which it may have left something: node n is bit n - 1. */
int mirror_leftovers(const struct package_state *state);

/* Likewise those on which it is detached. */
int mirror_detached(const struct package_state *state);

/* Entries for a write. Each returns 0 if the page is full. */
int mirror_states_out(struct bytes_out *out, const struct plan_world *next);
int mirror_text_out(struct bytes_out *out, unsigned p, const char *text,
		    const struct package_state *state);
int mirror_value_out(struct bytes_out *out, unsigned v, const json_t *value);
int mirror_doubt_out(struct bytes_out *out, unsigned node, bool is_doubted);

/* The first and the last entry of this node's write for a request. The log may take only the beginning of a write. */
enum receipt { RECEIPT_FIRST, RECEIPT_LAST };
enum { RECEIPT_BYTES = TABLE_ENTRY_HEAD_BYTES + sizeof(uint64_t) };
void mirror_receipt_out(struct bytes_out *out, enum receipt which, uint64_t number);
int mirror_has_receipt(enum receipt which, uint64_t number);

/* ---- machine_keepers_io.c ---- */

/* A package that is on this machine, or was. */
struct local {
	struct local *next;
	mono_t changed_at;	   /* of its report */
	mono_t restart_told_until; /* by the op packages-here */
	char name[PACKAGE_NAME_BYTES];
	int has_keeper;
	int has_news; /* its files have changed since the last turn took its facts */
	struct keeper_order order;
	struct keeper_report report, told;
	mono_t failed_at, revive_at;
	mono_t down_since;	  /* it has failed here, and runs nowhere; 0: that is not so */
	unsigned failures_in_row; /* each within PACKAGE_FAILURE_WINDOW_MS of the one before */
	mono_t overdue_at;	  /* the end of successor_halt_timeout */
	mono_t unread_since,
		read_at; /* of its order or report, and the next try; 0: both were read */
	mono_t missed_since, halting_since; /* of disk_loss_io.c; 0: not begun */
	uv_work_t killing;
	int is_killed;
	int is_misfit;	       /* it stays detached, and that was told */
	int lacks_order;       /* none was ever read, and `order` stands in for it */
	int owes_order;	       /* its file lacks the halt at the end of the lease */
	unsigned revivals;     /* in quick succession */
	unsigned unread_pings; /* in a row */
	int was_sound;	       /* it has lacked nothing at some time under its present file */
	bool is_restart_told;  /* an event has reported a restart, and none its end */
	bool is_offline_told;  /* likewise for the loss of a subnet */
};

struct local *machine_local(const char *name);
struct local *machine_locals(void); /* the first of all */
enum copy_state machine_state_of(const struct local *local);
int machine_rests_on_lease(const struct local *local);

/* Is it a base that restarts an agent or a unit, or waits to? */
int machine_is_cycling(const struct local *local);

/* Has the log a package that this version cannot read? That has no name here. */
int log_has_unreadable(void);

/* Was the copy on this node started with other resources than this file has? Also yes if that cannot be read (S1). */
int machine_is_outdated(const struct package *package);

/* RC_BUSY: a command acts on that copy, and `local` has been read anew. */
int machine_order(struct local *local, const struct keeper_order *order, struct err *err);
json_t *machine_names(void); /* of the packages that are not halted here */
int machine_has_halted(const char *name);
int machine_is_unsure(void); /* an order or a report cannot be read just now */
int machine_stays_unread(const struct local *local);
int machine_owes_failure(const struct local *local); /* to the log */
void machine_read(const char *name); /* its report and its order, which have changed */

/* Events: one with these words, or those that its report has since `told`. */
void machine_tell(const struct local *local, enum daemon_weight weight, const char *verb,
		  const char *why);
void machine_report_tell(struct local *local);

/* Event: a running instance has stopped working because of `fault`, or no longer has that fault.
 * `holdfast explain` measures outages by these events. */
void machine_fault_tell(const struct local *local, const char *fault, bool is_cleared,
			const char *verb, const char *why);

/* ---- machine_io.c ---- */

int machine_begin(struct err *err);
void machine_settle(void);
void machine_fact(unsigned p, struct turn_fact *fact);

/* Before a write that may lead to a start. */
void machine_lease_want(void);
void machine_lease_heard(const json_t *progress);

void machine_act(unsigned p, enum turn_action action, const char *why);

void machine_kill(struct local *local);		  /* the keeper and all that it runs */
int machine_is_unkept(const struct local *local); /* each new keeper ends at once */
int machine_gives_up(void);

/* RC_STATE if this node has for a while been unable to take or to write the lock of that package. */
int machine_lock_check(const struct package *package, struct err *err);
int machine_is_ending(void); /* its packages, for the lease is over */

/* ---- detach_io.c ---- */

void detach_begin(void);

/* `resting`: a package that still rests on the lease; NULL: none. */
void detach_settle(const struct local *resting);
int detach_is_wanted(void);
void detach_fact(unsigned p, struct turn_fact *fact);
void detach_run(struct rpc_call *call);
void detach_undo_run(struct rpc_call *call);

/* ---- crash_io.c ---- */

void crashes_begin(void);
void crashes_settle(void);
json_t *crashes_list(size_t most); /* `outlasted` of packages-here */

/* ---- hang_io.c ---- */

void hangs_settle(void);

/* ---- disk_loss_io.c ---- */

/* After machine_fact(). It may set `lacks`, and tells the keeper whether it is diskless. */
void disk_loss_fact(unsigned p, struct turn_fact *fact);

/* Does this node miss a disk of it, and not yet for so long that it lacks that disk? */
int disk_loss_is_in_doubt(unsigned p);

/* ---- base_loss_io.c ---- */

/* After all other facts. It sets `is_baseless` and `is_spared`, and tells the keeper. */
void base_loss_fact(unsigned p, struct turn_fact *fact);

/* ---- hand_io.c ---- */

/* Enter as detached what the nodes run outside the cluster. Returns whether packages may start. */
bool hands_enter(struct plan_world *world);

/* The entries for doubts, which must follow the states of that world. False: the page is full. */
bool hands_doubts_out(struct bytes_out *out);

/* Why that node is doubted, and what to do; nullptr: it is not. Valid until the next call. */
const char *hands_doubt(unsigned node);

/* Were the nodes asked in this membership, and since the last break-glass on this machine? */
bool hands_are_current(void);

/* Does the log account for all that was started by hand on this node? */
bool hands_are_logged(void);

/* Why nothing starts, and what to do; NULL unless a member's answer is overdue. It lasts until the next call. */
const char *hands_wait(void);

/* ---- turn_io.c ---- */

void turn_settle(void);
int turn_is_writing(void);
int turn_is_detaching(void); /* and that write may detach a copy */
/* Has the log taken nothing for long? */
int turn_is_stuck(void);
/* Why its writes have been failing for long; NULL: they have not. */
const char *turn_unwritten(void);

/* What all starts wait for at present; NULL: nothing. */
const char *turn_wait(void);

/* The other members for which nothing stops yet: node n is bit n - 1. */
uint16_t turn_waiting(void);

/* Has the moment come? If not, there will be a turn then. */
int turn_is_due(mono_t when);

/* A request, worked out on a copy of the world. That is repeated until its write goes through. */
struct change {
	const json_t *request;
	struct plan_world world;
	unsigned p;	      /* the package that it names */
	struct bytes_out out; /* for all but states */
	json_t *answer;
	char deed[160];	 /* "moves db to b"; "": not worth an event */
	int is_repeated; /* an earlier part of it is in the log */
	int is_routine; /* if it changes nothing, a look at the log of this node spares the write */
	int is_partial; /* more is to be written, by the same request */
	struct err err;
};

struct change_op {
	const char *name;
	int (*work_out)(struct change *change);
	int names_package;
};

void turn_request(struct rpc_call *call, const struct change_op *op);

/* S11: take the request for the admin's word that nothing is left on `nodes`, and note that in the deed and the answer.
 * RC_STATE if it names the stamp that he has seen, and more was left since. A revoked copy counts only `with_revoked`. */
int leftovers_forget(struct change *change, int nodes, int with_revoked);

/* ---- the ops ---- */

extern const struct change_op change_ops[];

struct look_op {
	const char *name;
	void (*run)(struct rpc_call *call);
	void (*run_for)(struct rpc_call *call, unsigned p); /* instead: it names a package */
};

extern const struct look_op look_ops[];

/* The plan for a world. It is valid until the next call. */
const struct plan *look_plan(const struct plan_world *world);

/* Put a page of its steps into the answer. */
void look_steps(const struct plan_world *world, size_t from, json_t *answer);

/* Add item number `index` (taken) to a list of the answer. Returns 0, and sets `next`, if the page is full. */
int look_page_add(json_t *answer, const char *list, json_t *item, size_t index);

/* The nodes that a member of a request names, by a text or an array: node n is bit n - 1. Or RC_CONFIG. */
int look_nodes(const json_t *request, const char *member, struct err *err);

/* "a: it has failed there; b: ...". */
void look_why(const struct plan_world *world, const struct plan *plan, unsigned p, unsigned nodes,
	      char *text, size_t size);

int look_is_guarded(const char *name);

/* NULL, or true: "package-script" is worth asking. */
json_t *look_legacy_flag(const struct package *package);

int apply_work_out(struct change *change);
int delete_work_out(struct change *change);

/* What the instance on this node uses, and the log's file lacks; nullptr: nothing. Valid until the
 * next call. S1: a file that cannot be read does not fit. */
const char *apply_misfit(const struct package *logged);

/* ---- removed_io.c ---- */

void removed_forget(struct change *change);

/* Would a node that is added now inherit anything? */
int removed_have_remains(void);

/* ---- alias_io.c ---- */

/* The op "device-ids". */
void alias_ids_run(struct rpc_call *call);

/* RC_STATE: the package uses one of these disks, which are to be guarded for another. Each has `lock` and `path`. */
int alias_guards_check(unsigned p, const json_t *disks, struct err *err);

/* device_names_check() against all other packages that may run here. */
int alias_start_check(unsigned p, struct err *err);

/* ---- list_io.c ---- */

/* As it is shown: the log, and what this node knows better. */
enum copy_state copy_state_of(unsigned p, unsigned n);

void list_packages_run(struct rpc_call *call);
void list_troubles_run(struct rpc_call *call); /* the op "packages-here" */
void list_outdated_run(struct rpc_call *call);
void list_here_run(struct rpc_call *call, unsigned p);

/* ---- value_io.c ---- */

void values_begin(void);
void values_run(struct rpc_call *call);
int value_work_out(struct change *change);

/* Keep what a value-set asks for until the log can take it. Returns 0 if the request does not allow that, or it has no room. */
int value_defer(const json_t *request);

/* The entry for the next of those values. Returns 1 if the turn must be written also without one. */
int value_deferred_out(struct change *change);

/* That turn is in the log. */
void value_deferred_committed(void);

/* Entries that remove this node's values of a former boot. */
void values_tidy(struct bytes_out *out);

/* Returns 0 while some monitored subnet has never been looked at. */
int subnets_settle(void);

/* Is it too early to tell whether this node has a subnet of that package, or has it when others do not? */
int subnets_are_in_doubt(unsigned p);

/* For a copy that runs there: a generic resource that is not up by the next file, and was no obstacle by the old one. NULL: none. */
const char *value_newly_lacking(const struct package *old, const struct package *next,
				unsigned node);

/* Call it after machine_fact(). Returns whether the package has all that it needs here. */
int value_fact(const struct package *package, struct turn_fact *fact);
void value_show(const struct package *package, json_t *answer);

/* ---- drop_in_io.c ---- */

void drop_ins_outdate(void);
void drop_ins_settle(void);

/* Must its start wait? Until systemd has reloaded, its units could pull in those of other packages. */
int drop_ins_delay(const struct package *package);

/* ---- log_read_io.c ---- */

void log_read_run(struct rpc_call *call, unsigned p);
void log_reads_settle(void);

/* ---- spare_io.c ---- */

void spares_outdate(void);

/* A report of leftovers is about to go. If their mark may not be saved yet, note that. -1: the report must stay. */
int spares_take_over(void);
void spares_settle(void);
void spares_leftovers_run(struct rpc_call *call);

#endif
