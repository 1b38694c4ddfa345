/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * volumes_io.c - a volume group of LVM as a resource: `vg`.
 *
 * Caller: the keeper, through volumes_driver. The group gets this node's system ID (lvmsystemid(7)), so LVM on other
 * nodes refuses it. That guards against mistakes. Against a node that was lost, the reservation or the proof of its end does.
 *
 * LVM reads every disk of the machine, so it hangs with any of them (S8), and stumbles over copies (S12). So it is confined: in
 * a start to the guarded disks, if the whole group is on those; in a stop to the disks below the active volumes.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "failover/keeper/storage.h"
#include "failover/keeper/taken_io.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"
#include "host/device.h"
#include "host/file.h"
#include "host/mapping.h"
#include "host/mounts.h"

enum {
	ID_BYTES = 160,
	UUID_BYTES = 40,
	PREFIX_BYTES = 264,
	REPORT_BYTES = 32768,
	SCOPE_BYTES = 16384,
	START_TRIES = 2,
	STOP_TRIES = 5,
	AGAIN_MS = 200,
};

/* The device mapper calls a volume "GROUP-VOLUME", and doubles each hyphen in both. */
static const char *name_skip(const char *name, const char *mapped)
{
	for (; *name; name++)
		if (*mapped++ != *name || (*name == '-' && *mapped++ != '-'))
			return NULL;
	return mapped;
}

/* `volume` NULL: any. `layer`: "", or the ending of an inner part. */
static int is_volume_of(const char *group, const char *volume, const char *layer,
			const char *mapped)
{
	mapped = name_skip(group, mapped);
	if (!mapped || mapped[0] != '-' || mapped[1] == '-')
		return 0;
	return !volume || ((mapped = name_skip(volume, mapped + 1)) && strcmp(mapped, layer) == 0);
}

static const char *group_name(const struct resource *resource)
{
	return strncmp(resource->name, "/dev/", 5) == 0 ? resource->name + 5 : resource->name;
}

const struct resource *volumes_of(const struct keeper *keeper, const char *path)
{
	for (unsigned i = 0; i < keeper->package->resources_count; i++) {
		const struct resource *resource = &keeper->package->resources[i];
		char folder[PREFIX_BYTES];

		if (resource->kind != RESOURCE_VOLUMES)
			continue;
		snprintf(folder, sizeof folder, "/dev/%s/", group_name(resource));
		if (strncmp(path, folder, strlen(folder)) == 0 ||
		    (strncmp(path, "/dev/mapper/", 12) == 0 &&
		     is_volume_of(group_name(resource), NULL, "", path + 12)))
			return resource;
	}
	return NULL;
}

/* A line of a file in a mapping's folder of sysfs; "" if the mapping has just gone. Returns 0 if that is not known. */
static int mapping_read(const char *folder, const char *name, char text[PREFIX_BYTES])
{
	char path[PATH_MAX];
	ssize_t got;

	snprintf(path, sizeof path, "%s/%s", folder, name);
	got = file_read(path, text, PREFIX_BYTES);
	text[got > 0 ? strcspn(text, "\n") : 0] = '\0';
	/* The kernel says EINVAL or EIO of one that is being made or removed. */
	return got >= 0 || errno == ENOENT || errno == ENODEV || errno == EINVAL || errno == EIO;
}

struct volume {
	const char *folder; /* in sysfs */
	char name[PREFIX_BYTES], number[PREFIX_BYTES], node[PREFIX_BYTES + 16];
};

/* Which volumes are meant. */
struct choice {
	const char *group, *volume; /* NULL: any volume */
	/* Of the group, as LVM prints it. It finds the group under any name. "": not known. */
	char uuid[UUID_BYTES];
	int has_snapshots; /* those that LVM deactivates with `volume` */
	int is_strict; /* S1: a mapping that cannot be read is none of them. Otherwise it may be one. */
};

