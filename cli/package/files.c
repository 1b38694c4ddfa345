/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * files.c - the files of packages on their way into the cluster; see files.h.
 */
#include "cli/package/files.h"

#include <ctype.h>
#include <elf.h>
#include <regex.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/format.h"
#include "cli/cluster/admin_wait.h"
#include "cli/package/batches.h"
#include "cli/package/claims.h"
#include "cli/package/differences.h"
#include "cli/package/parameters.h"
#include "cli/package/probe.h"
#include "cli/package/takeover.h"
#include "failover/control_script_wire.h"
#include "host/clock.h"
#include "host/file.h"
#include "host/program.h"
#include "host/text_file.h"
#include "host/trust.h"

enum {
	FILE_BYTES = TEXT_FILE_BYTES_MAX + 1,
	RETURN_MS = 30000,
	LOOK_EVERY_MS = 100,
};

struct files files;

const struct option_row files_options[] = {
	{ "package", 'P', "FILE", "the file of a package", .list = files.paths,
	  .count = &files.paths_count, .most = PACKAGES_MAX },
	{ "package-list", 'p', "FILE", "names such files, one on each line",
	  .text = &files.list_path },
	{ 0 },
};

/* ---- reading ---- */

/* What it says will run as root. It is judged before it is opened: that alone would arm a watchdog.
 * free() it. NULL with admin->err. */
static char *trusted_load(struct admin *admin, const char *path, enum line_syntax syntax)
{
	char *text;

	if (trust_check(path, TRUST_FILE, &admin->err)) {
		/* It may be the admin's home. */
		if (strstr(admin->err.next, "chown"))
			snprintf(admin->err.next, sizeof admin->err.next,
				 "copy the file to a folder of root, such as /root");
		return NULL;
	}
	text = malloc(FILE_BYTES);
	if (!text)
		abort();
	if (text_file_load(path, TRUST_FILE, syntax, text, FILE_BYTES, &admin->err) == 0)
		return text;
	free(text);
	return NULL;
}

/* A stock file of Serviceguard has many such names, so they share a line. */
static void ignored_tell(struct admin *admin, const struct cluster_ignored *ignored, unsigned count,
			 const char *path)
{
	char names[1024] = "";

	for (unsigned i = 0; i < count; i++)
		if (cm_given.is_verbose || count == 1)
			admin_say(admin, "note", "%s:%u: note: %s has no effect: %s", path,
				  ignored[i].line, ignored[i].name, ignored[i].why);
		else
			text_join(names, sizeof names, ", ", "%s", ignored[i].name);
	if (names[0])
		admin_say(admin, "note",
			  "%s: note: these have no effect: %s; cmcheckconf -v tells why", path,
			  names);
}

static bool is_compiled(const char *path)
{
	char magic[SELFMAG + 1];
	struct err ignored;

	return trust_check(path, TRUST_FILE, &ignored) == 0 &&
	       file_read(path, magic, sizeof magic) > 0 && strcmp(magic, ELFMAG) == 0;
}

static int script_merge(struct admin *admin, struct package *package, const char *path)
{
	char *script = trusted_load(admin, path, LINES_SHELL), text[PACKAGE_TEXT_MAX], origin[256];
	int rc = script ? control_script_merge(package, path, script, text, &admin->err)
			: RC_CONFIG;
	struct cluster_ignored ignored[CONTROL_SCRIPT_IGNORED_MAX];

	if (rc > 0 && !files.is_quiet)
		ignored_tell(admin, ignored, control_script_ignored(script, ignored), path);
	free(script);
	if (rc <= 0)
		return rc;
	if (!files.is_quiet)
		admin_say(admin, "note",
			  "%s: note: its arrays become resources of %s; apply the package again "
			  "when they change",
			  path, package->name);
	snprintf(origin, sizeof origin, "%s, as a package file", path);
	return package_read(package, origin, text, strlen(text), &admin->err);
}

