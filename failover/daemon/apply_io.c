/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * apply_io.c - files of packages go into the log, or out of it; see packaged.h.
 */
#include "base/crc32c.h"
#include "failover/client/copy_text_io.h"
#include "failover/client/device_name_io.h"
#include "failover/client/folder_io.h"
#include "failover/daemon/packaged.h"
#include "failover/mount_options_wire.h"
#include "failover/package_names_wire.h"

enum { TEXTS_BYTES_MAX = 256 * 1024 }; /* their share of the log */

/* Those of the last request. Its world points to them. */
static struct package *brought[PACKAGES_MAX];

static int is_anywhere(const struct package_state *state)
{
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		if (state->copies[n].state)
			return 1;
	return 0;
}

static int slot_choose(struct change *change, const struct package *package)
{
	char next[sizeof change->err.next];

	snprintf(next, sizeof next, "give --replace; or: " PACKAGE_EDIT_HINT, package->name);
	FOR_EACH_PACKAGE (p, &change->world) {
		const struct package *old = change->world.packages[p];

		if (strcmp(old->name, package->name) != 0)
			continue;
		if (brought[p])
			return err_set(&change->err, RC_CONFIG, "give one text for each",
				       "package %s: comes twice", old->name);
		if (member_is_true(change->request, "only_new") && !change->is_repeated)
			return err_set(&change->err, RC_CONFIG, next, "package %s: exists already",
				       old->name);
		if (old->type != package->type && is_anywhere(&change->world.states[p]))
			return err_set(&change->err, RC_STATE, "stop it first",
				       "package %s: cannot change its type while it runs",
				       old->name);
		return (int)p;
	}
	for (unsigned p = 0; p < PACKAGES_MAX; p++)
		if (!packaged.texts[p] && !brought[p]) {
			change->world.states[p] = (struct package_state){
				.is_enabled = !!package->auto_run
			};
			return (int)p;
		}
	return err_set(&change->err, RC_CONFIG, "remove one", "the cluster has %d packages",
		       PACKAGES_MAX);
}

static int text_take(struct change *change, const json_t *text, size_t index)
{
	struct package *package = allocated(malloc(sizeof *package));
	char origin[32];
	int p;

	snprintf(origin, sizeof origin, "texts[%zu]", index);
	p = package_read(package, origin, json_string_value(text) ?: "", json_string_length(text),
			 &change->err)
		    ?: package_instances_check(package, &change->err)
		    ?: slot_choose(change, package);
	if (p < 0) {
		free(package);
		return p;
	}
	change->world.packages[p] = brought[p] = package;
	return 0;
}

/* S5: the proof that an agent or a script waits for depends on what it is. */
static int stands_for(const struct resource *next, const struct resource *old)
{
	if (next->kind != old->kind || !package_resources_take_the_same(next, old))
		return 0;
	if (old->kind == RESOURCE_AGENT)
		return strcmp(next->agent.type, old->agent.type) == 0 &&
		       (resource_reach(next) == resource_reach(old) ||
			resource_reach(next) == REACH_BEYOND_DISKS);
	if (old->kind == RESOURCE_SCRIPT && old->script.is_legacy && !next->script.is_legacy)
		return 0;
	return strcmp(next->name, old->name) == 0;
}

/* A copy runs as its file said when it started. Proofs, and the rule that no two packages share a resource, go by the
 * file in the log. So that file must go on naming all that the copy may use. */
static const struct resource *first_unnamed(const struct package *old, const struct package *next)
{
	uint8_t is_spent[PACKAGE_RESOURCES_MAX] = { 0 };

	for (unsigned r = 0; r < old->resources_count; r++) {
		const struct resource *it = &old->resources[r];
		unsigned s = 0;

		while (s < next->resources_count &&
		       (is_spent[s] || !stands_for(&next->resources[s], it)))
			s++;
		if (s == next->resources_count)
			return it;
		/* What most agents use is unknown. So each needs a successor of its own. */
		is_spent[s] = it->kind == RESOURCE_AGENT;
	}
	return NULL;
}

