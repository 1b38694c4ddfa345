/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_note_io.c - the note of a command without a control group; see lock_note_io.h.
 */
#include "lockd/locks/lock_note_io.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/file.h"
#include "host/group.h"
#include "host/machine.h"
#include "host/trust.h"

enum { PREFIX_BYTES = 80 };

static int prefix_make(const struct lockd *lockd, char prefix[PREFIX_BYTES], struct err *err)
{
	char boot[MACHINE_BOOT_TEXT_BYTES];
	const int rc = machine_boot_text(boot, err);

	snprintf(prefix, PREFIX_BYTES, "lockd-%016" PRIx64 "-%u-%s.", lockd->super.head.cluster,
		 lockd->options.node, rc ? "" : boot);
	return rc;
}

int lock_note_write(const struct lockd *lockd, char **path, const char *text)
{
	const size_t bytes = strlen(text) + 1; /* the NUL hides the rest of a longer note */
	int fd, rc, flags = O_WRONLY | O_CLOEXEC | O_NOFOLLOW;
	ssize_t written;

	if (!*path) {
		char prefix[PREFIX_BYTES];
		struct err ignored;
		uint64_t id;

		if (prefix_make(lockd, prefix, &ignored))
			return -EIO;
		machine_random(&id, sizeof id);
		if (asprintf(path, "%s/%s%016" PRIx64 ".command", lockd->options.run_dir, prefix,
			     id) < 0)
			abort();
		flags |= O_CREAT | O_EXCL;
	}
	fd = open(*path, flags, 0600);
	if (fd < 0)
		return -errno;
	written = write(fd, text, bytes);
	rc = written < 0 ? -errno : (size_t)written < bytes ? -ENOSPC : 0;
	close(fd);
	return rc;
}

int lock_notes_each(const struct lockd *lockd,
		    void (*found)(const char *path, const char *text, void *context), void *context,
		    struct err *err)
{
	char prefix[PREFIX_BYTES], path[PATH_MAX], text[GROUP_NOTE_BYTES];
	const char *run_dir = lockd->options.run_dir;
	int rc = prefix_make(lockd, prefix, err);
	DIR *folder = rc ? NULL : opendir(run_dir);

	if (!folder && (rc || errno == ENOENT))
		return rc;
	if (!folder)
		return err_set(err, RC_INTERNAL, "check --run-dir", "%s: %s", run_dir,
			       strerror(errno));
	for (const struct dirent *entry; rc == 0 && (entry = readdir(folder));) {
		if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
			continue;
		snprintf(path, sizeof path, "%s/%s", run_dir, entry->d_name);
		if (trust_check(path, TRUST_FILE, err))
			rc = err->rc;
		else if (file_read(path, text, sizeof text) < 0)
			rc = err_set(err, RC_INTERNAL, "check --run-dir", "%s: cannot be read",
				     path);
		else if (text[0])
			found(path, text, context);
		else
			unlink(path); /* its command never began */
	}
	closedir(folder);
	return rc;
}
