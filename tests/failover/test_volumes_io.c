/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_volumes_io.c - what follows from the physical volumes that LVM reports.
 *
 * LINK: keeperclient failover/keeper/volumes_io.c
 */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/keeper/storage.h"

static const struct resource group = { .kind = RESOURCE_VOLUMES, .name = "holdfast-none" };
static const struct keeper nobody = { .order.stop_by.ns = INT64_MAX };
static const char *report;
static int changes;
static char mapped_path[32]; /* a file with the name of the only volume that is active; "": none */

int glob(const char *pattern, int flags, int (*failed)(const char *, int), glob_t *found)
{
	static char *paths[] = { mapped_path };

	(void)pattern, (void)flags, (void)failed;
	*found = (glob_t){ .gl_pathc = mapped_path[0] != '\0', .gl_pathv = paths };
	return 0;
}

void globfree(glob_t *found)
{
	(void)found;
}

int keeper_run(const char *const *argv, char *out, size_t size, struct err *err)
{
	(void)err;
	if (!report)
		sleep(300);
	if (out)
		snprintf(out, size, "%s", strcmp(argv[1], "vgs") ? "  system ID: a\n" : report);
	else
		changes++;
	return 0;
}

void keeper_say(const char *fmt, ...)
{
	(void)fmt;
}

unsigned storage_guards(const struct keeper *keeper)
{
	(void)keeper;
	return 1;
}

int storage_is_guarded(const struct keeper *keeper, const char *path)
{
	(void)keeper;
	return strcmp(path, "/guarded") == 0;
}

int storage_owner_check(const struct keeper *keeper, const char *path, struct err *err)
{
	(void)keeper;
	return strcmp(path, "/foreign") ? 0 : err_set(err, RC_CONFIG, NULL, "another lock's");
}

int storage_copy_check(const struct keeper *keeper, const char *path, struct err *err)
{
	(void)keeper;
	return strcmp(path, "/copy") ? 0 : err_set(err, RC_CONFIG, NULL, "a copy");
}

int storage_mark(const struct keeper *keeper, const struct resource *resource, const char *text,
		 struct err *err)
{
	(void)keeper, (void)resource, (void)text, (void)err;
	return 0;
}

int storage_marked(const struct keeper *keeper, const struct resource *resource, char *text,
		   size_t size)
{
	(void)keeper, (void)resource, (void)size;
	text[0] = '\0';
	return 0;
}

void storage_unmark(const struct keeper *keeper, const struct resource *resource)
{
	(void)keeper, (void)resource;
}

static void an_ejection_is_enough_only_if_all_disks_are_guarded(void **state)
{
	(void)state;
	report = "  b,0,/guarded\n";
	assert_int_equal(volumes_driver.needs(&nobody, &group), 0);
	report = "  b,0,/other\n  b,0,/guarded\n";
	assert_int_equal(volumes_driver.needs(&nobody, &group), PROVEN_PROCESSES);
}

static void a_group_on_a_copy_or_on_a_foreign_disk_is_not_touched(void **state)
{
	struct err err;

	(void)state;
	report = "  b,0,/copy\n  b,0,/guarded\n";
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_CONFIG);
	report = "  b,0,/foreign\n  b,0,/guarded\n";
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_CONFIG);
	assert_int_equal(changes, 0);
}

static void a_group_that_is_active_outside_its_package_is_refused(void **state)
{
	const int name = memfd_create("name", 0);
	struct err err;

	(void)state;
	report = "  b,0,/guarded\n";
	dprintf(name, "holdfast--none-data\n");
	snprintf(mapped_path, sizeof mapped_path, "/proc/self/fd/%d", name);
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_BUSY);
	assert_int_equal(changes, 0);
	mapped_path[0] = '\0';
	close(name);
}

static void lvm_that_hangs_is_given_up(void **state)
{
	(void)state;
	report = NULL;
	assert_int_equal(volumes_driver.needs(&nobody, &group), PROVEN_PROCESSES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_ejection_is_enough_only_if_all_disks_are_guarded),
		cmocka_unit_test(a_group_on_a_copy_or_on_a_foreign_disk_is_not_touched),
		cmocka_unit_test(a_group_that_is_active_outside_its_package_is_refused),
		cmocka_unit_test(lvm_that_hangs_is_given_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
