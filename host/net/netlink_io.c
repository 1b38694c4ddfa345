/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * netlink_io.c - rtnetlink and sock_diag; see netlink_io.h.
 */
#include "host/net/netlink_io.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "host/clock.h"

enum {
	DUMP_TRIES = 100,
	QUIET_AGAIN_MS = 50,
	QUIET_WAIT_MS = 50000,
	OUR_PROTOCOL = 104, /* marks our routes */
	/* Marks our addresses. It is the metric of the prefix route, which they do not have. */
	OUR_METRIC = 104104,
};

union request {
	struct nlmsghdr head;
	char room[256];
};

static uint8_t family_of(const struct ip *ip)
{
	return ip->size == IP_V4 ? AF_INET : AF_INET6;
}

static void request_begin(union request *request, uint16_t type, uint16_t flags, const void *body,
			  size_t bytes)
{
	memset(request, 0, sizeof *request);
	mnl_nlmsg_put_header(request);
	request->head.nlmsg_type = type;
	request->head.nlmsg_flags = NLM_F_REQUEST | flags;
	memcpy(mnl_nlmsg_put_extra_header(&request->head, bytes), body, bytes);
}

/* A socket for each request: so no answer is ever left over, and a fork shares nothing. */
static int talk(int bus, const union request *request, mnl_cb_t take, void *context)
{
	alignas(struct nlmsghdr) char answer[32768];
	struct mnl_socket *link = mnl_socket_open2(bus, SOCK_CLOEXEC);
	ssize_t rc;

	if (!link)
		return -errno;
	rc = mnl_socket_sendto(link, request, request->head.nlmsg_len);
	while (rc > 0) {
		rc = mnl_socket_recvfrom(link, answer, sizeof answer);
		if (rc > 0)
			rc = mnl_cb_run(answer, (size_t)rc, 0, 0, take, context);
	}
	rc = rc < 0 ? -errno : 0;
	mnl_socket_close(link);
	return (int)rc;
}

/* ---- addresses ---- */

struct address_list {
	struct netlink_address *all;
	size_t count;
};

static enum netlink_origin origin_of(uint32_t flags)
{
	if (!(flags & IFA_F_PERMANENT) || flags & IFA_F_MANAGETEMPADDR)
		return NETLINK_ADVERTISED;
	return flags & IFA_F_NOPREFIXROUTE ? NETLINK_MANAGED : NETLINK_STATIC;
}

static int attribute_take(const struct nlattr *attribute, void *context)
{
	struct netlink_address *it = context;
	const uint16_t type = mnl_attr_get_type(attribute);
	const uint16_t size = mnl_attr_get_payload_len(attribute);

	if ((type == IFA_LOCAL || (type == IFA_ADDRESS && !it->ip.size)) &&
	    (size == IP_V4 || size == IP_V6)) {
		it->ip.size = (uint8_t)size;
		memcpy(it->ip.bytes, mnl_attr_get_payload(attribute), size);
	}
	if (type == IFA_CACHEINFO && size >= sizeof(struct ifa_cacheinfo))
		it->added = ((const struct ifa_cacheinfo *)mnl_attr_get_payload(attribute))->cstamp;
	/* The address comes first. */
	if (type == IFA_FLAGS && it->ip.size == IP_V6)
		it->origin = origin_of(mnl_attr_get_u32(attribute));
	if (type == IFA_RT_PRIORITY)
		it->is_floating = mnl_attr_get_u32(attribute) == OUR_METRIC;
	return MNL_CB_OK;
}

static int address_take(const struct nlmsghdr *head, void *context)
{
	const struct ifaddrmsg *body = mnl_nlmsg_get_payload(head);
	struct address_list *list = context;
	struct netlink_address *all = reallocarray(list->all, list->count + 1, sizeof *all);

	if (!all)
		return MNL_CB_ERROR;
	list->all = all;
	all[list->count] = (struct netlink_address){ .ip.prefix = body->ifa_prefixlen,
						     .device = body->ifa_index };
	return mnl_attr_parse(head, sizeof *body, attribute_take, &all[list->count++]);
}

