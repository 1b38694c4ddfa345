/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packages.c - asks packaged how things stand; see packages.h.
 */
#include "cli/package/packages.h"

#include "base/forecast.h"
#include "base/format.h"
#include "base/text.h"
#include "cli/cluster/admin_wait.h"
#include "cli/common/completion.h"
#include "cluster/client/clusterd_client_io.h"

enum { ANSWER_MS = 20000, PAGES_MAX = 1000 };

json_t *packages_pages(const char *op, json_t *fields, const char *list, struct err *err)
{
	json_t *all = NULL, *next = NULL;
	unsigned pages = 0;
	int rc;

	fields = fields ?: json_object();
	do {
		json_t *page = NULL;

		rc = admin_query(op, json_copy(fields), ANSWER_MS, &page, err);
		next = json_object_get(page, "next");
		json_object_set(fields, "from", next);
		if (all)
			json_array_extend(json_object_get(all, list), json_object_get(page, list));
		else
			all = json_incref(page);
		json_decref(page);
		if (++pages == PAGES_MAX)
			rc = err_set(err, RC_PROTOCOL, NULL, "%s: the answer has no end", op);
	} while (rc == 0 && next && !json_is_null(next));
	json_decref(fields);
	if (rc == 0)
		return all;
	json_decref(all);
	return NULL;
}

int packages_may_exist(const json_t *status)
{
	return member_is_true(status, "packages") ||
	       (!member_is_true(status, "quorate") && member_number(status, "epoch"));
}

json_t *packages_survey(const json_t *status, const char *name, struct err *err)
{
	json_t *own = packages_pages("packages", json_pack("{s:s*}", "name", name), "packages",
				     err),
	       *node;
	size_t i;

	if (member_is_true(own, "quorate") || !packages_may_exist(status) ||
	    (!own && (err->rc == RC_PRIVILEGE ||
		      (err->rc == RC_CONFIG && member_is_true(status, "quorate")))))
		return own;
	json_array_foreach (json_object_get(status, "nodes"), i, node) {
		const char *asked = member_text(node, "name");
		struct err ignored;
		json_t *other;

		if (clusterd_is_silent(status, asked) ||
		    (member_is_true(status, "quorate") && !member_has(status, "members", asked)))
			continue;
		other = packages_pages("packages",
				       json_pack("{s:s*, s:s}", "name", name, "on", asked),
				       "packages", &ignored);
		if (member_is_true(other, "quorate")) {
			json_object_set_new(other, "asked", json_string(asked));
			json_decref(own);
			return other;
		}
		json_decref(other);
	}
	return own;
}

json_t *packages_named(struct admin *admin, const char *const *names, size_t count)
{
	json_t *survey = packages_survey(admin->status, count == 1 ? names[0] : NULL, &admin->err),
	       *chosen;

	if (!member_is_true(admin->status, "quorate") &&
	    member_is_true(admin->status, "packages") && !member_is_true(survey, "quorate") &&
	    !member_count(survey, "packages") && (survey || admin->err.rc == RC_CONFIG)) {
		ADMIN_FAIL(admin, RC_STATE, "see holdfast status", "no node with quorum answers");
		json_decref(survey);
		return NULL;
	}
	if (!survey || !count)
		return survey;
	chosen = json_array();
	for (size_t i = 0; i < count; i++) {
		if (json_array_append(chosen,
				      (json_t *)member_named(survey, "packages", names[i])) == 0)
			continue;
		ADMIN_FAIL(admin, RC_CONFIG, "see holdfast package list", "there is no package %s",
			   names[i]);
		if (i && member_named(admin->status, "nodes", names[i]))
			snprintf(admin->err.next, sizeof admin->err.next,
				 "that is a node: see --help for how to name one");
		json_decref(chosen);
		json_decref(survey);
		return NULL;
	}
	json_object_set_new(survey, "packages", chosen);
	return survey;
}

json_t *packages_plan(const json_t *survey, const char *verb, json_t *nodes, struct err *err)
{
	return packages_pages(
		"package-plan",
		json_pack("{s:o, s:O*}", verb, nodes, "on", json_object_get(survey, "asked")),
		"steps", err);
}

json_t *packages_on(const struct admin *admin, const json_t *survey, nodes_t nodes)
{
	json_t *names = json_array(), *it;
	size_t i;

	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		int is_there = 0;

		FOR_EACH_NODE (n, nodes)
			is_there |= member_has(it, "on", admin->names[n]);
		if (is_there)
			json_array_append(names, json_object_get(it, "name"));
	}
	return names;
}

