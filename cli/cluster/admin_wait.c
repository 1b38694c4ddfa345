/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * admin_wait.c - how a command waits, and what it says when it is given up; see admin_wait.h.
 */
#include "cli/cluster/admin_wait.h"

#include <signal.h>
#include <stdarg.h>
#include <unistd.h>

#include "base/format.h"
#include "cli/common/members.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/clock.h"

constexpr int QUIET_MS = 1300;	 /* with STATUS_MS, the first line comes within 2 s */
constexpr int STATUS_MS = 600;	 /* for the members to say what holds up the log */
constexpr int REMIND_MS = 30000; /* an unchanged reason is repeated this often */
constexpr int POLL_MS = 100;

/* ---- a command that is given up ---- */

static char pending[sizeof(struct err){}.next];
static char last_words[sizeof pending + 128]; /* the whole line, ready for the signal handler */

static void interrupted(int number)
{
	(void)!write(STDERR_FILENO, last_words, strlen(last_words));
	signal(number, SIG_DFL);
	raise(number);
}

void admin_pending_set(const struct admin *admin, const char *text)
{
	static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };
	sigset_t all, former;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &former);
	snprintf(pending, sizeof pending, "%s", text);
	last_words[0] = '\0';
	if (pending[0])
		snprintf(last_words, sizeof last_words, "%.100s: interrupted; %s\n",
			 admin->cli->name, pending);
	for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
		if (signal(numbers[i], interrupted) == SIG_IGN)
			signal(numbers[i], SIG_IGN); /* as under nohup */
	sigprocmask(SIG_SETMASK, &former, nullptr);
}

const char *admin_pending()
{
	return pending;
}

/* ---- what holds up the log ---- */

bool admin_log_is_blocked(char *why, size_t size)
{
	json_auto_t *own = nullptr, *statuses = nullptr;
	const json_t *member;
	size_t i, unable = 0;

	why[0] = '\0';
	if (rpc_client_ask(&clusterd_daemon, "status", nullptr, STATUS_MS, &own, &(struct err){}))
		return false;
	statuses = clusterd_ask_all(own, "status", STATUS_MS);
	json_array_foreach (json_object_get(own, "members"), i, member) {
		const char *name = json_string_value(member);
		const json_t *status = json_object_get(statuses, name);
		const char *trouble = status ? member_text(status, "unsaved") : "no answer";

		unable += status && trouble[0];
		if (trouble[0])
			text_join(why, size, "; ", "%s: %s", name, trouble);
	}
	return unable && unable == member_count(own, "members");
}

/* ---- waits ---- */

struct admin_wait admin_wait_begin(const struct admin *admin)
{
	const mono_t now = clock_now();

	return (struct admin_wait){ .began = now,
				    .deadline = admin_deadline(admin),
				    .report_at = mono_add_ms(now, QUIET_MS) };
}

bool admin_wait_is_due(const struct admin_wait *wait)
{
	return mono_reached(clock_now(), mono_min(wait->report_at, wait->deadline));
}

static long long seconds_of(int64_t ms)
{
	return (ms + 500) / 1000;
}

/* Text goes to stderr, for stdout may be a token or a file that the caller captures. */
static void wait_print(struct admin *admin, const struct admin_wait *wait, const char *what,
		       const char *reason)
{
	char limit[48] = "no time limit", text[1600];

	if (!mono_is_never(wait->deadline))
		snprintf(limit, sizeof limit, "up to %lld s",
			 seconds_of(mono_left_ms(clock_now(), wait->deadline)));
	snprintf(text, sizeof text, "waiting for %s (%s)%s", what, limit, reason);
	fflush(stdout);
	if (admin->cli->json)
		admin_say(admin, "waiting", "%s", text);
	else
		cli_warn(admin->cli, "%s", text);
}

