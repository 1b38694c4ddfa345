/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * value_io.c - what a node offers to packages: named values, and subnets that work; see packaged.h.
 *
 * A value is a JSON object in the log: `node` (0: the cluster), `name`, `value`, and `boot` unless it lasts for ever. A value
 * that another node has set has an empty `boot` until its own node fills that in. Both kinds have `after`, the version of the
 * table before their write, so that no two writes look the same.
 * What an agent sets in a stop without quorum is deferred: only this node knows it, until the log takes it. It replaces what
 * this node knew then, and yields to what another node has set unseen.
 */
#include <errno.h>
#include <math.h>
#include <unistd.h>

#include "base/text.h"
#include "failover/daemon/packaged.h"
#include "host/file.h"

enum { VALUES_BYTES_MAX = 48 * 1024, VALUE_BYTES_MAX = 600, BOOT_DIGITS = 8, DOUBT_RESTS = 4 };

static struct {
	json_t *up;	 /* by name */
	json_t *told_ns; /* by name: when the question was asked whose answer has last told of it */
	json_t *untold_ns;  /* by name: since when no answer has told of it */
	json_t *changed_ns; /* by name: when it last went down, or came back */
	json_t *unrest_ns; /* by name: the first change of those that have followed each other without a rest */
	json_t *asked; /* names; NULL: no question is open */
	mono_t asked_at, again_at;
	json_int_t since; /* as in packaged */
	mono_t joined_at; /* when that has last changed */
} subnets;

/* By name: [a value of this node or null for none, what it replaces in the log]. */
static json_t *deferred;
static json_t *shown;		     /* those that the mirror showed in the last turn */
static char deferred_path[PATH_MAX]; /* for the next packaged of this boot */

void values_begin(void)
{
	json_error_t error;

	snprintf(deferred_path, sizeof deferred_path, "%s.values", packaged.socket);
	deferred = json_load_file(deferred_path, 0, &error);
	if (json_is_object(deferred))
		return;
	if (access(deferred_path, F_OK) == 0 || errno != ENOENT)
		daemon_log(
			DAEMON_FAULT,
			"%s: cannot be read: %s; values that were set without quorum are lost, so "
			"check them with cmgetresource",
			deferred_path, deferred ? "it is no object" : error.text);
	json_decref(deferred);
	deferred = json_object();
}

/* NULL: there is none. */
static json_t *deferred_get(const char *name)
{
	return json_array_get(json_object_get(deferred, name), 0);
}

/* NULL: it is deferred no longer. A full folder must not fail a stop, nor leave older values for the next packaged. */
static void deferred_set(const char *name, const json_t *given, const json_t *replaced)
{
	char *text;

	if (given)
		json_object_set_new(
			deferred, name,
			json_pack("[o, o?]", json_deep_copy(given), json_deep_copy(replaced)));
	else
		json_object_del(deferred, name);
	text = allocated(json_dumps(deferred, JSON_COMPACT));
	if (file_replace(deferred_path, text, strlen(text))) {
		daemon_log(DAEMON_WARN,
			   "%s: %s; a restart would lose the values that the log lacks",
			   deferred_path, strerror(errno));
		unlink(deferred_path);
	}
	free(text);
}

/* ---- values ---- */

/* Its first digits, for values are many. */
static const char *own_boot(void)
{
	static char boot[BOOT_DIGITS + 1];

	return memcpy(boot, packaged.boot, BOOT_DIGITS);
}

static int is_stale(const json_t *value)
{
	return member_number(value, "node") == packaged.self && member_text(value, "boot")[0] &&
	       !member_is(value, "boot", own_boot());
}

/* Its slot; VALUES_MAX: none. */
static unsigned value_find(unsigned node, const char *name)
{
	unsigned v = 0;

	while (v < VALUES_MAX &&
	       !(packaged.values[v] && member_number(packaged.values[v], "node") == node &&
		 member_is(packaged.values[v], "name", name)))
		v++;
	return v;
}

