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
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/file.h"
#include "host/trust.h"

enum { KEEPER_STACK_BYTES = 64 * 1024 };

struct lockd_state {
	int lock_fd;
	char lock_path[PATH_MAX], path[PATH_MAX];
	uint32_t incarnation;
	struct hb_former *last;	  /* shared, or else: */
	struct hb_former forgets; /* with the process */
};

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
	if (folder_make(lockd->options.run_dir, 0755) == 0)
		state->lock_fd = open(state->lock_path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
				      0600);
	if (state->lock_fd < 0)
		return err_set(err, RC_INTERNAL, "run it as root, or give another --run-dir",
			       "%s: %s", state->lock_path, strerror(errno));
	if (flock(state->lock_fd, LOCK_EX | LOCK_NB) != 0)
		return lock_busy(state, lockd, err);
	/* For humans alone. */
	if (ftruncate(state->lock_fd, 0) != 0 || dprintf(state->lock_fd, "%d\n", getpid()) < 0)
		lockd_log(LOCKD_WARN, "%s: %s", state->lock_path, strerror(errno));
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

	if (err.rc == RC_CONFIG) {
		lockd_log(LOCKD_WARN,
			  "%s; until then the disks alone know the last incarnation; %s", err.text,
			  err.next);
		return;
	}
	if (fd >= 0)
		close(fd);
	if (got <= 0) {
		if (fd >= 0 || errno != ENOENT)
			lockd_log(LOCKD_WARN,
				  "%s: cannot be read; the disks alone know the last "
				  "incarnation",
				  state->path);
		return;
	}
	number = strtoul(text, &end, 10);
	if (*end != '\n' || number >= UINT32_MAX)
		lockd_log(LOCKD_WARN, "%s: is no number; the disks alone know the last incarnation",
			  state->path);
	else
		state->incarnation = (uint32_t)number;
}

struct keeper {
	char path[PATH_MAX];
	uint32_t incarnation;
};

static int keep(const struct keeper *keeper)
{
	char text[16];
	int length = snprintf(text, sizeof text, "%" PRIu32 "\n", keeper->incarnation);

	if (folder_make_for(keeper->path, 0755) != 0)
		return -1;
	return file_replace(keeper->path, text, (size_t)length);
}

static void *keeper_main(void *arg)
{
	struct keeper *keeper = arg;

	if (keep(keeper))
		lockd_log(LOCKD_WARN, "%s: %s; the disks alone know the last incarnation",
			  keeper->path, strerror(errno));
	free(keeper);
	return NULL;
}

uint32_t lockd_state_incarnation(const struct lockd *lockd)
{
	return lockd->state->incarnation;
}

/* A thread of its own: the file system of the state may hang like any other. */
void lockd_state_keep(struct lockd *lockd, uint32_t incarnation)
{
	struct keeper *keeper = malloc(sizeof *keeper);
	pthread_attr_t attr;
	pthread_t thread;
	sigset_t all, old;
	int rc;

	if (!keeper)
		abort();
	lockd->state->incarnation = incarnation;
	memcpy(keeper->path, lockd->state->path, sizeof keeper->path);
	keeper->incarnation = incarnation;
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
	lockd_log(LOCKD_WARN, "%s: no thread: %s", keeper->path, strerror(rc));
	free(keeper);
}

/* ---- what was written last ---- */

/* In the run directory, so that it ends with the boot. */
static void last_open(struct lockd_state *state, const struct lockd *lockd)
{
	char path[PATH_MAX];
	void *memory = MAP_FAILED;
	int fd;

	snprintf(path, sizeof path, "%s/lockd-%016" PRIx64 "-%u.last", lockd->options.run_dir,
		 lockd->super.head.cluster, lockd->options.node);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	/* Room is made now, as there may be none when it is written. */
	if (fd >= 0 && posix_fallocate(fd, 0, sizeof *state->last) == 0)
		memory = mmap(NULL, sizeof *state->last, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (fd >= 0)
		close(fd);
	state->last = memory == MAP_FAILED ? &state->forgets : memory;
	if (memory == MAP_FAILED)
		lockd_log(
			LOCKD_WARN,
			"%s: cannot be shared; after a restart lockd waits until its old lease is "
			"over",
			path);
}

struct hb_former *lockd_state_last(const struct lockd *lockd)
{
	return lockd->state->last;
}

/* ---- start and end ---- */

int lockd_state_open(struct lockd *lockd, struct err *err)
{
	struct lockd_state *state = calloc(1, sizeof *state);
	int rc;

	if (!state)
		abort();
	lockd->state = state;
	state->lock_fd = -1;
	snprintf(state->lock_path, sizeof state->lock_path, "%s/lockd-%016" PRIx64 "-%u.lock",
		 lockd->options.run_dir, lockd->super.head.cluster, lockd->options.node);
	snprintf(state->path, sizeof state->path, "%s/lockd-%016" PRIx64 "-%u.incarnation",
		 lockd->options.state_dir, lockd->super.head.cluster, lockd->options.node);
	rc = lock_take(state, lockd, err);
	if (rc)
		return rc;
	incarnation_read(state);
	last_open(state, lockd);
	return 0;
}

void lockd_state_close(struct lockd *lockd)
{
	if (!lockd->state)
		return;
	if (lockd->state->last && lockd->state->last != &lockd->state->forgets)
		munmap(lockd->state->last, sizeof *lockd->state->last);
	/* The file stays: to take it away would let two processes lock two files of one name. */
	if (lockd->state->lock_fd >= 0)
		close(lockd->state->lock_fd);
	free(lockd->state);
	lockd->state = NULL;
}
