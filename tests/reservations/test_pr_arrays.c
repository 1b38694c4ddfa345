/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim reservations base host pkg:libuv
 *
 * test_pr_arrays.c - the guard's engine (pr_io.h) and the blocking client on multipath devices of
 * arrays that differ from the plain case. This file stands in for host/disk.h, host/device.h and
 * host/multipath.h, and hands each command to the model of a unit.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "host/clock.h"
#include "host/device.h"
#include "reservations/pr_client_io.h"
#include "reservations/pr_io.h"
#include "tests/sim/pr_model.h"

constexpr unsigned HOST_PORTS = 2;
constexpr int64_t PATIENCE_MS = 20000;
constexpr uint64_t KEY_A = 0x100010001;
constexpr uint64_t KEY_B = 0x100020001;

/* ---- the array. Node 0 has the map /0 with the paths /0/0, /0/1 ... ---- */

static struct pr_model model;
static unsigned paths_count;
static uint32_t paths_cut, paths_standby; /* bit n: path n of each node */
static bool standby_refuses_all;
static unsigned long errors[2][PR_PATHS_MAX]; /* the kernel's ioerr_cnt, by node and path */
static unsigned reads_count, changes_count;   /* PERSISTENT RESERVE IN, and OUT */

/* Neighbouring paths begin at the same host port. */
static int nexus_of(unsigned node, unsigned path)
{
	const unsigned ports = (paths_count + 1) / HOST_PORTS;
	struct pr_initiator initiator = { .protocol = PR_PROTOCOL_ISCSI };

	snprintf(initiator.name, sizeof initiator.name, "iqn.test:%u-%u", node, path / ports);
	return pr_model_nexus(&model, &initiator, (uint16_t)(path % ports + 1));
}

int multipath_read(const char *device, struct multipath *map)
{
	if (strlen(device) != 2)
		return 0;
	*map = (struct multipath){ .name = "data" };
	for (unsigned i = 0; i < paths_count && i < MULTIPATH_PATHS_MAX; i++)
		snprintf(map->paths[map->count++], MULTIPATH_PATH_BYTES, "%s/%u", device, i);
	map->unlisted = paths_count - map->count;
	return 1;
}

unsigned long device_errors(const char *path)
{
	return errors[path[1] - '0'][strtoul(path + 3, nullptr, 10)];
}

int device_write_same_stop(const char *path, struct err *err)
{
	return err_set(err, RC_INTERNAL, nullptr, "%s: is no disk of tgtd", path);
}

struct disk {
	uv_timer_t timer; /* ends the opening, or the command */
	unsigned node, path;
	struct disk_facts facts;
	disk_opened *opened;
	disk_handler *handler;
	void *context;
	struct disk_answer answers[2]; /* a probe and a command of the job */
	struct pr_model_answer said[2];
	unsigned submitted, answered;
};

static void disk_turn(uv_timer_t *timer)
{
	struct disk *disk = (struct disk *)timer;
	disk_opened *opened = disk->opened;

	disk->opened = nullptr;
	if (opened)
		opened(disk, nullptr, disk->context);
	else
		disk->handler(disk, &disk->answers[disk->answered++ % 2], disk->context);
	if (disk->answered < disk->submitted && !uv_is_closing((uv_handle_t *)timer))
		uv_timer_start(timer, disk_turn, 0, 0);
}

int disk_open(uv_loop_t *loop, const char *url, const struct disk_options *options,
	      disk_handler *handler, void *context, struct disk **disk, struct err *err)
{
	const unsigned path = (unsigned)strtoul(url + 3, nullptr, 10);
	const bool is_standby = paths_standby >> path & 1;

	if (paths_cut >> path & 1 || (is_standby && !options->commands_only))
		return err_set(err, RC_UNREACHABLE, nullptr, "%s: cannot be opened", url);
	*disk = calloc(1, sizeof **disk);
	assert_non_null(*disk);
	(*disk)->node = (unsigned)(url[1] - '0');
	(*disk)->path = path;
	(*disk)->facts = (struct disk_facts){ .has_scsi = 1, .id = "x", .is_standby = is_standby };
	(*disk)->handler = handler;
	(*disk)->context = context;
	return uv_timer_init(loop, &(*disk)->timer);
}

int disk_open_start(uv_loop_t *loop, const char *url, const struct disk_options *options,
		    disk_opened *opened, disk_handler *handler, void *context,
		    struct disk_opening **opening, struct err *err)
{
	struct disk *disk = nullptr;

