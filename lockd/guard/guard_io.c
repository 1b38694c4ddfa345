/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_io.c - the guard of one lock on real disks; see guard_io.h.
 */
#include "lockd/guard/guard_io.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "host/clock.h"
#include "host/nexus.h"
#include "lockd/guard/guard_timeout_io.h"
#include "reservations/pr_flaws_io.h"

static_assert((int)LOCKD_GUARDS_MAX <= (int)GUARD_DISKS_MAX, "one lock may have all disks");

/* In I/O timeouts. A job outlasts a path that hangs; a take or a release outlasts that job. */
enum { JOB_TIMEOUTS = 2, PATIENCE_TIMEOUTS = 4, PATIENCE_LEAST_MS = 3000 };

enum { AWAIT_MS = 2500 }; /* a take outlasts it, and so can tell why it has failed */

enum { MULTIPATHD_INTERVAL_MS = 2000 };

static const struct {
	enum pr_job_kind kind;
	const char *doing;
} jobs[] = {
	[GUARD_JOB_LOOK] = { PR_JOB_VERIFY, "reading the keys" },
	[GUARD_JOB_REGISTER] = { PR_JOB_JOIN, "registering" },
	[GUARD_JOB_RESERVE] = { PR_JOB_RESERVE, "reserving" },
	[GUARD_JOB_EJECT] = { PR_JOB_PREEMPT, "ejecting a key" },
	[GUARD_JOB_UNREGISTER] = { PR_JOB_LEAVE, "unregistering" },
};

uint32_t guard_key_cluster(const struct guard *guard)
{
	const uint32_t half = (uint32_t)(guard->lockd->super.head.cluster >> 32) ^
			      crc32c(guard->lock, strlen(guard->lock));

	return half ? half : 1;
}

int guard_key_shows(const struct guard *guard, const struct pr_facts *facts)
{
	for (unsigned i = 0; i < facts->keys_count; i++)
		if (pr_key_cluster(facts->keys[i]) == guard_key_cluster(guard))
			return 1;
	return 0;
}

/* ---- actions ---- */

static void await_done(struct disk *disk, const struct err *err, void *context)
{
	struct guard_unit *unit = context;
	struct guard *guard = unit->guard;

	unit->awaiting = NULL;
	unit->failure.rc = 0;
	if (disk) {
		pr_await_check(disk_name(disk), disk_facts(disk), pr_io_facts(unit->io)->id,
			       &unit->failure);
		disk_close(disk);
	} else {
		unit->failure = *err;
	}
	guard_step(guard, &(struct guard_event){ .kind = GUARD_EVENT_DONE,
						 .disk = (unsigned)(unit - guard->units),
						 .is_awaited = unit->failure.rc == 0 });
}

/* guard_step() ends a job that could not begin. */
static void await_begin(struct guard_unit *unit)
{
	struct lockd *lockd = unit->guard->lockd;
	const char *url = pr_io_facts(unit->io)->awaits_by;
	const struct disk_options options = pr_await_options(
		NEXUS_AWAIT + lockd->options.nexus % NEXUS_AWAIT_COUNT, AWAIT_MS);

	if (url)
		(void)disk_open_start(&lockd->loop, url, &options, await_done, NULL, unit,
				      &unit->awaiting, &unit->failure);
}

static void job_begin(struct guard *guard, const struct guard_action *action)
{
	const struct guard_memory *memory = &guard->core.memory;
	const struct pr_io_job job = {
		.kind = jobs[action->job].kind,
		.deadline = mono_add_ms(guard->core.now,
					JOB_TIMEOUTS *
						(int64_t)guard->lockd->options.io_timeout_ms),
		.key = memory->key,
		.is_registered = memory->is_dirty,
		.type = GUARD_TYPE,
		.victim = action->key,
	};

	pr_io_job(guard->units[action->disk].io, &job);
}

/* S12: has a former lockd taken other disks than this one? Then our key is not missing here: it never was here. */
static int is_replaced(const struct guard_unit *unit)
{
	const struct guard *guard = unit->guard;
	const struct pr_facts *facts = pr_io_facts(unit->io);

	if (!guard->is_inherited || !guard->file.disks[0] || facts->reserves != 1)
		return 0;
	for (unsigned d = 0; d < GUARD_DISKS_MAX; d++)
		if (guard->file.disks[d] == guard_disk_hash(facts->id))
			return 0;
	return 1;
}

