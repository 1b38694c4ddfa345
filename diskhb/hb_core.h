/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hb_core.h - the heartbeat on 1 to 3 shared disks. It keeps this node's slot and lease, judges whether
 * the other nodes live, and carries messages. A pure step function.
 *
 * Callers: hb_io.c, which turns actions into requests, and the simulator of the tests. Records are
 * encoded and decoded by area_wire.c.
 *
 * ---- A round ----
 *
 * Once an interval, each idle disk gets one read of the superblock and all slots, then one write of our
 * slot. That is the cost for any number of nodes. Disks do not wait for one another; one that hangs skips
 * rounds. The read comes first for two reasons:
 *  - A node that finds another's record in its slot stops before it writes again.
 *  - The ack of a pill leaves with the write that follows.
 *
 * Others use the disk too. On a slow one their requests would use up the lease. So when the credits of a disk are half
 * an io-timeout behind, our requests go first. They do not always, or the others would starve.
 *
 * A round is credited when it was answered in time and the next read of that disk shows what it wrote. So a
 * lost or misdirected write renews nothing. A read is stale if it shows our slot older than the disk has
 * confirmed. A stale read does not count.
 *
 * We assume that a read shows one moment of the disk. That moment may be past, and only our own writes can
 * reveal this. So WATCH and CHECK, which come before the first heartbeat, rely on reads that are not stale.
 *
 * The majority q is 1 of 1 disk, 2 of 2, 2 of 3. Two disks survive no loss; they serve to move from one to
 * another. These need q:
 *
 *	own lease		credited rounds on q disks (K2 of base/timing_peer.h)
 *	slot			claim written on q disks, and read back from q
 *	pill delivered		written without error, and read back, on q disks
 *	peer dead by lease	reads of q disks without a newer record
 *	goodbye			written and read back on q disks
 *
 * One disk is enough to show that a peer lives or has left, a pill, or an ack. Only its owner writes a slot.
 *
 * ---- Time (S6, S7) ----
 *
 *  - A lease counts from the moment at which the round's read went to the device (submitted_at).
 *  - A completion after io_timeout_ms counts as failed, whatever it says.
 *  - Each step looks at the lease first. A process that wakes late has lost it before it does anything.
 *  - An outstanding request blocks its disk until HB_EVENT_LATE. Its result is not used.
 *
 * ---- Claiming the slot ----
 *
 * A slot belongs to a node id. The danger is two machines that are configured as one node. They write the
 * same sectors, so no protocol can exclude one of them without an assumption on time. We assume only that
 * clock rates differ by at most rho. The disk may be as slow as it likes: a slow claim is void. The times
 * `silent`, `watch`, `window`, `wait` and `expiry` are derived in base/timing_peer.h.
 *
 *	WATCH	Read until the slot is free and no unfinished claim has changed for `watch`. It is free if:
 *		 - it was never used, or its owner has left; or
 *		 - it has not changed for `silent`, by the values that its owner published; or
 *		 - the former process of this boot wrote it last. The caller knows that it is gone.
 *		If the heartbeat changes twice on one disk, its owner is alive and we are refused.
 *	CLAIM	Write the claim to all disks. q writes must succeed within `window` from the submission
 *		of the deciding reads. Otherwise the claim is void, and WATCH begins again.
 *	WAIT	Wait for `wait`, from the moment at which q writes are known to be good.
 *	CHECK	Read. q disks must show this very attempt, and unchanged heartbeats. Otherwise withdraw.
 *		The claim has a sector of its own, so a loser never damages a heartbeat.
 *	JOIN	Write heartbeats. The lease begins with the first credited rounds on q disks. They must
 *		come within `expiry` from the claim and L from the first heartbeat, or the claim is void.
 *
 * Theorem: a slot never has two owners with a lease. Let A and B both pass CHECK.
 *  1. Their majorities in CHECK share a disk d; say that A read its own claim there first.
 *  2. Then B's claim landed on d after A's CHECK began.
 *  3. B's claim was not void, so B's deciding reads were submitted at most `window` before it landed.
 *  4. When A's CHECK began, A's claim had been on q disks for at least `window`.
 *  5. So B's deciding reads showed A's claim, or a later one.
 *  6. B takes either for a rival's unfinished claim, even a former attempt of its own.
 *  7. So B waited for `watch` from its first sight of it, which was after A submitted its claim.
 *  8. By then A had its lease, or never will.
 *  9. If A had it, A's heartbeats were on q disks before B's deciding reads.
 * 10. B saw them and claimed only after they were `silent`, when A's lease was over.
 * Step 10 also covers heartbeats that A wrote before its claim, and those of a machine that made no claim.
 * If a clock is beyond rho, the claim may fail. Then one of the two ends at its next round, for it reads before
 * it writes.
 *
 * One unfinished claim is not waited for: that of an earlier process of this boot, while the lease of the former
 * process still lasts (struct hb_handover). It can hide no rival's claim. By step 10 there is none before that lease
 * is over. Only a copy of this very boot (below) may have claimed sooner; then one of the two ends at its next round.
 *
 * Under clusterd WATCH is shorter after a crash, because the node has no arbiter meanwhile. The slot is also free if:
 *  - a view has admitted this boot, and the end of the former one is proven (S5); and
 *  - another boot of this machine wrote it last, and it has not changed since we look; and
 *  - we have looked for that owner's disk timeout.
 * The theorem does not cover this. No command rests on this lease there, and the view admits one machine for each
 * node. A copy outside of the view shows by its heartbeat. If its disk hangs that long, it ends at its next read.
 *
 * The new incarnation is larger than any that was seen on q disks, in heartbeats, claims and acks. So
 * whatever a former owner has in flight is older wherever it lands: peers pass it over, and the
 * owner writes over it.
 *
 * ---- Copies (S12) ----
 *
 * A machine can be copied with all that is in its memory: a virtual machine is restored from a snapshot, and
 * the original runs on. Both have the same ids, incarnation and nonce. Only what they write from there on
 * differs.
 *  - So each node remembers what it wrote last on a disk, by its number and the moment in it. If it finds a
 *    record in its slot that bears its nonce and that it never wrote, there are two of it. It ends before it
 *    writes again.
 *  - The same holds for a later process of its own boot in its slot: the original has restarted since.
 *  - For the same reason the boot's id does not prove that a former process of this node wrote a record. The
 *    record must be one that this process is known to have written (struct hb_former). Otherwise its owner is
 *    waited for like any other machine.
 *
 * A heartbeat's field `first` says how far back its incarnations go without a gap. All but the last have
 * ended on this very machine. The last answers for what they held: it runs on, or is released. Only the
 * node itself can know this. Others must conclude nothing from the ids of machine and boot.
 *
 * Peers may take an incarnation that does not follow as proof that the former lease is over. So while that lease lasts
 * (struct hb_handover), a new process either follows or waits:
 *  - It also follows if the slot is empty or shows a lower incarnation. By step 10 no rival has had the slot since.
 *  - If the slot shows any other process, even its goodbye, WATCH lasts until that lease is over.
 *
 * ---- Our own old records ----
 *
 * A stranger without the key can put back any record that this node has ever written. None may pass for a copy's.
 *  - No incarnation is used twice in a boot. The caller notes it before each heartbeat (struct hb_former), and
 *    the next process takes a larger one. So an old heartbeat of this boot is merely stale.
 *  - That memory may begin late, for the run directory may be full. With a key, a heartbeat that is stamped earlier
 *    counts as another machine's. A copy of that memory goes on from its clock, so it stamps none such.
 *  - With a key, WATCH refuses nobody for the former process's heartbeats, or for those of lower incarnations.
 *    They can only prolong the wait. And a CHECK that fails is void: WATCH then sees whether a rival lives.
 *
 * ---- A node that has lost its slot ----
 *
 * A node may lose both its state and its slot: it is installed anew, or restored. A peer still remembers its incarnation
 * N. It cannot tell lower heartbeats from old ones that are put back, so it passes them over. Hence the node must not
 * begin at or below N. Each write of a slot tells, in the acks, the newest incarnation that was seen of every peer.
 *  1. A peer acts only under its lease. So a write of it that began less than L ago is on q disks.
 *  2. That write tells all that the peer knew by then. Of what it saw before its first write, it keeps only what the
 *     disks still show.
 *  3. WATCH and CHECK read q disks. So they find N, and the new incarnation is larger.
 *  4. If the slot does not show N, its owner is waited for as if it was damaged. And the new incarnation follows no
 *     process of this boot that is older than N.
 * N's lease may be longer than that wait, and no peer may know N. So locks count that lease themselves ("ended" in
 * base/timing_peer.h).
 * Step 3 fails if the peer's slot is put back too, or if it has first seen N after its last write. The peer's next write
 * mends both. So every round looks at the acks, and a node ends when they name a later incarnation than its own. That
 * also ends a process that was restored with its memory. docs/internals/format-disk.md lists what is left.
 *
 * ---- Pills ----
 *
 * A node has at most one pill posted for each addressee.
 *  - It is delivered when q disks show it in our slot. A disk counts only if its last write succeeded.
 *  - From then on the addressee acts on it, or its watchdog fires within the time `pill`.
 *  - There is no such deadline if the addressee publishes no watchdog, or SLOT_FLAG_SURVIVES.
 *  - A late write of our predecessor may hide the pill on a disk. If fewer than q disks are left, it is
 *    delivered again, with a new deadline.
 *  - It is acknowledged when the addressee says so in its own slot.
 *  - It stays until it is acknowledged or withdrawn, or its addressee is gone.
 *  - A new incarnation takes over its predecessor's pills that end other nodes. It leaves out those that this boot
 *    is known to have taken back (struct hb_handover), for the outbox may be an old one.
 *
 * A node that has accepted a pill that ends it renews its lease no more, whatever became of the sender.
 * Nor does a later process of the same boot, because others may have read the ack. If any disk shows that
 * record, the process is refused its slot and must act on the pill.
 *
 * An incarnation may write again after it was dead or had left. Then its machine stood still with its clock,
 * or it is a copy. Others have taken over from it, so the core sends it a reset pill unasked.
 *
 * With a key there is one exception, for a stranger can feign silence by putting a heartbeat back. A dead peer
 * is alive again, and gets no pill, if nothing has relied on its death:
 *  - It publishes SLOT_FLAG_SURVIVES, so nobody takes its machine for reset.
 *  - We have seen it alive, and have taken nothing over since its last record (HB_EVENT_TAKEOVER).
 * Another node that has taken over sends its own pill. A later takeover needs the whole silence anew.
 *
 * Ownership: memory is the caller's; no allocation. A view is used only during the step.
 */
