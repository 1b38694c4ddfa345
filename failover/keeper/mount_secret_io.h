/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_secret_io.h - keeps passwords out of the arguments of mount(8), which any user can read.
 *
 * Callers: the keeper, for `fs_name` and for the agent Filesystem.
 * A secret goes into a file that only root can read, and the mount helper gets the file's name.
 */
#ifndef HOLDFAST_MOUNT_SECRET_IO_H
#define HOLDFAST_MOUNT_SECRET_IO_H

#include <limits.h>

#include "failover/keeper/resource.h"

constexpr size_t MOUNT_OPTIONS_BYTES = PACKAGE_TEXT_MAX + PATH_MAX;

/* RC_CONFIG: the resource's options have a secret that no helper on this node reads from a file. */
[[nodiscard]] int mount_secret_validate(const struct resource *resource, struct err *err);

/* Write that file, and fill in the options for mount(8). A package that was stored with a secret
 * which validation refuses must still fail over: that secret stays, and the log warns. */
[[nodiscard]] int mount_secret_hide(const struct keeper *keeper, const struct resource *resource,
				    char options[MOUNT_OPTIONS_BYTES], struct err *err);

/* Remove the file, if there is one. */
void mount_secret_forget(const struct keeper *keeper, const struct resource *resource);

#endif