static int has_uuid(const struct choice *choice, const char *uuid)
{
	for (const char *at = choice->uuid; *at; at++)
		if (*at != '-' && *at != *uuid++)
			return 0;
	return choice->uuid[0] != '\0';
}

/* A mapping's UUID is "LVM-", and those of group and volume without hyphens. A multipath device may have a volume's name.
 * S11: the admin may have made the group anew. The next node activates whichever has the name, so that one is meant too. */
static int is_chosen(const struct choice *choice, const char *name, const char *uuid)
{
	return strncmp(uuid, "LVM-", 4) == 0 &&
	       (has_uuid(choice, uuid + 4) ||
		is_volume_of(choice->group, choice->volume, "", name));
}

static int is_its_snapshot(const struct choice *choice, const char *folder)
{
	char pattern[PATH_MAX], name[PREFIX_BYTES];
	glob_t below = { 0 };
	int is_so = 0;

	if (!choice->has_snapshots || !choice->volume)
		return 0;
	snprintf(pattern, sizeof pattern, "%s/slaves/dm-*", folder);
	glob(pattern, 0, NULL, &below);
	for (size_t i = 0; i < below.gl_pathc; i++)
		is_so |= mapping_read(below.gl_pathv[i], "dm/name", name) &&
			 is_volume_of(choice->group, choice->volume, "-real", name);
	globfree(&below);
	return is_so;
}

/* S12: the mark has the UUID, for a group can be renamed. Returns whether there is a mark. */
static int choice_read(const struct keeper *keeper, const struct resource *resource,
		       struct choice *choice)
{
	int is_marked;

	*choice = (struct choice){ .group = group_name(resource) };
	is_marked = storage_marked(keeper, resource, choice->uuid, sizeof choice->uuid);
	/* An earlier version wrote that. */
	if (strcmp(choice->uuid, "active") == 0)
		choice->uuid[0] = '\0';
	return is_marked;
}

/* Is `test` true of any active volume? It is asked of all; NULL is true. The kernel is asked, for LVM would read every disk. */
static int volumes_any(const struct choice *choice,
		       int (*test)(const struct volume *it, const void *context),
		       const void *context)
{
	glob_t found = { 0 };
	const int error = glob("/sys/block/dm-*", GLOB_ERR, NULL, &found);
	int is_unknown = error && error != GLOB_NOMATCH && errno != ENOENT, is_true = 0;

	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *folder = found.gl_pathv[i];
		char uuid[PREFIX_BYTES];
		struct volume it = { .folder = folder };
		const int is_read = mapping_read(folder, "dm/name", it.name) &&
				    mapping_read(folder, "dm/uuid", uuid) &&
				    mapping_read(folder, "dev", it.number);

		is_unknown |= !is_read;
		if (!is_read ||
		    !(is_chosen(choice, it.name, uuid) || is_its_snapshot(choice, folder)))
			continue;
		snprintf(it.node, sizeof it.node, "/dev%s", strrchr(folder, '/'));
		is_true |= !test || test(&it, context);
	}
	globfree(&found);
	return is_true || (is_unknown && !choice->is_strict);
}

int volumes_are_active(const char *group, const char *volume)
{
	return volumes_any(&(struct choice){ .group = group, .volume = volume }, NULL, NULL);
}

static int is_active(const struct choice *choice)
{
	return volumes_any(choice, NULL, NULL);
}

/* The inner parts of a volume do not count: a mirror that is rebuilt writes there. */
static int writes_add(const struct volume *it, const void *context)
{
	uint64_t *const *sum = context;

	if (!device_is_below_another(it->number))
		**sum += device_writes(it->number);
	return 0;
}

uint64_t volumes_writes(const struct keeper *keeper, const struct resource *resource)
{
	uint64_t sectors = 0, *sum = &sectors;
	struct choice choice;

	if (choice_read(keeper, resource, &choice))
		volumes_any(&choice, writes_add, &sum);
	return sectors;
}

/* ---- asking LVM ---- */

/* The devices that LVM may read. With none, or too many, it reads all. */
struct scope {
	char option[SCOPE_BYTES];
};

