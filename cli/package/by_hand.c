/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * by_hand.c - a package that runs without the cluster; see by_hand.h.
 */
#include "cli/package/by_hand.h"

#include <errno.h>
#include <stdlib.h>
#include <syslog.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "cli/cluster/absent.h"
#include "cli/cluster/admin_wait.h"
#include "cli/cluster/draft.h"
#include "cli/common/ask.h"
#include "cluster/client/event.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/copy_text_io.h"
#include "host/clock.h"
#include "host/file.h"
#include "host/journal.h"

enum { LOOK_EVERY_MS = 50, EVENTS_BYTES_MAX = 1 << 20 };

int by_hand_begin(struct admin *admin, struct cluster_file *applied)
{
	if (admin->cli->args_count != 1 || !cluster_conf_is_name(admin->cli->args[0]))
		return ADMIN_FAIL(admin, RC_CONFIG, NULL, "name one package");
	if (geteuid() != 0)
		return ADMIN_FAIL(admin, RC_PRIVILEGE, "become root", "only root may do this");
	return draft_fetch(admin, applied, NULL);
}

void by_hand_record(struct admin *admin, const char *verb, const char *more)
{
	const char *name = admin->cli->args[0], *node = admin->names[admin->self];
	char text[1200], line[EVENT_LINE_MAX], path[PATH_MAX];
	json_t *event = event_stamp(json_pack(
		"{s:s, s:s, s:I, s:s, s:s}", "event", "package", "from", node, "epoch",
		member_number(admin->status, "epoch"), "weight", "warning", "package", name));
	struct err err = { .text = "out of memory" };
	size_t bytes;

	snprintf(text, sizeof text, "%.32s %s package %s by hand on %s%s",
		 getenv("SUDO_USER") ?: "root", verb, name, node, more);
	syslog(LOG_DAEMON | LOG_WARNING, "%s", text);
	object_put_text(&admin->out, event, "text", text);
	bytes = json_dumpb(event, line, sizeof line - 1, JSON_COMPACT);
	json_decref(event);
	if (bytes && bytes < sizeof line) {
		line[bytes++] = '\n';
		if (journal_append(cluster_file_path(path, EVENT_FILE), line, bytes,
				   EVENTS_BYTES_MAX, &err) == 0)
			return;
	}
	/* A full disk may be the very reason why no cluster forms. */
	cli_warn(admin->cli, "this is recorded in the system's log alone: %s", err.text);
}

static void record_drop(struct admin *admin)
{
	char path[PATH_MAX];

	cluster_file_package_path(path, admin->cli->args[0], KEEPERS_BY_HAND);
	if (unlink(path) ? errno != ENOENT : folder_sync_of(path))
		cli_warn(admin->cli, "%s: %s; remove it", path, strerror(errno));
}

void by_hand_record_tidy(struct admin *admin)
{
	struct keeper_report report;

	if (keeper_read(admin->cli->args[0], &report, NULL) ||
	    !(report.state || report.has_leftovers))
		record_drop(admin);
}

int by_hand_start(struct admin *admin, const char *file, const struct cluster_conf *conf,
		  const struct keeper_order *order)
{
	const char *name = admin->cli->args[0];
	char path[PATH_MAX], sum[16], *text = copy_text_make(name, file, conf);
	int rc;

	snprintf(sum, sizeof sum, "%u\n", crc32c(text, strlen(text)));
	/* A full disk may still take an empty file. */
	if (file_replace(cluster_file_package_path(path, name, KEEPERS_BY_HAND), sum,
			 strlen(sum)) &&
	    file_replace(path, "", 0))
		cli_warn(admin->cli,
			 "%s: %s; if this machine crashes, wait for IO_DRAIN_TIME before you start "
			 "the cluster",
			 path, strerror(errno));
	rc = keeper_start(name, text, order, &admin->err);
	free(text);
	if (rc)
		by_hand_record_tidy(admin);
	return rc;
}