json_t *packages_left_on(const char *node, struct err *err)
{
	json_t *answer = packages_pages("packages", json_pack("{s:s}", "on", node), "packages",
					err);

	if (!answer || json_object_get(answer, "here"))
		return answer;
	json_decref(answer);
	err_set(err, RC_BUSY, "try again", "its packaged still has quorum");
	return NULL;
}

static void copy_clear(json_t *package, const char *node)
{
	json_t *on = json_object_get(package, "on");

	for (size_t i = json_array_size(on); i--;)
		if (strcmp(json_string_value(json_array_get(on, i)) ?: "", node) == 0)
			json_array_remove(on, i);
	json_object_set_new((json_t *)member_named(package, "nodes", node), "state",
			    json_string("halted"));
	if (!json_array_size(on))
		json_object_update_new(
			package, json_pack("{s:s, s:s}", "status", "down", "state", "halted"));
}

void packages_update(const json_t *status, json_t *survey)
{
	const json_t *peer;
	size_t n;

	if (member_is_true(survey, "quorate") || !member_is(status, "state", "halted"))
		return;
	json_array_foreach (json_object_get(status, "nodes"), n, peer) {
		const char *node = member_text(peer, "name");
		json_t *left = NULL, *it;
		struct err ignored;
		size_t i;

		json_array_foreach (json_object_get(survey, "packages"), i, it) {
			if (member_is(status, "name", node) || !member_has(it, "on", node) ||
			    package_has_copy(it, node, "detached"))
				continue;
			left = left ?: packages_left_on(node, &ignored);
			if (!left)
				break;
			if (!member_has(left, "here", member_text(it, "name")))
				copy_clear(it, node);
		}
		json_decref(left);
	}
}

void packages_doubt(const json_t *status, json_t *survey)
{
	enum { STATUS_MS = 2000 };
	json_t *answers, *it;
	size_t i;

	if (member_is_true(survey, "quorate"))
		return;
	answers = clusterd_ask_all(status, "status", STATUS_MS);
	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		if (json_object_size(answers) < member_count(status, "nodes") &&
		    member_is(it, "state", "halted"))
			json_object_set_new(it, "status", json_string("unknown"));
	}
	json_decref(answers);
}

json_t *package_here(const char *package, const char *node, struct err *err)
{
	return packages_pages("package-here", json_pack("{s:s, s:s}", "name", package, "on", node),
			      "resources", err);
}

json_t *package_script(const json_t *status, const char *package, const char *node)
{
	struct err err = { 0 };
	json_t *answer, *flaw;

	if (clusterd_is_silent(status, node))
		return NULL;
	answer = packages_pages("package-script",
				json_pack("{s:s, s:s}", "name", package, "on", node), "", &err);
	if (err.rc == RC_STATE)
		return json_pack("{s:s, s:s}", "found", err.text, "cure",
				 "see whether the script can be read there");
	flaw = member_text(answer, "found")[0]
		       ? json_pack("{s:s, s:s, s:s}", "found", member_text(answer, "found"), "cure",
				   member_text(answer, "cure"), "effect",
				   member_text(answer, "effect"))
		       : NULL;
	json_decref(answer);
	return flaw;
}

int script_fails_start(const json_t *script)
{
	return member_is(script, "effect", "no start") || member_is(script, "effect", "broken");
}

void packages_scripts_add(const json_t *status, json_t *survey)
{
	json_t *package, *copy;
	size_t i, k;

	json_array_foreach (json_object_get(survey, "packages"), i, package) {
		json_array_foreach (json_object_get(package, "nodes"), k, copy) {
			if (member_is_true(package, "legacy") && member_is_true(copy, "up"))
				json_object_set_new(copy, "script",
						    package_script(status,
								   member_text(package, "name"),
								   member_text(copy, "name")));
		}
	}
}

json_t *package_config(struct admin *admin, const char *name)
{
	json_t *answer = NULL, *text;
	int rc = admin_ask(admin, 0, "package-config", json_pack("{s:s}", "name", name), &answer);
	int is_public = rc == RC_PRIVILEGE;

	if (is_public)
		rc = admin_ask(admin, 0, "package-public-config", json_pack("{s:s}", "name", name),
			       &answer);
	text = rc ? NULL
		  : json_sprintf("%s%s", member_text(answer, "text"),
				 is_public ? "# Only root gets parameters and arguments. Do not "
					     "apply this copy.\n"
					   : "");
	json_decref(answer);
	return text;
}

