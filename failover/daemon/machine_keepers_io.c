/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * machine_keepers_io.c - the keepers of this machine: their reports are read here, and their orders written; see packaged.h.
 */
#include <unistd.h>

#include "failover/client/folder_io.h"
#include "failover/daemon/packaged.h"

enum {
	RETRY_MS = 250,
	RESTART_TOLD_MS = 3600000,
	UNREAD_MS = 5000, /* for files that cannot be read; then packaged goes on without them */
};

static struct local *locals;

struct local *machine_local(const char *name)
{
	struct local *local = locals;

	while (local && strcmp(local->name, name) != 0)
		local = local->next;
	if (local)
		return local;
	local = allocated(calloc(1, sizeof *local));
	snprintf(local->name, sizeof local->name, "%s", name);
	local->overdue_at = MONO_NEVER;
	local->next = locals;
	return locals = local;
}

struct local *machine_locals(void)
{
	return locals;
}

/* A report may be older than the order. */
enum copy_state machine_state_of(const struct local *local)
{
	const enum copy_state is = local->report.state, wanted = local->order.wanted;

	if (!local->has_keeper)
		return COPY_HALTED;
	if (is == COPY_HALTED)
		return local->report.is_alive ? COPY_HALTING : COPY_HALTED;
	if (is == COPY_BLOCKED)
		return is;
	if (wanted == COPY_HALTED)
		return COPY_HALTING;
	if (is == COPY_DETACHED && wanted != COPY_DETACHED)
		return COPY_STARTING;
	if (is >= COPY_RUNNING && is <= COPY_DEMOTING && wanted == COPY_DETACHED)
		return COPY_DETACHED;
	if (is == COPY_RUNNING && wanted == COPY_PROMOTED)
		return COPY_PROMOTING;
	return is == COPY_PROMOTED && wanted == COPY_RUNNING ? COPY_DEMOTING : is;
}

int machine_rests_on_lease(const struct local *local)
{
	return machine_state_of(local) != COPY_HALTED && !local->order.is_by_hand &&
	       !(local->report.state == COPY_DETACHED && local->order.wanted == COPY_DETACHED);
}

int machine_is_outdated(const struct package *package)
{
	static struct package started;
	char *text = keeper_text(package->name);
	struct err err;
	const int differs = text ? package_read(&started, "", text, strlen(text), &err) ||
					    !package_runs_same(&started, package)
				 : !keeper_lacks(package->name, "text");

	free(text);
	return differs;
}

int machine_is_cycling(const struct local *local)
{
	return local->has_keeper && local->order.is_base && local->report.cycle &&
	       local->order.wanted != COPY_HALTED && !local->report.failure;
}

/* S5: only its failure in the log keeps the package or its rivals from starting elsewhere.
 * The report is forgotten once that is committed. */
int machine_owes_failure(const struct local *local)
{
	struct err err;

	return local->has_keeper && (local->report.has_leftovers || local->report.is_left) &&
	       !local->order.is_by_hand &&
	       (!packaged.world.is_quorate || mirror_find(local->name, &err) >= 0);
}

void machine_tell(const struct local *local, enum daemon_weight weight, const char *verb,
		  const char *why)
{
	const enum failure failure = local->report.failure ?: local->report.halt_failure;

	packaged_tell(weight,
		      json_pack("{s:s, s:s, s:s*}", "package", local->name, "state",
				copy_state_word(local->report.state ? machine_state_of(local)
								    : COPY_HALTED),
				"failure", failure ? failure_word(failure) : NULL),
		      "package %s %s on %s%s%s", local->name, verb, node_name(packaged.self),
		      why[0] ? ": " : "", why);
}

void machine_fault_tell(const struct local *local, const char *fault, bool is_cleared,
			const char *verb, const char *why)
{
	packaged_tell(is_cleared ? DAEMON_INFO : DAEMON_WARN,
		      json_pack("{s:s, s:s, s:s, s:b}", "package", local->name, "state",
				copy_state_word(machine_state_of(local)), "fault", fault, "cleared",
				is_cleared),
		      "package %s %s on %s%s%s", local->name, verb, node_name(packaged.self),
		      why[0] ? ": " : "", why);
}

void machine_report_tell(struct local *local)
{
	static const char *const verbs[COPY_STATES] = {
		[COPY_HALTED] = "has stopped",
		[COPY_RUNNING] = "runs",
		[COPY_PROMOTED] = "is promoted",
		[COPY_DETACHED] = "runs detached",
	};
	const struct keeper_report *now = &local->report, *told = &local->told;

	if (now->restarts > told->restarts) {
		local->restart_told_until = mono_add_ms(clock_now(), RESTART_TOLD_MS);
		local->is_restart_told = true;
		machine_fault_tell(local, "restart", false, "has restarted a service",
				   now->restart_why);
	}
	if (local->is_restart_told && !now->is_restarting) {
		local->is_restart_told = false;
		if (copy_is_steady(now->state))
			machine_fault_tell(local, "restart", true, "runs again", "");
	}
	if (now->failure && !told->failure) {
		if (mono_diff_ms(local->failed_at, clock_now()) > PACKAGE_FAILURE_WINDOW_MS)
			local->failures_in_row = 0;
		local->failures_in_row++;
		local->failed_at = clock_now();
		machine_tell(local, DAEMON_FAULT, "has failed", now->text);
	}
	if (now->killed_service[0] && !told->killed_service[0])
		machine_tell(local, DAEMON_WARN, "has killed a service that outlasted SIGTERM",
			     now->killed_service);
	if (now->halt_failure && !told->halt_failure)
		machine_tell(local, DAEMON_WARN, "did not stop in order", now->text);
	if (now->state != told->state && now->state == COPY_BLOCKED)
		machine_tell(local, DAEMON_FAULT, "cannot be stopped", now->text);
	else if (now->state != told->state && verbs[now->state] &&
		 (now->state != COPY_DETACHED || local->order.wanted == COPY_DETACHED))
		machine_tell(local, DAEMON_INFO, verbs[now->state], "");
	if (now->state != told->state && !now->state && machine_owes_failure(local) &&
	    !packaged.world.is_quorate)
		machine_tell(local, DAEMON_FAULT, "may have left something",
			     "unless quorum returns, this machine must be reset");
}