/* Does the text behind the customer's part define this function, and the customer's part not? */
static int is_cut_off(const char *text, const char *end, const char *name)
{
	char definition[256];
	regmatch_t found;
	regex_t pattern;
	int is;

	snprintf(definition, sizeof definition, "^[ \t]*(function[ \t]+%s\\>|%s[ \t]*\\(\\))", name,
		 name);
	if (strcmp(name, "test_return") == 0 ||
	    regcomp(&pattern, definition, REG_EXTENDED | REG_NEWLINE))
		return 0;
	is = regexec(&pattern, text, 1, &found, 0) == 0 && text + found.rm_so > end;
	regfree(&pattern);
	return is;
}

/* The first word of a line of the customer's part, which ends at `end`. */
static void first_word_judge(struct admin *admin, const char *path, unsigned number,
			     const char *line, const char *text, const char *end)
{
	char word[64], after = '\0';

	if (sscanf(line, " %63[A-Za-z0-9_]%c", word, &after) < 1 || after == '=' || after == '[')
		return;
	if (is_cut_off(text, end, word))
		admin_say(admin, "warning",
			  "%s:%u: warning: %s is defined behind the customer's part, which alone "
			  "is read; move it up",
			  path, number, word);
	else if (strcmp(word, "whence") == 0)
		admin_say(admin, "warning",
			  "%s:%u: warning: bash runs this, and has no whence; write command -v",
			  path, number);
}

/* Only a warning: the script may never get there. One that is not on this machine is the nodes' to judge. */
static void missing_commands_tell(struct admin *admin, const char *path)
{
	static const char call[] = "^[^#]*\\$\\{?SG[SL]BIN\\}?\"?/([[:alnum:]_.-]+)";
	static char text[FILE_BYTES], lines[FILE_BYTES];
	char folder[PATH_MAX], command[2 * PATH_MAX], *rest = lines;
	struct err ignored;
	regmatch_t found[2];
	regex_t pattern;
	const char *end;

	if (trust_check(path, TRUST_FILE, &ignored) ||
	    text_file_load(path, TRUST_FILE, LINES_SHELL, text, sizeof text, &ignored) ||
	    program_find("holdfast", folder, &ignored) || regcomp(&pattern, call, REG_EXTENDED))
		return;
	*strrchr(folder, '/') = '\0';
	end = strstr(text, CONTROL_SCRIPT_END);
	snprintf(lines, sizeof lines, "%.*s", end ? (int)(end - text) : FILE_BYTES, text);
	for (unsigned number = 1; rest; number++) {
		char *line = strsep(&rest, "\n");

		if (end)
			first_word_judge(admin, path, number, line, text, end);
		if (regexec(&pattern, line, 2, found, 0) != 0 || line[found[1].rm_eo] == '$')
			continue;
		line[found[1].rm_eo] = '\0';
		snprintf(command, sizeof command, "%s/%s", folder, line + found[1].rm_so);
		if (access(command, F_OK))
			admin_say(admin, "warning", "%s:%u: warning: Holdfast has no command %s",
				  path, number, line + found[1].rm_so);
	}
	regfree(&pattern);
}

static void scripts_advise(struct admin *admin, const struct package *package)
{
	for (unsigned i = 0; i < package->resources_count; i++) {
		const struct resource *it = &package->resources[i];

		if (it->kind == RESOURCE_SCRIPT || it->kind == RESOURCE_PRE_SCRIPT)
			missing_commands_tell(admin, it->name);
		if (it->kind == RESOURCE_SCRIPT && it->script.halt)
			missing_commands_tell(admin, it->script.halt);
	}
}

