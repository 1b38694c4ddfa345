/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * views.pml - changes of view over weighted stores, with the log and the lease; for spin.
 *
 * views.bats runs it; docs/internals/views.md has the rules. There is no time and no detector here. Any replica
 * may propose any successor at any moment, and any step may wait for ever. That covers partitions,
 * pauses, and arbiters that are out of reach.
 *
 * What must hold:
 *	one_successor	no two views of one epoch are decided
 *	entry_is_safe	every replica of the newest view has the entry that was acknowledged
 *	lease_is_sound	no lease is renewed in a view whose successor is known to anybody
 *	can_go_on	while a quorum of the newest view's stores is left, somebody can claim
 *
 * Not modelled: stores that are rolled back, views that an operator forces, three arbiters.
 */
#define NODES	3
#define X	3		/* the stores after those of the nodes: the first arbiter, */
#define Y	4		/* and the one that replaces it */
#define STORES	5
#define NOBODY	7
#define BIT(s)	(1 << (s))

/* Bounds and the seeded error come from the environment, so that one verifier serves all cases. */
byte nodes, votes_of_first, last_epoch;
byte ballots, crashes, losses, entries, swaps;	/* how many are left */
byte error;
bool is_duel;	/* only the first two nodes claim; each drops the other, or changes the arbiter */

/* Errors 1 to 9 leave out the rule of that number. */
#define RULE(r)			(error != (r))
#define HALF_DECIDES		(error == 10)
#define VALUE_IGNORED		(error == 11)
#define BALLOT_IGNORED		(error == 12)
#define LEASE_IGNORES_VALUES	(error == 13)

/* ---- views ---- */

/* A view is a byte. One node crashes and one store is lost at most, so a bit tells old from new. */
#define REPLICAS(v)	((v) & 7)
#define WITH_Y		8
#define NEW_INCARNATION	16
#define NEW_STORE	32
#define COORDINATOR(v)	((v) >> 6)
#define STORES_OF(v)	(REPLICAS(v) | ((v) & WITH_Y -> BIT(Y) : BIT(X)))

byte views[4], newest;		/* what was decided */
byte crashed = NOBODY, lost = NOBODY;
bool x_is_wiped;		/* it was released */

#define WEIGHT(m)	(2 * (((m) & 1) * votes_of_first + ((m) >> 1 & 1) + ((m) >> 2 & 1)) + ((m) > 7))
#define QUORUM(v, m)	(2 * (WEIGHT((m) & STORES_OF(v)) + HALF_DECIDES) > WEIGHT(STORES_OF(v)))
/* The stores that are still those which the view names. */
#define INTACT(v)	(STORES_OF(v) & ~((v) & NEW_STORE -> 0 : BIT(lost)) & ~(x_is_wiped << X))
#define IS_NAMED(v, n)	(crashed != (n) || (v) & NEW_INCARNATION)

/* ---- what is durable ---- */

byte epoch[STORES];		/* of the newest view that a store has; its blocks are for the next */
byte mbal[STORES * NODES], bal[STORES * NODES], value[STORES * NODES];
#define AT(s, n)	((s) * NODES + (n))
#define VIEW(s)		views[epoch[s]]

byte log_epoch[NODES];
bool has_entry[NODES];

/* ---- what a crash takes ---- */

byte phase[NODES], written[NODES], counted[NODES], best_bal[NODES], best_value[NODES];
bool is_frozen[NODES];
byte confirmed[NODES];		/* to a coordinator: these have saved the entry */

bool is_acknowledged;
hidden byte i, set, undecided, v;
hidden byte one_successor, entry_is_safe, lease_is_sound, can_go_on;

#define ME		(_pid - 1)
#define OWN		AT(ME, ME)
#define TAKES_PART(n)	(INTACT(VIEW(n)) & BIT(n) && (IS_NAMED(VIEW(n), n) || !RULE(4)))
#define COORDINATES(n)	(COORDINATOR(VIEW(n)) == (n) && TAKES_PART(n))
#define MAY_CLAIM(v, n)	((RULE(7) -> INTACT(v) : REPLICAS(v)) & BIT(n) && (RULE(8) || IS_NAMED(v, n)))
#define SERVES(s)	((RULE(5) -> INTACT(VIEW(ME)) : STORES_OF(VIEW(ME))) & BIT(s) && \
			 epoch[s] <= epoch[ME])
#define KNOWING(e)	((epoch[0] >= (e)) | (epoch[1] >= (e)) << 1 | (epoch[2] >= (e)) << 2)

