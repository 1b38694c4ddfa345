/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * iscsi_talk.h - what a disk and the process of its iSCSI session say to each other.
 *
 * Callers: disk_iscsi.c, and host/disk/iscsi/ on the other end. The process has one end of a pair of stream
 * sockets as descriptor 0. It is told once where to log in, and answers. Then it gets one command
 * at a time, and answers each. Data for the device follows the command; data from the device
 * follows the answer. End of file asks it to log out.
 *
 * Once the session is lost the process says why, asked or not, and ends. If that message crosses a
 * command, it serves as the answer: the command was not sent.
 *
 * Both ends are of one build on one machine, so the structs go as they are. The disk does not trust the
 * process: it checks every length and every text.
 */
#ifndef HOLDFAST_ISCSI_TALK_H
#define HOLDFAST_ISCSI_TALK_H

#include "base/err.h"
#include "base/mono.h"
#include "host/disk.h"
#include "host/disk/iscsi_url.h"

struct iscsi_start {
	struct iscsi_lun url; /* with its secrets */
	char initiator[ISCSI_NAME_BYTES];
	uint8_t isid[6];
	int64_t tcp_timeout_ms; /* how long TCP waits for a peer that is silent */
	mono_t until;		/* when the login must have worked */
};

struct iscsi_command {
	uint8_t cdb[DISK_CDB_BYTES_MAX];
	uint8_t cdb_bytes;
	uint8_t direction; /* enum disk_direction */
	uint8_t is_reset; /* instead: LOGICAL UNIT RESET; `status` is the response (RFC 7143, 11.6.1) */
	uint32_t bytes; /* of data, either way; at most DISK_BYTES_MAX */
};

struct iscsi_answer {
	struct err lost; /* rc 0: the session stands, and the target answered */
	uint8_t is_sent; /* lost: the command was on its way, and may be done */
	uint8_t status;
	uint8_t sense_bytes;
	uint8_t sense[DISK_SENSE_BYTES_MAX];
	uint32_t bytes; /* of data that follows */
};

#endif