int files_add(struct admin *admin, const char *path, const char *text)
{
	struct package *package = files.count < PACKAGES_MAX ? malloc(sizeof *package) : NULL;
	const char *script = NULL;
	json_t *written;

	if (!package)
		return ADMIN_FAIL(admin, RC_CONFIG, NULL,
				  "%s: no room for one more package: a cluster may have %d", path,
				  PACKAGES_MAX);
	files.packages[files.count++] = package;
	if (package_read(package, path, text, strlen(text), &admin->err))
		return RC_CONFIG;
	if (!files.is_quiet)
		ignored_tell(admin, package->ignored, package->ignored_count, path);
	for (size_t i = 0; i + 1 < files.count; i++)
		if (strcmp(files.packages[i]->name, package->name) == 0)
			return ADMIN_FAIL(admin, RC_CONFIG, "name one file for each",
					  "%s: package %s comes twice", path, package->name);
	for (unsigned i = 0; i < package->resources_count && !script; i++)
		if (package->resources[i].kind == RESOURCE_SCRIPT &&
		    package->resources[i].script.is_legacy)
			script = package->resources[i].name;
	if (script && !is_compiled(script) && script_merge(admin, package, script))
		return admin->err.rc;
	if (!files.is_quiet)
		scripts_advise(admin, package);
	written = batch_text(package);
	if (!written)
		return ADMIN_FAIL(admin, RC_CONFIG, "convert it with iconv", "%s: is not UTF-8",
				  path);
	json_decref(written);
	return 0;
}

static int file_add(struct admin *admin, const char *path)
{
	char *text = trusted_load(admin, path, LINES_SETTINGS);
	int rc = text ? files_add(admin, path, text) : RC_CONFIG;

	free(text);
	return rc;
}

static int list_add(struct admin *admin)
{
	char *list = trusted_load(admin, files.list_path, LINES_SETTINGS), *rest = list;
	int rc = list ? 0 : RC_CONFIG;

	while (rc == 0 && rest) {
		char *path = strsep(&rest, "\n");
		size_t length = line_comment_offset(&(struct line){ path, strlen(path) },
						    LINES_SETTINGS);

		while (length && isblank((unsigned char)path[length - 1]))
			length--;
		path[length] = '\0';
		path += strspn(path, " \t");
		if (path[0])
			rc = file_add(admin, path);
	}
	free(list);
	if (rc == 0 && !files.count)
		return ADMIN_FAIL(admin, RC_CONFIG, NULL, "%s: names no file", files.list_path);
	return rc;
}

int files_read(struct admin *admin)
{
	for (unsigned i = 0; i < files.paths_count; i++)
		if (file_add(admin, files.paths[i]))
			return admin->err.rc;
	if (files.list_path && list_add(admin))
		return admin->err.rc;
	return batches_sort(admin);
}

/* ---- advice ---- */

/* A disk may be guarded under the name of a package that this one runs with. */
static int is_guarded(const struct package *package, const char *disk,
		      const struct cluster_conf *conf)
{
	for (unsigned g = 0; g < conf->guards_count; g++)
		if (strcmp(conf->guards[g].lock, package->name) == 0 ||
		    (package_runs_with(package, conf->guards[g].lock) &&
		     strcmp(conf->guards[g].url, disk) == 0))
			return 1;
	return 0;
}

static void guards_advise(struct admin *admin, const struct package *package,
			  const struct cluster_conf *conf)
{
	const char *risk =
		"a takeover waits for the power of a lost node to be cut, or for its watchdog;";

	FOR_EACH_NODE (n, conf->node_set)
		if (!conf->nodes[n].has_power && conf->watchdog_proves == TIME_PROOF_YES)
			risk = "if its node fails, only time proves its end, which fails for a "
			       "paused machine; give each node a fence device, or";
	for (unsigned i = 0; i < package->resources_count; i++) {
		const struct resource_use use = resource_use(&package->resources[i]);
		const char *disk = use.device ?: use.group;

		if (!disk || is_guarded(package, disk, conf))
			continue;
		admin_say(admin, "warning",
			  "warning: package %s gets no reservations: %s add to the cluster file "
			  "%s\"GUARDED_DISK %s DISK\" for each disk of %s, unless that "
			  "cannot reserve, as beside the lock on one disk",
			  package->name, risk, conf->disks_count ? "" : "a lock disk, and ",
			  package->name, disk);
		return;
	}
}

