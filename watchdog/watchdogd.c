/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watchdogd.c - the self-fencer: pets the machine's watchdog devices while every client renews in
 * time, and resets the machine when one does not (S4).
 *
 * The decisions are in watch_core.c, the loop is in watch_loop_io.c. Here are the start, which arms the
 * devices or takes them over at a restart, and the stop.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "watchdog/client/notify_io.h"
#include "watchdog/client/watch_profile.h"
#include "watchdog/client/watch_sysfs_io.h"
#include "watchdog/watch_log_io.h"
#include "watchdog/watch_loop_io.h"
#include "watchdog/watch_options.h"
#include "watchdog/watch_outside_io.h"
#include "watchdog/watch_process_io.h"
#include "watchdog/watch_socket_io.h"

enum { EXIT_USAGE = 2, INHERIT_TRIES = 20, INHERIT_PAUSE_MS = 200 };

static struct watch_options options;
static struct device devices[WATCH_CORE_DEVICES_MAX];

static int devices_prepare(void)
{
	int status = 0;

	for (size_t i = 0; i < options.devices_count; i++) {
		struct err err = { 0 };

		if (device_init(&devices[i], options.devices[i], &options.wish, &err) == 0 &&
		    device_check(&devices[i], &err) == 0) {
			if (options.check)
				dprintf(STDOUT_FILENO, "%s: %s, %s, timeout %u s: can be used\n",
					devices[i].facts.path,
					devices[i].facts.identity[0] ? devices[i].facts.identity
								     : "unknown",
					watch_proof_word(devices[i].facts.proof),
					(unsigned)options.wish.timeout_s);
			continue;
		}
		log_line("%s%s%s", err.text, err.next[0] ? "; " : "", err.next);
		status = EXIT_FAILURE;
	}
	return status;
}

/* Returns how many still run. Those that were known to be unstoppable (--accept-nowayout) do not count. */
static size_t devices_stop(size_t count)
{
	size_t running = 0;
	int errors[WATCH_CORE_DEVICES_MAX];

	for (size_t i = 0; i < count; i++)
		errors[i] = device_disarm(&devices[i]);
	/* Closing releases a device only when the keeper no longer holds it. */
	log_end();
	for (size_t i = 0; i < count; i++) {
		int runs = device_close(&devices[i]);

		if (errors[i])
			log_line("%s: cannot be stopped: %s", devices[i].facts.path,
				 strerror(errors[i]));
		if (runs || errors[i])
			log_line("%s: STILL RUNS: this machine is reset within %u ms",
				 devices[i].facts.path, (unsigned)devices[i].facts.timeout_ms);
		running += (runs || errors[i]) && devices[i].facts.nowayout != 1;
	}
	return running;
}

/* The keeper and the loop, for devices that are armed. Returns 0, or the exit status. */
static int serving_prepare(int listen_fd, const struct restart *former)
{
	struct watch_core_config config = {
		.expiry = former ? former->state.expiry : options.expiry,
		.looking = outside_exists(),
		.devices_count = former ? former->state.devices_count : options.devices_count,
	};
	int fds[WATCH_CORE_DEVICES_MAX] = { 0 }, error;

	for (size_t i = 0; i < config.devices_count; i++) {
		const struct watch_device *facts = &devices[i].facts;

		fds[i] = devices[i].fd;
		config.devices[i] = (struct watch_core_device){
			.proof = (enum watch_proof)facts->proof,
			.timeout_ms = facts->timeout_ms,
			.pretimeout_ms = facts->timeout_ms -
					 watch_profile_earliest_ms(facts->identity,
								   facts->timeout_ms,
								   facts->pretimeout_ms),
		};
	}
	/* From here on nothing may wait for whoever reads the log. */
	error = log_start(fds, config.devices_count, marker_name());
	if (!error)
		error = loop_open(&config, devices, listen_fd, former);
	if (error)
		log_line("cannot start the keeper of the log and the loop: %s", strerror(error));
	return error ? EXIT_FAILURE : 0;
}

/* Arm all, or none. */
static int devices_arm(int listen_fd)
{
	for (size_t i = 0; i < options.devices_count; i++) {
		struct err err = { 0 };

		if (device_open(&devices[i], &err) != 0) {
			devices_stop(i);
			log_line("%s%s%s", err.text, err.next[0] ? "; " : "", err.next);
			return EXIT_FAILURE;
		}
	}
	if (serving_prepare(listen_fd, NULL) == 0)
		return 0;
	devices_stop(options.devices_count);
	return EXIT_FAILURE;
}

static int start_afresh(void)
{
	int listen_fd, status = devices_prepare();

	if (status == 0)
		status = socket_take(&options, &listen_fd);
	if (status)
		return status;
	status = devices_arm(listen_fd);
	if (status)
		socket_leave();
	return status;
}

/* ---- a restart (watch_restart_io.h) ---- */

/* Beside 0 and exit statuses. */
enum { INHERIT_NOTHING = -1, INHERIT_AGAIN = -2 };