int package_has_copy(const json_t *package, const char *node, const char *state)
{
	json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if ((!node || member_is(copy, "name", node)) && member_is(copy, "state", state))
			return 1;
	}
	return 0;
}

const char *package_flagged_node(const json_t *package, const char *flag)
{
	json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if (member_is_true(copy, flag))
			return member_text(copy, "name");
	}
	return NULL;
}

const char *package_where(const json_t *package, char text[ADMIN_NAMES_BYTES])
{
	json_t *rest, *node;
	size_t i, used;

	json_array_foreach (json_object_get(package, "on"), i, node) {
		if (!member_is(package, "state", "promoted") || member_count(package, "on") == 1 ||
		    !package_has_copy(package, json_string_value(node), "promoted"))
			continue;
		used = (size_t)snprintf(text, ADMIN_NAMES_BYTES, "%.64s, unpromoted on ",
					json_string_value(node));
		rest = json_deep_copy(package);
		json_array_remove(json_object_get(rest, "on"), i);
		member_list(rest, "on", text + used, ADMIN_NAMES_BYTES - used);
		json_decref(rest);
		return text;
	}
	return member_list(package, "on", text, ADMIN_NAMES_BYTES);
}

const char *package_failure_words(const json_t *copy)
{
	static const char *const words[][2] = {
		{ "service", "a resource failed while it ran" },
		{ "start", "its start failed" },
		{ "start here", "its start failed" },
		{ "start timeout", "its start took too long" },
		{ "halt", "its stop failed" },
		{ "halt timeout", "its stop took too long" },
		{ "network", "a network was down" },
		{ "resource", "a generic resource was not up" },
		{ "disk", "a disk was out of reach" },
		{ "address", "its address could not be added" },
		{ "lock", "it could not acquire its lock" },
	};

	for (size_t i = 0; i < sizeof words / sizeof *words; i++)
		if (member_is(copy, "failure", words[i][0]))
			return words[i][1];
	return member_text(copy, "failure");
}

void package_reason(const json_t *package, int of_failures, char *text, size_t size)
{
	json_auto_t *sayers = json_object(); /* the nodes, by what they say */
	json_t *copy, *nodes;
	const char *words;
	size_t i;

	text[0] = '\0';
	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		struct err ignored;
		json_t *here;

		if (!member_is_true(copy, "up") || member_is(copy, "state", "running") ||
		    (member_is(copy, "state", "halted") &&
		     !(of_failures && member_text(copy, "failure")[0])))
			continue;
		here = package_here(member_text(package, "name"), member_text(copy, "name"),
				    &ignored);
		if (member_text(here, "text")[0])
			member_add(sayers, member_text(here, "text"), member_text(copy, "name"));
		json_decref(here);
	}
	json_object_foreach (sayers, words, nodes) {
		char names[ADMIN_NAMES_BYTES];

		text_join(text, size, "; ", "on %s: %s",
			  member_list(sayers, words, names, sizeof names), words);
	}
	if (!text[0])
		snprintf(text, size, "%s", member_text(package, "why"));
	if (strlen(text) == size - 1) {
		const size_t kept = text_clean(text, size - strlen("..."), text, size - 1);

		snprintf(text + kept, size - kept, "...");
	}
}

int packages_conf_fetch(struct admin *admin, struct cluster_conf *conf)
{
	json_t *answer = NULL;
	const int rc = admin_ask(admin, 0, "public-config", NULL, &answer)
			       ?: cluster_conf_read(conf, "the configuration in force",
						    member_text(answer, "text"),
						    strlen(member_text(answer, "text")),
						    &admin->err);

	json_decref(answer);
	return rc;
}

