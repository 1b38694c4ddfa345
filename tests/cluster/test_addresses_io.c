/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: net host base pkg:jansson pkg:libuv cluster/addresses/addresses_io.c cluster/addresses/address_core.c
 *
 * test_addresses_io.c - which lease the floating addresses follow, and what clusterd believes the kernel has (S5).
 *
 * The part has inherited one address, which the kernel does not show. The test plays the thread.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#include "cluster/addresses/addresses.h"
#include "cluster/channels/channels.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/events/errand_io.h"
#include "host/clock.h"
#include "host/json.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

extern const struct clusterd_part addresses_part;

static char folder[] = "/tmp/holdfast-test-XXXXXX", home[64];
static struct floating address = { .interfaces[FLOATING_PRIMARY] = "lo" };
static struct memory memory;
static struct clusterd it = { .memory = &memory, .socket = home, .lease.since = 1 };
static struct errand *errand; /* NULL: no round is under way */
static mono_t round_until;
static int kernel_refuses, kernel_is_late, listing_rc, kernel_has_stray, is_listed, is_attached = 1;

/* ---- stand-ins ---- */

void round_run(struct round *round)
{
	static struct netlink_address stray = { .is_floating = 1 };

	round->addresses = &stray;
	round->subnets_count = kernel_has_stray;
	round_until = round->until;
	round->subnets_rc = listing_rc;
	round->held->core.is_doubted = kernel_refuses;
	round->held->core.was_late = kernel_is_late;
	round->held->is_dropped = round->held->must_go && !kernel_refuses;
}

int errands_begin(struct errands *errands, uv_loop_t *loop, struct err *err)
{
	return 0;
}
unsigned errands_open(const struct errands *errands)
{
	return errand != NULL;
}
void errand_add(struct errands *errands, struct errand *added)
{
	errand = added;
}
void connections_follow(const struct round *round)
{
}
enum interface_reach interface_reach(const char *name)
{
	return INTERFACE_PASSES;
}
int lease_attach(struct clusterd *daemon, const char *name, struct err *err)
{
	return 0;
}
void lease_detach(struct clusterd *daemon, const char *name)
{
}
int lease_is_attached(const struct clusterd *daemon, const char *name)
{
	return is_attached;
}
void node_has_addresses(struct clusterd *daemon, int has_addresses)
{
}
const char *clusterd_name(const struct clusterd *daemon, unsigned node)
{
	return "a";
}
void clusterd_alarm(struct clusterd *daemon, const char *what, const struct err *err)
{
}
void clusterd_call_keep(struct rpc_call **slot, struct rpc_call *call)
{
	*slot = call;
}
void rpc_call_fail(struct rpc_call *call, const struct err *err)
{
	fail();
}

void clusterd_event(struct clusterd *daemon, const char *kind, enum daemon_weight weight,
		    json_t *fields, const char *fmt, ...)
{
	json_decref(fields);
}

void clusterd_call_end(struct rpc_call **slot, json_t *fields, const struct err *err)
{
	is_listed = member_is_true(fields, "listed");
	json_decref(fields);
	*slot = NULL;
}

/* ---- tests ---- */

static void round_passes(void)
{
	struct errand *done;

	while (!errand)
		uv_run(&it.loop, UV_RUN_ONCE);
	done = errand;
	done->work(done);
	errand = NULL;
	done->done(done);
}

static void lease_comes(mono_t addresses_until, int is_refused)
{
	const struct view_action lease = { .kind = VIEW_LEASE,
					   .until.ns = memory.lease.until.ns + 1,
					   .addresses_until = addresses_until };

	if (!is_refused)
		memory.lease.until = lease.until;
	addresses_part.news(
		&it, &(struct dispatch_news){ .kind = DISPATCH_MEMBERSHIP, .membership = &lease });
	round_passes();
}

static void refused_lease_extends_no_address(void **state)
{
	const mono_t until = mono_add_ms(clock_now(), 3000);

	lease_comes(until, 0);
	lease_comes(mono_add_ms(until, 500), 1);
	assert_int_equal(round_until.ns, until.ns);
}

static void no_address_outlasts_a_lease_that_was_given_up(void **state)
{
	it.lease.since = 0;
	lease_comes(mono_add_ms(clock_now(), 3000), 0);
	it.lease.since = 1;
	assert_int_equal(round_until.ns, 0);
}

