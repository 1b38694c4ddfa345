/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * memory_io.h - what the next clusterd of this boot must know, however this one ends.
 *
 * Callers: the parts of cluster/daemon. It is a small file beside the socket, mapped into memory. So a change costs no
 * system call, cannot fail, and outlives kill -9. The lock on the file keeps a second clusterd away.
 */
#ifndef HOLDFAST_MEMORY_IO_H
#define HOLDFAST_MEMORY_IO_H

#include <stdatomic.h>
#include <string.h>

#include "base/cluster_conf.h"
#include "base/err.h"
#include "cluster/lease_core.h"
#include "cluster/message_wire.h"
#include "host/machine.h"
#include "quorum/store_wire.h"

enum { MEMORY_OWED_MAX = 8, MEMORY_NAME_BYTES = 32 };

/* The processes of the last restart under systemd; see stand_in_io.h. */
struct memory_restart {
	struct memory_process {
		int32_t pid;
		uint64_t start; /* as in struct process */
	} ending, stand_in;
};

/* Zeros: the machine has just booted. An upgrade reads it, so members are only ever added at the end. */
struct memory {
	char boot[MACHINE_BOOT_TEXT_BYTES];
	uint8_t is_halted; /* by an operator */
	uint32_t first;	   /* of the incarnations that the next one follows; 0: it follows none */
	uint32_t incarnation; /* the last of them */
	uint64_t member_since;
	struct store_version trusted;
	uint32_t armed_ms; /* the deadline that is registered at watchdogd; 0: none */
	struct lease_core lease;
	uint32_t published_ms; /* the W that peers count on; 0: none */
	uint8_t is_idle; /* it was started only to take a configuration, or to hand over its log */
	mono_t addresses_until;		 /* as in struct view_action */
	struct view_bounds named_bounds; /* as in struct view_config */
	uint32_t flushed;		 /* as in struct member_io */
	/* A member of this boot has halted in order while it was not lost, and no incarnation has been a member since. */
	uint8_t has_halted_clean;
	/* The node's power was cut, and each view since, up to this one, has it lost and no member. 0: not so. */
	uint64_t cut_until[VIEW_SLOTS];
	uint64_t arbiters; /* the sum of their identities in the last view */
	nodes_t unseen;	   /* lockd has not seen these write since that sum has changed */
	/* The configuration that a member's heir takes, whatever its file says by then (S12). No bytes: not known. */
	uint32_t text_bytes;
	char text[CLUSTER_CONF_BYTES_MAX];
	int is_ejected; /* from data disks: it leaves, and stays out until it has rebooted (S10) */
	struct memory_restart restart;
	/* The last membership of which lockd was told, and its newest view. */
	uint64_t told_since, told_epoch;
	/* Clients whose goodbye watchdogd has not taken; "": none. */
	char owed[MEMORY_OWED_MAX][MEMORY_NAME_BYTES];
	struct log_position committed; /* see log_core_note() */
	/* The members that have confirmed this id of the lock disks in this watch; see same_disks_io.h. */
	int64_t confirmed_watch, confirmed_id;
	nodes_t confirmed;
	nodes_t rivals; /* lost nodes that have certainly had a lease in another view since */
	uint32_t self;	/* the node that all this is of; 0: not known */
	/* The newest table that packaged was shown with quorum in this membership; see table_io.c. */
	struct memory_shown {
		uint64_t epoch, log_epoch, version;
	} shown;
	mono_t addresses_kept_until; /* as in struct view_facts */
	nodes_t unseen_writers;	     /* see same_disks_io.h */
};

/* A kill must not pair an epoch with the length of another. */
static inline void memory_committed_set(struct memory *memory, struct log_position committed)
{
	if (memory->committed.epoch != committed.epoch)
		memory->committed.length = 0;
	atomic_signal_fence(memory_order_seq_cst);
	memory->committed.epoch = committed.epoch;
	atomic_signal_fence(memory_order_seq_cst);
	memory->committed.length = committed.length;
}

/* A kill must not leave half of it. */
static inline void memory_text_set(struct memory *memory, const char *text, size_t bytes)
{
	memory->text_bytes = 0;
	atomic_signal_fence(memory_order_seq_cst);
	memset(memory->text, 0, sizeof memory->text);
	memcpy(memory->text, text, bytes);
	atomic_signal_fence(memory_order_seq_cst);
	memory->text_bytes = (uint32_t)bytes;
}

/* RC_BUSY: another clusterd runs. The memory stays until the process ends. */
int memory_open(struct memory **memory, const char *socket, struct err *err);

/* That part alone, while another clusterd may own the memory. Zeros: there is none of this boot. */
struct memory_restart memory_restart(const char *socket);

/* Would the next clusterd find the file, and trust it? 0 or err->rc. */
int memory_check(const char *socket, struct err *err);

/* Could it open the lock of the state folder? 0 or err->rc. */
int memory_check_lock(struct err *err);

/* The cluster was deleted. With that file systemd would still start clusterd, so it stays only on a machine that was ejected. */
void memory_remove(struct memory *memory, const char *socket);

#endif
