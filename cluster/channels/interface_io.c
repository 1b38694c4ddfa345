/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * interface_io.c - the part that answers "is it my network card, or is everyone gone?"; see docs/internals/channels.md.
 *
 * For each address of this node it looks at the carrier, at the peers, and at the polling targets. Anybody can
 * forge an echo, so the answer is for humans and monitored subnets: only the carrier bears on a view.
 */
#include <errno.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <net/if.h>
#include <stdio.h>
#include <sys/ioctl.h>

#include "cluster/channels/channels.h"
#include "cluster/channels/echo_wire.h"
#include "host/machine.h"
#include "host/net/floating_io.h"

enum {
	POLLS_MISSED = 3, /* then a target is silent */
	READS_IN_A_TICK = 256,
};

enum verdict {
	UNTOLD,
	WORKS,
	NO_DEVICE,
	NO_CARRIER,
	DISABLED,
	NO_ANSWER,
	PEERS_GONE,
	CANNOT_POLL,
	CANNOT_TELL
};

static const struct {
	const char *state, *why;
} verdicts[] = {
	[UNTOLD] = { "unknown", "has not been polled yet" },
	[WORKS] = { "up", "works" },
	[NO_DEVICE] = { "down", "does not exist: the fault is on this node" },
	[NO_CARRIER] = { "down", "has no carrier: check its card, its cable and its switch" },
	[DISABLED] = { "down", "is disabled: cmmodnet -e enables it" },
	[NO_ANSWER] = { "down",
			"reaches no peer and no polling target: the fault is on this side" },
	[PEERS_GONE] = { "up", "reaches a polling target but no peer: the fault is on their side" },
	[CANNOT_POLL] = { "unknown",
			  "has no socket to poll its targets: restart clusterd, with CAP_NET_RAW" },
	[CANNOT_TELL] = { "unknown",
			  "hears no peer; a POLLING_TARGET would tell on which side the fault is" },
};

struct interface {
	const char *ip;
	union ip_address address;
	char name[IFNAMSIZ];		   /* "": not known */
	char subnet[INET6_ADDRSTRLEN + 4]; /* likewise */
	int fd;				   /* for ICMP; -1: it polls no target */
	int has_targets;
	enum verdict verdict;
};

struct target {
	const struct interface *through; /* NULL: none has its version of IP */
	union ip_address address;
	unsigned missed; /* polls since its last answer; the newest may be under way */
};

static struct {
	int fd; /* to ask about devices */
	uint64_t token;
	mono_t poll_at;
	unsigned count;
	/* The heartbeat subnets come first, in the order of their channels. */
	struct interface interfaces[CLUSTER_HEARTBEATS_MAX + CLUSTER_ADDRESSES_MAX];
	struct target targets[CLUSTER_TARGETS_MAX];
} polling;

#define FOR_EACH_TARGET(target, it)                                                                \
	for (struct target *target = polling.targets;                                              \
	     target < polling.targets + CLUSTER_TARGETS_MAX; target++)                             \
		if (target->through == (it))

static int is_v6(const union ip_address *address)
{
	return address->any.sa_family == AF_INET6;
}

static void targets_ask(const struct interface *it)
{
	uint8_t echo[ECHO_BYTES];

	if (it->name[0])
		socket_follow(it->fd, it->name);
	echo_out(echo, is_v6(&it->address), polling.token);
	FOR_EACH_TARGET (target, it) {
		target->missed += target->missed <= POLLS_MISSED;
		sendto(it->fd, echo, sizeof echo, 0, &target->address.any, sizeof target->address);
	}
}

/* Returns 1 if one has answered since the last tick. */
static int targets_hear(const struct interface *it)
{
	int has_answer = 0;

	for (int i = 0; i < READS_IN_A_TICK; i++) {
		uint8_t data[ECHO_REPLY_BYTES_MAX];
		union ip_address source = { 0 };
		socklen_t size = sizeof source;
		ssize_t got = recvfrom(it->fd, data, sizeof data, 0, &source.any, &size);

		if (got < 0)
			break;
		if (!echo_is_reply(data, (size_t)got, is_v6(&it->address), polling.token))
			continue;
		FOR_EACH_TARGET (target, it) {
			if (ip_address_same(&source, &target->address)) {
				target->missed = 0;
				has_answer = 1;
			}
		}
	}
	return has_answer;
}

static enum verdict judge(const struct clusterd *daemon, const struct interface *it, int has_answer)
{
	unsigned channel = (unsigned)(it - polling.interfaces), missed = UINT_MAX;
	int expects_peers = channel < daemon->conf->heartbeats_count &&
			    daemon->state != CLUSTERD_HALTED && daemon->node.peers;
	struct ifreq device = { .ifr_flags = IFF_RUNNING };

