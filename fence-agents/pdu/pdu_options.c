/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pdu_options.c - the options of fence_pdu; see pdu_options.h.
 */
#include "fence-agents/pdu/pdu_options.h"

#include <string.h>
#include <strings.h>
#include <sys/socket.h>

enum { PASSPHRASE_BYTES_MIN = 8 }; /* RFC 3414 section 11.2 */

static const char *const version_words[] = { "1", "2c", "3", NULL };
static const char *const level_words[] = { "noAuthNoPriv", "authNoPriv", "authPriv", NULL };
static const char *const auth_words[] = {
	"MD5", "SHA", "SHA224", "SHA256", "SHA384", "SHA512", NULL
};
static const char *const priv_words[] = { "DES", "AES", "AES128", "AES192", "AES256", NULL };

static const char runs_nothing[] = "No effect; accepted because fence_apc_snmp has it";

const struct fence_option pdu_options[] = {
	FENCE_STD("ip", .flags = FENCE_OPT_REQUIRED),
	FENCE_STD("ipport", .def = "161", .desc = "UDP port of the device"),
	FENCE_STD("inet4_only"),
	FENCE_STD("inet6_only"),
	{
		.name = "device",
		.type = FENCE_OPT_STRING,
		.def = "auto",
		.desc = "Device profile: a name, the path of a file, or auto, which asks the "
			"device "
			"for its sysObjectID",
	},
	{
		.name = "switch",
		.type = FENCE_OPT_INT,
		.shortopt = 's',
		.desc = "Unit of a chain that a plug number without unit belongs to; the default "
			"is "
			"the profile's",
	},
	{
		.name = "snmp_version",
		.type = FENCE_OPT_SELECT,
		.shortopt = 'd',
		.choices = version_words,
		.desc = "SNMP version. Without it 3 is tried if username is given; then that of "
			"the "
			"profile named by device, or 1 and 2c, unless a login of version 3 is "
			"given "
			"without community. Set 3 to rule the others out",
	},
	{
		.name = "community",
		.type = FENCE_OPT_STRING,
		.flags = FENCE_OPT_SECRET,
		.shortopt = 'c',
		.desc = "Community of SNMP versions 1 and 2c, one that may write; the default is "
			"that "
			"of the profile, mostly \"private\"",
	},
	FENCE_STD("username", .desc = "User of SNMP version 3"),
	FENCE_STD("password", .desc = "Authentication passphrase of SNMP version 3"),
	{
		.name = "snmp_sec_level",
		.type = FENCE_OPT_SELECT,
		.shortopt = 'E',
		.choices = level_words,
		.desc = "Security level of SNMP version 3; by default the highest that the given "
			"passphrases allow",
	},
	{
		.name = "snmp_auth_prot",
		.type = FENCE_OPT_SELECT,
		.shortopt = 'b',
		.choices = auth_words,
		.desc = "Authentication protocol of SNMP version 3; without it SHA, then MD5",
	},
	{
		.name = "snmp_priv_prot",
		.type = FENCE_OPT_SELECT,
		.shortopt = 'B',
		.choices = priv_words,
		.desc = "Encryption protocol of SNMP version 3; without it AES, then DES",
	},
	{
		.name = "snmp_priv_passwd",
		.type = FENCE_OPT_STRING,
		.flags = FENCE_OPT_SECRET,
		.shortopt = 'P',
		.desc = "Encryption passphrase of SNMP version 3",
	},
	{
		.name = "snmp_priv_passwd_file",
		.type = FENCE_OPT_STRING,
		.desc = "File whose first line is the encryption passphrase; must belong to root "
			"or "
			"the caller and be closed to all others",
	},
	{
		.name = "snmp_priv_passwd_script",
		.type = FENCE_OPT_STRING,
		.shortopt = 'R',
		.desc = "Program that prints the encryption passphrase",
	},
	{
		.name = "snmp_engine_id",
		.type = FENCE_OPT_STRING,
		.desc = "Engine ID that the device must have, in hexadecimal digits (SNMP version "
			"3)",
	},
	{
		.name = "community_file",
		.type = FENCE_OPT_STRING,
		.desc = "File whose first line is the community; must belong to root or the caller "
			"and be closed to all others",
	},
	FENCE_STD("separator"),
	{ .name = "snmpget_path", .type = FENCE_OPT_STRING, .desc = runs_nothing },
	{ .name = "snmpset_path", .type = FENCE_OPT_STRING, .desc = runs_nothing },
	{ .name = "snmpwalk_path", .type = FENCE_OPT_STRING, .desc = runs_nothing },
	{ .name = NULL },
};

