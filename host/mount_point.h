/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mount_point.h - the bare folder under a mount: keep writers out of it, and detach its other mounts. Caller: the keeper.
 *
 * A user can keep a namespace without processes, and with it a copy of each mount. mounts.h does not find those.
 * But when a folder is replaced, the kernel detaches the mounts on it in all namespaces: mount_namespaces(7).
 */
#ifndef HOLDFAST_MOUNT_POINT_H
#define HOLDFAST_MOUNT_POINT_H

/* Make the folder immutable, as chattr +i does: nothing can be made in it, but it can be mounted on. `folder` may be of O_PATH,
 * and nothing may be mounted on it yet. Returns 0, or -errno. */
int mount_point_close(int folder);

/* Replace the folder by a new one with the same owner, mode, extended attributes and immutability. It must be no mount point here.
 * It must be empty too, unless `moves_contents`; that is only for a path on which no user has a say.
 * Nobody can find the users of a detached mount, so end them first. Returns 0, or -errno.
 * The path always leads to a folder; a crash may leave .holdfast-XXXXXX beside it, with what has been moved. */
int mount_point_replace(const char *point, int moves_contents);

#endif