	memcpy(device.ifr_name, it->name, IFNAMSIZ);
	if (it->name[0] && ioctl(polling.fd, SIOCGIFFLAGS, &device) != 0)
		return NO_DEVICE;
	if (!(device.ifr_flags & IFF_RUNNING))
		return NO_CARRIER;
	if (it->name[0] && floating_is_disabled(daemon->socket, it->name))
		return DISABLED;
	for (unsigned n = 1; expects_peers && n <= CLUSTER_NODES_MAX; n++)
		if (daemon->node.channels[n].channels[channel].state != CHANNEL_DOWN)
			return WORKS;
	if (it->fd < 0 && it->has_targets)
		return CANNOT_POLL;
	if (it->fd < 0)
		return expects_peers ? CANNOT_TELL : WORKS;
	FOR_EACH_TARGET (target, it) {
		missed = target->missed < missed ? target->missed : missed;
	}
	if (missed > POLLS_MISSED)
		return NO_ANSWER;
	/* An answer from before the peers fell silent says nothing of the fault. */
	if (!has_answer)
		return it->verdict;
	return expects_peers ? PEERS_GONE : WORKS;
}

static const char *name_of(const struct interface *it)
{
	return it->name[0] ? it->name : it->ip;
}

static int is_down(enum verdict verdict)
{
	return strcmp(verdicts[verdict].state, "down") == 0;
}

/* That peers come and go is told with their channels. */
static void verdict_set(struct clusterd *daemon, struct interface *it, enum verdict verdict)
{
	enum verdict before = it->verdict;

	it->verdict = verdict;
	if (verdict != before &&
	    (is_down(verdict) || is_down(before) || (verdict == PEERS_GONE && before == WORKS)))
		clusterd_event(daemon, "interface", verdict == WORKS ? DAEMON_INFO : DAEMON_WARN,
			       json_pack("{ssss}", "interface", name_of(it), "state",
					 verdicts[verdict].state),
			       "%s %s", name_of(it), verdicts[verdict].why);
}

static void tick(struct clusterd *daemon, mono_t now)
{
	int is_due = mono_reached(now, polling.poll_at);

	if (is_due)
		polling.poll_at = mono_add_ms(now, daemon->conf->polling_ms);
	for (unsigned i = 0; i < polling.count; i++) {
		struct interface *it = &polling.interfaces[i];
		int has_answer = it->fd >= 0 && targets_hear(it);

		verdict_set(daemon, it, judge(daemon, it, has_answer));
		if (it->fd >= 0 && is_due)
			targets_ask(it);
	}
}

int interfaces_are_unplugged(const struct clusterd *daemon)
{
	for (unsigned i = 0; i < daemon->conf->heartbeats_count; i++)
		if (polling.interfaces[i].verdict != NO_CARRIER &&
		    polling.interfaces[i].verdict != NO_DEVICE)
			return 0;
	return daemon->conf->heartbeats_count > 0;
}

enum interface_reach interface_reach(const char *name)
{
	enum interface_reach reach = INTERFACE_PASSES;

	for (unsigned i = 0; i < polling.count; i++) {
		const struct interface *it = &polling.interfaces[i];

		if (!it->has_targets || strcmp(it->name, name) != 0)
			continue;
		if (it->verdict == NO_ANSWER)
			return INTERFACE_UNANSWERED;
		if (it->verdict != WORKS && it->verdict != PEERS_GONE)
			reach = INTERFACE_UNTOLD;
	}
	return reach;
}

/* ---- the beginning ---- */

/* As Serviceguard names a subnet: 10.0.1.0, or fd00:1::/64. */
static void subnet_name(struct interface *it, const union ip_address *mask)
{
	union ip_address subnet = it->address;
	unsigned bits = 0;

	if (!is_v6(&subnet))
		subnet.v4.sin_addr.s_addr &= mask->v4.sin_addr.s_addr;
	for (size_t i = 0; is_v6(&subnet) && i < sizeof subnet.v6.sin6_addr; i++) {
		subnet.v6.sin6_addr.s6_addr[i] &= mask->v6.sin6_addr.s6_addr[i];
		bits += (unsigned)__builtin_popcount(mask->v6.sin6_addr.s6_addr[i]);
	}
	uv_ip_name(&subnet.any, it->subnet, sizeof it->subnet);
	if (bits)
		snprintf(strchr(it->subnet, '\0'), sizeof "/128", "/%hhu", (unsigned char)bits);
}

static void interface_add(const struct cluster_address *conf, const struct ifaddrs *all)
{
	struct interface *it = &polling.interfaces[polling.count++];
	const char *name = conf->interface;

	*it = (struct interface){ .ip = conf->ip, .address = ip_address_of(conf->ip, 0), .fd = -1 };
	for (; all && !it->subnet[0]; all = all->ifa_next) {
		if (!all->ifa_addr || !ip_address_same(&it->address, (const void *)all->ifa_addr))
			continue;
		name = name ?: all->ifa_name;
		subnet_name(it, (const void *)all->ifa_netmask);
	}
	if (name) /* without the label of an alias */
		snprintf(it->name, sizeof it->name, "%.*s", (int)strcspn(name, ":"), name);
}