/* After a restart a disk may not be known yet. Then the file has it from the take. */
static void disks_note(struct guard *guard)
{
	uint32_t disks[GUARD_DISKS_MAX] = { 0 };

	for (unsigned d = 0; d < guard->units_count; d++) {
		const struct pr_facts *facts = pr_io_facts(guard->units[d].io);

		if (facts->reserves < 0 || is_replaced(&guard->units[d]))
			return;
		disks[d] = guard_disk_hash(facts->id);
	}
	memcpy(guard->file.disks, disks, sizeof disks);
}

static void remember(struct guard *guard)
{
	struct err *err = &guard->file_failure;

	guard->is_inherited &= guard->core.memory.is_dirty;
	if (guard->core.memory.is_dirty) {
		disks_note(guard);
		guard->file.is_by_hand = 0;
	}
	/* guard_hand_io.c notes its own take, and not as dirty: the next lockd would release that. */
	if (guard->lockd->options.by_hand && !guard->core.memory.is_ejected)
		return;
	err->rc = guard_memory_keep(&guard->file, &guard->core.memory, err);
	if (err->rc)
		daemon_log(DAEMON_FAULT, "lock %s: %s; %s", guard->lock, err->text, err->next);
}

/* Returns the token of a read of the term that was refused; 0: none. */
static uint64_t step_once(struct guard *guard, struct guard_event *event)
{
	struct guard_out out;
	uint64_t refused = 0;

	event->now = clock_now();
	guard->core.config.drain_ms = guard->lockd->options.drain_ms;
	guard->core.config.has_drain = guard->lockd->options.has_drain;
	guard_core_step(&guard->core, event, &out);
	for (size_t i = 0; i < out.count; i++) {
		const struct guard_action *action = &out.actions[i];

		if (action->kind == GUARD_ACTION_JOB && action->job == GUARD_JOB_AWAIT)
			await_begin(&guard->units[action->disk]);
		else if (action->kind == GUARD_ACTION_JOB)
			job_begin(guard, action);
		else if (action->kind == GUARD_ACTION_REMEMBER)
			remember(guard);
		else if (action->kind != GUARD_ACTION_READ_TERM)
			guard->hooks->told(guard->context, action);
		else if (guard->hooks->read_term(guard->context, action->token))
			refused = action->token;
	}
	return refused;
}

/* multipathd has our key for as long as that is to be on the disk, so also where it stays after a release. */
static void multipathd_tell(const struct guard *guard, unsigned d, const char *map)
{
	const struct guard_unit *unit = &guard->units[d];
	const struct guard_memory *memory = &guard->core.memory;

	if (map[0])
		guard_multipathd_want(unit->multipathd, map,
				      unit->is_ours && !memory->is_ejected ? memory->key : 0,
				      unit->is_persistent);
}

/* The answer to something that could not begin. Returns whether there is one. */
static int refusal_make(const struct guard *guard, uint64_t term_token, struct guard_event *event)
{
	*event = (struct guard_event){ .kind = GUARD_EVENT_TERM,
				       .token = term_token,
				       .term = GUARD_TERM_UNKNOWN };
	for (unsigned d = 0; !term_token && d < guard->units_count; d++)
		if (guard->core.disks[d].job == GUARD_JOB_AWAIT && !guard->units[d].awaiting) {
			*event = (struct guard_event){ .kind = GUARD_EVENT_DONE, .disk = d };
			return 1;
		}
	return term_token != 0;
}

void guard_step(struct guard *guard, struct guard_event *event)
{
	uint64_t refused = step_once(guard, event);
	struct guard_event refusal;

	while (refusal_make(guard, refused, &refusal))
		refused = step_once(guard, &refusal);
	for (unsigned d = 0; d < guard->units_count; d++) {
		if (guard->core.disks[d].job == GUARD_JOB_UNREGISTER)
			guard->units[d].is_ours = 0;
		multipathd_tell(guard, d, pr_io_facts(guard->units[d].io)->map);
	}
	boot_timer_set(&guard->timer, guard_core_deadline(&guard->core));
}

/* Is the machine dirty only for lack of a look at the disks? */
static int owes_release(const struct guard *guard)
{
	return guard->core.memory.is_dirty && !guard->core.memory.is_detached &&
	       (guard->core.stage == GUARD_RELEASING || !guard->hooks->has_term(guard->context));
}

void guard_recall(struct guard *guard)
{
	struct guard_memory *memory = &guard->core.memory, noted;
	struct err ignored;

	if (guard->file.fd < 0)
		guard_memory_open(&guard->file, guard->lockd, guard->lock, &noted, &ignored);
	/* A guard that serves a term looks at the disks itself. */
	if ((memory->is_dirty && !memory->is_detached && !owes_release(guard)) ||
	    guard_memory_read(&guard->file, &noted))
		return;
	if (!memory->is_dirty)
		memory->is_ejected |= noted.is_ejected;
	else if (!noted.is_dirty && !noted.is_ejected && !guard->file_failure.rc)
		guard->is_inherited = memory->is_dirty = memory->is_detached = 0;
}

