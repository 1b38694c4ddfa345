/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_rules_wire.c - the rules across packages and the cluster file; see packages_check() in package_wire.h.
 */
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/path.h"
#include "failover/known_agents_wire.h"
#include "failover/mount_options_wire.h"
#include "failover/package_names_wire.h"

struct all {
	const struct package *packages[PACKAGES_MAX];
	size_t count;
	/* The packages that each needs up, by up to two of its files. */
	uint16_t needs[PACKAGES_MAX][2 * PACKAGE_LIST_MAX];
	uint8_t needs_count[PACKAGES_MAX];
};

/* The unmount of the outer file system ends the inner one, and its mount hides it. */
static int nesting_check(const struct package *inner, const struct package *outer, struct err *err)
{
	if (package_runs_with(inner, outer->name))
		return 0;
	for (unsigned i = 0; i < inner->resources_count; i++) {
		const char *point = package_mount_point(&inner->resources[i]);

		for (unsigned k = 0; point && k < outer->resources_count; k++) {
			const char *above = package_mount_point(&outer->resources[k]);

			if (above && path_is_below(point, above))
				return err_set(err, RC_CONFIG,
					       "let it depend on that package, with same_node",
					       "package %s: %s lies in %s of package %s",
					       inner->name, point, above, outer->name);
		}
	}
	return 0;
}

/* Does that bind mount show the mount `other` of another package? */
static int bind_shows(const struct resource *bind, const struct resource *other)
{
	const char *options = package_mount_options(bind), *point = package_mount_point(other);
	const char *source = options_bind(options) ? resource_use(bind).source : NULL;

	if (!source || !point)
		return 0;
	return paths_equal(source, point) || path_is_below(source, point) ||
	       (options_copy_inner_mounts(options) && path_is_below(point, source));
}

/* S11: nothing tells a copy of NFS, or of a bind mount, from another mount of its source. So no stop ends it, and it would be
 * written on this node after its package has moved. A dependant in maintenance stays behind too. */
static int bind_check(const struct package *package, const struct resource *bind,
		      const struct package *owner, const struct resource *other, struct err *err)
{
	if (!bind_shows(bind, other))
		return 0;
	if (owner->type == PACKAGE_FAILOVER &&
	    (!resource_use(other).device || options_bind(package_mount_options(other))) &&
	    !package_mount_is_in_memory(other))
		return err_set(err, RC_CONFIG, "put both mounts into one package",
			       "package %s: its bind mount shows %s of package %s, which has no "
			       "device, and so would outlast it",
			       package->name, package_mount_point(other), owner->name);
	if (package_runs_with(package, owner->name))
		return 0;
	return err_set(err, RC_CONFIG,
		       package_runs_with(owner, package->name)
			       ? "bind another folder, or put both mounts into one package"
			       : "let it depend on that package, with same_node",
		       "package %s: its bind mount shows %s of package %s", package->name,
		       package_mount_point(other), owner->name);
}

static int binds_check(const struct package *package, const struct package *owner, struct err *err)
{
	for (unsigned i = 0; i < package->resources_count; i++)
		for (unsigned k = 0; k < owner->resources_count; k++)
			if (bind_check(package, &package->resources[i], owner, &owner->resources[k],
				       err))
				return err->rc;
	return 0;
}

static int pid_files_check(const struct package *package, const char *point, struct err *err)
{
	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource *it = &package->resources[r];

		for (unsigned s = 0; it->kind == RESOURCE_AGENT && s < it->settings_count; s++)
			if (package_setting_is_pid_file(&it->settings[s]) &&
			    path_is_below(it->settings[s].value, point))
				return err_set(err, RC_CONFIG, "put it on the node, as in /run",
					       "package %s: the %s of agent %s lies in %s, so "
					       "after a takeover it would name another process",
					       package->name, it->settings[s].name, it->name,
					       point);
	}
	return 0;
}

/* What belongs on the node, and on no mount of a package. Whoever has the log open keeps that mount busy. */
static int local_files_check(const struct package *package, const struct package *mounting,
			     struct err *err)
{
	for (unsigned i = 0; i < mounting->resources_count; i++) {
		const char *point = package_mount_point(&mounting->resources[i]);

		if (point && pid_files_check(package, point, err))
			return err->rc;
		if (point && package->log_file && path_is_below(package->log_file, point))
			return err_set(err, RC_CONFIG,
				       "put it on a disk of the node, as under /var/log",
				       "package %s: its script_log_file lies in %s, which package "
				       "%s must unmount",
				       package->name, point, mounting->name);
	}
	return 0;
}

