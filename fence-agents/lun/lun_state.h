/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lun_state.h - what this node remembers of its keys while it runs: which key it has registered where.
 *
 * Caller: fence_lun. The memory is what makes an ejection final (S10): a key that was registered in
 * this boot and is not on the unit any more was ejected, and the next process of this agent has to
 * know that. So it is written before the key goes to the unit (`entering`), and again after it (`in`).
 * A key that replaces another (NEXT) is written first too. In state `succeeding` it is sent only down paths
 * that carry the old key, so finding it proves that we were not ejected. In state `entering` it proves nothing.
 *
 * The file is bound to the boot. After a reboot only the last incarnation counts, if the folder has survived.
 * Otherwise the first incarnation is derived from the boot id. Two boots in a row then share it once in 65535
 * times. The only harm is that commands still under way from the old boot look like those of the new one.
 *
 *	FENCE_LUN 1
 *	BOOT 7c3e0f...                       the kernel's boot id
 *	INCARNATION 4711                     the last one used
 *	LUN 6001405a... 0x0badcafe00011267 in
 *	NEXT 6001405a... 0x0badcafe00011268 succeeding
 *	END
 *
 * A file that cannot be read is an error and never "nothing": forgetting would let an ejected key back.
 * One process at a time has it open for writing; the others wait.
 * Ownership: fixed arrays; the lock goes with lun_state_close() or the process.
 */
#ifndef HOLDFAST_LUN_STATE_H
#define HOLDFAST_LUN_STATE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/mono.h"
#include "host/disk.h"

enum { LUN_RECORDS_MAX = 64 };

struct lun_record {
	char id[DISK_ID_BYTES]; /* of the unit */
	uint64_t key;
	int is_in;	   /* 0: `entering`; it is not known whether the key was registered */
	uint64_t next;	   /* may have replaced `key`; 0: none */
	int next_succeeds; /* if `next` is registered, it has replaced `key` */
};

struct lun_state {
	char path[PATH_MAX];
	char boot[33];
	uint16_t incarnation; /* last used by this node, in this boot or before; 0: not known */
	struct lun_record records[LUN_RECORDS_MAX];
	size_t records_count;
	int lock_fd; /* -1: opened for reading */
};

/* Read what there is of this node in `folder`. With `writes` the folder is made when it is missing, and
 * the call waits for another process until the deadline: RC_BUSY. */
int lun_state_open(struct lun_state *state, const char *folder, uint32_t cluster, uint16_t node,
		   int writes, mono_t deadline, struct err *err);
void lun_state_close(struct lun_state *state);

/* Replace the file by the state, at once or not at all. */
int lun_state_save(const struct lun_state *state, struct err *err);

const struct lun_record *lun_state_find(const struct lun_state *state, const char *id);
/* Set the unit's key, and forget its next key. RC_CONFIG: no room for another unit. */
int lun_state_put(struct lun_state *state, const char *id, uint64_t key, int is_in,
		  struct err *err);
/* Note the key that is about to replace the unit's present key. */
void lun_state_next_put(struct lun_state *state, const char *id, uint64_t next, int succeeds);
void lun_state_drop(struct lun_state *state, const char *id);

/* The next incarnation of this node, counted as used; never 0. */
uint16_t lun_state_next(struct lun_state *state);

#endif
