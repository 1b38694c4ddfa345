/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * copy_text_io.h - the text with which a copy is started: the package's file, and behind it its guarded disks as comments.
 *
 * Callers: whoever starts a keeper, or compares a copy with the files of a node; the keeper.
 *
 * A copy that is started by hand follows the files of its node, which may be old. Two copies can share nothing only if both
 * follow files that the cluster has checked together (S5). So one checksum covers all that a copy may use.
 */
#ifndef HOLDFAST_COPY_TEXT_IO_H
#define HOLDFAST_COPY_TEXT_IO_H

#include "base/cluster_conf.h"

/* free() it. */
char *copy_text_make(const char *name, const char *file, const struct cluster_conf *conf);

/* The CRC-32C of that text. */
uint32_t copy_text_sum(const char *name, const char *file, const struct cluster_conf *conf);

/* The same by the files in this node's state folder; -1: they cannot be read. `name` may be any text. */
long long copy_text_sum_here(const char *name);

/* Do those files give this checksum? */
int copy_text_is_known(const char *name, long long checksum);

/* Give that package in `conf` the guarded disks of the text, which must outlast it. The text is cut into pieces. */
void copy_text_guards_take(char *text, const char *name, struct cluster_conf *conf);

#endif