int packages_pair_check(const struct package *a, const struct package *b, struct err *err)
{
	if (strcmp(a->name, b->name) == 0)
		return err_set(err, RC_CONFIG, "rename one", "two packages are called %s", a->name);
	for (unsigned i = 0; i < a->resources_count; i++) {
		for (unsigned k = 0; k < b->resources_count; k++) {
			const char *what = package_resources_clash(&a->resources[i],
								   &b->resources[k]);
			const char *file = package_resources_pid_file(&a->resources[i],
								      &b->resources[k]);

			if (what)
				return err_set(err, RC_CONFIG,
					       "a resource belongs to one package; let the other "
					       "depend on that",
					       "package %s: %s is in package %s too", a->name, what,
					       b->name);
			/* S12: each agent would take the other's server for its own, and stop it. */
			if (file)
				return err_set(err, RC_CONFIG,
					       "give each agent a pid file of its own",
					       "package %s: %s is a pid file of package %s too",
					       a->name, file, b->name);
		}
	}
	if (nesting_check(a, b, err) || nesting_check(b, a, err) || binds_check(a, b, err) ||
	    binds_check(b, a, err))
		return err->rc;
	return local_files_check(a, b, err) ?: local_files_check(b, a, err);
}

int package_has_address(const struct package *package, const char *ip)
{
	for (unsigned i = 0; i < package->resources_count; i++) {
		const char *address = resource_address(&package->resources[i]);

		if (address && package_addresses_same(address, ip))
			return 1;
	}
	return 0;
}

static const char *address_owner(const struct cluster_conf *conf, const char *ip)
{
	for (unsigned id = 1; id <= CLUSTER_NODES_MAX; id++) {
		const struct cluster_node *node = &conf->nodes[id];

		for (unsigned i = 0; i < conf->heartbeats_count; i++)
			if (node->heartbeats[i].ip &&
			    package_addresses_same(ip, node->heartbeats[i].ip))
				return node->name;
		for (unsigned i = 0; i < node->stationary_count; i++)
			if (package_addresses_same(ip, node->stationary[i].ip))
				return node->name;
	}
	return NULL;
}

/* A daemon that loses its files could not even undo the mount. */
static int own_folders_check(const struct package *package, struct err *err)
{
	static const char *const folders[] = { PACKAGE_FORBIDDEN_FOLDERS };

	for (unsigned i = 0; i < package->resources_count; i++) {
		const char *point = package_mount_point(&package->resources[i]);

		for (size_t f = 0; point && f < sizeof folders / sizeof *folders; f++)
			if (paths_overlap(folders[f], point))
				return err_set(
					err, RC_CONFIG, "mount it elsewhere",
					"package %s: a mount on %s would hide files of Holdfast",
					package->name, point);
	}
	return 0;
}

/* The shell of an agent drops such a blank. So the agent would take something else than is compared here. */
static const char *padded_name(const struct resource *resource)
{
	const struct resource_use use = resource_use(resource);
	const char *const names[] = { use.source, use.group, use.volume,
				      package_mount_point(resource) };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		const char *name = names[i];

		if (name && *name &&
		    (strchr(" \t", *name) || strchr(" \t", name[strlen(name) - 1])))
			return name;
	}
	return NULL;
}

/* What would lead past the rules across packages. It is no fault of the text, so the log may hold such a one, and an apply mends it. */
static int storage_check(const struct package *package, struct err *err)
{
	for (unsigned i = 0; i < package->resources_count; i++) {
		const struct resource *it = &package->resources[i];

		if (padded_name(it))
			return err_set(err, RC_CONFIG, "remove that blank",
				       "package %s: \"%s\" begins or ends with a blank",
				       package->name, padded_name(it));
		if (options_move(package_mount_options(it)))
			return err_set(err, RC_CONFIG, "use bind",
				       "package %s: no stop could undo the option move",
				       package->name);
		if (!package_mount_is_comparable(it))
			return err_set(err, RC_CONFIG, "begin it with /, and write it without ..",
				       "package %s: the mount point of %s, or the source of its "
				       "bind mount, is no plain path",
				       package->name, it->name);
	}
	return 0;
}

static int cluster_check(const struct package *package, const struct cluster_conf *conf,
			 struct err *err)
{
	for (unsigned i = 0; i < package->nodes_count; i++) {
		const char *name = package->nodes[i].name;

		if (strcmp(name, "*") != 0 && !cluster_conf_node(conf, name))
			return err_set(err, RC_CONFIG, "correct its node_name",
				       "package %s: the cluster has no node %s", package->name,
				       name);
	}
	for (unsigned i = 0; i < package->resources_count; i++) {
		const char *address = resource_address(&package->resources[i]);
		const char *owner = address ? address_owner(conf, address) : NULL;

		if (owner)
			return err_set(err, RC_CONFIG, "give the package an address of its own",
				       "package %s: %s is an address of node %s", package->name,
				       address, owner);
	}
	for (unsigned i = 0; i < conf->guards_count; i++)
		if (package->type != PACKAGE_FAILOVER &&
		    strcmp(conf->guards[i].lock, package->name) == 0)
			return err_set(
				err, RC_CONFIG, "give the disk to a failover package",
				"package %s runs on many nodes, but a GUARDED_DISK has one writer",
				package->name);
	return 0;
}

