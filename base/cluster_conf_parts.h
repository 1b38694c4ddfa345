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
	struct cluster_user *user; /* the first of its USER_NAME line */
	struct cluster_limit *limit;
	struct cluster_capacity *weight;
	const char *interface, *subnet;
	unsigned subnet_line;
	int is_monitored; /* IP_MONITOR of the open subnet */
	unsigned profile;
	unsigned bare_interface_line; /* the open NETWORK_INTERFACE, while it has no address */
	struct {
		unsigned line;
		int64_t us;
	} vendor_timeouts[CLUSTER_IGNORED_MAX]; /* by row of cluster_conf_vendor.c */
};

/* "PATH:LINE: ..."; returns RC_CONFIG. */
int cluster_parse_fail(const struct cluster_parse *p, unsigned line, const char *remedy,
		       const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Has the file set this name of Holdfast's own table? */
bool cluster_parse_has(const struct cluster_parse *p, const char *name);

/* "2000000" (microseconds), "400ms", "1.5s", "10min". -1: not a time. */
int64_t cluster_time_us(const char *value);

/* Note that a line has no effect, once for each `name`. Both texts are static. */
void cluster_parse_note(struct cluster_parse *p, unsigned line, const char *name, const char *why);

/* Is this a name that only Serviceguard acts on? */
bool cluster_vendor_has(const char *name);

/* Note the current line, which has such a name, as without effect; or refuse it with RC_CONFIG. */
int cluster_vendor_read(struct cluster_parse *p);

/* Refuse a timeout of Serviceguard that is longer than the default which would count instead. */
int cluster_vendor_timeouts_check(struct cluster_parse *p);

/* Check the rules that span several lines, and put each node at its number. */
int cluster_rules_check(struct cluster_parse *p);

#endif
