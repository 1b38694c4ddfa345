/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hold_io.c - the lock of a package, with its guarded disks; see resource.h.
 *
 * Caller: the keeper. lockd holds the lock and reserves the disks. This file sends it the desired state, the wish, in the
 * op `keep`, on a new connection for each try. All that lockd has to say comes back on that connection.
 * Without a cluster, `lockd --by-hand` reserves the disks (hold_tool_io.h).
 *
 * A release has two steps. First the keeper frees and flushes the devices (`lockd --free`). Only then does it ask lockd
 * to release the lock.
 *
 * The mark is the saved state that tells the next keeper how far this one came. next_try() chooses each step from wish
 * and mark alone. S11: only a clean release removes the mark, so after any other end the next keeper frees the devices again.
 */
#include <poll.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "failover/keeper/hold_tool_io.h"
#include "failover/keeper/storage.h"
#include "host/clock.h"
#include "host/device.h"
#include "host/group.h"
#include "host/json.h"
#include "host/loop_device.h"
#include "lockd/client/lockd_client_io.h"

enum { AGAIN_MS = 100, CONNECT_MS = 50, ORDER_MS = 1000, RELEASE_MS = 250, SILENT_ENDS_MAX = 3 };

enum wish { WISH_HOLD, WISH_RELEASE, WISH_DETACH, WISH_REVOKE };

enum mark {
	MARK_NONE,
	MARK_HELD,
	MARK_DETACHED, /* or about to be */
	MARK_TAKING,   /* by hand */
	MARK_BY_HAND,
	MARKS,
};

static const char *const marks[MARKS] = { "", "held", "detached", "taking", "by hand" };

/* S1: MARK_HELD, if a disk cannot reserve. The keeper may die before it has saved that, and the next lockd may not know yet. */
static const char held_unreserved[] = "held unreserved";

static struct {
	const struct keeper *keeper;
	enum hold_state state;
	enum wish wish;
	enum mark mark;
	bool is_unreserved, is_ejected, is_undrained;
	bool is_recalled; /* lockd stops, and waits for the release */
	bool is_stale; /* another node may have written to the devices, and no reservation stops us */
	bool is_refusal_logged;
	bool has_unstopped;	/* WISH_REVOKE: a resource has not stopped */
	bool are_devices_freed; /* `lockd --free` has succeeded since the wish was set */
	struct err why;
	struct err
		disk_trouble; /* of the last take; it says more than that the next is under way */
	int events, timer;    /* an epoll descriptor, and a timerfd in it */
	struct rpc_client *link;
	int is_put_off;	   /* lockd has answered "ask again", and `why` has its reason */
	int is_freed;	   /* lockd has said on this link that nothing is left */
	const char *asked; /* of lockd, or of the tool */
	struct hold_tool tool;
	unsigned silent_ends; /* of the tool, in a row */
} hold = { .events = -1 };

/* ---- small steps ---- */

static int watch(int fd, int change)
{
	return epoll_ctl(hold.events, change, fd, &(struct epoll_event){ .events = EPOLLIN });
}

static void link_close(void)
{
	if (!hold.link)
		return;
	watch(rpc_client_fd(hold.link), EPOLL_CTL_DEL);
	rpc_client_close(hold.link);
	hold.link = NULL;
	hold.is_freed = 0;
}

static void timer_set(long ms)
{
	const struct itimerspec when = { .it_value = { ms / 1000, ms % 1000 * 1000000 + 1 } };

	timerfd_settime(hold.timer, 0, &when, NULL);
}

static void try_in(long ms)
{
	link_close();
	timer_set(ms);
}

static void end_as(enum hold_state state)
{
	link_close();
	hold.state = state;
}

static const char *mark_text(enum mark mark)
{
	return mark == MARK_HELD && hold.is_unreserved ? held_unreserved : marks[mark];
}

static void mark_set(enum mark mark)
{
	struct err err;

	hold.mark = mark;
	if (mark == MARK_NONE)
		storage_unmark(hold.keeper, NULL);
	else if (storage_mark(hold.keeper, NULL, mark_text(mark), &err))
		keeper_say("%s", err.text);
}

/* S5: for a step that must not begin without its mark, for the release goes by that. Returns 0, or sets `why`. */
static int mark_ahead(enum mark mark)
{
	if (storage_mark(hold.keeper, NULL, mark_text(mark), &hold.why))
		return hold.why.rc;
	hold.mark = mark;
	return 0;
}

