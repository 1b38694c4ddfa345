/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * gateway_io.c - HTTP, TLS and the login to etcd; see etcd.h.
 */
#include <curl/curl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/secret.h"
#include "host/json.h"
#include "host/text_file.h"
#include "host/trust.h"
#include "quorum/etcd/etcd.h"

enum {
	BODY_BYTES_MAX = 65536,
	FILE_BYTES_MAX = 1 << 20, /* a system's bundle of certificates fits */
	LOGIN_TIMEOUTS = 5,	  /* etcd takes its time over a password, on purpose */
	TOKEN_FAILURES = 3,	  /* more than an election costs */
};

static struct {
	CURL *curl;
	const char *urls[ETCD_URLS_MAX];
	unsigned count, at; /* at: the member that is asked first */
	unsigned failures;  /* of requests in a row */
	long timeout_ms;
	json_t *login;
	struct curl_slist *token;
	int is_open; /* at the last login etcd had no authentication */
	char body[BODY_BYTES_MAX], error[CURL_ERROR_SIZE];
	size_t body_bytes;
} gateway;

static size_t body_take(char *data, size_t size, size_t count, void *)
{
	(void)size; /* always 1 */
	if (count > sizeof gateway.body - gateway.body_bytes)
		return 0;
	memcpy(gateway.body + gateway.body_bytes, data, count);
	gateway.body_bytes += count;
	return count;
}

static int curl_cause(CURLcode code)
{
	switch (code) {
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CONNECT_ERROR:
	case CURLE_SSL_CERTPROBLEM:
	case CURLE_SSL_CACERT_BADFILE:
		return RC_AUTH;
	case CURLE_OPERATION_TIMEDOUT:
		return RC_TIMEOUT;
	default:
		/* TLS 1.3 refuses our certificate only after the handshake. */
		return strstr(gateway.error, "alert") ? RC_AUTH : RC_UNREACHABLE;
	}
}

static json_t *body_judge(struct err *err)
{
	json_t *answer = json_loadb(gateway.body, gateway.body_bytes, 0, NULL);
	const char *said = answer ? member_text(answer, "message") : gateway.body;
	long status = 0;
	int is_auth;

	curl_easy_getinfo(gateway.curl, CURLINFO_RESPONSE_CODE, &status);
	if (status == 200 && answer)
		return answer;
	is_auth = status == 400 || status == 401 || status == 403 ||
		  (answer && strstr(said, "auth"));
	const char *stray = secret_stray_character(member_text(gateway.login, "password"));
	char check[sizeof err->next] = "check ETCD_USER, its password and its role";

	if (stray)
		snprintf(check, sizeof check, "check ETCD_PASSWORD_FILE: the password %s", stray);
	err_set(err, is_auth ? RC_AUTH : RC_PROTOCOL,
		is_auth		? check
		: status == 404 ? "let etcd serve JSON: enable-grpc-gateway: true"
				: "see etcdctl endpoint health",
		"%s: HTTP %ld: %.*s", gateway.urls[gateway.at], status, (int)gateway.body_bytes,
		said);
	json_decref(answer);
	return NULL;
}

static json_t *post(const char *path, const json_t *body, long timeout_ms, struct err *err)
{
	char url[1024], *text = json_dumps(body, JSON_COMPACT);
	struct curl_slist *known = names_known(gateway.at);
	CURLcode code;

	if (!text)
		abort();
	snprintf(url, sizeof url, "%s/v3/%s", gateway.urls[gateway.at], path);
	curl_easy_setopt(gateway.curl, CURLOPT_URL, url);
	curl_easy_setopt(gateway.curl, CURLOPT_POSTFIELDS, text);
	curl_easy_setopt(gateway.curl, CURLOPT_HTTPHEADER, gateway.token);
	curl_easy_setopt(gateway.curl, CURLOPT_TIMEOUT_MS, timeout_ms);
	curl_easy_setopt(gateway.curl, CURLOPT_RESOLVE, known);
	gateway.body_bytes = 0;
	code = curl_easy_perform(gateway.curl);
	curl_slist_free_all(known);
	free(text);
	if (code == CURLE_OK)
		return body_judge(err);
	err_set(err, curl_cause(code),
		curl_cause(code) == RC_AUTH ? "check ETCD_CA_FILE, ETCD_CERT_FILE and ETCD_KEY_FILE"
					    : "check ETCD_URL, the network, and that etcd runs",
		"%s: %s", gateway.urls[gateway.at],
		gateway.error[0] ? gateway.error : curl_easy_strerror(code));
	return NULL;
}

static void token_drop(void)
{
	curl_slist_free_all(gateway.token);
	gateway.token = NULL;
}

static int log_in(struct err *err)
{
	char header[4096];
	json_t *answer;

	token_drop();
	answer = post("auth/authenticate", gateway.login, LOGIN_TIMEOUTS * gateway.timeout_ms, err);
	/* Without authentication etcd refuses a login, and serves any request. */
	gateway.is_open = !answer && strstr(err->text, "authentication is not enabled");
	if (!answer)
		return gateway.is_open ? 0 : err->rc;
	snprintf(header, sizeof header, "Authorization: %s", member_text(answer, "token"));
	header[strcspn(header, "\r\n")] = '\0';
	gateway.token = curl_slist_append(NULL, header);
	json_decref(answer);
	return 0;
}

