/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_options.c - the command line of watchdogd; see watch_options.h.
 */
#include "watchdog/watch_options.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/option.h"
#include "watchdog/client/watch_wire.h"
#include "watchdog/client/watchdog.h"

enum { TIMEOUT_MOST_S = 65535 };

static const struct watch_options defaults = {
	.wish = { .timeout_s = 10 },
	.expiry = WATCH_EXPIRY_REBOOT,
	.standstill = "auto",
	.socket = HOLDFAST_WATCHDOG_SOCKET_PATH,
	.group = WATCH_GROUP_NONE,
	.priority = WATCH_PRIORITY_DEFAULT,
};

static struct watch_options given;

static const struct option_row rows[] = {
	{ "device", 0, "PATH",
	  "/dev/watchdogN, up to 4 times; default: /dev/watchdog0, else /dev/watchdog; file:PATH "
	  "for tests: writes lines there, protects nothing",
	  .list = given.devices, .count = &given.devices_count, .most = WATCH_CORE_DEVICES_MAX },
	{ "timeout", 0, "SECONDS", "timeout of the devices", .number = &given.wish.timeout_s,
	  .least = 1, .most = TIMEOUT_MOST_S },
	{ "pretimeout", 0, "SECONDS", "panic this long before the timeout, for a kernel dump",
	  .number = &given.wish.pretimeout_s, .least = 1, .most = TIMEOUT_MOST_S },
	{ "on-expiry", 0, "WHAT", "reboot, off, crash, or hardware: leave it to the devices",
	  .choice = &given.expiry, .words = "reboot|off|crash|hardware" },
	{ "accept-nowayout", 0, NULL,
	  "accept devices that cannot be disarmed: stopping watchdogd then resets the machine",
	  .flag = &given.wish.accept_nowayout },
	{ "accept-rounding", 0, NULL, "accept a device that rounds the timeout",
	  .flag = &given.wish.accept_rounding },
	{ "standstill-clock", 0, "CLOCK",
	  "clock that goes on while this machine is paused: a file with seconds since 1970, none, "
	  "or auto: the RTC, in a virtual machine",
	  .text = &given.standstill },
	{ "socket", 0, "PATH", "where clients connect", .text = &given.socket },
	{ "socket-group", 0, "GID", "number of the group that may use the socket beside root",
	  .number = &given.group, .most = INT_MAX },
	{ "priority", 0, "N", "real-time priority 1 to 99; 0: none", .number = &given.priority,
	  .most = 99 },
	{ "check", 0, NULL, "check options and devices without opening any, and exit",
	  .flag = &given.check },
	{ "help", 0, NULL, "this help", .flag = &given.help },
	{ "version", 0, NULL, "version of watchdogd", .flag = &given.version },
	{ 0 },
};

void watch_options_help(char *out, size_t size)
{
	char help[4096];

	given = defaults;
	options_help(rows, help, sizeof help);
	snprintf(out, size,
		 "Usage: watchdogd [OPTION...]\n"
		 "\n"
		 "Pet this machine's watchdog devices while every client renews in time; reset it "
		 "when "
		 "one does not.\nStays in the foreground.\n"
		 "\n"
		 "%s"
		 "\n"
		 "Exit status: 0 stopped cleanly, 1 failed, 2 wrong command line, 3 an earlier "
		 "watchdogd "
		 "died while\nclients relied on it: the machine is about to be reset.\n",
		 help);
}

/* The old name of the first device is the first device. */
static const char *device_name(const char *path)
{
	return strcmp(path, "/dev/watchdog") == 0 ? "/dev/watchdog0" : path;
}

static int devices_judge(struct watch_options *options, struct err *err)
{
	unsigned files = 0;

	for (unsigned i = 0; i < options->devices_count; i++) {
		const char *device = options->devices[i];

		files += strncmp(device, DEVICE_FILE_PREFIX, strlen(DEVICE_FILE_PREFIX)) == 0;
		for (unsigned j = 0; j < i; j++)
			if (strcmp(device_name(options->devices[j]), device_name(device)) == 0)
				return err_set(err, RC_CONFIG, NULL, "--device: %s is given twice",
					       device);
	}
	if (files != 0 && files != options->devices_count)
		return err_set(err, RC_CONFIG, "give devices of one kind",
			       "--device: files, which protect nothing, beside real devices");
	return 0;
}

static int options_judge(struct watch_options *options, struct err *err)
{
	if (devices_judge(options, err))
		return err->rc;
	if (options->wish.pretimeout_s >= options->wish.timeout_s)
		return err_set(err, RC_CONFIG, "give a shorter one",
			       "--pretimeout: %u s is not shorter than the timeout, %u s",
			       (unsigned)options->wish.pretimeout_s,
			       (unsigned)options->wish.timeout_s);
	if (options->socket[0] != '/' || strlen(options->socket) > WATCH_SOCKET_PATH_MAX)
		return err_set(err, RC_CONFIG, NULL,
			       "--socket: \"%s\" is no absolute path of at most %d bytes",
			       options->socket, WATCH_SOCKET_PATH_MAX);
	return 0;
}

int watch_options_read(int argc, char **argv, struct watch_options *options, struct err *err)
{
	int words;

	given = defaults;
	words = options_read(rows, NULL, argc - 1, argv + 1, err);
	if (words < 0)
		return words;
	*options = given;
	if (options->help || options->version)
		return 0;
	if (words > 0)
		return err_set(err, RC_CONFIG, "see --help", "unexpected argument \"%s\"", argv[1]);
	return options_judge(options, err);
}