/* What the mirror has of this node; NULL: nothing. */
static const json_t *own_value(const char *name)
{
	const unsigned v = value_find(packaged.self, name);

	return v < VALUES_MAX ? packaged.values[v] : NULL;
}

static const char *value_of(unsigned node, const char *name)
{
	const unsigned v = value_find(node, name);

	if (node == packaged.self && deferred_get(name))
		return json_string_value(deferred_get(name)) ?: "unknown";
	return v < VALUES_MAX && !is_stale(packaged.values[v])
		       ? member_text(packaged.values[v], "value")
		       : "unknown";
}

void values_tidy(struct bytes_out *out)
{
	for (unsigned v = 0; v < VALUES_MAX; v++) {
		json_t *value = packaged.values[v];

		if (member_number(value, "node") != packaged.self ||
		    !json_object_get(value, "boot") || member_is(value, "boot", own_boot()))
			continue;
		value = is_stale(value) ? NULL : json_copy(value);
		json_object_set_new(value, "boot", json_string(own_boot()));
		mirror_value_out(out, v, value);
		json_decref(value);
	}
}

/* The node of a request: 0 for the cluster, this one if it names none. Or RC_CONFIG. */
static int node_of(const json_t *request, struct err *err)
{
	int nodes;

	if (member_is(request, "node", "*"))
		return 0;
	nodes = look_nodes(request, "node", err);
	return nodes < 0 ? nodes : __builtin_ffs(nodes) ?: (int)packaged.self;
}

static json_t *row_make(const char *node, const char *name, const char *value)
{
	return json_pack("{s:s, s:s, s:s}", "node", node, "name", name, "value", value);
}

void values_run(struct rpc_call *call)
{
	const char *name = member_text(call->request, "name"),
		   *node = member_text(call->request, "node");
	json_t *answer = json_pack("{s:[]}", "values");
	const char *own = json_string_value(deferred_get(name));

	if (own && !member_number(call->request, "from") &&
	    (!node[0] || strcmp(node, node_name(packaged.self)) == 0))
		look_page_add(answer, "values", row_make(node_name(packaged.self), name, own), 0);
	for (size_t v = (size_t)member_number(call->request, "from"); v < VALUES_MAX; v++) {
		const json_t *it = packaged.values[v];
		const size_t n = (size_t)member_number(it, "node");
		const char *owner = n && n <= CLUSTER_NODES_MAX ? node_name((unsigned)n) : "*";

		if (!it || is_stale(it) || (name[0] && !member_is(it, "name", name)) ||
		    (node[0] && strcmp(node, owner) != 0))
			continue;
		if (n == packaged.self && deferred_get(name))
			continue;
		if (!look_page_add(
			    answer, "values",
			    row_make(owner, member_text(it, "name"), member_text(it, "value")), v))
			break;
	}
	rpc_call_ok(call, answer);
}

/* The slot for it, which is `v` if it has one. VALUES_MAX: it does not fit into one of so many equal shares of the room. */
static unsigned room_find(unsigned v, const json_t *value, unsigned shares)
{
	const size_t own = json_dumpb(value, NULL, 0, JSON_COMPACT);
	size_t bytes = own;

	for (unsigned other = 0; other < VALUES_MAX; other++)
		if (packaged.values[other] && other != v)
			bytes += json_dumpb(packaged.values[other], NULL, 0, JSON_COMPACT);
		else if (v == VALUES_MAX)
			v = other;
	if (v >= VALUES_MAX / shares || own > VALUE_BYTES_MAX || bytes > VALUES_BYTES_MAX / shares)
		return VALUES_MAX;
	return v;
}

static int value_put(struct change *change, unsigned v, const json_t *value, unsigned shares)
{
	v = room_find(v, value, shares);
	if (v == VALUES_MAX)
		return err_set(&change->err, RC_CONFIG, "shorten it, or remove others",
			       "value %.64s: the log has no room for it: at most %u values, of %d "
			       "bytes each and %u bytes in all",
			       member_text(value, "name"), VALUES_MAX / shares, VALUE_BYTES_MAX,
			       VALUES_BYTES_MAX / shares);
	if (!json_equal(value, packaged.values[v]))
		mirror_value_out(&change->out, v, value);
	return 0;
}