/* all->count: there is none. */
static size_t index_of(const struct all *all, const char *name)
{
	size_t k = 0;

	while (k < all->count && strcmp(all->packages[k]->name, name) != 0)
		k++;
	return k;
}

static int dependencies_check(struct all *all, size_t index, struct err *err)
{
	const struct package *package = all->packages[index];

	for (unsigned i = 0; i < package->dependencies_count; i++) {
		const struct package_dependency *d = &package->dependencies[i];
		const char *fault = NULL;
		const size_t k = index_of(all, d->package);

		if (k == all->count)
			fault = "which would not exist";
		else if (k == index)
			fault = "which is itself";
		else if (d->condition == NEEDS_PROMOTED &&
			 all->packages[k]->type != PACKAGE_PROMOTABLE)
			fault = "which is not promotable";
		else if (d->condition == NEEDS_DOWN && d->location != ON_SAME_NODE &&
			 d->location != ON_ALL_NODES)
			fault = "but \"down\" needs same_node or all_nodes";
		else if (d->condition != NEEDS_DOWN && d->location == ON_ALL_NODES)
			fault = "but all_nodes is only for \"down\"";
		if (fault)
			return err_set(err, RC_CONFIG,
				       "change the dependency, or apply both packages together",
				       "package %s depends on %s, %s", package->name, d->package,
				       fault);
		if (d->condition != NEEDS_DOWN)
			all->needs[index][all->needs_count[index]++] = (uint16_t)k;
	}
	return 0;
}

/* Strike out each need of a package that needs nothing any more. What is left leads into a circle. */
static int circles_check(struct all *all, struct err *err)
{
	size_t left = 0;

	for (int is_changed = 1; is_changed;) {
		is_changed = 0;
		for (size_t i = 0; i < all->count; i++)
			while (all->needs_count[i] &&
			       !all->needs_count[all->needs[i][all->needs_count[i] - 1]]) {
				all->needs_count[i]--;
				is_changed = 1;
			}
	}
	while (left < all->count && !all->needs_count[left])
		left++;
	if (left == all->count)
		return 0;
	for (size_t i = 0; i < all->count; i++)
		left = all->needs[left][all->needs_count[left] - 1];
	return err_set(err, RC_CONFIG, "remove a dependency",
		       "package %s depends on itself, in a circle through %s",
		       all->packages[left]->name,
		       all->packages[all->needs[left][all->needs_count[left] - 1]]->name);
}

/* That agent cannot stop if its interface has a second primary address. Each of ours is one, and may come to any interface. */
static int source_agent_check(const struct all *all, struct err *err)
{
	const char *agent = NULL, *type = NULL, *address = NULL;

	for (size_t i = 0; i < all->count; i++)
		for (unsigned r = 0; r < all->packages[i]->resources_count; r++) {
			const struct resource *it = &all->packages[i]->resources[r];

			if (known_agent(it)->needs_single_address) {
				agent = all->packages[i]->name;
				type = known_agent(it)->name;
			}
			if (it->kind == RESOURCE_ADDRESS && !strchr(it->name, ':'))
				address = all->packages[i]->name;
		}
	if (!agent || !address)
		return 0;
	return err_set(err, RC_CONFIG, "use ip_route instead, or IPaddr2 for all addresses of IPv4",
		       "package %s: %s could not stop beside the ip_address of %s", agent, type,
		       address);
}

int packages_check(const struct package *const *packages, size_t count,
		   const struct cluster_conf *conf, struct err *err)
{
	struct all all = { 0 };

	for (size_t i = 0; i < count; i++) {
		if (packages[i] && all.count == PACKAGES_MAX)
			return err_set(err, RC_CONFIG, "remove one", "more than %d packages",
				       PACKAGES_MAX);
		if (packages[i])
			all.packages[all.count++] = packages[i];
	}
	for (size_t i = 0; i < all.count; i++) {
		if (cluster_check(all.packages[i], conf, err) || dependencies_check(&all, i, err) ||
		    local_files_check(all.packages[i], all.packages[i], err) ||
		    own_folders_check(all.packages[i], err) || storage_check(all.packages[i], err))
			return RC_CONFIG;
		for (size_t k = 0; k < i; k++)
			if (packages_pair_check(all.packages[i], all.packages[k], err))
				return RC_CONFIG;
	}
	return circles_check(&all, err) ?: source_agent_check(&all, err);
}

