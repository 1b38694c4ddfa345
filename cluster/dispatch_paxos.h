/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * dispatch_paxos.h - the part of the dispatcher that runs paxos_core on the stores of the view.
 *
 * Caller: dispatch.c. Each view has a new instance of the core. A request stays under way until its
 * store answers, so the core sees neither errors nor timeouts. A decision goes to the member's store,
 * and the node learns it from there when it is saved.
 */
#ifndef HOLDFAST_DISPATCH_PAXOS_H
#define HOLDFAST_DISPATCH_PAXOS_H

#include "cluster/dispatch.h"

/* The coordinator owns the next ballot beforehand. */
void dispatch_paxos_prepare(struct dispatch *node);
void dispatch_paxos_claim(struct dispatch *node, const struct view *proposal);
void dispatch_paxos_cancel(struct dispatch *node);

void dispatch_paxos_tick(struct dispatch *node);
mono_t dispatch_paxos_deadline(const struct dispatch *node);

/* A store has answered about the present view. */
void dispatch_paxos_answer(struct dispatch *node, const struct store_answer *answer);

/* What a peer's store has yet to answer; NULL: nothing. */
const struct store_request *dispatch_paxos_request(const struct dispatch *node, unsigned peer);

#endif