#ifndef HOLDFAST_HB_CORE_H
#define HOLDFAST_HB_CORE_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/mono.h"
#include "diskhb/area_wire.h"

enum {
	/* A read tells of at most six things for each node (forged, record bad, peer, pill, ack, die), and a
	 * step that ends everything of one more. */
	HB_ACTIONS_MAX = 7 * NODES_MAX + 16,
	HB_FORGED_EVERY_MS = 60000,
	HB_HURRY_ROUNDS = 5, /* in one interval, at most */
};

/* What the process before this one wrote last, as remembered by this boot's memory alone. */
struct hb_former {
	uint32_t incarnation, nonce; /* 0: not known */
	uint32_t first;
	uint64_t sequence; /* at least that of its last write */
};

/* More of that memory: what the next process must know when the disks do not show it. */
struct hb_handover {
	uint64_t spared;    /* bit n-1: the last write had no pill that ends node n */
	mono_t lease_until; /* the last lease of this boot, at the last write; 0: none, or it left */
	uint32_t claim_nonce; /* of the process that has claimed last */
};

struct hb_config {
	uint16_t node; /* 1..nodes_max; of an observer 0 */
	int is_keyed;  /* only nodes can make records */
	int observer;  /* read only: no slot, no mail; peers are never concluded dead */
	uint16_t nodes_max;
	unsigned disks; /* 1..3 */
	char name[NODE_NAME_BYTES];
	uint8_t machine[MACHINE_ID_BYTES], boot[MACHINE_ID_BYTES];
	uint32_t nonce;	      /* random, not 0 */
	uint32_t incarnation; /* at least this one */
	/* The caller knows that this process has ended, and has ended all that it ran. */
	struct hb_former former;
	struct hb_handover handover;
	mono_t remembered_since; /* `former` knows of all heartbeats of this boot from then on */
	uint32_t interval_ms, io_timeout_ms;
	uint32_t member_timeout_ms; /* M: silence that makes a peer suspect */
	uint32_t lease_ms;	    /* L */
	uint32_t watchdog_ms;	    /* W as read back; 0: none stands behind the lease, and
					 peers must not conclude from its end */
	uint32_t grain_ms;	    /* g */
	uint32_t drain_ms;	    /* D */
	uint32_t drift_ppm;	    /* rho */
	uint32_t claim_window_ms;   /* of the superblock */
	uint32_t accepts;	    /* bit of each slot_pill_kind that the caller can act on */
	uint8_t flags;		    /* enum slot_flags */
	uint8_t failed_disks; /* bit of each that a former core has told as failed: its return is told */
};