/* A device that is missing has no user. */
static int devices_are_free(void)
{
	const char *paths[CLUSTER_GUARDS_MAX];
	struct err err;

	for (unsigned i = storage_devices(hold.keeper, paths); i-- > 0;) {
		if (!device_may_be_used(paths[i], &err))
			continue;
		err_set(&hold.why, RC_BUSY,
			"see lsblk, and unmount it; for a volume group use vgchange -an, and "
			"--setautoactivation n",
			"%s", err.text);
		return 0;
	}
	return 1;
}

/* A loop device claims nothing. A release detaches it. */
static int devices_have_loop(void)
{
	const char *paths[CLUSTER_GUARDS_MAX];

	for (unsigned i = storage_devices(hold.keeper, paths); i-- > 0;)
		if (device_loop_check(paths[i], LOOPS_ALL, &hold.why))
			return 1;
	return 0;
}

/* S5: the start of the first resource empties the cache. A package without any has its disks for its dependants. */
static int caches_stay(void)
{
	return !hold.keeper->package->resources_count &&
	       (hold.mark == MARK_NONE || hold.mark == MARK_TAKING) &&
	       storage_evict(hold.keeper, &hold.why);
}

static void tool_begin(const char *deed);

/* S5: a dirty page that stays here could land on what the next holder writes. So `lockd --free` runs at least once, to flush.
 * Returns whether the devices are free and flushed. If not, a step has begun, and next_try() follows it. */
static bool devices_free(void)
{
	const char *paths[CLUSTER_GUARDS_MAX];
	const bool is_busy = !devices_are_free();

	if ((is_busy || !hold.are_devices_freed) && hold_tool_devices(hold.keeper, paths))
		tool_begin("free");
	else if (is_busy)
		try_in(AGAIN_MS);
	else
		return true;
	return false;
}

/* lockd releases a lock whose control group is gone, also the next lockd. It keeps that of an empty group. */
static void group_give_up(void)
{
	if (group_close(hold.keeper->group))
		group_remove(hold.keeper->group);
}

static void release_finish(void)
{
	mark_set(MARK_NONE);
	end_as(HOLD_NONE);
}

/* ---- lockd ---- */

static void lockd_ask(const char *wish)
{
	const char *paths[CLUSTER_GUARDS_MAX];
	const unsigned count = storage_devices(hold.keeper, paths);
	json_t *devices, *fields;
	json_int_t id;

	link_close();
	hold.asked = wish;
	if (rpc_client_open(&hold.link, &lockd_daemon, NULL, mono_add_ms(clock_now(), CONNECT_MS),
			    &hold.why)) {
		if (hold.wish != WISH_RELEASE || hold.why.rc != RC_UNREACHABLE) {
			try_in(AGAIN_MS);
		} else {
			group_give_up();
			release_finish();
		}
		return;
	}
	devices = count ? json_array() : NULL;
	for (unsigned i = 0; i < count; i++)
		json_array_append_new(devices, json_string(paths[i]));
	fields = json_pack("{s:s, s:s, s:s, s:s, s:s, s:o*}", "name", hold.keeper->package->name,
			   "wish", wish, "group", hold.keeper->group, "command", "(package)", "by",
			   "packaged", "devices", devices);
	json_object_set_new(fields, "guards", json_integer(storage_guards(hold.keeper)));
	json_object_set_new(fields, "runs", json_boolean(hold.mark >= MARK_DETACHED));
	if (!hold.is_put_off)
		err_set(&hold.why, RC_BUSY, NULL, "lock %s: waiting for an answer from lockd",
			hold.keeper->package->name);
	hold.is_put_off = 0;
	if (rpc_client_post(hold.link, "keep", fields, &id, &hold.why) ||
	    watch(rpc_client_fd(hold.link), EPOLL_CTL_ADD))
		try_in(AGAIN_MS);
}

