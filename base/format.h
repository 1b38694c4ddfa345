/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * format.h - build a string piece by piece in a fixed buffer, and hexadecimal digits.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_FORMAT_H
#define HOLDFAST_FORMAT_H

#include <stddef.h>
#include <stdint.h>

/* Append to the string in `text`, with `separator` first unless the string is empty. What does not
 * fit into `size` bytes is cut off. */
void text_join(char *text, size_t size, const char *separator, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* text_append(text, size, format, ...): the same without a separator. */
#define text_append(text, size, ...) text_join(text, size, "", __VA_ARGS__)

/* Two lower-case digits for each byte; `text` has room for 2 * count + 1 bytes. */
void hex_write(const uint8_t *bytes, size_t count, char *text);

/* The value of a hexadecimal digit in either case, or -1. */
int hex_digit(char c);

#endif
