/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * by_hand_check.h - may a package be started on this node without the cluster (S5, S11, S12)?
 *
 * Caller: `holdfast package break-glass`, before its questions and again after them.
 */
#ifndef HOLDFAST_CLI_PACKAGE_BY_HAND_CHECK_H
#define HOLDFAST_CLI_PACKAGE_BY_HAND_CHECK_H

#include "cli/package/by_hand.h"
#include "failover/package_wire.h"
#include "host/cluster_file.h"

/* The start that is wanted, by this node's files. */
struct by_hand_plan {
	struct cluster_file applied;
	struct package package;
	char text[PACKAGE_TEXT_MAX];
};

/* The nodes for which only a fence device or the operator can vouch. */
struct by_hand_risks {
	nodes_t silent;
	nodes_t left;	 /* the package, or a possible rival, did not stop cleanly there */
	nodes_t unseen;	 /* it ran there without the cluster, and the node is back without it */
	nodes_t unclean; /* the node answers, but has not halted cleanly since it booted */
};

/* Read this node's saved file of a package. */
int by_hand_file_load(const char *name, char text[PACKAGE_TEXT_MAX], struct package *package,
		      struct err *err);

/* Fails if the package, or one that may clash with it, may run on a node that answers. */
int by_hand_check(struct admin *admin, const struct by_hand_plan *start,
		  struct by_hand_risks *risks);

#endif