const char *pdu_option_text(const struct fence_ctx *ctx, const char *name)
{
	const char *text = fence_opt(ctx, name);

	return text ? text : "";
}

static const char *level_choose(const struct fence_ctx *ctx)
{
	if (fence_opt_given(ctx, "snmp_sec_level"))
		return fence_opt(ctx, "snmp_sec_level");
	if (*pdu_option_text(ctx, "password") && *pdu_option_text(ctx, "snmp_priv_passwd"))
		return "authPriv";
	return *pdu_option_text(ctx, "password") ? "authNoPriv" : "noAuthNoPriv";
}

static int check_passphrase(struct fence_ctx *ctx, const char *option)
{
	if (strlen(pdu_option_text(ctx, option)) >= PASSPHRASE_BYTES_MIN)
		return 0;
	return fence_fail(ctx, RC_CONFIG, "correct it, or set snmp_version=1 or 2c",
			  "%s= has less than %d bytes, which SNMP 3 refuses", option,
			  PASSPHRASE_BYTES_MIN);
}

static const char *engine_digits(const struct fence_ctx *ctx)
{
	const char *text = pdu_option_text(ctx, "snmp_engine_id");

	return strncasecmp(text, "0x", 2) == 0 ? text + 2 : text;
}

static int check_engine(struct fence_ctx *ctx)
{
	const char *digits = engine_digits(ctx);
	const size_t count = strspn(digits, "0123456789abcdefABCDEF");

	if (!*pdu_option_text(ctx, "snmp_engine_id") ||
	    (!digits[count] && count % 2 == 0 && count / 2 >= ENGINE_BYTES_MIN &&
	     count / 2 <= ENGINE_BYTES_MAX))
		return 0;
	return fence_fail(ctx, RC_CONFIG, "without it, verbose=1 shows the device's",
			  "snmp_engine_id= is not %d to %d pairs of hexadecimal digits",
			  ENGINE_BYTES_MIN, ENGINE_BYTES_MAX);
}

static bool has_password_source(const struct fence_ctx *ctx)
{
	return fence_opt_given(ctx, "password_file") || fence_opt_given(ctx, "password_script");
}

/* Secrets are not loaded yet when only the words are checked; what is there must fit. */
static int check_v3(struct fence_ctx *ctx)
{
	const char *level = level_choose(ctx);
	int rc = 0;

	if (!*pdu_option_text(ctx, "username"))
		return fence_fail(ctx, RC_CONFIG, "give username=", "SNMP version 3 needs a user");
	if (*pdu_option_text(ctx, "password") && strcmp(level, "noAuthNoPriv") != 0)
		rc = check_passphrase(ctx, "password");
	if (rc == 0 && *pdu_option_text(ctx, "snmp_priv_passwd") && strcmp(level, "authPriv") == 0)
		rc = check_passphrase(ctx, "snmp_priv_passwd");
	if (rc)
		return rc;
	if (*pdu_option_text(ctx, "snmp_priv_passwd") && strcmp(level, "authPriv") != 0 &&
	    !fence_opt_given(ctx, "snmp_sec_level") && !has_password_source(ctx))
		return fence_fail(ctx, RC_CONFIG, "give password= too, or drop snmp_priv_passwd=",
				  "an encryption passphrase is of no use with %s", level);
	return check_engine(ctx);
}

/* Is an option given that nobody would set for version 1 or 2c? */
static bool has_v3_option(const struct fence_ctx *ctx)
{
	static const char *const names[] = { "snmp_sec_level", "snmp_auth_prot", "snmp_priv_prot",
					     "snmp_priv_passwd", "snmp_engine_id" };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (*pdu_option_text(ctx, names[i]))
			return true;
	return false;
}

/* fence_apc_snmp and its kin ignore username and password unless snmp_version is 3, so many
 * configurations carry a login that is not meant for SNMP. */
int pdu_options_want_v3(const struct fence_ctx *ctx)
{
	const char *version = fence_opt(ctx, "snmp_version");
	const size_t password_bytes = strlen(pdu_option_text(ctx, "password"));

	if (version)
		return strcmp(version, "3") == 0;
	return *pdu_option_text(ctx, "username") &&
	       (password_bytes == 0 || password_bytes >= PASSPHRASE_BYTES_MIN ||
		has_v3_option(ctx));
}