	if (disk_open(loop, url, options, handler, context, &disk, err) != 0 || !disk)
		return err->rc;
	disk->opened = opened;
	*opening = (struct disk_opening *)disk;
	return uv_timer_start(&disk->timer, disk_turn, 0, 0);
}

int disk_submit(struct disk *disk, const struct disk_request *request, struct err *)
{
	static const struct err cut = { .rc = RC_UNREACHABLE, .text = "the path is cut" };
	struct pr_model_answer *said = &disk->said[disk->submitted % 2];
	struct disk_answer *answer = &disk->answers[disk->submitted++ % 2];

	assert_true(disk->submitted - disk->answered <= 2);
	*answer = (struct disk_answer){ .token = request->token, .submitted_at = MONO_NEVER };
	if (paths_cut >> disk->path & 1) {
		answer->rc = cut.rc;
		answer->err = &cut;
	} else if (disk->facts.is_standby && standby_refuses_all) {
		answer->status = PR_STATUS_CHECK_CONDITION;
		answer->sense_bytes = (uint8_t)pr_sense_out(2, 0x04, 0x0b, 0, answer->sense);
	} else {
		pr_model_command(&model, nexus_of(disk->node, disk->path), request->cdb,
				 request->data, request->data ? request->bytes : 0, said);
		errors[disk->node][disk->path] += said->status != PR_STATUS_GOOD;
		*(request->data ? &changes_count : &reads_count) += 1;
		answer->status = said->status;
		answer->data = said->data;
		answer->bytes = (uint32_t)said->bytes;
		answer->sense_bytes = (uint8_t)said->sense_bytes;
		memcpy(answer->sense, said->sense, said->sense_bytes);
	}
	return uv_timer_start(&disk->timer, disk_turn, 0, 0);
}

static void handle_free(uv_handle_t *handle)
{
	free(handle);
}

void disk_close(struct disk *disk)
{
	uv_close((uv_handle_t *)&disk->timer, handle_free);
}

void disk_open_cancel(struct disk_opening *opening)
{
	disk_close((struct disk *)opening);
}

int disk_reinstate(struct disk *, struct err *err)
{
	return err_set(err, RC_UNSUPPORTED, nullptr, "no session");
}

const struct disk_facts *disk_facts(const struct disk *disk)
{
	return &disk->facts;
}

const char *disk_name(const struct disk *)
{
	return "path";
}

/* ---- two nodes ---- */

static uv_loop_t loop;
static struct pr_io *nodes[2];
static struct pr_result result;
static bool has_result;

static void job_done(const struct pr_result *done, const struct pr_core *, void *)
{
	result = *done;
	has_result = true;
}

static void array_begin(const struct pr_model_limits *limits, unsigned paths)
{
	pr_model_init(&model, limits, (uint16_t)((paths + 1) / HOST_PORTS));
	paths_count = paths;
	paths_cut = paths_standby = 0;
	standby_refuses_all = false;
	memset(errors, 0, sizeof errors);
	assert_int_equal(uv_loop_init(&loop), 0);
}

static int array_end(void **)
{
	for (unsigned node = 0; node < 2; node++) {
		pr_io_close(nodes[node]);
		nodes[node] = nullptr;
	}
	uv_run(&loop, UV_RUN_DEFAULT);
	return uv_loop_close(&loop);
}

static void paths_wait(unsigned node, unsigned up)
{
	const mono_t until = mono_add_ms(clock_now(), PATIENCE_MS);

	while (pr_io_facts(nodes[node])->paths_up != up) {
		assert_true(mono_before(clock_now(), until));
		uv_run(&loop, UV_RUN_ONCE);
	}
}

static void node_begin(unsigned node, unsigned paths_up)
{
	const struct pr_address address = { .loop = &loop,
					    .url = node ? "/1" : "/0",
					    .io_timeout_ms = PATIENCE_MS,
					    .probe_ms = 20 };
	struct err err;

	assert_int_equal(pr_io_open(&address, job_done, nullptr, &nodes[node], &err), 0);
	paths_wait(node, paths_up);
}

