/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_device_io.c - frees the block devices of a lock; see lock_device_io.h.
 */
#include "lockd/locks/lock_device_io.h"

#include <inttypes.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "host/daemon.h"
#include "host/device_free.h"

constexpr uint32_t GRACE_MAX_MS = 2000;
constexpr uint32_t FREE_LIMIT_MS = 10000;

/* One argument of `lockd --free`. */
struct lock_device {
	const char *path;
	char number[DEVICE_NUMBER_BYTES];
	/* What leads to that number now: the path, or `kernel_node`. nullptr: it has vanished. */
	const char *node;
	char kernel_node[DEVICE_NODE_BYTES];
	struct free_target *target; /* nullptr: its users are not ours to end */
	struct err err;
};

json_t *lock_device_json(const char *path, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES];
	json_t *device;

	if (device_number(path, number, err))
		return NULL;
	device = json_sprintf("%s@%" PRIu64 ":%s", number, device_sequence(number), path);
	if (!device)
		abort();
	return device;
}

uint64_t lock_device_parse(const char *device, char number[DEVICE_NUMBER_BYTES])
{
	const int length = (int)strcspn(device, "@/"), has_sequence = device[length] == '@';

	snprintf(number, DEVICE_NUMBER_BYTES, "%.*s", has_sequence || !length ? length : length - 1,
		 device);
	return has_sequence ? strtoull(device + length + 1, NULL, 10) : 0;
}

static void byte_send(char byte)
{
	send(LOCK_DEVICE_STEPS_FD, &byte, 1, MSG_NOSIGNAL);
}

static void step_send(enum free_step step)
{
	static const char bytes[] = { [FREE_STEP_SEARCH] = LOCK_DEVICE_SEARCH,
				      [FREE_STEP_DISK] = LOCK_DEVICE_DISK,
				      [FREE_STEP_UNWRITTEN] = LOCK_DEVICE_UNWRITTEN };

	byte_send(bytes[step]);
}

/* Returns true if the device is there, and is known to be the one that the lock was taken for. */
static bool device_identify(struct lock_device *device, const char *argument)
{
	const uint64_t sequence = lock_device_parse(argument, device->number);
	char found[DEVICE_NUMBER_BYTES];
	struct err ignored;

	device->path = strchr(argument, '/');
	if (!device->path)
		err_set(&device->err, RC_CONFIG, nullptr, "%s: is no absolute path", argument);
	else if (access("/sys/dev/block", F_OK) != 0)
		err_set(&device->err, RC_UNREACHABLE, "mount sysfs", "%s: its users cannot be seen",
			device->path);
	else if (!device->number[0])
		device_number(device->path, device->number, &device->err);
	/* A device that has vanished takes no writes. */
	if (device->err.rc || device_is_gone(device->number, 0))
		return false;
	if (device_number(device->path, found, &ignored) == 0 &&
	    strcmp(found, device->number) == 0) {
		device->node = device->path;
		return true;
	}
	device->node = device->kernel_node;
	if (device_node(device->number, device->kernel_node) == 0)
		return sequence && sequence == device_sequence(device->number);
	err_set(&device->err, RC_STATE, "see lsblk, and restore the path",
		"%s: no longer leads to device %s, which has no node in /dev", device->path,
		device->number);
	return false;
}

/* Flush the device. If the path leads to another device by now, the command may have used that
 * one too (S11). But it may be somebody else's disk, so its users are waited for, not ended. */
static int device_finish(struct lock_device *device, const struct free_options *options,
			 char writers[DEVICE_OPENERS_BYTES])
{
	struct err *err = &device->err, ignored;
	char found[DEVICE_NUMBER_BYTES];

	if (device->target)
		*err = device->target->err;
	if (err->rc)
		return err->rc;
	if (device->node && !device_is_gone(device->number, 0) &&
	    device_free_flush(device->node, device->number, options, writers, err)) {
		if (err->rc != RC_BUSY || device->target)
			return err->rc;
		return err_set(err, RC_STATE, "see lsblk, and free that device or restore the path",
			       "%s: no longer leads to device %s, which may be another disk now",
			       device->path, device->number);
	}
	if (device_number(device->path, found, &ignored) == 0 &&
	    strcmp(found, device->number) != 0 &&
	    device_free_flush(device->path, found, options, writers, err) == RC_BUSY)
		err_set(err, RC_STATE,
			"see lsblk; if it is the lock's disk, run lockd --free on it",
			"%s: is in use, and is another device than %s now", device->path,
			device->number);
	return err->rc;
}

int lock_devices_free(char *const *arguments, uint32_t lease_ms)
{
	const struct free_options options = { .grace_ms = MIN(lease_ms / 4, GRACE_MAX_MS),
					      .limit_ms = FREE_LIMIT_MS,
					      .step_begins = step_send };
	char writers[DEVICE_OPENERS_BYTES] = "";
	size_t count = 0, targets_count = 0;
	struct lock_device *devices;
	struct free_target *targets;
	int status = 0;

	/* The next lockd may give the device to another command. */
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* lockd's own priority is for the heartbeat. */
	sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){});
	while (arguments[count])
		count++;
	devices = calloc(count + 1, sizeof *devices);
	targets = calloc(count + 1, sizeof *targets);
	if (!devices || !targets)
		abort();
	for (size_t i = 0; i < count; i++) {
		if (!device_identify(&devices[i], arguments[i]))
			continue;
		devices[i].target = &targets[targets_count++];
		devices[i].target->number = devices[i].number;
		devices[i].target->node = devices[i].node;
	}
	device_free(targets, targets_count, &options);
	for (size_t i = 0; i < count; i++) {
		const struct err *err = &devices[i].err;

		if (device_finish(&devices[i], &options, writers) == 0)
			continue;
		daemon_log(DAEMON_FAULT, "%s%s%s", err->text, err->next[0] ? "; " : "", err->next);
		status = 1;
	}
	if (writers[0]) {
		byte_send(LOCK_DEVICE_WRITERS);
		send(LOCK_DEVICE_STEPS_FD, writers, strlen(writers), MSG_NOSIGNAL);
	}
	free(targets);
	free(devices);
	return status;
}
