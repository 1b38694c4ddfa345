/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_hand_io.c - data disks that are taken without a term; see guard_hand_io.h.
 */
#include "lockd/guard/guard_hand_io.h"

#include <string.h>

#include "host/clock.h"
#include "host/nexus.h"
#include "lockd/daemon/lockd_cluster_io.h"
#include "lockd/daemon/lockd_state_io.h"
#include "lockd/guard/guard_say_io.h"

enum { OPEN_MS = 30000 };

static struct {
	struct guard *guard;
	uint64_t term_token; /* of a read that is not answered yet */
	int is_told;
	struct err err;
} hand;

static int term_ask(void *, uint64_t token)
{
	hand.term_token = token;
	return 0;
}

static void told(void *, const struct guard_action *action)
{
	hand.is_told = 1;
	if (action->kind != GUARD_ACTION_TAKEN && action->kind != GUARD_ACTION_RELEASED)
		guard_action_explain(hand.guard, action, &hand.err);
}

static int has_term(const void *)
{
	return 1;
}

/* A path that is up has read the keys. Nobody registers a path later, so all get their time. */
static int disks_await(struct guard *guard, struct err *err)
{
	const mono_t until = mono_add_ms(clock_now(), OPEN_MS);

	for (unsigned d = 0; d < guard->units_count;) {
		const struct pr_facts *facts = pr_io_facts(guard->units[d].io);
		const int is_late = mono_reached(clock_now(), until);

		if (facts->paths_up && (facts->paths_up == facts->paths || is_late)) {
			d++;
		} else if (is_late) {
			guard_absence_explain(guard, d, err);
			return err->rc;
		} else {
			uv_run(&guard->lockd->loop, UV_RUN_ONCE);
		}
	}
	return 0;
}

/* Does each disk that reserves have the key? With `any_term`, any key of its node will do. */
static int disks_have(const struct guard *guard, uint64_t key, int any_term)
{
	for (unsigned d = 0; d < guard->units_count; d++) {
		const struct pr_facts *facts = pr_io_facts(guard->units[d].io);
		int has = facts->reserves == 0;

		for (unsigned i = 0; i < facts->keys_count; i++)
			has |= any_term ? pr_key_is_same_node(facts->keys[i], key)
					: facts->keys[i] == key;
		if (!has)
			return 0;
	}
	return 1;
}

static int answer_await(struct guard *guard, struct guard_event *event, struct err *err)
{
	hand.is_told = 0;
	guard_step(guard, event);
	while (!hand.is_told) {
		struct guard_event ours = { .kind = GUARD_EVENT_TERM,
					    .token = hand.term_token,
					    .term = GUARD_TERM_OURS };

		hand.term_token = 0;
		if (ours.token)
			guard_step(guard, &ours);
		else
			uv_run(&guard->lockd->loop, UV_RUN_ONCE);
	}
	*err = hand.err;
	return err->rc;
}

static int disks_take(struct guard *guard, uint64_t key, struct err *err)
{
	struct guard_event take = { .kind = GUARD_EVENT_TAKE,
				    .key = key,
				    .is_package = 1,
				    .is_unsettled = guard_key_is_by_hand(key) };

	return answer_await(guard, &take, err);
}

/* The last term has ended while lockd or the disks were away. So nobody has seen yet that its key was never ejected (S10).
 * A lockd that runs must find that in the file before it misses the key. */
static int release_finish(struct guard *guard, struct err *err)
{
	const struct guard_memory *memory = &guard->core.memory;

	if (!memory->is_dirty || memory->is_detached)
		return 0;
	if (answer_await(guard, &(struct guard_event){ .kind = GUARD_EVENT_RELEASE }, err))
		return err->rc;
	if (memory->is_dirty)
		return err_set(
			err, RC_UNREACHABLE, "try again; see holdfast pr keys",
			"lock %s: its data disks have not shown this node's last key in time",
			guard->lock);
	return guard_memory_keep(&guard->file, memory, err);
}

/* S10: this machine may have had the same disks under another name. */
static void former_found(const struct guard_former *former, void *context)
{
	const struct guard *guard = context;

	if (former->is_own_node && strcmp(former->lock, guard->lock) == 0)
		return;
	for (unsigned d = 0; d < guard->units_count; d++) {
		const struct pr_facts *facts = pr_io_facts(guard->units[d].io);

		for (unsigned i = 0; facts->reserves == 1 && i < GUARD_DISKS_MAX; i++)
			if (former->disks[i] == guard_disk_hash(facts->id))
				guard_former_explain(facts->name, former->is_ejected, &hand.err);
	}
}

