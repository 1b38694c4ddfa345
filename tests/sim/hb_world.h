/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hb_world.h - machines that run the heartbeat's core on shared mock disks, in one process, in
 * simulated time.
 *
 * Callers: test_hb_core (scenarios) and test_hb_sim (seeds). A machine has a clock of its own rate and
 * origin, a worker for each disk, and a watchdog of which the core knows nothing: it resets the
 * machine W + g after the lease that the core last told, as late as it may. What was on its way to a
 * disk then lands within D, whole or in part.
 *
 * A machine can stand still with its clock, and it can be copied with all its memory. Neither can be seen
 * by it until it has read the disks, or its lease has ended once more, so that for EXCUSE_MS afterwards the
 * oracles look away from it.
 *
 * Oracles, which know the truth and look at nothing that the core believes:
 *	dead	a node is told to be dead by lease only when the machine that had a lease by that
 *		incarnation is reset (or its process was ended) and nothing of it can land any
 *		more; no lease begins by an incarnation that somebody has held for dead
 *	owners	at no moment two machines hold a lease by one node id
 *	above	no lease begins below an incarnation that a peer with a lease remembers, or at another
 *		process's
 *	pill	delivered only if a majority of the disks hold it; expired only if its reader has
 *		acted on it, or is reset, or has ended
 *	copy	no machine takes itself for a copy when there is none
 *	io	a machine never has two requests on one disk
 */
#ifndef HOLDFAST_TESTS_HB_WORLD_H
#define HOLDFAST_TESTS_HB_WORLD_H

#include "diskhb/hb_core.h"
#include "diskhb/words.h"
#include "tests/sim/mock_disk.h"

enum {
	MACHINES_MAX = 64,
	TOLD_MAX = 4096,
	EXCUSE_MS = 6500, /* lease, watchdog and grain, as the tests have them */
};

struct world;
struct machine;

enum machine_state {
	MACHINE_OFF, /* reset, or never started */
	MACHINE_RUNNING,
	MACHINE_KILLED, /* the process was ended; the machine runs on, to be reset by its watchdog */
};

struct hb_request {
	struct mock_request io;
	int with_claims;
	uint32_t incarnation;
};

struct machine {
	uint16_t node;
	enum machine_state state;
	struct hb_core core;
	struct hb_config config;
	struct words words;
	uint8_t machine_id;
	uint32_t boots;
	struct sim_machine hardware; /* its watchdog is armed by the first lease */
	int64_t excused_until_ns;
	mono_t lease_until;	     /* as last told, on its clock */
	uint32_t stored_incarnation; /* on its own disk, as lockd keeps it */
	struct hb_former former;     /* in the memory of this boot, the same */
	struct hb_handover handover; /* as in a run directory that outlasts the boot */
	mono_t remembered_since;
	uint32_t joined; /* incarnation whose heartbeats it has written; 0: none that holds */
	int acted;	 /* on a pill */
	struct slot_pill posted[NODES_MAX]; /* as last written to a disk, or posted */
	int left;			    /* said goodbye; its watchdog is let go */
	struct hb_request requests[DISKS_MAX];
	uint64_t reads, writes;
	uint64_t urgents; /* requests that were urgent at once */
};

struct world {
	struct sim sim;
	unsigned disks, nodes_max;
	struct mock_disk media[DISKS_MAX];
	struct hb_area areas[DISKS_MAX];
	struct machine machines[MACHINES_MAX];
	size_t machines_count;
	struct hb_config config; /* what all machines have in common */
	uint32_t drain_ms;	 /* what really drains */
	uint32_t nonces;
	struct {
		uint32_t nonce, incarnation;
	} told_dead[TOLD_MAX];
	size_t told_dead_count;
	int misdirects; /* the disks may lose what was written */
	int has_copies;
	struct mock_fate (*fate)(struct world *world, struct machine *machine, unsigned disk,
				 int is_write);
	void (*noted)(struct world *world, struct machine *machine, const struct hb_note *note);
	void *context;
	int io_in_trace;
};

void hb_world_init(struct world *world, unsigned disks, unsigned nodes_max, uint32_t sector_bytes,
		   const struct hb_config *config);
void hb_world_free(struct world *world);

/* A machine that is configured as `node`; off. */
struct machine *machine_add(struct world *world, uint16_t node);

/* Boot it and run the process. */
void machine_start(struct world *world, struct machine *machine);
/* Run the process anew on the same boot, after machine_kill(). */
void machine_restart(struct world *world, struct machine *machine);
void machine_kill(struct world *world, struct machine *machine);
void machine_reset(struct world *world, struct machine *machine);
/* Reset it; it loses its state directory. */
void machine_install(struct world *world, struct machine *machine);
void machine_pause(struct world *world, struct machine *machine, int64_t ms);
/* With its clock. */
void machine_freeze(struct world *world, struct machine *machine, int64_t ms);
/* `copy`, which is off, becomes what `machine` is at this moment, which has no request under way. */
void machine_copy(struct world *world, const struct machine *machine, struct machine *copy);

/* Give the core an event that is not of a disk. */
void machine_event(struct world *world, struct machine *machine, struct hb_event *event);

/* Has it a valid lease at this moment, on its own clock? */
int machine_is_owner(const struct world *world, const struct machine *machine);

void hb_world_run(struct world *world, int64_t until_ms);

#endif
