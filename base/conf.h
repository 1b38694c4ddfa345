/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * conf.h - the `NAME value` dialect of the cluster file: its words, not its meaning.
 *
 * Callers: every reader of a configuration file (today: of its fence section). The lexer knows no
 * names; what a name means, and how many values it takes, is the caller's business.
 *
 *	NODE_NAME	node1			# from here on a comment
 *	FENCE_OPTION	password	"blank, # and \" and \\ inside"
 *
 * One setting a line: a NAME (a letter, then letters, digits and `_`), then one value or more,
 * separated by blanks and tabs. The NAME is returned in capitals. `"..."` makes a word of
 * whatever is between the quotes; inside, \" is a quote and \\ a backslash, and no other
 * backslash is allowed. Quotes stand around a whole word, never in the middle of one. `#` where a
 * word would begin starts a comment. Before the comment a line holds at most CONF_LINE_MAX bytes,
 * and no control character but the tab. lines.h has the line ends.
 *
 * Bytes above 127 are ordinary here, so that a stored configuration keeps loading. No-break
 * spaces and curly quotes are refused where a file comes in, by host/text_file.h.
 *
 * Values may be secrets. So an error names the setting and never repeats its value.
 * Columns count bytes, from 1.
 * Ownership: the reader points into the caller's buffer; the words of a setting live in the
 * reader until the next conf_next(). Call conf_reader_wipe() when values may be secret.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_CONF_H
#define HOLDFAST_CONF_H

#include <stddef.h>
#include <stdint.h>

#include "base/lines.h"

enum {
	CONF_LINE_MAX = 4096,
	/* Words that fit in a line: one byte and one blank each. */
	CONF_WORDS_MAX = CONF_LINE_MAX / 2,
	CONF_SHOWN_MAX = 64,
};

struct conf_word {
	uint16_t offset; /* into conf_reader.text */
	uint16_t length;
	uint16_t column; /* where it begins, its quote included */
};

/* What is wrong and where. `word` is what was met, in printable form and harmless to show. */
struct conf_fault {
	unsigned line, column;
	char word[CONF_SHOWN_MAX];
	const char *problem;  /* static text: "quote is never closed" */
	const char *expected; /* static text: "a closing \"" */
	char limit[32];	      /* room for an `expected` that has a number in it */
};

struct conf_reader {
	struct lines lines;
	/* For package files, set after the init: a name keeps its letter case, may have `/`, and
	 * may lack a value. A lone backslash stands for itself. */
	int is_lenient;
	const char *source;  /* the line as it was written, to which the columns refer */
	unsigned line;	     /* of the setting last returned */
	unsigned end_column; /* just behind its last word: where one more would have begun */
	size_t words_count;  /* name included, so at least 2 after conf_next() returned 1 */
	struct conf_word words[CONF_WORDS_MAX];
	char text[CONF_LINE_MAX + 1]; /* the words without quotes, each ended by NUL */
};

/* Start reading a buffer, which must outlive the reader. NUL bytes in it are faults. */
void conf_reader_init(struct conf_reader *reader, const char *data, size_t size);

/* The next setting: 1 when there is one, 0 at the end, RC_CONFIG with *fault filled. After a
 * fault the reader stands at the line behind it. */
int conf_next(struct conf_reader *reader, struct conf_fault *fault);

/* Word i of the setting, 0 being its name; NUL-terminated. i < words_count. */
const char *conf_word(const struct conf_reader *reader, size_t i);

/* Was the name written in capitals? Other text may be a password in the wrong file. */
bool conf_name_is_in_capitals(const struct conf_reader *reader);

/* Its column; for i == words_count the column where it would have begun. */
unsigned conf_column(const struct conf_reader *reader, size_t i);

/* Overwrite the words that the reader still holds. */
void conf_reader_wipe(struct conf_reader *reader);

/* Write a value so that it reads back the same, with quotes only where needed. Size and result are
 * as with snprintf. Returns -1 if the value has control characters. */
long conf_quote(const char *value, char *out, size_t size);

/* A printable copy of a word for a message: control characters as \xNN, cut with "..." */
void conf_show(const char *word, size_t length, char out[CONF_SHOWN_MAX]);

#endif
