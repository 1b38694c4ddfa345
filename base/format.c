/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * format.c - strings in fixed buffers, and hexadecimal digits; see format.h.
 */
#include "base/format.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void text_join(char *text, size_t size, const char *separator, const char *format, ...)
{
	size_t used = strlen(text);
	va_list args;

	snprintf(text + used, size - used, "%s", used ? separator : "");
	used += strlen(text + used);
	va_start(args, format);
	vsnprintf(text + used, size - used, format, args);
	va_end(args);
}

void hex_write(const uint8_t *bytes, size_t count, char *text)
{
	text[0] = '\0';
	for (size_t i = 0; i < count; i++)
		snprintf(text + 2 * i, 3, "%02x", bytes[i]);
}

int hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}
