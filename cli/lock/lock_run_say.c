/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_run_say.c - what `holdfast lock run` tells on stderr; see lock_run.h.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>

#include "base/text.h"
#include "cli/lock/lock_run.h"
#include "host/json.h"

enum { LINE_BYTES = 640, WRITE_US = 10000 };

#define WAITING "waiting; "

static char last_line[LINE_BYTES];

struct phrase {
	const char *word, *text;
};

static const struct phrase lock_proofs[] = {
	{ "reservation", "reservation, the former holder is ejected from the data disks" },
	{ "watchdog", "time, the former holder's watchdog must have ended it" },
	{ "power", "the former holder's power was read as off" },
	{ "operator", "an operator's word" },
	{ "view", "the cluster's view, in which the former holder has left or ended" },
	{ 0 },
};

static const struct phrase disk_proofs[] = {
	{ "aborted", "reserved; writes under way were aborted" },
	{ "drained", "reserved; writes under way were waited for" },
	{ "none", "has no reservations, and keeps no other node from writing" },
	{ 0 },
};

/* NULL: nothing worth a line. */
static const char *phrase_find(const struct phrase *phrases, const json_t *object)
{
	while (phrases->word && strcmp(phrases->word, member_text(object, "proof")) != 0)
		phrases++;
	return phrases->text;
}

static void alarm_rings(int)
{
}

/* A reader that stalls must not keep us from ending the command, so an alarm interrupts the write. O_NONBLOCK would
 * change the command's stderr too. */
static void line_write(const struct cli *cli, const char *head, const char *text)
{
	const struct itimerval ringing = { { 0, WRITE_US }, { 0, WRITE_US } };
	struct sigaction action;
	struct itimerval timer;

	sigaction(SIGALRM, &(struct sigaction){ .sa_handler = alarm_rings }, &action);
	setitimer(ITIMER_REAL, &ringing, &timer);
	cli_warn(cli, "%s: %s%s", cli->args[0], head, text);
	setitimer(ITIMER_REAL, &timer, NULL);
	sigaction(SIGALRM, &action, NULL);
}

void lock_run_say(const struct cli *cli, const char *text)
{
	char clean[LINE_BYTES], prefix[80];
	const int length = snprintf(prefix, sizeof prefix, "lock %s: ", cli->args[0]);

	snprintf(last_line, sizeof last_line, "%s", text);
	/* lockd's sentences begin with the name too. */
	if (strncmp(text, prefix, (size_t)length) == 0)
		text += length;
	text_clean(clean, sizeof clean, text, strlen(text));
	line_write(cli, "", clean);
}

static void holder_text(const json_t *object, char text[LINE_BYTES])
{
	const char *fate = member_text(object, "fate"), *holder = member_text(object, "holder");
	const int ejects = strcmp(member_text(object, "proof"), "reservation") == 0;
	const int differ = member_is_true(object, "guards_differ");
	char number[24], tail[96] = "";

	if (member_is_true(object, "given_up")) {
		snprintf(text, LINE_BYTES,
			 WAITING
			 "a takeover was given up, and this node cannot eject the holder before: "
			 "check --guard, or see \"holdfast lock break\"");
		return;
	}
	snprintf(number, sizeof number, "%lld", member_number(object, "holder_node"));
	if (member_is_true(object, "detached"))
		snprintf(tail, sizeof tail, ", where its package runs detached");
	else if (member_number(object, "epoch") && strcmp(fate, "pending") == 0)
		snprintf(tail, sizeof tail, ", which is lost, and not yet proven to have ended");
	else if (member_number(object, "epoch") && strcmp(fate, "unprovable") == 0 && !differ)
		snprintf(tail, sizeof tail, ", whose end only clusterd can prove");
	else if (strcmp(fate, "pending") == 0)
		snprintf(tail, sizeof tail, ", %s in at most %lld s",
			 ejects ? "which is silent and will be ejected" : "whose lease ends",
			 (member_number(object, "in_ms") + 999) / 1000);
	else if (strcmp(fate, "unprovable") == 0)
		snprintf(tail, sizeof tail, ", %s: see \"holdfast lock break\"",
			 differ ? "whose end nothing proves"
			 : member_is_true(object, "restarted")
				 ? "which has restarted and had no watchdog"
				 : "which is silent and has no watchdog");
	snprintf(text, LINE_BYTES, "waiting; held by node %s%s%s", holder[0] ? holder : number,
		 tail,
		 differ ? "; this node cannot eject it, for it has other data disks, or they lack "
			  "its key: give every lockd the same --guard"
			: "");
}

void lock_run_say_waiting(const struct cli *cli, const char *word, const json_t *object)
{
	const int waits = lock_run_given.wait_ms != 0;
	char text[LINE_BYTES];
	const char *line = text;

	/* The refusal follows at once, and says the same. */
	if (!waits && (strcmp(word, "waiting") == 0 || strcmp(word, "data-disk") == 0))
		return;
	if (strcmp(word, "waiting") == 0)
		holder_text(object, text);
	else if (strcmp(word, "disk") == 0 && strcmp(member_text(object, "cause"), "protocol") == 0)
		snprintf(text, sizeof text,
			 "waiting; its blocks cannot be believed: see the log of lockd");
	else if ((strcmp(word, "disk") == 0 || strcmp(word, "not-ready") == 0) &&
		 member_text(object, "text")[0])
		snprintf(text, sizeof text, WAITING "%s", member_text(object, "text"));
	else if (strcmp(word, "disk") == 0)
		snprintf(text, sizeof text, "waiting; the shared disks do not answer (%s)",
			 member_text(object, "cause"));
	else if (strcmp(word, "data-disk") == 0)
		snprintf(text, sizeof text, "waiting for its data disk %s",
			 member_text(object, "text"));
	else if (strcmp(word, "not-ready") == 0)
		snprintf(text, sizeof text,
			 "waiting; the lease of this node is too short at this moment");
	else if (strcmp(word, "ejecting") == 0)
		snprintf(text, sizeof text,
			 "decided; taking the data disks from the former holder");
	else if (strcmp(word, "draining") == 0)
		snprintf(text, sizeof text,
			 "decided; waiting %.1f s for late writes to a disk that no reservation "
			 "guards",
			 (double)member_number(object, "drain_ms") / 1000);
	else
		return;
	if (!waits && strncmp(line, WAITING, strlen(WAITING)) == 0)
		line += strlen(WAITING);
	if (strcmp(line, last_line) != 0)
		lock_run_say(cli, line);
}

void lock_run_say_proof(const struct cli *cli, const json_t *granted)
{
	const json_t *disks = json_object_get(granted, "disks");
	const char *proof = phrase_find(lock_proofs, granted);
	char text[LINE_BYTES];

	for (size_t i = 0; i < json_array_size(disks); i++) {
		const json_t *disk = json_array_get(disks, i);
		const char *what = phrase_find(disk_proofs, disk);

		if (!what)
			continue;
		snprintf(text, sizeof text, "%s: %s", member_text(disk, "disk"), what);
		lock_run_say(cli, text);
	}
	if (proof)
		line_write(cli, "taken over; proof: ", proof);
	if (member_is_true(granted, "guard_missing"))
		lock_run_say(cli, "warning: its former holder guarded data disks, and this node "
				  "guards none; give every lockd the same --guard");
}
