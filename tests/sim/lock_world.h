/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_world.h - nodes that run the core of the named locks, in one process, in simulated time.
 *
 * Callers: test_lock_core (scenarios) and test_lock_sim (seeds). The heartbeat is a simple truth: a
 * node with a good disk beats every BEAT_MS; others see that, and conclude from silence by the formulas
 * of timing_peer.h. The slots are registers that decide each term once, as paxos_core.h promises: answers may be
 * lost, claims may be decided late or be completed by others, decisions may not be told yet. A
 * machine has a watchdog of which the core knows nothing: it resets the machine as late as it may.
 * Each node has a clock of its own.
 *
 * A machine can stand still with its clock, so that it does not see that time has passed. Others then
 * take over, and whoever has held it for dead and sees it beat again sends it a reset pill.
 *
 * Oracles, which look at nothing that a core believes:
 *	one	at no moment two processes run under locks of one name; a machine that stood still
 *		with its clock has THAW_MS to end its own
 *	terms	later holders have larger terms
 *	data	the lock "db" has data disks. Its processes may overlap, but no write of an earlier term
 *		lands after a command has started, and the holder of the newest term is never ejected
 *	healthy	nobody claims the lock of another node whose incarnation has never missed a beat
 *	once	a name has one slot
 *	next	nobody claims a term whose predecessor is undecided
 *	still	nobody is reset when nothing of it runs under a lock (S8)
 * and under clusterd (lock_world_views.c):
 *	watched	a command starts only while its lockd is attached
 *	spared	no member loses a lock, to the disks or to another node
 *	out	after an exclusion no membership that had ended by then writes
 */
#ifndef HOLDFAST_TESTS_LOCK_WORLD_H
#define HOLDFAST_TESTS_LOCK_WORLD_H

#include "lockd/guard/guard_core.h"
#include "lockd/locks/lock_core.h"
#include "tests/sim/sim.h"

enum {
	LW_NODES = 4,
	LW_SLOTS = 8,
	LW_ASKS = 64, /* of a node, alive at one time */
	LW_PROCESSES = 256,
	LW_VIEWS = 1024,
	LW_TERMS = 4096,
	LW_MACHINES = 64, /* that there ever are, counted from 1 */
	LW_DATA_DISKS = 2,
	LW_GUARD_TOLD = 8,
	BEAT_MS = 50,
	THAW_MS = 2000,
};

enum lw_state {
	LW_OFF,	 /* the machine is off */
	LW_IDLE, /* on, without lockd */
	LW_UP,	 /* lockd runs */
};

struct lw_ask {
	unsigned guard;
	int in_use, is_break, has_client, told_held, killing, gone_due;
	bool is_package;
	int is_old; /* of a former lockd, until this one is active */
	uint32_t slot;
	uint64_t term, lost_in;
	int stuck, deaf; /* its command does not die; does not heed SIGTERM */
	uint32_t job;
	int64_t run_ms;
	char name[LOCK_NAME_MAX + 1];
	int process; /* -1: none, or no more */
};

struct lw_process {
	int is_alive, is_guarded;
	unsigned node;
	uint32_t machine;
	uint64_t term;
	int64_t ends_ms; /* by itself, or killed; INT64_MAX: does not */
	int stuck;
	char name[LOCK_NAME_MAX + 1];
};

struct lw_clusterd {
	uint32_t boot;
	struct lock_view view;
	int is_attached;
};

struct lw_node {
	enum lw_state state;
	unsigned node; /* 1.. */
	uint32_t machine, boot, incarnation;
	uint32_t machine_id; /* what it believes to be */
	uint32_t first;	     /* incarnation of this boot; 0: none yet */
	int disk_ok, has_watchdog;
	bool runs_packages; /* under clusterd, its commands are packages */
	int64_t pill_ms;    /* when a reset pill reaches it; INT64_MAX: none */
	struct sim_machine hardware;
	/* What it publishes. */
	int published, left;
	uint64_t sequence;
	struct lock_peer last; /* as its own next incarnation finds it */
	int64_t stamp_ms;      /* of the last good beat; -1: none in this incarnation */
	int64_t steady_ms;     /* of its last beat, while this incarnation has missed none */
	int lease_is_there;    /* the heartbeat has not given the incarnation up */
	int64_t renewed_ms;    /* what the watchdog counts from; -1: not registered */
	int64_t join_ms;       /* when it may become active */
	int is_new;	       /* this lockd never was */
	int64_t inherited_ms;  /* stamp of the former lockd's lease */
	struct lock_core core;
	struct lock_peer peers[LW_NODES];
	uint64_t seen_sequence[LW_NODES];
	struct lw_ask asks[LW_ASKS];
	uint32_t next_job;
	unsigned stopping;
	/* Under clusterd. Such a node has no watchdog of lockd's. */
	int is_clustered, is_cut, is_halted, is_paused;
	struct lw_clusterd clusterd;
	int64_t heard_ms, lost_ms; /* by the cluster */
	/* The guard of "db". */
	unsigned lockds;  /* started so far */
	int data_is_gone; /* its commands do not reach the data disks */
	int has_no_guard; /* its lockd was not told of them */
	struct guard_core guard;
	struct lock_guard_facts guard_facts;
	uint64_t registered[LW_DATA_DISKS]; /* bit n-1: it shows a key of node n */
	struct lock_keys keys[LW_DATA_DISKS];
	struct guard_memory guard_memory;
	uint32_t guard_boot, guard_job, guard_slot;
	uint64_t guard_term;
	struct lock_event guard_told[LW_GUARD_TOLD];
	unsigned guard_told_count;
};

