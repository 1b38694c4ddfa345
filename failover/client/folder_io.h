/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * folder_io.h - the files of a package that is on this machine.
 *
 * Callers: keeper_io.c, the keeper, cmrunserv and cmhaltserv.
 *
 * The folder is NAME in $HOLDFAST_PACKAGES_DIR, or in /run/holdfast/packages. Records are JSON, for another version
 * may take up what this one has detached. Each is replaced whole, and never flushed: none outlives the machine.
 *
 *	text		as in copy_text_io.h			by whoever starts the keeper
 *	order		struct keeper_order			the same
 *	wish.N		struct keeper_wish for resource N	by cmrunserv and cmhaltserv
 *	bell		a FIFO: one of these has changed, or a ping
 *	reserve		room for all others, when the file system is full
 *	reserve.N	inodes, likewise
 *	alive		locked while a keeper lives; after a failed halt it tells why, to whoever has kept it open
 *	report		struct keeper_report			by the keeper
 *	memory		what the next keeper must know		the same
 *	result.N	how a call has ended			by the child that made it
 *	process.N	the main process of a service		by itself
 *	stray.KIND	what ran before has not stopped yet	by the first start
 *	added.IP	as in added_io.h			by cmmodnet
 *	lasting		an address has no lifetime		by cmmodnet, in a start by hand
 *
 * clusterd reads the text, `is_by_hand` of the order and `state` of the report (cluster/client/keepers_io.h).
 */
#ifndef HOLDFAST_FOLDER_IO_H
#define HOLDFAST_FOLDER_IO_H

#include <jansson.h>
#include <limits.h>
#include <stddef.h>
#include <sys/stat.h>

/* A keeper inherits `alive` here, with a lock of the open file on byte 0. It trades that for a lock of its process on
 * byte 1, which names it, and which its children do not inherit. */
enum { KEEPER_ALIVE_FD = 3 };

/* The stop of a service notes its signals in the mode of process.N, which needs no room. */
enum { PROCESS_GOT_TERM = S_IXGRP, PROCESS_GOT_KILL = S_IXOTH };

/* A member of a struct: an integer of 4 or 8 bytes, or else a text. A list of them ends with zeros. */
struct field {
	const char *name;
	size_t offset, bytes;
};

#define FIELD(type, member) { #member, offsetof(type, member), sizeof(((type *)0)->member) }

json_t *fields_pack(const struct field *fields, const void *from);

/* What the object lacks becomes 0. */
void fields_unpack(const struct field *fields, void *to, const json_t *object);

struct keeper_wish {
	unsigned serial; /* the report repeats it as `wish` once it has been acted on */
	int is_to_run;
	int restarts;	    /* -1: as the package says */
	char command[2048]; /* "": as the package says */
};

extern const struct field keeper_report_fields[], keeper_wish_fields[];

/* Returns `path`. With "" as the file it is the folder; with "" as the name too, that of all packages. */
const char *keeper_path(char path[PATH_MAX], const char *name, const char *file);

/* "FILE.N"; it lasts until the next call. */
const char *keeper_numbered(const char *file, unsigned number);

/* Set room aside for the files of the package. 0, or -1 with errno. */
int keeper_reserve(const char *name);

/* Is the file system of this folder too full for one more package? */
int keeper_lacks_room(const char *folder);

/* symlink(2), if need be with room that the package has set aside. */
int keeper_link_make(const char *name, const char *text, const char *path);

/* Make an empty file of mode 0 unless there is one, if need be of an inode that the package has set aside.
 * 0, or -1 with errno. */
int keeper_mark_make(const char *name, const char *path);

/* Give up one page and one inode of what the package has set aside. Returns 0 if nothing was left. */
int keeper_room_make(const char *name);

/* 0, or -1 with errno. The second takes the reference. */
int keeper_file_put(const char *name, const char *file, const char *text);
int keeper_record_put(const char *name, const char *file, json_t *record);

/* For `lasting`, and for the order of a copy that is detached or runs by hand. The lockd that takes its disks holds it too.
 * Returns a descriptor to close, or -1: there is no folder, or another has kept the lock for `wait_ms`. */
enum { KEEPER_LOCK_MS = 30000 };
int keeper_folder_lock(const char *name, int wait_ms);

/* S1: is it certain that there is no such file? One that cannot be read may say anything. */
int keeper_lacks(const char *name, const char *file);

/* NULL: there is none, or it cannot be read. */
json_t *keeper_record(const char *name, const char *file);

/* The same into a struct. RC_STATE: there is none. RC_INTERNAL: it cannot be read. Both leave zeros in the fields. */
int keeper_record_read(const char *name, const char *file, const struct field *fields, void *to);

/* The bytes in the bell. A ping asks nothing but to be read. */
enum { BELL_RING, BELL_PING };

void keeper_ring(const char *name);

/* Send a ping. Returns 0 if the keeper has not read all that came before. */
int keeper_ping(const char *name);

/* Call `found` for each package that has a folder. 0, or -1 with errno. */
int keepers_each(void (*found)(const char *name));

#endif
