/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_show_io.c - asks systemd about units, and reads its answers; see unit.h.
 */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "failover/client/awake_io.h"
#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/clock.h"

enum { ANSWER_MS = 3000, AGAIN_MS = 50, LONG_BYTES = 1024, NAMES_MAX = 1024, RESETS_MAX = 256 };

enum { SILENT_MS = 60000, SILENT_AGAIN_MS = 250, TRIES_MAX = 20 };

/* systemd does not answer while it re-executes itself, as after an upgrade of libc. */
static int is_silent(void)
{
	const char *const argv[] = { "systemctl", "show", "--property=Version", NULL };
	char version[LONG_BYTES];
	struct err ignored;

	return access("/run/systemd/system", F_OK) == 0 &&
	       keeper_run(argv, version, sizeof version, &ignored);
}

/* Returns whether there was a silence, and it has ended. */
static int silence_await(void)
{
	const mono_t until = awake_after(SILENT_MS);
	int was_silent = 0;

	for (; is_silent(); was_silent = 1) {
		if (mono_reached(awake_now(), until))
			return 0;
		clock_sleep_until(mono_add_ms(clock_now(), SILENT_AGAIN_MS));
	}
	return was_silent;
}

/* It changes with each re-execution, which cuts all clients off and makes this socket anew. */
static int64_t socket_stamp(void)
{
	struct stat st = { 0 };

	stat("/run/systemd/private", &st);
	return st.st_mtim.tv_sec * INT64_C(1000000000) + st.st_mtim.tv_nsec;
}

/* S11: without --all a pattern misses the inactive units, and those may have processes. Each verb in use may be repeated. */
int systemctl(const char *verb, const char *option, const char *name, char *out, struct err *err)
{
	char id[UNIT_NAME_BYTES];
	const char *unit = name && name[unit_stem_length(name)] ? unit_id(name, id) : name;
	const char *const argv[] = { "systemctl", verb, option, "--all", "--", unit, NULL };

	for (int tries = 0; tries < TRIES_MAX; tries++) {
		const int64_t stamp = socket_stamp();

		if (keeper_run(argv, out, SHOWN_BYTES - 1, err) == 0)
			return 0;
		if (!silence_await() && socket_stamp() == stamp)
			break;
	}
	return RC_STATE;
}

/* A question does no harm, so it is repeated after any failure. */
int unit_properties_show(const char *name, const char *option, char shown[SHOWN_BYTES],
			 struct err *err)
{
	const mono_t until = awake_after(ANSWER_MS);

