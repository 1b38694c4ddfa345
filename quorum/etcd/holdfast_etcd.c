/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * holdfast_etcd.c - main of holdfast-etcd; see etcd.h.
 *
 *	holdfast-etcd URLS KEY TIMEOUT_MS USER PASSWORD_FILE CA_FILE CERT_FILE KEY_FILE
 *
 * Descriptor 0 is a packet socket with the requests and answers of quorum/netstore_wire.h.
 *
 * The whole area is one value, so no block can vanish without the identity (rule 5). A write reads it, judges,
 * and puts it back only if nobody has changed it since. So a transaction that arrives late fails (rule 6).
 */
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <sodium/utils.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "host/confine.h"
#include "host/daemon.h"
#include "host/json.h"
#include "host/machine.h"
#include "quorum/etcd/etcd.h"

/* In each round some node succeeds. */
enum { ROUNDS_MAX = 2 * VIEW_NODES_MAX, ARGUMENTS = 9 };

static json_t *key;

static json_t *base64(const void *data, size_t bytes)
{
	char text[2 * NETSTORE_AREA_BYTES_MAX];

	return json_string(
		sodium_bin2base64(text, sizeof text, data, bytes, sodium_base64_VARIANT_ORIGINAL));
}

/* Linearizable, which is etcd's default. */
static int area_get(json_t *(*post)(const char *, json_t *, struct err *), struct etcd_reply *reply,
		    struct err *err)
{
	json_t *answer = post("kv/range", json_pack("{s:O}", "key", key), err);
	int rc = answer ? etcd_reply_read(answer, reply, err) : -1;

	json_decref(answer);
	return rc;
}

/* A member that was installed anew or restored may be a cluster of its own, and must not displace the store. So the key counts as
 * missing only if half of the URLs say so, and none says otherwise. */
static int area_find(struct etcd_reply *reply, struct err *err)
{
	const unsigned count = gateway_urls();
	unsigned same = 0, others = 0;

	if (area_get(gateway_post, reply, err) ? err->rc != RC_STATE : reply->modified != 0)
		return err->rc;
	for (unsigned i = 0; i < count; i++) {
		struct etcd_reply next;
		struct err ignored;

		if (area_get(gateway_post_next, &next, &ignored))
			continue;
		if (next.modified) {
			*reply = next;
			*err = (struct err){ 0 };
			return 0;
		}
		same += next.cluster == reply->cluster;
		others += next.cluster != reply->cluster;
	}
	if (err->rc)
		return err->rc;
	if (others || 2 * same < count)
		return err_set(err, RC_STATE, "compare ETCD_URL with etcdctl member list",
			       "it has no store, and none is made: %s",
			       others ? "its URLs lead to different clusters"
				      : "too few of its URLs answer");
	return 0;
}

/* 1: it is put, at read->revision; 0: the key has changed since it was read; less: *err.
 * A trial has a condition that never holds. etcd judges room and permission all the same, but keeps no revision:
 * by default it never compacts those, and trials would fill it. */
static int area_put(struct etcd_reply *read, int is_trial, struct err *err)
{
	uint8_t data[NETSTORE_AREA_BYTES_MAX];
	json_t *value = base64(data, netstore_area_out(data, &read->area));
	json_t *unchanged = json_pack("[{s:O, s:s, s:s, s:o}]", "key", key, "target", "MOD",
				      "result", is_trial ? "LESS" : "EQUAL", "mod_revision",
				      json_sprintf("%" PRIu64, is_trial ? 0 : read->modified));
	json_t *put = json_pack("[{s:{s:O, s:o}}]", "request_put", "key", key, "value", value);
	json_t *answer = gateway_post(
		"kv/txn", json_pack("{s:o, s:o}", "compare", unchanged, "success", put), err);
	struct etcd_reply reply;
	int rc = answer ? etcd_reply_read(answer, &reply, err) : -1;

	if (rc == 0 && member_is_true(answer, "succeeded") && reply.cluster == read->cluster) {
		read->revision = reply.revision;
		rc = 1;
	}
	json_decref(answer);
	return rc;
}

static void request_serve(const struct netstore_request *request, struct netstore_answer *answer)
{
	struct err *err = &answer->err;
	struct etcd_reply reply;

	for (unsigned round = 0; round < ROUNDS_MAX; round++) {
		if (err->rc || area_find(&reply, err))
			return;
		if (!reply.modified) {
			reply.area.origin = reply.cluster;
			while (!reply.area.identity)
				machine_random(&reply.area.identity, sizeof reply.area.identity);
			area_put(&reply, 0, err);
			continue;
		}
		if (netstore_judge(&reply.area, request, err) == 0 && request->node) {
			const int is_there = nodes_have(reply.area.used, request->node) &&
					     memcmp(reply.area.records[request->node - 1],
						    request->record, RECORD_BYTES) == 0;

			netstore_apply(&reply.area, request);
			if (area_put(&reply, is_there, err) != 1 && (!is_there || err->rc))
				continue;
		}
		answer->revision = reply.revision;
		answer->area = reply.area;
		return;
	}
	err_set(err, RC_BUSY, "see who else writes it", "its key in etcd keeps changing");
}

/* This process ends with its parent, also in the middle of a request. */
static void *parent_watch(void *)
{
	while (poll(&(struct pollfd){ .fd = STDIN_FILENO }, 1, -1) < 0)
		;
	_exit(0);
}

int main(int argc, char **argv)
{
	uint8_t data[NETSTORE_ANSWER_BYTES_MAX];
	struct netstore_request request;
	struct err unusable = { 0 };
	pthread_t watcher;
	ssize_t bytes;
	int error;

	if (argc != ARGUMENTS) {
		fputs("holdfast-etcd: is run by clusterd; see ETCD in arbiterd(8)\n", stderr);
		return 2;
	}
	closefrom(STDERR_FILENO + 1);
	confine_secrets();
	key = base64(argv[2], strlen(argv[2]));
	gateway_open(&(struct gateway_config){ argv[1], strtol(argv[3], NULL, 10), argv[4], argv[5],
					       argv[6], argv[7], argv[8] },
		     &unusable);
	error = confine_network();
	if (error && geteuid() == 0)
		err_set(&unusable, RC_PRIVILEGE, "give clusterd CAP_SETUID and CAP_SETGID",
			"holdfast-etcd cannot give up root");
	else if (error)
		daemon_log(DAEMON_WARN, "keeps some privileges: %s", strerror(error));
	error = names_begin();
	if (error)
		daemon_log(DAEMON_WARN, "a tie may wait for a name server: %s", strerror(error));
	pthread_create(&watcher, NULL, parent_watch, NULL);
	while ((bytes = recv(STDIN_FILENO, data, sizeof data, 0)) > 0 &&
	       netstore_request_in(data, (size_t)bytes, &request) == 0) {
		struct netstore_answer answer = { .err = unusable };

		request_serve(&request, &answer);
		send(STDIN_FILENO, data, netstore_answer_out(data, &answer), MSG_NOSIGNAL);
	}
	_exit(0);
}
