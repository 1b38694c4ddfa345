/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: host base pkg:cmocka
 *
 * test_device_stack.c - what a volume lies on, by a made-up sysfs in a mount namespace of its own.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>

#include "host/device.h"
#include "host/file.h"

static void part_add(const char *path, const char *number)
{
	assert_int_equal(folder_make_for(path, 0755), 0);
	assert_int_equal(file_replace(path, number, strlen(number)), 0);
}

static void number_note(const char *number, void *text)
{
	sprintf(strchr(text, '\0'), "%s ", number);
}

static void a_volume_on_two_disks_touches_each_and_lies_on_both(void **)
{
	char disks[2][DEVICE_NUMBER_BYTES] = { "8:16", "8:32" }, stack[64] = "";

	if (unshare(CLONE_NEWNS) || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
	    mount("none", "/sys/dev/block", "tmpfs", 0, NULL))
		skip();
	part_add("/sys/dev/block/253:0/slaves/sdb/dev", "8:16\n");
	part_add("/sys/dev/block/253:0/slaves/sdc/dev", "8:32\n");
	assert_true(device_lies_on("253:0", disks, 2));
	assert_false(device_lies_on("253:0", disks, 1));
	assert_false(device_lies_on("253:0", disks + 1, 1));
	assert_false(device_lies_on("8:48", disks, 2));
	device_stack_each("253:0", number_note, stack);
	assert_string_equal(stack, "253:0 8:16 8:32 ");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_volume_on_two_disks_touches_each_and_lies_on_both),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
