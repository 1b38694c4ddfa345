/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * address.c - addresses of hosts; see address.h.
 */
#include "host/address.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cluster_conf.h"

static int text_of(const struct sockaddr *address, char ip[ADDRESS_TEXT_BYTES])
{
	socklen_t bytes = address->sa_family == AF_INET ? sizeof(struct sockaddr_in)
							: sizeof(struct sockaddr_in6);

	if (getnameinfo(address, bytes, ip, ADDRESS_TEXT_BYTES, NULL, 0, NI_NUMERICHOST) != 0)
		return -1;
	ip[strcspn(ip, "%")] = '\0';
	return 0;
}

static int is_loopback(const char *ip)
{
	return strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
}

static int family_find(const struct addrinfo *it, int family, char ip[ADDRESS_TEXT_BYTES])
{
	for (; it; it = it->ai_next)
		if (it->ai_family == family && text_of(it->ai_addr, ip) == 0 && !is_loopback(ip))
			return 1;
	return 0;
}

int address_of_host(const char *host, char ip[ADDRESS_TEXT_BYTES])
{
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM };
	struct addrinfo *all;
	int is_found;

	if (getaddrinfo(host, NULL, &hints, &all) != 0)
		return -1;
	is_found = family_find(all, AF_INET, ip) || family_find(all, AF_INET6, ip);
	freeaddrinfo(all);
	return is_found ? 0 : -1;
}

int address_towards(const char *peer, char ip[ADDRESS_TEXT_BYTES])
{
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICHOST };
	struct sockaddr_storage own = { 0 };
	socklen_t bytes = sizeof own;
	struct addrinfo *to;
	int fd, rc = -1;

	if (getaddrinfo(peer, "9", &hints, &to) != 0)
		return -1;
	fd = socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		if (connect(fd, to->ai_addr, to->ai_addrlen) == 0 &&
		    getsockname(fd, (struct sockaddr *)&own, &bytes) == 0)
			rc = text_of((struct sockaddr *)&own, ip);
		close(fd);
	}
	freeaddrinfo(to);
	return rc;
}

/* Returns their number; 0: it is no IP address. */
static size_t bytes_of(const struct sockaddr *address, uint8_t bytes[CLUSTER_IP_BYTES])
{
	char text[ADDRESS_TEXT_BYTES];

	return address && text_of(address, text) == 0 ? cluster_conf_ip(text, bytes) : 0;
}

static int is_same(const struct ifaddrs *own, const uint8_t *ip, size_t bytes)
{
	uint8_t address[CLUSTER_IP_BYTES];

	return bytes_of(own->ifa_addr, address) == bytes && memcmp(address, ip, bytes) == 0;
}

/* The flags of all interfaces with an address that matches it, and IFF_UP if there is any. */
static unsigned interface_flags(const char *ip, int (*matches)(const struct ifaddrs *own,
							       const uint8_t *ip, size_t bytes))
{
	uint8_t wanted[CLUSTER_IP_BYTES];
	size_t bytes = cluster_conf_ip(ip, wanted);
	unsigned flags = 0;
	struct ifaddrs *all;

	if (!bytes || getifaddrs(&all) != 0)
		return 0;
	for (const struct ifaddrs *it = all; it; it = it->ifa_next)
		if (matches(it, wanted, bytes))
			flags |= it->ifa_flags | IFF_UP;
	freeifaddrs(all);
	return flags;
}

int address_is_local(const char *ip)
{
	uint8_t bytes[CLUSTER_IP_BYTES];

	return cluster_conf_ip(ip, bytes) && (is_loopback(ip) || interface_flags(ip, is_same));
}

int address_lacks_link(const char *ip)
{
	const unsigned flags = interface_flags(ip, is_same);

	return flags && !(flags & IFF_RUNNING);
}

static int subnet_has(const struct ifaddrs *own, const uint8_t *ip, size_t bytes)
{
	uint8_t address[CLUSTER_IP_BYTES], mask[CLUSTER_IP_BYTES];

	if (bytes_of(own->ifa_addr, address) != bytes || bytes_of(own->ifa_netmask, mask) != bytes)
		return 0;
	for (size_t i = 0; i < bytes; i++)
		if ((address[i] ^ ip[i]) & mask[i])
			return 0;
	return 1;
}

int address_subnet_lacks_link(const char *ip)
{
	const unsigned flags = interface_flags(ip, subnet_has);

	return flags && !(flags & IFF_RUNNING);
}

static int connects(const struct addrinfo *to, int timeout_ms)
{
	const struct timeval limit = { timeout_ms / 1000, timeout_ms % 1000 * 1000L };
	const int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	const int is_taken = fd >= 0 &&
			     setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
			     connect(fd, to->ai_addr, to->ai_addrlen) == 0;

	if (fd >= 0)
		close(fd);
	return is_taken;
}

int address_listens(const char *host, unsigned port, int timeout_ms)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *found;
	char service[16];
	int listens = 0;

	snprintf(service, sizeof service, "%u", port);
	if (getaddrinfo(host, service, &hints, &found) != 0)
		return 0;
	for (const struct addrinfo *it = found; it && !listens; it = it->ai_next)
		listens = connects(it, timeout_ms);
	freeaddrinfo(found);
	return listens;
}
