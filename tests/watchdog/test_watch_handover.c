/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base watch watchdog/watch_core.c watchdog/watch_core_handover.c watchdog/handover_wire.c
 *
 * test_watch_handover.c - a core that is saved, encoded and resumed keeps every promise.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "watchdog/watch_core.h"

static const struct watch_core_config config = {
	.devices_count = 1,
	.devices = { { .proof = WATCH_PROOF_HARDWARE, .timeout_ms = 4000 } },
};
static struct watch_core core;
static struct watch_out out;

static mono_t at(int64_t ms)
{
	return (mono_t){ ms * MONO_NS_PER_MS };
}

static void step(int64_t ms, struct watch_event event)
{
	event.now = at(ms);
	event.connection = 7;
	watch_step(&core, &event, &out);
}

/* A client whose deadline comes at 11000 ms. */
static int begin(void **)
{
	watch_init(&core, &config, at(1000));
	step(1000,
	     (struct watch_event){ WATCH_EVENT_REGISTER, .name = "db", .deadline_ms = 10000 });
	return 0;
}

static void restart(int64_t ms)
{
	struct handover handover = { .devices_count = 1 };
	uint8_t bytes[HANDOVER_BYTES_MAX];
	size_t length;

	watch_save(&core, &handover);
	length = handover_out(&handover, bytes);
	for (size_t less = 0; less < length; less++)
		assert_int_not_equal(handover_in(bytes, less, &handover), 0);
	assert_int_equal(handover_in(bytes, length, &handover), 0);
	watch_init(&core, &config, at(ms));
	watch_resume(&core, &handover);
}

static void expires_at(int64_t ms)
{
	step(ms - 1, (struct watch_event){ .kind = WATCH_EVENT_TICK });
	assert_int_equal(core.state, WATCH_STATE_PETTING);
	step(ms, (struct watch_event){ .kind = WATCH_EVENT_TICK });
	assert_int_equal(core.state, WATCH_STATE_EXPIRED);
}

static void a_deadline_keeps_its_moment(void **)
{
	restart(5000);
	expires_at(11000);
}

static void a_late_successor_does_not_pet(void **)
{
	restart(11000);
	step(11000, (struct watch_event){ .kind = WATCH_EVENT_TICK });
	assert_int_equal(core.pets, 0);
	assert_int_equal(out.actions[out.count - 1].kind, WATCH_ACTION_RESET);
}

static void a_standstill_still_counts(void **)
{
	step(3000, (struct watch_event){ WATCH_EVENT_TICK, .stood_ns = at(4000).ns });
	restart(4000);
	step(4000, (struct watch_event){ WATCH_EVENT_RENEW, .since_ns = at(2000).ns });
	expires_at(8000);
}

static void a_failed_device_still_proves_nothing(void **)
{
	step(2000, (struct watch_event){ WATCH_EVENT_PETTED, .errors = { 5 } });
	restart(3000);
	assert_int_equal(watch_core_proof(&core), WATCH_PROOF_NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_deadline_keeps_its_moment, begin),
		cmocka_unit_test_setup(a_late_successor_does_not_pet, begin),
		cmocka_unit_test_setup(a_standstill_still_counts, begin),
		cmocka_unit_test_setup(a_failed_device_still_proves_nothing, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
