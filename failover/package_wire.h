/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_wire.h - the file of a package: what it consists of, and where it may run.
 *
 * Callers: the planner, packaged, the keeper, the commands. The form is Serviceguard's modular one, with some more
 * names; holdfast-package.conf(5) has them all.
 *
 * Ownership: all texts point into the struct itself, so it must not move. A text that was not given is NULL.
 * Times are milliseconds here, and seconds in the file.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_PACKAGE_WIRE_H
#define HOLDFAST_PACKAGE_WIRE_H

#include "base/cluster_conf.h"

enum {
	PACKAGES_MAX = 300,
	PACKAGE_NAME_BYTES = CLUSTER_WORD_BYTES,
	PACKAGE_TEXT_MAX = 8000, /* without comments, as package_write() gives it */
	PACKAGE_RESOURCES_MAX = 64,
	PACKAGE_SETTINGS_MAX = 96,
	PACKAGE_LIST_MAX = 16,
	PACKAGE_WEIGHTS_MAX = 4,
	PACKAGE_INFINITY = 1000000, /* as a score, and as "unlimited" */
};

/* The next step for an admin who wants to change a package. A format, for its name. */
#define PACKAGE_EDIT_HINT                                                                          \
	"holdfast package show --file %.64s >FILE, edit it, then holdfast package add "            \
	"--replace FILE"

/* A package starts its resources in this order, and stops them in the opposite one. From RESOURCE_AGENT on the order
 * is that of the file. */
enum resource_kind {
	RESOURCE_PRE_SCRIPT,  /* external_pre_script */
	RESOURCE_VOLUMES,     /* vg */
	RESOURCE_FILE_SYSTEM, /* fs_name */
	RESOURCE_ADDRESS,     /* ip_address */
	RESOURCE_SCRIPT,      /* external_script; run_script */
	RESOURCE_AGENT,	      /* agent_name */
	RESOURCE_UNIT,	      /* systemd_unit */
	RESOURCE_SERVICE,     /* service_name */
	RESOURCE_KINDS,
};

struct package_setting {
	const char *name, *value;
};

enum after_crash { AFTER_CRASH_AUTO, AFTER_CRASH_STOP, AFTER_CRASH_IGNORE };

struct resource {
	enum resource_kind kind;
	const char *name; /* the value of the line that begins it */
	unsigned line;
	union {
		struct {
			const char *halt; /* halt_script; NULL: the same program */
			/* customer_script: a legacy control script, of which only the customer's two functions run */
			int is_customer;
			int is_legacy; /* run_script: it knows start and stop, but not validate */
		} script;
		struct {
			const char *directory, *type, *mount_options, *umount_options,
				*fsck_options;
		} fs;
		struct {
			const char *
				subnet; /* ip_subnet, with or without "/24"; NULL: whichever fits */
			const char *standby; /* ip_standby_interface */
		} ip;
		struct {
			/* agent_type: "ocf:PROVIDER:NAME", "lsb:NAME", "heartbeat:NAME" */
			const char *type;
			int is_disks_only;   /* agent_disks_only */
			int is_stop_trusted; /* agent_trust_stop */
			enum after_crash after_crash;
		} agent;
		struct {
			/* Without a command, a script of the package starts it with cmrunserv. */
			const char *command, *user;
			const char
				*ready; /* service_ready_cmd: it has started once this succeeds */
		} service;
	};
	/* AGENT: agent_parameter NAME VALUE. ADDRESS: ip_route DESTINATION [GATEWAY]. */
	const struct package_setting *settings;
	unsigned settings_count;
	/* Of agents, units and services, with their defaults filled in. */
	uint32_t restarts, restart_window_ms; /* window 0: for ever */
	uint32_t start_ms, halt_ms, monitor_every_ms, monitor_ms;
	int fails_fast;
};

enum package_type { PACKAGE_FAILOVER, PACKAGE_MULTI_NODE, PACKAGE_PROMOTABLE };

/* node_name NAME [SCORE]; "*" stands for all others. Among equal scores the order of the list counts. */
struct package_node {
	const char *name;
	int32_t score;
};

