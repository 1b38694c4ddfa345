/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * doctor.h - what the parts of `holdfast disk doctor` share: the disks under examination.
 *
 * Callers: disk_doctor.c, which leads through the examination, and doctor_*.c, each a part of it.
 *
 * The doctor does not disturb a running cluster. It reads what heartbeats read, and sends only
 * commands that change nothing. It writes only to this node's block of the doctor's area
 * (diskhb/doctor_wire.h). If it does not know the node's number, it writes nothing.
 */
#ifndef HOLDFAST_CLI_DOCTOR_H
#define HOLDFAST_CLI_DOCTOR_H

#include "cli/common/command.h"
#include "cli/disk/disk_session.h"
#include "cli/disk/doctor_check.h"
#include "cli/disk/report.h"
#include "host/disk_identity.h"

enum {
	DOCTOR_DISKS_MAX = 12, /* three disks by four paths each */
	DOCTOR_ROUNDS = 200,   /* so that p99 is not the longest of all */
	DOCTOR_PAUSE_MS = 5,   /* between two rounds: the disk is not ours alone */
};

/* How long requests of one kind took. */
struct doctor_series {
	unsigned count;
	int64_t took_ns[DOCTOR_ROUNDS]; /* sorted once all are done */
};

/* The timeouts that latencies are compared with. */
struct doctor_times {
	const char *source; /* "lockd of this node", ... */
	int64_t interval_ms, io_timeout_ms, lease_ms, member_timeout_ms;
};

struct doctor_disk {
	const char *url;
	char shown[512];	     /* an iSCSI URL without its password; else empty */
	struct disk_session session; /* of this path alone */
	int is_begun;		     /* session has to be closed */
	struct session_disk *disk;   /* NULL: could not be opened */
	int has_area;		     /* disk->area is good */
	char guarded_for[64]; /* the lock whose data disk it is, as lockd says; empty: none */
	int is_other_path;    /* an earlier one leads to the same unit */
	enum report_level level;
	struct doctor_series reads, writes;
};

struct doctor {
	const struct cli *cli;
	unsigned wanted_node; /* --node; 0: find out */
	enum disk_use use;    /* only the quick checks for this use; DISK_USE_ANY: everything */
	struct cli one;	      /* with one URL, for the session of a disk */
	struct report report;
	mono_t until;
	size_t count;
	struct doctor_disk disks[DOCTOR_DISKS_MAX];
	struct doctor_disk *at_hand; /* NULL: all disks together */
	uint16_t node;		     /* of this machine; 0: not known */
	struct doctor_times times;
	/* lockd of this node */
	int has_lockd;	      /* it answers */
	struct err lockd_err; /* why it does not */
	char lockd_cluster[20];
	uint32_t nonce; /* of this run */
};

/* ---- disk_doctor.c ---- */

const char *doctor_name(const struct doctor_disk *disk); /* without a password */

/* Milliseconds that one request may take now: never more than what is left of the whole. */
int64_t doctor_request_ms(const struct doctor *doctor);

/* ---- doctor_device.c: what the disk at hand is, as a device ---- */

/* What opening the disk has shown. It sends no command. */
void doctor_device(struct doctor *doctor, const struct disk_facts *facts);

/* Flush its write cache. */
void doctor_cache(struct doctor *doctor);

/* ---- doctor_latency.c: how fast it is, and whether that is fast enough ---- */

/* Read as heartbeats do, and write where nobody else does; tell both, and compare. */
void doctor_latency(struct doctor *doctor, mono_t until);

/* ---- doctor_node.c: who this machine is, and what the other nodes' doctors left ---- */

/* Set doctor->node from --node or from the slots, and check it. `from_lockd`: what lockd says, or 0. */
int doctor_node_find(struct doctor *doctor, uint16_t from_lockd, struct err *err);

/* Set doctor->times out of what the nodes publish on the disks, else by default. */
void doctor_times_find(struct doctor *doctor);

/* Records of other nodes' doctors on the disk at hand. */
void doctor_others(struct doctor *doctor);

/* ---- doctor_pr.c: reservations ---- */

/* What is known to be wrong with this kind of target or path. It sends no command. */
void doctor_flaws(struct doctor *doctor, const struct disk_facts *facts);

void doctor_pr(struct doctor *doctor);

/* ---- doctor_check.c ---- */

/* Open the disk at hand, and run only the quick checks for doctor->use. */
void doctor_quick(struct doctor *doctor);

/* ---- doctor_lockd.c: the daemon of this node, and through it all others ---- */

/* Ask lockd of this machine; what it is and which timeouts it has. Returns its node, or 0. */
uint16_t doctor_lockd_ask(struct doctor *doctor);

/* A nonce through the disks to every node that is alive, and back. */
void doctor_lockd_probe(struct doctor *doctor);

#endif