/* ---- events ---- */

enum hb_event_kind {
	HB_EVENT_TICK,
	HB_EVENT_READ_DONE,  /* answer to HB_ACTION_READ, once */
	HB_EVENT_WRITE_DONE, /* answer to a write, once */
	HB_EVENT_LATE,	     /* a request that was answered as outstanding has now ended */
	HB_EVENT_SEND,	     /* post a pill */
	HB_EVENT_WITHDRAW, /* take back what `request` posted; only the one `to` that node, if not 0 */
	HB_EVENT_PUBLISH,  /* epoch and members for the next heartbeats */
	HB_EVENT_WATCHDOG, /* another W and g for the next heartbeats */
	HB_EVENT_EJECTED,  /* SLOT_FLAG_EJECTED for all further heartbeats */
	HB_EVENT_ADMITTED, /* a view has this boot as a member, and all former ones as ended */
	HB_EVENT_TAKEOVER, /* this node is about to claim what a silent one may hold */
	HB_EVENT_HURRY,	   /* somebody waits for news: the next round comes early */
	HB_EVENT_LEAVE,	   /* say goodbye; only when nothing needs the lease any more */
};

struct hb_event {
	enum hb_event_kind kind;
	mono_t now;
	/* READ_DONE, WRITE_DONE, LATE */
	unsigned disk; /* 0..disks-1 */
	uint64_t token;
	int rc;
	int outstanding; /* it may still land: HB_EVENT_LATE follows */
	mono_t submitted_at, ended_at;
	const struct hb_view *view; /* READ_DONE with rc 0 */
	/* SEND, WITHDRAW */
	uint64_t request; /* echoed in HB_NOTE_MAIL; 0 is kept for pills that nobody asked for */
	uint16_t to;
	enum slot_pill_kind pill;
	const char *text; /* SLOT_PILL_MESSAGE */
	size_t text_bytes;
	/* PUBLISH */
	uint64_t epoch, members;
	/* WATCHDOG */
	uint32_t watchdog_ms, grain_ms;
};

