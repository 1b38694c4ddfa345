/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * world.c - a machine and the rest of clusterd, made up; see world.h.
 */
#include "tests/cluster/parts/world.h"

#include "cluster/remote/remote.h"

struct clusterd it;
struct cluster_conf conf;
struct memory memory;
mono_t now;
struct parts_world world;

/* ---- the machine ---- */

mono_t clock_now(void)
{
	return now;
}

void clock_sleep_until(mono_t)
{
	fail();
}

int boot_timer_init(struct boot_timer *timer, uv_loop_t *, void (*)(struct boot_timer *timer),
		    void *)
{
	(void)timer;
	return 0;
}

void boot_timer_set(struct boot_timer *, mono_t)
{
}

int member_io_load(struct member_io *, uint8_t data[MEMBER_BYTES_MAX + 1], size_t *bytes,
		   struct err *)
{
	static struct log empty;

	*bytes = world.image.version.identity ? member_out(data, 1, &world.image, &empty) : 0;
	return 0;
}

int member_io_check(const struct member_io *, uint8_t[MEMBER_BYTES_MAX + 1], struct err *)
{
	return 0;
}

void member_io_save(struct member_io *io, uv_loop_t *, const uint8_t *, size_t)
{
	world.saving = io;
}

int rpc_link_ask(struct rpc_link *link, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err)
{
	(void)link;
	if (strcmp(op, "view") == 0) {
		snprintf(world.closed, sizeof world.closed, "%s", member_text(fields, "closed"));
		world.told_until.ns = member_number(fields, "until_ns");
		world.told_stop_by.ns = member_number(fields, "stop_by_ns");
		json_decref(fields);
		world.view_answer = done;
		return err_set(err, RC_UNREACHABLE, NULL, "no answer follows");
	}
	world.asked_epoch = member_number(fields, "epoch");
	json_decref(fields);
	if (strcmp(op, "subscribe") == 0) {
		link->client = (void *)&world;
		return 0;
	}
	assert_true(world.questions_count < QUESTIONS_MAX);
	world.answer = done;
	world.questions[world.questions_count++] = context;
	return 0;
}

int cluster_key_read(const char *, struct cluster_key *, struct err *)
{
	return 0;
}

void cluster_key_wipe(struct cluster_key *)
{
}

const char *cluster_key_path(void)
{
	return "key";
}

/* The write of a configuration, which fails. */
int uv_queue_work(uv_loop_t *, uv_work_t *work, uv_work_cb run, uv_after_work_cb done)
{
	world.writes++;
	run(work);
	done(work, 0);
	return 0;
}

int program_find(const char *name, char path[PATH_MAX], struct err *)
{
	snprintf(path, PATH_MAX, "%s", name);
	return 0;
}

struct child *child_start(struct child_host *, const struct child_spec *, child_done done,
			  void *arg, struct err *)
{
	world.fencer_ends = done;
	world.fencer = arg;
	return arg;
}

void child_kill(struct child *, int)
{
	world.fencer_is_killed = 1;
}

int holdfast_watchdog_renew(struct holdfast_watchdog *, int64_t since_ns,
			    struct holdfast_watchdog_terms *terms)
{
	world.watchdog_since.ns = since_ns;
	*terms = (struct holdfast_watchdog_terms){ .device_ms = conf.watchdog_ms +
								world.watchdog_late_ms,
						   .proof = HOLDFAST_WATCHDOG_PROOF_HARDWARE };
	if (world.watchdog_is_harmless)
		terms->proof = HOLDFAST_WATCHDOG_PROOF_NONE;
	return world.watchdog_refuses ? -1 : 0;
}

int watch_open_since(const char *name, uint32_t deadline_ms, int64_t since_ns,
		     struct holdfast_watchdog **watchdog, struct holdfast_watchdog_terms *terms)
{
	int is_known = memory.armed_ms == deadline_ms;

