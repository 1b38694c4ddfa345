/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * secret.h - recognise secrets, and mask them in the output of other programs.
 *
 * Callers: whoever quotes such output in a message: the fencer and the keeper. Messages go on
 * into events, the journal and JSON.
 *
 * The mask functions search `text` and write stars into `copy`, which starts out equal to it.
 * `text` stays as it is, so that secrets which overlap are all found.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_SECRET_H
#define HOLDFAST_SECRET_H

#include <stddef.h>

/* Does an option of this name hold a secret? (password, community, api_key ...) */
bool secret_is_name(const char *name, size_t length);

/* For the message after a failed login: "ends in a blank" or the like, if the secret has a
 * character that an editor or a paste may have added. Else nullptr. Such a character is never
 * removed, because it may be part of the secret. */
const char *secret_stray_character(const char *secret);

/* Mask each occurrence of one secret. */
void secret_mask(char *copy, const char *text, size_t bytes, const char *secret, size_t length);

/* Mask each secret that `source` contains as NAME=VALUE with a secret's name, or as the password
 * of a URL. `source` may be a list of mount options, a connection string, or `text` itself. */
void secret_mask_from(char *copy, const char *text, size_t bytes, const char *source);

#endif
