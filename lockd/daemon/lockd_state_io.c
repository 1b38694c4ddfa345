/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_state_io.c - lock file, last incarnation, last write; see lockd_state_io.h.
 */
#include "lockd/daemon/lockd_state_io.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "host/clock.h"
#include "host/file.h"
#include "host/machine.h"
#include "host/trust.h"

enum { KEEPER_STACK_BYTES = 64 * 1024, KEEPER_PATIENCE_MS = 1000, CLUSTERS_KEPT = 64 };

/* What the next process of this boot finds. */
struct shared {
	struct hb_former former;
	struct witness_memory memory;
	int survives; /* as lockd_state_survives() says; the next process goes by survives_path */
	uint8_t dying_boot[MACHINE_BYTES]; /* by its id, for a run directory may outlast the boot */
	struct hb_handover handover;
	mono_t since; /* when this memory began, on that boot: */
	uint8_t since_boot[MACHINE_BYTES];
};

/* What the next boot finds. */
struct decisions {
	struct witness_memory memory;
	uint64_t checksum;
};

/* Threads that write a file. They may outlive the state. */
static atomic_uint keepers;

struct lockd_state {
	int lock_fd, is_draining, is_confirmed;
	char lock_path[PATH_MAX], path[PATH_MAX], decisions_path[PATH_MAX], survives_path[PATH_MAX];
	uint32_t incarnation;
	uint8_t boot[MACHINE_BYTES];
	struct decisions kept;
	struct shared *last;   /* shared, or else: */
	struct shared forgets; /* with the process */
};

/* A file of the state may be missing. But nobody else may be able to change or remove it. */
static int is_exposed(const char *path, struct err *err)
{
	return trust_check(path, TRUST_FILE, err) == RC_CONFIG;
}

/* ---- the lock ---- */

static int lock_busy(const struct lockd_state *state, const struct lockd *lockd, struct err *err)
{
	char text[32] = "";
	ssize_t got = pread(state->lock_fd, text, sizeof text - 1, 0);

	text[got > 0 ? strcspn(text, "\n") : 0] = '\0';
	return err_set(err, RC_BUSY, "stop it first, or give this one another --node",
		       "node %u of cluster \"%s\": another lockd of this machine serves it "
		       "(process %s)",
		       lockd->options.node, lockd->super.cluster_name, text[0] ? text : "?");
}

static int lock_take(struct lockd_state *state, const struct lockd *lockd, struct err *err)
{
	if (folder_make(lockd->options.run_dir, FOLDER_UNLISTED) == 0)
		state->lock_fd = open(state->lock_path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
				      0600);
	if (state->lock_fd < 0)
		return err_set(err, RC_INTERNAL, "run it as root, or give another --run-dir",
			       "%s: %s", state->lock_path, strerror(errno));
	if (trust_check(state->lock_path, TRUST_FILE, err))
		return err->rc;
	if (flock(state->lock_fd, LOCK_EX | LOCK_NB) != 0)
		return lock_busy(state, lockd, err);
	/* For humans alone. */
	if (ftruncate(state->lock_fd, 0) != 0 || dprintf(state->lock_fd, "%d\n", getpid()) < 0)
		daemon_log(DAEMON_WARN, "%s: %s", state->lock_path, strerror(errno));
	return 0;
}

/* ---- the incarnation ---- */

static void incarnation_read(struct lockd_state *state)
{
	char text[32] = "";
	unsigned long number;
	struct err err = { 0 };
	int fd = trust_open(state->path, TRUST_FILE, &err);
	ssize_t got = fd < 0 ? -1 : read(fd, text, sizeof text - 1);
	char *end;

	if (fd >= 0)
		close(fd);
	if (got <= 0) {
		if (fd >= 0 || errno != ENOENT)
			daemon_log(DAEMON_WARN,
				   "%s: cannot be read; the disks alone know the last "
				   "incarnation",
				   state->path);
		return;
	}
	number = strtoul(text, &end, 10);
	if (*end != '\n' || number >= UINT32_MAX)
		daemon_log(DAEMON_WARN,
			   "%s: is no number; the disks alone know the last incarnation",
			   state->path);
	else
		state->incarnation = (uint32_t)number;
}

uint32_t lockd_state_incarnation(const struct lockd *lockd)
{
	return lockd->state->incarnation;
}

struct keeper {
	char path[PATH_MAX];
	const char *what;
	size_t bytes;
	char data[];
};