/* Agents set fractions and INFINITY too. */
static int criterion_holds(const struct package_criterion *criterion, const char *value)
{
	char *end;
	const long double number = strtold(value, &end);
	const int is_number = end != value && (isfinite(number) || (isinf(number) && !*end));
	const int difference = (number > criterion->limit) - (number < criterion->limit);
	const int holds[] = {
		[IS_EQUAL] = difference == 0, [IS_UNEQUAL] = difference != 0,
		[IS_LESS] = difference < 0,   [IS_AT_MOST] = difference <= 0,
		[IS_MORE] = difference > 0,   [IS_AT_LEAST] = difference >= 0,
	};

	if (strcmp(value, "unknown") == 0)
		return !criterion->is_before_start;
	return criterion->test == IS_UP ? strcmp(value, "up") == 0
					: is_number && holds[criterion->test];
}

/* A monitor that stops removes its value. That is no failure of what runs. */
static int value_bars(const struct package_criterion *criterion, const char *value, bool runs)
{
	return !criterion_holds(criterion, value) && !(runs && strcmp(value, "unknown") == 0);
}

/* Does a generic resource of this name, or with "" any, keep the package from that node? */
static bool value_lacks(const struct package *package, const char *name, unsigned node, bool runs)
{
	for (unsigned c = 0; c < package->criteria_count; c++) {
		const struct package_criterion *it = &package->criteria[c];

		if ((!*name || strcmp(it->name, name) == 0) &&
		    value_bars(it, value_of(node, it->name), runs))
			return true;
	}
	return false;
}

const char *value_newly_lacking(const struct package *old, const struct package *next,
				unsigned node)
{
	/* It leaves that node in any case. */
	if (value_lacks(old, "", node, true))
		return NULL;
	for (unsigned c = 0; c < next->criteria_count; c++) {
		const char *name = next->criteria[c].name;

		if (value_lacks(next, name, node, false) && !value_lacks(old, name, node, false))
			return name;
	}
	return NULL;
}

/* The node itself will say so. Saying it now lets a preview show what follows. */
static void failures_foresee(struct plan_world *world, unsigned node, const char *name,
			     const char *value)
{
	FOR_EACH_PACKAGE (p, world)
		for (unsigned c = 0; c < world->packages[p]->criteria_count; c++)
			if (strcmp(world->packages[p]->criteria[c].name, name) == 0 &&
			    value_bars(&world->packages[p]->criteria[c], value,
				       world->states[p].copies[node].state != COPY_HALTED))
				world->states[p].copies[node].lacks = FAILURE_VALUE;
}

/* Monitors set values all the time. One is worth an event if a package's criterion changes by it. */
static void deed_note(struct change *change, unsigned node, const char *name, const char *value)
{
	const char *was = value_of(node, name);
	int matters = strncmp(name, "promotion:", 10) == 0 && strcmp(was, value) != 0;

	FOR_EACH_PACKAGE (p, &change->world)
		for (unsigned c = 0; c < change->world.packages[p]->criteria_count; c++) {
			const struct package_criterion *it =
				&change->world.packages[p]->criteria[c];

			matters |= strcmp(it->name, name) == 0 &&
				   criterion_holds(it, was) != criterion_holds(it, value);
		}
	if (!matters)
		return;
	snprintf(change->deed, sizeof change->deed, "sets %.56s to %.40s on %s", name, value,
		 node_name(node));
	text_clean(change->deed, sizeof change->deed, change->deed, strlen(change->deed));
}

static int is_criterion(const struct plan_world *world, const char *name)
{
	FOR_EACH_PACKAGE (p, world)
		for (unsigned c = 0; c < world->packages[p]->criteria_count; c++)
			if (strcmp(world->packages[p]->criteria[c].name, name) == 0)
				return 1;
	return 0;
}