	shown[0] = '\n';
	while (systemctl("show", option, name, shown + 1, err)) {
		if (mono_reached(awake_now(), until))
			return err->rc;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return 0;
}

int unit_show(const char *name, char shown[SHOWN_BYTES], struct err *err)
{
	return unit_properties_show(
		name,
		"--property=Id,Names,Job,RefuseManualStop,PAMName,"
		"LoadState,ActiveState,SubState,UnitFileState,ControlGroup,Accept,"
		"TriggeredBy,WantedBy,RequiredBy,BoundBy,UpheldBy,Upholds,OnSuccessOf,OnFailureOf",
		shown, err);
}

/* systemctl quotes a name that has a backslash, and doubles that. */
const char *unit_names_next(struct names *names)
{
	char *name = strsep(&names->rest, " "), *to = name;

	if (!name || *name != '"')
		return name && *name ? name : NULL;
	for (const char *at = name + 1; *at && *at != '"'; at++) {
		at += at[0] == '\\' && at[1];
		*to++ = *at;
	}
	*to = '\0';
	return name;
}

const char *unit_names_first(struct names *names, const char *shown, const char *key)
{
	const char *line = strstr(shown, key);

	line = line ? line + strlen(key) : "";
	names->rest = names->text;
	snprintf(names->rest, sizeof names->text, "%.*s", (int)strcspn(line, "\n"), line);
	return unit_names_next(names);
}

int unit_is_trigger(const char *name)
{
	const char *kind = strrchr(name, '.') ?: "";

	return strcmp(kind, ".socket") == 0 || strcmp(kind, ".timer") == 0 ||
	       strcmp(kind, ".path") == 0;
}

int unit_triggered_show(const char *name, char shown[SHOWN_BYTES], struct err *err)
{
	const char *kind = strrchr(name, '.');

	shown[0] = '\0';
	if (!unit_is_trigger(name))
		return 0;
	if (unit_show(name, shown, err))
		return err->rc;
	if (!strstr(shown, "\nAccept=yes\n"))
		return unit_properties_show(name, "--property=Triggers", shown, err);
	snprintf(shown, SHOWN_BYTES, "\nTriggers=%.*s" CONNECTIONS "\n",
		 (int)((strchr(name, '@') ?: kind) - name), name);
	return 0;
}

#define PARTS "--property=ConsistsOf,BoundBy,RequiredBy,RequisiteOf,PropagatesStopTo,TriggeredBy"

static const char *const part_keys[] = {
	"\nConsistsOf=",  "\nBoundBy=", "\nRequiredBy=", "\nRequisiteOf=", "\nPropagatesStopTo=",
	"\nTriggeredBy=", NULL
};

static void failures_reset(const char *shown, const char *key)
{
	const char *argv[NAMES_MAX + 1] = { "systemctl", "reset-failed", "--" };
	struct names names;
	struct err ignored;
	size_t count = 3;

	FOR_EACH_NAME (name, &names, shown, key)
		if (count < NAMES_MAX)
			argv[count++] = name;
	if (count > 3)
		launch_run(&(struct launch){ .argv = argv, .is_quiet = 1 }, &ignored);
}

/* Any client of a socket can leave failed units, which stay parts until they are reset.
 * RC_CONFIG: `shown` has only those that fit. */
static int parts_show(const char *whole, char shown[SHOWN_BYTES], struct err *err)
{
	uint32_t before = 0;
	size_t bytes = 0;

	if (strchr(whole, '*'))
		systemctl("reset-failed", "--quiet", whole, NULL, err);
	for (int resets = 0; resets < RESETS_MAX; resets++) {
		const int was_whole = resets && bytes + 2 < SHOWN_BYTES;

		if (unit_properties_show(whole, PARTS, shown, err))
			return err->rc;
		bytes = strlen(shown);
		if (bytes < LONG_BYTES || (was_whole && bytes + 2 < SHOWN_BYTES))
			return 0;
		if (crc32c(shown, bytes) == before)
			break;
		before = crc32c(shown, bytes);
		for (const char *const *key = part_keys; *key; key++)
			failures_reset(shown, *key);
	}
	while (bytes && shown[bytes] != ' ' && shown[bytes] != '\n')
		bytes--;
	shown[bytes] = '\0';
	return err_set(err, RC_CONFIG, "spread them over several targets",
		       "%.100s has too many parts: their names may take %d bytes", whole,
		       SHOWN_BYTES);
}

/* A pattern has such a line for each of its units. After an error the others are still added. */
static int lines_add(const char *shown, const char *key, json_t *parts, struct err *err)
{
	struct names names;
	struct err why;
	int rc = 0;

	for (; (shown = strstr(shown, key)); shown++) {
		FOR_EACH_NAME (name, &names, shown, key)
			if (!json_object_get(parts, name) &&
			    json_object_set_new(parts, name, json_true()) == 0 && !rc &&
			    unit_parts_add(name, parts, &why))
				rc = (*err = why).rc;
	}
	return rc;
}

int unit_parts_add(const char *whole, json_t *parts, struct err *err)
{
	char shown[SHOWN_BYTES];
	int rc;

	if (unit_triggered_show(whole, shown, err) || lines_add(shown, "\nTriggers=", parts, err))
		return err->rc;
	rc = parts_show(whole, shown, err);
	for (const char *const *key = part_keys; *key && (!rc || rc == RC_CONFIG); key++)
		if (lines_add(shown, *key, parts, err))
			rc = err->rc;
	return rc;
}
