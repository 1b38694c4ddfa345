/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * text.c - cleaning of foreign text; see text.h.
 */
#include "base/text.h"

#include <stdint.h>
#include <string.h>

size_t text_utf8_length(const char *text, size_t left)
{
	const unsigned char *s = (const unsigned char *)text;
	unsigned char low = 0x80, high = 0xbf;
	size_t need;

	if (s[0] < 0x80)
		return 1;
	if (s[0] >= 0xc2 && s[0] <= 0xdf)
		need = 2;
	else if (s[0] >= 0xe0 && s[0] <= 0xef)
		need = 3;
	else if (s[0] >= 0xf0 && s[0] <= 0xf4)
		need = 4;
	else
		return 0;
	if (need > left)
		return 0;
	if (s[0] == 0xe0)
		low = 0xa0;
	else if (s[0] == 0xed)
		high = 0x9f;
	else if (s[0] == 0xf0)
		low = 0x90;
	else if (s[0] == 0xf4)
		high = 0x8f;
	if (s[1] < low || s[1] > high)
		return 0;
	for (size_t i = 2; i < need; i++)
		if (s[i] < 0x80 || s[i] > 0xbf)
			return 0;
	return need;
}

/* C0, DEL and C1 (U+0080..U+009F, which some terminals obey). */
static int is_control(const unsigned char *s, size_t length)
{
	return (length == 1 && (s[0] < 0x20 || s[0] == 0x7f)) ||
	       (length == 2 && s[0] == 0xc2 && s[1] < 0xa0);
}

/* Unicode's marks of direction and of order, joiners, fillers, tags and the like: what is printed and not
 * seen. */
static int is_unseen(const unsigned char *s, size_t length)
{
	static const struct {
		uint32_t first, last;
	} ranges[] = {
		{ 0x00ad, 0x00ad },   { 0x034f, 0x034f }, { 0x061c, 0x061c }, { 0x115f, 0x1160 },
		{ 0x17b4, 0x17b5 },   { 0x180b, 0x180f }, { 0x200b, 0x200f }, { 0x2028, 0x202e },
		{ 0x2060, 0x206f },   { 0x2800, 0x2800 }, { 0x3164, 0x3164 }, { 0xfe00, 0xfe0f },
		{ 0xfeff, 0xfeff },   { 0xffa0, 0xffa0 }, { 0xfff0, 0xfffb }, { 0x1d173, 0x1d17a },
		{ 0xe0000, 0xe0fff },
	};
	uint32_t code = s[0] & (0xffu >> (length + 1));

	if (length < 2)
		return 0;
	for (size_t i = 1; i < length; i++)
		code = code << 6 | (s[i] & 0x3f);
	for (size_t i = 0; i < sizeof ranges / sizeof ranges[0]; i++)
		if (code >= ranges[i].first && code <= ranges[i].last)
			return 1;
	return 0;
}

size_t text_clean(char *dst, size_t size, const char *src, size_t length)
{
	const unsigned char *s = (const unsigned char *)src;
	size_t out = 0;

	for (size_t i = 0; i < length;) {
		size_t n = text_utf8_length(src + i, length - i);
		int blank = n > 0 && (is_control(s + i, n) || s[i] == ' ');
		int unseen = n > 0 && is_unseen(s + i, n);
		size_t width = n == 0 || blank || unseen ? 1 : n;

		if (out + width >= size)
			break;
		if (blank) {
			if (out > 0)
				dst[out++] = ' ';
		} else if (n == 0 || unseen) {
			dst[out++] = '?';
		} else {
			memmove(dst + out, s + i, n);
			out += n;
		}
		i += n > 0 ? n : 1;
	}
	while (out > 0 && dst[out - 1] == ' ')
		out--;
	dst[out] = '\0';
	return out;
}
