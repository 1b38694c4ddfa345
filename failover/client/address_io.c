/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * address_io.c - a floating address, from the side of who wants it; see address_io.h.
 */
#include "failover/client/address_io.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/clock.h"
#include "host/group.h"
#include "host/json.h"
#include "host/net/floating_io.h"
#include "host/process.h"

enum {
	PROBES = 2, /* so many in a row must stay without an answer */
	PROBE_MS = 10,
	OWNER_PATIENCE_MS = 1500, /* the kernel of a former owner may be a second late */
	MEMBER_PATIENCE_MS = 250,
	CLUSTERD_PATIENCE_MS = 15000,
	AGAIN_MS = 50,
	RESETS_MS = 500,
	TURNS = 16, /* so many ask clusterd at once; it has other clients too */
};

/* What this machine knows of an address. */
struct sight {
	struct floating it;
	int is_listed;	   /* for clusterd */
	int is_stationary; /* it is in the kernel, and none of ours */
	int is_ambiguous;  /* it is link-local, and fits another interface as well */
	unsigned device;   /* where it floats; 0: nowhere */
};

static const char *home(void)
{
	return rpc_daemon_socket(&clusterd_daemon);
}

/* ---- looking ---- */

static int routes_read(const struct resource *resource, struct floating *it, struct err *err)
{
	if (resource->settings_count > FLOATING_ROUTES_MAX)
		return err_set(err, RC_CONFIG, "join some", "address %s: has more than %d routes",
			       resource->name, FLOATING_ROUTES_MAX);
	for (; it->routes_count < (uint8_t)resource->settings_count; it->routes_count++) {
		const struct package_setting *line = &resource->settings[it->routes_count];
		struct netlink_route *route = &it->routes[it->routes_count];

		route->to.size = it->ip.size;
		if ((strcmp(line->name, "default") != 0 && ip_read(&route->to, line->name)) ||
		    route->to.size != it->ip.size ||
		    (line->value &&
		     (ip_read(&route->gateway, line->value) || route->gateway.size != it->ip.size)))
			return err_set(
				err, RC_CONFIG, "write it in numbers of the same version of IP",
				"address %s: ip_route %s is no route", resource->name, line->name);
		route->to = ip_subnet(route->to);
	}
	return 0;
}

/* Each interface has the same link-local subnet (RFC 4291 2.5.6). Their order may differ from node to node. */
static int has_rival(const struct netlink_address *all, size_t count,
		     const struct netlink_address *own, const struct ip *ip, const char *standby)
{
	if (ip->size != IP_V6 || ip->bytes[0] != 0xfe || (ip->bytes[1] & 0xc0) != 0x80)
		return 0;
	for (size_t i = 0; i < count; i++)
		if (!all[i].is_floating && all[i].device != own->device &&
		    all[i].ip.prefix == own->ip.prefix && ip_contains(&all[i].ip, ip) &&
		    !(standby && all[i].device == lan_look(standby).device))
			return 1;
	return 0;
}

static int look(const struct resource *resource, struct sight *sight, struct err *err)
{
	struct floating *it = &sight->it;
	const struct netlink_address *own;
	struct netlink_address *all;
	size_t count;
	int rc;

	*sight = (struct sight){ 0 };
	if (ip_read(&it->ip, resource->name))
		return err_set(err, RC_CONFIG, "write it in numbers", "%s: is no IP address",
			       resource->name);
	rc = netlink_addresses_await(&all, &count);
	for (size_t i = 0; i < count; i++) {
		if (!ip_same(&all[i].ip, &it->ip))
			continue;
		sight->is_stationary |= !all[i].is_floating;
		if (all[i].is_floating)
			sight->device = all[i].device;
	}
	own = floating_subnet(all, count, &it->ip);
	if (own && if_indextoname(own->device, it->interfaces[FLOATING_PRIMARY]))
		it->ip.prefix = own->ip.prefix;
	sight->is_ambiguous = own && has_rival(all, count, own, &it->ip, resource->ip.standby);
	free(all);
	if (rc)
		return err_set(err, RC_INTERNAL, "see ip address", "address %s: %s", resource->name,
			       strerror(-rc));
	snprintf(it->interfaces[FLOATING_STANDBY], IFNAMSIZ, "%s", resource->ip.standby ?: "");
	sight->is_listed = floating_load(home(), &it->ip, it) == 0;
	return sight->is_listed ? 0 : routes_read(resource, it, err);
}

