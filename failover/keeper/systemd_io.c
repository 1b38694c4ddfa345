/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * systemd_io.c - queries and jobs for one systemd unit, over sd-bus; see systemd_io.h.
 *
 * Like systemctl as root, this uses systemd's own socket: the message bus is optional, and stops
 * early in a shutdown. Each request has its own connection and jobs are polled, so neither a fork
 * nor a re-execution of systemd can lose a reply or a signal.
 */
#include "failover/keeper/systemd_io.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "host/clock.h"

#define MANAGER_PATH "/org/freedesktop/systemd1"
#define MANAGER "org.freedesktop.systemd1.Manager"
#define PROPERTIES "org.freedesktop.DBus.Properties"

constexpr int SILENCE_MAX_MS = 60000;
constexpr int POLL_MIN_MS = 5;
constexpr int POLL_MAX_MS = 100;

/* The next value of the message, or nullptr at the end of its container. */
static json_t *value_read(sd_bus_message *message)
{
	union {
		const char *text;
		int32_t number;
	} basic;
	const char *contents;
	json_t *value, *member;
	char type;

	if (sd_bus_message_peek_type(message, &type, &contents) <= 0)
		return nullptr;
	if (!contents) {
		if (sd_bus_message_read_basic(message, type, &basic) < 0)
			return nullptr;
		if (type == SD_BUS_TYPE_STRING || type == SD_BUS_TYPE_OBJECT_PATH)
			return json_string_nocheck(basic.text);
		if (type == SD_BUS_TYPE_BOOLEAN)
			return json_boolean(basic.number);
		if (type == SD_BUS_TYPE_INT32 || type == SD_BUS_TYPE_UINT32)
			return json_integer(basic.number);
		return json_null(); /* no caller reads times or sizes */
	}
	if (sd_bus_message_enter_container(message, type, contents) < 0)
		return nullptr;
	if (type == SD_BUS_TYPE_VARIANT) {
		value = value_read(message);
	} else {
		value = json_array();
		while ((member = value_read(message)))
			json_array_append_new(value, member);
	}
	sd_bus_message_exit_container(message);
	return value;
}

/* RC_UNREACHABLE: systemd has not answered. RC_STATE: it has answered with an error. */
static int call_once(const char *path, const char *interface, const char *method, json_t **result,
		     struct err *err, const char *types, va_list arguments)
{
	[[gnu::cleanup(sd_bus_close_unrefp)]] sd_bus *bus = nullptr;
	[[gnu::cleanup(sd_bus_message_unrefp)]] sd_bus_message *reply = nullptr;
	[[gnu::cleanup(sd_bus_error_free)]] sd_bus_error error = SD_BUS_ERROR_NULL;
	int rc = sd_bus_new(&bus);

	if (rc >= 0)
		rc = sd_bus_set_address(bus, "unix:path=/run/systemd/private");
	if (rc >= 0)
		rc = sd_bus_start(bus);
	if (rc >= 0)
		rc = sd_bus_call_methodv(bus, nullptr, path, interface, method, &error, &reply,
					 types, arguments);
	if (rc >= 0) {
		if (result)
			*result = value_read(reply);
		return 0;
	}
	if (sd_bus_error_is_set(&error) && sd_bus_is_ready(bus) > 0 && rc != -ETIMEDOUT)
		return err_set(err, RC_STATE, "see systemctl status", "systemd: %s", error.message);
	return err_set(err, RC_UNREACHABLE, "see whether systemctl works",
		       "systemd does not answer: %s", strerror(-rc));
}

/* `result` may be nullptr; else it gets the first value of the reply. An unanswered request is
 * repeated, which is harmless for every method in this file. */
static int call(const char *path, const char *interface, const char *method, json_t **result,
		struct err *err, const char *types, ...)
{
	const mono_t until = mono_add_ms(clock_now(), SILENCE_MAX_MS);