static void *keeper_main(void *arg)
{
	struct keeper *keeper = arg;

	if (folder_make_for(keeper->path, FOLDER_UNLISTED) ||
	    file_replace(keeper->path, keeper->data, keeper->bytes))
		daemon_log(DAEMON_WARN, "%s: %s; the disks alone know the last %s", keeper->path,
			   strerror(errno), keeper->what);
	free(keeper);
	keepers--;
	return NULL;
}

/* A thread of its own: the file system of the state may hang like any other. */
static void keep(const char path[PATH_MAX], const char *what, const void *data, size_t bytes)
{
	struct keeper *keeper = malloc(sizeof *keeper + bytes);
	pthread_attr_t attr;
	pthread_t thread;
	sigset_t all, old;
	int rc;

	if (!keeper)
		abort();
	memcpy(keeper->path, path, sizeof keeper->path);
	keeper->what = what;
	keeper->bytes = bytes;
	memcpy(keeper->data, data, bytes);
	keepers++;
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, KEEPER_STACK_BYTES);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	rc = pthread_create(&thread, &attr, keeper_main, keeper);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	pthread_attr_destroy(&attr);
	if (rc == 0)
		return;
	daemon_log(DAEMON_WARN, "%s: no thread: %s", keeper->path, strerror(rc));
	free(keeper);
	keepers--;
}

void lockd_state_keep(struct lockd *lockd, uint32_t incarnation)
{
	char text[16];
	int length = snprintf(text, sizeof text, "%" PRIu32 "\n", incarnation);

	lockd->state->incarnation = incarnation;
	keep(lockd->state->path, "incarnation", text, (size_t)length);
}

/* ---- decisions ---- */

static void decisions_read(struct lockd_state *state, struct lockd *lockd)
{
	struct witness *witness = &lockd->witness;
	struct decisions *kept = &state->kept;
	struct err err = { 0 };
	int fd;

	witness->memory = &state->last->memory;
	witness->disks = lockd->disks_count;
	witness->nodes_max = lockd->super.nodes_max;
	witness->locks_max = lockd->super.locks_max;
	if (access(state->decisions_path, F_OK) != 0)
		return;
	fd = trust_open(state->decisions_path, TRUST_FILE, &err);
	if (fd < 0 || read(fd, kept, sizeof *kept) != sizeof *kept ||
	    kept->checksum != crc32c(&kept->memory, sizeof kept->memory)) {
		daemon_log(DAEMON_WARN, "%s: %s; the disks alone know the last decisions",
			   state->decisions_path, fd < 0 ? "cannot be read" : "is damaged");
		memset(kept, 0, sizeof *kept);
	}
	if (fd >= 0)
		close(fd);
	witness->memory->joined |= kept->memory.joined;
	for (unsigned i = 0; i <= witness->locks_max; i++)
		witness_learn(witness, i, kept->memory.marks[i]);
}

void lockd_state_look(struct lockd *lockd)
{
	struct decisions *kept = &lockd->state->kept;

	if (keepers > 0 || lockd->state->is_draining ||
	    memcmp(&kept->memory, lockd->witness.memory, sizeof kept->memory) == 0)
		return;
	kept->memory = *lockd->witness.memory;
	kept->checksum = crc32c(&kept->memory, sizeof kept->memory);
	keep(lockd->state->decisions_path, "decisions", kept, sizeof *kept);
}

int lockd_state_drain(struct lockd *lockd)
{
	if (lockd->state)
		lockd->state->is_draining = 1;
	return keepers > 0;
}

static void keepers_wait(void)
{
	const mono_t until = mono_add_ms(clock_now(), KEEPER_PATIENCE_MS);

	while (keepers > 0 && !mono_reached(clock_now(), until))
		clock_sleep_until(mono_add_ms(clock_now(), 1));
}

/* ---- initialisations ---- */

/* Each `disk init` draws a new cluster id, and marks are kept by that id. So an image from before it would escape
 * them. A file for each device lists the ids that this node has served there, the newest first. The superblock's
 * count of initialisations is of no use, because a wiped disk counts anew. */
struct initialisations {
	char path[PATH_MAX];
	uint64_t ids[1 + CLUSTERS_KEPT]; /* that of the superblock, and then the file */
};

static int initialisations_check(const struct lockd *lockd, const struct disk *disk,
				 const struct super_record *super, struct initialisations *it,
				 struct err *err)
{
	const char *device = disk_facts(disk)->lasting;
	const char *name = device[0] ? device : super->cluster_name;
	const size_t bytes = sizeof it->ids - sizeof it->ids[0];
	int fd;

