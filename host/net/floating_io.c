/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * floating_io.c - a floating address in the kernel and in its file; see floating_io.h.
 */
#include "host/net/floating_io.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/rc.h"
#include "host/file.h"

#define ADDRESS_PATH(home, name) path_of((char[PATH_MAX]){ 0 }, home, "addresses", name)
#define DISABLED_PATH(home, name) path_of((char[PATH_MAX]){ 0 }, home, "disabled", name)

static int is_preferred(const struct netlink_address *a, const struct netlink_address *b)
{
	if (a->origin != b->origin)
		return a->origin < b->origin;
	if (a->ip.prefix != b->ip.prefix)
		return a->ip.prefix > b->ip.prefix;
	return a->origin != NETLINK_STATIC && a->added < b->added;
}

const struct netlink_address *floating_subnet(const struct netlink_address *all, size_t count,
					      const struct ip *ip)
{
	const struct netlink_address *best = NULL;

	for (size_t i = 0; i < count; i++)
		if (!all[i].is_floating && ip_contains(&all[i].ip, ip) &&
		    (!best || is_preferred(&all[i], best)))
			best = &all[i];
	return best;
}

struct lan floating_look(const char *home, const char *interface)
{
	struct lan lan = *interface ? lan_look(interface) : (struct lan){ 0 };

	lan.has_link = lan.has_link && !floating_is_disabled(home, interface);
	return lan;
}

enum floating_side floating_choose(const char *home, const struct floating *it, struct lan *lan)
{
	struct lan standby;

	*lan = floating_look(home, it->interfaces[FLOATING_PRIMARY]);
	if (lan->has_link)
		return FLOATING_PRIMARY;
	standby = floating_look(home, it->interfaces[FLOATING_STANDBY]);
	if (!standby.has_link)
		return FLOATING_PRIMARY;
	*lan = standby;
	return FLOATING_STANDBY;
}

struct ip floating_address(const struct floating *it)
{
	struct ip ip = it->ip;

	ip.prefix = (uint8_t)(8 * ip.size);
	return ip;
}

/* The failed primary keeps its route to the subnet. Routes to the two halves of the subnet go before that one. */
static size_t routes_on(const struct floating *it, enum floating_side side,
			struct netlink_route routes[FLOATING_ROUTES_MAX + 2])
{
	const unsigned bit = it->ip.prefix;
	size_t count = 0;

	if (side == FLOATING_STANDBY && bit < 8u * it->ip.size) {
		routes[0] = (struct netlink_route){ .to = ip_subnet(it->ip) };
		routes[0].to.prefix++;
		routes[1] = routes[0];
		routes[1].to.bytes[bit / 8] |= (uint8_t)(0x80 >> bit % 8);
		count = 2;
	}
	memcpy(routes + count, it->routes, it->routes_count * sizeof *routes);
	return count + it->routes_count;
}

static int refused(const struct floating *it, enum floating_side side, int error, struct err *err)
{
	return err_set(err, RC_INTERNAL, error == EPERM ? "run it as root" : "see ip address",
		       "address %s on %s: %s", IP_TEXT(&it->ip), it->interfaces[side],
		       strerror(error));
}

/* S5: an interface that is not found may have been renamed, and then it still has the address. Returns 0 or -errno. */
static int renamed_remove(const struct floating *it, enum floating_side side)
{
	const unsigned other = if_nametoindex(it->interfaces[!side]);
	struct netlink_address *all;
	size_t count;
	int rc = netlink_addresses(&all, &count);

	for (size_t i = 0; rc == 0 && i < count; i++)
		if (all[i].is_floating && all[i].device != other && ip_same(&all[i].ip, &it->ip))
			rc = netlink_address_remove(all[i].device, &all[i].ip);
	free(all);
	return rc;
}

int floating_put(const struct floating *it, enum floating_side side, unsigned device,
		 uint32_t lifetime_s, struct err *err)
{
	struct netlink_route routes[FLOATING_ROUTES_MAX + 2];
	const struct ip ip = floating_address(it);
	int rc = netlink_address_put(device, &ip, lifetime_s);

	if (!device)
		renamed_remove(it, side);
	if (rc)
		return refused(it, side, -rc, err);
	for (size_t i = 0, count = routes_on(it, side, routes); i < count; i++) {
		rc = netlink_route_put(device, &routes[i], &ip);
		if (rc)
			return err_set(err, RC_CONFIG, "check its ip_route",
				       "address %s: route to %s/%u: %s", IP_TEXT(&ip),
				       IP_TEXT(&routes[i].to), routes[i].to.prefix, strerror(-rc));
	}
	return 0;
}