static int is_by_user(const json_t *request)
{
	const json_t *as = json_object_get(request, "as");

	return as && !member_is(as, "user", "root");
}

static int request_check(const char *name, const json_t *given, struct err *err)
{
	if (!name[0] || !(json_is_string(given) || json_is_null(given)))
		return err_set(err, RC_CONFIG, NULL,
			       "request: needs a \"name\", and a text or null as \"value\"");
	for (const char *at = name; *at; at++)
		if ((unsigned char)*at < ' ' || *at == '\177')
			return err_set(err, RC_CONFIG, NULL,
				       "request: the \"name\" has a control character");
	return 0;
}

int value_work_out(struct change *change)
{
	const char *name = member_text(change->request, "name");
	const json_t *given = json_object_get(change->request, "value");
	const int node = node_of(change->request, &change->err);
	const char *boot = (unsigned)node == packaged.self ? own_boot() : "";
	json_t *value = NULL;
	unsigned v;

	if (node < 0)
		return node;
	if (request_check(name, given, &change->err))
		return change->err.rc;
	/* Monitors repeat such a value all the time. */
	change->is_routine = (unsigned)node == packaged.self &&
			     !member_is_true(change->request, "forever");
	if (node && member_is_true(change->request, "preview"))
		failures_foresee(&change->world, (unsigned)node, name,
				 json_string_value(given) ?: "unknown");
	if (node)
		deed_note(change, (unsigned)node, name, json_string_value(given) ?: "unknown");
	if (!is_criterion(&change->world, name))
		json_object_set_new(change->answer, "unused", json_true());
	v = value_find((unsigned)node, name);
	if (json_is_string(given)) {
		value = json_pack(
			"{s:i, s:s, s:O, s:s*}", "node", node, "name", name, "value", given, "boot",
			!node || member_is_true(change->request, "forever") ? NULL : boot);
		if (node && !change->is_routine)
			json_object_set_new(value, "after", json_integer(packaged.version));
		/* What a user makes up must leave room for the scores and attributes of agents. */
		value_put(change, v, value,
			  v == VALUES_MAX && is_by_user(change->request) &&
					  member_is_true(change->answer, "unused")
				  ? 2
				  : 1);
	} else if (v < VALUES_MAX) {
		mirror_value_out(&change->out, v, NULL);
	}
	/* An older one must not land after it. If this one is for ever, the deferred one yields to it in the log. */
	if ((unsigned)node == packaged.self && deferred_get(name) && !change->err.rc &&
	    !member_is_true(change->request, "preview"))
		deferred_set(name, given, own_value(name));
	json_decref(value);
	return change->err.rc;
}

/* ---- deferred values ---- */

static json_t *transient_make(const char *name, const json_t *given)
{
	return json_pack("{s:i, s:s, s:O, s:s}", "node", (int)packaged.self, "name", name, "value",
			 given, "boot", own_boot());
}

static int has_room(const char *name, const json_t *given)
{
	json_t *value = transient_make(name, given);
	const unsigned v = room_find(value_find(packaged.self, name), value, 1);

	json_decref(value);
	return json_is_null(given) || v < VALUES_MAX;
}

int value_defer(const json_t *request)
{
	const char *name = member_text(request, "name");
	json_t *given = json_object_get(request, "value");
	struct err ignored;

	if (!member_is(request, "op", "value-set") || !member_is_true(request, "may_defer") ||
	    member_is_true(request, "forever") || member_is_true(request, "preview") ||
	    is_by_user(request) || node_of(request, &ignored) != (int)packaged.self ||
	    request_check(name, given, &ignored) || json_object_size(deferred) >= VALUES_MAX ||
	    !has_room(name, given))
		return 0;
	deferred_set(name, given, own_value(name));
	packaged.has_changed = 1;
	return 1;
}

