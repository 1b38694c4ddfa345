/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_note_io.h - the note of a command that has no control group to carry it: a file in --run-dir.
 *
 * Callers: lock_run_io.c. The next lockd of this boot finds the command by it (S11).
 *
 * The file's name has the boot id, and a note ends with its boot. So nothing waits for a disk to store it.
 */
#ifndef HOLDFAST_LOCKD_LOCK_NOTE_IO_H
#define HOLDFAST_LOCKD_LOCK_NOTE_IO_H

#include "lockd/daemon/lockd.h"

/* Write a note. If *path is NULL, a new file is made, and the caller frees *path. 0, or -errno. */
int lock_note_write(const struct lockd *lockd, char **path, const char *text);

/* Call `found` for each note of this boot, cluster and node. 0, or an error: not all could be read. */
int lock_notes_each(const struct lockd *lockd,
		    void (*found)(const char *path, const char *text, void *context), void *context,
		    struct err *err);

#endif
