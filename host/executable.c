/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * executable.c - see executable.h.
 */
#include "host/executable.h"

#include <elf.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/lines.h"
#include "base/text.h"
#include "host/file.h"

constexpr size_t HEAD_BYTES = 256; /* what the kernel reads of a script */

/* 0, or the errno that an exec would give. */
static int exec_error(const char *path)
{
	struct stat st;

	if (stat(path, &st) || access(path, X_OK))
		return errno;
	return S_ISDIR(st.st_mode) ? EISDIR : S_ISREG(st.st_mode) ? 0 : EACCES;
}

static bool is_in_path(const char *name)
{
	char path[PATH_MAX];

	for (char *rest = strdupa(getenv("PATH") ?: "/bin:/usr/bin"); rest;) {
		snprintf(path, sizeof path, "%s/%s", strsep(&rest, ":"), name);
		if (exec_error(path) == 0)
			return true;
	}
	return false;
}

static int interpreter_check(const char *path, const char *first_line, struct err *err)
{
	char interpreter[HEAD_BYTES], argument[HEAD_BYTES] = "";
	char *missing = interpreter;

	if (sscanf(first_line, "#! %255s %255s", interpreter, argument) < 1)
		return 0;
	int error = exec_error(interpreter);

	if (!error && strcmp(basename(interpreter), "env") == 0 && *argument && *argument != '-') {
		missing = argument;
		if (strchr(argument, '/'))
			error = exec_error(argument);
		else if (!is_in_path(argument))
			error = ENOENT;
	}
	if (!error)
		return 0;
	text_clean(missing, HEAD_BYTES, missing, strlen(missing));
	return err_set(err, RC_CONFIG, "install it on each node", "%s: its interpreter %s: %s",
		       path, missing, strerror(error));
}

int executable_check(const char *path, struct err *err)
{
	const int error = exec_error(path);
	char head[HEAD_BYTES];

	if (error)
		return err_set(err, RC_CONFIG,
			       error == EACCES ? "make it executable" : "install it on each node",
			       "%s: %s", path, strerror(error));
	const ssize_t got = file_read(path, head, sizeof head);

	if (got < 0 || strncmp(head, ELFMAG, SELFMAG) == 0)
		return 0;
	if (got == 0)
		return err_set(err, RC_CONFIG, "restore its content", "%s: is empty", path);
	const char *end = memchr(head, '\n', (size_t)got);
	size_t bytes = end ? (size_t)(end + 1 - head) : (size_t)got;

	if (strncmp(head, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0)
		return err_set(err, RC_CONFIG, "save it without one, or run dos2unix on it",
			       "%s:1: a byte order mark hides the #! line from Linux", path);
	if (end && end > head && end[-1] == '\r')
		return err_set(err, RC_CONFIG, "save it with LF line ends, or run dos2unix on it",
			       "%s:1: Linux cannot run a script with CRLF line ends", path);
	if (lines_clean(path, head, &bytes, LINES_VERBATIM, err))
		return err->rc;
	return interpreter_check(path, head, err);
}