/* How many leading bits are equal; -1 between versions of IP. */
static int bits_shared(const union ip_address *a, const union ip_address *b)
{
	const uint8_t *x = is_v6(a) ? a->v6.sin6_addr.s6_addr : (const uint8_t *)&a->v4.sin_addr;
	const uint8_t *y = is_v6(b) ? b->v6.sin6_addr.s6_addr : (const uint8_t *)&b->v4.sin_addr;
	int bits = 0;

	if (is_v6(a) != is_v6(b))
		return -1;
	while (bits < (is_v6(a) ? 128 : 32) && !((x[bits / 8] ^ y[bits / 8]) & 0x80 >> bits % 8))
		bits++;
	return bits;
}

/* A SUBNET need not have a mask. The address that is in it shares the most bits with it. */
static struct interface *interface_in(const char *subnet)
{
	char ip[INET6_ADDRSTRLEN];
	union ip_address address;
	struct interface *best = NULL;
	int most = -1;

	snprintf(ip, sizeof ip, "%.*s", (int)strcspn(subnet, "/"), subnet);
	address = ip_address_of(ip, 0);
	for (unsigned i = 0; i < polling.count; i++) {
		int bits = bits_shared(&address, &polling.interfaces[i].address);

		if (bits > most) {
			most = bits;
			best = &polling.interfaces[i];
		}
	}
	return best;
}

/* A raw socket gets all ICMP of the machine. Any user can cause enough of that to crowd out our answers. */
int echo_socket_open(bool is_v6, uint64_t token)
{
	const int fd = socket(is_v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
			      is_v6 ? (int)IPPROTO_ICMPV6 : (int)IPPROTO_ICMP);
	uint8_t echo[ECHO_BYTES];
	uint32_t head;

	if (fd < 0)
		return -1;
	echo_out(echo, is_v6, token);
	memcpy(&head, echo + ECHO_TOKEN_AT, sizeof head);

	struct sock_filter code[] = {
		/* X is the length of the header of IP. */
		BPF_STMT(is_v6 ? BPF_LDX | BPF_IMM : BPF_LDX | BPF_B | BPF_MSH, 0),
		BPF_STMT(BPF_LD | BPF_W | BPF_IND, ECHO_TOKEN_AT),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohl(head), 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};

	setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER,
		   &(struct sock_fprog){ sizeof code / sizeof *code, code },
		   sizeof(struct sock_fprog));
	return fd;
}

static void target_add(struct target *target, const struct cluster_target *conf)
{
	struct interface *it = interface_in(conf->subnet);

	*target = (struct target){ .through = it, .address = ip_address_of(conf->ip, 0) };
	if (!it || it->fd >= 0)
		return;
	it->has_targets = 1;
	it->fd = echo_socket_open(is_v6(&it->address), polling.token);
	if (it->fd < 0) {
		daemon_log(DAEMON_WARN, "POLLING_TARGET %s: %s; run clusterd with CAP_NET_RAW",
			   conf->ip, strerror(errno));
		target->through = NULL;
	}
}

static int begin(struct clusterd *daemon, struct err *err)
{
	const struct cluster_node *self = &daemon->conf->nodes[daemon->self];
	struct ifaddrs *all = NULL;

	polling.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (polling.fd < 0)
		return err_set(err, RC_INTERNAL, NULL, "interfaces: no socket (%s)",
			       strerror(errno));
	machine_random(&polling.token, sizeof polling.token);
	/* Only now: it may wait for a driver. Without it, some names stay unknown. */
	getifaddrs(&all);
	for (unsigned c = 0; c < daemon->conf->heartbeats_count; c++)
		interface_add(&self->heartbeats[c], all);
	for (unsigned s = 0; s < self->stationary_count; s++)
		interface_add(&self->stationary[s], all);
	freeifaddrs(all);
	for (unsigned t = 0; t < daemon->conf->targets_count; t++)
		target_add(&polling.targets[t], &daemon->conf->targets[t]);
	return 0;
}

static void status_add(struct clusterd *daemon, json_t *status)
{
	json_t *all = json_array();

	for (unsigned i = 0; i < polling.count; i++) {
		const struct interface *it = &polling.interfaces[i];
		json_t *targets = json_array();

		FOR_EACH_TARGET (target, it) {
			json_array_append_new(
				targets,
				json_pack("{sssb}", "address",
					  daemon->conf->targets[target - polling.targets].ip,
					  "silent", target->missed > POLLS_MISSED));
		}
		json_array_append_new(
			all, json_pack("{ssssssss++soss*}", "name", name_of(it), "address", it->ip,
				       "state", verdicts[it->verdict].state, "why", name_of(it),
				       " ", verdicts[it->verdict].why, "targets", targets, "subnet",
				       it->subnet[0] ? it->subnet : nullptr));
	}
	json_object_set_new(status, "interfaces", all);
}

const struct clusterd_part interface_part = { .begin = begin, .tick = tick, .status = status_add };