static void longer_lifetime_counts_until_the_kernel_has_taken_a_shorter(void **state)
{
	const mono_t until = mono_add_ms(clock_now(), 3000);

	kernel_refuses = 1;
	lease_comes(MONO_NEVER, 0);
	lease_comes(until, 0);
	assert_true(mono_is_never(memory.addresses_kept_until));
	kernel_refuses = 0;
	kernel_has_stray = 1;
	round_passes();
	assert_true(mono_is_never(memory.addresses_kept_until));
	kernel_has_stray = 0;
	listing_rc = -1;
	round_passes();
	assert_true(mono_is_never(memory.addresses_kept_until));
	listing_rc = 0;
	kernel_is_late = 1;
	round_passes();
	assert_true(mono_is_never(memory.addresses_kept_until));
	kernel_is_late = 0;
	round_passes();
	assert_int_equal(memory.addresses_kept_until.ns, until.ns);
}

/* The request is taken. */
static void ask(const char *name, json_t *request)
{
	struct rpc_call call = { .request = request };
	const struct clusterd_op *op = addresses_part.ops;

	while (strcmp(op->name, name) != 0)
		op++;
	op->run(&it, &call);
	round_passes();
	json_decref(request);
}

static int has_address(const char *ip)
{
	ask("has-address", json_pack("{s:s}", "ip", ip));
	return is_listed;
}

static void address_that_has_lapsed_is_still_ours(void **state)
{
	assert_true(has_address("10.0.0.5"));
	assert_false(has_address("10.0.0.6"));
}

static void new_address_needs_a_lease(void **state)
{
	struct floating other = address;
	struct err err;

	ip_read(&other.ip, "10.0.0.7");
	assert_int_equal(floating_ask(home, &other, &err), 0);
	ask("address", json_pack("{s:s, s:b}", "ip", "10.0.0.7", "asks", 1));
	assert_false(has_address("10.0.0.7"));
	floating_forget(home, &other.ip);
}

static void file_that_cannot_be_read_is_not_absent(void **state)
{
	struct rlimit before;

	getrlimit(RLIMIT_NOFILE, &before);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, before.rlim_max });
	ask("address", json_pack("{s:s}", "ip", "10.0.0.5"));
	setrlimit(RLIMIT_NOFILE, &before);
	assert_true(has_address("10.0.0.5"));
}

/* The address is gone afterwards. */
static void drop_keeps_the_file_while_the_kernel_keeps_the_address(void **state)
{
	struct floating loaded;

	kernel_refuses = 1;
	ask("address", json_pack("{s:s, s:b}", "ip", "10.0.0.5", "drops", 1));
	assert_int_equal(floating_load(home, &address.ip, &loaded), 0);
	kernel_refuses = 0;
	round_passes();
	assert_int_equal(floating_load(home, &address.ip, &loaded), RC_STATE);
}

static int begin_with_file(void)
{
	struct err err;

	return floating_ask(home, &address, &err) || floating_accept(home, &address.ip, &err) ||
	       addresses_part.begin(&it, &err);
}

static void file_from_before_a_halt_is_removed(void **state)
{
	struct floating loaded;

	is_attached = 0;
	assert_int_equal(begin_with_file(), 0);
	assert_int_equal(floating_load(home, &address.ip, &loaded), RC_STATE);
}

static int setup(void **state)
{
	snprintf(home, sizeof home, "%s/socket", mkdtemp(folder));
	ip_read(&address.ip, "10.0.0.5");
	return uv_loop_init(&it.loop) || begin_with_file();
}

static int teardown(void **state)
{
	char path[96];

	floating_forget(home, &address.ip);
	snprintf(path, sizeof path, "%s.addresses", home);
	rmdir(path);
	return rmdir(folder);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(refused_lease_extends_no_address),
		cmocka_unit_test(no_address_outlasts_a_lease_that_was_given_up),
		cmocka_unit_test(longer_lifetime_counts_until_the_kernel_has_taken_a_shorter),
		cmocka_unit_test(address_that_has_lapsed_is_still_ours),
		cmocka_unit_test(new_address_needs_a_lease),
		cmocka_unit_test(file_that_cannot_be_read_is_not_absent),
		cmocka_unit_test(drop_keeps_the_file_while_the_kernel_keeps_the_address),
		cmocka_unit_test(file_from_before_a_halt_is_removed),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