/* From the last heartbeat of a node until its watchdog has proven its end, at most; 0: it never does. */
static int64_t watchdog_most_ms(struct admin *admin, const struct cluster_conf *conf, unsigned n)
{
	const nodes_t members = admin_listed(admin, "members");
	json_t *own = nodes_have(members, n) ? admin_status(admin, n) : NULL;
	const json_int_t ms = member_number(json_object_get(own, "watchdog"), "timeout_ms");
	const struct forecast_failure failure = {
		.members = (uint16_t)(members | node_bit(n)),
		.side = (uint16_t)(members & ~node_bit(n)),
		.coordinator = cluster_conf_node(conf, member_text(admin->status, "coordinator")),
		.watchdog_ms = ms <= conf->watchdog_ms ? (uint32_t)ms : 0,
	};
	struct forecast forecast;

	json_decref(own);
	forecast_make(&forecast, conf, &failure);
	return forecast.reset_ms && member_number(admin_node(admin, n), "reset_ms") > 0
		       ? forecast.proofs[FORECAST_WATCHDOG].total.most_ms
		       : 0;
}

enum means { MEANS_UNKNOWN, MEANS_DEVICE, MEANS_WATCHDOG, MEANS_OPERATOR };

/* What proves that a lost node has ended (S5). `ms` gets the bound of its watchdog. */
static enum means means_find(struct admin *admin, const char *node, int64_t *ms)
{
	static struct cluster_conf conf;
	const int is_known = (admin->status || admin_look(admin) == 0) &&
			     packages_conf_fetch(admin, &conf) == 0;
	const unsigned n = is_known ? cluster_conf_node(&conf, node) : 0;

	*ms = n && !conf.nodes[n].has_power ? watchdog_most_ms(admin, &conf, n) : 0;
	if (!n)
		return MEANS_UNKNOWN;
	return conf.nodes[n].has_power ? MEANS_DEVICE : *ms ? MEANS_WATCHDOG : MEANS_OPERATOR;
}

/* It has rebooted and joined, and is not fenced for its former boot. */
static const char *back_wait(const struct admin *admin, const char *node, char *text, size_t size)
{
	if (!member_has(admin->status, "members", node) || !member_has(admin->status, "lost", node))
		return NULL;
	snprintf(text, size, "%s is back, and waits for proof that its previous boot has ended",
		 node);
	return text;
}

static const char *proof_wait(struct admin *admin, const char *node, char *text, size_t size)
{
	int64_t ms;
	const enum means means = means_find(admin, node, &ms);

	if (means == MEANS_DEVICE && back_wait(admin, node, text, size))
		return text;
	if (means == MEANS_WATCHDOG)
		snprintf(text, size,
			 "waits for the watchdog of %s: at most %.1f s from its last heartbeat",
			 node, (double)ms / 1e3);
	else if (means == MEANS_OPERATOR)
		snprintf(text, size,
			 "waits for an operator; once %s is off: holdfast cluster confirm %s", node,
			 node);
	else
		snprintf(text, size, "waits until %s is %s", node,
			 means == MEANS_DEVICE ? "fenced" : "proven to be off");
	return text;
}

const char *package_proof_wait(struct admin *admin, const json_t *package, char *text, size_t size)
{
	const json_t *copy;
	size_t i;

	if (member_text(package, "awaits")[0])
		return proof_wait(admin, member_text(package, "awaits"), text, size);
	if (member_count(package, "on") || !member_is_true(package, "auto_run") ||
	    (!admin->status && admin_look(admin)))
		return NULL;
	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if (back_wait(admin, member_text(copy, "name"), text, size))
			return text;
	}
	return NULL;
}

/* The planner says "fence" for any proof. */
static void fence_tell(struct admin *admin, json_t *step)
{
	const char *node = member_text(step, "node"), *why = member_text(step, "why");
	int64_t ms;
	const enum means means = means_find(admin, node, &ms);

	if (means == MEANS_UNKNOWN) {
		output_line(&admin->out, STYLE_PLAIN,
			    "Would wait for the proof that %s is off: %s.", node, why);
	} else if (means == MEANS_DEVICE) {
		output_line(&admin->out, STYLE_PLAIN, "Would fence %s: %s.", node, why);
		object_put_text(&admin->out, step, "means", "device");
	} else if (means == MEANS_WATCHDOG) {
		output_line(&admin->out, STYLE_PLAIN, "Would wait for the watchdog of %s: %s.",
			    node, why);
		output_line(&admin->out, STYLE_FAINT,
			    "  (%s has no fence device; at most %.1f s from its last heartbeat)",
			    node, (double)ms / 1e3);
		object_put_text(&admin->out, step, "means", "watchdog");
		object_put_integer(&admin->out, step, "most_ms", ms);
	} else {
		output_line(&admin->out, STYLE_WARN,
			    "Would wait for an operator, without limit: %s.", why);
		output_line(&admin->out, STYLE_FAINT,
			    "  (no fence device or watchdog can prove that it is off; once it is "
			    "off: holdfast "
			    "cluster confirm %s)",
			    node);
		object_put_text(&admin->out, step, "means", "operator");
	}
}

