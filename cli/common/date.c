/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * date.c - see date.h.
 */
#include "cli/common/date.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define YEAR_10000_S INT64_C(253402300800)

static void date_put(int64_t time_s, struct tm *(*parts_of)(const time_t *, struct tm *),
		     const char *format, char *out, size_t size)
{
	time_t time = (time_t)time_s;
	struct tm parts;

	if (time_s >= YEAR_10000_S || !parts_of(&time, &parts) ||
	    strftime(out, size, format, &parts) == 0)
		snprintf(out, size, "?");
}

void date_day(int64_t time_s, char *out, size_t size)
{
	date_put(time_s, localtime_r, "%Y-%m-%d", out, size);
}

void date_time(int64_t time_s, char *out, size_t size)
{
	date_put(time_s, localtime_r, "%Y-%m-%d %H:%M:%S", out, size);
}

void date_time_utc(int64_t time_s, char *out, size_t size)
{
	date_put(time_s, gmtime_r, "%Y-%m-%d %H:%M:%S", out, size);
}

void date_iso(int64_t time_s, char *out, size_t size)
{
	date_put(time_s, gmtime_r, "%Y-%m-%dT%H:%M:%SZ", out, size);
}

/* ---- --since ---- */

/* "12h": so long ago. 0 when the text is no duration. */
static int duration_read(const char *text, int64_t *seconds)
{
	static const struct {
		char letter;
		int64_t seconds;
	} units[] = { { 's', 1 }, { 'm', 60 }, { 'h', 3600 }, { 'd', 86400 }, { 'w', 604800 } };
	size_t digits = strspn(text, "0123456789");

	if (digits == 0 || digits > 9 || strlen(text) != digits + 1)
		return 0;
	for (size_t i = 0; i < sizeof units / sizeof *units; i++)
		if (text[digits] == units[i].letter) {
			*seconds = strtoll(text, NULL, 10) * units[i].seconds;
			return 1;
		}
	return 0;
}

/* A moment in local time, or as the JSON of the history has it. 0 when the text is none. */
static int moment_read(const char *text, time_t now, int64_t *moment_s)
{
	static const char *const forms[] = { "%Y-%m-%dT%H:%M:%SZ", "%Y-%m-%d %H:%M:%S",
					     "%Y-%m-%dT%H:%M:%S",  "%Y-%m-%d %H:%M",
					     "%Y-%m-%d",	   "%H:%M" };

	for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
		struct tm tm = { 0 };
		const char *end;

		/* A time alone is one of today. */
		if (strcmp(forms[i], "%H:%M") == 0) {
			localtime_r(&now, &tm);
			tm.tm_sec = 0;
		}
		end = strptime(text, forms[i], &tm);
		if (!end || *end)
			continue;
		tm.tm_isdst = -1;
		*moment_s = (int64_t)(i == 0 ? timegm(&tm) : mktime(&tm));
		return 1;
	}
	return 0;
}

int date_since(const char *text, int64_t *since_s, struct err *err)
{
	time_t now = time(NULL);
	int64_t seconds;

	*since_s = 0;
	if (!text || moment_read(text, now, since_s))
		return 0;
	if (!duration_read(text, &seconds))
		return err_set(err, RC_CONFIG, NULL,
			       "--since %s: expected a duration (30m, 12h, 7d) or a time "
			       "(2026-05-02, \"2026-05-02 10:30\", 10:30)",
			       text);
	*since_s = (int64_t)now - seconds;
	return 0;
}
