/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * file.h - small files that must survive a crash, and the folders that they live in.
 *
 * Callers: whoever keeps a state between two runs. All functions return -1 with errno on failure.
 *
 * A file is written in four steps:
 *	1. Its content goes to a new file beside it, NAME.THREAD.new, of mode 0600.
 *	2. That file is flushed to the disk.
 *	3. It takes the name, by rename(2): whoever reads sees the old content or the new, whole.
 *	4. The folder is flushed, so that the name survives too.
 * A failure up to step 3, such as a full disk, leaves the old file as it was and no other. A process
 * that is killed leaves its new file behind; no reader looks at it.
 */
#ifndef HOLDFAST_FILE_H
#define HOLDFAST_FILE_H

#include <glob.h>
#include <stddef.h>
#include <sys/types.h>

/* The end of a new file's name, after the id of the thread that writes it. */
#define FILE_NEW_SUFFIX ".new"

/* Write the file, whether or not there is one. */
int file_replace(const char *path, const char *data, size_t size);

/* Write a file whose name must be free in the open folder; else EEXIST. Returns it open for reading
 * and writing. A folder that cannot be flushed is no failure: others may have seen the file. */
int file_create(int folder, const char *name, const char *data, size_t size);

/* Read at most size - 1 bytes and end them with a NUL. Returns their number. */
ssize_t file_read(const char *path, char *text, size_t size);

/* S1: what cannot be read for lack of memory or descriptors is not absent. These are file_read() and glob(3), but they wait until that
 * lack is over. So the caller needs a deadline. `found` may be empty, and goes to globfree(3). */
ssize_t file_read_await(const char *path, char *text, size_t size);
void files_find_await(const char *pattern, glob_t *found);

/* The mode of a folder in which a daemon makes files. Who may list a folder can keep the kernel's lock on it for ever, by
 * reading the list into a page that he serves by FUSE. */
enum { FOLDER_UNLISTED = 0711 };

/* Make a folder and those above it. It gets the mode, the others FOLDER_UNLISTED. One that exists is kept. */
int folder_make(const char *path, mode_t mode);

/* The same for the folder that the file is to stand in. */
int folder_make_for(const char *path, mode_t mode);

/* Flush the folder of a file: until then a crash may take the file's name. */
int folder_sync_of(const char *path);

enum { FOLDER_IDENTITY_BYTES = 64 };

/* S12: what a copy of a folder does not share with it, as "inode N born SECONDS.NANOSECONDS". The roots of two file systems
 * may have one inode. "born" is left out where statx(2) tells no birth time. */
int folder_identify(const char *path, char identity[FOLDER_IDENTITY_BYTES]);

/* Compare two lines that end in such an identity, in either case. "born" counts if both have it. */
int folder_notes_agree(const char *a, const char *b);

#endif