/* ---- actions ---- */

enum hb_action_kind {
	HB_ACTION_READ,	       /* superblock and slots */
	HB_ACTION_READ_CLAIMS, /* and claims */
	HB_ACTION_WRITE_SLOT,
	HB_ACTION_WRITE_CLAIM,
	HB_ACTION_NOTE,
};

enum hb_note_kind {
	/* Of our own slot. Those marked E end the core: it reads and writes no more. */
	HB_NOTE_WATCHING,   /* the slot has an owner, or had one; value: ms still to wait */
	HB_NOTE_CLAIM_VOID, /* disks too slow or failing; the claim is tried again; rc */
	HB_NOTE_ACTIVE,	    /* value: incarnation */
	HB_NOTE_REFUSED,    /* E; see enum hb_refusal in value */
	HB_NOTE_LEASE_LOST, /* E */
	HB_NOTE_SLOT_TAKEN, /* E: another machine's record is in our slot; or value: a later incarnation that peers know */
	HB_NOTE_COPY, /* E: a record of ours that we never wrote was: this machine was copied */
	HB_NOTE_LEFT, /* E: the goodbye is on a majority */
	/* Of a disk. */
	HB_NOTE_DISK_GOOD,
	HB_NOTE_DISK_FAILED, /* rc */
	HB_NOTE_DISK_FREED,  /* the request that blocked it has ended */
	HB_NOTE_DISK_STALE, /* it showed our slot older than it had confirmed; value: sequence shown */
	HB_NOTE_DISK_CHANGED,  /* its superblock is another one; it is not written any more */
	HB_NOTE_RECORD_BAD,    /* node, value: enum record_verdict */
	HB_NOTE_RECORD_FORGED, /* node; told again only after HB_FORGED_EVERY_MS */
	/* Of a peer. */
	HB_NOTE_PEER,	     /* state, was; value: incarnation */
	HB_NOTE_PEER_UNDEAD, /* what was dead or had left writes again, by the same incarnation */
	HB_NOTE_PEER_DUPLICATE, /* two machines write its slot */
	/* Mail. */
	HB_NOTE_PILL, /* received; pill, node: the sender, text */
	HB_NOTE_DIE,  /* act now: the ack is on a disk, or cannot be waited for; pill, node */
	HB_NOTE_MAIL, /* request, node, mail */
};