int address_describe(const struct resource *resource, struct floating *it, struct err *err)
{
	struct sight sight;

	if (look(resource, &sight, err))
		return err->rc;
	/* One that is here already has the routes of its start. */
	*it = (struct floating){ .ip = sight.it.ip };
	return routes_read(resource, it, err);
}

/* Of IPv6 the first is that of all routers: RFC 4291 2.6.1. A subnet of two has neither: RFC 3021, RFC 6164. */
static int is_subnet_or_broadcast(const struct ip *ip)
{
	const int host_bits = 8 * ip->size - ip->prefix;
	int ones = 0;

	for (int bit = 0; bit < host_bits; bit++)
		ones += ip->bytes[ip->size - 1 - bit / 8] >> bit % 8 & 1;
	return host_bits > 1 && (!ones || (ones == host_bits && ip->size == IP_V4));
}

static int fit_check(const struct resource *resource, const struct sight *sight, struct err *err)
{
	const struct floating *it = &sight->it;
	const char *primary = it->interfaces[FLOATING_PRIMARY], *standby = resource->ip.standby;
	struct ip subnet;

	if (sight->is_stationary)
		return err_set(err, RC_CONFIG, "take another, or remove it with ip address del",
			       "address %s: is a stationary address of this machine",
			       resource->name);
	if (!*primary)
		return err_set(err, RC_CONFIG, "give an interface a stationary address there",
			       "address %s: lies in no subnet of this machine", resource->name);
	if (sight->is_ambiguous)
		return err_set(err, RC_CONFIG,
			       "give the right one a stationary address with a longer prefix, such "
			       "as fe80::a/112",
			       "address %s: is link-local, and fits several interfaces",
			       resource->name);
	if (is_subnet_or_broadcast(&it->ip))
		return err_set(err, RC_CONFIG, "take another",
			       "address %s: stands for the whole subnet of %s", resource->name,
			       primary);
	if (resource->ip.subnet &&
	    (ip_read(&subnet, resource->ip.subnet) || !ip_contains(&it->ip, &subnet)))
		return err_set(err, RC_CONFIG, "name the subnet that ip route shows",
			       "address %s: lies in the subnet of %s, and that is not %s",
			       resource->name, primary, resource->ip.subnet);
	if (standby && strcmp(standby, primary) == 0)
		return err_set(err, RC_CONFIG, "name another ip_standby_interface",
			       "address %s: %s cannot stand by for itself", resource->name,
			       primary);
	return 0;
}

int address_validate(const struct resource *resource, struct err *err)
{
	struct sight sight;

	if (look(resource, &sight, err) || fit_check(resource, &sight, err))
		return err->rc;
	if (resource->ip.standby && !lan_look(resource->ip.standby).device)
		return err_set(err, RC_CONFIG, "see ip link",
			       "address %s: its standby %s does not exist", resource->name,
			       resource->ip.standby);
	return 0;
}

/* ---- clusterd ---- */