/* Clients have published what the devices promise. So that stays, whatever the options say now. */
static void options_overrule(const struct handover *state)
{
	int is_same = options.expiry == state->expiry &&
		      options.devices_count == state->devices_count;

	for (size_t i = 0; i < state->devices_count && is_same; i++)
		is_same = strcmp(options.devices[i], devices[i].facts.path) == 0 &&
			  options.wish.timeout_s * 1000 == devices[i].facts.asked_ms &&
			  options.wish.pretimeout_s * 1000 == devices[i].facts.pretimeout_ms;
	if (!is_same)
		log_line("devices, timeouts and --on-expiry stay as they were, because clients "
			 "rely on them; "
			 "to change them, stop the clients and restart watchdogd");
	options.expiry = state->expiry;
	options.devices_count = state->devices_count;
}

static int inherit_from(int link)
{
	struct restart former;
	int error = restart_receive(link, &former);

	if (error == EPIPE)
		return INHERIT_NOTHING;
	if (error) {
		log_line("restart: nothing usable came from the stand-in: %s; look at holdfast "
			 "watchdog status",
			 strerror(error));
		return EXIT_FAILURE;
	}
	for (size_t i = 0; i < former.state.devices_count; i++)
		device_inherit(&devices[i], &former.state.devices[i],
			       former.fds[RESTART_FD_DEVICES + i]);
	if (serving_prepare(former.fds[RESTART_FD_LISTEN], &former)) {
		log_end();
		return EXIT_FAILURE;
	}
	if (!restart_confirm(link, &former)) {
		loop_close();
		log_end();
		return INHERIT_AGAIN;
	}
	socket_inherit(former.fds[RESTART_FD_LOCK]);
	log_line("restart: took over the devices, and clients: %u", former.state.clients_count);
	options_overrule(&former.state);
	return 0;
}

static int inherit(void)
{
	for (int tries = 0; tries < INHERIT_TRIES && socket_next_exists(); tries++) {
		int link, status;

		outside_begin();
		link = socket_next_connect();
		if (link < 0)
			break;
		status = inherit_from(link);
		close(link);
		if (status != INHERIT_AGAIN)
			return status;
		poll(NULL, 0, INHERIT_PAUSE_MS);
	}
	return INHERIT_NOTHING;
}

/* ---- main ---- */

static void start_tell(void)
{
	for (size_t i = 0; i < options.devices_count; i++)
		log_line("%s: %s, %s, timeout %u ms, pretimeout %u ms", devices[i].facts.path,
			 devices[i].facts.identity, watch_proof_word(devices[i].facts.proof),
			 (unsigned)devices[i].facts.timeout_ms,
			 (unsigned)devices[i].facts.pretimeout_ms);
	if (device_is_file(&devices[0]))
		log_line("FILE DEVICE: for tests; this machine is NOT PROTECTED, and never reset");
	log_line("petting every %u ms, on expiry %s, outside clock %s",
		 (unsigned)loop_interval_ms(), watch_expiry_word(options.expiry), outside_name());
}

/* From options to READY. Returns the exit status when it fails, 0 when it runs. */
static int start(void)
{
	int status;

	if (socket_init(&options) || outside_open(options.standstill))
		return EXIT_FAILURE;
	process_harden();
	process_priority_set((int)options.priority);
	status = inherit();
	if (status == INHERIT_NOTHING)
		status = start_afresh();
	if (status)
		return status;
	resetter_open(device_is_file(&devices[0]) ? &devices[0] : NULL, options.expiry);
	/* lockd kills whoever stands on the file system of a lock that it releases. */
	(void)!chdir("/");
	start_tell();
	notify_send("READY=1");
	return 0;
}

int main(int argc, char **argv)
{
	struct err err = { 0 };
	int status;

	/* A file that takes the place of a missing stderr would get the log: a device, even. */
	while ((status = open("/dev/null", O_RDWR)) >= 0 && status <= STDERR_FILENO)
		;
	if (status >= 0)
		close(status);
	if (watch_options_read(argc, argv, &options, &err) != 0) {
		log_line("%s%s%s", err.text, err.next[0] ? "; " : "", err.next);
		return EXIT_USAGE;
	}
	if (options.help || options.version) {
		char text[6144] = "watchdogd " HOLDFAST_VERSION "\n";

		if (options.help)
			watch_options_help(text, sizeof text);
		dprintf(STDOUT_FILENO, "%s", text);
		return 0;
	}
	if (options.devices_count == 0)
		options.devices[options.devices_count++] = watch_sysfs_has_legacy(nullptr)
								   ? WATCH_LEGACY_PATH
								   : "/dev/watchdog0";
	if (options.check)
		return devices_prepare();
	process_signals_set(loop_signal);
	status = start();
	if (status)
		return status;
	if (loop_run() == LOOP_REPLACED) {
		log_end();
		return 0;
	}
	notify_send("STOPPING=1");
	if (devices_stop(options.devices_count) > 0)
		status = EXIT_FAILURE;
	socket_leave();
	log_line(status ? "stopped, but a device still runs" : "stopped in order");
	return status;
}