int by_hand_is_cleared(const char *node)
{
	char prompt[160], line[128];

	snprintf(prompt, sizeof prompt, "Type \"%s is clear\" if nothing is left there: ", node);
	return ask_or_read(prompt, line, sizeof line) && strncmp(line, node, strlen(node)) == 0 &&
	       strcmp(line + strlen(node), " is clear") == 0;
}

int by_hand_has_trace(const char *name)
{
	struct keeper_report report;
	struct keeper_order order;
	char path[PATH_MAX];
	const int is_recorded = access(cluster_file_package_path(path, name, KEEPERS_BY_HAND),
				       F_OK) == 0;

	if (keeper_read(name, &report, NULL))
		return is_recorded;
	return !report.state && !report.is_alive && (is_recorded || report.has_leftovers) &&
	       keeper_order_read(name, &order) == 0 && order.is_by_hand;
}

int by_hand_trace_clear(struct admin *admin, const struct cluster_conf *conf)
{
	const char *name = admin->cli->args[0], *node = admin->names[admin->self];
	struct keeper_report report;

	admin_say(admin, "warning",
		  "Package %s was started by hand here, and has not stopped in order. Its stop may "
		  "have left something. "
		  "If this machine is a copy, it may still run on the original. Go and look. Your "
		  "word is recorded.",
		  name);
	if (!by_hand_is_cleared(node))
		return ADMIN_FAIL(admin, RC_CANCELLED,
				  "make sure, and then type this node's name and \"is clear\"",
				  "package %s may have left something on %s", name, node);
	by_hand_record(admin, "confirms the stop of", "");
	if (absent_drain(admin, conf, node_bit(admin->self)))
		return admin->err.rc;
	/* It may have been started again meanwhile. */
	if (keeper_read(name, &report, NULL))
		report = (struct keeper_report){ 0 };
	if (by_hand_has_trace(name))
		keeper_forget(name, &report);
	by_hand_record_tidy(admin);
	if (by_hand_has_trace(name) || (keeper_read(name, &report, NULL) == 0 && report.state))
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package list, and try again",
				  "package %s is still on record, or runs again, on %s", name,
				  node);
	return 0;
}

/* With quorum the cluster may start it again between two looks. */
static int is_replaced(const char *name)
{
	struct keeper_order order;

	return keeper_order_read(name, &order) == 0 && !order.is_by_hand;
}

int by_hand_await(struct admin *admin, enum copy_state wanted)
{
	const char *name = admin->cli->args[0];
	struct admin_wait wait = admin_wait_begin(admin);
	struct keeper_report report;
	char told[sizeof report.text] = "";

	admin_pending_set(admin, "the keeper goes on with the request; see holdfast package list");
	for (;; clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS))) {
		/* S1: packaged also takes the report of a stop that has failed. */
		if (keeper_read(name, &report, NULL) ||
		    (wanted == COPY_HALTED && is_replaced(name)))
			report = (struct keeper_report){ .state = COPY_HALTED };
		else if (!report.state && !report.is_alive && !report.has_leftovers)
			by_hand_record_tidy(admin);
		if (report.state == wanted && (wanted != COPY_HALTED || !report.is_alive))
			return 0;
		if (!report.is_alive || report.state == COPY_BLOCKED ||
		    (wanted == COPY_RUNNING && report.state == COPY_FAILING))
			return ADMIN_FAIL(
				admin, RC_STATE,
				report.state ? "holdfast package give-back --stop clears it away"
					     : NULL,
				"package %s is %s: %s", name, copy_state_word(report.state),
				report.text);
		if (report.text[0] && strcmp(report.text, told) != 0)
			admin_say(admin, "progress", "  %s", report.text);
		memcpy(told, report.text, sizeof told);
		if (admin_wait_check(admin, &wait, report.text, "package %s to %s", name,
				     wanted == COPY_HALTED ? "stop" : "start"))
			return admin->err.rc;
	}
}
