/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * folder_io.h - the files of a package that is on this machine.
 *
 * Callers: keeper_io.c, the keeper, cmrunserv and cmhaltserv.
 *
 * The directory is NAME in $HOLDFAST_PACKAGES_DIR, or in /run/holdfast/packages. /run/holdfast is a
 * tmpfs of its own, so no other program fills it. Each file is replaced whole, and never flushed:
 * none outlives the machine. Records are JSON, so that a later version can take them up.
 *
 *	text		as in copy_text_io.h			by whoever starts the keeper
 *	order		struct keeper_order			the same
 *	wish.N		struct keeper_wish for resource N	by cmrunserv and cmhaltserv
 *	added.IP	as in added_io.h			by cmmodnet
 *	bell		a FIFO: an order or a wish has changed, or a ping
 *	alive		locked while a keeper lives
 *	report		struct keeper_report			by the keeper
 *	memory		what the next keeper must know		the same
 *	state.N		what the driver of resource N must know	by that driver
 *
 * clusterd reads some of them too; see cluster/client/keepers_io.h.
 */
#ifndef HOLDFAST_FOLDER_IO_H
#define HOLDFAST_FOLDER_IO_H

#include <jansson.h>
#include <limits.h>
#include <stddef.h>

/* A keeper inherits `alive` here, with a lock of the open file on byte 0. It trades that for a lock
 * of its process on byte 1, which names it, and which its children do not inherit. */
enum { KEEPER_ALIVE_FD = 3 };

/* A member of a struct, and its name in a JSON object. A list of them ends with zeros. */
struct field {
	const char *name;
	size_t offset;
	size_t bytes; /* of a number: 1 for a bool, 4 or 8 */
	bool is_text;
};

#define FIELD_AS(name, type, member)                                                               \
	{ name, offsetof(type, member), sizeof(((type *)0)->member),                               \
	  _Generic(((type *)0)->member, char *: true, default: false) }
#define FIELD(type, member) FIELD_AS(#member, type, member)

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

/* Returns `path`. With "" as the file it is the folder; with "" as the name too, that of all
 * packages. */
const char *keeper_path(char path[PATH_MAX], const char *name, const char *file);

/* "FILE.N"; it lasts until the next call. */
const char *keeper_numbered(const char *file, unsigned number);

/* Is the file system of this folder too full for one more package? */
bool keeper_lacks_room(const char *folder);

/* 0, or -1 with errno. The second takes the reference. */
int keeper_file_put(const char *name, const char *file, const char *text);
int keeper_record_put(const char *name, const char *file, json_t *record);

/* Lock the directory, to change the order of an instance that is detached or was started by hand.
 * Returns a descriptor to close, or -1: there is no folder, or another has kept the lock for
 * `wait_ms`. */
enum { KEEPER_LOCK_MS = 30000 };
int keeper_folder_lock(const char *name, int wait_ms);

/* S1: is it certain that there is no such file? One that cannot be read may say anything. */
int keeper_lacks(const char *name, const char *file);

/* NULL: there is none, or it cannot be read. */
json_t *keeper_record(const char *name, const char *file);

/* The same into a struct. RC_STATE: there is none. RC_INTERNAL: it cannot be read. Both leave zeros
 * in the fields. */
int keeper_record_read(const char *name, const char *file, const struct field *fields, void *to);

/* The bytes in the bell. A ping asks nothing but to be read. */
enum { BELL_RING, BELL_PING };

void keeper_ring(const char *name);

/* Send a ping. Returns 0 if the keeper has not read all that came before. */
int keeper_ping(const char *name);

/* Call `found` for each package that has a folder. 0, or -1 with errno. */
int keepers_each(void (*found)(const char *name));

#endif
