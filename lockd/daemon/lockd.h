/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd.h - the daemon of the shared disks: its state, and what a part of it is.
 *
 * Callers: the files of lockd alone. lockd.c holds main; lockd_parts.c lists the parts. What the
 * daemon can do is made of parts: claims of the cluster lock, named locks, messages. A part
 * is a file with a `struct lockd_part`: its ops for clients, its hooks, and a token bit that routes
 * the disks' answers to it.
 *
 * Everything runs on the thread of one loop and may not wait. Hooks and ops are called from the
 * loop, never from inside another call into the part, unless said otherwise.
 *
 * Ownership: one struct lockd, made by main, alive until the process ends. Parts keep their own
 * state behind lockd->data[], allocated in begin(), freed in end().
 */
#ifndef HOLDFAST_LOCKD_H
#define HOLDFAST_LOCKD_H

#include <jansson.h>
#include <uv.h>

#include "base/err.h"
#include "diskhb/hb_io.h"
#include "host/boot_timer.h"
#include "host/daemon.h"
#include "host/disk.h"
#include "host/rpc/rpc_server.h"
#include "lockd/daemon/lockd_options.h"

/* Whose answer is it? Bit 63 is the heartbeat's (HB_IO_TOKEN_BIT). */
#define LOCKD_TOKEN_ARBITER (UINT64_C(1) << 62)
#define LOCKD_TOKEN_LOCKS (UINT64_C(1) << 61)
#define LOCKD_TOKEN_STORE (UINT64_C(1) << 60)

/* Under clusterd a holder learns of its end from the view. So it looks at its term and its data disks only so often. */
enum { LOCKD_CALM_MS = 2000 };

struct lockd;

/* ---- clients ---- */

/* One op of the protocol (docs/internals/lockd-protocol.md). run() answers now or later by exactly one of
 * rpc_call_ok() and rpc_call_fail(). */
struct lockd_op {
	const char *name; /* NULL ends a table */
	void (*run)(struct rpc_call *call);
	/* Refused with RC_STATE as long as this node is not active on its disks. */
	int needs_active;
};

static inline struct lockd *lockd_of(const struct rpc_call *call)
{
	return call->owner;
}

/* "to": a node by its id or by the name that its heartbeat tells. */
int lockd_call_node(const struct rpc_call *call, const char *member, uint16_t *node,
		    struct err *err);

enum lockd_topic {
	LOCKD_TOPIC_PEER,
	LOCKD_TOPIC_DISK,
	LOCKD_TOPIC_LEASE,
	LOCKD_TOPIC_LOCK,
	LOCKD_TOPIC_PILL,
	LOCKD_TOPIC_WATCHDOG,
	LOCKD_TOPIC_ARBITER,
	LOCKD_TOPIC_VIEW,
	LOCKD_TOPICS,
};

/* Tell all who subscribed: {"v":1,"event":TOPIC} with the members of `fields` (taken). */
void lockd_event(struct lockd *lockd, enum lockd_topic topic, json_t *fields);

/* ---- disks ---- */

enum lockd_path {
	LOCKD_PATH_OPENED, /* a disk that was missing is there */
	LOCKD_PATH_LOST,   /* iSCSI: the session is lost; a new login is tried */
	LOCKD_PATH_BACK, /* iSCSI: a new login has worked: registrations are gone, unit attentions come */
};

struct lockd_disk {
	struct lockd *lockd;
	unsigned index;	     /* 0..disks_count-1: by the superblock */
	struct disk *disk;   /* NULL: missing */
	struct hb_area area; /* once the disk was open */
	int is_known;	     /* area is filled */
	int is_failed;	     /* as the heartbeat says */
	mono_t forged_until; /* so long its status tells of a forged record */
	int is_changed;	     /* the last read showed another superblock */
	int is_lost;	     /* iSCSI: session lost */
};

/* Hand a request to disk d; its token has the bit of the part. Returns 0, RC_UNREACHABLE (the disk
 * is missing), RC_STATE (a write, and the disk has another superblock),
 * RC_BUSY (too many requests; try later), or an error of disk_submit(). No answer
 * follows an error. Room for the heartbeat is always kept. */
int lockd_submit(struct lockd *lockd, unsigned d, const struct disk_request *request,
		 struct err *err);

/* ---- parts ---- */