/* Returns the word for its outcome. A PREEMPT is of the other node. */
static const char *job(unsigned node, enum pr_job_kind kind, bool is_registered)
{
	has_result = false;
	pr_io_job(nodes[node],
		  &(struct pr_io_job){ .kind = kind,
				       .deadline = mono_add_ms(clock_now(), PATIENCE_MS),
				       .key = node ? KEY_B : KEY_A,
				       .is_registered = is_registered,
				       .type = PR_TYPE_WRITE_EXCLUSIVE_RO,
				       .victim = node ? KEY_A : KEY_B });
	while (!has_result)
		uv_run(&loop, UV_RUN_ONCE);
	return pr_outcome_word(result.outcome);
}

static unsigned paths_that_write(unsigned node)
{
	static const uint8_t write_10[16] = { 0x2a };
	unsigned count = 0;

	for (unsigned path = 0; path < paths_count; path++)
		count += (unsigned)pr_model_access(&model, nexus_of(node, path), write_10);
	return count;
}

static void take(unsigned node)
{
	assert_string_equal(job(node, PR_JOB_JOIN, false), "done");
	assert_string_equal(job(node, PR_JOB_RESERVE, false), "done");
	assert_true(result.holds);
}

/* Node 0 takes the disk, node 1 ejects it and later leaves. Each has so many registrations. */
static void life_run(unsigned registrations)
{
	node_begin(0, paths_count);
	node_begin(1, paths_count);
	take(0);
	assert_int_equal(model.registrations_count, registrations);
	assert_string_equal(job(0, PR_JOB_VERIFY, true), "done");
	assert_int_equal(__builtin_popcount(result.registered), paths_count);
	assert_int_equal(paths_that_write(0), paths_count);

	assert_string_equal(job(1, PR_JOB_JOIN, false), "done");
	assert_string_equal(job(1, PR_JOB_PREEMPT, false), "done");
	assert_int_equal(paths_that_write(1), paths_count);
	/* S10 */
	assert_string_equal(job(0, PR_JOB_JOIN, true), "ejected");
	assert_int_equal(paths_that_write(0), 0);

	assert_string_equal(job(1, PR_JOB_LEAVE, true), "done");
	assert_int_equal(model.registrations_count, 0);
}

/* ---- one registration for each host port ---- */

static const struct pr_model_limits sharing = { .host_port_registers = true };

static void shared_registrations_are_enough(void **)
{
	array_begin(&sharing, 4);
	life_run(HOST_PORTS);
}

/* No unit attention tells of it: another program on the node has unregistered one path. */
static void a_lost_shared_registration_is_found(void **)
{
	array_begin(&sharing, 4);
	node_begin(0, 4);
	take(0);
	assert_string_equal(job(0, PR_JOB_VERIFY, true), "done");
	model.registrations_count--;
	assert_string_equal(job(0, PR_JOB_VERIFY, true), "done");
	assert_int_equal(result.outside, 0b1100);
	assert_string_equal(job(0, PR_JOB_JOIN, true), "done");
	assert_int_equal(paths_that_write(0), 4);
}

static void leaving_removes_the_key_of_a_host_port_that_is_down(void **)
{
	array_begin(&sharing, 4);
	node_begin(0, 4);
	take(0);
	paths_cut = 0b1100;
	paths_wait(0, 2);
	assert_string_equal(job(0, PR_JOB_LEAVE, true), "done");
	assert_int_equal(model.registrations_count, 0);
}

/* ---- LIO without its directory for APTPL ---- */

static void lio_begin(unsigned paths)
{
	struct pr_model_limits limits;

	pr_model_limits_lio(&limits);
	limits.cannot_save = true;
	array_begin(&limits, paths);
}

static void a_register_that_fails_is_read_back(void **)
{
	lio_begin(8);
	life_run(8);
}

/* Returns how many commands that change something were sent meanwhile. */
static unsigned reads_wait(unsigned count)
{
	const unsigned changes_before = changes_count;

	for (reads_count = 0; reads_count < count;)
		uv_run(&loop, UV_RUN_ONCE);
	return changes_count - changes_before;
}

/* The kernel counts each of these REGISTERs as an error of the path. */
static void own_failures_cause_no_further_asking(void **)
{
	lio_begin(2);
	node_begin(0, 2);
	take(0);
	assert_int_equal(reads_wait(8), 0);
	errors[0][1]++;
	for (unsigned reads = 0; reads_wait(1) == 0; reads++)
		assert_true(reads < 100);
	assert_string_equal(job(0, PR_JOB_VERIFY, true), "done");
	assert_int_equal(reads_wait(8), 0);
}

