/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * held_address.c - for LD_PRELOAD: a request to add or renew an address waits while /run/holdfast/held exists.
 */
#include <linux/rtnetlink.h>
#include <sys/syscall.h>
#include <unistd.h>

struct head {
	unsigned short family;
};

ssize_t sendto(int fd, const void *data, size_t bytes, int flags, const struct head *to,
	       unsigned to_bytes);

ssize_t sendto(int fd, const void *data, size_t bytes, int flags, const struct head *to,
	       unsigned to_bytes)
{
	enum { FAMILY_NETLINK = 16 };
	const struct nlmsghdr *request = data;

	if (to && to->family == FAMILY_NETLINK && request->nlmsg_type == RTM_NEWADDR)
		while (access("/run/holdfast/held", F_OK) == 0)
			usleep(10000);
	return syscall(SYS_sendto, fd, data, bytes, flags, to, to_bytes);
}
