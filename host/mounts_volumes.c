/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_volumes.c - sees to it that no container or sandbox writes to the folder that an unmount uncovers. Caller: mounts.c.
 *
 * S11: it would believe that it has stored that. There are two means.
 *
 * A container ends with its volume: all its processes count as users, and it loses no mount before they have been killed.
 * Only mount tables are read for that, for a path may hang, or be closed to root. A mount in another namespace is a volume
 *
 * - if it is the root there, or stands on a file system of that namespace's own;
 * - or if that has another root than the machine, unless the mount follows one of the machine by propagation,
 *   or stands on the bare mount point;
 * - or if it needs a seal, and none would do: it has a mount inside, or cannot have one.
 *
 * A seal (mounts_seal.c) kills nobody. It takes the place
 *
 * - of any other mount that the machine does not have: that of BindPaths=, or of a container that has not changed its root yet;
 * - of a named volume. Its engine counts it as mounted until it has unmounted something there, and would give the uncovered
 *   folder to the next container.
 *
 * The machine's other mounts get no seal, for systemd and scripts would take it for the mount.
 */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/daemon.h"
#include "host/mounted.h"
#include "host/mounts_parts.h"

enum role {
	ROLE_COPY,     /* it may be unmounted at once */
	ROLE_UNSEALED, /* it may once it has a seal */
	ROLE_HIDDEN,   /* its path does not lead to it now, so it is left alone */
	ROLE_DOUBTFUL, /* it is kept until SIGKILL, and nobody is signalled for it */
	ROLE_VOLUME,
};

static int is_machines(const struct space *space)
{
	char own[TEXT_BYTES] = "";

	return space->pid == 1 || (readlink("/proc/self/ns/mnt", own, sizeof own - 1) > 0 &&
				   strcmp(own, space->name) == 0);
}

/* Has the machine another one on the same folder? */
static int has_twin(const struct mounts *mounts, const struct footing *footings, size_t index)
{
	for (size_t i = 0; i < mounts->count; i++)
		if (i != index && footings[i].folder == footings[index].folder &&
		    is_machines(&mounts->all[i].space))
			return 1;
	return 0;
}

/* Does it go by propagation when the machine's is unmounted? Of two peers the container's may have been the first. */
static int follows(const struct mounts *mounts, const struct footing *footings, size_t index)
{
	return footings[index].is_reached && has_twin(mounts, footings, index);
}

/* Those are unmounted first, and no seal can stay on what is to go. */
static int has_mount_inside(const struct mounts *mounts, const struct footing *footings,
			    size_t index)
{
	for (size_t i = 0; i < mounts->count; i++)
		if (footings[i].parent == mounts->all[index].id && !footings[i].is_stacked)
			return 1;
	return 0;
}

static enum role role_of(const struct mounts *mounts, const struct footing *footings, size_t index)
{
	const struct mount *mount = &mounts->all[index];
	const struct footing *footing = &footings[index];

	/* One inside another goes by that. */
	if (mount->parent || mounts_get(mounts, footing->parent) || footing->is_sealed)
		return ROLE_COPY;
	if (is_machines(&mount->space))
		return mounted_is_named_volume(mount->point) && !footing->is_bare &&
				       (mount->space.pid == 1 || !follows(mounts, footings, index))
			       ? ROLE_UNSEALED
			       : ROLE_COPY;
	if (strcmp(mount->point, "/") == 0)
		return ROLE_VOLUME;
	if (!footing->folder)
		return ROLE_DOUBTFUL;
	if (footing->is_on_own)
		return ROLE_VOLUME;
	if (follows(mounts, footings, index))
		return ROLE_COPY;
	if (footing->has_other_root && !footing->is_bare)
		return ROLE_VOLUME;
	/* The seal of a peer would reach the machine. */
	if ((footing->is_shared || !footing->has_other_root) && has_twin(mounts, footings, index))
		return ROLE_COPY;
	return !footing->is_bare && has_mount_inside(mounts, footings, index) ? ROLE_VOLUME
									      : ROLE_UNSEALED;
}

/* Returns the role that it has afterwards. */
static enum role seal(const struct mounts *mounts, const struct mount *mount,
		      const struct footing *footing, int signal, mono_t until)
{
	const int error = mono_before(clock_now(), until) ? mounts_seal(mount, footing) : ETIMEDOUT;

	if (error == EALREADY || (error == EINVAL && footing->is_bare))
		return ROLE_COPY;
	if (error == ESTALE || error == ESRCH)
		return ROLE_HIDDEN;
	if (error == EINVAL && !is_machines(&mount->space))
		return ROLE_VOLUME;
	if (error == 0)
		daemon_log(DAEMON_WARN, "%s: sealed, so that nothing is written below the mount",
			   mount->point);
	else if (signal == SIGKILL)
		daemon_log(DAEMON_WARN,
			   "%s: cannot be sealed: %s; what is written there stays on this node",
			   mount->point, strerror(error));
	/* At once: after its container has got a signal, the engine might unmount this instead of the seal. */
	if (error == 0 && is_machines(&mount->space) && mounts_unmount(mounts, mount) == 0)
		return ROLE_HIDDEN;
	/* S1: the next attempt looks whether the seal has arrived. Another stop may have made the parent private meanwhile. */
	return ROLE_DOUBTFUL;
}

/* Keep all mounts of that namespace. With `and_twins` also those on the same folders, whose unmounts might propagate. */
static void space_keep(struct mounts *mounts, const struct footing *footings, pid_t pid,
		       int and_twins)
{
	for (size_t i = 0; i < mounts->count; i++) {
		if (mounts->all[i].space.pid != pid)
			continue;
		mounts->all[i].is_kept = 1;
		for (size_t k = 0; and_twins && footings[i].folder && k < mounts->count; k++)
			mounts->all[k].is_kept |= footings[k].folder == footings[i].folder;
	}
}

void mounts_volumes_secure(struct mounts *mounts, const struct mounts_attempt *attempt)
{
	static struct footing footings[MOUNTS_MAX];
	const struct mount *volumes[MOUNTS_MAX];
	size_t count = 0;
	mono_t until;

	if (mounts->count)
		mounts_footings_find(mounts, attempt->bare, footings);
	until = mono_add_ms(clock_now(), ROUND_MS);
	for (size_t i = 0; i < mounts->count; i++) {
		struct mount *mount = &mounts->all[i];
		enum role role = role_of(mounts, footings, i);

		/* Those of one namespace stand together. */
		if (count && volumes[count - 1]->space.pid == mount->space.pid)
			continue;
		if (role == ROLE_UNSEALED)
			role = seal(mounts, mount, &footings[i], attempt->signal, until);
		if (role == ROLE_VOLUME)
			volumes[count++] = mount;
		mount->is_kept |= role == ROLE_HIDDEN;
		/* A killed process may hang in the kernel, but it writes no more. */
		if (role >= ROLE_DOUBTFUL && attempt->signal != SIGKILL)
			space_keep(mounts, footings, mount->space.pid, role == ROLE_VOLUME);
	}
	mounts_spaces_signal(volumes, count, "as a volume of its container", attempt->signal, 0);
}