/* A token ends when etcd restarts, or its users change. */
static json_t *member_post(const char *path, const json_t *body, long timeout_ms, struct err *err)
{
	if (!gateway.login || gateway.token || gateway.is_open) {
		json_t *answer = post(path, body, timeout_ms, err);

		if (answer || !gateway.login || err->rc != RC_AUTH)
			return answer;
	}
	return log_in(err) ? NULL : post(path, body, timeout_ms, err);
}

/* The members share one timeout first, so that those of a lost site do not use up the lease. If none was that quick, each gets it whole. */
json_t *gateway_post(const char *path, json_t *body, struct err *err)
{
	struct err last, told = { 0 };
	json_t *answer = NULL;
	unsigned tries = gateway.count;

	for (unsigned i = 0; i < tries; i++) {
		const int is_hurried = i < gateway.count && gateway.count > 1;

		answer = member_post(path, body,
				     gateway.timeout_ms / (is_hurried ? gateway.count : 1), &last);
		if (answer)
			break;
		if (is_hurried && last.rc == RC_TIMEOUT)
			tries = 2 * gateway.count;
		/* A refusal says more than another member's silence. */
		if (told.rc != RC_AUTH)
			told = last;
		/* The member that failed first comes last then: the others may only have lacked it as their leader. */
		gateway.at = (gateway.at + 1 + (i + 1 == gateway.count)) % gateway.count;
	}
	if (!answer)
		*err = told;
	/* A token names an index of the log. An etcd that was made anew does not refuse it, but waits for that index. */
	gateway.failures = answer ? 0 : gateway.failures + 1;
	if (gateway.failures >= TOKEN_FAILURES)
		token_drop();
	json_decref(body);
	return answer;
}

json_t *gateway_post_next(const char *path, json_t *body, struct err *err)
{
	json_t *answer;

	gateway.at = (gateway.at + 1) % gateway.count;
	answer = member_post(path, body, gateway.timeout_ms, err);
	json_decref(body);
	return answer;
}

unsigned gateway_urls(void)
{
	return gateway.count;
}

/* ---- opening ---- */

/* The text lasts until the next call. NULL and *err. */
static char *text_load(const char *path, enum trust kind, struct err *err)
{
	static char text[FILE_BYTES_MAX];

	if (text_file_load(path, kind, LINES_VERBATIM, text, sizeof text, err))
		return NULL;
	if (!text[0]) {
		err_set(err, RC_CONFIG, "check the file", "%s: is empty", path);
		return NULL;
	}
	return text;
}

static int pem_set(CURLoption option, const char *path, enum trust kind, struct err *err)
{
	struct curl_blob blob = { .flags = CURL_BLOB_COPY };

	if (!path[0])
		return 0;
	blob.data = text_load(path, kind, err);
	if (!blob.data)
		return err->rc;
	blob.len = strlen(blob.data);
	if (curl_easy_setopt(gateway.curl, option, &blob))
		return err_set(err, RC_CONFIG, "use libcurl with OpenSSL",
			       "%s: libcurl does not take it", path);
	return 0;
}

static int login_set(const struct gateway_config *config, struct err *err)
{
	const char *password = text_load(config->password_file, TRUST_SECRET, err);

	if (!password)
		return err->rc;
	gateway.login = json_pack("{s:s, s:s%}", "name", config->user, "password", password,
				  strcspn(password, "\n"));
	return gateway.login ? 0
			     : err_set(err, RC_CONFIG, "check the file", "%s: is not UTF-8",
				       config->password_file);
}

int gateway_open(const struct gateway_config *config, struct err *err)
{
	char *rest = config->urls, *url;

	while (gateway.count < ETCD_URLS_MAX && (url = strsep(&rest, ","))) {
		if (url[0] && url[strlen(url) - 1] == '/')
			url[strlen(url) - 1] = '\0';
		names_add(gateway.count, url);
		gateway.urls[gateway.count++] = url;
	}
	gateway.timeout_ms = config->timeout_ms;
	gateway.curl = curl_easy_init();
	if (!gateway.curl)
		abort();
	/* By default libcurl verifies certificate and host name, and follows no redirect. It finds no proxy,
	 * because this process has no environment. */
	curl_easy_setopt(gateway.curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(gateway.curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(gateway.curl, CURLOPT_CONNECTTIMEOUT_MS, config->timeout_ms);
	curl_easy_setopt(gateway.curl, CURLOPT_WRITEFUNCTION, body_take);
	curl_easy_setopt(gateway.curl, CURLOPT_ERRORBUFFER, gateway.error);
	/* With an authority of its own, those of the system do not count. */
	if (config->ca_file[0]) {
		curl_easy_setopt(gateway.curl, CURLOPT_CAINFO, NULL);
		curl_easy_setopt(gateway.curl, CURLOPT_CAPATH, NULL);
	}
	if (pem_set(CURLOPT_CAINFO_BLOB, config->ca_file, TRUST_FILE, err) ||
	    pem_set(CURLOPT_SSLCERT_BLOB, config->cert_file, TRUST_FILE, err) ||
	    pem_set(CURLOPT_SSLKEY_BLOB, config->key_file, TRUST_SECRET, err) ||
	    (config->user[0] && login_set(config, err)))
		return err->rc = RC_CONFIG;
	return 0;
}
