/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim disk host base
 *
 * test_iscsi_answers.c - the process of an iSCSI session says what it wants: no length and no word of it is
 * believed. Its place is taken by a thread of the test.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "host/disk/iscsi_process.h"
#include "host/disk/iscsi_talk.h"
#include "tests/sim/disk_world.h"

#define URL "iscsi://192.0.2.1/iqn.2026-11.test:none/1"

/* What the process answers to the login, and then to the first command, an INQUIRY. */
struct script {
	struct iscsi_answer login, inquiry;
	size_t inquiry_bytes; /* of its answer; the rest never comes */
	size_t data_bytes;    /* sent behind it */
	int plays_tgtd;	      /* instead it is a disk of tgtd, and answers `reset` */
	struct iscsi_answer reset;
};

static struct script script;
static pthread_t thread;
static int process_end;

static void tgtd_answer(const struct iscsi_command *command)
{
	static const uint8_t standard[36] = "\0\0\0\0\37\0\0\0IET     ";
	static const uint8_t identity[36] = {
		0, 0x83, 0, 12, 1, 3, 0, 8, 0x50, 1, 2, 3, 4, 5, 6, 7
	};
	static const uint8_t capacity[36] = { [7] = 99, [10] = 2 }, modes[36] = { 3 };
	const uint8_t *data = command->cdb[0] == 0x9e	? capacity
			      : command->cdb[0] != 0x12 ? modes
			      : command->cdb[1]		? identity
							: standard;
	struct iscsi_answer answer = { .bytes = command->bytes < 36 ? command->bytes : 36 };

	if (command->is_reset)
		answer = script.reset;
	send(process_end, &answer, sizeof answer, MSG_NOSIGNAL);
	send(process_end, data, answer.bytes, MSG_NOSIGNAL);
}

static void *process_main(void *)
{
	static uint8_t data[DISK_BYTES_MAX];
	struct iscsi_start start;
	struct iscsi_command command;
	char byte;

	if (recv(process_end, &start, sizeof start, MSG_WAITALL) == sizeof start &&
	    send(process_end, &script.login, sizeof script.login, MSG_NOSIGNAL) > 0 &&
	    recv(process_end, &command, sizeof command, MSG_WAITALL) == sizeof command) {
		while (script.plays_tgtd) {
			tgtd_answer(&command);
			if (recv(process_end, &command, sizeof command, MSG_WAITALL) !=
			    sizeof command)
				break;
		}
		send(process_end, &script.inquiry, script.inquiry_bytes, MSG_NOSIGNAL);
		send(process_end, data, script.data_bytes, MSG_NOSIGNAL);
	}
	while (recv(process_end, &byte, 1, 0) > 0)
		;
	close(process_end);
	return NULL;
}

int iscsi_process_start(struct iscsi_process *process, const char *, struct err *)
{
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	process->fd = ends[0];
	process_end = ends[1];
	assert_int_equal(pthread_create(&thread, NULL, process_main, NULL), 0);
	return 0;
}

void iscsi_process_kill(struct iscsi_process *process)
{
	if (process->fd < 0)
		return;
	close(process->fd);
	process->fd = -1;
	pthread_join(thread, NULL);
}

void iscsi_process_end(struct iscsi_process *process)
{
	iscsi_process_kill(process);
}

/* Open the disk, which must fail. */
static struct err refused(void)
{
	const struct disk_options options = { .initiator = "iqn.2026-11.test:us",
					      .open_timeout_ms = 500 };
	struct disk_world world;
	struct err err = { 0 };

	world_init(&world);
	assert_int_not_equal(world_open(&world, URL, &options, &err), 0);
	world_end(&world);
	return err;
}

static void script_begin(void)
{
	memset(&script, 0, sizeof script);
	script.inquiry_bytes = sizeof script.inquiry;
}

static void test_words(void **)
{
	struct err err;

	script_begin();
	memset(&script.login.lost, 'x', sizeof script.login.lost);
	memcpy(script.login.lost.text, "\033[2Jred", 7);
	script.login.lost.rc = 7;
	err = refused();
	assert_int_equal(err.rc, RC_PROTOCOL);
	assert_non_null(strstr(err.text, URL ": [2Jredxxx"));
	assert_non_null(memchr(err.text, '\0', sizeof err.text));
	assert_non_null(memchr(err.next, '\0', sizeof err.next));
	script.login.lost.rc = INT32_MIN;
	assert_int_equal(refused().rc, RC_PROTOCOL);
	script.login.lost.rc = RC_AUTH;
	assert_int_equal(refused().rc, RC_AUTH);
}

static void test_lengths(void **)
{
	script_begin();
	script.inquiry.bytes = UINT32_MAX;
	script.data_bytes = DISK_BYTES_MAX;
	assert_int_equal(refused().rc, RC_PROTOCOL);
	script.inquiry.bytes = 0;
	script.data_bytes = 0;
	script.inquiry.status = 0x02;
	script.inquiry.sense_bytes = UINT8_MAX;
	assert_int_equal(refused().rc, RC_PROTOCOL);
}

/* It says half of it and no more: the deadline holds. */
static void test_half_an_answer(void **)
{
	script_begin();
	script.inquiry_bytes = 5;
	assert_int_equal(refused().rc, RC_TIMEOUT);
	script_begin();
	script.inquiry.bytes = 36;
	script.data_bytes = 35;
	assert_int_equal(refused().rc, RC_TIMEOUT);
}

/* S7: only "function complete" shows that the former writes have ended. */
static void test_reset_fails(void **)
{
	static const struct iscsi_answer resets[] = { { .status = 0 },
						      { .status = 5 },
						      { .lost.rc = RC_UNREACHABLE } };
	const struct disk_options options = { .initiator = "iqn.2026-11.test:us",
					      .follows_former = 1,
					      .open_timeout_ms = 60000 };

	for (size_t i = 0; i < sizeof resets / sizeof *resets; i++) {
		struct disk_world world;
		struct err err = { 0 };

		script = (struct script){ .plays_tgtd = 1, .reset = resets[i] };
		world_init(&world);
		assert_int_equal(world_open(&world, URL, &options, &err), i ? RC_UNREACHABLE : 0);
		world_end(&world);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_words),
		cmocka_unit_test(test_lengths),
		cmocka_unit_test(test_half_an_answer),
		cmocka_unit_test(test_reset_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