struct lockd_part {
	const char *name;
	uint64_t token_bit;	    /* 0: it uses no disk */
	const struct lockd_op *ops; /* ends with .name == NULL; NULL: none */
	/* Disks are open, the heartbeat has not begun. 0, or the daemon does not start. */
	int (*begin)(struct lockd *lockd, struct err *err);
	/* DISK_DONE and DISK_LATE of its tokens, bit included. */
	void (*answered)(struct lockd *lockd, unsigned d, const struct disk_answer *answer);
	/* A path came or went. */
	void (*path)(struct lockd *lockd, unsigned d, enum lockd_path what);
	/* A note of the heartbeat, after its step: calls into the heartbeat are allowed. HB_NOTE_ACTIVE
	 * begins an incarnation, and HB_NOTE_LEASE_LOST ends it. The text is printable, and valid
	 * only during the call. */
	void (*noted)(struct lockd *lockd, const struct hb_note *note);
	/* The lease was looked at (once an interval, and when it ends): `until` is its end,
	 * a moment before all others when there is none. */
	void (*lease)(struct lockd *lockd, mono_t now, mono_t until);
	/* A pill that ends this node was accepted, or it is superseded: drop everything now. */
	void (*dying)(struct lockd *lockd);
	/* An orderly stop is wanted: give back what can be given back. 0: nothing is held any more.
	 * Otherwise it is called again until it is so, or the daemon's patience ends. */
	int (*stop)(struct lockd *lockd);
	/* Add to the answer of `status`. */
	void (*status)(struct lockd *lockd, json_t *status);
	void (*end)(struct lockd *lockd); /* free its memory; no call into the daemon */
};

enum { LOCKD_PARTS_MAX = 8 };

/* lockd_parts.c; ends with NULL. */
extern const struct lockd_part *const lockd_parts[];

/* Where a part keeps its state: a pointer of its own, NULL at first. */
void **lockd_data(struct lockd *lockd, const struct lockd_part *part);

/* ---- the lease ---- */

/* Until when this node's lease lasts; a moment before all others while there is none. */
mono_t lockd_lease_until(const struct lockd *lockd);

/* A lock is about to depend on the lease. Until the matching lockd_rest_end(), only the lease
 * renews the watchdog. RC_STATE: the node is not active, is dying, or is stopping. RC_BUSY: the
 * watchdog was renewed beyond the lease; try again after an interval. */
int lockd_rest_begin(struct lockd *lockd, struct err *err);
void lockd_rest_end(struct lockd *lockd);

/* ---- logging ---- */

/* As daemon_log(), and into the last words on the disk. */
void lockd_say(struct lockd *lockd, enum daemon_weight weight, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* ---- the daemon ---- */

struct lockd_paths;	/* lockd_disks_io.c */
struct lockd_heartbeat; /* lockd_heartbeat_io.c */
struct lockd_watch;	/* lockd_watch_io.c */
struct lockd_state;	/* lockd_state_io.c */

struct lockd {
	uv_loop_t loop;
	struct lockd_options options;
	/* Of the superblocks; the same on all disks of the cluster, but for index and uuid. */
	struct super_record super;
	struct disk_layout layout;
	struct cluster_key key; /* for disks that come later */
	unsigned disks_count;
	struct lockd_disk disks[DISKS_MAX];
	struct hb_config config;   /* of the heartbeat: node, name, machine, timeouts */
	struct hb_io *heartbeat;   /* NULL: not begun, or ended */
	struct words words;	   /* the last words, of all incarnations */
	int is_active;		   /* has slot and lease */
	int is_dying;		   /* a pill that ends this node was accepted */
	int is_stopping;	   /* an orderly stop is under way */
	int has_left;		   /* the goodbye is on the disks */
	int is_evicted;		   /* the slot is another machine's */
	mono_t slot_taken_until;   /* so long refusals tell that another machine writes in it */
	int is_superseded;	   /* and nothing of this one may reach a shared disk any more */
	int is_ended, exit_status; /* main leaves its loop */
	int is_restarting;	   /* and executes lockd anew */
	int has_new_disks;	   /* because they are not those of `super` */
	char program[PATH_MAX];	   /* with --cluster: the path of this one, and of the next */
	int has_predecessor;	   /* with --cluster: another lockd has served in this boot */
	unsigned resting;	   /* lockd_rest_begin() less lockd_rest_end() */
	struct witness witness;	   /* its memory is kept by lockd_state_io.c */
	struct lockd_paths *paths;
	struct lockd_heartbeat *heartbeat_shell;
	struct rpc_server *server;
	struct lockd_watch *watch;
	struct lockd_state *state;
	void *data[LOCKD_PARTS_MAX];
};

/* "1 shared disk(s)", node names: what the node is called that heartbeats as `node`; "" unknown. */
const char *lockd_node_name(const struct lockd *lockd, uint16_t node);

#endif
