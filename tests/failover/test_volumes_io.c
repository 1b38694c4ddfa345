/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_volumes_io.c - what follows from the physical volumes that LVM reports.
 *
 * LINK: keeperclient failover/keeper/volumes_io.c failover/keeper/needs_io.c failover/keeper/lvm_io.c failover/keeper/volumes_active_io.c
 */
#include <errno.h>
#include <glob.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/keeper/dependants_io.h"
#include "failover/keeper/storage.h"
#include "host/device_free.h"
#include "host/file.h"
#include "host/mapping.h"

static const struct resource group = { .kind = RESOURCE_VOLUMES, .name = "holdfast-none" };
static const struct package package = {
	.resources = { { .kind = RESOURCE_VOLUMES, .name = "holdfast-none" } }, .resources_count = 1
};
static const struct keeper nobody = { .package = &package, .order.stop_by.ns = INT64_MAX };
static const char *report;
/* As with LVM 2.03.16: what the devices file lacks is left out in silence, with exit status 0. */
static const char *report_without_devices_file;
static char rescanned[64];
static unsigned lvm_seconds;
static int changes;
static int is_marked;
/* The first of two mappings. They are active while they have a UUID, and a user keeps them so. */
static char mapped_path[32] = "/guarded";
static const char *mapped_uuid, *mapped_name = "holdfast--none-data";
static int is_mounted, is_open, is_swap, lvm_status, has_old_hints;
static int scans;    /* commands that would read every disk */
static int removals; /* without LVM */
static int has_dependant, has_new_mark, is_left_to_the_package;

void storage_nodes_each(const struct keeper *, void (*found)(const char *node, void *context),
			void *context)
{
	found("/guarded", context);
}

int device_node(const char *, char node[DEVICE_NODE_BYTES])
{
	snprintf(node, DEVICE_NODE_BYTES, "/guarded");
	return 0;
}

int mapping_may_be_open(const char *)
{
	return is_swap;
}

int mapping_remove(const char *)
{
	if (!mapped_uuid)
		return 0;
	mapped_uuid = NULL;
	return ++removals;
}

int unlink(const char *path)
{
	has_old_hints &= strcmp(path, "/run/lvm/hints") != 0;
	return 0;
}

ssize_t file_read(const char *path, char *text, size_t size)
{
	if (strstr(path, "/unreadable"))
		return -EMFILE;
	if (!mapped_uuid)
		return 0;
	return snprintf(text, size, "%s\n", strstr(path, "uuid") ? mapped_uuid : mapped_name);
}

int device_is_below_another(const char *)
{
	return 0;
}

uint64_t device_writes(const char *)
{
	return 0;
}

int dependants_end(const struct keeper *, struct err *)
{
	return has_dependant = 0;
}

int storage_free(const struct keeper *, struct free_target *, size_t, struct err *)
{
	assert_false(has_dependant);
	return is_mounted = 0;
}

void device_parts_each(const char *, device_found *found, void *context)
{
	found("8:0", context);
}

void device_openers_signal(const char *, enum device_openers, int signal)
{
	is_open &= signal != SIGKILL;
}

int glob(const char *, int, int (*)(const char *, int), glob_t *found)
{
	static char *paths[] = { mapped_path, (char *)"/guarded" };

	*found = (glob_t){ .gl_pathc = mapped_uuid ? 2 : 0, .gl_pathv = paths };
	return 0;
}

void globfree(glob_t *)
{
}

/* Each line of `rows` is "SYSTEM-ID,AUTOACTIVATION,DISK,UUID". */
static void report_print(char *out, size_t size, const char *rows)
{
	json_auto_t *list = json_array();
	json_auto_t *answer = json_pack("{s:[{s:O}]}", "report", "vg", list);
	char id[8], activates[8], disk[32], uuid[8];

	for (int used;
	     sscanf(rows, " %7[^,],%7[^,],%31[^,],%7s%n", id, activates, disk, uuid, &used) == 4;
	     rows += used)
		json_array_append_new(list, json_pack("{ssssssss}", "vg_systemid", id,
						      "vg_autoactivation", activates, "pv_name",
						      disk, "vg_uuid", uuid));
	out[json_dumpb(answer, out, size - 1, 0)] = '\0';
}

