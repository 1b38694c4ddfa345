/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_term_wire.c - a lock's term as bytes; see lock_term_wire.h.
 */
#include "lockd/locks/lock_term_wire.h"

#include <string.h>

#include "base/bytes.h"
#include "base/text.h"

int lock_name_ok(const char *name)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
				      "0123456789.-_:/@";
	size_t length = strlen(name);

	return length > 0 && length <= LOCK_NAME_MAX && strspn(name, letters) == length;
}

const char *lock_proof_word(enum lock_proof proof)
{
	static const char *const words[LOCK_PROOFS] = { "release", "reservation", "watchdog",
							"power",   "operator",	  "view" };

	return (unsigned)proof < LOCK_PROOFS ? words[proof] : "?";
}

enum { DIGEST_URLS = 0xfff, DIGEST_GUARDS = 1 /* clear on the disk for `known` */ };
enum { FENCE_UNUSED = 2 };

uint32_t lock_digest(uint32_t ids, uint32_t urls)
{
	return (ids & ~(uint32_t)DIGEST_URLS) | (urls & DIGEST_URLS) | DIGEST_GUARDS;
}

int lock_disks_same(uint32_t a, uint32_t b)
{
	return a && b && (a ^ b) <= DIGEST_URLS;
}

int lock_urls_same(uint32_t a, uint32_t b)
{
	return a && b && ((a ^ b) & DIGEST_URLS) == 0;
}

uint32_t lock_term_disks(const struct lock_term *term)
{
	return term->is_unused ? 0 : term->guard ?: term->known;
}

/* A lockd that knows no views must not read a term that rests on one. */
static uint8_t version_of(const struct lock_term *term)
{
	if (term->key_from)
		return LOCK_VALUE_VERSION_KEY;
	if (term->owed && term->owed_from)
		return LOCK_VALUE_VERSION_OWED;
	return term->epoch || term->proof == LOCK_PROOF_VIEW ? LOCK_VALUE_VERSION_VIEW
							     : LOCK_VALUE_VERSION;
}

uint16_t lock_value_out(uint8_t value[LOCK_VALUE_MAX], const struct lock_term *term)
{
	struct bytes_out out = bytes_out(value, LOCK_VALUE_MAX);
	size_t name = strlen(term->name), by = strlen(term->by), command = strlen(term->command);

	bytes_put8(&out, version_of(term));
	bytes_put8(&out, term->kind);
	bytes_put16(&out, term->node);
	bytes_put32(&out, term->incarnation);
	bytes_put32(&out, term->lease_ms);
	bytes_put32(&out, term->watchdog_ms);
	bytes_put32(&out, term->grain_ms);
	bytes_put32(&out, term->guard ?: term->known & ~(uint32_t)DIGEST_GUARDS);
	bytes_put64(&out, term->wall_s);
	bytes_put8(&out, (uint8_t)name);
	bytes_put8(&out, (uint8_t)by);
	bytes_put8(&out, (uint8_t)command);
	bytes_put8(&out, term->proof);
	bytes_put8(&out, term->is_unsettled);
	bytes_put32(&out, term->member_timeout_ms);
	bytes_put64(&out, term->owed);
	bytes_put8(&out, term->is_unused ? FENCE_UNUSED : term->is_fence);
	if (version_of(term) >= LOCK_VALUE_VERSION_VIEW)
		bytes_put64(&out, term->epoch);
	if (version_of(term) >= LOCK_VALUE_VERSION_OWED)
		bytes_put16(&out, term->owed_from);
	if (version_of(term) >= LOCK_VALUE_VERSION_KEY)
		bytes_put16(&out, term->key_from);
	bytes_put_block(&out, term->name, name);
	bytes_put_block(&out, term->by, by);
	bytes_put_block(&out, term->command, command);
	return (uint16_t)(out.at - value);
}

static void text_get(struct bytes_in *in, char *text, size_t bytes)
{
	bytes_get_block(in, text, bytes);
	text[bytes] = '\0';
}

/* Fit for terminals, as it was when it was written? */
static int text_ok(const char *text, size_t bytes)
{
	char clean[LOCK_COMMAND_MAX + 1];

	return text_clean(clean, sizeof clean, text, bytes) == bytes &&
	       memcmp(clean, text, bytes) == 0;
}

static void digest_get(struct bytes_in *in, struct lock_term *term)
{
	const uint32_t digest = bytes_get32(in);

	if (digest & DIGEST_GUARDS)
		term->guard = digest;
	else if (digest)
		term->known = digest | DIGEST_GUARDS;
}

static int value_get(struct bytes_in *in, struct lock_term *term)
{
	size_t name, by, command;
	uint8_t version, fence;

	if (bytes_left(in) < LOCK_VALUE_HEAD_BYTES)
		return -1;
	version = bytes_get8(in);
	term->kind = bytes_get8(in);
	term->node = bytes_get16(in);
	term->incarnation = bytes_get32(in);
	term->lease_ms = bytes_get32(in);
	term->watchdog_ms = bytes_get32(in);
	term->grain_ms = bytes_get32(in);
	digest_get(in, term);
	term->wall_s = bytes_get64(in);
	name = bytes_get8(in);
	by = bytes_get8(in);
	command = bytes_get8(in);
	term->proof = bytes_get8(in);
	term->is_unsettled = bytes_get8(in);
	term->member_timeout_ms = bytes_get32(in);
	term->owed = bytes_get64(in);
	fence = bytes_get8(in);
	term->is_fence = fence != 0;
	term->is_unused = fence == FENCE_UNUSED;
	if (version >= LOCK_VALUE_VERSION_VIEW) {
		if (bytes_left(in) < LOCK_VALUE_EPOCH_BYTES)
			return -1;
		term->epoch = bytes_get64(in);
	}
	if (version >= LOCK_VALUE_VERSION_OWED && bytes_left(in) >= LOCK_VALUE_OWED_BYTES)
		term->owed_from = bytes_get16(in);
	if (version >= LOCK_VALUE_VERSION_KEY && bytes_left(in) >= LOCK_VALUE_KEY_BYTES)
		term->key_from = bytes_get16(in);
	if (version != version_of(term) || name > LOCK_NAME_MAX || by > LOCK_BY_MAX ||
	    command > LOCK_COMMAND_MAX || bytes_left(in) != name + by + command)
		return -1;
	text_get(in, term->name, name);
	text_get(in, term->by, by);
	text_get(in, term->command, command);
	if (term->kind == 0 || term->kind >= LOCK_KINDS || term->proof >= LOCK_PROOFS ||
	    term->is_unsettled > 1 || fence > FENCE_UNUSED)
		return -1;
	if (term->node == 0 || term->node > NODES_MAX || term->incarnation == 0)
		return -1;
	if (strlen(term->name) != name || !lock_name_ok(term->name))
		return -1;
	return text_ok(term->by, by) && text_ok(term->command, command) ? 0 : -1;
}

int lock_value_in(const uint8_t *value, size_t bytes, struct lock_term *term)
{
	struct bytes_in in = bytes_in(value, bytes);

	memset(term, 0, sizeof *term);
	if (value_get(&in, term) == 0)
		return 0;
	memset(term, 0, sizeof *term);
	return -1;
}