	*it = (struct initialisations){ .ids = { super->head.cluster } };
	snprintf(it->path, sizeof it->path, "%s/lockd-%08" PRIx32 "-%u.clusters",
		 lockd->options.state_dir, crc32c(name, strlen(name)), lockd->options.node);
	fd = trust_open(it->path, TRUST_FILE, err);
	if (fd < 0)
		return err->rc == RC_CONFIG ? RC_CONFIG : 0;
	if (read(fd, it->ids + 1, bytes) != (ssize_t)bytes)
		daemon_log(DAEMON_WARN, "%s: is damaged; an old image of the disk may pass",
			   it->path);
	close(fd);
	for (size_t i = 2; i <= CLUSTERS_KEPT && it->ids[1] != it->ids[0]; i++)
		if (it->ids[i] == it->ids[0])
			return err_set(
				err, RC_CONFIG,
				"stop lockd on all nodes, then run holdfast disk init --force; or, "
				"if the other nodes run on it, remove that file",
				"%s: is an old image: this node has seen the disk initialised "
				"again since (%s)",
				disk_name(disk), it->path);
	return 0;
}

int lockd_state_image_check(const struct lockd *lockd, const struct disk *disk,
			    const struct super_record *super, struct err *err)
{
	struct initialisations known;

	return initialisations_check(lockd, disk, super, &known, err);
}

static const char *served_path(const struct lockd *lockd, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/lockd-%u.served", lockd->options.state_dir,
		 lockd->options.node);
	return path;
}

uint64_t lockd_state_cluster(const struct lockd *lockd)
{
	char path[PATH_MAX], bytes[sizeof(uint64_t) + 1];
	struct err ignored;
	uint64_t id = 0;

	if (!is_exposed(served_path(lockd, path), &ignored) &&
	    file_read(path, bytes, sizeof bytes) == sizeof id)
		memcpy(&id, bytes, sizeof id);
	return id;
}

static void initialisations_note(const struct lockd *lockd, int may_supersede)
{
	const uint64_t served = lockd_state_cluster(lockd), id = lockd->super.head.cluster;
	int is_in_force = may_supersede || !served;
	char path[PATH_MAX];
	struct initialisations known;
	struct err ignored;

	for (unsigned d = 0; d < lockd->disks_count; d++) {
		const struct disk *disk = lockd->disks[d].disk;

		if (!disk || initialisations_check(lockd, disk, &lockd->super, &known, &ignored) ||
		    known.ids[1] == known.ids[0] || (known.ids[1] && !may_supersede))
			continue;
		keep(known.path, "initialisation", known.ids,
		     sizeof known.ids - sizeof known.ids[0]);
		keepers_wait();
		is_in_force = 1;
	}
	if (is_in_force && id && id != served) {
		keep(served_path(lockd, path), "cluster", &id, sizeof id);
		keepers_wait();
	}
}

void lockd_state_confirm(const struct lockd *lockd)
{
	if (!lockd->state->is_confirmed)
		initialisations_note(lockd, 1);
	lockd->state->is_confirmed = 1;
}

/* ---- what was written last ---- */

/* In the run directory, so that it ends with the boot. */
static int last_open(struct lockd_state *state, const struct lockd *lockd, struct err *err)
{
	char path[PATH_MAX];
	void *memory = MAP_FAILED;
	int fd;

	snprintf(path, sizeof path, "%s/lockd-%016" PRIx64 "-%u.last", lockd->options.run_dir,
		 lockd->super.head.cluster, lockd->options.node);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd >= 0 && trust_check(path, TRUST_FILE, err)) {
		close(fd);
		return err->rc;
	}
	/* Room is made now, as there may be none when it is written. */
	if (fd >= 0 && posix_fallocate(fd, 0, sizeof *state->last) == 0)
		memory = mmap(NULL, sizeof *state->last, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (fd >= 0)
		close(fd);
	state->last = memory == MAP_FAILED ? &state->forgets : memory;
	if (memory == MAP_FAILED)
		daemon_log(
			DAEMON_WARN,
			"%s: cannot be shared; after a restart lockd waits until its old lease is "
			"over",
			path);
	state->last->survives = access(state->survives_path, F_OK) == 0;
	if (memcmp(state->last->since_boot, state->boot, MACHINE_BYTES) != 0) {
		state->last->since = clock_now();
		state->last->handover = (struct hb_handover){ 0 }; /* by another boot's clock */
		/* In this order, for the process may be killed between the two. */
		atomic_signal_fence(memory_order_seq_cst);
		memcpy(state->last->since_boot, state->boot, MACHINE_BYTES);
	}
	return 0;
}

