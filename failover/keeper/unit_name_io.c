/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_name_io.c - judges, stops and kills one unit of systemd, without its parts; see unit.h.
 *
 * Callers: unit_io.c, unit_stray_io.c. S11: a unit has stopped only when it is inactive, and its group is gone or empty.
 */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failover/client/awake_io.h"
#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/clock.h"
#include "host/file.h"

enum { EMPTY_MS = 3000, QUIET_MS = 2000, AGAIN_MS = 50, STRAY_HALT_MS = 90000 };

int unit_is_down(const char *shown)
{
	static const char key[] = "\nActiveState=";

	for (const char *at = shown; (at = strstr(at, key));) {
		at += strlen(key);
		if (strncmp(at, "inactive\n", 9) != 0 && strncmp(at, "failed\n", 7) != 0)
			return 0;
	}
	return strlen(shown) + 2 < SHOWN_BYTES;
}

static int is_seen_empty(const char *root, const char *group)
{
	char path[PATH_MAX], events[128];

	snprintf(path, sizeof path, "%s%.*s/cgroup.events", root, (int)strcspn(group, "\n"), group);
	return file_read(path, events, sizeof events) > 0 && strstr(events, "populated 0\n");
}

/* Of any of them. `systemctl set-property` gives an inactive unit an empty group. S1: one that cannot be read may have some. */
static int has_processes(const char *shown)
{
	static const char key[] = "\nControlGroup=";

	for (const char *at = shown; (at = strstr(at, key));) {
		at += strlen(key);
		if (*at == '/' && !is_seen_empty("/sys/fs/cgroup", at) &&
		    !is_seen_empty("/sys/fs/cgroup/unified", at))
			return 1;
	}
	return 0;
}

int unit_is_in_use(const char *shown)
{
	static const char key[] = "\nJob=";

	for (const char *at = shown; (at = strstr(at, key)); at++)
		if (at[strlen(key)] != '\n')
			return 1;
	return !unit_is_down(shown) || has_processes(shown);
}

/* A timer has no link, nor has a service that waits for its Restart=. */
int unit_name_probe(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];

	if (!unit_is_seen_active(name)) {
		if (unit_properties_show(name, IN_USE, shown, err))
			return err->rc;
		if (!unit_is_in_use(shown))
			return 0;
	}
	return err_set(err, RC_BUSY, "stop it there with systemctl disable --now",
		       "unit %.100s is active", name);
}

int unit_is_active(const char *shown)
{
	return strstr(shown, "\nActiveState=active\n") != NULL;
}

static int remains_after_exit(const char *shown)
{
	return strstr(shown, "\nRemainAfterExit=yes\n") != NULL;
}

/* Each command of ExecStop= has a line that ends with how it has ended, or with "code=(null)" if it has not run. */
static int has_failed_to_stop(const char *shown)
{
	static const char key[] = " ; code=";

	for (const char *at = shown; (at = strstr(at, key));) {
		at += strlen(key);
		if (strncmp(at, "(null)", 6) != 0 && strncmp(at, "exited ; status=0", 17) != 0)
			return 1;
	}
	return 0;
}

int systemd_is_shutting_down(void)
{
	const char *const argv[] = { "systemctl", "is-system-running", NULL };
	char state[32] = "";
	struct err ignored;

	keeper_run(argv, state, sizeof state, &ignored);
	return strcmp(state, "stopping\n") == 0;
}

/* A stop keeps Restart= from bringing it back. But a unit that remains after its exit has done what only its ExecStop= undoes,
 * and that must not be killed as soon as it has begun. */
static int name_kill(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];

	systemctl("kill", "--signal=KILL", name, NULL, err);
	if (unit_properties_show(name, "--property=RemainAfterExit,ActiveState", shown, err) == 0 &&
	    !strchr(name, '*') && remains_after_exit(shown) && unit_is_active(shown))
		return 0;
	systemctl("stop", "--no-block", name, NULL, err);
	return systemctl("kill", "--signal=KILL", name, NULL, err);
}

int unit_name_later_kill(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];

	if (unit_properties_show(name, IN_USE ",RemainAfterExit", shown, err))
		return err->rc;
	if (unit_is_in_use(shown) && !remains_after_exit(shown))
		name_kill(name, err);
	return 0;
}

/* In this child a stop follows the kill. */
static int was_killed;

/* Restarts are for the package to count. One that has left something stays failed, for whoever looks next. */
static int failure_reset(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];

	if (unit_properties_show(name, "--property=ExecStop,Result", shown, err))
		return err->rc;
	if (strstr(shown, "\nResult=timeout\n"))
		keeper_say("unit %s: its stop has timed out in systemd; if it needs longer, raise "
			   "TimeoutStopSec=",
			   name);
	if (has_failed_to_stop(shown))
		keeper_say("unit %s: its ExecStop= has failed", name);
	if (!undo_check(name, &(struct err){ 0 }))
		systemctl("reset-failed", "--quiet", name, NULL, err);
	return 0;
}

