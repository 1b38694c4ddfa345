/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * text_file.c - see text_file.h.
 */
#include "host/text_file.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

int text_file_read(int fd, const char *path, enum line_syntax syntax, char *text, size_t size,
		   struct err *err)
{
	size_t bytes = 0;

	while (bytes < size) {
		const ssize_t got = TEMP_FAILURE_RETRY(read(fd, text + bytes, size - bytes));

		if (got < 0)
			return err_set(err, RC_CONFIG, "check the file", "%s: %s", path,
				       strerror(errno));
		if (got == 0)
			return lines_clean(path, text, &bytes, syntax, err);
		bytes += (size_t)got;
	}
	return err_set(err, RC_CONFIG, "check that it is the right file",
		       "%s: is longer than %zu bytes", path, size - 1);
}

int text_file_load(const char *path, enum trust kind, enum line_syntax syntax, char *text,
		   size_t size, struct err *err)
{
	const int fd = trust_open(path, kind, err);

	if (fd < 0)
		return err->rc;
	const int rc = text_file_read(fd, path, syntax, text, size, err);

	close(fd);
	return rc;
}
