/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * thaw_io.c - thaws the file systems of a package; see thaw_io.h.
 *
 * Each device has a child of its own, because a thaw waits while the disk hangs.
 */
#include "failover/keeper/thaw_io.h"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "failover/keeper/mount_record_io.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"
#include "host/mapping.h"
#include "host/mounted.h"
#include "host/process.h"
#include "host/trust.h"

constexpr int THAW_MS = 500;
constexpr int SUSPENDED_MS = 2000;
constexpr int POLL_MS = 20;

/* Returns false if the package has not mounted a device for this resource. */
static bool mounted_device(const struct keeper *keeper, const struct resource *resource,
			   char number[DEVICE_NUMBER_BYTES])
{
	struct mount_record record;

	if (!package_mount_point(resource) || !mount_record_read(keeper, resource, &record))
		return false;
	snprintf(number, DEVICE_NUMBER_BYTES, "%s", record.device);
	return number[0] != '\0';
}

/* LVM may have suspended the volume for a moment only. Returns false if it stays suspended. */
static bool suspension_end(const char *number)
{
	const mono_t until = mono_add_ms(clock_now(), SUSPENDED_MS);
	bool is_resumed;

	while (mapping_is_suspended(number) && mono_before(clock_now(), until))
		clock_sleep_until(mono_add_ms(clock_now(), POLL_MS));
	if (!mapping_is_suspended(number))
		return true;
	is_resumed = mapping_resume(number);
	keeper_say("device %s: %s", number,
		   is_resumed ? "was suspended, and is resumed"
			      : "is suspended; see dmsetup info, and dmsetup resume");
	return is_resumed;
}

static void device_thaw(const char *number)
{
	char point[PATH_MAX];
	struct err ignored;
	int directory;

	if (!suspension_end(number) || !mounted_find(number, point, sizeof point))
		return;
	directory = trust_folder_open(point, 0, nullptr, &ignored);
	if (directory < 0)
		return;
	if (mounted_thaw(directory))
		keeper_say("%s: " MOUNTED_THAWED, point);
	close(directory);
}

/* Like fork(2), but the child ends with its parent. */
static pid_t tied_fork(void)
{
	const pid_t parent = getpid(), child = fork();

	if (child == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != parent))
		_exit(0);
	return child;
}

void thaw_resource(const struct keeper *keeper, const struct resource *resource)
{
	char number[DEVICE_NUMBER_BYTES];
	pid_t child;

	if (!mounted_device(keeper, resource, number))
		return;
	child = tied_fork();
	if (child == 0) {
		device_thaw(number);
		_exit(0);
	}
	if (child > 0)
		process_child_wait(child, mapping_is_suspended(number) ? SUSPENDED_MS + 2 * THAW_MS
								       : THAW_MS);
}

void thaw_package_from(const struct keeper *keeper, mono_t from)
{
	char number[DEVICE_NUMBER_BYTES];

	for (unsigned i = 0; i < keeper->package->resources_count && !mono_is_never(from); i++) {
		if (!mounted_device(keeper, &keeper->package->resources[i], number) || tied_fork())
			continue;
		for (;; from = mono_add_ms(clock_now(), THAW_MS)) {
			clock_sleep_until(from);
			device_thaw(number);
		}
	}
}
