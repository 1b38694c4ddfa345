/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * etcd.h - holdfast-etcd, the child of clusterd that makes one key of etcd a store.
 *
 * Callers: the files of this folder. HTTP and TLS are large and parse what the network says. So they run here,
 * without privileges and without the cluster's key. Every call may wait.
 */
#ifndef HOLDFAST_ETCD_H
#define HOLDFAST_ETCD_H

#include <jansson.h>

#include "quorum/netstore_wire.h"

enum { ETCD_URLS_MAX = 9 };

/* ---- gateway_io.c: etcd's JSON gateway ---- */

/* What was not given is "". The texts must outlive the process's use of the gateway. */
struct gateway_config {
	char *urls; /* with commas between; it is cut up */
	long timeout_ms;
	const char *user, *password_file, *ca_file, *cert_file, *key_file;
};

/* Read the files; nothing is sent yet. 0 or RC_CONFIG. */
int gateway_open(const struct gateway_config *config, struct err *err);

/* POST to a member that answers, logged in if there is a user. The body is taken, and may arrive more than once.
 * Returns a new reference, or NULL and *err. */
json_t *gateway_post(const char *path, json_t *body, struct err *err);

/* The same to the next URL alone. gateway_post() begins there afterwards. */
json_t *gateway_post_next(const char *path, json_t *body, struct err *err);
unsigned gateway_urls(void);

/* ---- names_io.c: so that no tie waits for a name server ---- */

/* First add each URL. Begin once the privileges are gone; 0 or an errno. */
void names_add(unsigned index, const char *url);
int names_begin(void);

/* A new list for CURLOPT_RESOLVE. NULL: libcurl must look the name up itself. */
struct curl_slist *names_known(unsigned index);

/* ---- reply.c: what it answers is hostile ---- */

struct etcd_reply {
	uint64_t cluster, revision;
	uint64_t modified; /* the revision of our key; 0: there is none, and no area */
	struct netstore_area area;
};

/* Read the answer to a range, or the header of that to a transaction. RC_PROTOCOL; RC_STATE: the value is
 * damaged, or was restored into another etcd cluster. */
int etcd_reply_read(const json_t *answer, struct etcd_reply *reply, struct err *err);

#endif
