/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * table_page.h - entries of the table as the member `entries` of a request or an answer.
 *
 * Callers: clusterd and packaged.
 */
#ifndef HOLDFAST_TABLE_PAGE_H
#define HOLDFAST_TABLE_PAGE_H

#include <sodium.h>

#include "cluster/client/table_wire.h"
#include "host/json.h"

/* A new text with all that `out` has put into the page. */
static inline json_t *table_page_out(const uint8_t *page, const struct bytes_out *out)
{
	static char hex[2 * TABLE_PAGE_BYTES + 1];

	return json_string(sodium_bin2hex(hex, sizeof hex, page, (size_t)(out->at - page)));
}

/* Empty for what is no page. */
static inline struct bytes_in table_page_in(const json_t *object, uint8_t page[TABLE_PAGE_BYTES])
{
	const char *hex = member_text(object, "entries");
	size_t bytes;

	if (sodium_hex2bin(page, TABLE_PAGE_BYTES, hex, strlen(hex), NULL, &bytes, NULL) != 0)
		bytes = 0;
	return bytes_in(page, bytes);
}

#endif
