/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * lines.c - see lines.h.
 */
#include "base/lines.h"

#include <string.h>

#include "base/text.h"

/* What word processors and web pages put in the place of blanks and quotes. */
static const struct lookalike {
	const char *bytes, *name;
	char meant;
} lookalikes[] = {
	{ "\u00a0", "a no-break space (U+00A0)", ' ' },
	{ "\u2007", "a no-break space (U+2007)", ' ' },
	{ "\u202f", "a no-break space (U+202F)", ' ' },
	{ "\u200b", "a zero-width space (U+200B)", ' ' },
	{ "\u3000", "an ideographic space (U+3000)", ' ' },
	{ "\u2018", "a curly quote (U+2018)", '\'' },
	{ "\u2019", "a curly quote (U+2019)", '\'' },
	{ "\u201a", "a curly quote (U+201A)", '\'' },
	{ "\u201c", "a curly quote (U+201C)", '"' },
	{ "\u201d", "a curly quote (U+201D)", '"' },
	{ "\u201e", "a curly quote (U+201E)", '"' },
};

static bool begins_with(const char *text, size_t size, const char *prefix)
{
	return size >= strlen(prefix) && memcmp(text, prefix, strlen(prefix)) == 0;
}

static const struct lookalike *lookalike_at(const char *text, size_t size)
{
	if (!size || (unsigned char)*text < 0x80)
		return nullptr;
	for (size_t i = 0; i < sizeof lookalikes / sizeof *lookalikes; i++)
		if (begins_with(text, size, lookalikes[i].bytes))
			return &lookalikes[i];
	return nullptr;
}

const char *lookalike_name(const char *text, size_t size)
{
	const struct lookalike *found = lookalike_at(text, size);

	return found ? found->name : nullptr;
}

bool lines_next(struct lines *lines, struct line *line)
{
	if (lines->at == lines->size)
		return false;
	const char *start = lines->data + lines->at;
	const size_t left = lines->size - lines->at;
	const char *end = memchr(start, '\n', left);

	*line = (struct line){ start, end ? (size_t)(end - start) : left };
	lines->at += line->size + (end != nullptr);
	lines->number++;
	while (line->size && start[line->size - 1] == '\r')
		line->size--;
	/* On any line, because files get concatenated. */
	while (begins_with(line->data, line->size, BYTE_ORDER_MARK)) {
		line->data += strlen(BYTE_ORDER_MARK);
		line->size -= strlen(BYTE_ORDER_MARK);
	}
	return true;
}

struct scan {
	size_t comment;		    /* its offset, or the size of the line */
	const char *fault, *remedy; /* the first fault before the comment, or nullptr */
	size_t fault_at;
};

static void fault_note(struct scan *scan, size_t at, const char *fault, const char *remedy)
{
	if (!scan->fault)
		*scan = (struct scan){ scan->comment, fault, remedy, at };
}

static struct scan line_scan(const struct line *line, enum line_syntax syntax)
{
	static const char retype_quote[] = "type a straight quote; if the character is meant, put "
					   "straight quotes around the value";
	struct scan scan = { .comment = line->size };
	const struct lookalike *closing = nullptr; /* of the quote that is open */
	size_t closing_at = 0;
	char quote = 0, before = ' ';

	for (size_t at = 0, width; at < line->size; before = line->data[at], at += width) {
		const char *c = line->data + at;
		const size_t left = line->size - at, length = text_utf8_length(c, left);
		const struct lookalike *odd = lookalike_at(c, left);
		const bool begins_word = !quote && (before == ' ' || before == '\t');

		width = length ? length : 1;
		if (*c == '\0')
			fault_note(&scan, at, "a NUL byte", "save the file as UTF-8 text");
		if (syntax == LINES_VERBATIM)
			continue;
		if (begins_word && *c == '#') {
			scan.comment = at;
			break;
		}
		if (!length && !quote && syntax == LINES_SETTINGS) {
			fault_note(&scan, at, "a byte that is not UTF-8", "save the file as UTF-8");
		} else if (odd && odd->meant == ' ') {
			fault_note(&scan, at, odd->name, "type an ordinary blank in its place");
		} else if (odd && (begins_word || (!quote && before == '='))) {
			fault_note(&scan, at, odd->name, retype_quote);
		} else if (odd && odd->meant == quote) {
			closing = odd;
			closing_at = at;
		} else if (*c == '\\' && left > 1 && c[1] && strchr("\"'\\ ", c[1]) &&
			   (quote == '"' || (!quote && syntax == LINES_SHELL))) {
			width = 2;
		} else if (quote && *c == quote) {
			quote = 0;
			closing = nullptr;
		} else if (!quote && (*c == '"' || (*c == '\'' && syntax == LINES_SHELL))) {
			quote = *c;
		}
	}
	if (closing)
		fault_note(&scan, closing_at, closing->name, retype_quote);
	return scan;
}

size_t line_comment_offset(const struct line *line, enum line_syntax syntax)
{
	return line_scan(line, syntax).comment;
}

/* Comments travel in JSON, and are printed. */
static void comment_clean(char *text, size_t size)
{
	for (size_t at = 0, length; at < size; at += length ? length : 1) {
		const unsigned char c = (unsigned char)text[at];

		length = text_utf8_length(text + at, size - at);
		if (!length || (c < 0x20 && c != '\t') || c == 0x7f)
			text[at] = '?';
	}
}

/* Faults of the whole file. A NUL beside each of two ASCII characters is UTF-16 without a mark. */
static int encoding_check(const char *path, const char *text, size_t size, struct err *err)
{
	const char *cr = memchr(text, '\r', size);

	if (begins_with(text, size, "\xff\xfe") || begins_with(text, size, "\xfe\xff") ||
	    (size >= 4 && !text[0] == !text[2] && !text[1] == !text[3] && !text[0] != !text[1]))
		return err_set(err, RC_CONFIG,
			       "save it as UTF-8, or convert it: iconv -f UTF-16 -t UTF-8",
			       "%s:1: the file is UTF-16", path);
	if (cr && cr + 1 < text + size && !memchr(text, '\n', size))
		return err_set(err, RC_CONFIG, "save it with LF or CRLF line ends",
			       "%s:1: the lines end in a carriage return (CR) alone", path);
	return 0;
}

int lines_clean(const char *path, char *text, size_t *bytes, enum line_syntax syntax,
		struct err *err)
{
	struct lines lines = { .data = text, .size = *bytes };
	int rc = encoding_check(path, text, *bytes, err);
	char *out = text;

	for (struct line line; lines_next(&lines, &line);) {
		const struct scan scan = line_scan(&line, syntax);
		const bool has_end = text[lines.at - 1] == '\n';

		if (scan.fault && !rc)
			rc = err_set(err, RC_CONFIG, scan.remedy, "%s:%u:%zu: %s", path,
				     lines.number, scan.fault_at + 1, scan.fault);
		memmove(out, line.data, line.size);
		comment_clean(out + scan.comment, line.size - scan.comment);
		out += line.size;
		if (has_end)
			*out++ = '\n';
	}
	/* Also wipes what is left of a secret behind the shorter text. */
	memset(out, 0, (size_t)(text + *bytes - out) + 1);
	*bytes = (size_t)(out - text);
	return rc;
}
