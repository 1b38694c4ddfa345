/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_options.c - the command line of lockd; see lockd_options.h.
 */
#include "lockd/daemon/lockd_options.h"

#include <jansson.h>
#include <limits.h>
#include <string.h>

#include "base/option.h"
#include "base/timing_peer.h"
#include "base/watch.h"
#include "diskhb/key_io.h"
#include "host/disk/iscsi_url.h"
#include "host/nexus.h"

enum { INTERVAL_LEAST_MS = 20, TIMEOUT_MOST_MS = 3600000, SOCKET_PATH_MOST = 107 };

static const struct lockd_options defaults = {
	.state_dir = LOCKD_STATE_DIR,
	.run_dir = LOCKD_RUN_DIR,
	.interval_ms = LOCKD_INTERVAL_MS,
	.io_timeout_ms = LOCKD_IO_TIMEOUT_MS,
	.member_timeout_ms = LOCKD_MEMBER_TIMEOUT_MS,
	.lease_ms = LOCKD_LEASE_MS,
	.drain_ms = LOCKD_DRAIN_MS,
	.drift_ppm = TIMING_DRIFT_PPM_DEFAULT,
	.watchdog = 1,
	.priority = LOCKD_PRIORITY,
};

static struct lockd_options given;
static const char *guards_given[LOCKD_GUARDS_MAX];

static const struct option_row rows[] = {
	{ "cluster", 0, NULL, "serve clusterd: node, disks and times are those of the cluster file",
	  .flag = &given.cluster },
	{ "disk", 0, "URL",
	  "a disk of the cluster: a path or iscsi://host/iqn/lun; all of them, in any order",
	  .list = given.disks, .count = &given.disks_count, .most = DISKS_MAX },
	{ "guard", 0, "LOCK=URL",
	  "a data disk of a lock: only the lock's holder can write to it; repeat it for each",
	  .list = guards_given, .count = &given.guards_count, .most = LOCKD_GUARDS_MAX },
	{ "node", 0, "N", "this node's number, its slot on the disks", .number = &given.node,
	  .least = 1, .most = NODES_MAX },
	{ "name", 0, "NAME", "this node's name; default: the host's", .text = &given.name },
	{ "expiry", 0, "locks|node",
	  "when the lease expires, reset this machine only if a lock's command cannot be stopped "
	  "(locks), or always (node)",
	  .choice = &given.expiry, .words = "locks|node" },
	{ "watchdog", 0, "required|off",
	  "off: no watchdog enforces the lease, and poison pills that would reset this node are "
	  "declined",
	  .choice = &given.watchdog, .words = "off|required" },
	{ "watchdog-proof", 0, NULL,
	  "others may count on the watchdog even if this is a virtual machine, or it is softdog",
	  .flag = &given.trusts_watchdog },
	{ "interval", 0, "TIME", "one read and one write of each disk as often as this",
	  .ms = &given.interval_ms, .least = INTERVAL_LEAST_MS, .most = TIMEOUT_MOST_MS },
	{ "io-timeout", 0, "TIME", "a request that takes longer has failed",
	  .ms = &given.io_timeout_ms, .least = 1, .most = TIMEOUT_MOST_MS },
	{ "member-timeout", 0, "TIME", "a node silent for longer is suspect",
	  .ms = &given.member_timeout_ms, .least = 1, .most = TIMEOUT_MOST_MS },
	{ "lease", 0, "TIME", "how long a node's lease lasts after its last successful heartbeat",
	  .ms = &given.lease_ms, .least = WATCH_DEADLINE_MIN_MS, .most = TIMEOUT_MOST_MS },
	{ "drain", 0, "TIME", "how long a write of a dead machine may still take to land",
	  .ms = &given.drain_ms, .most = TIMEOUT_MOST_MS },
	{ "state", 0, "DIR", "where the last incarnation is kept", .text = &given.state_dir },
	{ "run-dir", 0, "DIR",
	  "directory of this slot's lock file; the same for every lockd of a machine",
	  .text = &given.run_dir },
	{ "socket", 0, "PATH",
	  "where clients connect; default: $HOLDFAST_LOCKD_SOCKET, or " LOCKD_SOCKET_PATH,
	  .text = &given.socket },
	{ "key", 0, "FILE",
	  "the cluster's key, see holdfast-key(8); default: $HOLDFAST_KEY_FILE, "
	  "or " CLUSTER_KEY_PATH " where it exists",
	  .text = &given.key_file },
	{ "nexus", 0, "N",
	  "0 to 31, part of the name by which iSCSI targets know this program; default: 0",
	  .number = &given.nexus, .least = NEXUS_LOCKD, .most = NEXUS_LOCKD_LAST },
	{ "priority", 0, "N", "real-time priority 1 to 99; 0: none", .number = &given.priority,
	  .most = 99 },
	{ "free", 0, NULL, "stop everything that uses the given block devices, and exit",
	  .flag = &given.frees },
	{ "by-hand", 0, "take|check|release",
	  "take, check or release the data disks of LOCK without asking the cluster, and exit",
	  .text = &given.by_hand },
	{ "trust-disks", 0, NULL, "with --by-hand: also take a disk that shows no key of the lock",
	  .flag = &given.trusts_ids },
	{ "help", 0, NULL, "this help", .flag = &given.help },
	{ "version", 0, NULL, "version of lockd", .flag = &given.version },
	{ 0 },
};