/* Generic resources count at once. */
static int values_check(struct change *change, const struct package *old, unsigned p)
{
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++) {
		const char *name = value_newly_lacking(old, brought[p], n);

		if (change->world.states[p].copies[n].state && name)
			return err_set(
				&change->err, RC_STATE,
				"set it there with cmsetresource, or stop the package first",
				"package %s: runs on %s, where generic resource %s is not up",
				old->name, node_name(n), name);
	}
	return 0;
}

/* S11: the file must go on naming what may be left, too. */
static int leftovers_check(struct change *change, const struct package *old, unsigned p)
{
	const int left = mirror_leftovers(&change->world.states[p]);
	const struct resource *it = left ? first_unnamed(old, brought[p]) : NULL;
	const char *node = left ? node_name((unsigned)__builtin_ffs(left)) : "";
	char next[sizeof change->err.next];

	if (!it && (!left || old->type == brought[p]->type))
		return 0;
	snprintf(next, sizeof next, "clear it away, then: cmmodpkg -e -n %s %s", node, old->name);
	return err_set(&change->err, RC_STATE, next,
		       "package %s: may have left something on %s, so it cannot give up %s",
		       old->name, node, it ? it->name : "its type");
}

/* S5: a revoked copy was judged by the old file. */
static int revoked_check(struct change *change, const struct package *old, unsigned p)
{
	const int is_changed = (old->waits_for_all && !brought[p]->waits_for_all) ||
			       (package_has_agent_beyond_disks(brought[p]) &&
				!package_runs_same(old, brought[p]));

	FOR_EACH_NAMED_NODE (n)
		if (is_changed && change->world.states[p].copies[n].is_revoked)
			return err_set(&change->err, RC_STATE,
				       "reboot that node first; see holdfast status",
				       "package %s: may still run on %s, so its resources and "
				       "proofs cannot change",
				       old->name, node_name(n));
	return 0;
}

static int running_check(struct change *change, unsigned p)
{
	const struct package *old = packaged.world.packages[p];
	const struct resource *it;

	if (old && (leftovers_check(change, old, p) || revoked_check(change, old, p)))
		return change->err.rc;
	if (!old || !is_anywhere(&change->world.states[p]))
		return 0;
	if (old->waits_for_all && !brought[p]->waits_for_all)
		return err_set(&change->err, RC_STATE, "stop it first",
			       "package %s: runs, and still needs takeover_proof all", old->name);
	it = first_unnamed(old, brought[p]);
	return it ? err_set(&change->err, RC_STATE, "stop it first",
			    "package %s: runs, and still uses %s%s", old->name, it->name,
			    it->kind == RESOURCE_AGENT
				    ? ", with the device, address or pid file that it had"
			    : options_bind(package_mount_options(it)) ? ", bound as it was"
								      : "")
		  : values_check(change, old, p);
}

/* The log takes a request file by file, and may end after any of them. So each must fit the old files of the others too. */
static int handover_check(struct change *change, unsigned p)
{
	FOR_EACH_PACKAGE (q, &packaged.world) {
		const struct package *old = packaged.world.packages[q];

		if (q == p || !brought[q] ||
		    packages_pair_check(brought[p], old, &change->err) == 0)
			continue;
		snprintf(change->err.next, sizeof change->err.next,
			 "apply in two steps: first the file in which %s gives it up", old->name);
		return change->err.rc;
	}
	return 0;
}

/* What a copy has that the file in the log lacks; NULL: nothing. S5: a failover copy would pass for an unpromoted one. */
static const char *misfit_of(const struct package *started, const struct package *logged)
{
	const struct resource *it = first_unnamed(started, logged);

	if (started->type != logged->type)
		return "another package_type";
	if (it)
		return it->name;
	return started->waits_for_all && !logged->waits_for_all ? "takeover_proof" : NULL;
}