static void client_register(struct pr_client *client, uint64_t key, uint64_t service_key,
			    enum pr_meaning meaning)
{
	const struct pr_out out = { .command = PR_REGISTER,
				    .key = key,
				    .service_key = service_key };
	struct pr_client_answer answer;
	struct err err;

	assert_int_equal(pr_client_change(client, &out, &answer, &err), 0);
	assert_int_equal(answer.reply.meaning, meaning);
	assert_int_equal(answer.was_read_back, meaning == PR_MEANS_GOOD);
}

static const struct pr_client_options client_options = { .disk.commands_only = 1,
							 .timeout_ms = PATIENCE_MS };

static void the_client_reads_back_too(void **)
{
	struct pr_client *client;
	struct err err;

	lio_begin(2);
	assert_int_equal(pr_client_open("/0/0", &client_options, &client, &err), 0);
	client_register(client, 0, KEY_A, PR_MEANS_GOOD);
	client_register(client, KEY_B, KEY_B, PR_MEANS_CONFLICT);
	client_register(client, KEY_A, KEY_B, PR_MEANS_GOOD);
	assert_int_equal(model.registrations[0].key, KEY_B);
	client_register(client, KEY_B, 0, PR_MEANS_GOOD);
	assert_int_equal(model.registrations_count, 0);
	pr_client_close(client);
}

/* S1: elsewhere the same sense comes for a command that was not carried out. */
static void a_failure_without_effect_is_no_success(void **)
{
	struct pr_client *client;
	struct err err;

	lio_begin(2);
	assert_int_equal(pr_client_open("/0/0", &client_options, &client, &err), 0);
	model.failures_due = 1;
	client_register(client, 0, KEY_A, PR_MEANS_FAILED);
	client_register(client, 0, KEY_A, PR_MEANS_GOOD);
	model.failures_due = 1;
	client_register(client, KEY_A, KEY_B, PR_MEANS_FAILED);
	model.failures_due = 1;
	client_register(client, KEY_A, 0, PR_MEANS_FAILED);
	model.failures_due = 3;
	client_register(client, KEY_A, KEY_B, PR_MEANS_FAILED);
	pr_client_close(client);
}

/* ---- ALUA standby ---- */

static void standby_paths_are_registered(void **)
{
	array_begin(nullptr, 4);
	paths_standby = 0b1010;
	life_run(4);
}

static void a_standby_port_without_reservations_is_left_out(void **)
{
	struct pr_client *client;
	struct err err;

	array_begin(nullptr, 2);
	paths_standby = 0b01;
	assert_int_equal(pr_client_open("/0/0", &client_options, &client, &err), 0);
	pr_client_close(client);
	standby_refuses_all = true;
	assert_int_equal(pr_client_open("/0/0", &client_options, &client, &err), RC_BUSY);
	assert_non_null(strstr(err.text, "standby"));
	node_begin(0, 1);
	take(0);
}

/* ---- many paths ---- */

static void sixteen_paths_change_hands(void **)
{
	array_begin(nullptr, 16);
	life_run(16);
}

static void all_of_32_paths_write(void **)
{
	array_begin(nullptr, 32);
	node_begin(0, 32);
	take(0);
	assert_int_equal(paths_that_write(0), 32);
}

static void a_map_with_too_many_paths_is_not_taken(void **)
{
	array_begin(nullptr, PR_PATHS_MAX + 2);
	node_begin(0, PR_PATHS_MAX);
	assert_string_equal(job(0, PR_JOB_JOIN, false), "refused");
	assert_int_equal(model.registrations_count, 0);
	assert_non_null(strstr(pr_io_facts(nodes[0])->problem.text, "has 34 paths"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_teardown(name, array_end)
		TEST(shared_registrations_are_enough),
		TEST(a_lost_shared_registration_is_found),
		TEST(leaving_removes_the_key_of_a_host_port_that_is_down),
		TEST(a_register_that_fails_is_read_back),
		TEST(own_failures_cause_no_further_asking),
		TEST(the_client_reads_back_too),
		TEST(a_failure_without_effect_is_no_success),
		TEST(standby_paths_are_registered),
		TEST(a_standby_port_without_reservations_is_left_out),
		TEST(sixteen_paths_change_hands),
		TEST(all_of_32_paths_write),
		TEST(a_map_with_too_many_paths_is_not_taken),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