mono_t lockd_state_since(const struct lockd *lockd)
{
	return lockd->state->last->since;
}

struct hb_former *lockd_state_last(const struct lockd *lockd)
{
	return &lockd->state->last->former;
}

struct hb_handover *lockd_state_handover(const struct lockd *lockd)
{
	return &lockd->state->last->handover;
}

int lockd_state_survives(const struct lockd *lockd)
{
	return lockd->state->last->survives;
}

/* An empty file needs no room in a full run directory. Without it, the next lockd keeps to our deadline. */
void lockd_state_survives_set(const struct lockd *lockd)
{
	struct lockd_state *state = lockd->state;

	if (state->last->survives)
		return;
	state->last->survives = 1;
	if (!lockd_state_is_dying(lockd) && mknod(state->survives_path, S_IFREG | 0600, 0) != 0)
		daemon_log(DAEMON_WARN,
			   "%s: %s; a crash of lockd may reset this machine: make room there",
			   state->survives_path, strerror(errno));
}

int lockd_state_survives_clear(const struct lockd *lockd, struct err *err)
{
	struct lockd_state *state = lockd->state;

	state->last->survives = 0;
	if (unlink(state->survives_path) != 0 && errno != ENOENT)
		return err_set(err, RC_INTERNAL, "remove it, or give another --run-dir", "%s: %s",
			       state->survives_path, strerror(errno));
	return 0;
}

void lockd_state_dying_note(const struct lockd *lockd)
{
	memcpy(lockd->state->last->dying_boot, lockd->state->boot, MACHINE_BYTES);
	/* In a full run directory that note ends with the process. The deadline must stay (S4). */
	unlink(lockd->state->survives_path);
}

int lockd_state_is_dying(const struct lockd *lockd)
{
	return memcmp(lockd->state->last->dying_boot, lockd->state->boot, MACHINE_BYTES) == 0;
}

/* ---- start and end ---- */

int lockd_state_open(struct lockd *lockd, struct err *err)
{
	struct lockd_state *state = calloc(1, sizeof *state);
	uint8_t machine[MACHINE_BYTES];
	char path[PATH_MAX];
	int rc;

	if (!state)
		abort();
	lockd->state = state;
	state->lock_fd = -1;
	snprintf(state->lock_path, sizeof state->lock_path, "%s/lockd-%016" PRIx64 "-%u.lock",
		 lockd->options.run_dir, lockd->super.head.cluster, lockd->options.node);
	snprintf(state->survives_path, sizeof state->survives_path,
		 "%s/lockd-%016" PRIx64 "-%u.survives", lockd->options.run_dir,
		 lockd->super.head.cluster, lockd->options.node);
	snprintf(state->path, sizeof state->path, "%s/lockd-%016" PRIx64 "-%u.incarnation",
		 lockd->options.state_dir, lockd->super.head.cluster, lockd->options.node);
	snprintf(state->decisions_path, sizeof state->decisions_path,
		 "%s/lockd-%016" PRIx64 "-%u.decisions", lockd->options.state_dir,
		 lockd->super.head.cluster, lockd->options.node);
	if (is_exposed(state->path, err) || is_exposed(state->decisions_path, err) ||
	    is_exposed(state->survives_path, err) || is_exposed(served_path(lockd, path), err))
		return RC_CONFIG;
	rc = lock_take(state, lockd, err);
	for (unsigned d = 0; rc == 0 && d < lockd->disks_count; d++)
		if (lockd->disks[d].disk)
			rc = lockd_state_image_check(lockd, lockd->disks[d].disk, &lockd->super,
						     err);
	if (rc == 0)
		rc = machine_identify(machine, state->boot, err);
	if (rc == 0)
		rc = last_open(state, lockd, err);
	if (rc)
		return rc;
	initialisations_note(lockd, !lockd->options.cluster);
	incarnation_read(state);
	decisions_read(state, lockd);
	return 0;
}

void lockd_state_close(struct lockd *lockd)
{
	if (!lockd->state)
		return;
	if (lockd->state->last) {
		keepers_wait();
		lockd_state_look(lockd);
		keepers_wait();
	}
	/* S7: a write may still land. */
	if (disk_any_waits())
		return;
	if (lockd->state->last && lockd->state->last != &lockd->state->forgets)
		munmap(lockd->state->last, sizeof *lockd->state->last);
	/* The file stays: to take it away would let two processes lock two files of one name. */
	if (lockd->state->lock_fd >= 0)
		close(lockd->state->lock_fd);
	free(lockd->state);
	lockd->state = NULL;
}