/* S12: without the lock disk nobody knows how old a key may be, or whether there ever was one. */
static int keys_check(const struct guard *guard, struct err *err)
{
	for (unsigned d = 0; d < guard->units_count; d++) {
		const struct pr_facts *facts = pr_io_facts(guard->units[d].io);

		if (facts->reserves == 1 && !guard_key_shows(guard, facts))
			return err_set(err, RC_STATE,
				       "if it is the right disk on every node, add --trust-disks",
				       "%s: shows no key of lock %s: it is new, or a copy, or its "
				       "target has lost the keys",
				       facts->name, guard->lock);
	}
	return 0;
}

static int take_do(struct guard *guard, uint64_t key, struct err *err)
{
	struct guard_memory before;

	if (guard_formers_each(guard->lockd, former_found, guard, err))
		return err->rc;
	*err = hand.err;
	if (err->rc || release_finish(guard, err))
		return err->rc;
	before = guard->core.memory;
	/* A machine that was ejected, or is dirty, hears of that instead. */
	if (!before.is_ejected && !before.is_dirty && !guard->lockd->options.trusts_ids &&
	    keys_check(guard, err))
		return err->rc;
	if (disks_take(guard, key, err) || before.is_dirty)
		return err->rc;
	guard->file.is_by_hand = 1;
	return guard_memory_keep(&guard->file, &before, err);
}

/* The file comes first, for lockd may write it as soon as the key is replaced. */
static int release_do(struct guard *guard, uint64_t key, struct err *err)
{
	struct guard_memory memory = guard->core.memory;
	const int was_detached = memory.is_detached;

	if (was_detached || guard->file.is_by_hand) {
		memory.is_detached = 0;
		memory.is_dirty &= !disks_have(guard, memory.key, 0);
		guard->file.is_by_hand = 0;
		if (guard_memory_keep(&guard->file, &memory, err))
			return err->rc;
	}
	return !was_detached && disks_have(guard, key, 0) ? disks_take(guard, key | UINT16_MAX, err)
							  : 0;
}

/* A package that was detached keeps its key, and its machine stays dirty. */
static int deed_do(struct guard *guard, const char *deed, struct err *err)
{
	const uint64_t key = pr_key_make(guard_key_cluster(guard),
					 (uint16_t)guard->lockd->options.node, 0);
	const struct guard_memory *memory = &guard->core.memory;
	const int is_release = strcmp(deed, "release") == 0;
	/* Our own lockd may have begun to replace the key. */
	const int is_lost = guard->file.is_by_hand && !disks_have(guard, key, 1);

	if (!is_lost && strcmp(deed, "take") == 0)
		return take_do(guard, key, err);
	if (!is_lost && is_release)
		return release_do(guard, key, err);
	if (disks_have(guard, memory->is_dirty ? memory->key : key, 0))
		return 0;
	if (guard_memory_keep(&guard->file, &(struct guard_memory){ .key = key, .is_ejected = 1 },
			      err))
		return err->rc;
	guard_ejection_explain(err);
	if (!is_release)
		return err->rc;
	daemon_log(DAEMON_FAULT, "%s; %s", err->text, err->next);
	return 0;
}

/* The cluster file may have changed since the take. */
static void disks_name(struct lockd_options *options, const char *lock, char *const *disks)
{
	for (options->guards_count = 0; *disks; disks++) {
		struct lockd_guard_option *guard = &options->guards[options->guards_count++];

		snprintf(guard->lock, sizeof guard->lock, "%s", lock);
		guard->url = *disks;
	}
}

int guard_by_hand(struct lockd *lockd, const char *lock, char *const *disks, struct err *err)
{
	static const struct guard_hooks hooks = { .read_term = term_ask,
						  .told = told,
						  .has_term = has_term };
	struct lockd_options *options = &lockd->options;
	const char *deed = options->by_hand;
	int is_guarded = 0;

	if (strcmp(deed, "take") != 0 && strcmp(deed, "check") != 0 && strcmp(deed, "release") != 0)
		return err_set(err, RC_CONFIG, "use take, check or release",
			       "--by-hand: \"%.64s\" is not known", deed);
	options->cluster = 1;
	options->nexus = NEXUS_BY_HAND;
	if (lockd_cluster_read(options, err))
		return err->rc;
	if (*disks)
		disks_name(options, lock, disks);
	for (unsigned g = 0; g < options->guards_count; g++)
		is_guarded |= strcmp(options->guards[g].lock, lock) == 0;
	if (!is_guarded)
		return err_set(err, RC_CONFIG, "see GUARDED_DISK in holdfast.conf(5)",
			       "lock %.64s: has no data disks", lock);
	lockd->super.head.cluster = lockd_state_cluster(lockd);
	if (!lockd->super.head.cluster)
		return err_set(err, RC_STATE,
			       "see the owner and mode of its state folder, or start lockd once "
			       "with its lock disk",
			       "lock %s: this node has no trusted record of the lock disk, and "
			       "cannot make its key",
			       lock);
	if (guard_open(lockd, lock, &hooks, NULL, &hand.guard, err) || disks_await(hand.guard, err))
		return err->rc;
	return deed_do(hand.guard, deed, err);
}