void files_advise(struct admin *admin, const struct cluster_conf *conf)
{
	static struct cluster_conf in_force;

	if (files.is_advised || !files.count || (!conf && packages_conf_fetch(admin, &in_force)))
		return;
	files.is_advised = 1;
	for (size_t i = 0; i < files.count; i++)
		if (files.packages[i]->type == PACKAGE_FAILOVER)
			guards_advise(admin, files.packages[i], conf ?: &in_force);
}

/* ---- the cluster ---- */

static int names_a_device(void)
{
	for (size_t i = 0; i < files.count; i++)
		for (unsigned r = 0; r < files.packages[i]->resources_count; r++)
			if (resource_use(&files.packages[i]->resources[r]).device)
				return 1;
	return 0;
}

/* One request, with the packages from *next on that fit. It is refused if other packages have got devices since the last one. */
static int batch_submit(struct admin *admin, size_t *next, int is_preview, json_t **answer)
{
	static json_t *devices_sum;
	static int is_crowd_told;
	json_t *texts = batch_take(next), *got = NULL;
	int rc;

	rc = admin_ask(admin, 0, "package-apply",
		       json_pack("{s:o, s:b, s:b, s:O*}", "texts", texts, "only_new",
				 files.only_new, "preview", is_preview, "devices_sum",
				 !is_preview && names_a_device() ? devices_sum : NULL),
		       &got);
	if (member_text(got, "crowded")[0] && !is_crowd_told++)
		admin_say(admin, "warning",
			  "warning: more than %d packages with a disk may run on %s. The rest "
			  "would wait there for a lock; give them other nodes",
			  CLUSTER_HOLDERS_MAX, member_text(got, "crowded"));
	json_decref(devices_sum);
	devices_sum = json_incref(json_object_get(got, "devices_sum"));
	if (answer)
		*answer = got;
	else
		json_decref(got);
	return rc;
}

/* An agent's validate-all may write, and a preview changes nothing. */
static int is_spared(const struct package *package)
{
	for (unsigned i = 0; cm_given.is_preview && i < package->resources_count; i++)
		if (package->resources[i].kind == RESOURCE_AGENT &&
		    strncmp(package->resources[i].agent.type, "ocf:", 4) == 0)
			return 1;
	return 0;
}

static int node_validate(struct admin *admin, unsigned node)
{
	for (size_t i = 0; i < files.count; i++) {
		const struct package *package = files.packages[i];
		struct err why;

		if (!package_may_run_on(package, admin->names[node]) || is_spared(package))
			continue;
		if (cm_given.is_verbose)
			admin_say(admin, "checking", "Validating package %s on %s.", package->name,
				  admin->names[node]);
		if (probe_validate(admin, node, package->name, batch_text(package)) == 0)
			continue;
		why = admin->err;
		if (nodes_have(admin_listed(admin, "members"), node) || !rc_is_curable(why.rc))
			return ADMIN_FAIL(admin, why.rc, why.next, "package %s on %s: %s",
					  package->name, admin->names[node], why.text);
		admin_say(admin, "warning", "warning: nothing was checked on %s, which is down",
			  admin->names[node]);
		break;
	}
	return 0;
}

