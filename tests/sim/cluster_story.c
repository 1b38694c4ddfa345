/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_story.c - what the nodes tell, in the words of the trace; see cluster_world.h.
 */
#include <inttypes.h>

#include "tests/sim/cluster_world.h"

enum { TEXT_BYTES = 600 };

#define ADD(text, ...) snprintf((text) + strlen(text), TEXT_BYTES - strlen(text), __VA_ARGS__)

static void nodes_add(char *text, const char *before, nodes_t nodes)
{
	if (nodes)
		ADD(text, "%s", before);
	FOR_EACH_NODE (n, nodes)
		ADD(text, " n%u", n);
}

/* "decides view 3: n1* n2:2 (n3) | X1; lost n4": coordinator, two votes, no replica, arbiter. */
static enum topic view_add(char *text, const struct node *node, const struct view *view)
{
	if (oracle_knows(node->world, view->epoch)) {
		ADD(text, "knows view %" PRIu64, view->epoch);
		return view->incarnations[node->number] == node->daemon->number ? TOPIC_REQUESTS
										: TOPIC_MACHINES;
	}
	ADD(text, "decides view %" PRIu64 ":", view->epoch);
	FOR_EACH_NODE (n, view->members) {
		ADD(text, view->stores[n] ? " n%u" : " (n%u)", n);
		if (view->settings.votes[n] != 1)
			ADD(text, ":%u", view->settings.votes[n]);
		if (n == view->coordinator)
			ADD(text, "*");
	}
	for (unsigned a = 0; a < view_arbiters(&view->settings); a++)
		ADD(text, "%s X%" PRIu64, a ? "" : " |", view->settings.arbiters[a]);
	nodes_add(text, "; lost", view->lost);
	nodes_add(text, "; declared off", view->declared_off);
	return TOPIC_VIEWS;
}

static enum topic membership_add(char *text, const struct node *node,
				 const struct view_action *action)
{
	static const char *const kinds[] = {
		[VIEW_LEASE] = "has quorum",   [VIEW_NO_QUORUM] = "has no quorum",
		[VIEW_EVICTED] = "is evicted", [VIEW_LEFT] = "has left",
		[VIEW_OUTCOME] = "answers: ",
	};
	static const char *const outcomes[] = { "done",		 "timed out", "not off",
						"ask elsewhere", "overtaken", "outvoted" };

	ADD(text, "%s%s", kinds[action->kind],
	    action->kind == VIEW_OUTCOME ? outcomes[action->outcome] : "");
	nodes_add(text, ":", action->nodes);
	return action->kind == VIEW_LEASE && node->is_quorate ? 0 : TOPIC_MACHINES;
}

static enum topic log_add(char *text, const struct log *log)
{
	struct bytes_in in = bytes_in(log->entries, log->bytes);
	struct log_entry entry;
	uint32_t value;

	ADD(text, "has committed up to %" PRIu64 ":", log->committed);
	while (log_entry_in(&in, &entry) && entry.index <= log->committed) {
		memcpy(&value, entry.value, sizeof value);
		ADD(text, " k%u=%u", entry.key, value);
	}
	return TOPIC_LOG;
}

static enum topic news_add(char *text, const struct node *node, const struct dispatch_news *news)
{
	static const char *const states[] = { "down", "degraded", "up" };
	static const char *const means[] = { "reservation", "power", "lifetime", "watchdog",
					     "operator" };
	static const char *const arbiters[] = {
		[ARBITER_WORKS] = "works", "fails", "is retired", "is abandoned"
	};

	switch (news->kind) {
	case DISPATCH_CHANNEL:
		ADD(text, "sees n%u %s on channel %u", news->channel.node,
		    states[news->channel.state], news->channel.number + 1);
		return TOPIC_CHANNELS;
	case DISPATCH_VIEW:
		return view_add(text, node, news->view);
	case DISPATCH_MEMBERSHIP:
		return membership_add(text, node, news->membership);
	case DISPATCH_COMMITTED:
		return log_add(text, news->log);
	case DISPATCH_PROVEN:
		ADD(text, "may take over from n%u, by %s:%s%s%s", news->proof->node,
		    means[news->proof->means],
		    news->proof->resources & TAKEOVER_DATA ? " data" : "",
		    news->proof->resources & TAKEOVER_ADDRESSES ? " addresses" : "",
		    news->proof->resources & TAKEOVER_PROCESSES ? " processes" : "");
		return TOPIC_TAKEOVER;
	case DISPATCH_ARBITER:
		ADD(text, "says that X%" PRIu64 " %s", news->arbiter->identity,
		    arbiters[news->arbiter->kind]);
		return TOPIC_ARBITERS;
	case DISPATCH_WAITING:
		nodes_add(text, "waits for", news->awaited);
		return news->awaited ? TOPIC_MACHINES : 0;
	case DISPATCH_DIVERGED:
		ADD(text, "raises an alarm: n%u has another history", news->peer);
		break;
	case DISPATCH_TORN:
		ADD(text, "finds its file damaged, and makes a new store");
		break;
	case DISPATCH_UNSAVED:
		ADD(text, "does not know whether the operator's view is saved, and ends");
		break;
	case DISPATCH_ROLLED_BACK:
		ADD(text, "finds that it was rolled back, and gives up its store");
		break;
	}
	return TOPIC_MACHINES;
}

void story_news(const struct node *node, const struct dispatch_news *news)
{
	char text[TEXT_BYTES] = "";
	enum topic topic = news_add(text, node, news);

	SAY(node->world, topic, "n%u %s", node->number, text);
}