/* Of the unit that is being stopped, and for all its parts. The start of a mount, which stops strays, has no deadline. */
static uint32_t halt_ms = STRAY_HALT_MS;
static mono_t kill_at; /* 0: nothing of it was left so far */

void unit_name_stop_begin(uint32_t ms)
{
	halt_ms = ms;
	kill_at.ns = 0;
}

/* In a child, beside a stop that blocks. The unit that it queues behind may be another package's, and take longer than this one
 * has. So half of the time is kept for its own stop. Where the call has no deadline, systemd may have none either. */
[[noreturn]] static void stop_hurry(const char *name)
{
	const mono_t until = awake_after(halt_ms);
	char jobs[SHOWN_BYTES], id[UNIT_NAME_BYTES];
	struct err err;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	awake_sleep_until(awake_after(MIN(call_left_ms(), halt_ms) / 2));
	if (systemctl("list-jobs", "--no-legend", unit_id(name, id), jobs, &err) == 0 &&
	    strstr(jobs, " waiting")) {
		keeper_say("unit %s: has waited for the stop of a unit with After= on it, and now "
			   "stops out of turn",
			   name);
		keeper_run((const char *[]){ "systemctl", "stop", "--no-block", OUT_OF_TURN, "--",
					     id, NULL },
			   NULL, 0, &err);
	}
	if (call_left_ms() == INT64_MAX) {
		awake_sleep_until(until);
		keeper_say("unit %s: has not stopped within unit_halt_timeout, and is killed",
			   name);
		name_kill(name, &err);
	}
	_exit(0);
}

/* A stop waits for that of each unit that is ordered after it. At a shutdown holdfast-handover.service is one, and waits for us.
 * After a kill there is no time for any; but only an ordinary stop reaches the parts that refuse ours. */
static void stop_ask(const char *name, struct err *err)
{
	const pid_t child = was_killed ? -1 : fork();

	if (child == 0)
		stop_hurry(name);
	if (child < 0 && !was_killed)
		keeper_say("unit %s: stops out of turn, for its stop cannot be timed: fork: %s",
			   name, strerror(errno));
	if (was_killed)
		systemctl("stop", "--no-block", name, NULL, err);
	systemctl("stop",
		  child < 0 || systemd_is_shutting_down() ? OUT_OF_TURN : "--no-ask-password", name,
		  NULL, err);
	if (child > 0 && kill(child, SIGKILL) == 0)
		waitpid(child, NULL, 0);
}

/* With KillMode=process or none, a unit is inactive while its daemon still saves its data. A signal may hurry that, so it comes
 * late. The last quarter of the call's time is for the kill: a stop that times out may cost the node. */
static void remains_await(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];
	mono_t term_at;

	if (!kill_at.ns)
		kill_at = awake_after(MIN(call_left_ms(), halt_ms) / 4 * 3);
	term_at = awake_after(MIN(QUIET_MS, mono_left_ms(awake_now(), kill_at) / 2));
	while (unit_properties_show(name, "--property=ActiveState,ControlGroup", shown, err) == 0 &&
	       unit_is_down(shown) && has_processes(shown)) {
		if (mono_reached(awake_now(), kill_at)) {
			keeper_say("unit %s: what its stop has left is killed; if it needs longer, "
				   "raise unit_halt_timeout",
				   name);
			return;
		}
		if (mono_reached(awake_now(), term_at)) {
			keeper_say("unit %s: its stop has left processes; they get SIGTERM", name);
			systemctl("kill", "--signal=TERM", name, NULL, err);
			systemctl("kill", "--signal=CONT", name, NULL, err);
			term_at = MONO_NEVER;
		}
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
}

int unit_name_stop(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];
	int may_wait = !was_killed;
	mono_t until;

	stop_ask(name, err);
	/* Else hundreds that were killed would fill the answer. */
	if (strchr(name, '*'))
		systemctl("reset-failed", "--quiet", name, NULL, err);
	until = awake_after(EMPTY_MS);
	while (unit_properties_show(name, "--property=ActiveState,ControlGroup", shown, err) == 0) {
		/* A part may refuse our stop, and yet stop with its whole. The keeper's deadline ends this wait. */
		if (strstr(shown, "\nActiveState=deactivating\n")) {
			clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
			until = awake_after(EMPTY_MS);
			continue;
		}
		if (!unit_is_down(shown))
			return err_set(err, RC_STATE, "see systemctl status",
				       "%.100s is still active", name);
		if (!has_processes(shown))
			return strstr(shown, "\nActiveState=failed\n") ? failure_reset(name, err)
								       : 0;
		if (may_wait) {
			remains_await(name, err);
			may_wait = 0;
			until = awake_after(EMPTY_MS);
			continue;
		}
		if (mono_reached(awake_now(), until))
			return err_set(err, RC_STATE, "see systemctl status",
				       "processes of %.100s are left", name);
		name_kill(name, err);
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return err->rc;
}

int unit_name_kill(const char *name, struct err *err)
{
	was_killed = 1;
	return name_kill(name, err);
}
