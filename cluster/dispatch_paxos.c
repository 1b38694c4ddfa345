/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * dispatch_paxos.c - Disk Paxos on the stores of the view; see dispatch_paxos.h.
 */
#include "cluster/dispatch_paxos.h"

#include "base/timing_cluster.h"

static_assert(VIEW_NODES_MAX + VIEW_ARBITERS_MAX <= PAXOS_DISKS_MAX, "every store is a disk");

static unsigned disk_of(const struct view *view, unsigned replica)
{
	return nodes_count(view->replicas & (node_bit(replica) - 1));
}

/* A store may still owe an answer to our former incarnation, whose tokens began at 1 too. */
static uint64_t token_mask(const struct dispatch *node)
{
	return (uint64_t)node->views.config.incarnation << 32;
}

static void instance_begin(struct dispatch *node)
{
	const struct view_config *own = &node->views.config;
	const struct view *view = &node->views.view;
	struct dispatch_paxos *paxos = &node->paxos;
	unsigned weights[PAXOS_DISKS_MAX];
	struct paxos_config config = {
		.node = (uint16_t)node->self,
		.nodes_max = VIEW_NODES_MAX,
		.weights = weights,
		.incarnation = STORE_INCARNATION,
		.io_timeout_ms = own->member_ms,
		.retry_ms = timing_resend_ms(own->member_ms) / 2,
		.seed = own->incarnation + view->epoch,
	};
	struct paxos_block block;

	FOR_EACH_NODE (n, view->replicas)
		weights[config.disks++] = view_weight(view, node_bit(n), 0);
	for (unsigned a = 0; a < view_arbiters(&view->settings); a++)
		weights[config.disks++] = view_weight(view, 0, 1);
	for (unsigned d = 0; d < config.disks; d++)
		paxos->requests[d].token = 0;
	store_block_expand(&node->store.image.blocks[node->self], view, &block);
	paxos_core_init(&paxos->core, &config, paxos->disks);
	paxos_core_resume(&paxos->core, disk_of(view, node->self), &block);
	paxos->is_running = 1;
}

static void request_begin(struct dispatch *node, const struct paxos_action *action)
{
	const struct view *view = &node->views.view;
	struct store_request *request = &node->paxos.requests[action->disk];
	unsigned replicas = nodes_count(view->replicas), peer = 0;

	*request = (struct store_request){ .token = action->token ^ token_mask(node) };
	if (action->kind == PAXOS_ACTION_WRITE) {
		int rc = store_block_reduce(action->block, view->epoch, &request->block);

		assert(rc == 0);
	}
	if (action->disk >= replicas) {
		arbiter_core_request(&node->arbiters,
				     view->settings.arbiters[action->disk - replicas], request);
		return;
	}
	for (unsigned d = 0; d <= action->disk; d++)
		peer = nodes_after(view->replicas, peer);
	if (peer == node->self)
		store_core_request(&node->store, peer, view->epoch, request);
	else
		node->send |= node_bit(peer);
}

static void claim_done(struct dispatch *node, const struct paxos_answer *answer)
{
	struct view decided;
	int rc;

	if (answer->outcome != PAXOS_GRANTED && answer->outcome != PAXOS_LOST) {
		view_core_claim_failed(&node->views);
		return;
	}
	rc = store_value_view(&answer->value, answer->epoch, &decided);
	assert(rc == 0);
	store_core_view(&node->store, &decided);
	node->paxos.is_running = 0;
}

static void step(struct dispatch *node, struct paxos_event *event)
{
	struct paxos_out out;

	if (node->store.image.view.epoch > node->views.view.epoch)
		return; /* the successor is known, and being saved */
	if (!node->paxos.is_running)
		instance_begin(node);
	event->now = node->now;
	event->epoch = node->views.view.epoch + 1;
	paxos_core_step(&node->paxos.core, event, &out);
	for (size_t i = 0; i < out.count && node->paxos.is_running; i++) {
		if (out.actions[i].kind == PAXOS_ACTION_DONE)
			claim_done(node, out.actions[i].answer);
		else
			request_begin(node, &out.actions[i]);
		node->is_unsettled = 1;
	}
}

void dispatch_paxos_prepare(struct dispatch *node)
{
	step(node, &(struct paxos_event){ .kind = PAXOS_EVENT_PREPARE });
}

void dispatch_paxos_claim(struct dispatch *node, const struct view *proposal)
{
	uint32_t claim_ms = timing_view_claim_ms(node->views.config.member_ms);
	uint8_t value[VIEW_BYTES];
	struct bytes_out out = bytes_out(value, sizeof value);

	view_out(&out, proposal);
	step(node, &(struct paxos_event){ .kind = PAXOS_EVENT_CLAIM,
					  .data = value,
					  .bytes = sizeof value,
					  .deadline = mono_add_ms(node->now, claim_ms) });
}

void dispatch_paxos_cancel(struct dispatch *node)
{
	step(node, &(struct paxos_event){ .kind = PAXOS_EVENT_CANCEL });
}

void dispatch_paxos_tick(struct dispatch *node)
{
	if (mono_reached(node->now, dispatch_paxos_deadline(node)))
		step(node, &(struct paxos_event){ .kind = PAXOS_EVENT_TICK });
}

mono_t dispatch_paxos_deadline(const struct dispatch *node)
{
	return node->paxos.is_running ? paxos_core_deadline(&node->paxos.core) : MONO_NEVER;
}

static void request_done(struct dispatch *node, unsigned disk, const struct store_answer *answer)
{
	struct store_request *request = &node->paxos.requests[disk];
	struct paxos_block blocks[VIEW_NODES_MAX] = { 0 };

	for (unsigned i = 0; i < STORE_SHOWN; i++)
		if (answer->blocks[i].mbal)
			store_block_expand(&answer->blocks[i], &node->views.view,
					   &blocks[store_block_owner(&answer->blocks[i]) - 1]);
	request->token = 0;
	step(node, &(struct paxos_event){ .kind = store_is_write(request) ? PAXOS_EVENT_WRITE_DONE
									  : PAXOS_EVENT_READ_DONE,
					  .disk = disk,
					  .token = answer->token ^ token_mask(node),
					  .blocks = blocks });
}

void dispatch_paxos_answer(struct dispatch *node, const struct store_answer *answer)
{
	store_core_compare(&node->store, node->views.view.epoch,
			   answer->blocks[STORE_OWN].sequence);
	if (!node->paxos.is_running || !answer->token || node->store.is_rolled_back)
		return;
	for (unsigned d = 0; d < node->paxos.core.config.disks; d++)
		if (node->paxos.requests[d].token == answer->token)
			request_done(node, d, answer);
}

const struct store_request *dispatch_paxos_request(const struct dispatch *node, unsigned peer)
{
	const struct view *view = &node->views.view;
	const struct store_request *request;

	if (!node->paxos.is_running || !nodes_have(view->replicas, peer))
		return NULL;
	request = &node->paxos.requests[disk_of(view, peer)];
	return request->token ? request : NULL;
}
