/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base pkg:libuv cluster/member_io.c
 *
 * test_member_io.c - a member's file counts as saved only when its name is on the disk too (S2).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/member_io.h"
#include "host/file.h"

ssize_t file_read(const char *, char *text, size_t size)
{
	return snprintf(text, size, "a file, and its checksum");
}

int folder_sync_of(const char *)
{
	return (int)mock();
}

int file_replace(const char *, const char *, size_t)
{
	return -1;
}

static void file_of_a_killed_process_is_flushed_once(void **)
{
	static uint8_t data[MEMBER_BYTES_MAX + 1];
	uint32_t flushed = 0;
	struct member_io io = { .path = "member", .flushed = &flushed };
	struct err err;
	size_t bytes;

	will_return(folder_sync_of, -1);
	assert_int_equal(member_io_load(&io, data, &bytes, &err), RC_INTERNAL);
	will_return(folder_sync_of, 0);
	for (int i = 0; i < 2; i++)
		assert_int_equal(member_io_load(&io, data, &bytes, &err), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(
		file_of_a_killed_process_is_flushed_once) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