	for (size_t i = 0; i < MEMORY_OWED_MAX; i++)
		is_known |= strcmp(memory.owed[i], name) == 0;
	world.unknown_clients += !is_known;
	world.watchdog_due = mono_add_ms((mono_t){ since_ns }, deadline_ms);
	*watchdog = (void *)&world;
	return holdfast_watchdog_renew(*watchdog, since_ns, terms);
}

int holdfast_watchdog_open(const char *name, uint32_t deadline_ms,
			   struct holdfast_watchdog **watchdog,
			   struct holdfast_watchdog_terms *terms)
{
	struct holdfast_watchdog_terms unasked;

	return watch_open_since(name, deadline_ms, now.ns, watchdog, terms ?: &unasked);
}

int holdfast_watchdog_close(struct holdfast_watchdog *watchdog)
{
	world.goodbyes += watchdog != NULL;
	world.at_goodbye = memory.lease;
	return 0;
}

/* ---- the rest of clusterd ---- */

const char *clusterd_name(const struct clusterd *, unsigned node)
{
	return node == 1 ? "n1" : "n2";
}

int clusterd_coordinates(const struct clusterd *daemon)
{
	return daemon->lease.is_held && view_core_is_coordinator(&daemon->node.views);
}

struct clusterd_arbiter *clusterd_arbiter_of(struct clusterd *daemon, uint64_t identity)
{
	return identity == daemon->arbiters[0].identity ? daemon->arbiters : NULL;
}

int clusterd_is_paused(const struct clusterd *, unsigned)
{
	return 0;
}

const char *clusterd_list(const struct clusterd *, nodes_t, struct clusterd_list *)
{
	return "some";
}

const char *clusterd_asker(const struct rpc_call *)
{
	return "root";
}

enum cluster_role role_of(const struct cluster_conf *, const json_t *)
{
	return ROLE_ROOT;
}

int role_is_root(const json_t *)
{
	return 1;
}

uint64_t clusterd_table_version(const struct clusterd *)
{
	return world.table_version;
}

void clusterd_event(struct clusterd *, const char *, enum daemon_weight, json_t *fields,
		    const char *, ...)
{
	json_decref(fields);
}

void clusterd_alarm(struct clusterd *, const char *, const struct err *)
{
}

json_t *clusterd_why(const struct err *)
{
	abort();
}

void clusterd_call_keep(struct rpc_call **slot, struct rpc_call *call)
{
	*slot = call;
}

void clusterd_call_end(struct rpc_call **slot, json_t *fields, const struct err *err)
{
	*slot = NULL;
	json_decref(fields);
	world.applied = err ? *err : (struct err){ 0 };
}

void clusterd_call_pass(struct rpc_call *, struct rpc_link *, json_t *)
{
	fail();
}

int clusterd_ask(struct clusterd *, const char *op, json_t *fields, rpc_done *done, void *context,
		 struct err *err)
{
	return rpc_link_ask(NULL, op, fields, done, context, err);
}

void packet_disks_send(const struct clusterd *, unsigned, uint64_t token, uint64_t id)
{
	world.disks_token = token;
	world.disks_id = id;
}

static int ask_note(struct clusterd *, const struct takeover_action *ask)
{
	world.ask = *ask;
	return 0;
}

static void news_note(struct clusterd *, const struct dispatch_news *news)
{
	world.was_rolled_back |= news->kind == DISPATCH_ROLLED_BACK;
}

static int arbiter_note(struct clusterd *, struct clusterd_arbiter *, uint64_t,
			const struct paxos_block *)
{
	return world.arbiter_is_asked = 1;
}

static const struct clusterd_part note_part = { .news = news_note,
						.arbiter = arbiter_note,
						.fence = ask_note };
const struct clusterd_part *const clusterd_parts[] = { &note_part,   &node_part,  &log_part,
						       &proof_part,  &power_part, &reservation_part,
						       &config_part, NULL };

void settle(void)
{
	it.has_changed = 1;
	for (node_settle(&it); it.has_changed; node_settle(&it)) {
		it.has_changed = 0;
		FOR_EACH_PART (part, changed)
			part->changed(&it);
	}
}