void lockd_options_help(FILE *file)
{
	char help[4096];

	given = defaults;
	options_help(rows, help, sizeof help);
	fprintf(file,
		"Usage: lockd --disk URL [--disk URL...] --node N [OPTION...]\n"
		"       lockd --cluster [OPTION...]\n"
		"       lockd --free DEVICE...\n"
		"       lockd --by-hand take|check|release [--trust-disks] LOCK [DISK]...\n"
		"\n"
		"The daemon of a node's shared disks: heartbeat, mailbox, claims, named locks.\n"
		"\n"
		"%s"
		"\n"
		"A TIME is in milliseconds, or has a unit: 250ms, 10s.\n"
		"Exit status: 0 stopped cleanly, 1 a fault, 2 wrong options or disks.\n",
		help);
}

/* ---- parsing ---- */

/* A name goes into records, and may not look like a number, as nodes are named by either. */
static int name_check(const char *name, struct err *err)
{
	size_t length = strlen(name);

	if (length > 0 && length < NODE_NAME_BYTES && strspn(name, "._-") == 0 &&
	    strspn(name, "0123456789") < length &&
	    strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") ==
		    length)
		return 0;
	return err_set(err, RC_CONFIG, NULL,
		       "--name: \"%.*s\" is no name: at most %d of a-z A-Z 0-9 . _ -, a letter or "
		       "digit first, and not a number",
		       NODE_NAME_BYTES, name, NODE_NAME_BYTES - 1);
}

static int path_check(const char *name, const char *path, size_t most, struct err *err)
{
	if (!path || (path[0] == '/' && strlen(path) <= most))
		return 0;
	return err_set(err, RC_CONFIG, NULL,
		       "--%s: \"%.128s\" is no absolute path of at most %zu bytes", name, path,
		       most);
}

/* Messages count the options: a wrong one may hold a password. */
static int guard_read(struct lockd_options *options, unsigned i, struct err *err)
{
	struct lockd_guard_option *guard = &options->guards[i];
	const size_t length = strcspn(guards_given[i], "=");
	json_auto_t *text = json_string(guards_given[i]); /* clients learn the path by JSON */
	struct iscsi_lun lun;

	if (length <= LOCK_NAME_MAX && guards_given[i][length] == '=')
		memcpy(guard->lock, guards_given[i], length);
	guard->url = guards_given[i] + length + 1;
	if (!lock_name_ok(guard->lock) || (guard->url[0] != '/' && !iscsi_url_is(guard->url)))
		return err_set(err, RC_CONFIG,
			       "write it as db=/dev/disk/by-id/... or db=iscsi://host/iqn/lun",
			       "--guard number %u: is not LOCK=URL", i + 1);
	if (!text)
		return err_set(err, RC_CONFIG, "name it as /dev/disk/by-id has it",
			       "--guard number %u: its path is not UTF-8", i + 1);
	if (iscsi_url_is(guard->url) && iscsi_url_parse(guard->url, "--guard", &lun, err))
		return err->rc;
	for (unsigned d = 0; d < options->disks_count; d++)
		if (strcmp(guard->url, options->disks[d]) == 0)
			return err_set(
				err, RC_CONFIG, "give the data a disk of its own",
				"--guard number %u: names a lock disk, which every node must write",
				i + 1);
	for (unsigned j = 0; j < i; j++)
		if (strcmp(guard->url, options->guards[j].url) == 0)
			return err_set(err, RC_CONFIG, "a disk belongs to one lock; name it once",
				       "--guard number %u: names the disk of number %u", i + 1,
				       j + 1);
	return 0;
}

/* Was anything given that the cluster file says? */
static int overrules_cluster(const struct lockd_options *o)
{
	return o->disks_count || o->guards_count || o->node || o->name ||
	       o->expiry != defaults.expiry || o->watchdog != defaults.watchdog ||
	       o->trusts_watchdog || o->interval_ms != defaults.interval_ms ||
	       o->io_timeout_ms != defaults.io_timeout_ms ||
	       o->member_timeout_ms != defaults.member_timeout_ms ||
	       o->lease_ms != defaults.lease_ms || o->has_drain;
}

