/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * date.c - see date.h.
 */
#include "cli/common/date.h"

#include <ctype.h>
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

/* Parse a time as Holdfast prints it: local, or UTC with a final Z. Fractions of a second are
 * dropped. A time without a date is the latest such time that is not in the future. */
static bool moment_read(const char *text, time_t now, int64_t *moment_s)
{
	static const struct {
		const char *format;
		bool has_date, has_seconds;
	} forms[] = {
		{ "%Y-%m-%dT%H:%M:%S", true, true }, { "%Y-%m-%d %H:%M:%S", true, true },
		{ "%Y-%m-%d %H:%M", true, false },   { "%Y-%m-%d", true, false },
		{ "%H:%M:%S", false, true },	     { "%H:%M", false, false },
	};

	for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
		struct tm tm = {}, day_before;
		const char *end;

		if (!forms[i].has_date)
			localtime_r(&now, &tm);
		tm.tm_sec = 0;
		end = strptime(text, forms[i].format, &tm);
		if (!end)
			continue;
		if (forms[i].has_seconds && end[0] == '.' && isdigit((unsigned char)end[1]))
			end += 1 + strspn(end + 1, "0123456789");
		if (forms[i].has_date && strcmp(end, "Z") == 0) {
			*moment_s = timegm(&tm);
			return true;
		}
		if (*end)
			continue;
		tm.tm_isdst = -1;
		day_before = tm;
		day_before.tm_mday--;
		*moment_s = mktime(&tm);
		if (!forms[i].has_date && *moment_s > now)
			*moment_s = mktime(&day_before);
		return true;
	}
	return false;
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
			       "(2026-05-02, \"2026-05-02 10:30\", 10:30, 10:30:15.250)",
			       text);
	*since_s = (int64_t)now - seconds;
	return 0;
}
