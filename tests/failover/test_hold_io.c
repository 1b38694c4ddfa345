/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_hold_io.c - what a keeper does about its lock, without a real lockd. It has one guarded disk.
 *
 * LINK: keeperclient lockdclient failover/keeper/hold_io.c failover/keeper/hold_tool_io.c
 */
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/keeper/storage.h"
#include "host/device.h"
#include "host/loop_device.h"
#include "host/program.h"

enum { PATIENCE_MS = 60000 };

static char mark[32] = "held", packages[] = "/tmp/hold.XXXXXX", own[64];
static int is_mounted = 1, is_full, has_loop, frees, refusals, hangs;

/* The tool fails once, and then prints "done", unless there are `refusals` left. */
int program_find(const char *, char path[PATH_MAX], struct err *)
{
	const char *script = hangs	      ? "#!/bin/sh\nexec sleep 100\n"
			     : refusals-- > 0 ? "#!/bin/sh\necho no\n"
					      : "#!/bin/sh\necho done\n";
	const int fd = memfd_create("lockd", 0);

	assert_true(write(fd, script, strlen(script)) > 0);
	snprintf(path, PATH_MAX, frees++ ? "/proc/self/fd/%d" : "/bin/false", fd);
	return 0;
}

int device_may_be_used(const char *path, struct err *err)
{
	return is_mounted ? err_set(err, RC_BUSY, NULL, "%s: is in use", path) : 0;
}

int device_loop_check(const char *path, enum loops which, struct err *err)
{
	return has_loop && which == LOOPS_ALL
		       ? err_set(err, RC_BUSY, NULL, "%s: has a loop device", path)
		       : 0;
}

void keeper_say(const char *, ...)
{
}

unsigned storage_guards(const struct keeper *)
{
	return 1;
}

int storage_evict(const struct keeper *, struct err *)
{
	return 0;
}

unsigned storage_devices(const struct keeper *, const char *paths[CLUSTER_GUARDS_MAX])
{
	paths[0] = "/dev/null";
	return 1;
}

int storage_mark(const struct keeper *, const struct resource *, const char *text, struct err *err)
{
	if (is_full)
		return err_set(err, RC_INTERNAL, NULL, "no room");
	snprintf(mark, sizeof mark, "%s", text);
	return 0;
}

int storage_marked(const struct keeper *, const struct resource *, char *text, size_t size)
{
	return snprintf(text, size, "%s", mark) > 0;
}

void storage_unmark(const struct keeper *, const struct resource *)
{
	mark[0] = '\0';
}

static enum hold_state news_await(void)
{
	struct pollfd news = { .fd = hold_descriptor(), .events = POLLIN };
	struct err why;

	assert_int_equal(poll(&news, 1, PATIENCE_MS), 1);
	return hold_look(&why);
}

static void the_lock_stays_while_its_disk_is_in_use(void **)
{
	static const struct package package = { .name = "db" };
	static const struct keeper keeper = { .package = &package, .group = "group" };
	struct err why;

	setenv("HOLDFAST_LOCKD_SOCKET", "/nonexistent/lockd.sock", 1);
	hold_release(&keeper);
	assert_int_equal(news_await(), HOLD_RELEASING);
	is_mounted = 0;
	while (news_await() == HOLD_RELEASING)
		;
	assert_int_equal(hold_look(&why), HOLD_NONE);
	assert_int_equal(frees, 2);
	assert_string_equal(mark, "");
}

static void a_release_without_lockd_waits_for_the_disk_too(void **)
{
	static const struct package package = { .name = "db" };
	static const struct cluster_conf conf;
	static const struct keeper keeper = { .package = &package,
					      .conf = &conf,
					      .group = "group" };
	static const char *const marks[] = { "detached", "by hand" };
	struct err why;

	for (size_t i = 0; i < 2; i++) {
		snprintf(mark, sizeof mark, "%s", marks[i]);
		is_mounted = 1;
		hold_release(&keeper);
		assert_int_equal(news_await(), HOLD_RELEASING);
		/* Neither a tool that fails nor one that says "done" ends that. */
		for (frees = 0; frees < 4;)
			assert_int_equal(news_await(), HOLD_RELEASING);
		assert_string_equal(mark, marks[i]);
		is_mounted = 0;
		while (news_await() == HOLD_RELEASING)
			;
		assert_int_equal(hold_look(&why), HOLD_NONE);
	}
}