/* dependency_condition "OTHER = up | down | promoted", and dependency_location. */
struct package_dependency {
	const char *name, *package;
	enum { NEEDS_UP, NEEDS_DOWN, NEEDS_PROMOTED } condition;
	enum { ON_SAME_NODE, ON_ANY_NODE, ON_DIFFERENT_NODE, ON_ALL_NODES } location;
	unsigned line;
};

/* generic_resource_name: a value of each node, which cmsetresource sets. */
struct package_criterion {
	const char *name;
	enum { IS_UP, IS_EQUAL, IS_UNEQUAL, IS_LESS, IS_AT_MOST, IS_MORE, IS_AT_LEAST } test;
	int32_t limit;
	int is_before_start; /* else it counts only while the package runs */
};

struct package_weight {
	const char *name;
	uint32_t thousandths;
};

enum ip_wait { IP_WAIT_NO, IP_WAIT_YES, IP_WAIT_AUTO };

/* takeover_proof: what waits until the end of a lost node is proven (S5). */
enum takeover_proof : uint32_t {
	TAKEOVER_PROOF_PROGRAMS, /* every program */
	TAKEOVER_PROOF_EACH,	 /* the same, unless the package has guarded disks */
	TAKEOVER_PROOF_ALL,	 /* every resource */
};

/* A network without which the package leaves its node. */
struct package_link {
	const char *subnet;    /* a monitored_subnet, or an address of the package */
	const char *interface; /* of an address: its other interface, or ""; else nullptr */
};

constexpr uint32_t PACKAGE_FAILURE_WINDOW_MS = 600'000; /* with failure_window auto */

struct package {
	const char *name, *description;
	enum package_type type;
	unsigned copies; /* at most so many run; 1 for a failover package */
	struct package_node nodes[CLUSTER_NODES_MAX + 1];
	unsigned nodes_count;
	int auto_run, node_fails_fast;
	enum { FAILOVER_CONFIGURED_NODE, FAILOVER_MIN_PACKAGE_NODE } failover;
	int fails_back;	    /* failback_policy automatic */
	int32_t stickiness; /* by default 0 if it fails back, else PACKAGE_INFINITY */
	unsigned priority;  /* 1 is the highest; 0: no_priority, the lowest */
	/* migration_threshold (1): with so many failures it leaves the node. They are forgotten after
	 * failure_window without another (0: never). */
	uint32_t threshold, failure_window_ms;
	bool retries; /* failure_window auto: when no node is left, failures are forgotten sooner */
	uint32_t run_ms, halt_ms, successor_halt_ms, disk_ms; /* UINT32_MAX: no_timeout */
	/* halt_failure_policy, when all milder means have failed: "reset" the node, or "block" */
	int blocks;
	enum takeover_proof takeover_proof;
	int waits_for_all; /* takeover_proof all: nothing starts before all of a lost node is proven */
	int is_disks_only; /* disks_only: its programs can harm nothing but its guarded disks */
	enum ip_wait ip_wait;
	int follows_link; /* ip_link_failover */
	uint32_t mount_retries, umount_retries;
	const char *log_file; /* script_log_file */
	struct package_dependency dependencies[PACKAGE_LIST_MAX];
	struct package_criterion criteria[PACKAGE_LIST_MAX];
	struct package_weight weights[PACKAGE_WEIGHTS_MAX];
	const char *subnets[PACKAGE_LIST_MAX];			  /* monitored_subnet */
	struct package_setting environment[2 * PACKAGE_LIST_MAX]; /* pev_*, names in capitals */
	unsigned dependencies_count, criteria_count, weights_count, subnets_count,
		environment_count, resources_count;
	/* The first subnets_count are the monitored subnets, and the addresses follow. */
	struct package_link links[PACKAGE_LIST_MAX + PACKAGE_RESOURCES_MAX];
	unsigned links_count;
	struct resource resources[PACKAGE_RESOURCES_MAX]; /* in the order of their start */
	struct package_setting settings[PACKAGE_SETTINGS_MAX];
	struct cluster_ignored ignored[CLUSTER_IGNORED_MAX];
	unsigned ignored_count;
	size_t words_bytes;
	char words[PACKAGE_TEXT_MAX]; /* the lines that count: package_names_wire.h */
};

