/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * conform_answer.c - checks with answers of the device that break off, are cut short or come late.
 *
 * The agent reaches its device through a proxy on loopback that spoils one answer. The agent may
 * then fail, or ask again and succeed. It must not take half an answer, or none, for a state. The
 * usual mistake is to read everything but "on" as off (S1).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fence-agents/kit/conform_proxy.h"
#include "fence-agents/kit/conform_run.h"

enum {
	/* With the small timeouts below, an agent is at its end long before. */
	ANSWER_MS = 30000,
};

/* Run an action through the proxy; the result is conform->shot. Returns how much was answered. */
static int proxied(struct conform *conform, const char *action, enum proxy_fault fault, size_t at,
		   size_t *answered, char *happened, size_t size)
{
	const struct conform_parameter *parameter = conform_parameter_find(&conform->metadata,
									   "ipport");
	const char *port = conform_given(conform, "ipport");
	struct proxy_spec spec = { .host = conform_given(conform, "ip"),
				   .port = port ? port : parameter->def,
				   .fault = fault,
				   .at = at };
	struct shot_spec shot = { .action = action, .edits = { { "ip", "127.0.0.1" } } };
	struct proxy *proxy;
	struct err err;

	if (!spec.port || !spec.port[0]) {
		snprintf(happened, size, "the port of the device is not known; give ipport");
		return -1;
	}
	if (proxy_open(&spec, &proxy, &err) != 0) {
		snprintf(happened, size, "%s", err.text);
		return -1;
	}
	shot.edits[1] = (struct shot_edit){ "ipport", proxy_port(proxy) };
	/* One that may wait for what never comes is not to wait for long. */
	if (fault != PROXY_NONE) {
		shot.timeout_ms = ANSWER_MS;
		shot.edits[2] = (struct shot_edit){ "login_timeout", "1" };
		shot.edits[3] = (struct shot_edit){ "shell_timeout", "1" };
		shot.edits[4] = (struct shot_edit){ "power_timeout", "2" };
	}
	shot_run(conform, &shot);
	*answered = proxy_close(proxy);
	return 0;
}

static const char *fault_text(enum proxy_fault fault)
{
	static const char *const texts[] = {
		[PROXY_NONE] = "all answers pass",
		[PROXY_CUT] = "the connection ends, or a datagram is lost,",
		[PROXY_SHORT] = "the rest of an answer is missing",
		[PROXY_LATE] = "the rest comes late",
	};

	return texts[fault];
}

/* Is what it said true, or that it does not know? `on` is the state of the plug. */
static int is_honest(struct conform *conform, const char *action, int on, char *happened,
		     size_t size)
{
	const struct conform_seen *seen = &conform->shot.seen;
	char why[300];

	if (seen->timed_out || seen->term_signal)
		return conform_judge(CONFORM_EXPECT_FAIL, seen, happened, size);
	if (strcmp(action, "off") == 0)
		return seen->exit_status != 0 || power_reads(conform, 0, why, sizeof why);
	return seen->exit_status == 1 || seen->exit_status == (on ? 0 : 2);
}

/* Spoil the answers at `points` places in turn, the last one among them. */
static int answers_spoil(struct conform *conform, const char *action, enum proxy_fault fault,
			 size_t points, char *happened, size_t size)
{
	int is_off = strcmp(action, "off") == 0;
	int on = is_off || conform->options->for_real || conform->state_first;
	size_t total = 0, answered, before = 0;

	if (conform->options->for_real && !power_ensure(conform, 1, happened, size))
		return -1;
	if (proxied(conform, action, PROXY_NONE, 0, &total, happened, size) != 0)
		return -1;
	if (total == 0 || conform->shot.seen.exit_status != (is_off || on ? 0 : 2)) {
		snprintf(happened, size, "the device cannot be reached by way of another port");
		return -1;
	}
	for (size_t i = 1; i <= points; i++) {
		size_t at = i == points ? total - 1 : total * (i - 1) / points;
		char why[300] = "", what[360];

		if (i > 1 && at == before)
			continue;
		before = at;
		if (is_off && !power_ensure(conform, 1, happened, size))
			return -1;
		if (proxied(conform, action, fault, at, &answered, happened, size) != 0)
			return -1;
		snprintf(what, sizeof what, "%s: exit status %d", conform->shot.what,
			 conform->shot.seen.exit_status);
		if (is_honest(conform, action, on, why, sizeof why))
			continue;
		snprintf(happened, size, "%s when %s after %zu of %zu; the plug is %s%s%s", what,
			 fault_text(fault), at, total, on ? "on" : "off", why[0] ? "; " : "", why);
		return 0;
	}
	return 1;
}

static int status_cut(struct conform *conform, char *happened, size_t size)
{
	return answers_spoil(conform, "status", PROXY_CUT, 4, happened, size);
}

static int status_short(struct conform *conform, char *happened, size_t size)
{
	return answers_spoil(conform, "status", PROXY_SHORT, 2, happened, size);
}

static int status_late(struct conform *conform, char *happened, size_t size)
{
	return answers_spoil(conform, "status", PROXY_LATE, 1, happened, size);
}

static int off_cut(struct conform *conform, char *happened, size_t size)
{
	return answers_spoil(conform, "off", PROXY_CUT, 3, happened, size);
}

const struct check answer_checks[] = {
	{ "answer-cut", "answers",
	  "status of a plug that is on never says off when an answer breaks off, nor the reverse",
	  CONFORM_MUST, NEED_STATE | NEED_READ | NEED_IP | NEED_PORT, NULL, status_cut },
	{ "answer-short", "answers", "nor when the rest of an answer never comes", CONFORM_MUST,
	  NEED_STATE | NEED_READ | NEED_IP | NEED_PORT, NULL, status_short },
	{ "answer-late", "answers", "nor when it comes after the timeouts", CONFORM_MUST,
	  NEED_STATE | NEED_READ | NEED_IP | NEED_PORT, NULL, status_late },
	{ "off-answer-cut", "answers",
	  "off ends with 0 only if the plug is off, when an answer breaks off", CONFORM_MUST,
	  NEED_STATE | NEED_READ | NEED_REAL | NEED_IP | NEED_PORT, "off", off_cut },
	{ .id = NULL },
};
