/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mount_point.h - detach what other mount namespaces have mounted on a folder. Caller: the keeper, as its last resort.
 *
 * A user can keep a namespace without processes, and with it a copy of each mount. mounts.h does not find those.
 * But when a folder is replaced, the kernel detaches the mounts on it in all namespaces: mount_namespaces(7).
 */
#ifndef HOLDFAST_MOUNT_POINT_H
#define HOLDFAST_MOUNT_POINT_H

/* Replace the folder by a new one with the same owner, mode and extended attributes. It must be empty, and no mount point
 * here. Nobody can find the users of a detached mount, so end them first. Returns 0, or -errno.
 * The path always leads to a folder; a crash may leave an empty .holdfast-XXXXXX beside it. */
int mount_point_replace(const char *point);

#endif