static void granted(const json_t *line)
{
	const enum mark mark = hold.wish == WISH_DETACH ? MARK_DETACHED : MARK_HELD;
	const json_t *disk;
	size_t i;

	if (member_text(line, "proof")[0])
		keeper_say("lock %s: won in term %lld; proof: %s", hold.keeper->package->name,
			   member_number(line, "term"), member_text(line, "proof"));
	json_array_foreach (json_object_get(line, "disks"), i, disk) {
		keeper_say("%s: %s", member_text(disk, "disk"),
			   member_is(disk, "proof", "none") ? "has no reservations"
							    : member_text(disk, "proof"));
	}
	hold.disk_trouble.rc = 0;
	hold.is_unreserved |= member_is_true(line, "unreserved");
	/* S1: a grant that lockd repeats names no proof. */
	hold.is_undrained = !member_is(line, "proof", "watchdog") &&
			    !member_is(line, "proof", "power");
	if (caches_stay()) {
		end_as(HOLD_LOST);
	} else if (hold.mark != mark && mark_ahead(mark)) {
		/* What runs already waits for room. What has not begun may find it on another node. */
		if (hold.mark == MARK_NONE && hold.wish == WISH_HOLD)
			end_as(HOLD_LOST);
		else
			try_in(ORDER_MS);
	} else if (hold.wish == WISH_DETACH) {
		lockd_ask("detach");
	} else {
		hold.state = HOLD_HELD;
	}
}

/* The next node should find the lock released. But no halt waits long for a lock disk (S8). */
static void freed(void)
{
	hold.is_freed = hold.wish == WISH_RELEASE;
	if (hold.is_freed)
		timer_set(RELEASE_MS);
}

static void stop_heard(void)
{
	if (hold.wish != WISH_HOLD)
		return;
	hold.is_recalled = true;
	err_set(&hold.why, RC_STATE, NULL, "it uses a lock, and lockd stops");
}

static void progress_take(const json_t *line)
{
	const char *name = hold.keeper->package->name, *text = member_text(line, "text");

	if (member_is(line, "progress", "granted"))
		granted(line);
	else if (member_is(line, "progress", "freed"))
		freed();
	else if (member_is(line, "progress", "stop"))
		stop_heard();
	else if (member_is(line, "progress", "waiting") && member_is(line, "command", "(ejection)"))
		err_set(&hold.why, RC_BUSY, NULL, "lock %s: %s is ejecting the former holder", name,
			member_text(line, "holder"));
	else if (member_is(line, "progress", "waiting"))
		err_set(&hold.why, RC_BUSY, "see holdfast lock list", "lock %s: is held by %s",
			name, member_text(line, "holder"));
	else if (member_is(line, "progress", "ejecting") && hold.disk_trouble.rc)
		hold.why = hold.disk_trouble;
	else if (member_is(line, "progress", "ejecting") ||
		 member_is(line, "progress", "reserving"))
		err_set(&hold.why, RC_BUSY, "see holdfast lock status",
			"lock %s: waiting for lockd to reserve the disks", name);
	else if (!member_is(line, "progress", "lease"))
		err_set(&hold.why, RC_BUSY, "see holdfast status", "lock %s: %s", name,
			text[0]				      ? text
			: member_is(line, "progress", "disk") ? "the lock disks do not answer"
							      : "lockd is not ready for it");
	hold.is_stale |= member_is_true(line, "stale");
	/* The lock is lost, and lockd kills the control group. */
	if (member_is(line, "progress", "end") &&
	    (hold.wish == WISH_HOLD || hold.wish == WISH_DETACH))
		end_as(HOLD_LOST);
}

/* lockd has answered a release, or a revocation that has not taken place. */
static void end_answered(int rc)
{
	/* S11: a free device does not show that a resource has stopped. */
	if (rc == RC_BUSY || (hold.has_unstopped && rc && rc != RC_STATE)) {
		if (rc != RC_BUSY && !hold.is_refusal_logged)
			keeper_say("%s", hold.why.text);
		hold.is_refusal_logged |= rc != RC_BUSY;
		try_in(AGAIN_MS);
	} else if (hold.wish == WISH_REVOKE) {
		hold.wish = WISH_RELEASE;
		try_in(0);
	} else {
		release_finish();
	}
}

static void answer_take(const json_t *line)
{
	const int rc = rpc_answer_judge(line, &hold.why);
	const int is_passing = rc == RC_BUSY || rc == RC_TIMEOUT || rc == RC_UNREACHABLE;
	const int was_detach = strcmp(hold.asked, "detach") == 0;

	hold.is_put_off = is_passing;
	hold.disk_trouble = hold.why;
	hold.disk_trouble.rc = rc == RC_UNREACHABLE ? rc : 0;
	if (was_detach && rc == 0) {
		end_as(HOLD_NONE);
	} else if (hold.wish == WISH_REVOKE && member_is(line, "state", "revoked")) {
		hold.is_ejected = 1;
		end_as(HOLD_NONE);
	} else if (hold.wish == WISH_RELEASE || hold.wish == WISH_REVOKE) {
		end_answered(rc);
	} else if (rc == 0 || is_passing || hold.is_recalled) {
		try_in(AGAIN_MS);
	} else {
		end_as(HOLD_LOST);
	}
}

