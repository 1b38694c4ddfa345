/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * volumes_io.c - a volume group of LVM as a resource: `vg`.
 *
 * Caller: the keeper, through volumes_driver.
 *
 * The group gets this node's system ID (lvmsystemid(7)), so LVM on other nodes refuses it. That
 * only guards against mistakes; the reservation or the proof of a node's end guards against a lost
 * node. The saved state is the group's UUID.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "failover/keeper/dependants_io.h"
#include "failover/keeper/lvm_io.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/volumes_active_io.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"
#include "host/device_free.h"
#include "host/mapping.h"

static const char *group_name(const struct resource *resource)
{
	return strncmp(resource->name, "/dev/", 5) == 0 ? resource->name + 5 : resource->name;
}

const struct resource *volumes_of(const struct keeper *keeper, const char *path)
{
	for (unsigned i = 0; i < keeper->package->resources_count; i++) {
		const struct resource *resource = &keeper->package->resources[i];
		char directory[PATH_MAX];

		if (resource->kind != RESOURCE_VOLUMES)
			continue;
		snprintf(directory, sizeof directory, "/dev/%s/", group_name(resource));
		if (strncmp(path, directory, strlen(directory)) == 0 ||
		    (strncmp(path, "/dev/mapper/", 12) == 0 &&
		     volume_name_matches(path + 12, group_name(resource), nullptr)))
			return resource;
	}
	return nullptr;
}

/* ---- the active volumes ---- */

static bool is_taken(const struct keeper *keeper, const struct resource *resource)
{
	char uuid[LVM_ID_BYTES];

	return storage_marked(keeper, resource, uuid, sizeof uuid);
}

static struct volumes active_volumes(const struct keeper *keeper, const struct resource *resource)
{
	char uuid[LVM_ID_BYTES];

	storage_marked(keeper, resource, uuid, sizeof uuid);
	return volumes_list(group_name(resource), uuid);
}

/* It frees the list. */
static bool may_have_any(struct volumes list)
{
	free(list.all);
	return list.count || list.is_incomplete;
}

bool volumes_are_active(const char *group, const char *volume)
{
	const struct volumes list = volumes_list(group, "");
	bool is_active = list.is_incomplete;

	for (size_t i = 0; i < list.count; i++)
		is_active |= volume_name_matches(list.all[i].name, group, volume);
	free(list.all);
	return is_active;
}

/* The inner parts of a volume do not count, for the rebuild of a mirror writes there. */
uint64_t volumes_writes(const struct keeper *keeper, const struct resource *resource)
{
	const struct volumes list = active_volumes(keeper, resource);
	uint64_t sectors = 0;

	for (size_t i = 0; i < list.count; i++)
		if (!device_is_below_another(list.all[i].number))
			sectors += device_writes(list.all[i].number);
	free(list.all);
	return sectors;
}

static int check(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	const struct volumes list = active_volumes(keeper, resource);

	free(list.all);
	if (list.count)
		return 0;
	return err_set(err, RC_STATE, "see lvs", "volume group %s: has no active volume",
		       resource->name);
}

/* ---- the group on the disks ---- */

struct group {
	json_t *rows;		/* lvm_group_report(); the caller releases it */
	struct lvm_scope scope; /* in which LVM has found it */
	bool is_certain;
};

static bool is_whole(const json_t *rows)
{
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (lvm_field(rows, i, "pv_name")[0] != '/') /* "[unknown]" */
			return false;
	return json_array_size(rows) > 0;
}

static size_t guarded_disks_count(const struct keeper *keeper, const json_t *rows)
{
	size_t count = 0;

	for (size_t i = 0; i < json_array_size(rows); i++)
		count += storage_is_guarded(keeper, lvm_field(rows, i, "pv_name"));
	return count;
}

static int missing_disk_report(const struct resource *resource, bool is_found, struct err *err)
{
	char next[sizeof err->next];
	bool is_certain;
	json_auto_t *rows = lvm_group_report(group_name(resource), &lvm_scope_unlimited,
					     &is_certain);

	/* lvmdevices(8): LVM silently skips a disk that is not in this node's devices file. */
	if (is_whole(rows)) {
		snprintf(next, sizeof next, "run vgimportdevices --foreign %.128s on this node",
			 group_name(resource));
		return err_set(
			err, RC_CONFIG, next,
			"volume group %s: LVM's devices file on this node hides a disk of it",
			resource->name);
	}
	if (!is_found)
		return err_set(err, RC_CONFIG, "see vgs --foreign",
			       "volume group %s: LVM does not find it on this node",
			       resource->name);
	/* S12: the remaining half of a mirror may be stale, and only the other half knows. */
	return err_set(err, RC_CONFIG,
		       "see pvs --foreign on each node, and let this one see that disk",
		       "volume group %s: this node misses one of its disks, which may have the "
		       "newest data",
		       resource->name);
}

/* S12: LVM may filter the guarded disks out, and show another group of the same name. If the
 * package has several groups, nothing tells which of them the guarded disks belong to. */