int keeper_run(const char *const *argv, char *out, size_t size, struct err *err)
{
	size_t last = 0;

	while (argv[last + 1])
		last++;
	scans += last > 1 && strcmp(argv[last], "--devices=/guarded") != 0;
	if (last > 1 && strcmp(argv[2], "-ay") == 0) {
		assert_true(has_new_mark);
		assert_string_equal(argv[3], "--activationmode=complete");
		mapped_uuid = "LVM-u1";
	}
	err->rc = RC_STATE;
	sleep(lvm_seconds);
	if (strcmp(argv[1], "systemid") == 0)
		snprintf(out, size, "  system ID: a\n");
	if (strcmp(argv[1], "vgs") == 0)
		report_print(out, size, report);
	if (report_without_devices_file && strcmp(argv[last], "--devicesfile=") == 0)
		report_print(out, size, report_without_devices_file);
	if (last > 2 && strcmp(argv[2], "--setautoactivation") == 0)
		is_left_to_the_package = strcmp(argv[3], "n") == 0;
	changes += strcmp(argv[1], "vgchange") == 0;
	if (argv[2] && strcmp(argv[2], "-an") == 0 && !lvm_status && !is_mounted && !is_open &&
	    !is_swap)
		mapped_uuid = NULL;
	return lvm_status;
}

void keeper_say(const char *, ...)
{
}

int storage_rescan(const char *path, struct err *)
{
	assert_null(mapped_uuid);
	strcat(rescanned, path);
	return 0;
}

unsigned storage_guards(const struct keeper *)
{
	return 1;
}

bool copies_guards_have(const struct keeper *, const char *)
{
	return 1;
}

int storage_is_guarded(const struct keeper *, const char *path)
{
	return strstr(path, "/guarded") != nullptr;
}

int storage_owner_check(const struct keeper *, const char *path, struct err *err)
{
	return strcmp(path, "/foreign") ? 0 : err_set(err, RC_CONFIG, NULL, "another lock's");
}

int copies_guard_check(const struct keeper *, const char *path, struct err *err)
{
	return strcmp(path, "/copy") ? 0 : err_set(err, RC_CONFIG, NULL, "a copy");
}

int storage_mark(const struct keeper *, const struct resource *, const char *, struct err *)
{
	has_new_mark = 1;
	return 0;
}

int storage_marked(const struct keeper *, const struct resource *, char *text, size_t size)
{
	snprintf(text, size, "%s", is_marked ? "u-1" : "");
	return is_marked;
}

void storage_unmark(const struct keeper *, const struct resource *)
{
}

static void an_ejection_is_enough_only_if_all_disks_are_guarded(void **)
{
	report = "  b,0,/guarded,u1\n";
	assert_int_equal(volumes_driver.needs(&nobody, &group), 0);
	lvm_status = 5;
	assert_int_equal(volumes_driver.needs(&nobody, &group), PROVEN_PROCESSES);
	lvm_status = 0;
	report = "  b,0,/other,u1\n  b,0,/guarded,u1\n";
	assert_int_equal(volumes_driver.needs(&nobody, &group), PROVEN_PROCESSES);
}

static void a_group_on_a_copy_or_on_a_foreign_disk_is_not_touched(void **)
{
	struct err err;

	report = "  b,0,/copy,u1\n  b,0,/guarded,u1\n";
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_CONFIG);
	report = "  a,0,/local,u2\n  b,0,/guarded,u1\n";
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_CONFIG);
	report = "  a,0,/local,u2\n";
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_CONFIG);
	report = "  b,0,/foreign,u1\n  b,0,/guarded,u1\n";
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_CONFIG);
	assert_int_equal(changes, 0);
}

static void a_group_that_is_active_outside_its_package_is_refused(void **)
{
	struct err err;

	report = "  b,0,/guarded,u1\n";
	mapped_uuid = "LVM-u1";
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_BUSY);
	assert_int_equal(changes, 0);
	assert_int_equal(volumes_driver.check(&nobody, &group, &err), 0);
	mapped_uuid = "mpath-u1";
	assert_int_equal(volumes_driver.check(&nobody, &group, &err), RC_STATE);
}

static void a_stop_ends_who_uses_a_volume(void **)
{
	struct err err;

	report = "";
	mapped_uuid = "LVM-u1";
	/* Not of a group that the package has not taken. */
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), 0);
	assert_non_null(mapped_uuid);
	assert_false(volumes_are_active("holdfast", NULL));
	is_marked = is_swap = 1;
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), RC_BUSY);
	is_swap = 0;
	is_mounted = is_open = has_dependant = 1;
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), 0);
	assert_null(mapped_uuid);
}

static void a_stop_ends_a_group_with_a_new_name_or_a_new_uuid(void **)
{
	struct err err;

	report = "";
	is_marked = 1;
	mapped_name = "other-data";
	mapped_uuid = "LVM-u2";
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), 0);
	assert_non_null(mapped_uuid);
	mapped_uuid = "LVM-u1";
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), 0);
	assert_null(mapped_uuid);
	mapped_name = "holdfast--none-data";
	mapped_uuid = "LVM-u2";
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), 0);
	assert_null(mapped_uuid);
}