int files_await_packaged(struct admin *admin)
{
	struct admin_wait wait = admin_wait_begin(admin);

	wait.deadline = mono_min(wait.deadline, mono_add_ms(wait.began, RETURN_MS));
	if (admin_look(admin))
		return admin->err.rc;
	if (!member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE, "start it with cmruncl or cmrunnode",
				  "this node has no quorum");
	for (nodes_t left = admin_listed(admin, "members"); left;) {
		const unsigned n = nodes_after(left, 0);
		json_t *answer = NULL;
		int rc = admin_ask(admin, n, "packages", NULL, &answer);
		int is_back = member_is_true(answer, "quorate");

		json_decref(answer);
		if (rc == RC_PRIVILEGE)
			return rc;
		if (is_back)
			left &= ~node_bit(n);
		else if (admin_wait_check(admin, &wait, rc ? admin->err.text : "it has no quorum",
					  "packaged on %s", admin->names[n]))
			return ADMIN_FAIL(admin, RC_UNREACHABLE, "there: systemctl start packaged",
					  "packaged on %s %s", admin->names[n],
					  rc ? "does not answer" : "has no quorum");
		else
			clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
	}
	return 0;
}

static int agents_check(struct admin *admin)
{
	for (size_t i = 0; i < files.count; i++)
		if (parameters_check(admin, files.packages[i]))
			return admin->err.rc;
	return 0;
}

/* May each run exactly once, also after its node has died? `conf` nullptr: the one in force. */
static int takeovers_check(struct admin *admin, const struct cluster_conf *conf)
{
	static struct cluster_conf in_force;

	if (!conf && packages_conf_fetch(admin, &in_force))
		return admin->err.rc;
	for (size_t i = 0; i < files.count; i++)
		if (package_instances_check(files.packages[i], &admin->err) ||
		    takeover_check(admin, conf ?: &in_force, files.packages[i], files.gets_guards))
			return admin->err.rc;
	return 0;
}

int files_check_alone(struct admin *admin, const struct cluster_conf *conf)
{
	if (agents_check(admin) || takeovers_check(admin, conf))
		return admin->err.rc;
	admin_say(admin, "note", "note: the nodes validate the packages when those are applied");
	return packages_check((const struct package *const *)files.packages, files.count, conf,
			      &admin->err);
}

static int subnet_check(struct admin *admin, const char *name, const char *node, const char *subnet)
{
	const int is_up = change_has_link(node, subnet);

	if (is_up < 0)
		admin_say(admin, "note",
			  "note: %s does not say whether monitored_subnet %s is up; if it is not, "
			  "%s stops there",
			  node, subnet, name);
	if (is_up)
		return 0;
	return ADMIN_FAIL(admin, RC_STATE, "check it and its link, or stop the package first",
			  "package %s: runs on %s, where monitored_subnet %s is not up", name, node,
			  subnet);
}

/* A subnet counts at once, so a mistyped one would stop what runs. `on`: the nodes of its copies. */
static int subnets_check(struct admin *admin, const struct package *package, const json_t *on)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && package->subnets_count && i < json_array_size(on); i++) {
		const char *node = json_string_value(json_array_get(on, i));
		struct err ignored;
		json_t *here = package_here(package->name, node, &ignored);

		for (unsigned s = 0; rc == 0 && s < package->subnets_count; s++)
			if (!member_named(here, "subnets", package->subnets[s]))
				rc = subnet_check(admin, package->name, node, package->subnets[s]);
		json_decref(here);
	}
	return rc;
}

/* It only informs, so its failure refuses nothing. */
static void changes_tell(struct admin *admin, const json_t *survey)
{
	for (size_t i = 0; i < files.count; i++)
		if (member_named(survey, "packages", files.packages[i]->name) &&
		    differences_tell(admin, files.packages[i]))
			admin_say(admin, "note",
				  "note: what changes in package %s is not known: %s",
				  files.packages[i]->name, admin->err.text);
}

static int changes_check(struct admin *admin)
{
	struct err ignored;
	json_t *survey = packages_survey(admin->status, NULL, &ignored);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < files.count; i++) {
		const json_t *now = member_named(survey, "packages", files.packages[i]->name);

		rc = subnets_check(admin, files.packages[i], json_object_get(now, "on"));
	}
	if (rc == 0)
		changes_tell(admin, survey);
	json_decref(survey);
	return rc;
}

