/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_memory_io.c - what a guard remembers until the machine reboots; see guard_memory_io.h.
 *
 * The file: boot id (16 bytes), key (8), found_open (4), is_dirty (1), is_ejected (1), CRC-32C of these (4).
 * Bit 1 of is_dirty is is_detached, and bit 2 is is_by_hand.
 * The hashes of the disks follow (4 each); a file of an older lockd lacks them.
 */
#include "lockd/guard/guard_memory_io.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "host/file.h"
#include "host/machine.h"
#include "host/trust.h"

#define FILE_PREFIX "lockd-%016" PRIx64 "-%u."
#define FILE_SUFFIX ".guard"

enum {
	BODY_BYTES = 30,
	HEAD_BYTES = BODY_BYTES + 4,
	FILE_BYTES = HEAD_BYTES + 4 * GUARD_DISKS_MAX
};

uint32_t guard_disk_hash(const char *id)
{
	return crc32c(id, strlen(id)) | 1;
}

static void memory_out(uint8_t bytes[FILE_BYTES], const struct guard_file *file,
		       const struct guard_memory *memory)
{
	struct bytes_out out = bytes_out(bytes, FILE_BYTES);

	bytes_put_block(&out, file->boot, MACHINE_BYTES);
	bytes_put64(&out, memory->key);
	bytes_put32(&out, memory->found_open);
	bytes_put8(&out,
		   (uint8_t)(memory->is_dirty | memory->is_detached << 1 | file->is_by_hand << 2));
	bytes_put8(&out, memory->is_ejected);
	bytes_put32(&out, crc32c(bytes, BODY_BYTES));
	for (unsigned d = 0; d < GUARD_DISKS_MAX; d++)
		bytes_put32(&out, file->disks[d]);
}

int guard_memory_read(struct guard_file *file, struct guard_memory *memory)
{
	uint8_t bytes[FILE_BYTES] = { 0 }, boot[MACHINE_BYTES];
	struct bytes_in in;

	if (pread(file->fd, bytes, FILE_BYTES, 0) < HEAD_BYTES)
		return -1;
	in = bytes_in(bytes, FILE_BYTES);
	bytes_get_block(&in, boot, MACHINE_BYTES);
	memory->key = bytes_get64(&in);
	memory->found_open = bytes_get32(&in);
	memory->is_dirty = bytes_get8(&in);
	memory->is_detached = memory->is_dirty >> 1 & 1;
	file->is_by_hand = memory->is_dirty >> 2 & 1;
	memory->is_dirty &= 1;
	memory->is_ejected = bytes_get8(&in);
	if (bytes_get32(&in) != crc32c(bytes, BODY_BYTES))
		return -1;
	for (unsigned d = 0; d < GUARD_DISKS_MAX; d++)
		file->disks[d] = bytes_get32(&in);
	if (memcmp(boot, file->boot, MACHINE_BYTES) != 0) {
		*memory = (struct guard_memory){ 0 };
		file->is_by_hand = 0;
	}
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
		       "the state of its data disks cannot be noted: %s",
		       strerror(file->fd < 0 ? ENOSPC : errno));
}

int guard_memory_open(struct guard_file *file, const struct lockd *lockd, const char *lock,
		      struct guard_memory *memory, struct err *err)
{
	uint8_t machine[MACHINE_BYTES], bytes[FILE_BYTES];
	char path[PATH_MAX];

	*file = (struct guard_file){ .fd = -1 };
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
		return err_set(err, errno == ENOSPC ? RC_BUSY : RC_INTERNAL, "check --run-dir",
			       "%s: %s", path, strerror(errno));
	if (trust_check(path, TRUST_FILE, err))
		return err->rc;
	/* If this fails, another lockd errs on the safe side. */
	flock(file->fd, LOCK_EX | LOCK_NB);
	if (guard_memory_read(file, memory) == 0)
		return 0;
	daemon_log(DAEMON_FAULT, "%s: is damaged, so this machine may have been ejected; reboot it",
		   path);
	*memory = (struct guard_memory){ .key = UINT64_MAX /* nobody has it */, .is_ejected = 1 };
	return guard_memory_keep(file, memory, err);
}

/* ---- the files of all guards ---- */

/* `name` is a file's, and is overwritten. */
static void former_name(struct guard_former *former, const struct lockd *lockd, char *name)
{
	char prefix[48], *lock = strchr(name, '.') + 1;

	snprintf(prefix, sizeof prefix, FILE_PREFIX, lockd->super.head.cluster,
		 lockd->options.node);
	if (strncmp(name, prefix, (size_t)(strrchr(prefix, '-') - prefix)) != 0)
		return;
	former->is_own_node = strncmp(name, prefix, strlen(prefix)) == 0;
	lock[strlen(lock) - strlen(FILE_SUFFIX)] = '\0';
	for (char *at = lock; (at = strchr(at, '+'));)
		*at = '/';
	former->lock = lock;
}

static int is_served(const struct guard_file *file)
{
	return flock(file->fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

static int former_read(const struct lockd *lockd, const char *name, guard_former_found *found,
		       void *context, struct err *err)
{
	struct guard_file file = { .fd = -1 };
	struct guard_former former = { .disks = file.disks };
	struct guard_memory memory;
	uint8_t machine[MACHINE_BYTES];
	char path[PATH_MAX];

	if (machine_identify(machine, file.boot, err))
		return err->rc;
	snprintf(path, sizeof path, "%s/%s", lockd->options.run_dir, name);
	file.fd = trust_open(path, TRUST_FILE, err);
	if (file.fd < 0)
		return err->rc;
	snprintf(path, sizeof path, "%s", name);
	former_name(&former, lockd, path);
	former.is_ejected = guard_memory_read(&file, &memory) != 0 || memory.is_ejected;
	if (former.is_ejected || (memory.is_dirty && (former.is_own_node || !is_served(&file))))
		found(&former, context);
	close(file.fd);
	return 0;
}

int guard_formers_each(const struct lockd *lockd, guard_former_found *found, void *context,
		       struct err *err)
{
	DIR *folder = opendir(lockd->options.run_dir);
	int rc = 0;

	if (!folder && errno == ENOENT)
		return 0;
	if (!folder)
		return err_set(err, RC_INTERNAL, "check --run-dir", "%s: %s",
			       lockd->options.run_dir, strerror(errno));
	for (const struct dirent *entry; rc == 0 && (entry = readdir(folder));)
		if (fnmatch("lockd-*.*" FILE_SUFFIX, entry->d_name, 0) == 0)
			rc = former_read(lockd, entry->d_name, found, context, err);
	closedir(folder);
	return rc;
}