/* Returns whether the package is on this machine. S1: a report that is gone does not show that it has halted. */
static int report_find(const struct local *local, struct keeper_report *report)
{
	if (keeper_read(local->name, report, NULL) == 0)
		return 1;
	if (machine_state_of(local) == COPY_HALTED)
		return 0;
	*report = local->report;
	report->is_unread = 1;
	return 1;
}

/* S1, S5: what cannot be read may be off the lease. So it is left alone, and the log learns that time proves nothing of it.
 * It may be on the lease too, so machine_settle() does not leave that. `order` is NULL if it is unread. */
static void files_take(struct local *local, int was_here, const struct keeper_report *report,
		       const struct keeper_order *order)
{
	const int was_detached = !was_here || local->report.state == COPY_DETACHED;

	local->lacks_order = !order && !was_here;
	local->owes_order &= was_here;
	if (order && !local->owes_order)
		local->order = *order;
	else if (local->lacks_order)
		local->order = (struct keeper_order){ .wanted = COPY_RUNNING,
						      .stop_by = MONO_NEVER,
						      .is_by_hand = 1 };
	local->report = *report;
	local->report.is_unleased |= report->is_unread;
	if (report->is_unread && was_detached && local->order.wanted == COPY_DETACHED)
		local->report.state = COPY_DETACHED;
}

void machine_read(const char *name)
{
	struct local *local = machine_local(name);
	const int was_known = local->has_keeper;
	const int was_here = was_known && !local->lacks_order && local->report.state != COPY_HALTED;
	const mono_t unread_since = local->unread_since;
	const struct keeper_report former = local->report;
	struct keeper_report report;
	struct keeper_order order;
	int has_order;

	packaged.has_changed = 1;
	local->unread_since = (mono_t){ 0 };
	local->has_keeper = report_find(local, &report);
	if (!local->has_keeper)
		return;
	local->changed_at = clock_now();
	has_order = keeper_order_read(name, &order) == 0;
	files_take(local, was_here, &report, has_order ? &order : NULL);
	local->has_news |= !keeper_reports_are_same(&former, &report);
	if (!has_order || report.is_unread) {
		local->unread_since = unread_since.ns ? unread_since : clock_now();
		local->read_at = mono_add_ms(clock_now(), RETRY_MS);
		if (!unread_since.ns)
			daemon_log(DAEMON_WARN, "package %s: its %s cannot be read; trying again",
				   name, has_order ? "report" : "order");
	}
	if (was_known)
		machine_report_tell(local);
	else /* the last packaged may have ended between an order and its bell */
		keeper_ring(name);
	local->told = report;
}

int machine_stays_unread(const struct local *local)
{
	return local->unread_since.ns && is_due(mono_add_ms(local->unread_since, UNREAD_MS));
}

int machine_is_unsure(void)
{
	for (const struct local *local = locals; local; local = local->next)
		if (local->unread_since.ns && !machine_stays_unread(local))
			return 1;
	return 0;
}

static int order_write(const struct local *local, const struct keeper_order *order, struct err *err)
{
	const int rc = local->lacks_order
			       ? err_set(err, RC_STATE, "if that lasts, reboot this node",
					 "its order cannot be read")
			       : keeper_tell(local->name, order, err);

	if (rc)
		daemon_log(DAEMON_FAULT, "package %s: %s", local->name, err->text);
	return rc;
}

/* S4: `give-back --stop` may order a detached instance to stop at the same moment, under the same
 * lock. An order that cannot be read counts as unchanged. */
static int shared_order_write(const struct local *local, const struct keeper_order *order,
			      struct err *err)
{
	const int lock = keeper_folder_lock(local->name, 0);
	struct keeper_order last;
	int rc;

	if (lock < 0 || (keeper_order_read(local->name, &last) == 0 && last.is_by_hand &&
			 last.wanted != local->order.wanted))
		rc = err_set(err, RC_BUSY, "try again", "package %s: another command acts on it",
			     local->name);
	else
		rc = order_write(local, order, err);
	if (lock >= 0)
		close(lock);
	if (rc == RC_BUSY)
		machine_read(local->name);
	return rc;
}

int machine_order(struct local *local, const struct keeper_order *order, struct err *err)
{
	/* A stop by hand agrees with any such command, and waits for none. */
	const int is_shared = (local->order.is_by_hand || local->order.wanted == COPY_DETACHED) &&
			      !(order->is_by_hand && order->wanted == COPY_HALTED);

	if (is_shared ? shared_order_write(local, order, err) : order_write(local, order, err)) {
		packaged.rest_until = mono_add_ms(clock_now(), RETRY_MS);
		return err->rc;
	}
	local->order = *order;
	local->owes_order = 0;
	packaged.has_changed = 1;
	return 0;
}

int machine_has_halted(const char *name)
{
	return !machine_is_unsure() && machine_state_of(machine_local(name)) == COPY_HALTED;
}

json_t *machine_names(void)
{
	json_t *names = json_array();

	for (const struct local *local = locals; local; local = local->next)
		if (machine_state_of(local) != COPY_HALTED)
			json_array_append_new(names, json_string(local->name));
	return names;
}