static bool is_namesake(const struct keeper *keeper, const json_t *rows)
{
	unsigned groups = 0;

	for (unsigned i = 0; i < keeper->package->resources_count; i++)
		groups += resource_use(&keeper->package->resources[i]).group != nullptr;
	return groups <= 1 && !guarded_disks_count(keeper, rows) &&
	       copies_guards_have(keeper, "TYPE=LVM2_member");
}

/* Find the group, on the guarded disks alone if possible, and check its identity (S12). */
static int group_read(const struct keeper *keeper, const struct resource *resource,
		      struct group *group, struct err *err)
{
	const char *name = group_name(resource);

	*group = (struct group){};
	storage_nodes_each(keeper, lvm_scope_add, &group->scope);
	if (group->scope.option[0])
		group->rows = lvm_group_report(name, &group->scope, &group->is_certain);
	if (!is_whole(group->rows)) {
		json_decref(group->rows);
		group->scope.option[0] = '\0';
		group->rows = lvm_group_report(name, &group->scope, &group->is_certain);
	}
	for (size_t i = 0; i < json_array_size(group->rows); i++) {
		const char *disk = lvm_field(group->rows, i, "pv_name");

		if (strcmp(lvm_field(group->rows, i, "vg_uuid"),
			   lvm_field(group->rows, 0, "vg_uuid")) != 0)
			return err_set(err, RC_CONFIG,
				       "see vgs --foreign -o +vg_uuid,pv_name, and vgrename one",
				       "volume group %s: this node sees two of that name",
				       resource->name);
		if (storage_owner_check(keeper, disk, err) || copies_guard_check(keeper, disk, err))
			return err->rc;
	}
	if (!is_whole(group->rows))
		return missing_disk_report(resource, json_array_size(group->rows) > 0, err);
	if (is_namesake(keeper, group->rows))
		return err_set(err, RC_CONFIG,
			       "see pvs --foreign, and the filter and the devices file of LVM",
			       "volume group %s: is not the one on the guarded disks",
			       resource->name);
	return 0;
}

static int validate(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	char id[LVM_ID_BYTES];
	struct group group;
	int rc;

	if (lvm_system_id(resource->name, id, err))
		return err->rc;
	rc = group_read(keeper, resource, &group, err);
	json_decref(group.rows);
	return rc;
}

/* ---- the proof that a takeover needs ---- */

static int is_guarded(const struct keeper *keeper, const struct resource *resource)
{
	struct group group;
	struct err ignored;
	const bool is_so = group_read(keeper, resource, &group, &ignored) == 0 &&
			   group.is_certain &&
			   guarded_disks_count(keeper, group.rows) == json_array_size(group.rows);

	json_decref(group.rows);
	return is_so;
}

static unsigned needs(const struct keeper *keeper, const struct resource *resource)
{
	if (storage_is_guarded_in_time(keeper, resource, resource->name, is_guarded))
		return 0;
	return PROVEN_PROCESSES;
}

/* S5: the group may have been extended since the start. */
static unsigned needs_now(const struct keeper *keeper, const struct resource *resource)
{
	const struct volumes list = active_volumes(keeper, resource);
	bool has_unguarded = list.is_incomplete;

	for (size_t i = 0; i < list.count; i++)
		has_unguarded |= !storage_is_guarded(keeper, list.all[i].node);
	free(list.all);
	return has_unguarded ? PROVEN_PROCESSES : 0;
}

/* ---- start ---- */

static int group_own(const struct resource *resource, const struct group *group, struct err *err)
{
	const char *name = group_name(resource), *owner = lvm_field(group->rows, 0, "vg_systemid");
	char id[LVM_ID_BYTES];

	if (lvm_system_id(resource->name, id, err) ||
	    (strcmp(id, owner) != 0 && lvm_group_take(name, owner, id, &group->scope, err)))
		return err->rc;
	if (strcmp(lvm_field(group->rows, 0, "vg_autoactivation"), "0") == 0)
		return 0;
	keeper_say("volume group %s: a boot would activate it; its autoactivation is turned off",
		   name);
	return lvm_autoactivation_disable(name, &group->scope, err);
}

static int group_start(const struct keeper *keeper, const struct resource *resource,
		       const struct group *group, struct err *err)
{
	const char *name = group_name(resource), *uuid = lvm_field(group->rows, 0, "vg_uuid");

	/* Its tables and caches may be from before another node changed the group. */
	if (!is_taken(keeper, resource) && may_have_any(volumes_list(name, uuid)))
		return err_set(err, RC_BUSY, "use vgchange -an, and vgchange --setautoactivation n",
			       "volume group %s: is active outside its package", resource->name);
	/* The guarded disks were rescanned when the lock was won. */
	for (size_t i = 0; i < json_array_size(group->rows); i++) {
		const char *disk = lvm_field(group->rows, i, "pv_name");

		if (!storage_is_guarded(keeper, disk) && storage_rescan(disk, err))
			return err->rc;
	}
	if (group_own(resource, group, err) || storage_mark(keeper, resource, uuid, err))
		return err->rc;
	if (lvm_group_activate(name, true, &group->scope, err) == 0)
		return 0;
	/* LVM 2.03 activates a thin pool whose pvmove was interrupted only at the second call. */
	return lvm_group_activate(name, true, &group->scope, err);
}

