/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * ask.h - a question to the human at the terminal.
 *
 * Callers: commands that need a typed confirmation.
 */
#ifndef HOLDFAST_CLI_ASK_H
#define HOLDFAST_CLI_ASK_H

#include <stddef.h>

/* Is there a terminal, to read from and to show the question on? */
int ask_is_possible(void);

/* Ask on the terminal: the line without its newline, exactly as typed. 0 at its end, or when it
 * is too long. */
int ask_line(const char *prompt, char *line, size_t size);

/* The same; without a terminal, the next line of stdin. */
int ask_or_read(const char *prompt, char *line, size_t size);

/* The same, but the terminal does not show what is typed. */
int ask_secret(const char *prompt, char *line, size_t size);

#endif
