/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim disk host base
 *
 * test_iscsi_process.c - the process of an iSCSI session: what it may do, and what is known of the disk when it
 * dies or stands still.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/clock.h"
#include "tests/sim/disk_world.h"
#include "tests/sim/tgt_world.h"

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define IS_SANITIZED 1
#endif
#elif defined(__SANITIZE_ADDRESS__)
#define IS_SANITIZED 1
#endif
#ifndef IS_SANITIZED
#define IS_SANITIZED 0
#endif

static struct tgt_world tgt;

#define NEED_TGT()                                                                                 \
	do {                                                                                       \
		if (!tgt.pid)                                                                      \
			skip();                                                                    \
	} while (0)

static void open_lun(struct disk_world *world)
{
	struct err err = { 0 };

	world_init(world);
	if (world_open(world, tgt_url(&tgt, 1), NULL, &err) != 0)
		fail_msg("not open: %s", err.text);
}

/* A file of /proc/PID; zeroes become line ends. Returns its length. */
static size_t proc_read(pid_t pid, const char *what, char *text, size_t size)
{
	char path[64];
	size_t bytes;
	FILE *file;

	snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, what);
	file = fopen(path, "re");
	bytes = file ? fread(text, 1, size - 1, file) : 0;
	if (file)
		fclose(file);
	for (size_t i = 0; i < bytes; i++)
		if (text[i] == '\0')
			text[i] = '\n';
	text[bytes] = '\0';
	return bytes;
}

static int is_session(pid_t pid)
{
	char status[4096], parent[32];

	snprintf(parent, sizeof parent, "\nPPid:\t%d\n", (int)getpid());
	proc_read(pid, "status", status, sizeof status);
	return strstr(status, parent) && strncmp(status, "Name:\tholdfast-iscsi\n", 21) == 0;
}

/* The one child that is a session; 0: there is none. */
static pid_t session_pid(void)
{
	DIR *folder = opendir("/proc");
	struct dirent *entry;
	pid_t found = 0;

	assert_non_null(folder);
	while ((entry = readdir(folder))) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid > 0 && is_session(pid)) {
			assert_int_equal(found, 0);
			found = pid;
		}
	}
	closedir(folder);
	return found;
}

static void reinstate(struct disk_world *world)
{
	struct err err = { 0 };

	if (disk_reinstate(world->disk, &err) != 0)
		fail_msg("%s", err.text);
}

static void submit_write(struct disk_world *world, uint64_t token, uint8_t fill_by, mono_t deadline)
{
	uint8_t data[512];
	const struct disk_request request = { .token = token,
					      .op = DISK_WRITE,
					      .deadline = deadline,
					      .sector = 8,
					      .bytes = sizeof data,
					      .data = data };
	struct err err = { 0 };

	memset(data, fill_by, sizeof data);
	assert_int_equal(disk_submit(world->disk, &request, &err), 0);
}

/* A write that is under way when its deadline passes, on however slow a machine; that is answer 0. */
static void write_stuck(struct disk_world *world, uint8_t fill_by)
{
	for (int64_t ms = 100; ms < WAIT_MS; ms *= 2) {
		world->count = 0;
		submit_write(world, 1, fill_by, in_ms(ms));
		world_await(world, 1);
		assert_int_equal(world_told(world, 0)->answer.rc, RC_TIMEOUT);
		if (world_told(world, 0)->answer.is_outstanding)
			return;
	}
	fail_msg("the worker never runs");
}

/* A new session has something to say about itself first. */
static void attention_take(struct disk_world *world)
{
	static const uint8_t test_unit_ready[6];
	const struct told *told = world_scsi(world, test_unit_ready, 6, DISK_NO_DATA, NULL, 0);

	assert_int_equal(told->answer.rc, 0);
	assert_int_equal(told->answer.status, 0x02);
}

/* ---- what it may ---- */

static void test_has_no_rights(void **)
{
	static const char *const lines[] = { "\nUid:\t65533\t65533\t65533\t65533\n",
					     "\nGid:\t65533\t65533\t65533\t65533\n",
					     "\nGroups:\t \n",
					     "\nCapInh:\t0000000000000000\n",
					     "\nCapPrm:\t0000000000000000\n",
					     "\nCapEff:\t0000000000000000\n",
					     "\nCapAmb:\t0000000000000000\n",
					     "\nNoNewPrivs:\t1\n",
					     "\nSeccomp:\t2\n" };
	const struct sched_param urgent = { .sched_priority = 1 }, plain = { 0 };
	struct disk_world world;
	char text[4096];
	pid_t pid;

	NEED_TGT();
	if (IS_SANITIZED)
		skip();
	/* As lockd has it, where that is allowed. */
	sched_setscheduler(0, SCHED_RR, &urgent);
	open_lun(&world);
	sched_setscheduler(0, SCHED_OTHER, &plain);
	pid = session_pid();
	assert_int_not_equal(pid, 0);
	proc_read(pid, "status", text, sizeof text);
	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++)
		if (!strstr(text, lines[i]))
			fail_msg("not \"%s\" in %s", lines[i], text);
	assert_int_equal(sched_getscheduler(pid), SCHED_OTHER);
	/* Nothing to be read by others, and nothing of ours. */
	proc_read(pid, "cmdline", text, sizeof text);
	assert_string_equal(text, "holdfast-iscsi\n");
	assert_int_equal(proc_read(pid, "environ", text, sizeof text), 0);
	proc_read(pid, "limits", text, sizeof text);
	assert_non_null(strstr(text, "Max address space         134217728 "));
	world_end(&world);
	assert_int_equal(session_pid(), 0);
}