static void needs_add(struct all *all, const struct package *package)
{
	const size_t index = index_of(all, package->name);

	for (unsigned i = 0; index < all->count && i < package->dependencies_count; i++) {
		const size_t k = index_of(all, package->dependencies[i].package);

		if (k < all->count && package->dependencies[i].condition != NEEDS_DOWN)
			all->needs[index][all->needs_count[index]++] = (uint16_t)k;
	}
}

int packages_mixture_check(const struct package *const before[PACKAGES_MAX],
			   const struct package *const after[PACKAGES_MAX], struct err *err)
{
	struct all all = { 0 };

	for (size_t p = 0; p < PACKAGES_MAX; p++)
		if (after[p])
			all.packages[all.count++] = after[p];
	for (size_t p = 0; p < PACKAGES_MAX; p++) {
		if (after[p])
			needs_add(&all, after[p]);
		if (before[p] && before[p] != after[p])
			needs_add(&all, before[p]);
	}
	if (circles_check(&all, err) == 0)
		return 0;
	snprintf(err->next, sizeof err->next,
		 "apply in two steps: first remove the old dependency");
	return err->rc;
}

enum exclusion package_excludes(const struct package *package, const char *name)
{
	enum exclusion most = EXCLUDES_NOT;

	for (unsigned d = 0; most != EXCLUDES_EVERYWHERE && d < package->dependencies_count; d++) {
		const struct package_dependency *it = &package->dependencies[d];

		if (it->condition == NEEDS_DOWN && strcmp(it->package, name) == 0)
			most = it->location == ON_SAME_NODE ? EXCLUDES_BESIDE : EXCLUDES_EVERYWHERE;
	}
	return most;
}

int package_runs_with(const struct package *package, const char *name)
{
	for (unsigned d = 0; d < package->dependencies_count; d++)
		if (package->dependencies[d].condition != NEEDS_DOWN &&
		    package->dependencies[d].location == ON_SAME_NODE &&
		    strcmp(package->dependencies[d].package, name) == 0)
			return 1;
	return strcmp(package->name, name) == 0;
}

int package_has_base(const struct package *package)
{
	for (unsigned d = 0; d < package->dependencies_count; d++)
		if (package_runs_with(package, package->dependencies[d].package))
			return 1;
	return 0;
}

int package_may_run_on(const struct package *package, const char *node)
{
	int may = 0;

	for (unsigned i = 0; i < package->nodes_count; i++) {
		if (strcmp(package->nodes[i].name, node) == 0)
			return package->nodes[i].score > -PACKAGE_INFINITY;
		if (strcmp(package->nodes[i].name, "*") == 0)
			may = package->nodes[i].score > -PACKAGE_INFINITY;
	}
	return may;
}

unsigned package_guards(const struct package *package, const struct cluster_conf *conf)
{
	unsigned count = 0;

	for (unsigned g = 0; g < conf->guards_count; g++)
		count += strcmp(conf->guards[g].lock, package->name) == 0;
	return count;
}

int package_has_lock(const struct package *package, const struct cluster_conf *conf)
{
	if (package_guards(package, conf))
		return 1;
	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource_use use = resource_use(&package->resources[r]);

		if (use.source || use.group || package->resources[r].kind == RESOURCE_FILE_SYSTEM)
			return conf->disks_count && package->type == PACKAGE_FAILOVER;
	}
	return 0;
}

uint32_t package_lock_sum(const struct package *package, const struct cluster_conf *conf)
{
	uint32_t sum = 0;

	for (unsigned g = 0; g < conf->guards_count; g++)
		if (strcmp(conf->guards[g].lock, package->name) == 0)
			sum += crc32c(conf->guards[g].url, strlen(conf->guards[g].url));
	return package_has_lock(package, conf) ? sum ?: 1 : 0;
}

int package_is_probed(const struct package *package)
{
	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource_use use = resource_use(&package->resources[r]);

		if (use.device || use.group || use.address || use.unit || use.is_server)
			return package->type == PACKAGE_FAILOVER;
	}
	return 0;
}

int package_has_agent_beyond_disks(const struct package *package)
{
	for (unsigned r = 0; r < package->resources_count; r++)
		if (package->resources[r].kind == RESOURCE_AGENT &&
		    resource_reach(&package->resources[r]) == REACH_BEYOND_DISKS)
			return 1;
	return 0;
}

const struct resource *package_control_script(const struct package *package)
{
	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource *it = &package->resources[r];

		if (it->kind == RESOURCE_SCRIPT && (it->script.is_legacy || it->script.is_customer))
			return it;
	}
	return NULL;
}
