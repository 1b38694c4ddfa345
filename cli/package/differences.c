/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * differences.c - what a file changes in a package; see differences.h.
 */
#include "cli/package/differences.h"

#include <stdlib.h>
#include <sys/param.h>

/* The lines of a package's file, as a new array. */
static json_t *lines_of(const struct package *package, int secrets)
{
	char text[PACKAGE_TEXT_MAX], *rest = text;
	json_t *lines = json_array();

	package_write(package, secrets, text);
	while (rest && *rest)
		json_array_append_new(lines, json_string(strsep(&rest, "\n")));
	return lines;
}

/* Of a line that the file without secrets lacks, only the name is shown. */
static void line_tell(struct admin *admin, char sign, const json_t *line,
		      const struct package *package)
{
	static const char parameter[] = "agent_parameter ";
	json_t *public = json_pack("{s:o}", "lines", lines_of(package, 0));
	const char *text = json_string_value(line);
	const size_t head = strncmp(text, parameter, strlen(parameter)) == 0 ? strlen(parameter)
									     : 0;

	if (member_has(public, "lines", text))
		admin_say(admin, "difference", "  %c %s", sign, text);
	else
		admin_say(admin, "difference", "  %c %.*s (may hold a secret)", sign,
			  (int)(head + strcspn(text + head, " ")), text);
	json_decref(public);
}

/* What is not in the longest sequence of lines that both have. */
static void lines_compare(struct admin *admin, const struct package *now,
			  const struct package *next)
{
	json_t *a = lines_of(now, 1), *b = lines_of(next, 1);
	const size_t rows = json_array_size(a), columns = json_array_size(b), width = columns + 1;
	/* At i * width + k: the length of that sequence, from line i of a and line k of b on. */
	unsigned *common = calloc((rows + 1) * width, sizeof *common);

	if (!common)
		abort();
	for (size_t i = rows; i--;)
		for (size_t k = columns; k--;)
			common[i * width + k] = json_equal(json_array_get(a, i),
							   json_array_get(b, k))
							? common[(i + 1) * width + k + 1] + 1
							: MAX(common[(i + 1) * width + k],
							      common[i * width + k + 1]);
	if (!json_equal(a, b))
		admin_say(admin, "difference", "Changes to package %s:", next->name);
	for (size_t i = 0, k = 0; i < rows || k < columns;) {
		if (json_equal(json_array_get(a, i), json_array_get(b, k))) {
			i++;
			k++;
		} else if (k == columns ||
			   (i < rows && common[(i + 1) * width + k] >= common[i * width + k + 1])) {
			line_tell(admin, '-', json_array_get(a, i++), now);
		} else {
			line_tell(admin, '+', json_array_get(b, k++), next);
		}
	}
	free(common);
	json_decref(a);
	json_decref(b);
}

static struct package in_force;

static int in_force_fetch(struct admin *admin, const char *name)
{
	json_t *answer = NULL;
	const int rc = admin_ask(admin, 0, "package-config", json_pack("{s:s}", "name", name),
				 &answer)
			       ?: package_read(&in_force, name, member_text(answer, "text"),
					       strlen(member_text(answer, "text")), &admin->err);

	json_decref(answer);
	return rc;
}

int differences_tell(struct admin *admin, const struct package *next)
{
	if (in_force_fetch(admin, next->name))
		return admin->err.rc;
	lines_compare(admin, &in_force, next);
	return 0;
}

static unsigned users_count(const struct package *package)
{
	unsigned count = 0;

	for (unsigned i = 0; i < package->resources_count; i++)
		count += package->resources[i].kind == RESOURCE_SERVICE &&
			 package->resources[i].service.user;
	return count;
}

int differences_lost(struct admin *admin, const struct package *next, const char **lost)
{
	int spare[RESOURCE_KINDS] = { 0 };

	*lost = NULL;
	if (in_force_fetch(admin, next->name))
		return admin->err.rc;
	for (unsigned i = 0; i < next->resources_count; i++)
		spare[next->resources[i].kind]++;
	for (unsigned i = 0; i < in_force.resources_count && !*lost; i++)
		if (--spare[in_force.resources[i].kind] < 0)
			*lost = in_force.resources[i].name;
	if (!*lost && in_force.dependencies_count > next->dependencies_count)
		*lost = "a dependency";
	if (!*lost && in_force.waits_for_all && !next->waits_for_all)
		*lost = "takeover_proof all";
	if (!*lost && users_count(&in_force) > users_count(next))
		*lost = "its service_user, and run as root";
	return 0;
}
