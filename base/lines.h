/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * lines.h - split the text of a hand-edited file into lines, whichever editor saved it.
 *
 * Callers: conf.c, host/text_file.c, and whoever has such text from another source, such as stdin.
 *
 * Text is UTF-8. A byte order mark and CRLF line ends are dropped, and a comment may hold any
 * bytes. No other encoding is guessed. Text may be secret, so no error repeats any of it.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_LINES_H
#define HOLDFAST_LINES_H

#include <stddef.h>

#include "base/err.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum line_syntax {
	LINES_VERBATIM, /* passwords and the like: no comments, no quotes, any character */
	LINES_SETTINGS, /* "..." quotes; # at the start of a word begins a comment */
	LINES_SHELL,	/* the same, with '...' and with backslashes outside quotes */
};

/* Set `data` and `size`, and leave the rest zero. */
struct lines {
	const char *data;
	size_t size;
	size_t at;	 /* next byte to read */
	unsigned number; /* of the line last returned, from 1 */
};

/* Points into the text. It has no line end, and is not terminated by NUL. */
struct line {
	const char *data;
	size_t size;
};

/* False at the end of the text. */
bool lines_next(struct lines *lines, struct line *line);

/* Where the comment begins; line->size if there is none. */
size_t line_comment_offset(const struct line *line, enum line_syntax syntax);

/* Rewrite `text` in place without byte order marks, with LF line ends, with '?' for each byte of a
 * comment that is not printable UTF-8, and with a final NUL, for which there must be room.
 * Returns 0, or RC_CONFIG with `path` and the line of the first of these:
 *  - UTF-16, line ends of CR alone, or a NUL byte;
 *  - unless LINES_VERBATIM: a no-break space, or a curly quote where a straight one was meant;
 *  - for LINES_SETTINGS: bytes outside quotes that are not UTF-8.
 * The text is rewritten in either case. */
int lines_clean(const char *path, char *text, size_t *bytes, enum line_syntax syntax,
		struct err *err);

/* If `text` begins with a character that only looks like a blank or a quote, its name, such as
 * "a no-break space (U+00A0)". Else nullptr. */
const char *lookalike_name(const char *text, size_t size);

#endif
