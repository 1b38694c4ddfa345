/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * orphans_io.c - ends the TCP connections that outlive a package's processes. Caller: call_io.c, at the end of each halt.
 *
 * The kernel keeps the socket of a dead process until the peer has its data, and repeats that data for minutes.
 * S5: after a cut network, such a write would land behind those of the package's next copy.
 *
 * A socket names only the control group in which it was made, and that may be removed by now: by lockd, by systemd, or by
 * the service itself. So this takes each orphan whose group has no process any more, whether that was the package's or not.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "failover/keeper/keeper.h"
#include "host/clock.h"
#include "host/net/netlink_io.h"
#include "host/process.h"

enum { DELIVERY_MS = 1000, RESETS_MS = 2000, AGAIN_MS = 20 };

struct search {
	int is_final;
	unsigned found;
};

static int orphan_judge(const struct ip_connection *connection, uint64_t group, void *context)
{
	struct search *search = context;

	if (!group_id_is_vacant(group))
		return 0;
	if (search->found++ == 0 && search->is_final)
		keeper_say(
			"ended processes have left data that %s, port %u, has not taken; all such "
			"connections are reset",
			IP_TEXT(&connection->remote), connection->remote_port);
	return search->is_final;
}

/* Returns 0 or an errno. */
static int orphans_reset(int wait_ms)
{
	const mono_t until = mono_add_ms(clock_now(), wait_ms);

	for (;;) {
		struct search search = { .is_final = mono_reached(clock_now(), until) };
		const int rc = netlink_orphans(orphan_judge, &search);

		if (rc || search.is_final || !search.found)
			return -rc;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
}

/* In a child: the kernel may serve one request at a time, and any user can hold up the reset of his own socket. */
void orphans_end(int may_wait)
{
	const int wait_ms = may_wait ? DELIVERY_MS : 0;
	const pid_t pid = fork();
	int status;

	if (pid == 0)
		_exit(orphans_reset(wait_ms));
	status = pid < 0 ? errno : process_child_wait(pid, wait_ms + RESETS_MS);
	if (status)
		keeper_say(
			"warning: what it has sent may still arrive, for its connections cannot be "
			"reset: %s",
			strerror(status < 0 ? ETIMEDOUT : status));
}
