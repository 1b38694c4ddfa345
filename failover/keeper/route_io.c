/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * route_io.c - keeps the routes of a floating address away from what the cluster needs (S8). Caller: address_driver.c.
 *
 * A connection along such a route has the floating address as its source. That address lapses before the lease does, and
 * ends with its package. A node could so lose its arbiter just when it needs a decision. Heartbeats and fence
 * devices do not mind the source, but a wrong gateway or interface would cut them off.
 */
#include <glob.h>
#include <netdb.h>
#include <string.h>

#include "base/conf.h"
#include "failover/client/address_io.h"
#include "failover/keeper/keeper.h"
#include "host/cluster_memory.h"
#include "host/file.h"
#include "host/net/floating_io.h"

#define KERNEL_PORTALS "/sys/class/iscsi_connection/*/*address"

static int ip_check(const struct floating *it, const struct ip *ip, struct err *err)
{
	for (unsigned r = 0; r < it->routes_count; r++) {
		const struct ip *to = &it->routes[r].to;

		if (ip_contains(to, ip) && netlink_route_prefix(ip) <= to->prefix)
			return err_set(
				err, RC_CONFIG,
				"narrow it, or give each node a lasting route to just that host",
				"address %s: ip_route %s/%u would take over the way to %s, which "
				"the cluster needs",
				IP_TEXT(&it->ip), IP_TEXT(to), to->prefix, IP_TEXT(ip));
	}
	return 0;
}

/* NULL and "" pass. */
static int host_check(const struct floating *it, const char *host, struct err *err)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *all;
	int rc = 0;

	if (!host || !*host)
		return 0;
	if (getaddrinfo(host, NULL, &hints, &all))
		return err_set(
			err, RC_CONFIG, "put it into /etc/hosts",
			"address %s: its ip_route cannot be checked, for %.100s does not resolve",
			IP_TEXT(&it->ip), host);
	for (const struct addrinfo *one = all; one && !rc; one = one->ai_next) {
		char text[NI_MAXHOST];
		struct ip ip;

		if (!getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof text, NULL, 0,
				 NI_NUMERICHOST) &&
		    !ip_read(&ip, text))
			rc = ip_check(it, &ip, err);
	}
	freeaddrinfo(all);
	return rc;
}

/* The host of each URL in the text (RFC 3986, 3.2). A path has none. */
static int urls_check(const struct floating *it, const char *text, struct err *err)
{
	while ((text = strstr(text, "://"))) {
		const char *user_end;
		char host[NI_MAXHOST];

		text += strlen("://");
		user_end = memrchr(text, '@', strcspn(text, "/,"));
		text = user_end ? user_end + 1 : text;
		if ((sscanf(text, "[%255[^]]", host) == 1 ||
		     sscanf(text, "%255[^:/,]", host) == 1) &&
		    host_check(it, host, err))
			return err->rc;
	}
	return 0;
}

static int kernel_portals_check(const struct floating *it, struct err *err)
{
	glob_t found = { 0 };
	int rc = 0;

	glob(KERNEL_PORTALS, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc && !rc; i++) {
		char host[NI_MAXHOST];

		if (file_read(found.gl_pathv[i], host, sizeof host) <= 0)
			continue;
		host[strcspn(host, "\n")] = '\0';
		rc = host_check(it, host, err);
	}
	globfree(&found);
	return rc;
}

static int fence_devices_check(const struct floating *it, struct err *err)
{
	static struct cluster_file file;
	static struct conf_reader reader;
	struct conf_fault fault;
	int rc = clusterd_file_load(&file, err);

	conf_reader_init(&reader, file.text, file.bytes);
	while (!rc && conf_next(&reader, &fault) == 1)
		if (reader.words_count == 3 && strcmp(conf_word(&reader, 0), "FENCE_OPTION") == 0 &&
		    (strcmp(conf_word(&reader, 1), "ip") == 0 ||
		     strcmp(conf_word(&reader, 1), "ipaddr") == 0))
			rc = host_check(it, conf_word(&reader, 2), err);
	conf_reader_wipe(&reader);
	explicit_bzero(&file, sizeof file);
	return rc;
}

/* A direct route to the subnet of the address, or to a part of it, changes only the source. */
static int detours_check(const struct keeper *keeper, struct floating it, struct err *err)
{
	const struct cluster_conf *conf = keeper->conf;
	int has_power = 0;

	for (unsigned r = it.routes_count; r-- > 0;)
		if (!it.routes[r].gateway.size && it.routes[r].to.prefix >= it.ip.prefix &&
		    ip_contains(&it.ip, &it.routes[r].to))
			it.routes[r] = it.routes[--it.routes_count];
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++) {
		has_power |= conf->nodes[n].has_power;
		for (unsigned c = 0; n != keeper->self && c < conf->heartbeats_count; c++)
			if (host_check(&it, conf->nodes[n].heartbeats[c].ip, err))
				return err->rc;
	}
	return has_power ? fence_devices_check(&it, err) : 0;
}

int routes_validate(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	const struct cluster_conf *conf = keeper->conf;
	struct floating it = { 0 };

	if (!resource->settings_count)
		return 0;
	if (address_describe(resource, &it, err))
		return err->rc;
	for (unsigned a = 0; a < conf->arbiters_count; a++) {
		const struct cluster_arbiter *arbiter = &conf->arbiters[a];

		if (arbiter->kind == CLUSTER_SERVER && (host_check(&it, arbiter->address, err) ||
							host_check(&it, arbiter->alternate, err)))
			return err->rc;
		if (arbiter->kind == CLUSTER_ETCD && urls_check(&it, arbiter->address, err))
			return err->rc;
	}
	for (unsigned d = 0; d < conf->disks_count; d++)
		if (urls_check(&it, conf->nodes[keeper->self].disks[d], err))
			return err->rc;
	for (unsigned g = 0; g < conf->guards_count; g++)
		if (urls_check(&it, conf->guards[g].url, err))
			return err->rc;
	return kernel_portals_check(&it, err) ?: detours_check(keeper, it, err);
}