/* S1: anyone on the path can make version 3 fail and forge answers of version 1. So an authenticated
 * login gives way only to a community that the admin has configured. */
static bool may_use_community(const struct fence_ctx *ctx)
{
	if (!pdu_options_want_v3(ctx))
		return true;
	return !fence_opt(ctx, "snmp_version") && !has_v3_option(ctx) &&
	       (fence_opt_given(ctx, "community") || !*pdu_option_text(ctx, "password"));
}

/* Where a protocol is not named, the usual agents get net-snmp's default: MD5, and DES or AES. */
static size_t v3_attempts(const struct fence_ctx *ctx, struct login_attempt *attempts)
{
	static const char *const defaults[][2] = {
		{ "SHA", "AES" }, { "MD5", "AES" }, { "MD5", "DES" }, { "SHA", "DES" }
	};
	const char *auth = fence_opt(ctx, "snmp_auth_prot"),
		   *priv = fence_opt(ctx, "snmp_priv_prot");
	const char *level = level_choose(ctx);
	const bool tries_md5 = !auth && strcmp(level, "noAuthNoPriv") != 0;
	const bool tries_des = !priv && strcmp(level, "authPriv") == 0;
	size_t count = 0;

	for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++)
		if ((tries_md5 || strcmp(defaults[i][0], "SHA") == 0) &&
		    (tries_des || strcmp(defaults[i][1], "AES") == 0))
			attempts[count++] = (struct login_attempt){ PROFILE_V3,
								    auth ?: defaults[i][0],
								    priv ?: defaults[i][1] };
	return count;
}

size_t pdu_login_attempts(const struct fence_ctx *ctx, const struct profile *known,
			  struct login_attempt attempts[LOGIN_ATTEMPTS_MAX])
{
	const char *version = fence_opt(ctx, "snmp_version");
	const bool prefers_2c = version ? strcmp(version, "2c") == 0
					: known && known->version == PROFILE_V2C;
	size_t count = pdu_options_want_v3(ctx) ? v3_attempts(ctx, attempts) : 0;

	if (!may_use_community(ctx))
		return count;
	/* Nearly all devices speak version 1; some are set to 2c alone. */
	attempts[count++] = (struct login_attempt){ prefers_2c ? PROFILE_V2C : PROFILE_V1, "", "" };
	if (!version)
		attempts[count++] = (struct login_attempt){ prefers_2c ? PROFILE_V1 : PROFILE_V2C,
							    "", "" };
	return count;
}

int pdu_options_check(struct fence_ctx *ctx)
{
	if (fence_opt_bool(ctx, "inet4_only") && fence_opt_bool(ctx, "inet6_only"))
		return fence_fail(ctx, RC_CONFIG, "drop one of them",
				  "inet4_only and inet6_only exclude each other");
	if (pdu_options_want_v3(ctx))
		return check_v3(ctx);
	if (*pdu_option_text(ctx, "snmp_engine_id"))
		return fence_fail(ctx, RC_CONFIG, "give username= and password=, or drop it",
				  "snmp_engine_id= needs SNMP version 3");
	return 0;
}

void pdu_login_fill(const struct fence_ctx *ctx, const struct profile *profile,
		    struct session_login *login)
{
	login->host = pdu_option_text(ctx, "ip");
	login->port = pdu_option_text(ctx, "ipport");
	login->family = fence_opt_bool(ctx, "inet4_only")   ? AF_INET
			: fence_opt_bool(ctx, "inet6_only") ? AF_INET6
							    : AF_UNSPEC;
	login->community = fence_opt(ctx, "community");
	if (!login->community)
		login->community = *profile->community ? profile->community : "private";
	login->username = pdu_option_text(ctx, "username");
	login->level = level_choose(ctx);
	login->auth_pass = pdu_option_text(ctx, "password");
	login->priv_pass = pdu_option_text(ctx, "snmp_priv_passwd");
	login->engine = engine_digits(ctx);
}

int pdu_login_check(struct fence_ctx *ctx, const struct session_login *login)
{
	if (strcasecmp(login->level, "noAuthNoPriv") != 0 && !*login->auth_pass)
		return fence_fail(ctx, RC_CONFIG,
				  "give password=", "snmp_sec_level=%s needs a passphrase",
				  login->level);
	if (strcasecmp(login->level, "authPriv") == 0 && !*login->priv_pass)
		return fence_fail(ctx, RC_CONFIG, "give snmp_priv_passwd=",
				  "snmp_sec_level=authPriv needs an encryption passphrase");
	return 0;
}