enum hb_refusal {
	HB_REFUSED_ALIVE = 1, /* another machine is alive in our slot */
	HB_REFUSED_RACE,      /* another machine claims it at this moment */
	HB_REFUSED_NEWER,     /* our slot is of a newer format, or no larger incarnation is left */
	HB_REFUSED_DYING,     /* this very boot has accepted a pill that ends it: act on that */
};

enum hb_mail {
	HB_MAIL_REFUSED, /* nothing was posted; rc */
	HB_MAIL_POSTED,
	HB_MAIL_DELIVERED, /* readable on a majority */
	HB_MAIL_ACCEPTED,  /* acknowledged */
	HB_MAIL_DECLINED,  /* acknowledged: it has no means for it */
	HB_MAIL_EXPIRED,   /* its reader has acted or is reset, by its own published values */
	HB_MAIL_GONE,	   /* the incarnation that it was for has left or was replaced */
	HB_MAIL_WITHDRAWN,
};

enum hb_peer_state {
	HB_PEER_NEVER,	 /* no record yet */
	HB_PEER_ALIVE,	 /* its record changed less than M ago */
	HB_PEER_SUSPECT, /* silent for M, or a record that has not changed since we look */
	HB_PEER_DEAD,	 /* by lease, proven; for this incarnation final, but see "Pills" */
	HB_PEER_LEFT,	 /* said goodbye; for this incarnation final */
};

struct hb_note {
	enum hb_note_kind kind;
	unsigned disk;
	uint16_t node;
	int rc;
	int64_t value;
	enum hb_peer_state state, was;
	enum slot_pill_kind pill;
	uint64_t request;
	enum hb_mail mail;
	const char *text; /* valid during the step's actions only */
	size_t text_bytes;
};

struct hb_action {
	enum hb_action_kind kind;
	unsigned disk;
	uint64_t token;
	mono_t deadline;
	mono_t urgent_at;		  /* from then on it goes before the requests of others */
	const struct hb_slot *slot;	  /* WRITE_SLOT: valid until the next step */
	const struct claim_record *claim; /* WRITE_CLAIM: as long */
	struct hb_note note;
};

struct hb_out {
	struct hb_action actions[HB_ACTIONS_MAX];
	size_t count;
};

/* ---- the state ---- */

enum hb_stage {
	HB_STAGE_OBSERVE,
	HB_STAGE_WATCH,
	HB_STAGE_CLAIM,
	HB_STAGE_WAIT,
	HB_STAGE_CHECK,
	HB_STAGE_JOIN,
	HB_STAGE_ACTIVE,
	HB_STAGE_LEAVE,
	HB_STAGE_DYING,
	HB_STAGE_ENDED,
};

struct hb_peer {
	enum hb_peer_state state;
	struct heartbeat_record last; /* its newest heartbeat */
	struct record_head outbox;    /* of its newest outbox */
	mono_t changed_at;	      /* our first sight of it */
	int was_alive;		      /* we have seen its record change */
	int duplicate;		      /* told */
	int undead;		      /* told */
	int is_succeeded;	      /* we may have taken over from it since that record */
	int ordered;		      /* it was sent a reset for that */
};

enum hb_path { HB_PATH_IDLE, HB_PATH_READ, HB_PATH_WRITE, HB_PATH_STUCK };