int netlink_addresses(struct netlink_address **all, size_t *count)
{
	const struct ifaddrmsg body = { 0 };
	struct address_list list = { 0 };
	union request request;
	int rc = -EINTR;

	request_begin(&request, RTM_GETADDR, NLM_F_DUMP, &body, sizeof body);
	/* A change in the middle of a dump may hide an address. The kernel says so. */
	for (int i = 0; i < DUMP_TRIES && rc == -EINTR; i++) {
		list.count = 0;
		rc = talk(NETLINK_ROUTE, &request, address_take, &list);
	}
	*all = list.all;
	*count = rc ? 0 : list.count;
	return rc;
}

int netlink_addresses_await(struct netlink_address **all, size_t *count)
{
	const mono_t until = mono_add_ms(clock_now(), QUIET_WAIT_MS);
	int rc;

	while ((rc = netlink_addresses(all, count)) == -EINTR && mono_before(clock_now(), until)) {
		free(*all);
		clock_sleep_until(mono_add_ms(clock_now(), QUIET_AGAIN_MS));
	}
	return rc;
}

static void address_begin(union request *request, uint16_t type, uint16_t flags, unsigned device,
			  const struct ip *ip)
{
	const struct ifaddrmsg body = { .ifa_family = family_of(ip),
					.ifa_prefixlen = ip->prefix,
					.ifa_index = device };

	request_begin(request, type, NLM_F_ACK | flags, &body, sizeof body);
	mnl_attr_put(&request->head, IFA_LOCAL, ip->size, ip->bytes);
}

int netlink_address_put(unsigned device, const struct ip *ip, uint32_t lifetime_s)
{
	const struct ifa_cacheinfo times = { .ifa_valid = lifetime_s,
					     .ifa_prefered = ip->size == IP_V4 ? lifetime_s : 0 };
	union request request;

	address_begin(&request, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, device, ip);
	mnl_attr_put(&request.head, IFA_CACHEINFO, sizeof times, &times);
	mnl_attr_put_u32(&request.head, IFA_RT_PRIORITY, OUR_METRIC);
	/* The kernel's own search for a duplicate takes a second. */
	mnl_attr_put_u32(&request.head, IFA_FLAGS,
			 IFA_F_NOPREFIXROUTE | (ip->size == IP_V6 ? IFA_F_NODAD : 0));
	return talk(NETLINK_ROUTE, &request, NULL, NULL);
}

int netlink_address_remove(unsigned device, const struct ip *ip)
{
	union request request;
	int rc;

	address_begin(&request, RTM_DELADDR, 0, device, ip);
	rc = talk(NETLINK_ROUTE, &request, NULL, NULL);
	return rc == -EADDRNOTAVAIL || rc == -ENODEV || rc == -ENXIO ? 0 : rc;
}

/* ---- routes ---- */

static int route_change(uint16_t type, unsigned device, const struct netlink_route *route,
			const struct ip *source)
{
	const struct rtmsg body = { .rtm_family = family_of(&route->to),
				    .rtm_dst_len = route->to.prefix,
				    .rtm_table = RT_TABLE_MAIN,
				    .rtm_protocol = OUR_PROTOCOL,
				    .rtm_scope = route->gateway.size ? RT_SCOPE_UNIVERSE
								     : RT_SCOPE_LINK,
				    .rtm_type = RTN_UNICAST };
	union request request;

	request_begin(&request, type, NLM_F_ACK | (type == RTM_NEWROUTE ? NLM_F_CREATE : 0), &body,
		      sizeof body);
	mnl_attr_put(&request.head, RTA_DST, route->to.size, route->to.bytes);
	mnl_attr_put_u32(&request.head, RTA_OIF, device);
	mnl_attr_put_u32(&request.head, RTA_PRIORITY, route->to.size == IP_V6); /* the lowest */
	if (route->gateway.size)
		mnl_attr_put(&request.head, RTA_GATEWAY, route->gateway.size, route->gateway.bytes);
	mnl_attr_put(&request.head, RTA_PREFSRC, source->size, source->bytes);
	return talk(NETLINK_ROUTE, &request, NULL, NULL);
}

int netlink_route_put(unsigned device, const struct netlink_route *route, const struct ip *source)
{
	int rc = route_change(RTM_NEWROUTE, device, route, source);

	return rc == -EEXIST ? 0 : rc;
}

int netlink_route_remove(unsigned device, const struct netlink_route *route,
			 const struct ip *source)
{
	return route_change(RTM_DELROUTE, device, route, source);
}

