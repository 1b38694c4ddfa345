/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * file_users.h - which processes use certain files? It searches /proc, as fuser(1) does.
 *
 * Callers: unmount.c, device_openers.c. A process uses a file through a descriptor or a memory
 * map, or as its working directory, root or program. No disk and no file server is asked.
 */
#ifndef HOLDFAST_FILE_USERS_H
#define HOLDFAST_FILE_USERS_H

#include <dirent.h>
#include <sys/types.h>

constexpr size_t FILE_USERS_MAX = 1024;
constexpr size_t PROCESS_NAME_BYTES = 48;

struct file_place {
	int mount_id;
	dev_t file_system;
	dev_t block_device; /* 0 unless the file is the node of one */
};

struct file_query {
	bool (*matches)(const struct file_place *file, const void *context);
	const void *context;
	/* S_IWUSR: only files open for writing. S_IRWXU: all but those of O_PATH. 0: all. */
	mode_t access;
};

struct file_users {
	pid_t pids[FILE_USERS_MAX];
	size_t count;
	bool is_incomplete; /* S1: for lack of memory or descriptors, so there may be more */
};

/* Find the users of the matching files, other than the calling process. */
void file_users_find(const struct file_query *query, struct file_users *users);

/* True if the calling process has a descriptor of a matching file. */
[[nodiscard]] bool file_is_open_in_caller(const struct file_query *query);

/* Where does a file lie? `flags`: 0 or AT_SYMLINK_NOFOLLOW. Returns false if it is gone. */
[[nodiscard]] bool file_place_read(int directory, const char *name, int flags,
				   struct file_place *place);

/* The next process in an open /proc, which may be nullptr. Returns 0 at the end. */
pid_t process_next(DIR *proc);

/* Returns `name`, filled with "process 412 (dd)". */
const char *process_name(pid_t pid, char name[PROCESS_NAME_BYTES]);

#endif