inline ballot_end(n) {
	phase[n] = 0; written[n] = 0; counted[n] = 0; best_bal[n] = 0; best_value[n] = 0
}

inline forget(n) {
	ballot_end(n); is_frozen[n] = false; confirmed[n] = 0
}

inline view_set(s, e) {
	epoch[s] = e;
	for (i : 0 .. NODES - 1) { mbal[AT(s, i)] = 0; bal[AT(s, i)] = 0; value[AT(s, i)] = 0 }
	if
	:: s < NODES ->
		forget(s % NODES);
		log_epoch[s % NODES] = (COORDINATES(s) -> e : log_epoch[s % NODES])
	:: else
	fi
}

/* ---- Disk Paxos; the own store is written first ---- */

inline phase_begin(p) {
	ballot_end(ME); phase[ME] = p; written[ME] = BIT(ME)
}

inline store_write(s) {
	d_step {
		phase[ME] && (written[ME] & BIT(s)) == 0 && SERVES(s) ->
		if :: epoch[s] < epoch[ME] -> view_set(s, epoch[ME]) :: else fi;
		mbal[AT(s, ME)] = mbal[OWN]; bal[AT(s, ME)] = bal[OWN]; value[AT(s, ME)] = value[OWN];
		written[ME] = written[ME] | BIT(s)
	}
}

inline store_read(s) {
	d_step {
		written[ME] & ~counted[ME] & BIT(s) && SERVES(s) ->
		counted[ME] = counted[ME] | BIT(s);
		for (i : 0 .. NODES - 1) {
			if
			:: phase[ME] == 1 && bal[AT(s, i)] > best_bal[ME] && !VALUE_IGNORED ->
				best_bal[ME] = bal[AT(s, i)]; best_value[ME] = value[AT(s, i)]
			:: else
			fi;
			if :: mbal[AT(s, i)] > mbal[OWN] && !BALLOT_IGNORED -> ballot_end(ME) :: else fi
		}
		skip
	}
}

inline use(s) {
	if
	:: store_write(s)
	:: store_read(s)
	:: d_step { epoch[s] > epoch[ME] -> view_set(ME, epoch[s]) }
	/* A copy of the write of phase 1 comes late. */
	:: d_step { !RULE(6) && s != ME && bal[AT(s, ME)] -> bal[AT(s, ME)] = 0 }
	fi
}

#define PREPARED	(phase[ME] == 1 && QUORUM(VIEW(ME), counted[ME]))
#define IS_CURRENT(n)	(log_epoch[n] == epoch[ME] && (has_entry[n] || !is_acknowledged) || !RULE(2))
#define MAY_KEEP(r, n)	(!((r) & BIT(n)) || INTACT(VIEW(ME)) & BIT(n) || \
			 n == ME || n < nodes && COORDINATES(ME) && IS_CURRENT(n))

inline phase2_begin() {
	bal[OWN] = mbal[OWN]; phase_begin(2)
}

inline propose(replicas, swap) {
	d_step {
		PREPARED && !best_bal[ME] && !bal[OWN] && (replicas) & BIT(ME) && swaps >= swap &&
		(!is_duel || swap || (replicas) == (BIT(ME) | BIT(2))) &&
		MAY_KEEP(replicas, 0) && MAY_KEEP(replicas, 1) && MAY_KEEP(replicas, 2) ->
		swaps = swaps - swap;
		is_frozen[ME] = RULE(1);
		value[OWN] = (replicas) | VIEW(ME) & WITH_Y | swap * WITH_Y | ME << 6 |
			     (crashed != NOBODY) * NEW_INCARNATION | (lost < NODES) * NEW_STORE;
		phase2_begin()
	}
}

/* ---- the log: one entry shows every way to lose one ---- */

inline log_send(n) {
	if
	:: d_step {
		n < nodes && n != ME && COORDINATES(ME) && epoch[n] == epoch[ME] && !is_frozen[n] ->
		log_epoch[n] = epoch[ME]; has_entry[n] = has_entry[ME];
		confirmed[ME] = confirmed[ME] | (has_entry[n] && TAKES_PART(n)) << n
	   }
	/* The empty log of the first view comes late. */
	:: d_step { !RULE(3) && epoch[n] -> log_epoch[n] = 0; has_entry[n] = false }
	fi
}