static void a_free_that_fails_ends_no_release(void **)
{
	static const struct package package = { .name = "db" };
	static const struct cluster_conf conf;
	static const struct keeper keeper = { .package = &package,
					      .conf = &conf,
					      .group = "group" };

	snprintf(mark, sizeof mark, "detached");
	is_mounted = 0;
	refusals = 3;
	hold_release(&keeper);
	while (news_await() == HOLD_RELEASING)
		;
	assert_true(refusals < 0);
	assert_string_equal(mark, "");
}

static void the_tool_of_a_former_keeper_ends_before_the_next_begins(void **)
{
	static const struct package package = { .name = "db" };
	static const struct cluster_conf conf;
	static const struct keeper keeper = { .package = &package,
					      .conf = &conf,
					      .group = "group" };
	const int former = open(own, O_RDONLY | O_CLOEXEC), before = frees;

	assert_int_equal(flock(former, LOCK_SH), 0);
	snprintf(mark, sizeof mark, "taking");
	is_mounted = 0;
	hold_release(&keeper);
	for (int i = 0; i < 3; i++)
		assert_int_equal(news_await(), HOLD_RELEASING);
	assert_int_equal(frees, before);
	close(former);
	while (news_await() == HOLD_RELEASING)
		;
	assert_string_equal(mark, "");
}

static void only_the_first_keeper_takes_disks_by_hand(void **)
{
	static const struct package package = { .name = "db" };
	static const struct keeper keepers[] = {
		{ .package = &package,
		  .group = "group",
		  .is_successor = 1,
		  .order = { .is_by_hand = 1, .wanted = COPY_RUNNING } },
		{ .package = &package,
		  .group = "group",
		  .order = { .is_by_hand = 1, .wanted = COPY_HALTED } },
	};
	const int before = frees;
	struct err why;

	for (size_t i = 0; i < 2; i++) {
		snprintf(mark, sizeof mark, "taking");
		assert_int_equal(hold_begin(&keepers[i], &why), 0);
		assert_int_equal(news_await(), HOLD_LOST);
	}
	assert_int_equal(frees, before);
}