/* Returns whether the log still lacks it, or an error if it has no room. */
static int deferred_write(struct change *change, const char *name)
{
	const json_t *given = deferred_get(name);
	const unsigned v = value_find(packaged.self, name);
	json_t *value;
	int rc;

	if (json_is_null(given)) {
		if (v < VALUES_MAX)
			mirror_value_out(&change->out, v, NULL);
		return v < VALUES_MAX;
	}
	value = transient_make(name, given);
	rc = json_equal(value, own_value(name)) ? 0 : value_put(change, v, value, 1) ?: 1;
	json_decref(value);
	return rc;
}

/* Two new ones would get the same slot. */
int value_deferred_out(struct change *change)
{
	static int is_crowded; /* and that was told */
	const char *name;
	json_t *entry;
	void *next;

	/* What another node has set meanwhile was acknowledged by the log. It lacks our boot until this turn is written. */
	json_object_foreach_safe (deferred, next, name, entry) {
		const json_t *value = own_value(name);

		if (value && !member_text(value, "boot")[0] &&
		    !json_equal(value, json_array_get(entry, 1))) {
			daemon_log(
				DAEMON_INFO,
				"value %.64s: the log has got another one meanwhile, which stays",
				name);
			deferred_set(name, NULL, NULL);
		}
	}
	json_decref(shown);
	shown = allocated(json_object());
	json_object_foreach (deferred, name, entry) {
		const int rc = deferred_write(change, name);

		if (rc > 0)
			break;
		if (rc == 0)
			json_object_set(shown, name, entry);
		else if (!is_crowded++)
			daemon_log(DAEMON_WARN,
				   "%s; only this node knows it until others are removed",
				   change->err.text);
	}
	is_crowded = is_crowded && json_object_size(deferred);
	return json_object_size(shown) != 0;
}

/* S1: an older write may have been on its way when the mirror showed them. It cannot land after a later one. */
void value_deferred_committed(void)
{
	const char *name;
	json_t *entry;

	json_object_foreach (shown, name, entry)
		if (json_equal(entry, json_object_get(deferred, name)))
			deferred_set(name, NULL, NULL);
}

/* ---- subnets ---- */

/* When a switch fails or returns, the nodes notice that one after the other. Nothing may move in between. */
static int64_t rest_ms(void)
{
	return 2 * (int64_t)packaged.world.conf->polling_ms;
}

/* When its last change will have lasted; 0: there was none. */
static mono_t subnet_rest_end(const char *name)
{
	const mono_t changed = { member_number(subnets.changed_ns, name) };

	return changed.ns ? mono_add_ms(changed, rest_ms()) : changed;
}

/* Time alone does not show that a change has lasted: this machine or its clusterd may have stood still. A later answer does. */
static int subnet_is_changing(const char *name)
{
	return member_number(subnets.told_ns, name) < subnet_rest_end(name).ns;
}

static int subnet_flaps(const char *name)
{
	const mono_t changed = { member_number(subnets.changed_ns, name) },
		     began = { member_number(subnets.unrest_ns, name) };

	return subnet_is_changing(name) && mono_reached(changed, mono_add_ms(began, rest_ms()));
}

static void subnet_changed(const char *name)
{
	if (mono_reached(clock_now(), subnet_rest_end(name)))
		json_object_set_new(subnets.unrest_ns, name, json_integer(clock_now().ns));
	json_object_set_new(subnets.changed_ns, name, json_integer(clock_now().ns));
}

static int subnet_is_untold(const char *name)
{
	return json_object_get(subnets.untold_ns, name) != NULL;
}

/* A doubt holds up all moves to this node. So it ends, well after the polls that settle it; then a start lacks the subnet. */
static int subnet_is_in_doubt(const char *name)
{
	const mono_t since = { member_number(subnets.untold_ns, name) };

	return subnet_is_untold(name) && !turn_is_due(mono_add_ms(since, DOUBT_RESTS * rest_ms()));
}

