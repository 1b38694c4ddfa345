/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * multipath.h - the paths behind a dm-multipath device, as sysfs tells them.
 *
 * Callers: reservations/pr_paths_io.c and the guard. A registration belongs to a path, so each path is commanded
 * by itself. No device is opened here, and nothing waits for one.
 */
#ifndef HOLDFAST_MULTIPATH_H
#define HOLDFAST_MULTIPATH_H

enum { MULTIPATH_PATHS_MAX = 32, MULTIPATH_NAME_BYTES = 128, MULTIPATH_PATH_BYTES = 40 };

struct multipath {
	char name[MULTIPATH_NAME_BYTES];		       /* of the map: "mpatha" */
	char paths[MULTIPATH_PATHS_MAX][MULTIPATH_PATH_BYTES]; /* "/dev/sdb", failed ones too */
	unsigned count;
	unsigned unlisted; /* further paths, for which `paths` has no room */
};

/* 1: `device` is a multipath map, and *map is filled. 0: it is anything else, or not there. */
int multipath_read(const char *device, struct multipath *map);

#endif