static int options_judge(const struct lockd_options *options, struct err *err)
{
	if (options->cluster && overrules_cluster(options))
		return err_set(err, RC_CONFIG, "leave those options out",
			       "--cluster: node, name, disks, guards, watchdog and times come from "
			       "the cluster file");
	if (!options->cluster && options->disks_count == 0)
		return err_set(err, RC_CONFIG, "name the cluster's disks", "no --disk is given");
	if (!options->cluster && options->node == 0)
		return err_set(err, RC_CONFIG,
			       "give each node a number of its own, the same at every start",
			       "no --node is given");
	if ((options->name && name_check(options->name, err)) ||
	    path_check("socket", options->socket, SOCKET_PATH_MOST, err) ||
	    path_check("state", options->state_dir, PATH_MAX / 2, err) ||
	    path_check("run-dir", options->run_dir, PATH_MAX / 2, err) ||
	    path_check("key", options->key_file, PATH_MAX / 2, err))
		return err->rc;
	for (unsigned i = 0; i < options->disks_count; i++)
		for (unsigned j = 0; j < i; j++)
			if (strcmp(options->disks[i], options->disks[j]) == 0)
				return err_set(err, RC_CONFIG, "name each disk once",
					       "--disk: disks %u and %u are given by one name",
					       j + 1, i + 1);
	/* Without a watchdog the numbers are the same; what W adds is judged once it is known. */
	return lockd_options_check(options, 0, err);
}

int lockd_options_parse(struct lockd_options *options, int argc, char **argv, struct err *err)
{
	int words;

	given = defaults;
	given.drain_ms = UINT32_MAX; /* more than --drain accepts */
	words = options_read(rows, NULL, argc - 1, argv + 1, err);
	if (words < 0)
		return words;
	given.has_drain = given.drain_ms != UINT32_MAX;
	if (!given.has_drain)
		given.drain_ms = defaults.drain_ms;
	*options = given;
	if (options->help || options->version || (options->frees && words > 0))
		return 0;
	if (options->by_hand)
		return words >= 1 && words <= 1 + LOCKD_GUARDS_MAX
			       ? 0
			       : err_set(err, RC_CONFIG, "see --help",
					 "--by-hand: needs the name of one lock, and at most %d "
					 "disks",
					 LOCKD_GUARDS_MAX);
	if (options->trusts_ids)
		return err_set(err, RC_CONFIG, "see GUARDED_DISK_TRUST_ID in holdfast.conf(5)",
			       "--trust-disks: needs --by-hand");
	if (words > 0)
		return err_set(err, RC_CONFIG, "see --help", "unexpected argument \"%.64s\"",
			       argv[1]);
	for (unsigned i = 0; i < options->guards_count; i++)
		if (guard_read(options, i, err))
			return err->rc;
	return options_judge(options, err);
}

/* ---- algebra ---- */

enum { LEASE_INTERVALS = 15 };

int lockd_options_check(const struct lockd_options *o, uint32_t claim_window_ms, struct err *err)
{
	uint32_t round_ms = o->interval_ms + 2 * o->io_timeout_ms;
	uint32_t credit_ms = 2 * o->interval_ms + 3 * o->io_timeout_ms;
	int64_t join_ms = timing_claim_expiry_ms(claim_window_ms) + 2 * (int64_t)o->interval_ms;

	/* hb_core: a round that takes all of its time is still credited by the next one. */
	if (o->lease_ms < credit_ms)
		return err_set(err, RC_CONFIG, "lengthen --lease, or shorten --io-timeout",
			       "lease >= 2 interval + 3 io-timeout does not hold: %u ms < 2 x %u + "
			       "3 x %u = %u ms",
			       o->lease_ms, o->interval_ms, o->io_timeout_ms, credit_ms);
	/* lockd renews the watchdog once an interval. That must happen between the SIGKILL of a command and the end of
	 * the lease, which are a sixth of it apart. */
	if (o->lease_ms < LEASE_INTERVALS * o->interval_ms)
		return err_set(err, RC_CONFIG, "lengthen --lease, or shorten --interval",
			       "lease >= %d interval does not hold: %u ms < %u ms", LEASE_INTERVALS,
			       o->lease_ms, LEASE_INTERVALS * o->interval_ms);
	/* Else a node whose disk takes the time that it may take is suspect. */
	if (o->member_timeout_ms <= round_ms)
		return err_set(err, RC_CONFIG, "lengthen --member-timeout, or shorten --io-timeout",
			       "member-timeout > interval + 2 io-timeout does not hold: %u ms <= "
			       "%u + 2 x %u = %u ms",
			       o->member_timeout_ms, o->interval_ms, o->io_timeout_ms, round_ms);
	/* While it joins, the watchdog is not renewed (lockd_watch_io.c). */
	if (o->watchdog && o->expiry == LOCKD_EXPIRY_NODE && o->lease_ms < join_ms)
		return err_set(err, RC_CONFIG, "lengthen --lease",
			       "lease >= %d claim windows + 2 interval does not hold: %u ms < %lld "
			       "ms (the disk's claim window is %u ms)",
			       TIMING_CLAIM_EXPIRY_WINDOWS, o->lease_ms, (long long)join_ms,
			       claim_window_ms);
	return 0;
}
