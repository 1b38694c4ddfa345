/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * bare_io.c - has the keeper close the mount points of each package that may run here; see keeper/bare_io.c.
 *
 * Caller: the loop. A path may hang, so a child does it, for one package at a time. Nothing waits for that.
 */
#include "failover/daemon/packaged.h"
#include "host/program.h"

enum { CLOSE_MS = 10000 };

static uint8_t is_outdated[PACKAGES_MAX];
static int is_closing;

static int mounts_a_disk(const struct package *package)
{
	for (unsigned r = 0; r < package->resources_count; r++)
		if (resource_use(&package->resources[r]).device)
			return 1;
	return 0;
}

static void closed(void *, const struct child_result *result)
{
	is_closing = 0;
	if (result->exit_status)
		daemon_log(DAEMON_WARN, "a mount point could not be made immutable: %.*s",
			   (int)strcspn(result->err, "\n"), result->err);
}

static void close_begin(const char *text)
{
	char program[PATH_MAX];
	const struct child_spec spec = { .path = program,
					 .args = (const char *const[]){ "--close", NULL },
					 .input = text,
					 .input_bytes = strlen(text),
					 .output_max = 1024,
					 .deadline = mono_add_ms(clock_now(), CLOSE_MS) };
	struct err err;

	is_closing = !program_find("holdfast-keeper", program, &err) &&
		     child_start(&packaged.children, &spec, closed, NULL, &err);
	if (!is_closing)
		daemon_log(DAEMON_WARN, "a mount point could not be made immutable: %s", err.text);
}

void bares_outdate(unsigned p)
{
	is_outdated[p] = 1;
}

void bares_settle(void)
{
	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];

		if (is_closing || !is_outdated[p])
			continue;
		is_outdated[p] = 0;
		if (mounts_a_disk(package) && machine_has_halted(package->name) &&
		    package_may_run_on(package, node_name(packaged.self)))
			close_begin(packaged.texts[p]);
	}
}
