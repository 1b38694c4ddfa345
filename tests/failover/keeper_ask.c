/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: keeperclient
 *
 * keeper_ask.c - plays packaged for keeper.bash.
 *
 *	keeper_ask start|adopt|tell NAME STATE [proven=N|stop_ms=N|maintained=1|by_hand=1|resets=N]...	`start` reads stdin
 *	keeper_ask read|kill NAME
 *	keeper_ask await NAME PATTERN	until what `read` prints matches
 */
#include <fnmatch.h>
#include <stdlib.h>

#include "failover/client/keeper_io.h"
#include "host/clock.h"
#include "host/json.h"

static const char *name, *pattern;

/* "STATE FAILURE HALT_FAILURE alive|ended [STATUS/RESTARTS ...] TEXT" */
static const char *line_read(void)
{
	static char line[2048];
	struct keeper_report report;
	json_t *resources;
	int at;

	if (keeper_read(name, &report, &resources))
		return "absent";
	at = sprintf(line, "%s %s %s %s", copy_state_word(report.state),
		     failure_word(report.failure), failure_word(report.halt_failure),
		     report.is_alive ? "alive" : "ended");
	for (size_t i = 0; i < json_array_size(resources); i++)
		at += sprintf(line + at, " %s/%lld",
			      member_text(json_array_get(resources, i), "status"),
			      member_number(json_array_get(resources, i), "restarts"));
	sprintf(line + at, " %s", report.text);
	json_decref(resources);
	return line;
}

static void changed(const char *which)
{
	if (strcmp(which, name) == 0 && fnmatch(pattern, line_read(), FNM_EXTMATCH) == 0)
		exit(0);
}

static void give_up(uv_timer_t *)
{
	fprintf(stderr, "%s: never \"%s\", but \"%s\"\n", name, pattern, line_read());
	exit(1);
}

static unsigned given(char **words, const char *key, unsigned otherwise)
{
	for (; *words; words++)
		if (strncmp(*words, key, strlen(key)) == 0)
			return (unsigned)strtoul(*words + strlen(key), NULL, 10);
	return otherwise;
}

static int order_give(const char *verb, char **words, struct err *err)
{
	static char text[16384];
	const unsigned stop_ms = given(words, "stop_ms=", 0);
	struct keeper_order order = { .proven = given(words, "proven=", PROVEN_ALL),
				      .epoch = 42,
				      .stop_by = stop_ms ? mono_add_ms(clock_now(), stop_ms)
							 : MONO_NEVER,
				      .is_maintained = given(words, "maintained=", 0),
				      .is_by_hand = given(words, "by_hand=", 0),
				      .resets = given(words, "resets=", 0) };

	while (strcmp(copy_state_word(order.wanted), words[0]) != 0)
		order.wanted++;
	if (strcmp(verb, "tell") == 0)
		return keeper_tell(name, &order, err);
	if (strcmp(verb, "start") == 0 && fread(text, 1, sizeof text - 1, stdin))
		return keeper_start(name, text, &order, err);
	return keeper_start(name, NULL, &order, err);
}

int main(int argc, char **argv)
{
	struct err err = { 0 };
	uv_timer_t timer;

	if (argc < 3)
		return 2;
	name = argv[2];
	pattern = argv[3];
	if (strcmp(argv[1], "read") == 0) {
		puts(line_read());
	} else if (strcmp(argv[1], "kill") == 0) {
		keeper_kill(name);
	} else if (strcmp(argv[1], "await") != 0) {
		order_give(argv[1], argv + 3, &err);
	} else if (keepers_watch(uv_default_loop(), changed, &err) == 0) {
		uv_timer_init(uv_default_loop(), &timer);
		uv_timer_start(&timer, give_up, 1000ULL * given(environ, "PATIENCE=", 120), 0);
		uv_run(uv_default_loop(), UV_RUN_DEFAULT);
	}
	if (err.rc)
		fprintf(stderr, "%s\n", err.text);
	return err.rc != 0;
}
