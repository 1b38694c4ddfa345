/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * files.h - the files of packages on their way into the cluster: read, checked on all nodes, applied.
 *
 * Callers: cmcheckconf, cmapplyconf, cmmakepkg, `holdfast package add`. Functions return 0, or a code with the reason in
 * admin->err. Ownership: the packages live until the process ends.
 */
#ifndef HOLDFAST_CLI_PACKAGE_FILES_H
#define HOLDFAST_CLI_PACKAGE_FILES_H

#include "cli/package/change.h"
#include "failover/package_wire.h"

extern struct files {
	const char *paths[PACKAGES_MAX], *list_path; /* as given */
	unsigned paths_count;
	int only_new, is_quiet, is_advised;
	int start_later;  /* the cluster has only met to take them */
	bool gets_guards; /* guarded disks are added for the package after its check */
	const struct cluster_conf *next_conf; /* comes into force with them; nullptr: none does */
	struct package *packages[PACKAGES_MAX];
	size_t count;
} files;

extern const struct option_row files_options[]; /* -P and -p */

/* Read those that were given, with their control scripts. */
int files_read(struct admin *admin);

/* The same for a text. */
int files_add(struct admin *admin, const char *path, const char *text);

/* Warn, once, of each whose data lies on disks that are not guarded. `conf` NULL: the one in force, if clusterd tells it. */
void files_advise(struct admin *admin, const struct cluster_conf *conf);

/* Look, and wait until packaged serves on each member. It is a moment behind a clusterd that has restarted. */
int files_await_packaged(struct admin *admin);

/* For a cluster that does not exist yet. */
int files_check_alone(struct admin *admin, const struct cluster_conf *conf);

/* Ask the cluster whether it would take them, and each node whether it could start them (probe.h too). Tell what they change. */
int files_check(struct admin *admin);

/* The part of that which a change of the guarded disks has made void. It needs quorum. */
int files_check_disks(struct admin *admin);

/* After that: apply them, and wait for the new ones. With -t it tells the steps. */
int files_apply(struct admin *admin);

#endif