int admin_wait_check(struct admin *admin, struct admin_wait *wait, const char *why,
		     const char *format, ...)
{
	char what[300], log_why[300] = "", reason[720], line[sizeof wait->reported];
	va_list args;
	bool is_blocked;

	if (!admin_wait_is_due(wait))
		return 0;
	va_start(args, format);
	vsnprintf(what, sizeof what, format, args);
	va_end(args);
	is_blocked = wait->needs_log && admin_log_is_blocked(log_why, sizeof log_why);
	snprintf(reason, sizeof reason, "%s%.400s%s%s", why[0] || log_why[0] ? ": " : "", why,
		 why[0] && log_why[0] ? "; " : "", log_why);
	if (is_blocked || mono_reached(clock_now(), wait->deadline))
		return ADMIN_FAIL(admin, RC_TIMEOUT, pending[0] ? pending : "see holdfast status",
				  "gave up after %lld s of waiting for %s%s",
				  seconds_of(mono_diff_ms(wait->began, clock_now())), what, reason);
	snprintf(line, sizeof line, "%s%s", what, reason);
	if (strcmp(line, wait->reported) != 0 || mono_reached(clock_now(), wait->remind_at)) {
		wait_print(admin, wait, what, reason);
		memcpy(wait->reported, line, sizeof line);
		wait->remind_at = mono_add_ms(clock_now(), REMIND_MS);
	}
	wait->report_at = mono_add_ms(clock_now(), 2 * QUIET_MS);
	return 0;
}

/* ---- waiting for nodes ---- */

/* What holds a node up, by its status; "": nothing is known. */
static const char *hindrance_of(const json_t *status)
{
	if (member_text(status, "why")[0] ||
	    !member_is_true(json_object_get(status, "config"), "log_differs"))
		return member_text(status, "why");
	return member_text(status, "restart_why")[0]
		       ? member_text(status, "restart_why")
		       : "it has not written the new file yet; its disk may be full or slow";
}

static bool has_left(struct admin *admin, unsigned node)
{
	json_auto_t *own = nullptr;

	admin_query("status", nullptr, STATUS_MS, &own, &(struct err){});
	return node && member_is_true(own, "quorate") &&
	       !member_has(own, "members", admin->names[node]);
}

/* Until all nodes of `slots` pass the test in one round: one may die while another is awaited.
 * Bit n is node n, so bit 0 is this node. */
static int nodes_await(struct admin *admin, uint32_t slots, bool may_leave, const char *what,
		       int (*test)(const json_t *status, const void *context), const void *context)
{
	struct admin_wait wait = admin_wait_begin(admin);

	for (unsigned n = 0; n < VIEW_SLOTS;) {
		json_auto_t *status = slots >> n & 1 ? admin_status(admin, n) : nullptr;

		if (!(slots >> n & 1) ||
		    (status ? !test || test(status, context) : may_leave && has_left(admin, n))) {
			n++;
			continue;
		}
		if (!status && admin->err.rc == RC_PRIVILEGE)
			return RC_PRIVILEGE;
		if (admin_wait_check(admin, &wait, status ? hindrance_of(status) : admin->err.text,
				     "%s to %s", n ? admin->names[n] : "this node", what))
			return admin->err.rc;
		clock_sleep_until(mono_add_ms(clock_now(), POLL_MS));
		n = 0;
	}
	return 0;
}

int admin_await(struct admin *admin, unsigned node, const char *what,
		int (*test)(const json_t *status, const void *context), const void *context)
{
	return nodes_await(admin, 1U << node, false, what, test, context);
}

int admin_await_unless_gone(struct admin *admin, unsigned node, const char *what,
			    int (*test)(const json_t *status, const void *context),
			    const void *context)
{
	return nodes_await(admin, 1U << node, true, what, test, context);
}

static int is_member(const json_t *status, const void *)
{
	return member_is(status, "state", "member") && member_is_true(status, "quorate");
}

int admin_await_members(struct admin *admin, nodes_t nodes)
{
	return nodes_await(admin, (uint32_t)nodes << 1, false, "become a member", is_member,
			   nullptr);
}
