/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * machine.h - which machine and which boot this is, and random numbers.
 *
 * Callers: whoever signs records that other machines read.
 */
#ifndef HOLDFAST_MACHINE_H
#define HOLDFAST_MACHINE_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

enum {
	MACHINE_BYTES = 16,
	MACHINE_BOOT_TEXT_BYTES = 37,
};

/* /etc/machine-id and the kernel's boot id. Without a machine-id the first 16 bytes of the host's
 * name stand in for it. */
int machine_identify(uint8_t machine[MACHINE_BYTES], uint8_t boot[MACHINE_BYTES], struct err *err);

/* The boot id as the kernel writes it. */
int machine_boot_text(char text[MACHINE_BOOT_TEXT_BYTES], struct err *err);

/* The host's name up to its first dot, in letters that a record may hold; never empty. */
void machine_name(char *name, size_t size);

/* Why the time in which its watchdog resets this machine proves nothing to others (S5), as words
 * that follow the machine's name; nullptr if it is a proof. A virtual machine can be paused with
 * its watchdog, and resume at any moment. A watchdog in software hangs with the kernel. */
const char *machine_time_doubt(bool has_software_watchdog);

/* From the kernel; never fails on a machine that has come up. */
void machine_random(void *bytes, size_t count);

#endif