static int start(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct group group;
	int rc = group_read(keeper, resource, &group, err);

	if (!rc)
		rc = group_start(keeper, resource, &group, err);
	json_decref(group.rows);
	return rc ? rc : check(keeper, resource, err);
}

/* ---- stop ---- */

/* What the active volumes are made of. */
struct parts {
	const struct volumes *list;
	bool *is_inner;		/* for each volume: another volume is made of it */
	struct lvm_scope scope; /* all other devices */
};

static void part_note(const char *number, void *context)
{
	struct parts *parts = context;
	char node[DEVICE_NODE_BYTES];

	for (size_t i = 0; i < parts->list->count; i++)
		if (strcmp(parts->list->all[i].number, number) == 0) {
			parts->is_inner[i] = true;
			return;
		}
	if (device_node(number, node) == 0)
		lvm_scope_add(node, &parts->scope);
}

/* A backup may have mounted a snapshot, or may be reading one. Without a signal, this unmounts. */
static void users_end(const struct keeper *keeper, const struct parts *parts, int signal)
{
	const struct volumes *list = parts->list;
	struct free_target *targets = calloc(list->count + 1, sizeof *targets);
	struct err ignored;
	size_t count = 0;

	if (!targets)
		abort();
	for (size_t i = 0; i < list->count; i++)
		if (!parts->is_inner[i])
			targets[count++] = (struct free_target){ .number = list->all[i].number,
								 .node = list->all[i].node };
	if (!signal)
		storage_free(keeper, targets, count, &ignored);
	for (size_t i = 0; signal && i < count; i++)
		device_openers_signal(targets[i].number, OPENERS_ALL, signal);
	free(targets);
}

/* For when LVM cannot read the group, or the group has a new name. All volumes must be idle, for a
 * snapshot that is removed would miss the writes to its origin. */
static void idle_volumes_remove(const char *group, const struct parts *parts)
{
	const struct volumes *list = parts->list;
	bool has_removed = true;

	for (size_t i = 0; i < list->count; i++)
		if (!parts->is_inner[i] && mapping_may_be_open(list->all[i].name))
			return;
	keeper_say("volume group %s: its volumes are idle, and are removed without LVM", group);
	while (has_removed) {
		has_removed = false;
		for (size_t i = 0; i < list->count; i++)
			has_removed |= mapping_remove(list->all[i].name) != 0;
	}
}

/* udev opens a volume for a moment after its unmount, so the first tries signal no reader. */
static const struct stop_try {
	bool unmounts;
	int signal; /* for those who have a volume open */
	bool may_bypass_lvm;
} stop_tries[] = {
	{ .unmounts = true },
	{},
	{ .signal = SIGTERM },
	{ .signal = SIGKILL, .may_bypass_lvm = true },
	{ .signal = SIGKILL, .may_bypass_lvm = true },
};

static void group_stop_try(const struct keeper *keeper, const struct resource *resource,
			   const struct stop_try *try, struct err *err)
{
	constexpr int AGAIN_MS = 200;
	const char *name = group_name(resource);
	const struct volumes list = active_volumes(keeper, resource);
	struct parts parts = { .list = &list, .is_inner = calloc(list.count + 1, sizeof(bool)) };

	if (!parts.is_inner)
		abort();
	for (size_t i = 0; i < list.count; i++)
		device_parts_each(list.all[i].number, part_note, &parts);
	if (try->unmounts || try->signal)
		users_end(keeper, &parts, try->signal);
	/* S11: such a command must not change the group after a move, so the stop waits for it. */
	if (lvm_group_is_locked(name))
		keeper_say("volume group %s: the stop waits for a command of LVM that has its "
			   "lock; answer or end that command",
			   name);
	/* S12: only on the disks below its volumes is the name sure to mean this group. */
	if (!parts.scope.option[0] || lvm_group_activate(name, false, &parts.scope, err))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	if (try->may_bypass_lvm && !list.is_incomplete && !lvm_group_is_locked(name) &&
	    may_have_any(active_volumes(keeper, resource)))
		idle_volumes_remove(name, &parts);
	free(parts.is_inner);
	free(list.all);
}

/* The system ID stays, for a group without one is open to all nodes. */
static int stop(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct err lvm = {};

	if (!is_taken(keeper, resource))
		return 0;
	/* A dependant may have mounted one of the volumes. */
	if (dependants_end(keeper, err))
		return err->rc;
	for (size_t i = 0; may_have_any(active_volumes(keeper, resource)); i++) {
		if (i == sizeof stop_tries / sizeof *stop_tries)
			return err_set(err, RC_BUSY, "see lsblk for what uses it",
				       "volume group %s: stays active%s%s", resource->name,
				       lvm.text[0] ? ": " : "", lvm.text);
		group_stop_try(keeper, resource, &stop_tries[i], &lvm);
	}
	storage_unmark(keeper, resource);
	return 0;
}

const struct resource_driver volumes_driver = {
	.needs = needs,
	.needs_now = needs_now,
	.validate = validate,
	.start = start,
	.check = check,
	.stop = stop,
};
