/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_fence_outlets.c - outlets that the cluster file has twice, in whatever words: by the address of the
 * device, by a name of the outlet, for two targets and for one. No agent runs.
 *
 * LINK: fencer host base pkg:jansson cli/fence/fence_outlets.c cli/fence/fence_plugs.c cli/fence/fence_view.c cli/common/date.c cli/common/output.c cli/common/output_text.c cli/common/output_json.c
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cli/common/command.h"
#include "cli/fence/fence_outlets.h"
#include "fence-agents/fencer/fence_conf_parse.h"

#define DEVICE(name, ip, more)                                                                     \
	"FENCE_DEVICE " name "\nFENCE_AGENT fence_pdu\nFENCE_OPTION ip " ip "\n" more
#define PORT(port) "FENCE_OPTION ipport " port "\n"
#define SWITCH(number) "FENCE_OPTION switch " number "\n"
#define NODE(name, levels) "NODE_NAME " name "\n" levels
#define LEVEL(number, plugs) "FENCE_LEVEL " number " " plugs "\n"

/* main.c's; nothing is to be warned of here. */
void cli_warn(const struct cli *, const char *fmt, ...)
{
	fail_msg("%s", fmt);
}

struct outlets_case {
	const char *conf;
	const char *names[2]; /* that the device has for the first plug of the first target */
	const char *wanted;   /* all doubts of a test of the first target, a line each */
};

static const struct outlets_case cases[] = {
	/* The address in two ways. */
	{ DEVICE("a", "127.0.0.1", PORT("161")) DEVICE("b", "localhost", PORT("161"))
		  NODE("n1", LEVEL("1", "a:7")) NODE("n2", LEVEL("1", "b:7")),
	  { 0 },
	  "a:7 cuts the power of both n1 and n2\n" },
	{ DEVICE("a", "127.0.0.1", PORT("161")) DEVICE("b", "localhost", PORT("162"))
		  NODE("n1", LEVEL("1", "a:7")) NODE("n2", LEVEL("1", "b:7")),
	  { 0 },
	  "" },
	{ DEVICE("a", "127.0.0.1", SWITCH("1")) DEVICE("b", "127.0.0.1", SWITCH("2"))
		  NODE("n1", LEVEL("1", "a:7")) NODE("n2", LEVEL("1", "b:7")),
	  { 0 },
	  "" },
	/* The outlet by number and by name, whichever of them was asked. */
	{ DEVICE("a", "127.0.0.1", "") NODE("n1", LEVEL("1", "a:7"))
		  NODE("n2", LEVEL("1", "a:web")),
	  { "web" },
	  "a:7 cuts the power of both n1 and n2\n" },
	{ DEVICE("a", "127.0.0.1", "") NODE("n1", LEVEL("1", "a:web"))
		  NODE("n2", LEVEL("1", "a:6,7")),
	  { "7", "web" },
	  "a:web cuts the power of both n1 and n2\n" },
	/* What can be a number is none of the names. */
	{ DEVICE("a", "127.0.0.1", "") NODE("n1", LEVEL("1", "a:7")) NODE("n2", LEVEL("1", "a:8")),
	  { "8" },
	  "" },
	/* One target, and one outlet for both of its power supplies. */
	{ DEVICE("a", "127.0.0.1", "") DEVICE("b", "localhost", "")
		  NODE("n1", LEVEL("1", "a:7 b:7")),
	  { 0 },
	  "level 1 of n1 has one outlet twice, as a:7 and b:7: what feeds it beside that stays "
	  "on\n" },
	{ DEVICE("a", "127.0.0.1", "") NODE("n1", LEVEL("1", "a:7") LEVEL("2", "a:6,7")),
	  { 0 },
	  "level 2 of n1 cuts an outlet by a:6,7 that level 1 cuts by a:7: it is no second way\n" },
};

static void doubts_write(const struct fence_conf *conf, const struct fence_doubts *doubts,
			 char *out, size_t size)
{
	size_t used = 0;

	out[0] = '\0';
	for (size_t i = 0; i < doubts->count; i++) {
		char text[512];

		fence_doubt_text(conf, &doubts->items[i], text, sizeof text);
		used += (size_t)snprintf(out + used, size - used, "%s\n", text);
		assert_true(used < size);
	}
}

static void test_outlets(void **)
{
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		const struct outlets_case *c = &cases[i];
		struct fencer_found found = { 0 };
		struct fencer_leg_report legs[2] = { { .leg = 0, .found = &found }, { .leg = 1 } };
		struct fencer_target_report target = { .legs = legs };
		struct fencer_report report = { .targets = &target, .targets_count = 1 };
		struct fence_conf_secret secret;
		struct fence_doubts doubts;
		struct fence_conf *conf;
		struct err err = { 0 };
		char text[1024];

		assert_int_equal(
			fence_conf_parse("f", c->conf, strlen(c->conf), &conf, &secret, &err), 0);
		target.legs_count = conf->targets[0].legs_count;
		for (size_t k = 0; k < 2 && c->names[k]; k++) {
			snprintf(found.names[k].plug, sizeof found.names[k].plug, "%s",
				 conf->targets[0].legs[0].plugs);
			snprintf(found.names[k].name, sizeof found.names[k].name, "%s",
				 c->names[k]);
			found.names_count++;
		}
		fence_doubts_find(&doubts, conf, &report);
		doubts_write(conf, &doubts, text, sizeof text);
		assert_string_equal(text, c->wanted);
		fence_doubts_free(&doubts);
		fence_conf_free(conf);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_outlets),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
