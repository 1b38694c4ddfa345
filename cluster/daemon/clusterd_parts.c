/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clusterd_parts.c - the parts of clusterd, in the order in which their hooks are called; see clusterd.h.
 */
#include "cluster/daemon/clusterd.h"

/* clang-format off */
#define PARTS(X) \
	X(machine)	/* daemon/machine_io.c */ \
	X(event_file)	/* events/event_file_io.c; these three begin before any event */ \
	X(event_log)	/* events/event_log_io.c */ \
	X(event_program) /* events/event_program_io.c */ \
	X(history)	/* events/history_io.c */ \
	X(server)	/* daemon/server_io.c */ \
	X(status)	/* daemon/status_io.c */ \
	X(heir)		/* daemon/heir_io.c */ \
	X(ring)		/* channels/ring_io.c */ \
	X(udp)		/* channels/udp_io.c */ \
	X(serial)	/* channels/serial_io.c */ \
	X(packet)	/* channels/packet_io.c */ \
	X(node)		/* daemon/node_io.c */ \
	X(lease)	/* daemon/lease_io.c */ \
	X(news)		/* daemon/news_io.c */ \
	X(log)		/* daemon/log_io.c */ \
	X(proof)	/* daemon/proof_io.c */ \
	X(disk_store)	/* stores/disk_store_io.c */ \
	X(netstore)	/* stores/netstore_io.c */ \
	X(disk_channel)	/* channels/disk_channel_io.c */ \
	X(interface)	/* channels/interface_io.c */ \
	X(mtu)		/* channels/mtu_io.c */ \
	X(addresses)	/* addresses/addresses_io.c */ \
	X(connections)	/* addresses/connections_io.c */ \
	X(remote)	/* remote/remote_io.c */ \
	X(power)	/* daemon/power_io.c */ \
	X(locks)	/* daemon/locks_io.c */ \
	X(survey)	/* daemon/survey_io.c */ \
	X(reservation)	/* daemon/reservation_io.c */ \
	X(waiver)	/* daemon/waiver_io.c */ \
	X(table)	/* daemon/table_io.c */ \
	X(packages)	/* daemon/packages_io.c */ \
	X(disk_check)	/* daemon/disk_check_io.c */ \
	X(health)	/* daemon/health_io.c */ \
	X(config)	/* daemon/config_io.c */ \
	X(operator)	/* daemon/operator_io.c */
/* clang-format on */

#define DECLARE(name) extern const struct clusterd_part name##_part;
#define ADDRESS(name) &name##_part,

PARTS(DECLARE)

const struct clusterd_part *const clusterd_parts[] = { PARTS(ADDRESS) NULL };
