/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mount_bind.h - makes a bind mount that is no peer of its source. Caller: the keeper.
 *
 * A new bind mount is a peer of its source, so an unmount below it also removes the mount inside
 * the source. Making it private afterwards is too late: its copies in the sandboxes of systemd
 * would stay behind, and hold the disk. So the mount is made in a temporary mount namespace, cut
 * off from its source there, and only then attached in the caller's namespace.
 */
#ifndef HOLDFAST_MOUNT_BIND_H
#define HOLDFAST_MOUNT_BIND_H

struct mount_bind {
	const char *point;
	bool is_slave;	 /* later mounts inside the source still propagate to the bind mount */
	int space, root; /* the namespace and root to return to; -1: the caller has not left */
};

/* Move the caller, which has one thread, into the temporary namespace. It stays where it is if
 * `point` is nullptr or a mount point already. Returns 0, or -errno; -ENOSYS before Linux 5.8. */
int mount_bind_begin(struct mount_bind *bind, const char *point, bool is_slave);

/* Return to the former namespace and its root directory. With `keeps`, attach there what was
 * mounted on the point. Returns 0, or -errno if that mount is lost. */
int mount_bind_end(struct mount_bind *bind, bool keeps);

#endif