/* A data disk. Arrays are by machine. */
struct lw_disk {
	uint64_t keys[LW_MACHINES];
	uint32_t holder;	       /* the machine with the reservation; 0: none */
	int aborts;		       /* it has PREEMPT AND ABORT */
	int64_t lands_ms[LW_MACHINES]; /* until when a write that it has accepted may land */
};

struct lw_slot {
	uint64_t last;	/* decided */
	uint64_t shown; /* as reads tell: last, or one less */
	struct lock_term terms[LW_TERMS];
};

/* Chances in a thousand. */
struct lw_faults {
	unsigned claim_lost, claim_late, unshown, read_fails, view_late, deaf, stuck;
	unsigned latency_ms;
};

struct lw_world {
	struct sim sim; /* first: events find their world by it */
	unsigned nodes_count;
	struct lock_config config;
	struct lw_faults faults;
	struct lw_node nodes[LW_NODES];
	struct lw_slot slots[LW_SLOTS];
	struct lw_process processes[LW_PROCESSES];
	uint32_t machines, boots;
	uint64_t last_term[LW_SLOTS];
	struct lw_disk data[LW_DATA_DISKS];
	uint64_t dirty_term[LW_MACHINES]; /* of a machine's oldest dirty pages; 0: it has none */
	uint64_t data_term;		  /* the newest under which a command has started */
	int keeps_keys; /* all nodes are of a cluster, and know the data disks by their keys */
	unsigned grants, breaks, lost, resets, ejections, exclusions;
	struct lock_view view;
	uint8_t ended[LW_VIEWS]; /* the node whose membership each view has ended */
	uint64_t excluded_in;
	int freezes; /* the policy */
	struct lock_out out;
};

/* `world` is zeroed, or an earlier world, whose events are freed. */
void lw_init(struct lw_world *world, unsigned nodes, uint64_t seed);
void lw_run(struct lw_world *world, int64_t until_ms);

void lw_boot(struct lw_world *world, unsigned node);	/* machine on, lockd starts */
void lw_restart(struct lw_world *world, unsigned node); /* lockd starts on a machine that is on */
void lw_kill(struct lw_world *world, unsigned node);	/* lockd, -9 */
void lw_reset(struct lw_world *world, unsigned node);
/* Cut off from the disks; another machine takes its place, or one that was made from it. */
void lw_replace(struct lw_world *world, unsigned node);
void lw_clone(struct lw_world *world, unsigned node);
void lw_pause(struct lw_world *world, unsigned node, int64_t ms);
void lw_freeze(struct lw_world *world, unsigned node, int64_t ms); /* the machine and its clock */
void lw_disk(struct lw_world *world, unsigned node, int ok);
void lw_watchdog_fails(struct lw_world *world, unsigned node); /* found and published at once */
void lw_stop(struct lw_world *world, unsigned node);	       /* lockd, in order */
/* wait_ms < 0: for ever; run_ms: how long the command runs by itself */
void lw_ask(struct lw_world *world, unsigned node, const char *name, int64_t wait_ms,
	    int64_t run_ms, int deaf, int stuck);
void lw_break(struct lw_world *world, unsigned node, const char *name, uint64_t confirmed);
/* Exclude from "db" the lost nodes of the newest view. */
void lw_exclude(struct lw_world *world, unsigned node);
/* `lock run` of a name is killed. */
void lw_vanish(struct lw_world *world, unsigned node, const char *name);

#endif