static void scope_add(const char *node, void *context)
{
	char *option = ((struct scope *)context)->option;
	const size_t used = strlen(option);

	for (const char *at = option; (at = strstr(at, node)); at++)
		if (strchr(",", at[strlen(node)]))
			return;
	snprintf(option + used, SCOPE_BYTES - used, "%s%s", used ? "," : "--devices=", node);
}

/* The last argument of a command, or NULL. */
static const char *scope_option(const struct scope *scope)
{
	return *scope->option && strlen(scope->option) < SCOPE_BYTES - 1 ? scope->option : NULL;
}

struct group_facts {
	struct scope scope;   /* in which they were read */
	char owner[ID_BYTES]; /* its system ID; empty: none */
	char uuid[UUID_BYTES];
	struct scope unguarded; /* its physical volumes on other disks than the guarded ones */
	int activates_itself, is_guarded, lacks_disk;
	bool ignores_devices_file;
};

/* S12: for a group without any guarded disk. LVM may filter those out, and show a namesake. With several groups nothing
 * tells which one they belong to. */
static int namesake_check(const struct keeper *keeper, const struct resource *resource,
			  struct err *err)
{
	unsigned groups = 0;

	if (!storage_guards_have(keeper, "TYPE=LVM2_member"))
		return 0;
	for (unsigned i = 0; i < keeper->package->resources_count; i++)
		groups += resource_use(&keeper->package->resources[i]).group != NULL;
	if (groups > 1)
		return 0;
	return err_set(err, RC_CONFIG,
		       "see pvs --foreign, and the filter and the devices file of LVM",
		       "volume group %s: is not the one on the guarded disks", resource->name);
}

/* LVM prints a line for each physical volume. It is an error if one is another lock's, or a copy of a guarded disk (S12).
 * Of two groups with one name LVM would take this node's, unless they are selected. Then any other group can spoil its exit status. */
static int group_ask(const struct keeper *keeper, const struct resource *resource,
		     struct group_facts *facts, struct err *err)
{
	char selection[PREFIX_BYTES];
	const char *argv[] = { "lvm",
			       "vgs",
			       "--foreign",
			       "--readonly",
			       "--noheadings",
			       "--binary",
			       "--separator=,",
			       "--options=systemid,vg_autoactivation,pv_name,vg_uuid",
			       selection,
			       facts->ignores_devices_file ? "--devicesfile="
							   : scope_option(&facts->scope),
			       NULL };
	char report[REPORT_BYTES] = "", *rest = report;
	struct err refusal = { 0 };
	int status, has_guarded = 0;

	snprintf(selection, sizeof selection, "--select=vg_name=\"%s\"", group_name(resource));
	status = keeper_run(argv, report, sizeof report, err);
	if (!strchr(report, ','))
		return err_set(err, RC_CONFIG, "see vgs --foreign",
			       "volume group %s: LVM does not find it on this node",
			       resource->name);
	facts->is_guarded = status == 0 && strlen(report) < sizeof report - 1;
	for (char *line; (line = strsep(&rest, "\n"));) {
		const char *owner = strsep(&line, ","), *activates = strsep(&line, ",");
		const char *disk = strsep(&line, ","), *uuid = line;

		if (!uuid || !rest)
			continue;
		if (facts->uuid[0] && strcmp(facts->uuid, uuid) != 0)
			return err_set(err, RC_CONFIG,
				       "see vgs --foreign -o +vg_uuid,pv_name, and vgrename one",
				       "volume group %s: this node sees two of that name",
				       resource->name);
		snprintf(facts->uuid, sizeof facts->uuid, "%s", uuid);
		snprintf(facts->owner, sizeof facts->owner, "%s", owner + strspn(owner, " "));
		facts->activates_itself = strcmp(activates, "0") != 0;
		facts->is_guarded &= storage_is_guarded(keeper, disk);
		facts->lacks_disk |= disk[0] != '/'; /* "[unknown]" */
		has_guarded |= storage_is_guarded(keeper, disk);
		if (disk[0] == '/' && !storage_is_guarded(keeper, disk))
			scope_add(disk, &facts->unguarded);
		if (!refusal.rc && !storage_owner_check(keeper, disk, &refusal))
			storage_copy_check(keeper, disk, &refusal);
	}
	if (refusal.rc)
		*err = refusal;
	return refusal.rc || has_guarded ? refusal.rc : namesake_check(keeper, resource, err);
}