proctype node()
{
end:	do
	:: d_step {
		ballots && epoch[ME] < last_epoch && MAY_CLAIM(VIEW(ME), ME) && (!is_duel || ME < 2) ->
		ballots--; mbal[OWN] = (mbal[OWN] / NODES + 1) * NODES + ME; phase_begin(1)
	   }
	:: use(0) :: use(1) :: use(2) :: use(X) :: use(Y)
	:: propose(1, 0) :: propose(2, 0) :: propose(3, 0) :: propose(4, 0)
	:: propose(5, 0) :: propose(6, 0) :: propose(7, 0)
	:: propose(REPLICAS(VIEW(ME)), 1)
	:: d_step {
		PREPARED && (best_bal[ME] || bal[OWN]) ->
		value[OWN] = (best_bal[ME] > bal[OWN] -> best_value[ME] : value[OWN]);
		phase2_begin()
	   }
	:: d_step {
		phase[ME] == 2 && QUORUM(VIEW(ME), counted[ME]) ->
		set = epoch[ME] + 1;
		one_successor = set > newest || views[set] == value[OWN];
		assert(one_successor);
		views[set] = value[OWN];
		newest = (set > newest -> set : newest);
		view_set(ME, set)
	   }
	:: d_step { entries && COORDINATES(ME) -> entries--; has_entry[ME] = true }
	:: log_send(0) :: log_send(1) :: log_send(2)
	:: d_step {
		COORDINATES(ME) && !is_frozen[ME] && has_entry[ME] &&
		!(REPLICAS(VIEW(ME)) & ~confirmed[ME] & ~BIT(ME)) -> is_acknowledged = true
	   }
	/* It crashes and restarts; it is installed anew. */
	:: d_step { crashes -> crashes--; crashed = ME; forget(ME) }
	:: d_step {
		losses -> losses--; lost = ME; view_set(ME, 0); has_entry[ME] = false;
		log_epoch[ME] = NOBODY
	   }
	/* It releases the arbiter that was replaced, and somebody wipes that. */
	:: d_step {
		VIEW(ME) & WITH_Y && !x_is_wiped &&
		(QUORUM(VIEW(ME), KNOWING(epoch[ME]) & INTACT(VIEW(ME))) || !RULE(9)) ->
		x_is_wiped = true; view_set(X, 0)
	   }
	od
}

#define PROPOSERS(s)	((bal[AT(s, 0)] > 0) | (bal[AT(s, 1)] > 0) << 1 | (bal[AT(s, 2)] > 0) << 2)
#define UNAWARE		(INTACT(views[newest - 1]) & ~KNOWING(newest))

inline judge() {
	v = views[newest];
	entry_is_safe = true; can_go_on = false; undecided = 0;
	for (i : 0 .. NODES - 1) {
		entry_is_safe = entry_is_safe && (has_entry[i] || !is_acknowledged || !(INTACT(v) & BIT(i)));
		can_go_on = can_go_on || MAY_CLAIM(v, i);
		undecided = undecided | (epoch[i] < newest && (epoch[i] + 1 < newest ||
			LEASE_IGNORES_VALUES || !(PROPOSERS(i) & ~UNAWARE))) << i
	}
	lease_is_sound = true;
	if
	:: newest ->
		set = views[newest - 1];
		lease_is_sound = !QUORUM(set, undecided & INTACT(set));
		/* A release must not take the last way to the newest view. */
		can_go_on = can_go_on && (KNOWING(newest) || QUORUM(set, INTACT(set)) ||
					  !QUORUM(set, INTACT(set) | x_is_wiped << X))
	:: else
	fi;
	can_go_on = can_go_on || !QUORUM(v, INTACT(v));
	assert(entry_is_safe); assert(lease_is_sound); assert(can_go_on)
}

c_decl {
	static int setting(const char *name, int usual)
	{
		return getenv(name) ? atoi(getenv(name)) : usual;
	}
}

init {
	atomic {
		c_code {
			now.nodes = setting("nodes", 2);
			now.views[0] = (1 << setting("replicas", now.nodes)) - 1;
			now.votes_of_first = setting("votes_of_first", 1);
			now.last_epoch = setting("changes", 2);
			now.ballots = setting("ballots", 2);
			now.crashes = setting("crash", 0);
			now.losses = setting("loss", 0);
			now.entries = setting("entry", 0);
			now.swaps = setting("swap", 0);
			now.is_duel = setting("duel", 0);
			now.error = setting("error", 0);
		};
		run node(); run node();
		if :: nodes == 3 -> run node() :: else fi
	}
end:	do
	:: d_step { judge() }
	/* The arbiter is formatted anew. */
	:: d_step { losses -> losses--; lost = X; view_set(X, 0) }
	od
}