static void lvm_reads_no_other_disk_unless_the_group_lacks_one(void **)
{
	struct err err;

	report = "  b,1,/guarded,u-1\n";
	mapped_uuid = NULL;
	scans = 0;
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), 0);
	assert_true(is_left_to_the_package);
	is_marked = 1;
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), 0);
	assert_int_equal(scans + removals, 0);
	report = "  a,0,[unknown],u1\n  a,0,/guarded,u1\n";
	assert_int_equal(volumes_driver.validate(&nobody, &group, &err), RC_CONFIG);
	assert_int_equal(scans, 2); /* with the devices file, and without */
}

static void only_an_idle_group_stops_without_lvm(void **)
{
	struct err err;

	mapped_uuid = "LVM-u1";
	is_marked = is_swap = lvm_status = 1;
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), RC_BUSY);
	assert_int_equal(removals, 0);
	is_swap = 0;
	assert_int_equal(volumes_driver.stop(&nobody, &group, &err), 0);
	lvm_status = 0;
}

static void a_volume_that_has_left_the_guarded_disks_needs_more_than_an_ejection(void **)
{
	mapped_uuid = "LVM-u1";
	assert_int_equal(volumes_driver.needs_now(&nobody, &group), 0);
	strcpy(mapped_path, "/other");
	assert_int_equal(volumes_driver.needs_now(&nobody, &group), PROVEN_PROCESSES);
}

static void a_group_that_lacks_a_disk_starts_nowhere(void **)
{
	struct err err;

	report = "  b,0,[unknown],u1\n  b,0,/guarded,u1\n";
	assert_int_equal(volumes_driver.validate(&nobody, &group, &err), RC_CONFIG);
	has_old_hints = 1;
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_CONFIG);
	assert_false(has_old_hints);
	report = "  a,0,[unknown],u1\n  a,0,/guarded,u1\n";
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), RC_CONFIG);
}

static void a_devices_file_that_hides_a_group_or_a_disk_is_named(void **)
{
	static const char *const reports[] = { "", "  b,0,[unknown],u1\n  b,0,/guarded,u1\n" };
	struct err err;

	for (size_t i = 0; i < 2; i++) {
		report = reports[i];
		report_without_devices_file = "  b,0,/other,u1\n  b,0,/guarded,u1\n";
		assert_int_equal(volumes_driver.validate(&nobody, &group, &err), RC_CONFIG);
		assert_non_null(strstr(err.next, "vgimportdevices --foreign holdfast-none"));
		report_without_devices_file = nullptr;
		assert_int_equal(volumes_driver.validate(&nobody, &group, &err), RC_CONFIG);
		assert_null(strstr(err.next, "vgimportdevices"));
	}
}

static void unguarded_physical_volumes_are_rescanned_before_the_activation(void **)
{
	struct err err;

	report = "  a,0,/one,u1\n  a,0,/guarded,u1\n  a,0,/two,u1\n";
	mapped_uuid = nullptr;
	assert_int_equal(volumes_driver.start(&nobody, &group, &err), 0);
	assert_string_equal(rescanned, "/one/two");
}

static void a_mapping_that_cannot_be_read_proves_neither_start_nor_stop(void **)
{
	struct err err;

	mapped_uuid = "mpath-u1";
	strcpy(mapped_path, "/unreadable");
	assert_true(volumes_are_active("holdfast-none", NULL));
	assert_int_equal(volumes_driver.check(&nobody, &group, &err), RC_STATE);
}

static void lvm_that_hangs_is_given_up(void **)
{
	report = "  b,0,/guarded,u1\n";
	/* One limit holds for all groups. */
	lvm_seconds = 6;
	volumes_driver.needs(&nobody, &group);
	assert_int_equal(volumes_driver.needs(&nobody, &group), PROVEN_PROCESSES);
	/* It is not asked again. */
	lvm_seconds = 0;
	assert_int_equal(volumes_driver.needs(&nobody, &group), PROVEN_PROCESSES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_ejection_is_enough_only_if_all_disks_are_guarded),
		cmocka_unit_test(a_group_on_a_copy_or_on_a_foreign_disk_is_not_touched),
		cmocka_unit_test(a_group_that_is_active_outside_its_package_is_refused),
		cmocka_unit_test(a_stop_ends_who_uses_a_volume),
		cmocka_unit_test(a_stop_ends_a_group_with_a_new_name_or_a_new_uuid),
		cmocka_unit_test(lvm_reads_no_other_disk_unless_the_group_lacks_one),
		cmocka_unit_test(only_an_idle_group_stops_without_lvm),
		cmocka_unit_test(
			a_volume_that_has_left_the_guarded_disks_needs_more_than_an_ejection),
		cmocka_unit_test(a_group_that_lacks_a_disk_starts_nowhere),
		cmocka_unit_test(a_devices_file_that_hides_a_group_or_a_disk_is_named),
		cmocka_unit_test(unguarded_physical_volumes_are_rescanned_before_the_activation),
		cmocka_unit_test(a_mapping_that_cannot_be_read_proves_neither_start_nor_stop),
		cmocka_unit_test(lvm_that_hangs_is_given_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