/* lvmdevices(8): with a devices file, LVM silently skips each disk that was made a physical volume
 * on another node. --devices overrides that file, so a group on guarded disks is never hidden. */
static int devices_file_check(const struct keeper *keeper, const struct resource *resource,
			      struct err *err)
{
	struct group_facts facts = { .ignores_devices_file = true };
	char next[sizeof err->next];
	struct err ignored;

	if (group_ask(keeper, resource, &facts, &ignored) || facts.lacks_disk)
		return 0;
	snprintf(next, sizeof next, "run vgimportdevices --foreign %.128s on this node",
		 group_name(resource));
	return err_set(err, RC_CONFIG, next,
		       "volume group %s: LVM's devices file on this node hides a disk of it",
		       resource->name);
}

static int group_read(const struct keeper *keeper, const struct resource *resource,
		      struct group_facts *facts, struct err *err)
{
	int rc;

	/* That cache lacks what another node has made a physical volume. pvscan would wait for the locks of all groups. */
	unlink("/run/lvm/hints");
	*facts = (struct group_facts){ 0 };
	storage_nodes_each(keeper, scope_add, &facts->scope);
	if (scope_option(&facts->scope) && group_ask(keeper, resource, facts, err) == 0 &&
	    !facts->lacks_disk)
		return 0;
	*facts = (struct group_facts){ 0 };
	rc = group_ask(keeper, resource, facts, err);
	if (!facts->uuid[0] || facts->lacks_disk)
		return devices_file_check(keeper, resource, err) ?: rc;
	return rc;
}

static int own_id_read(const struct resource *resource, char id[ID_BYTES], struct err *err)
{
	char report[256] = "";

	if (keeper_run((const char *[]){ "lvm", "systemid", NULL }, report, sizeof report, err))
		return err->rc;
	if (sscanf(report, " system ID: %128s", id) != 1)
		return err_set(err, RC_CONFIG,
			       "set system_id_source = \"uname\" in /etc/lvm/lvm.conf",
			       "volume group %s: this node has no system ID", resource->name);
	return 0;
}

/* ---- the driver ---- */

static int is_guarded(const struct keeper *keeper, const struct resource *resource)
{
	struct group_facts facts;
	struct err ignored;

	return group_read(keeper, resource, &facts, &ignored) == 0 && facts.is_guarded;
}

static unsigned needs(const struct keeper *keeper, const struct resource *resource)
{
	return storage_is_guarded_in_time(keeper, resource, resource->name, is_guarded)
		       ? 0
		       : PROVEN_PROCESSES;
}

static int is_unguarded(const struct volume *it, const void *keeper)
{
	return !storage_is_guarded(keeper, it->node);
}

/* S5: the group may have been extended since the start. */
static unsigned needs_now(const struct keeper *keeper, const struct resource *resource)
{
	struct choice choice;

	choice_read(keeper, resource, &choice);
	return volumes_any(&choice, is_unguarded, keeper) ? PROVEN_PROCESSES : 0;
}

/* S12: the half of a mirror that is left may be stale, and only the other half knows. */
static int whole_check(const struct resource *resource, const struct group_facts *facts,
		       struct err *err)
{
	if (!facts->lacks_disk)
		return 0;
	return err_set(err, RC_CONFIG,
		       "see pvs --foreign on each node, and let this one see that disk",
		       "volume group %s: this node misses one of its disks, which may have the "
		       "newest data",
		       resource->name);
}

