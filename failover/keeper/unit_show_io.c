/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_show_io.c - asks systemd about units, and reads its answers; see unit.h.
 */
#include <string.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/clock.h"

enum { ANSWER_MS = 3000, AGAIN_MS = 50 };

int systemctl(const char *verb, const char *option, const char *name, char *out, struct err *err)
{
	const char *const argv[] = { "systemctl", verb, option, "--", name, NULL };

	return keeper_run(argv, out, SHOWN_BYTES - 1, err) ? RC_STATE : 0;
}

/* systemd does not answer while it re-executes itself. */
int unit_properties_show(const char *name, const char *option, char shown[SHOWN_BYTES],
			 struct err *err)
{
	const mono_t until = mono_add_ms(clock_now(), ANSWER_MS);

	shown[0] = '\n';
	while (systemctl("show", option, name, shown + 1, err)) {
		if (mono_reached(clock_now(), until))
			return err->rc;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return 0;
}

int unit_show(const char *name, char shown[SHOWN_BYTES], struct err *err)
{
	return unit_properties_show(
		name,
		"--property=Id,Job,RefuseManualStop,PAMName,"
		"LoadState,ActiveState,SubState,UnitFileState,ControlGroup,Accept,"
		"TriggeredBy,WantedBy,RequiredBy,BoundBy,UpheldBy",
		shown, err);
}

int unit_triggers_show(const char *name, char shown[SHOWN_BYTES], struct err *err)
{
	return unit_properties_show(name, "--property=Triggers", shown, err);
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

int unit_triggered_show(const char *name, char shown[SHOWN_BYTES], struct err *err)
{
	const char *kind = strrchr(name, '.');

	shown[0] = '\0';
	if (!kind || strcmp(kind, ".service") == 0)
		return 0;
	if (unit_show(name, shown, err))
		return err->rc;
	if (!strstr(shown, "\nAccept=yes\n"))
		return unit_triggers_show(name, shown, err);
	snprintf(shown, SHOWN_BYTES, "\nTriggers=%.*s@[0-9]*.service\n",
		 (int)((strchr(name, '@') ?: kind) - name), name);
	return 0;
}

int unit_parts_add(const char *whole, int is_part, json_t *parts, struct err *err)
{
	static const char *const keys[] = { "\nConsistsOf=", "\nBoundBy=", "\nRequiredBy=",
					    "\nRequisiteOf=", "\nPropagatesStopTo=" };
	char shown[SHOWN_BYTES];
	struct names names;

	if (unit_properties_show(
		    whole, "--property=ConsistsOf,BoundBy,RequiredBy,RequisiteOf,PropagatesStopTo",
		    shown, err))
		return err->rc;
	if (strlen(shown) + 2 >= SHOWN_BYTES)
		return err_set(err, RC_CONFIG, "spread them over several targets",
			       "%.100s has too many parts", whole);
	for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
		FOR_EACH_NAME (name, &names, shown, keys[k])
			if (!json_object_get(parts, name) &&
			    json_object_set_new(parts, name, json_true()) == 0 &&
			    unit_parts_add(name, 1, parts, err))
				return err->rc;
	}
	if (is_part && unit_triggered_show(whole, shown, err))
		return err->rc;
	FOR_EACH_NAME (name, &names, shown, "\nTriggers=")
		json_object_set_new(parts, name, json_true());
	return 0;
}
