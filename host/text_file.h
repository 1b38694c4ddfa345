/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * text_file.h - read a file that a person edits.
 *
 * Callers: whoever reads configuration, a secret or a list from a file.
 *
 * The whole file is read into `text`, cleaned by lines_clean(), and terminated by NUL; it has no
 * other NUL. A file of `size` bytes or more is refused with the limit, never cut.
 * Both functions return 0, or err->rc with a message that names the file.
 */
#ifndef HOLDFAST_TEXT_FILE_H
#define HOLDFAST_TEXT_FILE_H

#include "base/lines.h"
#include "host/trust.h"

constexpr size_t TEXT_FILE_BYTES_MAX = 1 << 20; /* where a format has no smaller limit */

/* From a descriptor, which stays open. `path` is for messages. */
[[nodiscard]] int text_file_read(int fd, const char *path, enum line_syntax syntax, char *text,
				 size_t size, struct err *err);

/* Opens the file with trust_open(), whose errors it passes on. */
[[nodiscard]] int text_file_load(const char *path, enum trust kind, enum line_syntax syntax,
				 char *text, size_t size, struct err *err);

#endif
