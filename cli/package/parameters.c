/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * parameters.c - the parameters of OCF agents, against their metadata; see parameters.h.
 *
 * The metadata is that of the OCF Resource Agent API 1.1.
 */
#include "cli/package/parameters.h"

#include <fnmatch.h>
#include <libxml/parser.h>
#include <stdlib.h>

#include "base/nearest.h"
#include "cli/common/members.h"
#include "cli/package/files.h"
#include "failover/known_agents_wire.h"
#include "host/child.h"
#include "host/clock.h"
#include "host/trust.h"

enum { METADATA_MS = 20000, METADATA_BYTES = 1 << 20, DECLARED_MAX = 512 };

/* Those of the keeper and of ocf-shellfuncs, which no agent declares. */
static const char undeclared[] = "@(OCF_CHECK_LEVEL|CRM_meta_*|trace_ra|trace_file|trace_dir)";

/* ---- the metadata ---- */

static bool is_element(const xmlNode *node, const char *name)
{
	return node && xmlStrEqual(node->name, BAD_CAST name);
}

/* A new string; "" if the attribute is missing. */
static json_t *attribute_of(const xmlNode *node, const char *name)
{
	xmlChar *value = xmlGetProp(node, BAD_CAST name);
	json_t *text = json_string(value ? (const char *)value : "");

	xmlFree(value);
	return text;
}

/* `pattern` is for fnmatch(3). */
static bool attribute_matches(const xmlNode *node, const char *name, const char *pattern)
{
	json_t *value = attribute_of(node, name);
	const bool matches = fnmatch(pattern, json_string_value(value), FNM_EXTMATCH) == 0;

	json_decref(value);
	return matches;
}

#define FOR_EACH_CHILD(child, parent)                                                              \
	for (xmlNode *child = xmlFirstElementChild(parent); child;                                 \
	     child = xmlNextElementSibling(child))

/* A new object with `name`, `needed` and `successors`. */
static json_t *parameter_read(xmlNode *parameter)
{
	json_t *successors = json_array();
	bool is_needed = attribute_matches(parameter, "required", "@(1|true)") &&
			 !attribute_matches(parameter, "deprecated", "@(1|true)");

	FOR_EACH_CHILD (child, parameter) {
		/* Many agents call a parameter required, and work well with its default. */
		if (is_element(child, "deprecated") ||
		    (is_element(child, "content") && attribute_matches(child, "default", "?*")))
			is_needed = false;
		FOR_EACH_CHILD (inner, child)
			if (is_element(inner, "replaced-with"))
				json_array_append_new(successors, attribute_of(inner, "name"));
	}
	return json_pack("{s:o, s:b, s:o}", "name", attribute_of(parameter, "name"), "needed",
			 is_needed, "successors", successors);
}

