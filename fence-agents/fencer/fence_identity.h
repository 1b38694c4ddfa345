/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_identity.h - do two descriptions mean the same device?
 *
 * Callers: the fencer, for its history; `holdfast fence`, so that a proof counts only for the device that
 * gave it. A description is a section of the cluster file or a record of the history.
 */
#ifndef HOLDFAST_FENCE_IDENTITY_H
#define HOLDFAST_FENCE_IDENTITY_H

#include <stddef.h>

#include "fence-agents/fencer/fence_conf.h"

enum { FENCE_IDENTITY_MAX = 160 };

/* The address of a device, "" where its options do not tell. */
const char *fence_device_address(const struct fence_device *device);

/* "fence_ipmi 10.0.0.7 5f3a90c1": the agent, the address, and a checksum of the options that
 * identify the device. Logins, secrets and timeouts are left out. For a device without an address,
 * only secrets are left out. */
void fence_device_identity(const struct fence_device *device, char *out, size_t size);

#endif
