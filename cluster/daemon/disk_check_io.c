/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_check_io.c - the op "disk-check": the quick checks of `holdfast disk doctor` on this node.
 *
 * Caller: the list of parts; cmcheckconf and cmapplyconf ask each node. The doctor runs as a child,
 * so a disk that hangs cannot hold up clusterd.
 */
#include <stdlib.h>
#include <string.h>

#include "cluster/daemon/clusterd.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/program.h"

constexpr int DOCTOR_MS = 20000; /* it gives a disk 10 s */
constexpr size_t OUTPUT_BYTES_MAX = 16384;
constexpr unsigned RUNNING_MAX = 8;

static unsigned running;

/* The doctor prints one object on each line, and ends with its verdict. */
static void doctor_answer(struct rpc_call *call, const struct child_result *result)
{
	json_auto_t *findings = json_array();
	bool has_verdict = false;
	struct err err;

	for (const char *line = result->out; *line; line += strspn(line, "\n")) {
		const size_t length = strcspn(line, "\n");
		json_auto_t *object = json_loadb(line, length, 0, nullptr);

		if (member_is(object, "kind", "check"))
			json_array_append(findings, object);
		has_verdict |= member_is(object, "kind", "verdict") != 0;
		line += length;
	}
	if (has_verdict) {
		rpc_call_ok(call, json_pack("{s:O}", "findings", findings));
		return;
	}
	err_set(&err, result->timed_out ? RC_TIMEOUT : RC_INTERNAL, "run it by hand on that node",
		"holdfast disk doctor %s", result->timed_out ? "hangs" : "gave no verdict");
	rpc_call_fail(call, &err);
}

static void doctor_ended(void *context, const struct child_result *result)
{
	struct rpc_call **call = context;

	running--;
	if (*call)
		doctor_answer(*call, result);
	free(call);
}

static int doctor_start(struct clusterd *daemon, struct rpc_call *call, struct err *err)
{
	const char *const args[] = { "disk",
				     "doctor",
				     "--json",
				     "--as",
				     member_text(call->request, "use"),
				     "--",
				     member_text(call->request, "disk"),
				     nullptr };
	char path[PATH_MAX];
	const struct child_spec spec = { .path = path,
					 .args = args,
					 .output_max = OUTPUT_BYTES_MAX,
					 .deadline = mono_add_ms(clock_now(), DOCTOR_MS),
					 .is_tied = 1 };
	struct rpc_call **kept;

	if (running == RUNNING_MAX)
		return err_set(err, RC_BUSY, "look for a disk that hangs",
			       "%u checks of disks have not ended", running);
	if (program_find("holdfast", path, err))
		return err->rc;
	kept = calloc(1, sizeof(struct rpc_call *));
	if (!kept)
		abort();
	if (!child_start(&daemon->children, &spec, doctor_ended, kept, err)) {
		free(kept);
		return err->rc;
	}
	running++;
	clusterd_call_keep(kept, call);
	return 0;
}

static void check_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct err err;

	if (doctor_start(daemon, call, &err))
		rpc_call_fail(call, &err);
}

static const struct clusterd_op ops[] = {
	{ "disk-check", check_run, ROLE_ROOT, 0 },
	{},
};

const struct clusterd_part disk_check_part = { .ops = ops };