static const char *text_misfit(const char *text, const struct package *logged)
{
	static struct package started;
	static struct cluster_conf then;
	struct err ignored;
	uint32_t sum;
	char *copy;

	if (package_read(&started, "", text, strlen(text), &ignored))
		return "a file that this version cannot read";
	then = *packaged.world.conf;
	copy = allocated(strdup(text));
	copy_text_guards_take(copy, logged->name, &then);
	sum = package_lock_sum(&started, &then);
	free(copy);
	if (sum != package_lock_sum(&started, packaged.world.conf))
		return "other guarded disks";
	return misfit_of(&started, logged);
}

const char *apply_misfit(const struct package *logged)
{
	char *text = keeper_text(logged->name);
	const char *misfit = text ? text_misfit(text, logged) : "a file that cannot be read";

	free(text);
	return misfit;
}

/* It changes when a package gets or loses the name of a device on some node, and with the guarded disks. */
static uint32_t devices_sum(const struct plan_world *world)
{
	uint32_t sum = 0;

	for (unsigned g = 0; g < world->conf->guards_count; g++) {
		const struct cluster_guard *it = &world->conf->guards[g];

		sum += (crc32c(it->url, strlen(it->url)) | 1) * crc32c(it->lock, strlen(it->lock));
	}
	FOR_EACH_PACKAGE (p, world) {
		const struct package *package = world->packages[p];
		unsigned place[2] = { p, 0 };

		FOR_EACH_NAMED_NODE (n)
			place[1] |= (unsigned)!!package_may_run_on(package, node_name(n)) << n;
		for (unsigned r = 0; r < package->resources_count; r++) {
			const char *name = device_name_of(package, r, world->conf);

			sum += name ? (crc32c(name, strlen(name)) | 1) * crc32c(place, sizeof place)
				    : 0;
		}
	}
	return sum;
}

/* S12: the client has asked the nodes for other names of its devices. That holds only for the files of that time. */
static int devices_check(struct change *change)
{
	const json_t *seen = json_object_get(change->request, "devices_sum");
	const int is_preview = member_is_true(change->request, "preview");

	if (seen && !change->is_repeated &&
	    json_integer_value(seen) != devices_sum(&packaged.world))
		return err_set(&change->err, RC_STATE, "try again",
			       "the devices of the packages have changed since the check");
	json_object_set_new(
		change->answer, "devices_sum",
		json_integer(devices_sum(is_preview ? &packaged.world : &change->world)));
	return 0;
}

/* A node that could not give a lock to each package that may run there; NULL: none. */
static json_t *crowded_find(const struct plan_world *world)
{
	FOR_EACH_NAMED_NODE (n) {
		unsigned count = 0;

		FOR_EACH_PACKAGE (p, world)
			count += package_has_lock(world->packages[p], world->conf) &&
				 package_may_run_on(world->packages[p], node_name(n));
		if (count > CLUSTER_HOLDERS_MAX)
			return json_string(node_name(n));
	}
	return NULL;
}

/* Does only the new file of `q` keep `p` away? */
static int brings_exclusion(unsigned q, unsigned p)
{
	const struct package *old = packaged.world.packages[q];
	const enum exclusion next = package_excludes(brought[q], brought[p]->name);

	return next && next > package_excludes(brought[p], brought[q]->name) &&
	       (!old || next > package_excludes(old, brought[p]->name));
}

static int awaits_exclusion(unsigned p, const uint8_t is_due[PACKAGES_MAX])
{
	for (unsigned q = 0; q < PACKAGES_MAX; q++)
		if (is_due[q] && brings_exclusion(q, p))
			return 1;
	return 0;
}