/* Play lockd for the request that is due. Returns the connection. */
static int request_await(enum hold_state state, const char *word)
{
	const int server = socket(AF_UNIX, SOCK_STREAM, 0);
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	char folder[] = "/tmp/hold.XXXXXX", request[1024] = "";
	int client;

	assert_non_null(mkdtemp(folder));
	snprintf(address.sun_path, sizeof address.sun_path, "%s/lockd.sock", folder);
	assert_int_equal(bind(server, (struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(listen(server, 1), 0);
	setenv("HOLDFAST_LOCKD_SOCKET", address.sun_path, 1);
	do
		assert_int_equal(news_await(), state);
	while (poll(&(struct pollfd){ server, POLLIN, 0 }, 1, 0) == 0);
	unlink(address.sun_path);
	rmdir(folder);
	client = accept(server, NULL, NULL);
	close(server);
	assert_true(read(client, request, sizeof request - 1) > 0);
	assert_non_null(strstr(request, word));
	return client;
}

/* S5: lockd frees no device of a package. So it hears of a release only after the tool has succeeded. */
static void the_keeper_flushes_before_it_asks_for_the_release(void **)
{
	static const struct package package = { .name = "db" };
	static const struct keeper keeper = { .package = &package, .group = "group" };
	int client;

	snprintf(mark, sizeof mark, "held");
	is_mounted = 0;
	refusals = 1;
	hold_release(&keeper);
	client = request_await(HOLD_RELEASING, "\"release\"");
	assert_true(refusals < 0);
	dprintf(client, "{\"v\":1,\"id\":1,\"ok\":true}\n");
	assert_int_equal(news_await(), HOLD_NONE);
	close(client);
}

/* S10: "hold" would win a lock that was lost meanwhile, under a mount that is stale by then. */
static void the_next_keeper_only_resumes(void **)
{
	static const struct package package = { .name = "db" };
	static const struct keeper keeper = { .package = &package, .group = "group" };
	struct err why;
	int client;

	snprintf(mark, sizeof mark, "held");
	assert_int_equal(hold_begin(&keeper, &why), 0);
	client = request_await(HOLD_WAITING, "\"resume\"");
	dprintf(client, "{\"v\":1,\"progress\":\"end\",\"why\":\"lost\"}\n");
	assert_int_equal(news_await(), HOLD_LOST);
	close(client);
}

static void no_disk_leaves_the_care_of_lockd_without_a_mark(void **)
{
	static const struct package package = { .name = "db" };
	static struct keeper keeper = { .package = &package, .group = "group" };
	struct err why;
	int client;

	is_full = 1;
	snprintf(mark, sizeof mark, "held");
	assert_int_equal(hold_detach(&keeper, &why), 0);
	client = request_await(HOLD_RELEASING, "\"resume\"");
	dprintf(client, "{\"v\":1,\"progress\":\"granted\"}\n");
	assert_int_equal(news_await(), HOLD_RELEASING);
	hold_look(&why);
	assert_string_equal(why.text, "no room");
	close(client);
	close(request_await(HOLD_RELEASING, "\"resume\""));

	snprintf(mark, sizeof mark, "taking");
	keeper.order = (struct keeper_order){ .is_by_hand = 1, .wanted = COPY_RUNNING };
	assert_int_equal(hold_begin(&keeper, &why), 0);
	assert_int_equal(news_await(), HOLD_LOST);
	is_full = 0;
}

static void the_mark_tells_the_next_keeper_of_a_disk_that_cannot_reserve(void **)
{
	static const struct package package = { .name = "db" };
	static struct cluster_conf conf = { .guards_count = 1, .guards[0].lock = "db" };
	static const struct keeper keeper = { .package = &package,
					      .conf = &conf,
					      .group = "group" };
	struct err why;

	is_mounted = 0;
	mark[0] = '\0';
	for (int is_next = 0; is_next < 2; is_next++) {
		int client;

		assert_int_equal(hold_begin(&keeper, &why), 0);
		client = request_await(HOLD_WAITING, is_next ? "\"resume\"" : "\"hold\"");
		dprintf(client, "{\"v\":1,\"progress\":\"granted\",\"unreserved\":%s}\n",
			is_next ? "false" : "true");
		assert_int_equal(news_await(), HOLD_HELD);
		assert_true(hold_is_unreserved());
		close(client);
	}
}

/* S5: a release without the mark would leave dirty pages unwritten, if lockd is away. */
static void no_lock_is_held_without_its_mark(void **state)
{
	static const struct package package = { .name = "db" };
	static struct cluster_conf conf = { .guards_count = 1, .guards[0].lock = "db" };
	static const struct keeper keeper = { .package = &package,
					      .conf = &conf,
					      .group = "group" };
	static const struct {
		const char *mark, *wish;
		enum hold_state state;
		const char *proof;
	} cases[] = { { "", "\"hold\"", HOLD_LOST, ",\"proof\":\"power\"" },
		      { "detached", "\"hold\"", HOLD_WAITING, "" },
		      { "held", "\"resume\"", HOLD_HELD, ",\"proof\":\"view\"" } };
	struct err why;

	(void)state;
	is_full = 1;
	is_mounted = 0;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		int client;

		snprintf(mark, sizeof mark, "%s", cases[i].mark);
		assert_int_equal(hold_begin(&keeper, &why), 0);
		client = request_await(HOLD_WAITING, cases[i].wish);
		dprintf(client, "{\"v\":1,\"progress\":\"granted\"%s}\n", cases[i].proof);
		assert_int_equal(news_await(), cases[i].state);
		assert_int_equal(hold_is_undrained(), i != 0);
		close(client);
	}
	is_full = 0;
}

/* S11: this keeper may be killed before it has written down that something is left. */
static void the_mark_outlasts_a_revocation(void **)
{
	static const struct package package = { .name = "db" };
	static const struct keeper keeper = { .package = &package, .group = "group" };
	struct err why;
	int client;

	snprintf(mark, sizeof mark, "held");
	assert_int_equal(hold_revoke(&keeper, &why), 0);
	client = request_await(HOLD_RELEASING, "\"revoke\"");
	dprintf(client, "{\"v\":1,\"id\":1,\"ok\":true,\"state\":\"revoked\"}\n");
	assert_int_equal(news_await(), HOLD_NONE);
	assert_true(hold_is_ejected());
	assert_string_equal(mark, "held");
	close(client);
}

/* S5: no cluster ejects its key. */
static void a_copy_by_hand_is_not_revoked(void **)
{
	static const struct package package = { .name = "db" };
	static const struct keeper keeper = { .package = &package,
					      .group = "group",
					      .order.is_by_hand = 1 };
	struct err why;

	assert_int_equal(hold_revoke(&keeper, &why), RC_UNSUPPORTED);
}

/* Its disk may hang, and then the revocation is all that can spare the node. */
static void a_free_that_hangs_holds_up_no_revocation(void **)
{
	static const struct package package = { .name = "db" };
	static const struct keeper keeper = { .package = &package, .group = "group" };
	const int before = frees;
	struct err why;
	int folder;

	setenv("HOLDFAST_LOCKD_SOCKET", "/nonexistent/lockd.sock", 1);
	snprintf(mark, sizeof mark, "held");
	hangs = 1;
	hold_release(&keeper);
	while (frees == before)
		assert_int_equal(news_await(), HOLD_RELEASING);
	hangs = 0;
	assert_int_equal(hold_revoke(&keeper, &why), 0);
	close(request_await(HOLD_RELEASING, "\"revoke\""));
	/* S11: the tool has had the lock of the folder, and has ended. */
	folder = open(own, O_RDONLY | O_CLOEXEC);
	alarm(PATIENCE_MS / 1000);
	assert_int_equal(flock(folder, LOCK_EX), 0);
	alarm(0);
	close(folder);
}

static void a_loop_device_bars_the_lock(void **)
{
	static const struct package package = { .name = "db" };
	static struct cluster_conf conf = { .guards_count = 1, .guards[0].lock = "db" };
	static const struct keeper keeper = { .package = &package,
					      .conf = &conf,
					      .group = "group" };
	struct err why;

	mark[0] = '\0';
	is_mounted = 0;
	has_loop = 1;
	assert_int_equal(hold_begin(&keeper, &why), RC_BUSY);
	has_loop = 0;
}

/* S12. This state lasts, so the test comes last. */
static void stale_caches_are_not_flushed(void **)
{
	static const struct package package = { .name = "db" };
	static const struct keeper keeper = { .package = &package, .group = "group" };
	const int before = frees;
	struct err why;
	int client;

	snprintf(mark, sizeof mark, "held");
	assert_int_equal(hold_begin(&keeper, &why), 0);
	client = request_await(HOLD_WAITING, "\"resume\"");
	dprintf(client, "{\"v\":1,\"progress\":\"end\",\"why\":\"taken\",\"stale\":true}\n");
	assert_int_equal(news_await(), HOLD_LOST);
	close(client);
	hold_release(&keeper);
	assert_int_equal(news_await(), HOLD_RELEASING);
	assert_int_equal(frees, before);
}

static int folders_make(void **)
{
	if (!mkdtemp(packages))
		return -1;
	snprintf(own, sizeof own, "%s/db", packages);
	return setenv("HOLDFAST_PACKAGES_DIR", packages, 1) || mkdir(own, 0700);
}

static int folders_remove(void **)
{
	return rmdir(own) || rmdir(packages);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_lock_stays_while_its_disk_is_in_use),
		cmocka_unit_test(a_release_without_lockd_waits_for_the_disk_too),
		cmocka_unit_test(the_keeper_flushes_before_it_asks_for_the_release),
		cmocka_unit_test(a_free_that_fails_ends_no_release),
		cmocka_unit_test(the_tool_of_a_former_keeper_ends_before_the_next_begins),
		cmocka_unit_test(only_the_first_keeper_takes_disks_by_hand),
		cmocka_unit_test(the_next_keeper_only_resumes),
		cmocka_unit_test(no_disk_leaves_the_care_of_lockd_without_a_mark),
		cmocka_unit_test(the_mark_tells_the_next_keeper_of_a_disk_that_cannot_reserve),
		cmocka_unit_test(no_lock_is_held_without_its_mark),
		cmocka_unit_test(the_mark_outlasts_a_revocation),
		cmocka_unit_test(a_copy_by_hand_is_not_revoked),
		cmocka_unit_test(a_free_that_hangs_holds_up_no_revocation),
		cmocka_unit_test(a_loop_device_bars_the_lock),
		cmocka_unit_test(stale_caches_are_not_flushed),
	};

	return cmocka_run_group_tests(tests, folders_make, folders_remove);
}
