/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_packages.h - packages as cmviewcl shows them, in Serviceguard's words. Caller: cmviewcl.c.
 */
#ifndef HOLDFAST_CLI_CM_VIEW_PACKAGES_H
#define HOLDFAST_CLI_CM_VIEW_PACKAGES_H

#include "cli/package/packages.h"
#include "cli/status/survey.h"

/* A new object for one of the survey's packages. Details cost requests to each node. */
json_t *view_package(const struct survey *survey, const json_t *package, bool with_details);

/* Is one of them on this node? */
int view_is_on(const json_t *package, const char *node);

/* The length of the longest `name` in an array, or `least`. */
int view_names_width(const json_t *array, int least);

/* Before their table: widen its columns for these. */
void view_widths_fit(const json_t *packages);

/* Their table: the failover packages of a node. `count` rows stand in it already; returns how many do now. */
int view_owned_show(struct output *out, const json_t *packages, const char *node, int count);

/* Those with many copies, and those that run nowhere. */
void view_others_show(struct output *out, const json_t *packages);

/* For -f line, where Serviceguard says "service:S|node:N|status". The table cannot be shown afterwards. */
void view_nest_by_resource(json_t *package);

#endif
