/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * doctor_check.h - the quick checks of `holdfast disk doctor`, for the commands that make or change
 * a cluster. They open the disk, and neither read nor write its blocks.
 *
 * Callers: cli/cluster/disk_checks.c; on other nodes clusterd runs `holdfast disk doctor --as`.
 */
#ifndef HOLDFAST_CLI_DOCTOR_CHECK_H
#define HOLDFAST_CLI_DOCTOR_CHECK_H

#include <jansson.h>

enum disk_use : unsigned { DISK_USE_LOCK, DISK_USE_DATA, DISK_USE_ANY };

/* Returns a new array of findings, each as `holdfast disk doctor --json` prints it. */
[[nodiscard]] json_t *doctor_check(const char *url, enum disk_use use);

/* Does this data disk say that it takes no reservations? */
[[nodiscard]] bool doctor_cannot_reserve(const char *url);

#endif