	for (;;) {
		va_list arguments;
		int rc;

		va_start(arguments, types);
		rc = call_once(path, interface, method, result, err, types, arguments);
		va_end(arguments);
		if (rc != RC_UNREACHABLE || !systemd_is_present() ||
		    mono_reached(clock_now(), until))
			return rc;
		clock_sleep_until(mono_add_ms(clock_now(), POLL_MAX_MS));
	}
}

bool systemd_is_present(void)
{
	/* Only a running systemd makes this directory, and it keeps it over a re-execution. */
	return access("/run/systemd/units", F_OK) == 0;
}

bool systemd_is_shutting_down(void)
{
	json_auto_t *state = nullptr;
	struct err ignored;

	call(MANAGER_PATH, PROPERTIES, "Get", &state, &ignored, "ss", MANAGER, "SystemState");
	return json_is_string(state) && strcmp(json_string_value(state), "stopping") == 0;
}

json_t *systemd_query(const char *unit, struct err *err)
{
	json_auto_t *pairs = nullptr;
	json_t *properties, *pair;
	char id[UNIT_NAME_BYTES], *path;
	size_t i;
	int rc;

	if (sd_bus_path_encode(MANAGER_PATH "/unit", unit_id(unit, id), &path) < 0) {
		err_set(err, RC_INTERNAL, nullptr, "out of memory");
		return nullptr;
	}
	/* This loads the unit if needed. An empty interface stands for all of the unit's. */
	rc = call(path, PROPERTIES, "GetAll", &pairs, err, "s", "");
	free(path);
	if (rc)
		return nullptr;
	properties = json_object();
	json_array_foreach (pairs, i, pair) {
		json_object_set(properties, json_string_value(json_array_get(pair, 0)),
				json_array_get(pair, 1));
	}
	return properties;
}

const char *property_text(const json_t *properties, const char *name)
{
	const char *text = json_string_value(json_object_get(properties, name));

	return text ? text : "";
}

bool property_is(const json_t *properties, const char *name, const char *value)
{
	return strcmp(property_text(properties, name), value) == 0;
}

static int job_run(const char *method, const char *unit, enum job_order order, mono_t until,
		   struct err *err)
{
	json_auto_t *job = nullptr;
	char id[UNIT_NAME_BYTES];
	struct err why;

	if (call(MANAGER_PATH, MANAGER, method, &job, err, "ss", unit_id(unit, id),
		 order == JOB_IN_ORDER ? "replace" : "ignore-dependencies"))
		return err->rc;
	for (int pause_ms = POLL_MIN_MS;; pause_ms = MIN(2 * pause_ms, POLL_MAX_MS)) {
		const int rc = call(json_string_value(job), PROPERTIES, "GetAll", nullptr, &why,
				    "s", "");

		if (rc == RC_STATE) /* the job's object is gone */
			return 0;
		if (rc)
			return (*err = why).rc;
		if (mono_reached(clock_now(), until))
			return err_set(err, RC_TIMEOUT, "see systemctl list-jobs",
				       "the job for %s has not ended", id);
		clock_sleep_until(mono_add_ms(clock_now(), pause_ms));
	}
}

int systemd_start(const char *unit, enum job_order order, mono_t until, struct err *err)
{
	return job_run("StartUnit", unit, order, until, err);
}

int systemd_stop(const char *unit, enum job_order order, mono_t until, struct err *err)
{
	return job_run("StopUnit", unit, order, until, err);
}

void systemd_kill(const char *unit, int signal)
{
	char id[UNIT_NAME_BYTES];
	struct err ignored;

	call(MANAGER_PATH, MANAGER, "KillUnit", nullptr, &ignored, "ssi", unit_id(unit, id), "all",
	     signal);
}

void systemd_reset_failed(const char *unit)
{
	char id[UNIT_NAME_BYTES];
	struct err ignored;

	call(MANAGER_PATH, MANAGER, "ResetFailedUnit", nullptr, &ignored, "s", unit_id(unit, id));
}