/* Without an answer a subnet stays as it was. */
static void subnets_answered(void *, const json_t *answer, const struct err *err)
{
	const json_t *name;
	size_t i;

	json_array_foreach (subnets.asked, i, name) {
		json_t *was = json_object_get(subnets.up, json_string_value(name));
		json_t *told = err ? NULL : json_array_get(json_object_get(answer, "up"), i);
		const int is_told = json_is_boolean(told);
		json_t *is = is_told ? told : was;

		packaged.has_changed |= !json_equal(is, was) ||
					subnet_is_changing(json_string_value(name)) ||
					is_told == subnet_is_untold(json_string_value(name));
		if (is_told)
			json_object_set_new(subnets.told_ns, json_string_value(name),
					    json_integer(subnets.asked_at.ns));
		if (is_told)
			json_object_del(subnets.untold_ns, json_string_value(name));
		else if (!subnet_is_untold(json_string_value(name)))
			json_object_set_new(subnets.untold_ns, json_string_value(name),
					    json_integer(clock_now().ns));
		if (json_is_boolean(was) && !json_equal(is, was))
			subnet_changed(json_string_value(name));
		json_object_set(subnets.up, json_string_value(name), is ?: json_null());
	}
	json_decref(subnets.asked);
	subnets.asked = NULL;
}

/* `wanted`: by name, the `interface` of its struct package_link. */
static void subnets_ask(json_t *wanted)
{
	json_t *interfaces = json_object(), *value;
	const char *name;
	struct err err;

	subnets.asked_at = clock_now();
	subnets.again_at = mono_add_ms(subnets.asked_at, packaged.world.conf->polling_ms / 2);
	subnets.asked = json_array();
	json_object_foreach (wanted, name, value) {
		json_array_append_new(subnets.asked, json_string(name));
		if (json_is_string(value))
			json_object_set(interfaces, name, value);
	}
	if (rpc_link_ask(
		    &packaged.clusterd, "subnets",
		    json_pack("{s:O, s:o}", "subnets", subnets.asked, "interfaces", interfaces),
		    subnets_answered, NULL, &err))
		subnets_answered(NULL, NULL, &err);
}

int subnets_settle(void)
{
	json_t *wanted = json_object();
	int is_complete = 1;

	if (!subnets.up) {
		subnets.up = json_object();
		subnets.told_ns = json_object();
		subnets.untold_ns = json_object();
		subnets.changed_ns = json_object();
		subnets.unrest_ns = json_object();
	}
	if (subnets.since != packaged.since)
		subnets.joined_at = clock_now();
	subnets.since = packaged.since;
	FOR_EACH_PACKAGE (p, &packaged.world)
		for (unsigned s = 0; s < packaged.world.packages[p]->links_count; s++) {
			const struct package_link *link = &packaged.world.packages[p]->links[s];
			const char *name = link->subnet;

			json_object_set_new(wanted, name, json_pack("s?", link->interface));
			is_complete &= json_object_get(subnets.up, name) != NULL;
			if (mono_before(subnets.asked_at, subnet_rest_end(name)))
				subnets.again_at = mono_min(subnets.again_at,
							    subnet_rest_end(name));
		}
	if (json_object_size(wanted) && !subnets.asked &&
	    (!is_complete || is_due(subnets.again_at)))
		subnets_ask(wanted);
	json_decref(wanted);
	return is_complete;
}

/* ---- for one package ---- */

int subnets_are_in_doubt(unsigned p)
{
	const struct package *package = packaged.world.packages[p];

	for (unsigned s = 0; s < package->links_count; s++)
		if (subnet_is_in_doubt(package->links[s].subnet))
			return 1;
	/* This node may have joined because the switch is back, before the owner has noticed that. */
	FOR_EACH_NAMED_NODE (n) {
		const struct copy *copy = &packaged.world.states[p].copies[n];

		if (n != packaged.self && copy->state && copy->lacks == FAILURE_NETWORK)
			return !turn_is_due(mono_add_ms(subnets.joined_at, rest_ms()));
	}
	return 0;
}

