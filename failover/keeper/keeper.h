/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper.h - what the files of holdfast-keeper share, beside resource.h.
 */
#ifndef HOLDFAST_KEEPER_H
#define HOLDFAST_KEEPER_H

#include "failover/client/folder_io.h"
#include "failover/control_script_wire.h"
#include "failover/keeper/keeper_core.h"
#include "failover/keeper/resource.h"
#include "host/group.h"

/* The start of these four may return RC_UNSUPPORTED for OUTCOME_REFUSED, and RC_CANCELLED for OUTCOME_HOPELESS. */
extern const struct resource_driver script_driver, agent_driver, unit_driver, service_driver;

/* What they may return beside the codes of base/rc.h. */
enum {
	NOT_UNDONE = -100, /* of a start or a stop: it may have left something */
	CHECK_UNREACHED = -101,
	STOP_STILL_SEEN = -102, /* an agent says that it runs, perhaps of somebody else's process */
	STOP_UNCONFIRMED = -103, /* after its stop, its monitor gives no clear answer */
	CHANGE_KILLED = -104,	 /* a signal has ended an agent, and perhaps not its children */
};

/* By its order holdfast-handover.service would wait for all units that are starting, and a shutdown would pass it by. */
void unit_handover_start(void);

static inline unsigned item_of(const struct keeper *keeper, const struct resource *resource)
{
	return (unsigned)(resource - keeper->package->resources) + 1;
}

/* ---- log_io.c ---- */

/* With NULL the log is in memory. */
void log_begin(const char *path);

/* A new descriptor that appends. It is that of /dev/null if there is no room. */
int log_open(int mode); /* O_RDWR; O_WRONLY for what may run as another user */

/* Keep it within its bound. Returns when to call again. */
mono_t log_trim(void);

/* Cause and next step in one line. Returns `text`. */
const char *error_words(const struct err *err, char *text, size_t size);

/* ---- launch_io.c: programs ---- */

/* A process, told from a later one of the same number. */
struct known {
	pid_t pid;
	uint64_t start;
};

extern const struct field known_fields[];

struct known known_of(pid_t pid);

/* A pidfd; -1 if it has ended. */
int known_open(const struct known *known);

/* The same for the main process of a service (service_io.c). S1: CHECK_UNREACHED if that cannot be told now. */
int service_open(const struct keeper *keeper, unsigned item, struct known *process);

struct launch {
	const char *name; /* in messages; NULL: argv[0] */
	const char *const *argv;
	const char *trusted; /* a program to check, with the rights of `user` */
	const char *user;
	int is_quiet;	   /* its output is thrown away */
	int is_quoted;	   /* its last words go into the error */
	bool is_for_root;  /* only root sees that error, so no secret in it is masked */
	mode_t mask;	   /* its umask; 0: that of the keeper */
	uint32_t limit_ms; /* launch_run() kills it then; 0: never */
	/* A service: it outlives the caller, and first writes itself into this file of this package. */
	const char *package, *record;
	char *out; /* gets its stdout */
	size_t out_bytes;
};

/* Programs run in this control group from now on; "": in that of the caller. */
void launch_inside(const char *group);

/* Wait until this node has a lease, and do so again before each program from now on. */
void launch_under_lease(void);

/* Has the last launch failed for lack of room or of a process, and not by its program? */
int launch_was_unable(void);

/* Take a new, empty session keyring. The old one would outlast a change of user (session-keyring(7)). 0, or -1 and errno. */
int launch_keyring_drop(void);

/* Returns its pid, or RC_UNSUPPORTED if it could not be started. */
pid_t launch_start(const struct launch *launch, struct err *err);

/* Returns its exit status, 128 and a signal, RC_TIMEOUT or RC_UNSUPPORTED. *err tells of all but 0. */
int launch_run(const struct launch *launch, struct err *err);

/* "exit status 3", from a status of waitpid(2). It lasts until the next call. */
const char *launch_end_words(int status);

/* The same for the main process of a service, with a hint if it may have become a daemon (service_io.c). */
const char *service_end_words(int status);

/* ---- program_io.c: what scripts, agents and services have in common ---- */

unsigned program_needs(const struct keeper *keeper, const struct resource *resource);

/* Add to the environment of this process what the programs of the package get. */
int program_environment(const struct keeper *keeper, struct err *err);

void environment_set(const char *name, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Is it missing, but perhaps on a file system of the package, or of a base? Then it cannot be judged before the start. */
int program_is_away(const struct keeper *keeper, const char *path);

/* The text of a trusted script, after lines_clean(); else nullptr. It lasts until the next call. */
const char *script_text(const char *path);

/* S11: does this command start a container that the control group does not hold? The processes of docker are its daemon's.
 * Those of podman leave a unit, and `podman restart` brings them back outside a service. It goes by the words, and cannot look
 * into scripts. */
int program_starts_container(const char *command, int is_unit);

/* S11: the program in a command that gives its children to logind or systemd, by the words alone; NULL: none. */
const char *program_leaves_unit(const char *command);

/* Wait for a control group to close; `until` goes by clock_now(). Returns whether it has. */
int program_await_end(const char *group, int kills, mono_t until);

/* ---- call_io.c ---- */

const struct resource_driver *driver_of(const struct resource *resource);

/* In a call: the driver now runs an agent's start, fsck or mount. An earlier failure never resets
 * the node. */
void call_try_begins(void);

/* In a call: the time until the keeper kills it, as known at its beginning. INT64_MAX: never. */
int64_t call_left_ms(void);

/* ---- fstab_io.c ---- */

/* RC_CONFIG: /etc/fstab or a mount unit names what this resource mounts. No start asks, for a refusal would not help then. */
int fstab_check(const struct keeper *keeper, const struct resource *resource, struct err *err);

/* ---- route_io.c ---- */

/* Of a valid address. RC_CONFIG: one of its routes would lead to something that the cluster needs. It may wait for a name server. */
int routes_validate(const struct keeper *keeper, const struct resource *resource, struct err *err);

/* ---- probe_io.c ---- */

/* For a package without a copy here. RC_BUSY: this machine uses its device, volume group, address or unit all the same. */
int probe_package(const struct keeper *keeper, struct err *err);

/* Is its control script on this machine still as it was applied? *err tells of a flaw. The script is not run. */
enum script_flaw probe_script(const struct keeper *keeper, struct err *err);

/* ---- loop_io.c ---- */

/* Run until the package has halted or is detached. It fails only before it has done anything. */
int keeper_loop(struct keeper *keeper, struct err *err);

#endif
