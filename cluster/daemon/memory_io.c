/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * memory_io.c - the memory of one boot; see memory_io.h.
 */
#include "cluster/daemon/memory_io.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster/client/clusterd_client_io.h"
#include "host/clock.h"
#include "host/cluster_file.h"
#include "host/file.h"
#include "host/trust.h"

enum { PATIENCE_MS = 2000, AGAIN_MS = 5 };

static_assert(offsetof(struct memory, lease.until) == CLUSTERD_LEASE_AT &&
		      offsetof(struct memory, lease.stop_by) == CLUSTERD_LEASE_AT + sizeof(mono_t),
	      "clusterd_lease_read() reads them");
static_assert(offsetof(struct memory, text_bytes) == CLUSTERD_FILE_AT &&
		      offsetof(struct memory, text) == CLUSTERD_FILE_AT + sizeof(uint32_t),
	      "clusterd_file_load() reads them");

/* Returns a descriptor, or an rc. */
static int file_open(const char *path, int access, struct err *err)
{
	/* A node whose disk is frozen, or has become read-only, must still be able to restart. */
	int fd = open(path, access | O_CLOEXEC | O_NOFOLLOW);

	if (fd < 0 && errno == ENOENT)
		fd = open(path, access | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd >= 0)
		return fd;
	return err_set(err, RC_INTERNAL, geteuid() ? "run clusterd as root" : "mend or remove it",
		       "%s: %s", path, strerror(errno));
}

/* Returns a descriptor that stays open for good, or an rc. A killed clusterd takes a moment to let go. */
static int file_own(const char *path, int access, struct err *err)
{
	mono_t until = mono_add_ms(clock_now(), PATIENCE_MS);
	const int fd = file_open(path, access, err);

	if (fd < 0)
		return fd;
	while (flock(fd, LOCK_EX | LOCK_NB) != 0) {
		if (mono_reached(clock_now(), until)) {
			close(fd);
			return err_set(err, RC_BUSY, "see holdfast status",
				       "%s: another clusterd runs", path);
		}
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return fd;
}

static const char *path_of(const char *socket, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s.memory", socket);
	return path;
}

int memory_check(const char *socket, struct err *err)
{
	char path[PATH_MAX];

	return trust_check(path_of(socket, path), TRUST_FILE, err);
}

int memory_check_lock(struct err *err)
{
	char path[PATH_MAX];
	const int fd = file_open(cluster_file_path(path, CLUSTER_FILE_LOCK), O_RDONLY, err);

	if (fd < 0)
		return fd;
	close(fd);
	return 0;
}

struct memory_restart memory_restart(const char *socket)
{
	char path[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES], its[sizeof boot];
	struct memory_restart restart = { 0 };
	struct err ignored;
	const int fd = trust_open(path_of(socket, path), TRUST_FILE, &ignored);

	if (fd < 0)
		return restart;
	if (machine_boot_text(boot, &ignored) || read(fd, its, sizeof its) != sizeof its ||
	    strncmp(boot, its, sizeof boot) != 0 ||
	    pread(fd, &restart, sizeof restart, offsetof(struct memory, restart)) != sizeof restart)
		restart = (struct memory_restart){ 0 };
	close(fd);
	return restart;
}

/* What concerns the machine outlasts its cluster: its ejection (S10), and its debts at watchdogd. */
static void membership_forget(struct memory *memory)
{
	static struct memory kept;

	kept = (struct memory){ .armed_ms = memory->armed_ms,
				.is_ejected = memory->is_ejected,
				.restart = memory->restart };
	memcpy(kept.boot, memory->boot, sizeof kept.boot);
	memcpy(kept.owed, memory->owed, sizeof kept.owed);
	*memory = kept;
}

void memory_remove(struct memory *memory, const char *socket)
{
	char path[PATH_MAX];
	int is_kept = memory->is_ejected;

	for (size_t i = 0; i < MEMORY_OWED_MAX; i++)
		is_kept |= memory->owed[i][0] != '\0';
	membership_forget(memory);
	if (!is_kept)
		unlink(path_of(socket, path));
}

/* Whoever can open the file can lock it while clusterd restarts. A new mode would leave him his descriptor. */
static int folder_own(struct err *err)
{
	char path[PATH_MAX];
	struct err ignored;

	if (trust_check(cluster_file_path(path, CLUSTER_FILE_LOCK), TRUST_SECRET, &ignored) ==
	    RC_CONFIG)
		unlink(path);
	return file_own(path, O_RDONLY, err);
}

int memory_open(struct memory **memory, const char *socket, struct err *err)
{
	char path[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES];
	void *mapped;
	int fd, error;

	if (machine_boot_text(boot, err) || folder_own(err) < 0)
		return err->rc;
	folder_make_for(path_of(socket, path), FOLDER_UNLISTED);
	fd = file_own(path, O_RDWR, err);
	if (fd < 0 || memory_check(socket, err))
		return err->rc;
	error = posix_fallocate(fd, 0, sizeof **memory);
	mapped = mmap(NULL, sizeof **memory, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (error || mapped == MAP_FAILED)
		return err_set(err, RC_INTERNAL, "make room there", "%s: %s", path,
			       strerror(error ? error : errno));
	*memory = mapped;
	if (strncmp((*memory)->boot, boot, sizeof boot) != 0) {
		memset(*memory, 0, sizeof **memory);
		memcpy((*memory)->boot, boot, sizeof boot);
	}
	if (clusterd_deletion_take(socket))
		membership_forget(*memory);
	return 0;
}