static void link_read(void)
{
	while (hold.link) {
		json_t *line = NULL;
		struct err err;
		const int rc = rpc_client_next(hold.link, clock_now(), &line, &err);

		if (rc == RC_TIMEOUT)
			return;
		if (rc)
			try_in(AGAIN_MS);
		else if (json_object_get(line, "progress"))
			progress_take(line);
		else
			answer_take(line);
		json_decref(line);
	}
}

/* ---- by hand ---- */

static void tool_ended(int is_done)
{
	/* S5, S11: no release ends before that has succeeded. */
	if (strcmp(hold.asked, "free") == 0) {
		hold.are_devices_freed = is_done;
		try_in(is_done && devices_are_free() ? 0 : ORDER_MS);
		return;
	}
	/* S10: with its key on the disks, this node counts as ejected once another takes them. */
	if (strcmp(hold.asked, "release") == 0) {
		if (is_done) {
			mark_set(MARK_NONE);
			group_give_up();
		} else {
			end_as(HOLD_LOST);
		}
	} else if (hold.wish == WISH_HOLD && (!is_done || caches_stay())) {
		end_as(HOLD_LOST);
	} else if (hold.wish == WISH_HOLD) {
		mark_set(MARK_BY_HAND);
		hold.state = HOLD_HELD;
	}
	try_in(0);
}

static void tool_begin(const char *deed)
{
	int rc;

	hold.asked = deed;
	if (strcmp(deed, "free") != 0 || devices_are_free())
		err_set(&hold.why, RC_BUSY, NULL, "waiting for lockd to %s the disks", deed);
	if (!storage_guards(hold.keeper)) {
		tool_ended(1);
		return;
	}
	rc = hold_tool_start(&hold.tool, hold.keeper, deed, hold.events, &hold.why);
	if (rc == RC_BUSY)
		try_in(AGAIN_MS);
	else if (rc)
		tool_ended(0);
}

static void tool_look(void)
{
	const char *said = hold.tool.said;

	if (!hold_tool_read(&hold.tool))
		return;
	/* Without a word it was killed, and has found nothing out. S5: but the word for a take was given once. */
	if (!said[0] && strcmp(hold.asked, "take") != 0 && ++hold.silent_ends <= SILENT_ENDS_MAX) {
		try_in(AGAIN_MS);
		return;
	}
	hold.silent_ends = 0;
	if (said[0])
		err_set(&hold.why, RC_STATE, NULL, "%s", said);
	tool_ended(strcmp(said, "done") == 0);
}

/* ---- what comes next ---- */

/* S5: the operator's proof was for the moment of his command. A cluster may have formed since, and own the disks. */
static void hand_take(void)
{
	if (storage_guards(hold.keeper) &&
	    (hold.keeper->is_successor || hold.keeper->order.wanted == COPY_HALTED)) {
		err_set(&hold.why, RC_STATE, "run holdfast package break-glass again",
			"its start by hand has ended before it had the disks");
		end_as(HOLD_LOST);
		return;
	}
	if (mark_ahead(MARK_TAKING))
		end_as(HOLD_LOST);
	else
		tool_begin("take");
}

static void hold_try(void)
{
	const int is_by_hand = hold.keeper->order.is_by_hand;

	if (hold.mark == MARK_HELD) {
		lockd_ask("resume");
	} else if (is_by_hand && hold.wish == WISH_DETACH) {
		end_as(HOLD_NONE);
	} else if (is_by_hand && hold.state == HOLD_HELD) {
		try_in(ORDER_MS);
	} else if (is_by_hand && (hold.mark == MARK_NONE || hold.mark == MARK_TAKING)) {
		hand_take();
	} else if (is_by_hand) {
		tool_begin("check");
	} else {
		lockd_ask("hold");
	}
}

