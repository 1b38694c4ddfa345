/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * program.h - find another program of Holdfast: beside our own, as it is built and as it is installed.
 *
 * Callers: whoever runs one as a child; a main function, for its standard descriptors.
 */
#ifndef HOLDFAST_PROGRAM_H
#define HOLDFAST_PROGRAM_H

#include <limits.h>

#include "base/err.h"

/* 0 with its absolute path, or RC_INTERNAL. */
int program_find(const char *name, char path[PATH_MAX], struct err *err);

/* Standard descriptors that are closed would be given to the next file opened. Returns whether
 * stdout was there. */
int program_descriptors_fill(void);

#endif
