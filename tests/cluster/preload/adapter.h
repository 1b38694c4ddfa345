/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * adapter.h - a SCSI command on its way from adapter_sg.c to tests/cluster/adapter.c, and back.
 */
#ifndef HOLDFAST_TESTS_ADAPTER_H
#define HOLDFAST_TESTS_ADAPTER_H

#include <stdint.h>
#include <sys/ioctl.h>

/* The device FOLDER/NAME takes commands at the file FOLDER/.NAME. That must not begin with the device's path: the agent
 * Filesystem unmounts whatever does. */
#define ADAPTER_FOLDER "/run/shared/"
#define ADAPTER_FILE ADAPTER_FOLDER ".%.64s"
/* It stands for /sys/dev/block/MAJOR:MINOR/device. */
#define ADAPTER_SYSFS ADAPTER_FOLDER ".device-%.*s"

struct adapter_command {
	uint8_t cdb[16], cdb_bytes, is_write, status;
	uint32_t bytes;
	uint8_t data[16000]; /* with CHECK CONDITION: the sense data */
};

#define ADAPTER_COMMAND _IOWR('H', 1, struct adapter_command)

#endif
