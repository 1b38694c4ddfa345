/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * address_driver.c - ip_address as a resource of the keeper; see resource.h and failover/client/address_io.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "failover/client/added_io.h"
#include "failover/client/address_io.h"
#include "failover/keeper/keeper.h"
#include "host/file.h"

static unsigned needs(const struct keeper *, const struct resource *resource)
{
	(void)resource;
	return PROVEN_ADDRESSES;
}

static int validate(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	return address_validate(resource, err) ?: routes_validate(keeper, resource, err);
}

static int start(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	const enum address_life life = keeper->order.is_by_hand ? ADDRESS_LASTING : ADDRESS_LEASED;

	if (added_forget(resource->name, err))
		return err->rc;
	return address_start(resource, life, err);
}

static int check(const struct keeper *, const struct resource *resource, struct err *err)
{
	return address_check(resource, err);
}

static int stop(const struct keeper *, const struct resource *resource, struct err *err)
{
	return address_stop(resource, err);
}

/* Let a service bind the address before it is there. The setting stays, for other packages may count on it. */
int address_defer(const struct keeper *, const struct resource *resource, struct err *err)
{
	const char *path = strchr(resource->name, ':') ? "/proc/sys/net/ipv6/ip_nonlocal_bind"
						       : "/proc/sys/net/ipv4/ip_nonlocal_bind";
	char value[4];
	int fd, rc = 0;

	if (file_read(path, value, sizeof value) > 0 && value[0] == '1')
		return 0;
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || write(fd, "1", 1) != 1)
		rc = err_set(err, RC_INTERNAL, NULL, "%s: %s", path, strerror(errno));
	if (rc)
		keeper_say("%s; services wait for their addresses until you set it to 1",
			   err->text);
	else
		keeper_say("%s is 1 now, so that services can start ahead of their addresses",
			   path);
	if (fd >= 0)
		close(fd);
	return rc;
}

int address_detach(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	return check(keeper, resource, err) ?: address_start(resource, ADDRESS_LASTING, err);
}

const struct resource_driver address_driver = {
	.needs = needs,
	.validate = validate,
	.start = start,
	.check = check,
	.stop = stop,
};