void save_end(void)
{
	struct member_io *io = world.saving;

	world.saving = NULL;
	if (io)
		io->saved(io->context, 0, NULL);
}

void time_passes(unsigned ms)
{
	for (unsigned passed = 0; passed < ms; passed += STEP_MS) {
		now = mono_add_ms(now, STEP_MS);
		if (!world.disk_hangs)
			save_end();
		settle();
	}
}

/* ---- what a test can do ---- */

void lockd_answers(const char *state)
{
	const struct err err = { .rc = RC_UNREACHABLE };
	json_t *answer = state ? json_pack("{s:s}", "state", state) : NULL;

	while (world.questions_count)
		world.answer(world.questions[--world.questions_count], answer, state ? NULL : &err);
	json_decref(answer);
}

void fencer_exits(int status)
{
	void *fencer = world.fencer;

	assert_non_null(fencer);
	world.fencer = NULL;
	world.fencer_ends(fencer,
			  &(struct child_result){ .exit_status = status,
						  .term_signal = status < 0 ? SIGKILL : 0 });
}

void until_asked(void)
{
	world.ask.token = 0;
	for (unsigned steps = 0; !world.ask.token; steps++) {
		assert_true(steps < 1000);
		time_passes(STEP_MS);
	}
}

unsigned proven(void)
{
	return proof_of(&it, 2).resources;
}

const char *why_closed(void)
{
	conf.disks_count = conf.arbiters_count;
	locks_part.tick(&it, now);
	locks_part.changed(&it);
	return world.closed;
}

void configured(void)
{
	static const char text[] = HEAD "FENCE_TIMEOUT 60\n" N1 N2;
	struct err err;

	if (cluster_conf_read(&conf, "text", text, strlen(text), &err))
		fail_msg("%s", err.text);
	time_passes(3 * MEMBER_MS);
	assert_int_equal(it.view->lost, node_bit(2));
}

const char *apply(const char *text)
{
	static struct rpc_call call;
	const struct clusterd_op *op = config_part.ops;
	json_t *request = json_pack("{s:s}", "text", text);

	while (strcmp(op->name, "apply") != 0)
		op++;
	call.request = request;
	op->run(&it, &call);
	settle();
	json_decref(request);
	return world.applied.text;
}

int world_begin(void **)
{
	static uint32_t incarnation;
	struct err err;

	incarnation += 100;
	now = mono_add_ms(now, 60000);
	memset(&world, 0, sizeof world);
	world.image = (struct store_image){ .version = { 21, 5, 9 },
					    .view = { .epoch = 5,
						      .settings.votes = { 0, 2, 1 },
						      .bounds = { VIEW_UNBOUNDED, VIEW_UNBOUNDED },
						      .members = 3,
						      .replicas = 3,
						      .coordinator = 1,
						      .incarnations = { 0, incarnation, 12 },
						      .stores = { 0, 21, 22 } } };
	memory = (struct memory){ .first = incarnation,
				  .incarnation = incarnation,
				  .member_since = 5,
				  .trusted = world.image.version };
	conf = (struct cluster_conf){ .member_ms = MEMBER_MS,
				      .drain_ms = DRAIN_MS,
				      .fence_ms = 60000,
				      .watchdog_proves = 1,
				      .node_set = 3,
				      .guards[0].lock = "db" };
	it.conf = &conf;
	it.memory = &memory;
	it.view = &it.node.views.view;
	it.self = it.channels = 1;
	it.arbiters_count = 0;
	it.is_outdated = 0;
	assert_int_equal(config_part.begin(&it, &err), 0);
	return node_part.begin(&it, &err);
}

int world_end(void **)
{
	memory.is_halted = 1;
	lease_core_end(&memory.lease, LEASE_EVICTED);
	settle();
	save_end();
	lockd_answers(NULL);
	if (world.fencer)
		fencer_exits(1);
	settle();
	return 0;
}