static void timer_fired(struct boot_timer *timer)
{
	guard_step(timer->data, &(struct guard_event){ .kind = GUARD_EVENT_TICK });
}

/* ---- answers of the disks ---- */

static void result_note(struct guard_unit *unit, const struct guard_disk *disk,
			const struct pr_result *result)
{
	const struct pr_facts *facts = pr_io_facts(unit->io);
	const struct guard_core *core = &unit->guard->core;
	char key[PR_KEY_TEXT_BYTES];

	/* A key that is gone is no fault of the disk. A good look hides no change that failed. */
	if (result->outcome != PR_DONE && result->outcome != PR_EJECTED && facts->reserves != 0)
		err_set(&unit->failure, RC_UNREACHABLE, "see holdfast pr keys", "%s: %s: %s (%s)",
			facts->name, jobs[disk->job].doing, pr_cause_text(result->cause),
			pr_meaning_text(result->meaning));
	else if (disk->job != GUARD_JOB_LOOK || disk->next == GUARD_JOB_NONE)
		unit->failure.rc = 0;
	if (disk->job != GUARD_JOB_EJECT || result->outcome != PR_DONE)
		return;
	if (core->config.keeps_reserved && core->stage == GUARD_TAKING && !core->is_unsettled &&
	    disk->victim_holds)
		lockd_say(unit->guard->lockd, DAEMON_INFO,
			  "lock %s: took over the reservation that was left on %s",
			  unit->guard->lock, facts->name);
	else
		lockd_say(unit->guard->lockd, DAEMON_INFO, "lock %s: ejected key %s from %s",
			  unit->guard->lock, pr_key_text(disk->victim, key), facts->name);
}

/* Say once why takes of this disk last so long. */
static void drain_log(struct guard_unit *unit, const struct guard_sight *sight)
{
	const struct guard_config *config = &unit->guard->core.config;
	const uint32_t drain_ms = guard_core_drain_ms(config, sight);

	if (drain_ms > config->drain_ms && drain_ms != unit->drain_ms)
		lockd_say(unit->guard->lockd, DAEMON_INFO,
			  "lock %s: %s can neither abort writes nor be reset, so a takeover waits "
			  "for its command timeout of %u s",
			  unit->guard->lock, pr_io_facts(unit->io)->name, drain_ms / 1000);
	unit->drain_ms = drain_ms;
}

static void job_done(const struct pr_result *result, const struct pr_core *engine, void *context)
{
	static const struct guard_sight nothing = { .cannot_reserve = 1 };
	struct guard_unit *unit = context;
	struct guard *guard = unit->guard;
	const struct pr_facts *facts = pr_io_facts(unit->io);
	const unsigned d = (unsigned)(unit - guard->units);
	const struct guard_timeout timeout = guard->core.stage == GUARD_TAKING && !facts->awaits_by
						     ? guard_timeout_read(unit->url)
						     : (struct guard_timeout){};
	const struct guard_sight sight = {
		.cannot_reserve = facts->reserves == 0,
		.type = result->type,
		.holder = result->holder,
		.keys = engine->keys,
		.keys_count = engine->keys_count,
		.paths_in = (unsigned)__builtin_popcount(result->registered),
		.paths_out = (unsigned)__builtin_popcount(result->outside),
		.has_one_path = !facts->is_session && !facts->map[0],
		.has_aborted = result->aborted,
		.can_await = facts->awaits_by != NULL,
		.cannot_abort = engine->has_abort == 0 || timeout.is_tgtd,
		.timeout_ms = timeout.ms,
	};
	struct guard_event event = { .kind = GUARD_EVENT_DONE, .disk = d };

	if (sight.cannot_reserve || result->is_read)
		event.sight = &sight;
	if (result->is_read) {
		unit->is_ours = result->holds;
		unit->is_persistent = engine->aptpl;
	}
	if (guard->core.stage == GUARD_TAKING && result->is_read)
		drain_log(unit, &sight);
	result_note(unit, &guard->core.disks[d], result);
	if (owes_release(guard))
		guard_recall(guard);
	/* A release has nothing to do there, and what it has freed cannot write to the former disk. A holder goes on as if that
	 * one did not answer. */
	if (is_replaced(unit) && guard->core.stage == GUARD_RELEASING) {
		event.sight = &nothing;
	} else if (is_replaced(unit)) {
		event.sight = NULL;
		err_set(&unit->failure, RC_STATE, "stop what holds the lock",
			"%s: is another disk than the one that was taken", facts->name);
	}
	guard_step(guard, &event);
}

