/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * secret.c - see secret.h.
 */
#include "base/secret.h"

#include <ctype.h>
#include <string.h>

#include "base/lines.h"
#include "base/nearest.h"

static bool ends_with_any(const char *name, const char *const *endings)
{
	const size_t length = strlen(name);

	for (; *endings; endings++)
		if (length >= strlen(*endings) &&
		    strcmp(name + length - strlen(*endings), *endings) == 0)
			return true;
	return false;
}

bool secret_is_name(const char *name, size_t length)
{
	/* Names of things that are about a secret without being one. */
	static const char *const harmless_endings[] = { "_file", "_script", "_path",
							"_prot", "_type",   nullptr };
	static const char *const parts[] = { "passw", "passphrase", "secret",
					     "token", "community",  "credential" };
	static const char *const endings[] = { "key", "_kg", "_pass", "_pwd", "_pin", nullptr };
	static const char *const names[] = { "pass", "pwd", "psw", "pw", "psk", "kg", "pin" };
	/* A typo in the name makes the value no less secret. */
	static const char *const often_misspelt[] = { "password", "passwd", "passphrase",
						      "community" };
	char folded[64] = "";

	for (size_t i = 0; i < length && i + 1 < sizeof folded; i++)
		folded[i] = name[i] == '-' ? '_' : (char)tolower((unsigned char)name[i]);
	if (ends_with_any(folded, harmless_endings))
		return false;
	for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
		if (strstr(folded, parts[i]))
			return true;
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (strcmp(folded, names[i]) == 0)
			return true;
	return ends_with_any(folded, endings) ||
	       nearest_find(folded, often_misspelt,
			    sizeof often_misspelt / sizeof *often_misspelt) >= 0;
}

const char *secret_stray_character(const char *secret)
{
	const size_t length = strlen(secret);

	if (isblank((unsigned char)secret[0]))
		return "begins with a blank";
	if (length && isblank((unsigned char)secret[length - 1]))
		return "ends in a blank";
	for (size_t at = 0; at < length; at++)
		if (lookalike_name(secret + at, length - at))
			return "contains a no-break space or a curly quote";
	return nullptr;
}

void secret_mask(char *copy, const char *text, size_t bytes, const char *secret, size_t length)
{
	for (size_t at = 0; length && at + length <= bytes; at++)
		if (memcmp(text + at, secret, length) == 0)
			memset(copy + at, '*', length);
}

/* If `at` is the "=" behind a secret's name: the value, without its quotes. Else nullptr. */
static const char *assigned_secret(const char *source, const char *at, size_t *length)
{
	const char *name = at;

	if (*at != '=')
		return nullptr;
	while (name > source && (isalnum((unsigned char)name[-1]) || strchr("_-", name[-1])))
		name--;
	if (!secret_is_name(name, (size_t)(at - name)))
		return nullptr;
	if (at[1] == '"' || at[1] == '\'') {
		*length = strcspn(at + 2, (char[]){ at[1], '\n', '\0' });
		return at + 2;
	}
	*length = strcspn(at + 1, ",; \t\n");
	return at + 1;
}

/* If `at` is the "://" of a URL with user:password@: the password. Else nullptr. */
static const char *url_password(const char *at, size_t *length)
{
	if (strncmp(at, "://", 3) != 0)
		return nullptr;
	const char *user = at + 3;
	const char *end = memrchr(user, '@', strcspn(user, "/ \t\n"));
	const char *colon = end ? memchr(user, ':', (size_t)(end - user)) : nullptr;

	if (!colon)
		return nullptr;
	*length = (size_t)(end - colon - 1);
	return colon + 1;
}

void secret_mask_from(char *copy, const char *text, size_t bytes, const char *source)
{
	for (const char *at = source; *at; at++) {
		size_t length = 0;
		const char *secret = assigned_secret(source, at, &length)
					     ?: url_password(at, &length);

		if (secret)
			secret_mask(copy, text, bytes, secret, length);
	}
}
