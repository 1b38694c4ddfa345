/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_reply.h - what an agent's exit status and output mean.
 *
 * Callers: fencer_io.c, the unit tests, the fuzzer. Nothing here waits, and nothing is believed beyond
 * what is there (rule S1).
 *
 * An agent made with the SDK ends its stdout with the JSON object of docs/vendors/agent-result.md. The object
 * must agree with the exit status and with what was asked; else the answer is RC_PROTOCOL.
 *
 * Any other program is judged by its exit status, as the fence agent API defines it, and its stderr is
 * searched for a cause. Its `status` counts only if it prints the API's line too: programs that did not
 * understand the question also exit with 0 or 2.
 */
#ifndef HOLDFAST_AGENT_REPLY_H
#define HOLDFAST_AGENT_REPLY_H

#include "fence-agents/fencer/fencer.h"
#include "host/child.h"

struct agent_reply {
	struct fencer_core_reply core;
	char message[320];	   /* the agent's cause in clean text; "" when it worked */
	char next[192];		   /* what it advises; may be "" */
	struct fencer_found found; /* of a probe */
	bool was_on;		   /* off: the agent found a plug on, and sent the command */
};

/* What was asked, and what is known of who was asked. */
struct agent_question {
	enum fencer_verb verb;
	const char *plugs;     /* those that `list` must contain; NULL: the device is the plug */
	const char *separator; /* between plugs; "": there is one plug only */
	int is_native;	       /* made with the SDK for certain: no result is no answer */
};

void agent_reply_judge(const struct agent_question *question, const struct child_result *result,
		       struct agent_reply *reply);

/* "off", "on", "status", "list", "probe": the action to ask an agent for. Static text. */
const char *fencer_verb_word(enum fencer_verb verb);

#endif
