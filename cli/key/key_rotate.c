/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * key_rotate.c - `holdfast key rotate`: a new network key for a cluster that runs.
 *
 * cluster/channels/ring_io.c has the steps. Each is done on all nodes before the next begins, and each may be
 * repeated. So the command keeps no state: after an interruption it goes through all steps again.
 */
#include "cli/cluster/admin.h"
#include "cli/key/cmd_key.h"

struct rotation {
	json_int_t generation, id; /* of the new key */
	int is_used;		   /* some node sends with it, so all have it */
	int is_resumed;
	unsigned source; /* who offers it; one node for all callers, so that there is one new key */
};

static void rotation_note(struct rotation *it, unsigned node, const json_t *keys)
{
	const json_t *first = json_array_get(keys, 0), *second = json_array_get(keys, 1);
	json_int_t sends = member_number(first, "generation");

	if (it->is_used || (it->source && !second))
		return;
	it->source = node;
	it->is_resumed = second != NULL;
	it->is_used = second && member_number(second, "generation") < sends;
	it->generation = it->is_used ? sends : sends + 1;
	it->id = member_number(first, "id");
}

static int rotation_plan(struct admin *admin, struct rotation *it)
{
	for (unsigned node = 1; node <= CLUSTER_NODES_MAX; node++) {
		json_t *status;

		if (!nodes_have(admin->nodes, node))
			continue;
		status = admin_status(admin, node);
		if (!status) {
			struct err why = admin->err;

			return ADMIN_FAIL(admin, why.rc,
					  "start its clusterd, or remove it from the cluster",
					  "%s would be locked out, so no key was changed (%s)",
					  admin->names[node], why.text);
		}
		rotation_note(it, node, json_object_get(status, "keys"));
		json_decref(status);
	}
	return 0;
}

static int step(struct admin *admin, const struct rotation *it, const char *op, const char *wrapped,
		const char *verb)
{
	for (unsigned node = 1; node <= CLUSTER_NODES_MAX; node++)
		if (nodes_have(admin->nodes, node) &&
		    admin_ask(admin, node, op,
			      json_pack("{sIss*}", "key", it->id, "wrapped", wrapped), NULL)) {
			admin_say(admin, "unfinished",
				  "the rotation is unfinished, which does no harm; run it again");
			return admin->err.rc;
		}
	admin_say(admin, op, "all nodes %s network key %lld", verb, it->generation);
	return 0;
}

static int key_spread(struct admin *admin, struct rotation *it)
{
	json_t *offer = NULL;
	int rc = admin_ask(admin, it->source, "key-offer",
			   json_pack("{sI}", "generation", it->generation), &offer);

	it->id = member_number(offer, "key");
	if (rc == 0)
		rc = step(admin, it, "key-add", member_text(offer, "wrapped"), "accept");
	json_decref(offer);
	return rc;
}

static int rotation_run(struct admin *admin, struct rotation *it)
{
	if (rotation_plan(admin, it) || admin_nodes_check(admin, admin->nodes) ||
	    admin_removals_check(admin, admin->nodes))
		return admin->err.rc;
	if (it->is_resumed)
		admin_say(admin, "resumed", "finishing the rotation to network key %lld",
			  it->generation);
	if ((!it->is_used && key_spread(admin, it)) ||
	    step(admin, it, "key-use", NULL, "send with"))
		return admin->err.rc;
	return step(admin, it, "key-retire", NULL, "accept only");
}

/* A node that was removed meanwhile may have the key of an unfinished rotation. So a new one follows. */
static int rotate(struct admin *admin)
{
	struct rotation it = { 0 };

	if (admin_look(admin) || rotation_run(admin, &it))
		return admin->err.rc;
	return it.is_resumed ? rotation_run(admin, &(struct rotation){ 0 }) : 0;
}

int key_rotate_command(struct cli *cli)
{
	return admin_run(cli, rotate);
}
