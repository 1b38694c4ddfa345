/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * disk.h - one path to a shared disk: requests with tokens and deadlines (rules S6, S7).
 *
 * Callers: lockd, `holdfast disk` and `holdfast pr`. A URL names the disk:
 *	/path                     a file or block device, O_DIRECT
 *	/dev/sgN, /dev/sdX        the same, with SCSI commands by SG_IO (libsgutils2)
 *	iscsi://[user@]host[:port]/iqn/lun   libiscsi, no kernel initiator needed
 * The password of the user is looked up in the file of $HOLDFAST_CHAP_FILE (/etc/holdfast/chap), see
 * host/disk/iscsi_url.h.
 *
 * One worker thread per path does one request after the other, so that a hung disk makes one input
 * stale and blocks nobody. A request is copied on submission and has a deadline. It is answered
 * exactly once by DISK_DONE: with its result, or with RC_TIMEOUT when the deadline passed first. A
 * request that timed out still owns its buffer and may still land on the medium (S7). Its answer
 * has is_outstanding set. DISK_LATE tells the outcome later, with the same token. Until then other
 * requests for this path wait, and may time out.
 *
 * Requests are done in the order of their submission, but urgent ones first. After an urgent request the
 * worker waits until its answer is told, so that nothing comes between it and one that the handler submits.
 *
 * An iSCSI path does not log in again by itself: a new session is a new start for reservations, and
 * only the caller knows what to do about it. Once the session is lost, requests are answered
 * RC_UNREACHABLE until disk_reinstate() was called and its login worked. A write or SCSI command
 * that was on its way when the session broke is answered RC_UNREACHABLE with is_outstanding; its
 * DISK_LATE comes when the new login has made the target end it. tgtd needs more (host/disk/disk_iscsi.c).
 *
 * A write is durable when its answer says rc 0. Opening clears the unit attentions that wait for the
 * path; those that come later, or with a new login, are passed up untouched. But a read or a write
 * that is told of a reset is sent again.
 *
 * Ownership: the disk owns every buffer. Data of a read belongs to the disk and is valid only inside
 * the handler. Handlers run on the thread of the loop that the disk was opened on, out of the loop
 * or out of disk_close(), never out of another call. A handler may call everything here.
 */
#ifndef HOLDFAST_DISK_H
#define HOLDFAST_DISK_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/err.h"
#include "base/mono.h"

enum {
	DISK_QUEUE_MAX = 16,	  /* requests of one path that are not answered */
	DISK_BYTES_MAX = 1 << 20, /* data of one request */
	DISK_CDB_BYTES_MAX = 16,
	DISK_SENSE_BYTES_MAX = 64,
	DISK_ID_BYTES = 64, /* hexadecimal designator of VPD page 0x83, or dev:inode of a file */
};

enum disk_kind { DISK_FILE, DISK_SG, DISK_ISCSI };

/* What the disk is; filled by disk_open(). */
struct disk_facts {
	enum disk_kind kind;
	uint32_t sector_bytes; /* logical: 512 or 4096 */
	uint64_t sectors;
	uint32_t physical_bytes; /* what the device writes as one piece; at least sector_bytes */
	int is_thin;		 /* it takes UNMAP: LBPME of READ CAPACITY (16) */
	/* Only with options.commands_only: the target port is in ALUA standby and did not tell the
	 * size. Then `sectors` is 0, and the sector size is a guess. */
	bool is_standby;
	int is_read_only;
	int is_direct;		/* no page cache in between; 0: a file system without O_DIRECT */
	int has_scsi;		/* requests DISK_SCSI work */
	char id[DISK_ID_BYTES]; /* the same for every path to one logical unit; never empty */
	/* The same on every node and after every boot, and another for a copy (disk_identity_lasting());
	 * empty: the device tells none. */
	char lasting[DISK_ID_BYTES];
	char vendor[9], product[17], revision[5]; /* INQUIRY; empty where has_scsi is 0 */
	uint16_t versions[8]; /* its version descriptors (SPC-4, 6.6.2); 0: none */
	int is_tgtd; /* it carries out a write that it has begun, also if the session or the registration ends */
	int can_await; /* and we can wait for that: by iscsi://, or for a whole disk of the kernel's initiator */
};

