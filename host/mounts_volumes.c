/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_volumes.c - ends the containers that have one of the mounts as a volume. Caller: mounts.c.
 *
 * S11: without its volume a container would write into its own layer, and believe that it has stored that. So all its processes
 * count as users, and it loses no mount before they have been killed. Only mount tables are read, for a path may hang, or be
 * closed to root. A mount in another namespace is a volume
 *
 * - if it is the root there, or stands on a file system of that namespace's own;
 * - or if that has another root than the machine, or is about to get one; unless the mount follows one of the machine by propagation,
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
	ROLE_VOLUME,
};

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
	if (!is_young(mount->space.pid))
		return ROLE_COPY;
	/* A runtime mounts the volumes first, and changes the root afterwards. Without `bare` any private copy looks like that. */
	return bare ? ROLE_VOLUME : ROLE_DOUBTFUL;
}

void mounts_containers_end(struct mounts *mounts, int signal)
{
	static struct footing footings[MOUNTS_MAX];
	const struct mount *volumes[MOUNTS_MAX];
	size_t count = 0;

	if (mounts->count)
		mounts_footings_find(mounts, bare, footings);
	for (size_t i = 0; i < mounts->count; i++) {
		const struct mount *mount = &mounts->all[i];
		const enum role role = role_of(mounts, footings, i);

		if (role == ROLE_VOLUME)
			volumes[count++] = mount;
		/* A killed process may hang in the kernel, but it writes no more.
		 * The unmount of another on the same folder might propagate. */
		for (size_t k = 0; role != ROLE_COPY && k < mounts->count; k++)
			if (mounts->all[k].space.pid == mount->space.pid ||
			    (role == ROLE_VOLUME && footings[i].folder &&
			     footings[k].folder == footings[i].folder))
				mounts->all[k].is_kept = signal != SIGKILL;
	}
	mounts_spaces_signal(volumes, count, "as a volume of its container", signal, 0);
}