/* ---- open and close ---- */

static int units_open(struct guard *guard, struct err *err)
{
	const struct lockd_options *options = &guard->lockd->options;
	/* A holder is lost after four intervals at the earliest. By then we must have seen its key. */
	const uint32_t probe_ms = options->cluster ? 3 * options->interval_ms : 0;

	for (unsigned i = 0; i < options->guards_count; i++) {
		const struct pr_address address = { .loop = &guard->lockd->loop,
						    .url = options->guards[i].url,
						    .nexus = (uint8_t)options->nexus,
						    .probe_ms = probe_ms,
						    .io_timeout_ms = options->io_timeout_ms };
		struct guard_unit *unit;

		if (strcmp(options->guards[i].lock, guard->lock) != 0)
			continue;
		unit = &guard->units[guard->units_count++];
		unit->guard = guard;
		unit->url = address.url;
		unit->multipathd = guard_multipathd_open(address.loop, GUARD_MULTIPATHD_SOCKET,
							 MULTIPATHD_INTERVAL_MS);
		if (!unit->multipathd)
			abort();
		if (pr_io_open(&address, job_done, unit, &unit->io, err))
			return err->rc;
	}
	return 0;
}

/* multipathd's file outlives a reboot, and may have the key of the last boot. Until the first look, the
 * guard's memory says what it should have. */
static void multipathd_begin(struct guard *guard)
{
	const struct guard_memory *memory = &guard->core.memory;
	struct multipath map;

	for (unsigned d = 0; d < guard->units_count; d++) {
		guard->units[d].is_ours = memory->is_dirty || !(memory->found_open >> d & 1);
		guard->units[d].is_persistent = 1;
		if (multipath_read(guard->units[d].url, &map))
			multipathd_tell(guard, d, map.name);
	}
}

/* A node of a cluster needs its lockd for the other locks, and as its way to the arbiter. */
static int file_open(struct guard *guard, struct guard_memory *memory, struct err *err)
{
	const struct lockd_options *options = &guard->lockd->options;
	const int rc = guard_memory_open(&guard->file, guard->lockd, guard->lock, memory, err);

	if (rc != RC_BUSY || !options->cluster || options->by_hand)
		return rc;
	daemon_log(DAEMON_FAULT, "lock %s: %s; it cannot be taken here until there is room",
		   guard->lock, err->text);
	return err->rc = 0;
}

int guard_open(struct lockd *lockd, const char *lock, const struct guard_hooks *hooks,
	       void *context, struct guard **guard, struct err *err)
{
	const struct lockd_options *options = &lockd->options;
	struct guard *made = calloc(1,
				    sizeof *made + options->guards_count * sizeof made->units[0]);
	struct guard_config config = { .interval_ms = options->interval_ms,
				       .calm_ms = options->cluster ? LOCKD_CALM_MS : 0,
				       .drain_ms = options->drain_ms,
				       .drift_ppm = options->drift_ppm,
				       .keeps_reserved = options->cluster != 0,
				       .patience_ms = PATIENCE_TIMEOUTS * options->io_timeout_ms };
	struct guard_memory memory;

	if (!made || boot_timer_init(&made->timer, &lockd->loop, timer_fired, made)) {
		free(made);
		return err_set(err, RC_INTERNAL, "check the limit of open files", "no timer");
	}
	made->lockd = lockd;
	made->lock = lock;
	made->hooks = hooks;
	made->context = context;
	if (file_open(made, &memory, err) || units_open(made, err)) {
		guard_close(made);
		return err->rc;
	}
	config.disks = made->units_count;
	if (config.patience_ms < PATIENCE_LEAST_MS)
		config.patience_ms = PATIENCE_LEAST_MS;
	made->is_inherited = options->cluster && memory.is_dirty;
	guard_core_init(&made->core, &config, &memory);
	multipathd_begin(made);
	boot_timer_set(&made->timer, guard_core_deadline(&made->core));
	*guard = made;
	return 0;
}

static void timer_closed(struct boot_timer *timer)
{
	free(timer->data);
}

void guard_close(struct guard *guard)
{
	for (unsigned d = 0; d < guard->units_count; d++) {
		if (guard->units[d].awaiting)
			disk_open_cancel(guard->units[d].awaiting);
		pr_io_close(guard->units[d].io);
		guard_multipathd_close(guard->units[d].multipathd);
	}
	if (guard->file.fd >= 0)
		close(guard->file.fd);
	boot_timer_close(&guard->timer, timer_closed);
}
