/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * health_io.c - the op "health": root's answer of `holdfast status`, for a user with the role MONITOR.
 *
 * Caller: the list of parts. Such a user may not query lockd and watchdogd, or read the fence devices, so the
 * command runs here as a child. Nothing of a request reaches it, and its answer has no secrets. Requests that come
 * while it runs share its answer, so users cause one child at most.
 */
#include <unistd.h>

#include "cluster/daemon/clusterd.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/program.h"
#include "host/rpc/rpc_request.h"

constexpr int SURVEY_MS = 18000; /* the client waits 20 s */
constexpr size_t OUTPUT_BYTES_MAX = 2 << 20;
constexpr size_t PAGE_BYTES = RPC_LINE_MAX / 2;
constexpr size_t WAITING_MAX = 32;

static struct {
	bool is_running;
	struct rpc_call *waiting[WAITING_MAX];
	json_t *answer; /* the last one; later pages are taken from it */
} health;

/* The findings and then the parts make one list, `items`. */
static json_t *page_make(size_t from)
{
	json_t *items = json_array();
	json_t *page = json_pack("{s:s, s:O*, s:o}", "state", member_text(health.answer, "state"),
				 "down", json_object_get(health.answer, "down"), "items", items);
	json_auto_t *all = json_copy(json_object_get(health.answer, "findings"));
	size_t bytes = 0;

	json_array_extend(all, json_object_get(health.answer, "parts"));
	for (size_t i = from; page && i < json_array_size(all); i++) {
		bytes += json_dumpb(json_array_get(all, i), nullptr, 0, JSON_COMPACT);
		if (bytes > PAGE_BYTES && i > from) {
			json_object_set_new(page, "next", json_integer((json_int_t)i));
			break;
		}
		json_array_append(items, json_array_get(all, i));
	}
	return page;
}

static void survey_ended(void *, const struct child_result *result)
{
	struct err err = {};

	health.is_running = false;
	json_decref(health.answer);
	health.answer = json_loadb(result->out, result->out_bytes, 0, nullptr);
	if (!member_is(health.answer, "kind", "health"))
		err_set(&err, result->timed_out ? RC_TIMEOUT : RC_INTERNAL, "run it as root",
			"holdfast status %s", result->timed_out ? "hangs" : "gave no verdict");
	for (size_t i = 0; i < WAITING_MAX; i++)
		if (health.waiting[i])
			clusterd_call_end(&health.waiting[i], err.rc ? nullptr : page_make(0),
					  &err);
}

static int survey_start(struct clusterd *daemon, struct err *err)
{
	static const char *const args[] = { "status", "--json", nullptr };
	char path[PATH_MAX];
	const struct child_spec spec = { .path = path,
					 .args = args,
					 .output_max = OUTPUT_BYTES_MAX,
					 .deadline = mono_add_ms(clock_now(), SURVEY_MS),
					 .is_tied = 1 };

	/* The child would send this very request. */
	if (geteuid() != 0)
		return err_set(err, RC_PRIVILEGE, nullptr, "clusterd does not run as root");
	if (program_find("holdfast", path, err) ||
	    !child_start(&daemon->children, &spec, survey_ended, nullptr, err))
		return err->rc;
	health.is_running = true;
	return 0;
}

static void health_run(struct clusterd *daemon, struct rpc_call *call)
{
	const json_int_t from = member_number(call->request, "from");
	struct err err = {};
	size_t slot = 0;

	if (from > 0 && health.answer) {
		rpc_call_ok(call, page_make((size_t)from));
		return;
	}
	while (slot < WAITING_MAX && health.waiting[slot])
		slot++;
	if (slot == WAITING_MAX)
		err_set(&err, RC_BUSY, "try again", "%zu users already wait for the status",
			WAITING_MAX);
	else if (health.is_running || survey_start(daemon, &err) == 0)
		clusterd_call_keep(&health.waiting[slot], call);
	if (err.rc)
		rpc_call_fail(call, &err);
}

static const struct clusterd_op ops[] = {
	{ "health", health_run, ROLE_MONITOR, 0 },
	{},
};

const struct clusterd_part health_part = { .ops = ops };
