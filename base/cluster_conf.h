/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_conf.h - what the cluster file says of the cluster: nodes, channels, arbiters, timing, users.
 *
 * Callers: clusterd, lockd, and the commands. holdfast.conf(5) has the names. Fence devices are in the
 * same file; fence-agents/fencer/fence_conf.h reads them.
 *
 * Ownership: all texts point into the struct itself, so it must not move. A text that was not given is NULL.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_CLUSTER_CONF_H
#define HOLDFAST_CLUSTER_CONF_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

enum {
	CLUSTER_CONF_BYTES_MAX = 24000, /* of an applied file: the log has room for two */
	CLUSTER_NODES_MAX = 16,
	CLUSTER_HEARTBEATS_MAX = 7, /* subnets */
	CLUSTER_ADDRESSES_MAX = 16, /* of one node */
	CLUSTER_ARBITERS_MAX = 3,
	CLUSTER_GUARDS_MAX = 16,
	CLUSTER_HOLDERS_MAX = 64, /* commands and packages of a node that hold or await a lock */
	CLUSTER_TARGETS_MAX = 16,
	CLUSTER_USERS_MAX = 32,
	CLUSTER_CAPACITIES_MAX = 4,
	CLUSTER_IGNORED_MAX = 32,
	CLUSTER_WORD_BYTES = 40, /* the name of a cluster or a node, with its NUL */
	CLUSTER_IP_BYTES = 16,
	CLUSTER_PORT = 290, /* UDP: heartbeats; TCP: remote commands; the next one: invitations */
	CLUSTER_SERVER_PORT = 1238, /* arbiterd */
};

struct cluster_address {
	const char *interface; /* NETWORK_INTERFACE; NULL: whichever has the address */
	const char *ip;	       /* in numbers, IPv4 or IPv6 */
	unsigned line;
};

/* CAPACITY_NAME, WEIGHT_NAME: something that nodes have and packages use. Amounts are thousandths. */
struct cluster_capacity {
	const char *name;
	uint32_t weight; /* WEIGHT_DEFAULT */
	unsigned weight_line;
};

/* CAPACITY_VALUE. A node without one has no limit. */
struct cluster_limit {
	uint32_t value;
	int is_set;
	unsigned line;
};

struct cluster_node {
	const char *name;  /* NODE_NAME; NULL: there is no node of this number */
	unsigned given_id; /* NODE_ID; 0: it got the lowest free number */
	unsigned votes;	   /* NODE_VOTES */
	/* HEARTBEAT_IP. Those at the same index of all nodes are one channel. */
	struct cluster_address heartbeats[CLUSTER_HEARTBEATS_MAX];
	struct cluster_address stationary[CLUSTER_ADDRESSES_MAX]; /* STATIONARY_IP */
	unsigned stationary_count;
	const char *serial; /* SERIAL_DEVICE_FILE; for two nodes only */
	/* CLUSTER_LOCK_LUN: URLs, as this node reaches them */
	const char *disks[CLUSTER_ARBITERS_MAX];
	struct cluster_limit limits[CLUSTER_CAPACITIES_MAX]; /* as the cluster's capacities */
	int has_power;					     /* it has a FENCE_LEVEL */
	unsigned line;
};

enum cluster_arbiter_kind { CLUSTER_DISK, CLUSTER_SERVER, CLUSTER_ETCD };

struct cluster_arbiter {
	enum cluster_arbiter_kind kind;
	unsigned disk;	       /* DISK: index into a node's disks */
	const char *address;   /* SERVER: QS_HOST; ETCD: ETCD_URL, several with commas between */
	const char *alternate; /* SERVER: QS_ADDR */
	unsigned port;	       /* SERVER: QS_PORT */
	/* ETCD_USER, ETCD_PASSWORD_FILE, ETCD_CA_FILE, ETCD_CERT_FILE, ETCD_KEY_FILE */
	const char *user, *password_file, *ca_file, *cert_file, *key_file;
	unsigned line;
};

/* GUARDED_DISK lock url */
struct cluster_guard {
	const char *lock, *url;
	unsigned line;
};

/* POLLING_TARGET, under a SUBNET with IP_MONITOR ON. */
struct cluster_target {
	const char *subnet, *ip;
	unsigned line;
};

/* Each includes those before it. Root on a node may do all. */
enum cluster_role { ROLE_NONE, ROLE_MONITOR, ROLE_PACKAGE_ADMIN, ROLE_FULL_ADMIN, ROLE_ROOT };

struct cluster_user {
	const char *name; /* USER_NAME; NULL: ANY_USER */
	const char *host; /* USER_HOST; NULL: any node */
	enum cluster_role role;
	unsigned line;
};

