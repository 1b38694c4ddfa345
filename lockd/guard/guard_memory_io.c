/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_memory_io.c - what a guard remembers until the machine reboots; see guard_memory_io.h.
 *
 * The file: boot id (16 bytes), key (8), found_open (4), is_dirty (1), is_ejected (1), CRC-32C of these (4).
 * Bit 1 of is_dirty is is_detached.
 */
#include "lockd/guard/guard_memory_io.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "host/file.h"
#include "host/machine.h"
#include "host/trust.h"

#define FILE_PREFIX "lockd-%016" PRIx64 "-%u."
#define FILE_SUFFIX ".guard"

enum { BODY_BYTES = 30, FILE_BYTES = BODY_BYTES + 4 };

static void memory_out(uint8_t bytes[FILE_BYTES], const struct guard_file *file,
		       const struct guard_memory *memory)
{
	struct bytes_out out = bytes_out(bytes, FILE_BYTES);

	bytes_put_block(&out, file->boot, MACHINE_BYTES);
	bytes_put64(&out, memory->key);
	bytes_put32(&out, memory->found_open);
	bytes_put8(&out, (uint8_t)(memory->is_dirty | memory->is_detached << 1));
	bytes_put8(&out, memory->is_ejected);
	bytes_put32(&out, crc32c(bytes, BODY_BYTES));
}

/* 0, or -1: damaged. */
static int memory_read(const struct guard_file *file, struct guard_memory *memory)
{
	uint8_t bytes[FILE_BYTES], boot[MACHINE_BYTES];
	struct bytes_in in;

	if (pread(file->fd, bytes, FILE_BYTES, 0) != FILE_BYTES)
		return -1;
	in = bytes_in(bytes, FILE_BYTES);
	bytes_get_block(&in, boot, MACHINE_BYTES);
	memory->key = bytes_get64(&in);
	memory->found_open = bytes_get32(&in);
	memory->is_dirty = bytes_get8(&in);
	memory->is_detached = memory->is_dirty >> 1;
	memory->is_dirty &= 1;
	memory->is_ejected = bytes_get8(&in);
	if (bytes_get32(&in) != crc32c(bytes, BODY_BYTES))
		return -1;
	if (memcmp(boot, file->boot, MACHINE_BYTES) != 0)
		*memory = (struct guard_memory){ 0 };
	return 0;
}

int guard_memory_keep(const struct guard_file *file, const struct guard_memory *memory,
		      struct err *err)
{
	uint8_t bytes[FILE_BYTES];

	memory_out(bytes, file, memory);
	if (pwrite(file->fd, bytes, FILE_BYTES, 0) == FILE_BYTES)
		return 0;
	return err_set(err, RC_INTERNAL, "check lockd's --run-dir",
		       "the state of its data disks cannot be noted: %s", strerror(errno));
}

int guard_memory_open(struct guard_file *file, const struct lockd *lockd, const char *lock,
		      struct guard_memory *memory, struct err *err)
{
	uint8_t machine[MACHINE_BYTES], bytes[FILE_BYTES];
	char path[PATH_MAX];

	file->fd = -1;
	*memory = (struct guard_memory){ 0 };
	if (machine_identify(machine, file->boot, err))
		return err->rc;
	snprintf(path, sizeof path, "%s/" FILE_PREFIX "%s" FILE_SUFFIX, lockd->options.run_dir,
		 lockd->super.head.cluster, lockd->options.node, lock);
	/* The name of a lock may have slashes, and has no plus. */
	for (char *at = path + strlen(lockd->options.run_dir) + 1; (at = strchr(at, '/'));)
		*at = '+';
	memory_out(bytes, file, memory);
	if (access(path, F_OK) == 0 || file_replace(path, (const char *)bytes, FILE_BYTES) == 0)
		file->fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	if (file->fd < 0)
		return err_set(err, RC_INTERNAL, "check --run-dir", "%s: %s", path,
			       strerror(errno));
	if (trust_check(path, TRUST_FILE, err))
		return err->rc;
	if (memory_read(file, memory) == 0)
		return 0;
	daemon_log(DAEMON_FAULT, "%s: is damaged, so this machine may have been ejected; reboot it",
		   path);
	*memory = (struct guard_memory){ .key = UINT64_MAX /* nobody has it */, .is_ejected = 1 };
	return guard_memory_keep(file, memory, err);
}

int guard_memory_list(const struct lockd *lockd, json_t *locks, struct err *err)
{
	DIR *folder = opendir(lockd->options.run_dir);
	char prefix[48], lock[NAME_MAX + 1];

	if (!folder && errno == ENOENT)
		return 0;
	if (!folder)
		return err_set(err, RC_INTERNAL, "check --run-dir", "%s: %s",
			       lockd->options.run_dir, strerror(errno));
	snprintf(prefix, sizeof prefix, FILE_PREFIX, lockd->super.head.cluster,
		 lockd->options.node);
	for (const struct dirent *entry; (entry = readdir(folder));) {
		char *suffix;

		if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
			continue;
		snprintf(lock, sizeof lock, "%s", entry->d_name + strlen(prefix));
		suffix = strrchr(lock, '.');
		if (!suffix || strcmp(suffix, FILE_SUFFIX) != 0)
			continue;
		*suffix = '\0';
		for (char *at = lock; (at = strchr(at, '+'));)
			*at = '/';
		json_array_append_new(locks, json_string(lock));
	}
	closedir(folder);
	return 0;
}
