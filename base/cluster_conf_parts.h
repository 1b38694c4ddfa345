/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_conf_parts.h - what the files of cluster_conf share. Nobody else includes it.
 */
#ifndef HOLDFAST_CLUSTER_CONF_PARTS_H
#define HOLDFAST_CLUSTER_CONF_PARTS_H

#include "base/cluster_conf.h"
#include "base/conf.h"

enum { CLUSTER_ROWS_MAX = 96 };

/* While the text is read, the nodes stand in conf->nodes in their written order, from 1. */
struct cluster_parse {
	struct cluster_conf *conf;
	const char *path;
	struct err *err;
	struct conf_reader reader;
	size_t used;			  /* of conf->words */
	unsigned lines[CLUSTER_ROWS_MAX]; /* where each name stood last */
	unsigned nodes_count;
	struct cluster_node *node; /* the open sections; NULL: none */
	struct cluster_arbiter *server, *etcd;
	struct cluster_user *user;
	struct cluster_limit *limit;
	struct cluster_capacity *weight;
	const char *interface, *subnet;
	unsigned subnet_line;
	int is_monitored; /* IP_MONITOR of the open subnet */
	unsigned profile;
};

/* "PATH:LINE: ..."; returns RC_CONFIG. */
int cluster_parse_fail(const struct cluster_parse *p, unsigned line, const char *remedy,
		       const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Check the rules that span several lines, and put each node at its number. */
int cluster_rules_check(struct cluster_parse *p);

#endif
