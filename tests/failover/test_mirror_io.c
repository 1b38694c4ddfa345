/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: failover/daemon/mirror_io.c keeperclient failover clusterclient host base pkg:jansson pkg:libsodium
 *
 * test_mirror_io.c - packaged plans only with a table that it has read whole. The test is its clusterd.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/client/clusterd_client_io.h"
#include "failover/daemon/packaged.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

struct packaged packaged;

static rpc_done *page_comes;
static int file_rc;

int rpc_link_ask(struct rpc_link *link, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err)
{
	json_decref(fields);
	page_comes = done;
	return 0;
}

int clusterd_file_load(struct cluster_file *file, struct err *err)
{
	file->self = 1;
	return file_rc ? err_set(err, file_rc, "mend it", "the file cannot be read") : 0;
}

void *allocated(void *memory)
{
	return memory;
}
int is_due(mono_t when)
{
	return 1;
}
void drop_ins_outdate(void)
{
}
void spares_outdate(void)
{
}
struct local *machine_local(const char *name)
{
	static struct local local;

	return &local;
}
const char *node_name(unsigned node)
{
	return "a";
}
void packaged_tell(enum daemon_weight weight, json_t *fields, const char *fmt, ...)
{
	fail();
}

static void page_tell(int after, int last, int version)
{
	json_t *answer = json_pack("{s:{s:i, s:b}, s:i, s:i, s:s}", "facts", "version", version,
				   "quorate", 1, "after", after, "last", last, "entries", "");

	mirror_settle();
	page_comes(NULL, answer, NULL);
	json_decref(answer);
}

/* S5: the rest may say that a package runs elsewhere. */
static void a_part_of_the_table_is_not_current(void **state)
{
	page_tell(0, 3, 3);
	assert_true(packaged.is_current);
	page_tell(3, 5, 9);
	assert_true(!packaged.is_current && packaged.version == 3);
	page_tell(5, 9, 9);
	assert_true(packaged.is_current && packaged.version == 9);
}

static void entries_tell(const uint8_t *entries, size_t bytes)
{
	static char coded[8 * PACKAGE_TEXT_MAX];
	const json_int_t last = packaged.version + 1;
	json_t *answer;

	sodium_bin2hex(coded, sizeof coded, entries, bytes);
	answer = json_pack("{s:{s:I, s:b}, s:I, s:I, s:s}", "facts", "version", last, "quorate", 1,
			   "after", last - 1, "last", last, "entries", coded);
	mirror_settle();
	page_comes(NULL, answer, NULL);
	json_decref(answer);
}

/* S5: the log may end after any entry of a write. Half of one file and half of another could name anything. */
static void a_write_that_is_cut_short_leaves_a_whole_text(void **state)
{
	static char texts[2][3 * TABLE_VALUE_MAX];
	static uint8_t entries[4 * PACKAGE_TEXT_MAX];

	for (int i = 0; i < 2; i++) {
		struct bytes_out out = bytes_out(entries, sizeof entries);
		struct table_entry entry;
		struct bytes_in in;

		snprintf(texts[i], sizeof texts[i], "package_name db\nnode_name %c\n#%*d\n",
			 'a' + i, 2 * TABLE_VALUE_MAX, i);
		assert_true(mirror_text_out(&out, 0, texts[i], &(struct package_state){}));
		in = bytes_in(entries, (size_t)(out.at - entries));
		for (const uint8_t *from = entries; table_entry_in(&in, &entry); from = in.at) {
			entries_tell(from, (size_t)(in.at - from));
			assert_true(i == 0 || strcmp(packaged.texts[0], texts[0]) == 0 ||
				    strcmp(packaged.texts[0], texts[1]) == 0);
		}
		assert_string_equal(packaged.texts[0], texts[i]);
	}
}

static void start_tell(int since)
{
	json_t *answer = json_pack("{s:{s:i, s:i}, s:i, s:i, s:s}", "facts", "version", 0, "since",
				   since, "after", 0, "last", 0, "entries", "");

	mirror_settle();
	page_comes(NULL, answer, NULL);
	json_decref(answer);
}

/* S5: the new file may guard a disk of which the old one knows nothing. */
static void the_configuration_is_old_while_its_file_cannot_be_read(void **state)
{
	file_rc = RC_CONFIG;
	start_tell(1);
	assert_true(packaged.has_old_config);
	file_rc = 0;
	start_tell(1);
	assert_false(packaged.has_old_config);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_part_of_the_table_is_not_current),
		cmocka_unit_test(a_write_that_is_cut_short_leaves_a_whole_text),
		cmocka_unit_test(the_configuration_is_old_while_its_file_cannot_be_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