/* A name of Serviceguard that means nothing here, where it stands first. */
struct cluster_ignored {
	const char *name, *why;
	unsigned line;
};

/* NO_QUORUM_POLICY; as enum view_policy. */
enum cluster_policy { CLUSTER_STOP, CLUSTER_FREEZE, CLUSTER_SUICIDE };

/* WATCHDOG_PROOF: does time prove the end of a lost node (S5)? With `auto` each node decides for
 * itself; see machine_time_doubt() of host/machine.h. */
enum cluster_time_proof { TIME_PROOF_NO, TIME_PROOF_YES, TIME_PROOF_AUTO };

struct cluster_conf {
	const char *name;	/* CLUSTER_NAME */
	unsigned port;		/* CLUSTER_PORT */
	uint32_t member_ms;	/* MEMBER_TIMEOUT; TIMING_PROFILE sets the defaults of all times */
	uint32_t auto_start_ms; /* AUTO_START_TIMEOUT; 0: for ever */
	uint32_t stop_ms;	/* STOP_TIMEOUT: from the end of the lease until all has stopped */
	uint32_t drain_ms; /* IO_DRAIN_TIME: so long a write may land after its machine has ended */
	bool has_drain;	   /* the file sets IO_DRAIN_TIME, so it holds for every disk */
	uint32_t watchdog_ms; /* WATCHDOG_TIMEOUT: the most that a node's W may be; 0: "none" */
	uint32_t polling_ms;  /* NETWORK_POLLING_INTERVAL */
	uint32_t fence_ms;    /* FENCE_TIMEOUT */
	uint32_t drift_ppm;
	enum cluster_policy policy;
	enum cluster_time_proof watchdog_proves;	  /* WATCHDOG_PROOF */
	int powers_on;					  /* POWER_ON_AFTER_FENCE */
	int trusts_ids;					  /* GUARDED_DISK_TRUST_ID */
	const char *event_program;			  /* EVENT_PROGRAM */
	uint16_t node_set;				  /* node n is bit n - 1 */
	struct cluster_node nodes[CLUSTER_NODES_MAX + 1]; /* by NODE_ID, from 1 */
	unsigned heartbeats_count, disks_count;		  /* of each node */
	struct cluster_arbiter arbiters[CLUSTER_ARBITERS_MAX];
	unsigned arbiters_count; /* 0, 1 or 3 */
	struct cluster_guard guards[CLUSTER_GUARDS_MAX];
	unsigned guards_count;
	struct cluster_target targets[CLUSTER_TARGETS_MAX];
	unsigned targets_count;
	struct cluster_user users[CLUSTER_USERS_MAX];
	unsigned users_count, capacities_count;
	struct cluster_capacity capacities[CLUSTER_CAPACITIES_MAX];
	struct cluster_ignored ignored[CLUSTER_IGNORED_MAX];
	unsigned ignored_count;
	/* The first breach of a rule that earlier versions lacked; rc 0: none. Whoever takes a new configuration
	 * must refuse it for this. One in force only gets a warning: a daemon that did not start would get its
	 * node reset. */
	struct err flaw;
	char words[CLUSTER_CONF_BYTES_MAX];
};

/* Read a text, and check every rule that needs nothing else. Returns 0, or RC_CONFIG with the first fault,
 * which names `path`, the line and the remedy. For a new configuration, see `flaw` too. */
int cluster_conf_read(struct cluster_conf *conf, const char *path, const char *text, size_t bytes,
		      struct err *err);

/* Do both name the same lock disks, on the nodes that both have? */
int cluster_disks_same(const struct cluster_conf *a, const struct cluster_conf *b);

/* Do both name the same data disks for this lock, in the same order? NULL: for all locks. */
int cluster_guards_same(const struct cluster_conf *a, const struct cluster_conf *b,
			const char *lock);

/* The number of the node with this name; 0: none. */
unsigned cluster_conf_node(const struct cluster_conf *conf, const char *name);

/* S9: are fence devices its only means? */
int cluster_conf_needs_power(const struct cluster_conf *conf);

/* The line under which time proves no node's end (S5); NULL: there is none. */
const char *cluster_conf_against_time(const struct cluster_conf *conf);

/* Is this the name of a setting, of Holdfast or of Serviceguard? Those of fence devices are not. */
bool cluster_conf_is_setting(const char *name);

/* May a cluster or a node be called so? */
int cluster_conf_is_name(const char *word);

/* An address in numbers. Returns its length, 4 or 16; 0: it is none. */
size_t cluster_conf_ip(const char *text, uint8_t bytes[CLUSTER_IP_BYTES]);

#endif
