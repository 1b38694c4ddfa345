/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_core_view.h - named locks under clusterd: they rest on the lease of the view, not on the disks (S8).
 *
 * Callers: lock_core.h, and whoever fills in its events. Disk Paxos still decides each term, and the guard still
 * enforces it. Only two things change: how long a command may run, and what proves that a holder is over.
 *
 * A membership is a run of views that name a node as a member, with no new loss of it. It outlasts restarts of
 * clusterd and lockd, but no reboot. A term carries the epoch of the view that its node knew when it claimed.
 *
 * ---- What a holder keeps to ----
 *
 *  H1 It claims a term for a command only in a view that names it as a member, and not as lost.
 *  H2 The command starts and runs only in the membership of that view.
 *  H3 It starts only under the lease, and only while lockd is attached to it as a dependant. lockd stays attached
 *     until nothing is left of any command (lock_view_io.c). A package counts as a command until its keeper has
 *     stopped it, freed its devices and asked for the release, or has detached or revoked it.
 *  H4 What outlives stop_by resets the machine (S4), because lockd is still attached. So no proof below depends on
 *     who ends a command, and that job has one owner:
 *      - lockd ends a command of `lock run`: SIGTERM when the lease ends or clusterd says "stop", and SIGKILL
 *        halfway to stop_by. Under the policy "freeze" only "stop" ends it.
 *      - packaged ends a package. lockd kills a package only when its lock is lost: the membership has ended (H2),
 *        a later term exists, the disks were taken, or this node is about to be reset.
 *  H5 Nobody claims a term after one of a view that it does not know yet. So the epochs in a slot never fall.
 *
 * ---- The fate of a holder ----
 *
 * Let node n hold a term of epoch e. An older view says nothing about it. Let us know view v >= e.
 *  1. If v names n as lost, or not as a member, the membership of e has ended by v (H1).
 *  2. A membership ends in order after its dependants have detached. Otherwise its node is lost until its end is
 *     proven (S5).
 *  3. So the command is over if n is neither member nor lost, or if its processes are proven to have ended (H3).
 *  4. It does not start later (H2). So the conclusion holds however stale v is.
 *  5. A lost node may be ejected at once. guard_core.h needs no premise for that, and covers a paused machine.
 *  6. Any other member counts as alive. If the term is of its former membership, it releases the term itself.
 * A goodbye on the disks proves nothing: a copy of the node may have taken the slot while the node lacked them (S12).
 * Only a lockd without --cluster, which has no view, goes by it. Silence there proves nothing to anybody.
 * A term without an epoch is of such a lockd, and everybody judges it by lock_core.h.
 *
 * ---- Excluding the lost nodes of view v from the data disks ----
 *
 * That is a job which runs nothing. It waits until we know v, and then it needs one of these:
 *  a. It takes the lock like any waiter, takes the disks, and releases the lock with the disks reserved.
 *  b. The last term is such a release, of epoch v or later.
 *  c. A command of this node runs under the last term. If another member holds it, that member is asked.
 * Claim: from then on no command of a membership that has ended by v writes to the disks.
 *  1. In each case a guard has read back its key as the only one, and has drained. That ends all earlier terms.
 *  2. The release has an epoch of at least v. So has the term of whoever finds this node lost instead.
 *  3. So all later terms are of later memberships (H1, H5).
 * The job follows only a holder that any waiter may follow. So it hits no member, however late it runs.
 * If that holder has guarded other disks than ours, the job ends and proves nothing. So the disks of a, b and c are the lost
 * holder's, as far as the next section goes.
 *
 * ---- The same disks (S12) ----
 *
 * A node follows a term only if its URLs lead to the same identifiers, and each disk that reserves shows a key from `key_from` on.
 * A copy may have the identifier, but it lacks that key:
 *  1. A key comes only by a take, and a take only to disks that have passed this check.
 *  2. Under clusterd a key goes only when a later one replaces it. So the right disks always pass.
 *  3. Each term raises `key_from` to the oldest key that its node has seen pass. So an old key on a copy soon counts no more,
 *     until the 16 bits of a key's term wrap.
 * A target that has lost its keys looks like a copy. Then every node is refused, unless GUARDED_DISK_TRUST_ID is set.
 * The first command of a lock is believed. So is the first after an operator has broken the lock, taken the disks by hand or
 * changed their URLs. An exclusion is not, for it may run on any node.
 *
 * ---- A member that has lost the lock disks ----
 *
 * It cannot release its term, so a waiter asks it over the network. It waives a lock if it has its lease, and nothing runs,
 * is claimed or is being detached under that name. Its term is then over, if we saw that term before we asked:
 *  1. The term was decided before the answer. Any later job of that node claims a later term.
 *  2. The answer is of a view no older than the term. So a former membership has ended by it, as above.
 * The next holder ejects and drains, as after a release that is unsettled.
 *
 * ---- Packages that run without their lock ----
 *
 * A holder may end its term with one that says "detached". Its package then keeps the disks and rests on no lease, so
 * no view proves its end. Only that package follows such a term, for the cluster's log starts it nowhere else before an
 * operator has vouched. An exclusion has nothing to do: the disks were that holder's alone, and no command has started
 * since. The same holds for disks that were taken by hand: in this boot, or after a term that lets no lost node write.
 *
 * Each event tells which packages run here without a term. Whatever ends a term of such a package says "detached": its detach,
 * an attempt to attach that fails, and the sweep of the next lockd. So its lock never looks free in between.
 */
#ifndef HOLDFAST_LOCK_CORE_VIEW_H
#define HOLDFAST_LOCK_CORE_VIEW_H

#include "base/mono.h"
#include "lockd/locks/lock_term_wire.h"

/* What clusterd has said last; zeros: nothing yet. In sets, node n is bit n - 1. */
struct lock_view {
	uint64_t epoch;
	uint64_t since; /* the first view of this node's membership; 0: it has none */
	uint64_t members, lost;
	/* Of node i + 1: in which view its processes were last proven to have ended, and how. */
	uint64_t proven_in[NODES_MAX];
	uint8_t proofs[NODES_MAX];
	mono_t until;	  /* the end of the lease */
	mono_t stop_by;	  /* MONO_NEVER under the policy "freeze" */
	uint32_t stop_ms; /* what a command has to end */
	int must_stop;
	int is_closed; /* this node keeps its locks, and takes no new one */
	int is_attached;
};

/* A member's word that it does not use a lock. */
struct lock_waiver {
	uint16_t node;	 /* 0: none */
	uint64_t epoch;	 /* of its view */
	mono_t asked_at; /* by our clock */
};

#endif
