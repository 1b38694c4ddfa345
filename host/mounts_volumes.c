/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_volumes.c - ends the containers that have one of the mounts as a volume. Caller: mounts.c.
 *
 * S11: without its volume a container would write into its own layer, and believe that it has stored that. So all its processes
 * count as users, and it loses no mount before they have been killed. Only mount tables are read, for a path may hang, or be
 * closed to root. A mount in another namespace is a volume
 *
 * - if it is the root there, or stands on a file system of that namespace's own;
 * - or if that has another root than the machine, unless the mount follows one of the machine by propagation,
 *   or stands on the bare mount point.
 */
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/mounts_parts.h"
#include "host/process.h"

enum { YOUNG_MS = 5000 };

enum role {
	ROLE_COPY,     /* it may be unmounted at once */
	ROLE_DOUBTFUL, /* it is kept until SIGKILL, and nobody is signalled for it */
	ROLE_STARTING, /* it may become a volume, and is kept while that is awaited */
	ROLE_VOLUME,
};

/* One wait for all that this process ends, or a user could prolong it by new namespaces. 0: none has begun. */
static mono_t wait_end;
static int is_waiting;

int mounts_wait_for_container(void)
{
	return is_waiting;
}

static const char *bare;

void mounts_bare_set(const char *point)
{
	bare = point;
}

static int is_machines(const struct space *space)
{
	char own[TEXT_BYTES] = "";

	return space->pid == 1 || (readlink("/proc/self/ns/mnt", own, sizeof own - 1) > 0 &&
				   strcmp(own, space->name) == 0);
}

/* Does it go by propagation when the machine's is unmounted? Of two peers the container's may have been the first. */
static int follows(const struct mounts *mounts, const struct footing *footings, size_t index)
{
	for (size_t i = 0; footings[index].is_reached && i < mounts->count; i++)
		if (footings[i].folder == footings[index].folder &&
		    is_machines(&mounts->all[i].space))
			return 1;
	return 0;
}

static int is_young(pid_t pid)
{
	const int64_t now_ms = clock_now().ns / MONO_NS_PER_MS;
	struct process process;

	return process_look(pid, &process) == 0 &&
	       now_ms - (int64_t)process.start * 1000 / sysconf(_SC_CLK_TCK) < YOUNG_MS;
}

static enum role role_of(const struct mounts *mounts, const struct footing *footings, size_t index)
{
	const struct mount *mount = &mounts->all[index];
	const struct footing *footing = &footings[index];

	/* One inside another goes by that. */
	if (mount->parent || mounts_get(mounts, footing->parent) || is_machines(&mount->space))
		return ROLE_COPY;
	if (strcmp(mount->point, "/") == 0)
		return ROLE_VOLUME;
	if (!footing->folder)
		return ROLE_DOUBTFUL;
	if (footing->is_on_own)
		return ROLE_VOLUME;
	if (footing->is_bare || follows(mounts, footings, index))
		return ROLE_COPY;
	if (footing->has_other_root)
		return ROLE_VOLUME;
	/* A runtime mounts the volumes first, and changes the root afterwards. */
	return is_young(mount->space.pid) ? ROLE_STARTING : ROLE_COPY;
}

static int may_wait(void)
{
	if (!wait_end.ns)
		wait_end = mono_add_ms(clock_now(), YOUNG_MS);
	return mono_before(clock_now(), wait_end);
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

void mounts_containers_end(struct mounts *mounts, int signal)
{
	static struct footing footings[MOUNTS_MAX];
	const struct mount *volumes[MOUNTS_MAX];
	size_t count = 0;

	is_waiting = 0;
	if (mounts->count)
		mounts_footings_find(mounts, bare, footings);
	for (size_t i = 0; i < mounts->count; i++) {
		const struct mount *mount = &mounts->all[i];
		const enum role role = role_of(mounts, footings, i);
		const int waits = role == ROLE_STARTING && may_wait();

		/* Those of one namespace stand together. */
		if (count && volumes[count - 1]->space.pid == mount->space.pid)
			continue;
		if (role == ROLE_VOLUME)
			volumes[count++] = mount;
		is_waiting |= waits && signal == SIGKILL;
		/* A killed process may hang in the kernel, but it writes no more. */
		if (waits || (role != ROLE_COPY && signal != SIGKILL))
			space_keep(mounts, footings, mount->space.pid, role == ROLE_VOLUME);
	}
	mounts_spaces_signal(volumes, count, "as a volume of its container", signal, 0);
}
