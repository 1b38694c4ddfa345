/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * alias_io.c - which packages name the same block device of this node?
 *
 * The rules across packages compare names. One disk has many, and only a node can tell that they are the same (S12).
 * The op "device-ids" lets a client compare all nodes before a change (cli/package/claims.h). But names change, nodes are
 * off at times, and changes come at once. So each start and each new guard is judged again, by what this node sees.
 */
#include "failover/client/device_name_io.h"
#include "failover/daemon/packaged.h"

void alias_ids_run(struct rpc_call *call)
{
	const char *disk = member_text(call->request, "disk");

	rpc_call_ok(call, json_pack("{s:o*}", "ids",
				    *disk ? device_disk_ids(disk)
					  : device_name_ids(member_text(call->request, "name"))));
}

/* A halted package counts too, for the node that starts it later may not have both names. */
int alias_start_check(unsigned p, struct err *err)
{
	static json_t *known;
	static uint64_t known_at;

	/* The starts of one turn share their look at the devices. */
	if (!known || known_at != uv_now(&packaged.loop)) {
		json_decref(known);
		known = allocated(json_object());
		known_at = uv_now(&packaged.loop);
	}
	FOR_EACH_PACKAGE (q, &packaged.world)
		if (package_may_run_on(packaged.world.packages[q], node_name(packaged.self)) &&
		    device_names_check(packaged.world.packages[p], packaged.world.packages[q],
				       packaged.world.conf, known, err))
			return err->rc;
	return 0;
}

static int is_nowhere(unsigned p)
{
	FOR_EACH_NAMED_NODE (n)
		if (copy_state_of(p, n) || copy_may_have_left(&packaged.world.states[p].copies[n]))
			return 0;
	return 1;
}

int alias_guards_check(unsigned p, const json_t *disks, struct err *err)
{
	const struct package *package = packaged.world.packages[p];
	const json_t *disk;
	size_t i;

	json_array_foreach (disks, i, disk) {
		const char *lock = member_text(disk, "lock");

		/* A dependant gets the disk with its base, at their next start. */
		if (strcmp(package->name, lock) == 0 ||
		    (package_runs_with(package, lock) && is_nowhere(p)))
			continue;
		for (unsigned r = 0; r < package->resources_count; r++) {
			const char *name = device_name_of(package, r, packaged.world.conf);

			if (device_name_touches(name, member_text(disk, "path")))
				return err_set(
					err, RC_STATE, "a disk belongs to one package",
					"GUARDED_DISK %.64s: package %s uses that disk, as %.200s",
					member_text(disk, "lock"), package->name, name);
		}
	}
	return 0;
}