/* The planner may act after any file of a request. So an exclusion goes into the log before the file that it keeps away. */
static int texts_out(struct change *change, uint8_t is_due[PACKAGES_MAX])
{
	char text[PACKAGE_TEXT_MAX];
	const char *waiting;
	int has_advanced;

	do {
		waiting = NULL;
		has_advanced = 0;
		for (unsigned p = 0; p < PACKAGES_MAX; p++) {
			if (!is_due[p])
				continue;
			if (awaits_exclusion(p, is_due)) {
				waiting = brought[p]->name;
				continue;
			}
			is_due[p] = 0;
			has_advanced = 1;
			package_write(brought[p], 1, text);
			if (!change->is_partial)
				change->is_partial = !mirror_text_out(&change->out, p, text,
								      &change->world.states[p]);
		}
	} while (waiting && has_advanced);
	if (!waiting)
		return 0;
	return err_set(&change->err, RC_CONFIG, "state each in both files, or apply in two steps",
		       "package %s: is kept away by new exclusions that form a circle", waiting);
}

int apply_work_out(struct change *change)
{
	char text[PACKAGE_TEXT_MAX];
	uint8_t is_due[PACKAGES_MAX] = { 0 };
	size_t i, bytes = 0, count = 0;
	const json_t *given;

	for (unsigned p = 0; p < PACKAGES_MAX; p++) {
		free(brought[p]);
		brought[p] = NULL;
	}
	/* S5: a text may have its name, or one of its resources. */
	if (log_has_unreadable())
		return err_set(&change->err, RC_STATE,
			       "run the version of Holdfast that has applied it",
			       "%s cannot read a package in the log", node_name(packaged.self));
	json_array_foreach (json_object_get(change->request, "texts"), i, given) {
		if (text_take(change, given, i))
			return change->err.rc;
	}
	if (packages_check(change->world.packages, PACKAGES_MAX, change->world.conf,
			   &change->err) ||
	    packages_mixture_check(packaged.world.packages, change->world.packages, &change->err) ||
	    devices_check(change))
		return change->err.rc;
	json_object_update_new(change->answer, json_pack("{s:[], s:[], s:o*}", "added", "changed",
							 "crowded", crowded_find(&change->world)));
	FOR_EACH_PACKAGE (p, &change->world) {
		bytes += brought[p] ? package_write(brought[p], 1, text)
				    : strlen(packaged.texts[p]);
		if (!brought[p] || strcmp(text, packaged.texts[p] ?: "") == 0)
			continue;
		if (running_check(change, p) || handover_check(change, p))
			return change->err.rc;
		json_array_append_new(
			json_object_get(change->answer, packaged.texts[p] ? "changed" : "added"),
			json_string(brought[p]->name));
		is_due[p] = 1;
		snprintf(change->deed, sizeof change->deed, "applies package %s%s",
			 brought[p]->name, count++ ? " and more" : "");
	}
	if (bytes > TEXTS_BYTES_MAX)
		return err_set(
			&change->err, RC_CONFIG, "move long commands into scripts",
			"all packages together would have %zu bytes, and the log has room for %d",
			bytes, TEXTS_BYTES_MAX);
	return texts_out(change, is_due);
}

int delete_work_out(struct change *change)
{
	const char *name = change->world.packages[change->p]->name;
	size_t used;

	if (is_anywhere(&change->world.states[change->p]))
		return err_set(&change->err, RC_STATE, "stop it first", "package %s: is not halted",
			       name);
	if (leftovers_forget(change, UINT16_MAX, 1))
		return change->err.rc;
	used = strlen(change->deed);
	change->world.packages[change->p] = NULL;
	FOR_EACH_PACKAGE (p, &change->world) {
		const struct package *other = change->world.packages[p];

		for (unsigned d = 0; d < other->dependencies_count; d++)
			if (strcmp(other->dependencies[d].package, name) == 0)
				return err_set(
					&change->err, RC_STATE, "change or remove that first",
					"package %s: %s has a dependency on it", name, other->name);
	}
	mirror_text_out(&change->out, change->p, "", &change->world.states[change->p]);
	snprintf(change->deed + used, sizeof change->deed - used, "%sremoves package %s",
		 used ? ", and " : "", name);
	return 0;
}