static void promotion_fact(const struct package *package, struct turn_fact *fact)
{
	char name[PACKAGE_NAME_BYTES + 16], *end;
	const char *value;
	double score;

	snprintf(name, sizeof name, "promotion:%s", package->name);
	value = value_of(packaged.self, name);
	score = strtod(value, &end); /* it knows INFINITY */
	fact->can_promote = end != value && score >= 0;
	if (fact->can_promote)
		fact->promotion = score < PACKAGE_INFINITY ? (int32_t)score : PACKAGE_INFINITY;
}

/* Clients lose the service as soon as a subnet is down, long before the package may move. */
static void subnet_loss_tell(const struct package *package, enum copy_state state)
{
	struct local *local = machine_local(package->name);
	const char *lost = nullptr;

	for (unsigned s = 0; s < package->links_count; s++)
		if (json_is_false(json_object_get(subnets.up, package->links[s].subnet)))
			lost = package->links[s].subnet;
	if (state == COPY_HALTED) {
		local->is_offline_told = false;
	} else if (copy_is_steady(state) && local->is_offline_told != (lost != nullptr)) {
		local->is_offline_told = lost != nullptr;
		machine_fault_tell(local, "network", !lost,
				   lost ? "has lost a subnet" : "has its subnets again",
				   lost ? lost : "");
	}
}

/* Until the change of a subnet has lasted, a node keeps what it has and takes nothing new. One that flaps is down. */
int value_fact(const struct package *package, struct turn_fact *fact)
{
	const int is_promoted = fact->state == COPY_PROMOTING || fact->state == COPY_PROMOTED;
	int are_all_up = 1, is_any_changing = 0;

	subnet_loss_tell(package, fact->state);
	for (unsigned s = 0; s < package->links_count; s++) {
		const char *name = package->links[s].subnet;
		const bool is_monitored = s < package->subnets_count;
		const int flaps = subnet_flaps(name);
		const int is_down = flaps || json_is_false(json_object_get(subnets.up, name));
		const int is_changing = !flaps && subnet_is_changing(name);

		if (is_changing ? fact->state == COPY_HALTED : is_down) {
			/* The monitored subnets come first. */
			fact->lacks_only_link |= !is_monitored && !fact->lacks;
			fact->lacks = FAILURE_NETWORK;
		}
		if (fact->state == COPY_HALTED && subnet_is_in_doubt(name))
			fact->must_rest = 1;
		else if (fact->state == COPY_HALTED && subnet_is_untold(name))
			fact->lacks = FAILURE_NETWORK;
		are_all_up &= !is_monitored || (!flaps && member_is_true(subnets.up, name));
		is_any_changing |= is_changing;
	}
	if (value_lacks(package, "", packaged.self, fact->state != COPY_HALTED))
		fact->lacks = FAILURE_VALUE;
	if (package->type == PACKAGE_PROMOTABLE && (is_promoted || !is_any_changing))
		promotion_fact(package, fact);
	return are_all_up && !fact->lacks;
}

static json_t *item_make(const char *name, int is_known, int is_up)
{
	return json_pack("{s:s, s:s}", "name", name, "status",
			 !is_known ? "unknown"
			 : is_up   ? "up"
				   : "down");
}

void value_show(const struct package *package, json_t *answer)
{
	json_t *nets = json_array(), *values = json_array();

	for (unsigned s = 0; s < package->subnets_count; s++) {
		const json_t *up = json_object_get(subnets.up, package->subnets[s]);

		json_array_append_new(nets, item_make(package->subnets[s], json_is_boolean(up),
						      json_is_true(up)));
	}
	for (unsigned c = 0; c < package->criteria_count; c++) {
		const struct package_criterion *it = &package->criteria[c];
		const char *value = value_of(packaged.self, it->name);

		json_array_append_new(values, item_make(it->name, strcmp(value, "unknown") != 0,
							criterion_holds(it, value)));
	}
	json_object_set_new(answer, "subnets", nets);
	json_object_set_new(answer, "values", values);
}