/* Read a text of any length. Returns 0, or RC_CONFIG with the first fault, which names `path`, the line and the remedy. */
int package_read(struct package *package, const char *path, const char *text, size_t bytes,
		 struct err *err);

/* The lines that count, which read back the same; it has a NUL. Returns its length. Without `secrets` it lacks the values
 * of parameters and of the environment, and the arguments of commands. */
size_t package_write(const struct package *package, int secrets, char text[PACKAGE_TEXT_MAX]);

/* Those rules of packages_check() that two packages can break by themselves: no resource in both. */
int packages_pair_check(const struct package *a, const struct package *b, struct err *err);

/* May any of the files `after` come into force without the others? Old and new dependencies must make no circle. */
int packages_mixture_check(const struct package *const before[PACKAGES_MAX],
			   const struct package *const after[PACKAGES_MAX], struct err *err);

/* The rules across packages: nodes and dependencies exist, no circle, no resource in two. NULLs are skipped. */
int packages_check(const struct package *const *packages, size_t count,
		   const struct cluster_conf *conf, struct err *err);

/* As an ip_address, or by one of the usual agents. */
int package_has_address(const struct package *package, const char *ip);

/* How many GUARDED_DISKs it has. */
unsigned package_guards(const struct package *package, const struct cluster_conf *conf);

/* Does it run under the lock of its name? */
int package_has_lock(const struct package *package, const struct cluster_conf *conf);

/* A checksum of that, and of its guarded disks in any order. 0: it has no lock. */
uint32_t package_lock_sum(const struct package *package, const struct cluster_conf *conf);

/* Do its lines `node_name` allow that node? */
int package_may_run_on(const struct package *package, const char *node);

/* What a resource uses that two nodes must not use at once, by itself or as one of the usual agents. NULL: none. */
struct resource_use {
	const char *source;	    /* of a mount, whatever it is */
	const char *device;	    /* of a file system: a block device, or UUID= and its like */
	const char *group, *volume; /* of LVM; without a volume, the whole group */
	const char *address;	    /* a slash and more may follow it */
	const char *unit;	    /* also that which would run the daemon of an agent */
	int is_server; /* an OCF agent whose monitor tells of a daemon of this node, and of nothing else */
};

/* Its length without a final ".sh", which systemd-sysv-generator(8) drops from the name of an init script. */
size_t unit_stem_length(const char *name);

struct resource_use resource_use(const struct resource *resource);

/* Is it a failover package that uses any of those? */
int package_is_probed(const struct package *package);

/* Its run_script or customer_script; NULL if it has none. */
const struct resource *package_control_script(const struct package *package);

/* S5: what a resource may leave on a lost node, as far as the file tells. */
enum resource_reach {
	REACH_DISKS,	    /* nothing that outlasts the ejection from the guarded disks */
	REACH_OF_DEVICE,    /* the same if its device lies on them; only its node knows that */
	REACH_ADDRESS,	    /* an address with a lifetime */
	REACH_BEYOND_DISKS, /* anything */
};

enum resource_reach resource_reach(const struct resource *resource);
int package_has_agent_beyond_disks(const struct package *package);

/* S5: does the resource start only when nothing runs on the lost node any more? That takes its
 * fence device, its watchdog or an operator. `is_guarded`: the package has guarded disks. The
 * file cannot tell whether a device lies on those, so here it counts as if it did. */
bool resource_awaits_end(const struct package *package, const struct resource *resource,
			 bool is_guarded);

/* The same for any part of a takeover of the package. */
bool package_awaits_end(const struct package *package, bool is_guarded);

/* Refuse an agent that would put one address, volume or disk on many nodes. This is no rule of
 * package_read(), because a package that is stored already must still be readable. */
int package_instances_check(const struct package *package, struct err *err);

/* How far its own file keeps the package `name` away. Each value includes the one before. */
enum exclusion { EXCLUDES_NOT, EXCLUDES_BESIDE, EXCLUDES_EVERYWHERE };
enum exclusion package_excludes(const struct package *package, const char *name);

/* Is that its own name, or does it need that package up on the same node? */
int package_runs_with(const struct package *package, const char *name);

/* Does it need any other package up on the same node? */
int package_has_base(const struct package *package);

/* Would a keeper do the same for both? */
int package_runs_same(const struct package *a, const struct package *b);

#endif
