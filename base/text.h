/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * text.h - make untrusted text safe for a terminal, a log and JSON.
 *
 * Callers: whoever shows or stores what another program or a device said.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_TEXT_H
#define HOLDFAST_TEXT_H

#include <stddef.h>

/* Copy as much of src as fits, clean it, and end it with NUL. Returns the length of the result.
 *  - Control characters become a space, newline and tab too. White space at both ends goes.
 *  - Bytes that are not UTF-8 become '?'. So do characters that show nothing or turn the direction
 *    of the text: by these one name can look like another.
 *  - A character is never cut in half.
 * dst may be src. size is at least 1. */
size_t text_clean(char *dst, size_t size, const char *src, size_t length);

/* Length of the UTF-8 sequence at `text` (RFC 3629: shortest form, no surrogates, up to U+10FFFF);
 * 0 when there is none. `left` is at least 1. */
size_t text_utf8_length(const char *text, size_t left);

#endif