static int validate(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct group_facts facts;
	char id[ID_BYTES];

	if (own_id_read(resource, id, err) || group_read(keeper, resource, &facts, err))
		return err->rc;
	return whole_check(resource, &facts, err);
}

/* A full /etc must not fail a start. */
#define NO_BACKUP "backup/archive=0 backup/backup=0"

static int group_own(const struct resource *resource, const struct group_facts *facts,
		     struct err *err)
{
	const char *name = group_name(resource), *scope = scope_option(&facts->scope);
	char id[ID_BYTES], allowed[ID_BYTES + 80];

	if (own_id_read(resource, id, err) || whole_check(resource, facts, err))
		return err->rc;
	snprintf(allowed, sizeof allowed, NO_BACKUP " local/extra_system_ids=[\"%s\"]",
		 facts->owner[0] ? facts->owner : id);
	if (strcmp(id, facts->owner) != 0 &&
	    keeper_run((const char *[]){ "lvm", "vgchange", "--yes", "--config", allowed,
					 "--systemid", id, name, scope, NULL },
		       NULL, 0, err))
		return err->rc;
	if (!facts->activates_itself)
		return 0;
	keeper_say("volume group %s: a boot would activate it; its autoactivation is turned off",
		   name);
	return keeper_run((const char *[]){ "lvm", "vgchange", "--setautoactivation", "n",
					    "--config", NO_BACKUP, name, scope, NULL },
			  NULL, 0, err)
		       ? err->rc
		       : 0;
}

static int activation_set(const char *group, const char *option, const struct scope *scope,
			  struct err *err)
{
	const char *argv[] = { "lvm", "vgchange",	   option, "--activationmode=complete",
			       group, scope_option(scope), NULL };
	char count[2]; /* that line would be quoted as the reason of a failure */

	return keeper_run(argv, count, sizeof count, err) ? err->rc : 0;
}

static int check(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct choice choice;

	choice_read(keeper, resource, &choice);
	choice.is_strict = 1;
	return is_active(&choice)
		       ? 0
		       : err_set(err, RC_STATE, "see lvs", "volume group %s: has no active volume",
				 resource->name);
}

static int start(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct choice choice;
	const int is_marked = choice_read(keeper, resource, &choice);
	struct group_facts facts;
	char *disks;

	if (group_read(keeper, resource, &facts, err))
		return err->rc;
	memcpy(choice.uuid, facts.uuid, sizeof choice.uuid);
	/* Its tables and caches may be from before another node changed it. */
	if (!is_marked && is_active(&choice))
		return err_set(err, RC_BUSY, "use vgchange -an, and vgchange --setautoactivation n",
			       "volume group %s: is active outside its package", resource->name);
	/* The guarded disks were rescanned when the lock was won. */
	disks = strchr(facts.unguarded.option, '=');
	for (disks = disks ? disks + 1 : nullptr; disks;)
		if (storage_rescan(strsep(&disks, ","), err))
			return err->rc;
	if (group_own(resource, &facts, err) || storage_mark(keeper, resource, choice.uuid, err))
		return err->rc;
	/* LVM 2.03 activates a thin pool whose pvmove was interrupted only at the second call. */
	for (int tries = 1; activation_set(choice.group, "-ay", &facts.scope, err); tries++)
		if (tries == START_TRIES)
			return err->rc;
	return check(keeper, resource, err);
}

/* A backup may have mounted a snapshot. The inner parts of a volume go with it. */
static int volume_unmount(const struct volume *it, const void *keeper)
{
	const struct taken taken = { .number = it->number,
				     .source = it->node,
				     .point = it->node,
				     .is_device_only = 1,
				     .has_no_folder = 1 };
	struct err ignored;

	return !device_is_below_another(it->number) && taken_end(keeper, &taken, &ignored);
}

static int volume_close(const struct volume *it, const void *signal)
{
	mounts_openers_end(it->number, it->node, *(const int *)signal);
	return 0;
}