static int prefix_take(const struct nlmsghdr *head, void *prefix)
{
	*(int *)prefix = ((const struct rtmsg *)mnl_nlmsg_get_payload(head))->rtm_dst_len;
	return MNL_CB_STOP;
}

int netlink_route_prefix(const struct ip *to)
{
	const struct rtmsg body = { .rtm_family = family_of(to),
				    .rtm_dst_len = (uint8_t)(8 * to->size),
				    .rtm_flags = RTM_F_FIB_MATCH };
	union request request;
	int prefix = 0;

	request_begin(&request, RTM_GETROUTE, 0, &body, sizeof body);
	mnl_attr_put(&request.head, RTA_DST, to->size, to->bytes);
	return talk(NETLINK_ROUTE, &request, prefix_take, &prefix) ?: prefix;
}

/* ---- connections ---- */

struct walk {
	netlink_judge *judge;
	void *context;
	int wants_orphans;
	int rc;
};

/* An IPv6 socket also serves clients of IPv4. */
static struct ip end_of(uint8_t family, const uint32_t words[4])
{
	const int is_mapped = family == AF_INET6 && !words[0] && !words[1] &&
			      words[2] == htonl(0xffff);
	struct ip ip = { .size = family == AF_INET || is_mapped ? IP_V4 : IP_V6 };

	memcpy(ip.bytes, is_mapped ? words + 3 : words, ip.size);
	return ip;
}

static int group_take(const struct nlattr *attribute, void *group)
{
	if (mnl_attr_get_type(attribute) == INET_DIAG_CGROUP_ID)
		*(uint64_t *)group = mnl_attr_get_u64(attribute);
	return MNL_CB_OK;
}

static int connection_take(const struct nlmsghdr *head, void *context)
{
	const struct inet_diag_msg *it = mnl_nlmsg_get_payload(head);
	const struct ip_connection connection = { end_of(it->idiag_family, it->id.idiag_src),
						  end_of(it->idiag_family, it->id.idiag_dst),
						  ntohs(it->id.idiag_sport),
						  ntohs(it->id.idiag_dport) };
	const struct inet_diag_req_v2 body = { .sdiag_family = it->idiag_family,
					       .sdiag_protocol = IPPROTO_TCP,
					       .id = it->id };
	struct walk *walk = context;
	union request request;
	uint64_t group = 0;
	int rc;

	/* The FIN counts as one byte. */
	if (walk->wants_orphans && (it->idiag_inode || it->idiag_wqueue <= 1))
		return MNL_CB_OK;
	mnl_attr_parse(head, sizeof *it, group_take, &group);
	if (!walk->judge(&connection, group, walk->context))
		return MNL_CB_OK;
	request_begin(&request, SOCK_DESTROY, NLM_F_ACK, &body, sizeof body);
	rc = talk(NETLINK_SOCK_DIAG, &request, NULL, NULL);
	if (rc && rc != -ENOENT && rc != -ESTALE)
		walk->rc = rc;
	return MNL_CB_OK;
}

static int connections_walk(uint32_t states, struct walk walk)
{
	static const uint8_t families[] = { AF_INET, AF_INET6 };
	int rc = 0;

	for (size_t f = 0; f < sizeof families && !rc; f++) {
		const struct inet_diag_req_v2 body = { .sdiag_family = families[f],
						       .sdiag_protocol = IPPROTO_TCP,
						       .idiag_states = states };
		union request request;

		request_begin(&request, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &body, sizeof body);
		rc = talk(NETLINK_SOCK_DIAG, &request, connection_take, &walk);
	}
	return rc ? rc : walk.rc;
}

int netlink_connections(netlink_judge *judge, void *context)
{
	return connections_walk(1 << TCP_ESTABLISHED | 1 << TCP_CLOSE_WAIT | 1 << TCP_FIN_WAIT1,
				(struct walk){ .judge = judge, .context = context });
}

int netlink_orphans(netlink_judge *judge, void *context)
{
	return connections_walk(
		1 << TCP_FIN_WAIT1 | 1 << TCP_CLOSING | 1 << TCP_LAST_ACK,
		(struct walk){ .judge = judge, .context = context, .wants_orphans = 1 });
}