static int claims_check(struct admin *admin)
{
	return names_a_device()
		       ? claims_check_packages(admin, (const struct package *const *)files.packages,
					       files.count)
		       : 0;
}

int files_check_disks(struct admin *admin)
{
	return takeovers_check(admin, nullptr) ?: batch_submit(admin, &(size_t){ 0 }, 1, NULL)
		       ?: claims_check(admin);
}

int files_check(struct admin *admin)
{
	size_t next = 0;

	if (admin_look(admin) || takeovers_check(admin, files.next_conf) ||
	    (member_is_true(admin->status, "quorate") && batch_submit(admin, &next, 1, NULL)))
		return admin->err.rc;
	if (next < files.count)
		admin_say(
			admin, "note",
			"note: %s, so the rules across packages are checked when they are applied",
			next ? "these are too many for one change" : "this node has no quorum");
	if (agents_check(admin))
		return admin->err.rc;
	for (size_t i = 0; i < files.count; i++)
		if (is_spared(files.packages[i]))
			admin_say(admin, "note",
				  "note: the nodes validate %s only when it is applied, for its "
				  "agents may write",
				  files.packages[i]->name);
	FOR_EACH_NODE (n, admin->nodes)
		if (node_validate(admin, n))
			return admin->err.rc;
	if (claims_check(admin))
		return admin->err.rc;
	if (!member_is_true(admin->status, "quorate"))
		return 0;
	for (size_t i = 0; i < files.count; i++)
		if (probe_file(admin, files.packages[i]))
			return admin->err.rc;
	return changes_check(admin);
}

/* The output of cmgetconf has the resources that were applied, and not those that the control script has now. */
static void script_tell(struct admin *admin, const json_t *package)
{
	json_t *copy, *script = NULL;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		const char *node = member_text(copy, "name");

		if (script || !member_is_true(package, "legacy") || !member_is_true(copy, "up"))
			continue;
		script = package_script(admin->status, member_text(package, "name"), node);
		if (script)
			admin_say(admin, "warning", "warning: on %s, %s; %s", node,
				  member_text(script, "found"), member_text(script, "cure"));
	}
	json_decref(script);
}

static void applied_tell(struct admin *admin, const json_t *answer, const json_t *before,
			 const char *name)
{
	const char *kind = cm_given.is_preview ? "preview" : "change";

	if (member_has(answer, "added", name)) {
		admin_say(admin, kind, "%s package %s.",
			  cm_given.is_preview ? "Would add" : "Added", name);
	} else if (member_has(answer, "changed", name)) {
		admin_say(admin, kind, "%s package %s.%s",
			  cm_given.is_preview ? "Would modify" : "Modified", name,
			  member_count(member_named(before, "packages", name), "on")
				  ? " Changed resources count from its next start."
				  : "");
		if (member_is(member_named(before, "packages", name), "state", "failed"))
			admin_say(admin, "note",
				  "note: it has failed; if it stays down: holdfast package "
				  "start %s",
				  name);
	} else {
		admin_say(admin, "same", "Package %s is unchanged.", name);
		script_tell(admin, member_named(before, "packages", name));
	}
}

int files_apply(struct admin *admin)
{
	json_t *before = packages_survey(admin->status, NULL, &admin->err), *added = json_array();
	size_t next = 0, told = 0;
	int rc;

	files_advise(admin, NULL);
	do {
		json_t *answer = NULL;

		rc = batch_submit(admin, &next, cm_given.is_preview, &answer);
		while (rc == 0 && told < next)
			applied_tell(admin, answer, before, files.packages[told++]->name);
		if (rc == 0 && cm_given.is_preview)
			steps_tell(admin, answer);
		else if (!files.start_later)
			json_array_extend(added, json_object_get(answer, "added"));
		json_decref(answer);
	} while (rc == 0 && next < files.count && !cm_given.is_preview);
	rc = rc ?: change_await(admin, added, before, GOAL_NO_FAULT);
	json_decref(added);
	json_decref(before);
	return rc;
}
