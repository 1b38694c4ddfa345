/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pdu_options.h - the options of fence_pdu, and the SNMP login that follows from them.
 *
 * Caller: fence_pdu.c. The checks return 0, or RC_CONFIG through fence_fail().
 * Ownership: a login points into the options and the profile.
 */
#ifndef HOLDFAST_PDU_OPTIONS_H
#define HOLDFAST_PDU_OPTIONS_H

#include "fence-agents/sdk/agent.h"
#include "fence-agents/snmp/profile_wire.h"

enum { ENGINE_BYTES_MIN = 5, ENGINE_BYTES_MAX = 32 }; /* SnmpEngineID, RFC 3411 section 5 */

struct session_login {
	const char *host;
	const char *port;
	int family; /* AF_UNSPEC, AF_INET, AF_INET6 */
	const char *community;
	/* Version 3. */
	const char *username;
	const char *level;     /* noAuthNoPriv, authNoPriv, authPriv */
	const char *auth_prot; /* MD5, SHA, SHA224 ... */
	const char *auth_pass;
	const char *priv_prot; /* DES, AES, AES192, AES256 */
	const char *priv_pass;
	const char *engine; /* hexadecimal digits; "": any */
};

/* One way to log in, where the options leave the version or the protocols open. */
struct login_attempt {
	enum profile_version version;
	const char *auth_prot, *priv_prot;
};

enum { LOGIN_ATTEMPTS_MAX = 6 };

extern const struct fence_option pdu_options[];

/* The value of an option; "" if it has none. */
const char *pdu_option_text(const struct fence_ctx *ctx, const char *name);

/* The SDK's `validate`. */
int pdu_options_check(struct fence_ctx *ctx);

/* Is SNMP version 3 tried? */
int pdu_options_want_v3(const struct fence_ctx *ctx);

/* What to try, in this order; returns how many. `known` is the profile of device=, or NULL. */
size_t pdu_login_attempts(const struct fence_ctx *ctx, const struct profile *known,
			  struct login_attempt attempts[LOGIN_ATTEMPTS_MAX]);

/* Fill all but the protocols, which come from an attempt. */
void pdu_login_fill(const struct fence_ctx *ctx, const struct profile *profile,
		    struct session_login *login);

/* Does a login of version 3 have the passphrases that its level needs? */
int pdu_login_check(struct fence_ctx *ctx, const struct session_login *login);

#endif
