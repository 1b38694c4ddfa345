/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mount_point.h - the bare folder under a mount: keep writers out of it, bind to it, and detach its other mounts. Caller: the keeper.
 *
 * A user can keep a namespace without processes, and with it a copy of each mount. mounts.h does not find those.
 * But when a folder is replaced, the kernel detaches the mounts on it in all namespaces: mount_namespaces(7).
 */
#ifndef HOLDFAST_MOUNT_POINT_H
#define HOLDFAST_MOUNT_POINT_H

/* Make the folder immutable, as chattr +i does: nothing can be made in it, but it can be mounted on. `folder` may be of O_PATH,
 * and nothing may be mounted on it yet. Returns 0, or -errno. */
int mount_point_close(int folder);

/* Has it no entry? 1 also if that cannot be read. `folder` may be of O_PATH. */
int mount_point_is_empty(int folder);

/* Replace the folder by a new one with the same owner, mode, extended attributes and immutability. It must be no mount point here.
 * It must be empty too, unless `moves_contents`; that is only for a path on which no user has a say.
 * Nobody can find the users of a detached mount, so end them first. Returns 0, or -errno.
 * The path always leads to a folder, and one that was immutable takes no writes meanwhile. A crash or a kill may leave
 * .holdfast-XXXXXX beside it, with what has been moved; a kill also a seal on each. */
int mount_point_replace(const char *point, int moves_contents);

/* Make the folder below such a seal immutable again, and take the seal off. */
void mount_point_mend(const char *point);

/* A seal: an empty tmpfs that takes no writes, not attached yet. With `has_file` it has the empty "file".
 * Returns its descriptor, or -1. */
int mount_point_seal_make(int has_file);

/* A bind mount is born a peer of its source, and its copies in sandboxes as slaves of both. An unmount below it then takes
 * the mount inside the source along. Made private first, it leaves those copies behind, which hold its disk.
 * So it is made in a mount namespace of its own, cut off from its source, and only then attached here. */
struct mount_bind {
	const char *point;
	int is_slave;	 /* mounts inside the source still reach it, and may cover others there */
	int space, root; /* to return to; -1: it has not left */
};

/* This process, of one thread, and its new children go there. They stay here if `point` is NULL or mounted on.
 * Returns 0, or -errno; then they stay too. -ENOSYS: Linux is older than 5.8. */
int mount_bind_begin(struct mount_bind *bind, const char *point, int is_slave);

/* Return, to the root folder. With `keeps`, bring along what was mounted on the point. Returns 0, or -errno if that is lost. */
int mount_bind_end(struct mount_bind *bind, int keeps);

#endif