int floating_remove(const struct floating *it, enum floating_side side, struct err *err)
{
	struct netlink_route routes[FLOATING_ROUTES_MAX + 2];
	const unsigned device = *it->interfaces[side] ? lan_look(it->interfaces[side]).device : 0;
	const struct ip ip = floating_address(it);
	int rc;

	if (!*it->interfaces[side])
		return 0;
	for (size_t i = routes_on(it, side, routes); device && i-- > 0;)
		netlink_route_remove(device, &routes[i], &ip);
	rc = device ? netlink_address_remove(device, &ip) : renamed_remove(it, side);
	return rc ? refused(it, side, -rc, err) : 0;
}

/* ---- the files ---- */

static const char *path_of(char *path, const char *home, const char *folder, const char *name)
{
	snprintf(path, PATH_MAX, "%s.%s/%s", home, folder, name);
	return path;
}

static int file_failed(const char *path, struct err *err)
{
	return err_set(err, RC_INTERNAL, errno == EACCES ? "run it as root" : "make room there",
		       "%s: %s", path, strerror(errno));
}

/* One small write, and no flush: the file need not outlive the machine. */
static int file_put(const char *path, const void *data, size_t bytes, struct err *err)
{
	int fd, rc;

	if (folder_make_for(path, 0700) != 0 ||
	    (fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600)) < 0)
		return file_failed(path, err);
	rc = write(fd, data, bytes) == (ssize_t)bytes ? 0 : file_failed(path, err);
	close(fd);
	return rc;
}

static const char *asked_path(char path[PATH_MAX], const char *home, const struct ip *ip)
{
	snprintf(path, PATH_MAX, "%s.addresses/+%s", home, IP_TEXT(ip));
	return path;
}

int floating_ask(const char *home, const struct floating *it, struct err *err)
{
	char path[PATH_MAX];
	struct floating accepted;

	asked_path(path, home, &it->ip);
	if (floating_load(home, &it->ip, &accepted) || memcmp(&accepted, it, sizeof *it) != 0)
		return file_put(path, it, sizeof *it, err);
	/* A start that is made again needs no room. */
	unlink(path);
	return 0;
}

int floating_accept(const char *home, const struct ip *ip, struct err *err)
{
	char path[PATH_MAX];

	if (rename(asked_path(path, home, ip), ADDRESS_PATH(home, IP_TEXT(ip))) && errno != ENOENT)
		return file_failed(path, err);
	return 0;
}

int floating_load(const char *home, const struct ip *ip, struct floating *it)
{
	struct {
		struct floating it;
		char nul;
	} file = { 0 };

	if (file_read(ADDRESS_PATH(home, IP_TEXT(ip)), (char *)&file, sizeof file) < 0)
		return errno == ENOENT ? RC_STATE : RC_INTERNAL;
	if (!ip_same(ip, &file.it.ip) || file.it.routes_count > FLOATING_ROUTES_MAX)
		return RC_STATE;
	*it = file.it;
	return 0;
}

void floating_forget(const char *home, const struct ip *ip)
{
	char path[PATH_MAX];

	/* In this order, for clusterd may accept it in between. */
	unlink(asked_path(path, home, ip));
	unlink(ADDRESS_PATH(home, IP_TEXT(ip)));
}

void floating_list(const char *home, void (*found)(const struct ip *ip))
{
	DIR *folder = opendir(ADDRESS_PATH(home, ""));
	struct ip ip;

	if (!folder)
		return;
	for (const struct dirent *entry; (entry = readdir(folder));)
		if (ip_read(&ip, entry->d_name) == 0)
			found(&ip);
	closedir(folder);
}

int floating_disable(const char *home, const char *interface, int is_disabled, struct err *err)
{
	const char *path = DISABLED_PATH(home, interface);

	if (is_disabled)
		return file_put(path, "", 0, err);
	return unlink(path) != 0 && errno != ENOENT ? file_failed(path, err) : 0;
}

int floating_is_disabled(const char *home, const char *interface)
{
	return access(DISABLED_PATH(home, interface), F_OK) == 0;
}