struct disk_options {
	const char *initiator; /* iSCSI initiator name (IQN); NULL: of this host */
	uint8_t isid[6]; /* fixed ISID; all zero: derived from initiator name, URL and `nexus` */
	uint8_t nexus;	 /* two programs of one host that open one URL must differ in it, else the
			  * login of the second throws the session of the first out */
	int64_t open_timeout_ms; /* also for the login of disk_reinstate() */
	int read_only;
	/* S7: it goes on from what a former process or node has written. With facts.can_await the opening awaits those writes. */
	int follows_former;
	/* Only DISK_SCSI is needed, so a block device is opened for reading. udev probes a disk when a writer closes it, and
	 * takes the names of one that is away for good. */
	int commands_only;
	uint32_t
		sector_bytes; /* of a plain file: 512 or 4096, 0 means 512; a device knows its own */
};

enum disk_op { DISK_READ, DISK_WRITE, DISK_FLUSH, DISK_SCSI };
enum disk_direction { DISK_NO_DATA, DISK_FROM_DEVICE, DISK_TO_DEVICE };

struct disk_request {
	uint64_t token; /* chosen by the caller, echoed */
	enum disk_op op;
	mono_t deadline;
	mono_t urgent_at; /* it is urgent from then on; zero: never */
	uint64_t sector;  /* READ, WRITE: first sector */
	uint32_t bytes;	  /* READ, WRITE: whole sectors; SCSI: length of the data */
	const void *data; /* WRITE, SCSI to the device: copied before disk_submit() returns */
	uint8_t cdb[DISK_CDB_BYTES_MAX]; /* SCSI */
	uint8_t cdb_bytes;
	enum disk_direction direction;
};

enum disk_answer_kind { DISK_DONE, DISK_LATE };

struct disk_answer {
	enum disk_answer_kind kind;
	uint64_t token;
	enum disk_op op;
	int rc; /* 0: done; for DISK_SCSI: the device answered, see status. Reads and writes: RC_PRIVILEGE
		 * is a reservation conflict, RC_BUSY worth another try (unit attention, busy) */
	int is_outstanding; /* DISK_DONE: it is with the device and may still land; DISK_LATE follows */
	mono_t submitted_at; /* when the worker handed it to the device: the stamp of S7; MONO_NEVER: never was */
	mono_t ended_at;
	const uint8_t *data; /* what was read */
	uint32_t bytes;
	uint8_t status; /* SCSI status: 0x00 good, 0x02 check condition, 0x18 reservation conflict ... */
	uint8_t sense[DISK_SENSE_BYTES_MAX];
	uint8_t sense_bytes;
	const struct err *err; /* when rc is not 0: object, cause, next step */
};

struct disk;

typedef void disk_handler(struct disk *disk, const struct disk_answer *answer, void *context);

/* Open a path and read its facts; waits at most options->open_timeout_ms. */
int disk_open(uv_loop_t *loop, const char *url, const struct disk_options *options,
	      disk_handler *handler, void *context, struct disk **disk, struct err *err);

/* The same without waiting. `opened` is called once from the loop: with the disk, or with NULL and
 * the reason. RC_CONFIG, RC_INTERNAL: it is not called. */
struct disk_opening;

typedef void disk_opened(struct disk *disk, const struct err *err, void *context);

int disk_open_start(uv_loop_t *loop, const char *url, const struct disk_options *options,
		    disk_opened *opened, disk_handler *handler, void *context,
		    struct disk_opening **opening, struct err *err);

/* Give it up: `opened` is not called any more. */
void disk_open_cancel(struct disk_opening *opening);

const struct disk_facts *disk_facts(const struct disk *disk);
const char *disk_name(const struct disk *disk); /* the URL without its password */

/* Hand a request in. 0, or RC_BUSY (queue full), RC_CONFIG (range, alignment, read-only, no SCSI):
 * then there is no answer. */
int disk_submit(struct disk *disk, const struct disk_request *request, struct err *err);

/* Close the disk. Open requests are answered RC_CANCELLED before this returns, and no handler is
 * called afterwards. A worker that hangs in the kernel is left behind with its buffers. An iSCSI
 * session logs out if it can do so at once. The loop frees the memory, and runs at most a second
 * longer for that. */
void disk_close(struct disk *disk);

/* Is a worker of this process waiting for its disk, also for a closed one? The process could not end before it.
 * iSCSI sessions do not count: their waits end with it. */
int disk_any_waits(void);

/* iSCSI: drop the session and log in anew with the same ISID, so that the target disposes of the
 * old session's tasks (RFC 7143, 6.3.5 session reinstatement). Returns at once. Open requests are
 * answered RC_UNREACHABLE, and new ones wait for the login. If the login fails, all requests fail
 * with its reason until the next call. A login that finds another logical unit fails. RC_BUSY: a
 * login is under way. Other kinds: RC_UNSUPPORTED. */
int disk_reinstate(struct disk *disk, struct err *err);

#endif