/* Wait for one byte of a file beside clusterd's socket. Returns its descriptor, or -1 with errno; EAGAIN at the deadline. */
static int byte_lock(const char *suffix, unsigned byte, mono_t deadline)
{
	struct flock lock = { .l_type = F_WRLCK, .l_start = byte, .l_len = 1 };
	char path[PATH_MAX];
	int fd;

	snprintf(path, sizeof path, "%s.%s", home(), suffix);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	while (fd >= 0 && fcntl(fd, mono_is_never(deadline) ? F_SETLKW : F_SETLK, &lock)) {
		if (errno != EAGAIN || mono_reached(clock_now(), deadline)) {
			close(fd);
			return -1;
		}
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return fd;
}

int address_lock(const struct resource *resource, struct err *err)
{
	const mono_t deadline = mono_add_ms(address_patience_end(CLUSTERD_PATIENCE_MS),
					    CLUSTERD_PATIENCE_MS);
	struct ip ip;

	if (ip_read(&ip, resource->name) ||
	    byte_lock("owners", crc32c(ip.bytes, ip.size) >> 1, deadline) >= 0)
		return 0;
	if (errno == EAGAIN)
		return err_set(err, RC_BUSY, "find it by lslocks, and end it",
			       "address %s: another cmmodnet hangs", resource->name);
	return err_set(err, RC_INTERNAL, "see df -i /run", "%.200s.owners: %s", home(),
		       strerror(errno));
}

enum wish { WISH_READ, WISH_ACCEPT /* after floating_ask() */, WISH_DROP };

/* Have it read the file of the address anew. Returns 1 if it has renewed the address, 0 if it has not, or an rc.
 * A clusterd that does not run will read the accepted files when it starts. */
static int clusterd_tell(const struct ip *ip, enum wish wish, mono_t deadline, struct err *err)
{
	const int asks = wish == WISH_ACCEPT;
	struct rpc_client *client;
	json_t *answer = NULL;
	int turn = byte_lock("turns", ip->bytes[ip->size - 1] % TURNS, MONO_NEVER);
	int rc = rpc_client_open(&client, &clusterd_daemon, NULL, deadline, err);

	if (rc == 0) {
		rc = rpc_client_call(client, "address",
				     json_pack("{s:s, s:b, s:b}", "ip", IP_TEXT(ip), "asks", asks,
					       "drops", wish == WISH_DROP),
				     deadline, NULL, NULL, &answer, err);
		/* One of an earlier version finds it at the next call. */
		if (rc == 0 && asks && !member_is_true(answer, "accepts"))
			rc = floating_accept(home(), ip, err);
		rc = rc ? rc : member_is_true(answer, "held");
		json_decref(answer);
		rpc_client_close(client);
	} else if (rc == RC_UNREACHABLE) {
		rc = err->rc = 0;
	}
	if (turn >= 0)
		close(turn);
	return rc;
}

static int is_refusal(int rc)
{
	return rc == RC_CONFIG || rc == RC_INTERNAL || rc == RC_PRIVILEGE;
}

mono_t address_patience_end(int64_t least_ms)
{
	enum { NOTICED_MS = 1000 }; /* until packaged has told of the end of the lease */
	const mono_t least = mono_add_ms(clock_now(), least_ms);
	struct clusterd_lease_times lease;

	if (clusterd_lease_read(&lease) && mono_before(least, mono_add_ms(lease.until, NOTICED_MS)))
		return mono_add_ms(lease.until, NOTICED_MS);
	return least;
}

/* clusterd may be restarting, or between two leases. */
static int renewal_set(const struct floating *it, int is_wanted, struct err *err)
{
	const mono_t deadline = address_patience_end(CLUSTERD_PATIENCE_MS);
	int rc;

	do {
		if (!is_wanted)
			floating_forget(home(), &it->ip);
		else if (floating_ask(home(), it, err))
			return err->rc;
		rc = clusterd_tell(&it->ip, is_wanted ? WISH_ACCEPT : WISH_READ, deadline, err);
		if (rc == is_wanted)
			return err->rc = 0;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	} while (!is_refusal(rc) && mono_before(clock_now(), deadline));
	if (rc < 0)
		return rc;
	return err_set(err, RC_STATE, "see holdfast status", "address %s: %s", IP_TEXT(&it->ip),
		       is_wanted ? "this node has no lease" : "clusterd still renews it");
}

int address_member_check(const char *member, const char *ip, int64_t timeout_ms, struct err *err)
{
	json_t *answer = NULL;
	int rc = rpc_client_ask(&clusterd_daemon, "has-address",
				json_pack("{s:s, s:s}", "on", member, "ip", ip), timeout_ms,
				&answer, err);

	if (rc == 0 && member_is_true(answer, "listed"))
		rc = err_set(err, RC_BUSY, "remove it there first", "address %s: is in use by %s",
			     ip, member);
	else if (rc && rc != RC_UNSUPPORTED)
		rc = err_set(err, RC_STATE, "see holdfast status",
			     "address %s: %s does not tell whether it has it", ip, member);
	else
		rc = err->rc = 0;
	json_decref(answer);
	return rc;
}

/* A member without a link does not hear the question to the LAN. Neither question is a proof, so silence holds up no start. */
static int members_check(const struct ip *ip, struct err *err)
{
	const int turn = byte_lock("looks", ip->bytes[ip->size - 1] % TURNS, MONO_NEVER);
	json_t *status = NULL, *member;
	int rc = rpc_client_ask(&clusterd_daemon, "status", NULL, MEMBER_PATIENCE_MS, &status, err);
	size_t i;

	if (rc || !member_is_true(status, "quorate"))
		json_object_clear(status);
	rc = 0;
	json_array_foreach (json_object_get(status, "members"), i, member) {
		const char *name = json_string_value(member);

		if (rc != RC_BUSY && name && !member_is(status, "name", name) &&
		    !clusterd_is_silent(status, name))
			rc = address_member_check(name, IP_TEXT(ip), MEMBER_PATIENCE_MS, err);
	}
	json_decref(status);
	if (turn >= 0)
		close(turn);
	return err->rc = rc == RC_BUSY ? rc : 0;
}

/* ---- start and stop ---- */

static int silence_await(int fd, const struct lan *lan, const struct ip *ip, struct err *err)
{
	const mono_t deadline = mono_add_ms(clock_now(), OWNER_PATIENCE_MS);
	int rc = 0, listen_ms = PROBE_MS;
	uint8_t mac[IP_MAC_BYTES] = { 0 };

	for (int silent = 0; silent < PROBES; silent = rc ? 0 : silent + 1) {
		rc = fd < 0 ? fd : lan_probe(fd, lan, ip, listen_ms, mac);
		if (rc < 0)
			return err_set(err, RC_INTERNAL, "run it as root, and see ip link",
				       "address %s: cannot ask who has it: %s", IP_TEXT(ip),
				       strerror(-rc));
		if (rc && mono_reached(clock_now(), deadline))
			return err_set(err, RC_BUSY,
				       "choose a free address, or take this one from that machine",
				       "address %s: is in use by %02x:%02x:%02x:%02x:%02x:%02x",
				       IP_TEXT(ip), mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
		if (rc)
			listen_ms = 10 * PROBE_MS;
	}
	return 0;
}

static int is_in_place(const struct floating *it, const struct netlink_address *copy)
{
	for (unsigned side = 0; side < FLOATING_SIDES; side++)
		if (it->interfaces[side][0] && if_nametoindex(it->interfaces[side]) == copy->device)
			return copy->ip.prefix == floating_address(it).prefix;
	return 0;
}

/* S5: the subnet may have changed its interface or its prefix under a lasting address. Nobody gives that copy a lifetime. */
static int strays_remove(const struct floating *it, int spares_those_in_place, struct err *err)
{
	struct netlink_address *all;
	size_t count;
	int rc = netlink_addresses_await(&all, &count);

	for (size_t i = 0; rc == 0 && i < count; i++)
		if (all[i].is_floating && ip_same(&all[i].ip, &it->ip) &&
		    !(spares_those_in_place && is_in_place(it, &all[i])))
			rc = netlink_address_remove(all[i].device, &all[i].ip);
	free(all);
	if (rc)
		return err_set(err, RC_INTERNAL, "remove it with ip address del",
			       "address %s: cannot be removed: %s", IP_TEXT(&it->ip),
			       strerror(-rc));
	return 0;
}

static int lasting_put(const struct sight *sight, enum floating_side side, const struct lan *lan,
		       struct err *err)
{
	const struct floating *it = &sight->it;

	if (renewal_set(it, 0, err) || floating_put(it, side, lan->device, NETLINK_FOR_EVER, err) ||
	    floating_remove(it, !side, err))
		return err->rc;
	for (int i = 0; i < 3 && sight->device != lan->device; i++) {
		clock_sleep_until(mono_add_ms(clock_now(), 2L * AGAIN_MS * i));
		lan_announce(lan, &it->ip);
	}
	return 0;
}

int address_start(const struct resource *resource, enum address_life life, struct err *err)
{
	enum floating_side side;
	struct sight sight;
	struct lan lan;
	int rc = 0, fd = -1;

	if (look(resource, &sight, err) || fit_check(resource, &sight, err))
		return err->rc;
	side = floating_choose(home(), &sight.it, &lan);
	if (!sight.device && !lan.has_link)
		return err_set(err, RC_STATE, "check its cable; cmmodnet -e enables it",
			       "address %s: %s has no link, or is disabled", resource->name,
			       sight.it.interfaces[side]);
	if (sight.device) {
		rc = strays_remove(&sight.it, 1, err);
	} else {
		fd = lan_probe_open(&lan, &sight.it.ip);
		rc = silence_await(fd, &lan, &sight.it.ip, err) ?: members_check(&sight.it.ip, err);
	}
	if (rc == 0)
		rc = life == ADDRESS_LEASED ? renewal_set(&sight.it, 1, err)
					    : lasting_put(&sight, side, &lan, err);
	if (fd >= 0)
		close(fd);
	if (rc && !sight.device && !sight.is_listed)
		address_stop(resource, &(struct err){ 0 });
	return rc;
}

int address_life_check(const struct resource *resource, enum address_life life, struct err *err)
{
	struct sight sight;

	if (look(resource, &sight, err))
		return err->rc;
	if (life == ADDRESS_LASTING ? sight.is_listed : sight.device && !sight.is_listed)
		return err_set(err, RC_BUSY, "take another, or remove it first",
			       "address %s: is here already, and %s", resource->name,
			       sight.is_listed ? "rests on the lease of this node"
					       : "was detached or started by hand");
	return 0;
}

int address_check(const struct resource *resource, struct err *err)
{
	struct sight sight;

	if (look(resource, &sight, err))
		return err->rc;
	if (!sight.device && !sight.is_listed)
		return err_set(err, RC_STATE, "see ip address",
			       "address %s: is not on this machine", resource->name);
	if (!sight.device &&
	    is_refusal(clusterd_tell(&sight.it.ip, WISH_READ,
				     mono_add_ms(clock_now(), 20L * AGAIN_MS), err)))
		return err->rc;
	return err->rc = 0;
}

/* One walk over the addresses that clusterd renews. */
static struct walk {
	const struct package *package;
	const struct address_watch *before; /* NULL: there was no earlier look */
	struct address_watch now;
	unsigned lapsed;
} walk;

/* A keeper does not know the addresses of what its package depends on. */
static int may_use(const struct package *package, const struct ip *ip)
{
	struct ip own;

	for (unsigned r = 0; r < package->resources_count; r++)
		if (package->resources[r].kind == RESOURCE_ADDRESS &&
		    ip_read(&own, package->resources[r].name) == 0 && ip_same(&own, ip))
			return 1;
	return package->dependencies_count > 0;
}

static const struct netlink_address *watch_find(const struct address_watch *watch,
						const struct ip *ip)
{
	for (size_t i = 0; i < watch->count; i++)
		if (ip_same(&watch->all[i].ip, ip))
			return &watch->all[i];
	return NULL;
}

static void walk_visit(const struct ip *ip)
{
	const struct netlink_address *is, *was = walk.before ? watch_find(walk.before, ip) : NULL;

	if (!may_use(walk.package, ip) || (walk.before && !was))
		return;
	if (!walk.now.all)
		netlink_addresses(&walk.now.all, &walk.now.count);
	is = watch_find(&walk.now, ip);
	walk.lapsed += !is || (was && was->added != is->added);
}

unsigned address_watch_begin(struct address_watch *watch, const struct package *package)
{
	walk = (struct walk){ .package = package };
	floating_list(home(), walk_visit);
	free(watch->all);
	*watch = walk.now;
	return walk.lapsed;
}

int address_watch_has_lapse(const struct address_watch *watch, const struct package *package)
{
	walk = (struct walk){ .package = package, .before = watch };
	if (watch->count)
		floating_list(home(), walk_visit);
	free(walk.now.all);
	return walk.lapsed != 0;
}

static int is_to_address(const struct ip_connection *connection, uint64_t, void *ip)
{
	return ip_same(&connection->local, ip);
}

/* A reset waits for the lock of its socket, which any user can keep for ever. So a child sends them, and is not waited for long.
 * Inside a package or a lock that child would keep the control group from ending, so none is sent there. */
static void connections_reset(struct ip *ip)
{
	const pid_t pid = fork();

	if (pid == 0) {
		closefrom(0);
		_exit(netlink_connections(is_to_address, ip) != 0);
	}
	if (pid > 0)
		process_child_wait(pid, RESETS_MS);
}

/* Returns 0 once clusterd has answered, or if none runs. */
static int drop_await(const struct ip *ip, struct err *err)
{
	const mono_t deadline = address_patience_end(CLUSTERD_PATIENCE_MS);
	int rc;

	while ((rc = clusterd_tell(ip, WISH_DROP, deadline, err)) < 0 && !is_refusal(rc) &&
	       mono_before(clock_now(), deadline))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	return rc < 0 ? rc : (err->rc = 0);
}

static int sides_remove(const struct sight *sight, struct err *err)
{
	int rc = 0;

	for (unsigned side = 0; side < FLOATING_SIDES && !sight->is_stationary; side++)
		if (floating_remove(&sight->it, side, err))
			rc = err->rc;
	return rc;
}

int address_stop(const struct resource *resource, struct err *err)
{
	struct sight sight;
	int rc = look(resource, &sight, err);

	if (rc && (rc != RC_CONFIG || !sight.it.ip.size))
		return rc;
	/* A reset can be sent only while the address is here. Where the kernel sends none, the next owner does. */
	if (!sight.is_stationary && !group_is_inside(0))
		connections_reset(&sight.it.ip);
	/* S5: this process may be killed. So the file stays for as long as the address is in the kernel or may come back, or else no
	 * halt would remove that. A clusterd that starts in between finds the file, so it is told again. */
	rc = drop_await(&sight.it.ip, err);
	if (sides_remove(&sight, err))
		rc = err->rc;
	if (rc == 0)
		rc = renewal_set(&sight.it, 0, err) ?: sides_remove(&sight, err);
	return (sight.device ? strays_remove(&sight.it, 0, err) : 0) ?: rc;
}

int address_interface_disable(const char *interface, int is_disabled, struct err *err)
{
	if (strlen(interface) >= IFNAMSIZ || strpbrk(interface, ":/") ||
	    !lan_look(interface).device)
		return err_set(err, RC_CONFIG, "see ip link", "%s: is no interface of this machine",
			       interface);
	return floating_disable(home(), interface, is_disabled, err);
}