static void release_try(void)
{
	/* S12: a flush would write old pages over the next holder's data. lockd resets this node instead. */
	if (hold.is_stale)
		err_set(&hold.why, RC_STATE, "reset this machine, and do not shut it down",
			"lock %s: the caches of its devices are stale", hold.keeper->package->name);
	else if (hold.is_freed)
		release_finish();
	else if (hold.mark != MARK_NONE && !devices_free())
		return;
	else if (hold.mark >= MARK_DETACHED)
		tool_begin("release");
	else
		lockd_ask("release");
}

static void next_try(void)
{
	if (hold.wish == WISH_RELEASE)
		release_try();
	else if (hold.wish == WISH_REVOKE)
		lockd_ask("revoke");
	else
		hold_try();
}

static int wish_set(const struct keeper *keeper, enum wish wish, struct err *err)
{
	char mark[32];

	hold.keeper = keeper;
	hold.has_unstopped = wish == WISH_REVOKE && hold.wish != WISH_RELEASE;
	hold.wish = wish;
	hold.are_devices_freed = false;
	storage_marked(keeper, NULL, mark, sizeof mark);
	for (hold.mark = MARKS - 1; hold.mark && strcmp(mark, marks[hold.mark]) != 0;)
		hold.mark--;
	hold.is_unreserved = strcmp(mark, held_unreserved) == 0;
	if (hold.is_unreserved)
		hold.mark = MARK_HELD;
	if (!hold.mark && !package_has_lock(keeper->package, keeper->conf)) {
		hold.state = wish == WISH_HOLD ? HOLD_HELD : HOLD_NONE;
		return 0;
	}
	hold.state = wish == WISH_HOLD ? HOLD_WAITING : HOLD_RELEASING;
	if (hold.events < 0) {
		hold.events = epoll_create1(EPOLL_CLOEXEC);
		hold.timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
		if (watch(hold.timer, EPOLL_CTL_ADD))
			return err_set(err, RC_INTERNAL, "check the limit of open files",
				       "no timer");
	}
	err_set(&hold.why, RC_BUSY, NULL, "lock %s: is being requested from lockd",
		keeper->package->name);
	try_in(0);
	return 0;
}

/* ---- for the keeper ---- */

int hold_begin(const struct keeper *keeper, struct err *err)
{
	if (storage_guards(keeper) && keeper->package->type != PACKAGE_FAILOVER)
		return err_set(err, RC_CONFIG, "remove its GUARDED_DISK",
			       "package %s: has several instances, and only one could write",
			       keeper->package->name);
	if (wish_set(keeper, WISH_HOLD, err))
		return err->rc;
	/* What uses a disk now has stale caches, and the release would end it. */
	if (hold.mark == MARK_NONE && (!devices_are_free() || devices_have_loop())) {
		end_as(HOLD_NONE);
		*err = hold.why;
		return err->rc;
	}
	return 0;
}

int hold_descriptor(void)
{
	return hold.events;
}

int hold_has_news(void)
{
	return hold.events >= 0 &&
	       poll(&(struct pollfd){ .fd = hold.events, .events = POLLIN }, 1, 0) > 0;
}

enum hold_state hold_look(struct err *why)
{
	uint64_t times;

	tool_look();
	if (hold.events >= 0 && read(hold.timer, &times, sizeof times) > 0 && !hold.tool.pid &&
	    hold.state != HOLD_NONE && hold.state != HOLD_LOST)
		next_try();
	link_read();
	*why = hold.why;
	return hold.state;
}

int hold_is_recalled(void)
{
	return hold.is_recalled;
}

int hold_is_unreserved(void)
{
	return hold.is_unreserved;
}

int hold_is_undrained(void)
{
	return hold.is_undrained;
}

int hold_is_ejected(void)
{
	return hold.is_ejected;
}

void hold_release(const struct keeper *keeper)
{
	wish_set(keeper, WISH_RELEASE, &hold.why);
}

int hold_revoke(const struct keeper *keeper, struct err *err)
{
	if (!storage_guards(keeper) || keeper->order.is_by_hand)
		return err_set(err, RC_UNSUPPORTED, NULL,
			       "package %s: lockd guards no disks for it", keeper->package->name);
	/* It may hang on the very disks that are to be taken away. */
	hold_tool_abandon(&hold.tool);
	return wish_set(keeper, WISH_REVOKE, err);
}

int hold_detach(const struct keeper *keeper, struct err *err)
{
	return wish_set(keeper, WISH_DETACH, err);
}