struct hb_disk {
	enum hb_path path;
	uint64_t token;
	int is_claim; /* the request under way is a claim, or reads claims */
	int ever_read;
	int failed;	/* told */
	int changed;	/* told */
	int stale;	/* told */
	mono_t read_at; /* submission of the last read that counts; ns < 0: none */
	/* The round under way, and the one that waits for its credit. */
	mono_t round_at;
	uint64_t writing, written; /* sequence of the last write; of the last one that ended well */
	mono_t writing_at;	   /* the stamp in the last write */
	int write_failed;	   /* the last write ended badly */
	mono_t pending_at;	   /* ns < 0: none */
	uint64_t pending;
	mono_t good_at; /* stamp of the last credited round; ns < 0: none */
	/* Claiming. */
	int claimed, checked, mine;
	int left; /* it shows our goodbye */
	struct record_head own,
		claim; /* of our slot's heartbeat and claim, as it showed them last */
	uint32_t own_print, claim_print;
	unsigned own_changes;
	unsigned rival_changes; /* those that cannot be a replay of what this boot knows */
	/* What it last showed of each peer, and when it was last read clearly. */
	uint8_t verdicts[NODES_MAX];
	uint32_t nonces[NODES_MAX];
	uint64_t sequences[NODES_MAX];
	mono_t clear_at[NODES_MAX];
	mono_t forged_again[NODES_MAX]; /* when it may be told of next; ns 0: at once */
};

struct hb_letter {
	int in_use;
	uint64_t request;
	int delivered, expired;
	mono_t expires;
	uint8_t on_disk[DISKS_MAX];
};

/* The caller provides the memory; the fields are the core's. */
struct hb_core {
	struct hb_config config;
	enum hb_stage stage;
	mono_t now;
	unsigned quorum;
	uint64_t next_token;
	mono_t next_round;
	struct hb_disk disks[DISKS_MAX];
	struct hb_peer peers[NODES_MAX];
	struct hb_slot slot; /* ours, as it is to be written */
	int sequence_taken;  /* in this step; all writes of a step say the same */
	struct hb_letter letters[NODES_MAX];
	uint16_t next_id;
	/* Claiming. */
	uint32_t highest;		/* incarnation seen in our slot */
	struct claim_record claim;	/* our latest attempt */
	struct heartbeat_record holder; /* the newest heartbeat in our slot that is not ours */
	mono_t holder_changed_at;	/* ns < 0: no holder to wait for */
	int follows;			/* the former process had the slot last */
	uint32_t joined;		/* our last incarnation that has written a heartbeat */
	uint32_t foreign;		/* the highest that peers know, if it is not of this boot */
	mono_t foreign_at;		/* our first sight of that */
	int is_admitted;
	mono_t claims_changed_at; /* ns < 0: no unfinished claim */
	mono_t hurry_at;	  /* no early round before */
	mono_t decided_at, claim_at, wait_until, join_until;
	int told_watching, told_void;
	struct outbox_record inherited; /* the newest of a former incarnation */
	/* Dying. */
	enum slot_pill_kind pill;
	uint16_t pill_from;
	uint64_t pill_sequence; /* first slot that holds the ack */
	mono_t die_at;
};

/* 0, or RC_CONFIG with the reason. */
int hb_core_init(struct hb_core *core, const struct hb_config *config, mono_t now, struct err *err);

/* One event in, all that follows from it out. out is emptied first. */
void hb_core_step(struct hb_core *core, const struct hb_event *event, struct hb_out *out);

/* The moment of the next TICK; MONO_NEVER when the core has ended. */
mono_t hb_core_deadline(const struct hb_core *core);

/* Until when our own lease lasts; a moment before all others while there is none. */
mono_t hb_core_lease_until(const struct hb_core *core);

/* Update it before a write of the core is submitted. */
void hb_handover_keep(const struct hb_core *core, const struct hb_action *action,
		      struct hb_handover *handover);

/* Our incarnation once the claim is decided; 0 before. */
uint32_t hb_core_incarnation(const struct hb_core *core);

const struct hb_peer *hb_core_peer(const struct hb_core *core, uint16_t node);

/* The node's slot was read on a majority of the disks at this moment or later. */
mono_t hb_core_peer_read_at(const struct hb_core *core, uint16_t node);

const char *hb_peer_state_word(enum hb_peer_state state);

/* "node 3 is dead by lease (incarnation 7)": for logs, last words and traces. Returns text. */
char *hb_note_text(const struct hb_note *note, char *text, size_t size);

#endif
