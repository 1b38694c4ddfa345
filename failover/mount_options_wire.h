/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_options_wire.h - reads the options of mount(8), as `fs_mount_opt` has them.
 *
 * Callers: package_wire.c, and the keeper. Commas or blanks part the words, "-o" may lead one, and flags may be bundled. A list may be NULL.
 */
#ifndef HOLDFAST_MOUNT_OPTIONS_WIRE_H
#define HOLDFAST_MOUNT_OPTIONS_WIRE_H

#include <stddef.h>

/* Has it only lists of -o, and flags without an argument? Then the calls below read it as mount(8) does. */
int options_are_plain(const char *list);

int options_have(const char *list, const char *word);

/* The last option that begins with `name`, such as "uid=", and has a value. nullptr: there is none.
 * *length is that of name and value together. */
const char *options_find(const char *list, const char *name, size_t *length);

/* Of "ro" and "rw" the last counts. */
int options_are_read_only(const char *list);

int options_bind(const char *list);
int options_move(const char *list);

/* Do they ask that later mounts inside the source reach a bind mount? "slave" and "shared" do. */
int options_follow_source(const char *list);

/* Does a bind mount get the mounts inside its source, at once or later? */
int options_copy_inner_mounts(const char *list);

#endif
