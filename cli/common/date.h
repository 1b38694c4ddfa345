/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * date.h - moments of the wall clock in words, for humans and for JSON.
 *
 * Callers: every subcommand that shows when something was. An invalid time becomes "?".
 */
#ifndef HOLDFAST_CLI_DATE_H
#define HOLDFAST_CLI_DATE_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* In local time: "2026-05-02", and "2026-05-02 10:11:12". */
void date_day(int64_t time_s, char *out, size_t size);
void date_time(int64_t time_s, char *out, size_t size);

/* In UTC: "2026-05-02 10:11:12", and "2026-05-02T10:11:12Z". */
void date_time_utc(int64_t time_s, char *out, size_t size);
void date_iso(int64_t time_s, char *out, size_t size);

/* The value of --since, a duration or a moment, in seconds since 1970; 0 for NULL. Returns 0 or RC_CONFIG. */
int date_since(const char *text, int64_t *since_s, struct err *err);

#endif
