/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_run_devices.c - the block devices that the command of `holdfast lock run` will use; see lock_run.h.
 */
#include <string.h>

#include "cli/lock/lock_run.h"
#include "host/device.h"
#include "host/device_openers.h"
#include "host/json.h"
#include "host/loop_device.h"

static int device_add(const char *path, struct err *err)
{
	for (unsigned i = 0; i < lock_run_given.devices_count; i++)
		if (strcmp(lock_run_given.devices[i], path) == 0)
			return 0;
	if (lock_run_given.devices_count == LOCK_DEVICES_MAX)
		return err_set(err, RC_CONFIG, "leave the lock's data disks out of --device",
			       "%s: is one more than %d devices", path, LOCK_DEVICES_MAX);
	lock_run_given.devices[lock_run_given.devices_count++] = path;
	return 0;
}

static int data_disks_add(const char *name, const json_t *status, struct err *err)
{
	const json_t *guard, *path;
	size_t i, d;

	json_array_foreach (json_object_get(status, "guards"), i, guard) {
		if (strcmp(member_text(guard, "lock"), name) != 0)
			continue;
		json_array_foreach (json_object_get(guard, "devices"), d, path) {
			if (json_is_string(path) && device_add(json_string_value(path), err))
				return err->rc;
		}
	}
	return 0;
}

/* Each device must be free now, because the release ends every use of it, also that of other programs. */
static int devices_check(struct err *err)
{
	char number[DEVICE_NUMBER_BYTES];

	for (unsigned i = 0; i < lock_run_given.devices_count; i++) {
		const char *path = lock_run_given.devices[i];
		json_auto_t *text = json_string(path); /* as the request will have it */

		if (path[0] != '/')
			return err_set(err, RC_CONFIG, "name it as /dev/disk/by-id has it",
				       "--device %s: is no absolute path", path);
		if (!text)
			return err_set(err, RC_CONFIG, "name it as /dev/disk/by-id has it",
				       "--device number %u: its path is not UTF-8", i + 1);
		if (device_number(path, number, err) || device_is_free(path, err) ||
		    device_has_no_loop(path, number, err))
			return err->rc;
		/* The release would wait for this process, which waits for the release. */
		if (device_is_written_by_caller(number))
			return err_set(err, RC_BUSY,
				       "let the command open it, as in sh -c 'COMMAND >DEVICE'",
				       "%s: was opened for writing outside the lock", path);
	}
	return 0;
}

int lock_run_devices_check(const char *name, const json_t *status, struct err *err)
{
	return data_disks_add(name, status, err) ? err->rc : devices_check(err);
}
