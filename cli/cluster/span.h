/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * span.h - the times of a forecast, for humans and for programs.
 *
 * Callers: cmcheckconf, `holdfast quorum explain`.
 */
#ifndef HOLDFAST_CLI_SPAN_H
#define HOLDFAST_CLI_SPAN_H

#include <jansson.h>

#include "base/forecast.h"

enum { SPAN_TEXT_BYTES = 64 };

/* Seconds: "2.5", or "2 to 6.5". Returns `text`. */
const char *span_text(struct forecast_span span, char text[SPAN_TEXT_BYTES]);

/* The whole chain of one method, as a new object. */
json_t *span_chain_json(const struct forecast *forecast, const struct forecast_proof *proof);

#endif
