/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * command_io.h - find the programs in a line for the shell, without running it.
 *
 * Caller: service_io.c. Variables come from the environment of the caller, and relative paths
 * start at /, as they do for the command. `user` is the service_user, or nullptr.
 */
#ifndef HOLDFAST_COMMAND_IO_H
#define HOLDFAST_COMMAND_IO_H

#include "failover/keeper/keeper.h"

/* The path with which a command begins, as the shell will read it, in `program`.
 * Returns nullptr if it is found by PATH, or if only the shell can tell. */
const char *command_program(const char *command, const char *user, char program[PACKAGE_TEXT_MAX]);

/* Refuse a command whose program cannot be started, also behind a wrapper such as env or nice,
 * as the script of an interpreter, or after cd. It passes what only running it could tell, and
 * what may lie on storage of the package. Variables that the command sets, but for PATH, stay
 * set in the caller. Returns 0 or RC_CONFIG. */
[[nodiscard]] int command_programs_check(const struct keeper *keeper, const char *command,
					 const char *user, struct err *err);

#endif
