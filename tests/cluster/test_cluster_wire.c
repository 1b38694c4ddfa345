/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: cluster
 *
 * test_cluster_wire.c - the codecs, on bytes that were put together by docs/internals/format-cluster.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "base/rc.h"
#include "cluster/member_wire.h"
#include "cluster/message_wire.h"
#include "host/file.h"

#define CORPUS "tests/fuzz/corpus/cluster_wire/"

static uint8_t data[4096], again[MEMBER_BYTES_MAX];
static struct message message;
static struct store_image image;
static struct log entries;

static size_t load(const char *path)
{
	ssize_t bytes = file_read(path, (char *)data, sizeof data);

	assert_true(bytes > 0);
	return (size_t)bytes;
}

static size_t message_load(const char *path)
{
	size_t bytes = load(path);

	for (size_t fewer = 0; fewer < bytes; fewer++)
		assert_int_equal(peer_message_in(data, fewer, &message), RC_PROTOCOL);
	assert_int_equal(peer_message_in(data, bytes + 1, &message), RC_PROTOCOL);
	assert_int_equal(peer_message_in(data, bytes, &message), 0);
	assert_int_equal(peer_message_out(again, &message), bytes);
	assert_memory_equal(again, data, bytes);
	return bytes;
}

static void longest_message(void **)
{
	assert_int_equal(message_load(CORPUS "ballot"), MESSAGE_BYTES_MAX);
	assert_int_equal(message.head.echo.ns, 2000);
	assert_true(message.report.is_quorate && message.report.store.is_trusted);
	assert_int_equal(message.report.follows, 3);
	assert_int_equal(message.witnessed.generation, 31);
	assert_int_equal(view_votes(&message.view, message.view.members), 3);
	assert_int_equal(message.answer.blocks[STORE_HIGHEST_BAL].value.epoch, 8);
	data[0]++;
	assert_int_equal(peer_message_in(data, MESSAGE_BYTES_MAX, &message), RC_UNSUPPORTED);
}

static void longest_jump_and_the_need_for_it(void **)
{
	message_load(CORPUS "ballot");
	message.report.needs_era = 1;
	message.view.forced_from = 7;
	message.view.epoch = message.report.epoch = 7 + VIEW_JUMP_EPOCHS_MAX;
	message.parts = MESSAGE_VIEW;
	assert_int_equal(peer_message_in(again, peer_message_out(again, &message), &message), 0);
	assert_int_equal(message.view.epoch, 7 + VIEW_JUMP_EPOCHS_MAX);
	assert_int_equal(message.view.forced_from, 7);
	assert_int_equal(again[2], 128 | message.report.state);
	assert_true(message.report.needs_era);
}

static void chunk(void **)
{
	message_load(CORPUS "chunk");
	assert_int_equal(message.chunk.epoch, 7);
	assert_int_equal(message.chunk.last, 4);
	assert_memory_equal(message.chunk.entries + LOG_ENTRY_HEAD_BYTES, "hi", 2);
}

static size_t checksum_add(size_t bytes)
{
	struct bytes_out out = bytes_out(data + bytes, 4);

	bytes_put32(&out, crc32c(data, bytes));
	return bytes + 4;
}

static void file_is_whole_or_refused(void **)
{
	size_t bytes = checksum_add(load(CORPUS "member"));

	assert_int_equal(member_in(data, bytes, 1, &image, &entries), 0);
	assert_int_equal(image.witnessed[2].generation, 31);
	assert_int_equal(member_out(again, 1, &image, &entries), bytes);
	assert_memory_equal(again, data, bytes);
	for (size_t at = 0; at < bytes; at++) {
		assert_int_equal(member_in(data, at, 1, &image, &entries), RC_PROTOCOL);
		data[at] ^= 1;
		assert_int_equal(member_in(data, bytes, 1, &image, &entries), RC_PROTOCOL);
		data[at] ^= 1;
	}
	assert_int_equal(member_in(data, bytes, 2, &image, &entries), RC_CONFIG);
	data[4]++;
	assert_int_equal(member_in(data, checksum_add(bytes - 4), 1, &image, &entries),
			 RC_UNSUPPORTED);
}

static void store_that_is_given_up_keeps_only_view_and_log(void **)
{
	static const struct store_block none[VIEW_SLOTS];
	size_t bytes = checksum_add(load(CORPUS "member"));
	uint32_t logged;

	assert_int_equal(member_in(data, bytes, 1, &image, &entries), 0);
	assert_memory_not_equal(image.blocks, none, sizeof none);
	logged = entries.bytes;
	image.stopped = 5;
	bytes = member_disown(again, member_out(again, 1, &image, &entries), 1, 4711, &entries);
	assert_int_equal(member_in(again, bytes, 1, &image, &entries), 0);
	assert_int_equal(image.version.identity, 4711);
	assert_int_equal(image.stopped, 0);
	assert_memory_equal(image.blocks, none, sizeof none);
	assert_int_equal(entries.bytes, logged);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(longest_message),
		cmocka_unit_test(longest_jump_and_the_need_for_it),
		cmocka_unit_test(chunk),
		cmocka_unit_test(file_is_whole_or_refused),
		cmocka_unit_test(store_that_is_given_up_keeps_only_view_and_log),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