static void step_tell(struct admin *admin, json_t *step)
{
	const char *name = member_text(step, "package"), *node = member_text(step, "node");
	json_t *script = member_is_true(step, "legacy") && member_is(step, "action", "start")
				 ? package_script(admin->status, name, node)
				 : NULL;

	if (script_fails_start(script))
		output_line(&admin->out, STYLE_WARN, "Would fail to start %s on %s.", name, node);
	else
		output_line(&admin->out, STYLE_PLAIN, "Would %s %s on %s: %s.",
			    member_text(step, "action"), name, node, member_text(step, "why"));
	if (!script)
		return;
	output_line(&admin->out, STYLE_WARN, "  (%s; %s)", member_text(script, "found"),
		    member_text(script, "cure"));
	json_object_set_new(step, "script", script);
}

json_t *packages_heres(const json_t *status)
{
	enum { HERE_MS = 2000 };

	return clusterd_ask_all(status, "packages-here", HERE_MS);
}

const char *package_unlinked(const json_t *heres, const char *package, const char *node)
{
	return member_text(json_object_get(json_object_get(heres, node), "unlinked"), package);
}

void steps_links_warn(struct admin *admin, const json_t *answer)
{
	json_t *heres = NULL, *it;
	size_t i;

	json_array_foreach (json_object_get(answer, "steps"), i, it) {
		const char *name = member_text(it, "package"), *node = member_text(it, "node"), *ip;

		if (!member_is(it, "action", "start"))
			continue;
		heres = heres ?: packages_heres(admin->status);
		ip = package_unlinked(heres, name, node);
		if (ip[0])
			admin_say(admin, "warning",
				  "warning: %s cannot start on %s: the network of %s has no link "
				  "there",
				  name, node, ip);
	}
	json_decref(heres);
}

void steps_tell(struct admin *admin, const json_t *answer)
{
	json_t *it;
	size_t i;

	json_array_foreach (json_object_get(answer, "steps"), i, it) {
		if (member_is(it, "action", "fence"))
			fence_tell(admin, it);
		else
			step_tell(admin, it);
		if (member_text(it, "waits")[0])
			output_line(&admin->out, STYLE_FAINT, "  (%s)", member_text(it, "waits"));
		if (json_object_get(it, "then_waits"))
			fence_tell(admin, json_object_get(it, "then_waits"));
		object_put_text(&admin->out, it, "kind", "step");
		output_object(&admin->out, json_incref(it));
	}
	json_array_foreach (json_object_get(answer, "stranded"), i, it) {
		const char *name = json_string_value(it) ?: "";
		const char *why = member_text(json_object_get(answer, "reasons"), name);

		output_line(&admin->out, STYLE_WARN, "Package %s would run nowhere%s%s.", name,
			    why[0] ? ": " : "", why);
		output_object(&admin->out, json_pack("{s:s, s:O, s:s}", "kind", "stranded",
						     "package", it, "why", why));
	}
	steps_links_warn(admin, answer);
	if (!member_count(answer, "steps") && !member_count(answer, "stranded"))
		admin_say(admin, "preview", "No package would start or stop.");
}

void packages_foretell(struct admin *admin, const char *verb, nodes_t nodes)
{
	struct err err = { 0 };
	json_t *survey = packages_survey(admin->status, NULL, &err), *plan = NULL;

	if (member_count(survey, "packages"))
		plan = packages_plan(survey, verb, admin_array(admin, nodes), &err);
	if (plan)
		steps_tell(admin, plan);
	else if (err.rc && member_is_true(admin->status, "packages"))
		admin_say(admin, "warning", "What the packages would do is not known: %s.",
			  err.text);
	json_decref(plan);
	json_decref(survey);
}

void packages_complete(const struct cli *cli)
{
	struct err err;
	json_t *survey = packages_survey(NULL, NULL, &err), *it;
	size_t i;

	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		completion_offer(cli, member_text(it, "name"), member_text(it, "state"));
	}
	json_decref(survey);
}
