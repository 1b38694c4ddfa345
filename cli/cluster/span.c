/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * span.c - the times of a forecast; see span.h.
 */
#include "cli/cluster/span.h"

#include <stdio.h>

const char *span_text(struct forecast_span span, char text[SPAN_TEXT_BYTES])
{
	double least = (double)span.least_ms / 1000, most = (double)span.most_ms / 1000;

	if (span.least_ms == span.most_ms)
		snprintf(text, SPAN_TEXT_BYTES, "%.9g", least);
	else
		snprintf(text, SPAN_TEXT_BYTES, "%.9g to %.9g", least, most);
	return text;
}

static json_t *span_json(struct forecast_span span)
{
	return json_pack("{s:I, s:I}", "least_ms", (json_int_t)span.least_ms, "most_ms",
			 (json_int_t)span.most_ms);
}

json_t *span_chain_json(const struct forecast *forecast, const struct forecast_proof *proof)
{
	json_t *chain = json_pack("{s:s, s:s, s:s, s:o, s:o, s:o, s:o}", "kind", "chain", "method",
				  proof->method, "proves", proof->proves, "detect",
				  span_json(forecast->detect), "decide",
				  span_json(forecast->decide), "prove", span_json(proof->prove),
				  "start", span_json(forecast->start));

	json_object_update_new(chain, span_json(proof->total));
	return chain;
}
