/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * executable.h - predict whether execve(2) can start a program, and name the cause if it cannot.
 *
 * Callers: the checks of a package, and whoever has to explain a failed exec. The kernel reports
 * ENOENT for a missing interpreter and for CRLF line ends alike.
 * Who may have written the program is a matter for trust.h.
 */
#ifndef HOLDFAST_EXECUTABLE_H
#define HOLDFAST_EXECUTABLE_H

#include "base/err.h"

/* Checks that `path` is an executable file. For a script it also checks the encoding and the
 * interpreter; `#!/usr/bin/env NAME` is looked up in $PATH. Returns 0 or RC_CONFIG. */
[[nodiscard]] int executable_check(const char *path, struct err *err);

#endif
