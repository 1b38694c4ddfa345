/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * parameters.c - the parameters of OCF agents, against their metadata; see parameters.h.
 *
 * The metadata is that of the OCF Resource Agent API 1.1. Only its tags are read.
 */
#include "cli/package/parameters.h"

#include <fnmatch.h>
#include <stdlib.h>

#include "base/nearest.h"
#include "cli/common/members.h"
#include "cli/package/files.h"
#include "failover/package_names_wire.h"
#include "host/child.h"
#include "host/clock.h"
#include "host/trust.h"

enum { METADATA_MS = 20000, METADATA_BYTES = 1 << 20, DECLARED_MAX = 512 };

/* Those of the keeper and of ocf-shellfuncs, which no agent declares. */
static const char undeclared[] = "@(OCF_CHECK_LEVEL|CRM_meta_*|trace_ra|trace_file|trace_dir)";

/* ---- the metadata ---- */

#define BLANKS " \t\r\n"

static int tag_is(const char *tag, const char *name)
{
	return strncmp(tag, name, strlen(name)) == 0 && strspn(tag + strlen(name), BLANKS "/>");
}

/* The tag after `at`, from behind its "<"; NULL: there is none. */
static const char *tag_next(const char *at)
{
	while (at && (at = strchr(at, '<'))) {
		at++;
		if (strncmp(at, "!--", 3) == 0)
			at = strstr(at, "-->");
		else if (strncmp(at, "![CDATA[", 8) == 0)
			at = strstr(at, "]]>");
		else
			return at;
	}
	return NULL;
}

/* All attributes of a tag, as a new object. */
static json_t *attributes_read(const char *tag)
{
	json_t *all = json_object();

	for (const char *at = tag + strcspn(tag, BLANKS "/>");;) {
		const char *name = at + strspn(at, BLANKS), *end;
		const size_t length = strcspn(name, BLANKS "=/>");

		at = name + length + strspn(name + length, BLANKS "=");
		end = *at == '"' || *at == '\'' ? strchr(at + 1, *at) : NULL;
		if (!end)
			return all;
		json_object_setn_new(all, name, length,
				     json_stringn(at + 1, (size_t)(end - at - 1)));
		at = end + 1;
	}
}

static int is_set(const json_t *attributes, const char *name)
{
	return member_is(attributes, name, "1") || member_is(attributes, name, "true");
}

/* A new object with `parameters`: `name`, `needed`, `successors`. NULL: it is not the whole metadata. */
static json_t *metadata_read(const char *text)
{
	json_t *all = json_array(), *parameter = NULL;
	int is_whole = 0;

	for (const char *tag = tag_next(text); tag; tag = tag_next(tag)) {
		json_t *it = attributes_read(tag);

		if (tag_is(tag, "parameter") && member_text(it, "name")[0]) {
			parameter = json_pack("{s:s, s:b}", "name", member_text(it, "name"),
					      "needed",
					      is_set(it, "required") && !is_set(it, "deprecated"));
			json_array_append_new(all, parameter);
		} else if (tag_is(tag, "deprecated") ||
			   (tag_is(tag, "content") && member_text(it, "default")[0])) {
			/* Many agents call a parameter required, and work well with its default. */
			json_object_set_new(parameter, "needed", json_false());
		} else if (tag_is(tag, "replaced-with") && parameter) {
			member_add(parameter, "successors", member_text(it, "name"));
		}
		is_whole |= tag_is(tag, "/resource-agent");
		json_decref(it);
	}
	if (is_whole)
		return json_pack("{s:o}", "parameters", all);
	json_decref(all);
	return NULL;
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
	if (package_agent_setting(agent, "ping", "dampen"))
		admin_say(admin, "warning",
			  "warning: package %s: dampen has no effect; raise attempts instead",
			  package->name);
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
