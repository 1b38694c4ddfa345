/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_watchdog.c - this machine's watchdogd and its devices; see survey.h.
 */
#include <errno.h>

#include "cli/status/survey.h"
#include "cli/watchdog/watchdog.h"
#include "host/json.h"

#define LOOK "holdfast watchdog status"

static void silence_explain(struct survey *survey, int error, const char *why)
{
	const int is_denied = error == -EACCES || error == -EPERM;
	int is_needed = survey->lockd &&
			!member_is(json_object_get(survey->lockd, "watchdog"), "state", "off");

	/* A socket that refuses was left by a watchdogd that crashed. */
	if (error == -ENOENT && !is_needed) {
		survey_part(survey, "watchdog", "", "not used", "watchdogd does not run");
		return;
	}
	survey_part(survey, "watchdog", "", "unknown", "watchdogd could not be asked");
	survey_find(survey, is_denied ? SURVEY_UNKNOWN : SURVEY_UNPROTECTED,
		    "it is not known whether, or when, this machine is reset",
		    is_denied ? "sudo holdfast status" : "journalctl -u watchdogd",
		    "cannot query %s", why);
}

static int reset_was_proven(const struct watchdog_view *view)
{
	struct watchdog_record record;
	struct err err = { 0 };
	int is_proven = watchdog_record_load(&record, NULL, &err) == 0 &&
			watchdog_proven_with(watchdog_record_proven(&record), view);

	watchdog_record_free(&record);
	return is_proven;
}

static void daemon_look(struct survey *survey, const struct watchdog_view *view)
{
	const struct watch_status *status = &view->status;
	const int is_unused = status->state == WATCH_STATE_PETTING && !status->clients &&
			      !survey->lockd && !survey->cluster;
	char timeout[32];

	watchdog_seconds(status->device_ms, timeout, sizeof timeout);
	survey_part(survey, "watchdog", "",
		    is_unused ? "not used" : watch_state_word(status->state),
		    "proof %s, timeout %s, %u client(s)", watch_proof_word(status->proof), timeout,
		    status->clients);
	if (status->state != WATCH_STATE_PETTING)
		survey_find(survey, SURVEY_UNPROTECTED,
			    status->state == WATCH_STATE_STOPPED
				    ? "nothing resets this machine"
				    : "this machine is about to be reset",
			    LOOK, "watchdogd has stopped feeding the watchdog");
	else if (status->proof == WATCH_PROOF_NONE)
		survey_find(survey, SURVEY_UNPROTECTED, "nothing resets this machine if it hangs",
			    "holdfast watchdog query", "no watchdog device works");
	else if (!reset_was_proven(view))
		survey_find(survey, SURVEY_ADVICE,
			    "the watchdog of some boards never resets the machine",
			    survey->cluster
				    ? "when another node can take over: cmhaltnode -f; holdfast "
				      "watchdog test --for-real (resets this machine)"
				    : "holdfast watchdog test --for-real (resets this machine)",
			    "no real reset has tested this watchdog");
	if (status->proof == WATCH_PROOF_SOFTWARE)
		survey_find(survey, SURVEY_ADVICE, "it may hang together with the kernel",
			    "holdfast watchdog query",
			    "the watchdog is only a timer of the kernel");
	if (!status->keeper)
		survey_find(survey, SURVEY_DEGRADED, "if watchdogd is killed, the reset comes late",
			    LOOK, "the second process of watchdogd is gone");
}

void survey_watchdog(struct survey *survey)
{
	static struct watchdog_view view;
	struct watch_link link;
	int error = watchdog_view_get(&link, &view);

	if (error) {
		silence_explain(survey, error, link.why);
		return;
	}
	watch_link_close(&link);
	daemon_look(survey, &view);
	for (size_t i = 0; i < view.devices_count; i++)
		if (view.devices[i].failed)
			survey_find(survey, SURVEY_DEGRADED,
				    "that device no longer protects this machine, and may reset it",
				    LOOK, "watchdogd cannot feed %s", view.devices[i].path);
	for (size_t i = 0; i < view.clients_count; i++)
		if (!view.clients[i].connected)
			survey_find(survey, SURVEY_UNPROTECTED,
				    "this machine is reset unless the client is back in time", LOOK,
				    "watchdogd has lost its client %s", view.clients[i].name);
}
