/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * trust.h - who could have written this file? Asked before it is believed or run.
 *
 * Callers: whoever reads configuration or secrets, or runs a program that a file names.
 *
 * A file is trusted if only root, the caller, and those who can change this program can have
 * written it. The same must hold for each folder and symbolic link on its path. A sticky folder such as /tmp may be open
 * to all on the way to a file that is only read, because nobody can replace what others have there. No link in it is followed.
 * Root runs nothing from below such a folder, and counts it as another user's when it writes or mounts.
 * The way is walked one folder after the other, by descriptors, so that what was judged is what is
 * opened. The folders of this program are not checked: whoever can write there controls it anyway.
 * No link is followed on a mount with the option nosymfollow.
 * If the caller is not root, the caller's own files may be group-writable.
 */
#ifndef HOLDFAST_TRUST_H
#define HOLDFAST_TRUST_H

#include <limits.h>
#include <sys/stat.h>

#include "base/err.h"

enum trust {
	TRUST_FILE,
	TRUST_SECRET,  /* nobody else may read it either */
	TRUST_SCRIPT,  /* a shell runs it by its path */
	TRUST_PROGRAM, /* the same, and executable */
};

/* Open a regular file to read. Returns the descriptor, or -1 with *err, which names the path, what is
 * wrong and the command that mends it. err->rc is RC_CONFIG; when the system refused it is RC_INTERNAL,
 * errno says why, and err->next is for the caller to fill in. */
int trust_open(const char *path, enum trust kind, struct err *err);

/* The same without keeping it open: 0 or err->rc. Of a program it also judges what its "#!" line names. */
int trust_check(const char *path, enum trust kind, struct err *err);

/* Open a folder with O_PATH, for root to write or mount there. Folders on the way may be other users', and then
 * *foreign (if not NULL) is 1. But no link is followed that they could have placed. What is missing is made, the last
 * folder with `mode`; 0 makes nothing. Returns as trust_open(). */
int trust_folder_open(const char *path, mode_t mode, int *foreign, struct err *err);

/* The same for the folder in which `path` stands; what is missing is made with 0755 if `makes`.
 * *name (if not NULL) is the last word of the path, for openat(2). */
int trust_parent_open(const char *path, int makes, int *foreign, const char **name,
		      struct err *err);

/* Find a file by no link that another user could have placed; the file itself is not judged. Returns its folder, for
 * openat(2) of `name` with O_NOFOLLOW; or RC_CONFIG, or RC_INTERNAL with errno. */
int trust_find(const char *path, char name[NAME_MAX + 1], struct stat *st, struct err *err);

/* May root mount on this path, or from it? Its links must be root's, and lie on the root file system or in memory: any other
 * disk may be a shared one. The path need not exist. Returns 0 or RC_CONFIG. */
int trust_mount_check(const char *path, struct err *err);

#endif
