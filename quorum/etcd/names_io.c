/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * names_io.c - the last known addresses of etcd's members; see etcd.h.
 *
 * A name server may be lost with the site of a node. The resolver then takes longer than a tie may. So a thread looks all
 * names up beforehand, again and again.
 */
#include <curl/curl.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "host/clock.h"
#include "quorum/etcd/etcd.h"

enum { AGAIN_MS = 10000, ENTRY_BYTES = 1024 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct name {
	char *host, *port;
	char entry[ENTRY_BYTES]; /* under the lock; "": not known yet */
} names[ETCD_URLS_MAX];

/* A failure leaves what was known. */
static void name_look_up(struct name *name)
{
	char entry[ENTRY_BYTES], address[INET6_ADDRSTRLEN], between = ':';
	size_t used = (size_t)snprintf(entry, sizeof entry, "%.255s:%.5s", name->host, name->port);
	struct addrinfo *all;

	if (getaddrinfo(name->host, NULL, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &all))
		return;
	for (const struct addrinfo *it = all; it && used + sizeof address + 3 < sizeof entry;
	     it = it->ai_next) {
		/* libcurl takes no zone here. */
		if (getnameinfo(it->ai_addr, it->ai_addrlen, address, sizeof address, NULL, 0,
				NI_NUMERICHOST) ||
		    strchr(address, '%'))
			continue;
		used += (size_t)snprintf(entry + used, sizeof entry - used,
					 it->ai_family == AF_INET6 ? "%c[%s]" : "%c%s", between,
					 address);
		between = ',';
	}
	freeaddrinfo(all);
	pthread_mutex_lock(&lock);
	if (between == ',')
		memcpy(name->entry, entry, used + 1);
	pthread_mutex_unlock(&lock);
}

static void *names_watch(void *context)
{
	for (;;) {
		for (struct name *name = names; name < names + ETCD_URLS_MAX; name++)
			if (name->port)
				name_look_up(name);
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return context;
}

void names_add(unsigned index, const char *url)
{
	struct name *name = &names[index];
	CURLU *parts = curl_url();

	if (parts && !curl_url_set(parts, CURLUPART_URL, url, 0) &&
	    !curl_url_get(parts, CURLUPART_HOST, &name->host, 0) && name->host[0] != '[')
		curl_url_get(parts, CURLUPART_PORT, &name->port, CURLU_DEFAULT_PORT);
	curl_url_cleanup(parts);
}

int names_begin(void)
{
	pthread_t thread;

	return pthread_create(&thread, NULL, names_watch, NULL);
}

struct curl_slist *names_known(unsigned index)
{
	struct curl_slist *list = NULL;

	pthread_mutex_lock(&lock);
	if (names[index].entry[0])
		list = curl_slist_append(NULL, names[index].entry);
	pthread_mutex_unlock(&lock);
	return list;
}