static int guarded_free(const struct volume *it, const void *keeper)
{
	if (!is_unguarded(it, keeper)) {
		volume_unmount(it, keeper);
		mounts_openers_end(it->number, it->node, SIGKILL);
	}
	return 0;
}

void volumes_agent_free(const struct keeper *keeper, const struct resource *agent)
{
	const struct resource_use use = resource_use(agent);

	if (!use.group)
		return;
	volumes_lock_free(keeper, use.group);
	volumes_any(
		&(struct choice){ .group = use.group, .volume = use.volume, .has_snapshots = 1 },
		guarded_free, keeper);
}

/* Of the "slaves" or the "holders" of a volume: returns whether one is of its group. The others are added to `others`, unless NULL. */
static int neighbours_look(const struct volume *it, const char *side, const struct choice *choice,
			   struct scope *others)
{
	char pattern[PATH_MAX], name[PREFIX_BYTES], uuid[PREFIX_BYTES], number[PREFIX_BYTES];
	char node[DEVICE_NODE_BYTES];
	glob_t all = { 0 };
	int has_own = 0;

	snprintf(pattern, sizeof pattern, "%s/%s/*", it->folder, side);
	glob(pattern, 0, NULL, &all);
	for (size_t i = 0; i < all.gl_pathc; i++) {
		const char *folder = all.gl_pathv[i];

		if (mapping_read(folder, "dm/name", name) &&
		    mapping_read(folder, "dm/uuid", uuid) && is_chosen(choice, name, uuid))
			has_own = 1;
		else if (others && mapping_read(folder, "dev", number) &&
			 device_node(number, node) == 0)
			scope_add(node, others);
	}
	globfree(&all);
	return has_own;
}

struct gathering {
	const struct choice *choice;
	struct scope *scope;
};

static int disks_gather(const struct volume *it, const void *context)
{
	const struct gathering *into = context;

	return neighbours_look(it, "slaves", into->choice, into->scope);
}

/* S12: only on these disks is the name sure to mean this group. A selection by UUID would wait for LVM's global lock. */
static int group_deactivate(const struct choice *choice, struct err *err)
{
	struct scope scope = { "" };

	volumes_any(choice, disks_gather, &(struct gathering){ choice, &scope });
	return scope_option(&scope) ? activation_set(choice->group, "-an", &scope, err) : RC_STATE;
}

static int is_in_use(const struct volume *it, const void *choice)
{
	return !neighbours_look(it, "holders", choice, NULL) && mapping_may_be_open(it->name);
}

static int volume_remove(const struct volume *it, const void *)
{
	return mapping_remove(it->name);
}

/* For when LVM cannot run, or the group has a new name. All must be idle: a snapshot would miss the writes to its origin. */
static void idle_group_remove(struct choice choice)
{
	if (volumes_any(&choice, is_in_use, &choice))
		return;
	keeper_say("volume group %s: its volumes are idle, and are removed without LVM",
		   choice.group);
	choice.is_strict = 1;
	while (volumes_any(&choice, volume_remove, NULL))
		;
}

/* The system ID stays, for a group without one is open to all. udev opens a volume for a moment after its unmount. */
static int stop(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct err lvm = { 0 };
	struct choice choice;

	if (!choice_read(keeper, resource, &choice))
		return 0;
	for (unsigned tries = 0; is_active(&choice); tries++) {
		const int signal = tries == 2 ? SIGTERM : SIGKILL;

		if (tries == STOP_TRIES)
			return err_set(err, RC_BUSY, "see lsblk for what uses it",
				       "volume group %s: stays active%s%s", resource->name,
				       *lvm.text ? ": " : "", lvm.text);
		if (tries == 0)
			volumes_any(&choice, volume_unmount, keeper);
		if (tries > 1)
			volumes_any(&choice, volume_close, &signal);
		volumes_lock_free(keeper, choice.group);
		if (group_deactivate(&choice, &lvm))
			clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
		if (tries > 2 && is_active(&choice))
			idle_group_remove(choice);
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