/* Does any memory that the process can write hold this text? */
static int memory_has(pid_t pid, const char *text)
{
	static char maps[65536];
	char path[64], *rest = maps;
	int fd, found = 0;

	proc_read(pid, "maps", maps, sizeof maps);
	snprintf(path, sizeof path, "/proc/%d/mem", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	assert_true(fd >= 0);
	for (char *line; (line = strsep(&rest, "\n")) && *line;) {
		size_t from = strtoul(line, &line, 16), bytes = strtoul(line + 1, &line, 16) - from;
		char *memory;

		if (strncmp(line, " rw", 3) != 0)
			continue;
		memory = malloc(bytes);
		assert_int_equal(pread(fd, memory, bytes, (off_t)from), bytes);
		found |= memmem(memory, bytes, text, strlen(text)) != NULL;
		free(memory);
	}
	close(fd);
	return found;
}

static void test_forgets_passwords(void **)
{
	struct disk_world world;
	struct err err = { 0 };
	char path[128], url[200];
	int fd;

	NEED_TGT();
	if (IS_SANITIZED)
		skip();
	tgt_admin(&tgt, "--op new --mode target --tid 2 -T " TGT_TARGET ":chap");
	tgt_admin(&tgt, "--op new --mode logicalunit --tid 2 --lun 1 -b %s/lun1", tgt.folder);
	tgt_admin(&tgt, "--op bind --mode target --tid 2 -I ALL");
	tgt_admin(&tgt, "--op new --mode account --user hannah --password our-swordfish");
	tgt_admin(&tgt, "--op bind --mode account --tid 2 --user hannah");
	tgt_admin(&tgt, "--op new --mode account --user box --password its-swordfish");
	tgt_admin(&tgt, "--op bind --mode account --tid 2 --user box --outgoing");
	snprintf(path, sizeof path, "%s/chap", tgt.folder);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	assert_true(dprintf(fd, "CHAP * hannah our-swordfish box its-swordfish\n") > 0);
	close(fd);
	setenv("HOLDFAST_CHAP_FILE", path, 1);
	snprintf(url, sizeof url, "iscsi://hannah@127.0.0.1:%d/" TGT_TARGET ":chap/1", tgt.port);
	world_init(&world);
	if (world_open(&world, url, NULL, &err) != 0)
		fail_msg("not open: %s", err.text);
	assert_int_equal(world_read(&world, 0, 512)->answer.rc, 0);
	assert_true(memory_has(session_pid(), TGT_TARGET));
	assert_false(memory_has(session_pid(), "swordfish"));
	world_end(&world);
}

/* ---- when it fails ---- */

/* How many sockets of this kernel lead to the target, and could still send? */
static unsigned connections_count(void)
{
	FILE *file = fopen("/proc/net/tcp", "re");
	char line[256], remote[32], phase[8], target[32];
	unsigned count = 0;

	assert_non_null(file);
	snprintf(target, sizeof target, "0100007F:%04X", (unsigned)tgt.port);
	while (fgets(line, sizeof line, file))
		count += sscanf(line, "%*s %*s %31s %7s", remote, phase) == 2 &&
			 strcmp(remote, target) == 0 && strcmp(phase, "06") != 0; /* TIME_WAIT */
	fclose(file);
	return count;
}

/* A connection that outlives its process would deliver a write when the network is back, at any later time. */
static void test_connection_ends_with_it(void **)
{
	mono_t give_up = in_ms(WAIT_MS);
	struct disk_world world;
	unsigned left;

	NEED_TGT();
	open_lun(&world);
	assert_true(connections_count() > 0);
	kill(tgt.pid, SIGSTOP);
	write_stuck(&world, 0x55);
	kill(session_pid(), SIGKILL);
	while (session_pid() != 0)
		assert_true(mono_before(clock_now(), give_up));
	left = connections_count();
	kill(tgt.pid, SIGCONT);
	world_end(&world);
	assert_int_equal(left, 0);
}

static void test_killed_while_idle(void **)
{
	mono_t give_up = in_ms(WAIT_MS);
	struct disk_world world;
	const struct told *told;

	NEED_TGT();
	open_lun(&world);
	kill(session_pid(), SIGKILL);
	while (session_pid() != 0)
		assert_true(mono_before(clock_now(), give_up));
	told = world_read(&world, 0, 512);
	assert_int_equal(told->answer.rc, RC_UNREACHABLE);
	assert_false(told->answer.is_outstanding);
	assert_true(mono_is_never(told->answer.submitted_at));
	assert_non_null(strstr(told->err.text, "the process of the session ended"));
	reinstate(&world);
	attention_take(&world);
	assert_int_equal(world_read(&world, 0, 512)->answer.rc, 0);
	world_end(&world);
}

/* What it had sent may still be done, until the next login. */
static void test_killed_under_a_write(void **)
{
	struct disk_world world;
	const struct told *told;

	NEED_TGT();
	open_lun(&world);
	kill(tgt.pid, SIGSTOP);
	write_stuck(&world, 0x11);
	kill(session_pid(), SIGKILL);
	submit_write(&world, 2, 0x22, MONO_NEVER);
	world_await(&world, 2);
	told = world_told(&world, 1);
	assert_int_equal(told->answer.token, 2);
	assert_int_equal(told->answer.rc, RC_UNREACHABLE);
	assert_false(told->answer.is_outstanding);
	kill(tgt.pid, SIGCONT);
	reinstate(&world);
	world_await(&world, 3);
	told = world_told(&world, 2);
	assert_int_equal(told->answer.kind, DISK_LATE);
	assert_int_equal(told->answer.token, 1);
	assert_int_equal(told->answer.rc, RC_UNREACHABLE);
	attention_take(&world);
	assert_int_not_equal(world_read(&world, 8, 512)->data[0], 0x22);
	world_end(&world);
}

/* Deadlines hold, and the late answer is the true one. */
static void test_stopped(void **)
{
	struct disk_world world;
	const struct told *told;
	pid_t pid;

	NEED_TGT();
	open_lun(&world);
	pid = session_pid();
	kill(pid, SIGSTOP);
	write_stuck(&world, 0x33);
	kill(pid, SIGCONT);
	world_await(&world, 2);
	told = world_told(&world, 1);
	assert_int_equal(told->answer.kind, DISK_LATE);
	assert_int_equal(told->answer.rc, 0);
	assert_int_equal(world_read(&world, 8, 512)->data[0], 0x33);
	world_end(&world);
}

/* It stands still for good: a new session takes another, and so does the end. */
static void test_stopped_for_good(void **)
{
	struct disk_world world;
	const struct told *told;
	pid_t pid;

	NEED_TGT();
	open_lun(&world);
	pid = session_pid();
	kill(pid, SIGSTOP);
	write_stuck(&world, 0x44);
	reinstate(&world);
	world_await(&world, 2);
	told = world_told(&world, 1);
	assert_int_equal(told->answer.kind, DISK_LATE);
	assert_int_equal(told->answer.rc, RC_UNREACHABLE);
	assert_int_not_equal(session_pid(), pid);
	attention_take(&world);
	assert_int_not_equal(world_read(&world, 8, 512)->data[0], 0x44);
	kill(session_pid(), SIGSTOP);
	world_end(&world);
	assert_int_equal(session_pid(), 0);
}

/* A login that was not answered in time is a lost session, and no late command: another login helps. */
static void test_login_too_late(void **)
{
	const struct disk_options options = { .open_timeout_ms = 1000 };
	struct disk_world world;
	struct err err = { 0 };

	NEED_TGT();
	world_init(&world);
	assert_int_equal(world_open(&world, tgt_url(&tgt, 1), &options, &err), 0);
	kill(tgt.pid, SIGSTOP);
	reinstate(&world);
	assert_int_equal(world_read(&world, 0, 512)->answer.rc, RC_UNREACHABLE);
	kill(tgt.pid, SIGCONT);
	reinstate(&world);
	attention_take(&world);
	assert_int_equal(world_read(&world, 0, 512)->answer.rc, 0);
	world_end(&world);
}

static int start(void **)
{
	if (tgt_is_possible()) {
		tgt_init(&tgt);
		tgt_export(&tgt, 1);
	}
	return 0;
}

static int stop(void **)
{
	if (tgt.pid)
		tgt_end(&tgt);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_has_no_rights),
		cmocka_unit_test(test_connection_ends_with_it),
		cmocka_unit_test(test_forgets_passwords),
		cmocka_unit_test(test_killed_while_idle),
		cmocka_unit_test(test_killed_under_a_write),
		cmocka_unit_test(test_stopped),
		cmocka_unit_test(test_stopped_for_good),
		cmocka_unit_test(test_login_too_late),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