/* A new object with the array `parameters`; nullptr if the text is not an agent's metadata. */
static json_t *metadata_read(const char *text)
{
	xmlDoc *document = xmlReadDoc(BAD_CAST text, nullptr, nullptr,
				      XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	xmlNode *root = xmlDocGetRootElement(document);
	json_t *all = is_element(root, "resource-agent") ? json_array() : nullptr;

	FOR_EACH_CHILD (section, root)
		FOR_EACH_CHILD (node, section)
			if (is_element(node, "parameter"))
				json_array_append_new(all, parameter_read(node));
	xmlFreeDoc(document);
	return all ? json_pack("{s:o}", "parameters", all) : nullptr;
}

static void metadata_take(void *metadata, const struct child_result *result)
{
	if (result->exit_status == 0)
		*(json_t **)metadata = metadata_read(result->out);
}

/* A new object, as metadata_read() gives it; NULL with *err. The agent gets no parameter. */
static json_t *metadata_ask(const char *path, const char *root, struct err *err)
{
	/* A child gets no OCF_ROOT from our environment. */
	const char *const args[] = { "-c", "export OCF_ROOT=\"$1\"; exec \"$0\" meta-data", path,
				     root, NULL };
	const struct child_spec spec = { .path = "/bin/sh",
					 .args = args,
					 .output_max = METADATA_BYTES,
					 .deadline = mono_add_ms(clock_now(), METADATA_MS) };
	struct child_host host;
	json_t *metadata = NULL;
	uv_loop_t loop;

	if (trust_check(path, TRUST_PROGRAM, err))
		return NULL;
	if (uv_loop_init(&loop)) {
		err_set(err, RC_INTERNAL, NULL, "no event loop");
		return NULL;
	}
	if (child_host_init(&host, &loop, err) == 0) {
		if (child_start(&host, &spec, metadata_take, &metadata, err))
			err_set(err, RC_PROTOCOL, NULL, "it gives no metadata");
		uv_run(&loop, UV_RUN_DEFAULT);
		child_host_end(&host);
	}
	uv_loop_close(&loop);
	return metadata;
}

/* Each type is asked once. The object lives until the process ends; NULL: there is none. */
static const json_t *metadata_of(struct admin *admin, const char *type)
{
	static json_t *known;
	const char *root = getenv("OCF_ROOT") ?: "/usr/lib/ocf", *provider = strchr(type, ':') + 1,
		   *name = strrchr(type, ':') + 1;
	struct err err = { 0 };
	char path[PATH_MAX];

	known = known ?: json_object();
	if (!json_object_get(known, type)) {
		json_t *metadata;

		if (*name == '/')
			snprintf(path, sizeof path, "%s", name);
		else
			snprintf(path, sizeof path, "%s/resource.d/%.*s/%s", root,
				 (int)(name - 1 - provider), provider, name);
		metadata = metadata_ask(path, root, &err);
		if (!metadata)
			admin_say(admin, "note", "note: the parameters of %s are not checked: %s",
				  type, err.text);
		json_object_set_new(known, type, metadata ?: json_null());
	}
	return json_is_object(json_object_get(known, type)) ? json_object_get(known, type) : NULL;
}

/* ---- the check ---- */

static void unknown_tell(struct admin *admin, const struct package *package,
			 const struct resource *agent, const json_t *metadata, const char *name)
{
	const json_t *parameters = json_object_get(metadata, "parameters");
	const char *names[DECLARED_MAX];
	size_t count = 0;
	long near;

	for (; count < json_array_size(parameters) && count < DECLARED_MAX; count++)
		names[count] = member_text(json_array_get(parameters, count), "name");
	near = count ? nearest_find(name, names, count) : -1;
	admin_say(admin, "warning", "warning: package %s: %s has no parameter %s%s%s%s",
		  package->name, agent->agent.type, name, near < 0 ? "" : "; did you mean ",
		  near < 0 ? "" : names[near], near < 0 ? "" : "?");
	if (!files.paths_count && name != agent->settings[0].name)
		admin_say(admin, "note",
			  "note: if that is part of the value before it, write a backslash before "
			  "the comma: "
			  "--agent 'TYPE,options=one\\,two'");
}

/* By its own name, or by one that it has replaced. */
static int is_given(const struct resource *agent, const json_t *metadata, const char *name)
{
	for (unsigned i = 0; i < agent->settings_count; i++)
		if (strcmp(agent->settings[i].name, name) == 0 ||
		    member_has(member_named(metadata, "parameters", agent->settings[i].name),
			       "successors", name))
			return 1;
	return 0;
}

static int agent_check(struct admin *admin, const struct package *package,
		       const struct resource *agent)
{
	const json_t *metadata = metadata_of(admin, agent->agent.type), *it;
	json_t *missing = json_object();
	char names[200];
	size_t i;

	for (i = 0; metadata && i < agent->settings_count; i++)
		if (!member_named(metadata, "parameters", agent->settings[i].name) &&
		    fnmatch(undeclared, agent->settings[i].name, FNM_EXTMATCH) != 0)
			unknown_tell(admin, package, agent, metadata, agent->settings[i].name);
	if (agent_value(agent, AGENT_INEFFECTIVE))
		admin_say(admin, "warning", "warning: package %s: %s has no effect; %s",
			  package->name, known_agent(agent)->parameters[AGENT_INEFFECTIVE],
			  known_agent(agent)->ineffective_advice);
	json_array_foreach (json_object_get(metadata, "parameters"), i, it) {
		if (member_is_true(it, "needed") &&
		    !is_given(agent, metadata, member_text(it, "name")))
			member_add(missing, "names", member_text(it, "name"));
	}
	member_list(missing, "names", names, sizeof names);
	json_decref(missing);
	if (!names[0])
		return 0;
	return ADMIN_FAIL(admin, RC_CONFIG,
			  "give each as agent_parameter NAME VALUE, or as --agent TYPE,NAME=VALUE",
			  "package %s: agent %s (%s) lacks required parameters: %s", package->name,
			  agent->name, agent->agent.type, names);
}

int parameters_check(struct admin *admin, const struct package *package)
{
	for (unsigned i = 0; i < package->resources_count; i++) {
		const struct resource *it = &package->resources[i];

		if (it->kind == RESOURCE_AGENT && strncmp(it->agent.type, "ocf:", 4) == 0 &&
		    agent_check(admin, package, it))
			return admin->err.rc;
	}
	return 0;
}
