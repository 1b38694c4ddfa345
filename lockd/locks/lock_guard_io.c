/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_guard_io.c - joins named locks to the guards of their data disks; see lock_io.h.
 *
 * lock_core decides, guard_core enforces, and neither sees the other. Here the actions of the one become events of
 * the other. A guard serves one job at a time.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "host/disk_identity.h"
#include "lockd/guard/guard_say_io.h"
#include "lockd/locks/lock_io.h"

enum { HASH_TEXT_BYTES = 9 };

/* ---- from the guard ---- */

static void term_read(uint64_t token, const struct lock_slot_answer *answer, void *context)
{
	const struct lock_guard *link = context;
	struct guard_event event = { .kind = GUARD_EVENT_TERM, .token = token };

	if (answer->rc == 0 && answer->term == link->term)
		event.term = GUARD_TERM_OURS;
	else if (answer->rc == 0 && answer->term > link->term)
		event.term = GUARD_TERM_NEWER;
	guard_step(link->guard, &event);
}

static int term_ask(void *context, uint64_t token)
{
	struct lock_guard *link = context;

	if (!link->job || !link->locks->core.incarnation)
		return RC_STATE;
	lock_slot_read(link->locks->slots, link->slot, token, term_read, link);
	return 0;
}

static void told(void *context, const struct guard_action *action)
{
	struct lock_guard *link = context;
	struct lock_event event = { .kind = LOCK_EVENT_GUARDED, .job = link->job };

	if (action->kind == GUARD_ACTION_RELEASED) {
		event.kind = LOCK_EVENT_UNGUARDED;
		event.rc = action->is_clean ? 0 : RC_STATE;
		link->job = 0;
	} else if (action->kind == GUARD_ACTION_TAKEN) {
		/* S10: nothing starts that the next lockd would not know of. */
		link->why = link->guard->file_failure;
		event.rc = link->why.rc;
	} else {
		guard_action_explain(link->guard, action, &link->why);
		lockd_say(link->locks->lockd, DAEMON_FAULT, "lock %s: %s; %s", link->guard->lock,
			  link->why.text, link->why.next);
		event.rc = link->why.rc;
	}
	if (event.job)
		lock_step_later(link->locks, &event);
}

static int has_term(const void *context)
{
	return ((const struct lock_guard *)context)->job != 0;
}

/* ---- from the lock ---- */

void lock_guard_take(struct lock_ask *ask, const struct lock_action *action)
{
	const struct lock_core *core = &ask->locks->core;
	struct guard_event event = {
		.kind = GUARD_EVENT_TAKE,
		.key = pr_key_make(guard_key_cluster(ask->guard->guard), core->config.node,
				   lock_key_term(action->term)),
		.is_package = lock_run_package(ask->run) != NULL,
		.is_unsettled = action->is_unsettled,
		.former = action->holder ? action->holder->node : 0,
	};

	ask->guard->job = ask->id;
	ask->guard->slot = action->slot;
	ask->guard->term = action->term;
	guard_recall(ask->guard->guard);
	event.is_handed = event.is_package && ask->guard->guard->file.is_by_hand;
	guard_step(ask->guard->guard, &event);
}

void lock_guard_release(struct lock_guard *link, int is_fenced)
{
	guard_step(link->guard, &(struct guard_event){ .kind = GUARD_EVENT_RELEASE,
						       .is_fenced = is_fenced != 0 });
}

void lock_guard_detach(struct lock_guard *link)
{
	if (!link)
		return;
	link->job = 0;
	guard_step(link->guard, &(struct guard_event){ .kind = GUARD_EVENT_DETACH });
}

void lock_guard_attach(struct lock_guard *link)
{
	if (!link || !link->guard->core.memory.is_detached)
		return;
	guard_recall(link->guard);
	guard_step(link->guard, &(struct guard_event){ .kind = GUARD_EVENT_ATTACH });
	if (!link->job)
		lock_guard_release(link, 0);
}

void lock_guard_adopt(struct lock_ask *ask)
{
	struct lock_guard *link = ask->guard;

	if (!link)
		return;
	/* The former lockd did not guard this lock. */
	if (link->job ||
	    (!link->guard->core.memory.is_dirty && !link->guard->core.memory.is_ejected)) {
		ask->guard = NULL;
		return;
	}
	link->job = ask->id;
	link->slot = ask->note.slot;
	link->term = ask->note.term;
	lock_guard_attach(link);
}

/* A control group goes only when its devices are free and written. So no command means no dirty page. */
void lock_guards_sweep(struct lockd_locks *locks)
{
	for (unsigned g = 0; g < locks->guards_count; g++)
		if (!locks->guards[g].job && locks->guards[g].guard->core.stage == GUARD_HELD &&
		    !locks->guards[g].guard->core.memory.is_detached)
			lock_guard_release(&locks->guards[g], 0);
}

void lock_guards_join(struct lockd_locks *locks)
{
	for (unsigned g = 0; g < locks->guards_count; g++) {
		struct guard *guard = locks->guards[g].guard;

		guard_step(guard, &(struct guard_event){ .kind = GUARD_EVENT_TERM,
							 .token = guard->core.term_asked });
	}
}

/* ---- facts ---- */

int lock_guard_is_partial(const struct lock_guard *link)
{
	for (unsigned d = 0; d < link->guard->units_count; d++)
		if (pr_io_facts(link->guard->units[d].io)->reserves == 0 ||
		    pr_io_facts(link->guard->units[d].io)->is_leaky)
			return 1;
	return 0;
}

int lock_guard_is_cleaning(const struct lock_guard *link)
{
	const struct guard_core *core = link ? &link->guard->core : NULL;

	return core && core->memory.is_dirty && core->stage == GUARD_RELEASING &&
	       !mono_is_never(core->answer_by);
}

int lock_guard_may_have_key(const struct lock_guard *link, unsigned node)
{
	for (unsigned d = 0; d < link->guard->units_count; d++) {
		const struct pr_facts *facts = pr_io_facts(link->guard->units[d].io);

		if (!facts->paths_up) /* S1 */
			return 1;
		for (unsigned i = 0; i < facts->keys_count; i++)
			if (pr_key_node(facts->keys[i]) == node)
				return 1;
	}
	return 0;
}

int lock_guard_protects(const struct lock_guard *link)
{
	if (!link || (!link->guard->core.memory.is_dirty && !link->guard->core.memory.is_ejected))
		return 0;
	for (unsigned d = 0; d < link->guard->units_count; d++)
		if (pr_io_facts(link->guard->units[d].io)->reserves != 1)
			return 0;
	return !lock_guard_is_partial(link);
}

static const char *hash_text(uint32_t hash, char text[HASH_TEXT_BYTES])
{
	snprintf(text, HASH_TEXT_BYTES, "%08x", (unsigned)hash);
	return text;
}

/* S10: may this machine hold old pages of the disk, from another lock or cluster? */
static int abandoned_disk_check(const struct lockd_locks *locks, struct guard_unit *unit)
{
	const struct pr_facts *facts = pr_io_facts(unit->io);
	char text[HASH_TEXT_BYTES];
	const json_t *is_ejected = json_object_get(locks->abandoned_disks,
						   hash_text(guard_disk_hash(facts->id), text));

	/* A lock that is refused as a whole says so itself. */
	if (!is_ejected || unit->guard->core.memory.is_ejected ||
	    json_object_get(locks->abandoned, unit->guard->lock))
		return 0;
	return guard_former_explain(facts->name, json_is_true(is_ejected), &unit->clash);
}

/* Does the disk serve something else too? A reservation would shut that out. Or would the command use another one? */
static int clash_check(const struct lockd_locks *locks, struct guard_unit *unit)
{
	const struct lockd *lockd = locks->lockd;
	const struct pr_facts *facts = pr_io_facts(unit->io);
	char lasting[DISK_ID_BYTES];

	unit->clash.rc = 0;
	if (facts->stays_renamed && facts->paths_up)
		return err_set(&unit->clash, RC_CONFIG, "if that is right, restart lockd",
			       "%s: leads to another device now than the one that lockd has open",
			       facts->name);
	if (facts->reserves != 1)
		return 0;
	/* The identity of a partition contains that of its disk. */
	disk_identity_lasting(facts->id, lasting);
	for (unsigned d = 0; d < lockd->disks_count; d++)
		if (lockd->disks[d].disk && lasting[0] &&
		    strstr(disk_facts(lockd->disks[d].disk)->lasting, lasting))
			return err_set(&unit->clash, RC_CONFIG, "give the data a disk of its own",
				       "%s: is a lock disk, which every node must write",
				       facts->name);
	for (unsigned g = 0; g < locks->guards_count; g++) {
		const struct guard *other = locks->guards[g].guard;

		for (unsigned d = 0; d < other->units_count; d++)
			if (&other->units[d] != unit &&
			    strcmp(pr_io_facts(other->units[d].io)->id, facts->id) == 0)
				return err_set(&unit->clash, RC_CONFIG,
					       "name each disk once; for several paths name their "
					       "multipath device",
					       "%s: is the same disk as %s of lock %s", facts->name,
					       pr_io_facts(other->units[d].io)->name, other->lock);
	}
	return abandoned_disk_check(locks, unit);
}

static int is_by_hand(const struct guard *guard, const struct pr_facts *facts)
{
	for (unsigned i = 0; i < facts->keys_count; i++)
		if (!guard_key_is_by_hand(facts->keys[i]))
			return 0;
	return facts->reserves == 0 || (facts->paths_up && guard_key_shows(guard, facts));
}

/* S12: two disks may have each other's names. The nodes of a cluster have the same URLs, so there their order counts. */
static uint32_t weight_of(const struct lock_guard *link, unsigned disk)
{
	const struct guard *guard = link->guard;
	uint32_t weight = 1;

	for (unsigned d = 0; link->locks->lockd->options.cluster && d < guard->units_count; d++)
		weight += strcmp(guard->units[d].url, guard->units[disk].url) < 0 ? 2 : 0;
	return weight;
}

static struct lock_guard_facts guard_look(struct lock_guard *link)
{
	const struct lockd_options *options = &link->locks->lockd->options;
	struct guard *guard = link->guard;
	struct lock_guard_facts told_core = {
		.is_ready = 1,
		.is_by_hand = 1,
		.disks = guard->units_count,
		.key_cluster = guard_key_cluster(guard),
		.keeps_key = guard->core.memory.is_dirty && guard->core.memory.is_detached,
		.key = guard->core.memory.key,
		.keys = link->keys,
		.needs_keys = options->cluster && !options->trusts_ids,
		.keys_at = MONO_NEVER
	};
	uint32_t ids = 0, reserving = 0, urls = 0;
	int all_reserve = 1;

	for (unsigned d = 0; d < guard->units_count; d++) {
		const struct pr_facts *facts = pr_io_facts(guard->units[d].io);
		const uint32_t id = crc32c(facts->id, strlen(facts->id)) * weight_of(link, d);

		/* A sum, so that the order of the options does not matter. */
		ids += id;
		reserving += facts->reserves == 1 ? id : 0;
		urls += crc32c(guard->units[d].url, strlen(guard->units[d].url));
		link->keys[d] = (struct lock_keys){ facts->keys, facts->keys_count };
		if (options->cluster && facts->reserves == 1) {
			told_core.keyed |= UINT32_C(1) << d;
			told_core.keys_at = mono_min(told_core.keys_at, facts->keys_at);
		}
		told_core.is_by_hand &= is_by_hand(guard, facts);
		told_core.has_session |= facts->is_session;
		all_reserve &= facts->reserves == 1 && !facts->is_leaky;
		if (told_core.is_ready && (facts->paths_up == 0 ||
					   (!link->job && pr_io_is_renamed(guard->units[d].io)))) {
			told_core.is_ready = 0;
			link->missing = d;
		}
		if (clash_check(link->locks, &guard->units[d]) && !link->job) {
			told_core.is_barred = 1;
			link->why = guard->units[d].clash;
		}
	}
	told_core.seen = lock_digest(ids, urls);
	told_core.reserving = reserving ? lock_digest(reserving, urls) : 0;
	told_core.is_by_hand &= reserving != 0;
	told_core.is_handed = told_core.is_by_hand && guard->file.is_by_hand;
	told_core.digest = all_reserve ? told_core.seen : 0;
	/* The last release has not reached every disk yet. */
	if (guard->core.memory.is_dirty && !guard->core.memory.is_detached && !link->job)
		told_core.is_ready = 0;
	if (guard->core.memory.is_ejected) {
		told_core.is_barred = 1;
		if (link->why.rc != RC_STATE)
			guard_ejection_explain(&link->why);
	}
	return told_core;
}

void lock_guards_look(struct lockd_locks *locks)
{
	for (unsigned g = 0; g < locks->guards_count; g++)
		locks->guard_facts[g] = guard_look(&locks->guards[g]);
}

unsigned lock_guard_number(const struct lock_ask *ask)
{
	return ask->guard ? (unsigned)(ask->guard - ask->locks->guards) + 1 : 0;
}

struct lock_guard *lock_guard_find(struct lockd_locks *locks, const char *name)
{
	for (unsigned g = 0; g < locks->guards_count; g++)
		if (strcmp(locks->guards[g].guard->lock, name) == 0)
			return &locks->guards[g];
	return NULL;
}

json_t *lock_guards_json(struct lockd_locks *locks)
{
	json_t *array = json_array(), *is_ejected;
	const char *name;

	lock_guards_look(locks);
	for (unsigned g = 0; g < locks->guards_count; g++)
		json_array_append_new(array, guard_status_json(locks->guards[g].guard));
	json_object_foreach (locks->abandoned, name, is_ejected) {
		const char *state = json_is_true(is_ejected) ? "ejected" : "abandoned";
		const struct lock_guard *link = lock_guard_find(locks, name);

		if (link)
			json_object_set_new(json_array_get(array, (size_t)(link - locks->guards)),
					    "state", json_string(state));
		else
			json_array_append_new(array, json_pack("{s:s, s:s, s:[]}", "lock", name,
							       "state", state, "disks"));
	}
	return array;
}

int lock_guards_ejected(const struct lockd_locks *locks)
{
	int is_ejected = 0;
	const char *name;
	json_t *value;

	for (unsigned g = 0; g < locks->guards_count; g++)
		is_ejected |= locks->guards[g].guard->core.memory.is_ejected;
	json_object_foreach (locks->abandoned, name, value) {
		is_ejected |= json_is_true(value);
	}
	return is_ejected;
}

/* To `lock run`, if it holds the lock. A package has its own watch on its disks. */
static void paths_tell(void *context, const char *text)
{
	const struct lock_guard *link = context;

	for (struct lock_ask *ask = link->locks->asks; ask; ask = ask->next)
		if (ask->guard == link && ask->is_held && ask->call && ask->run &&
		    !lock_run_package(ask->run))
			rpc_call_progress(ask->call, "paths", json_pack("{s:s}", "text", text));
}

void lock_guards_report(struct lockd_locks *locks)
{
	struct hb_io *heartbeat = locks->lockd->heartbeat;

	for (unsigned g = 0; g < locks->guards_count; g++) {
		guard_paths_log(locks->guards[g].guard, paths_tell, &locks->guards[g]);
		guard_recall(locks->guards[g].guard);
	}
	if (lock_guards_ejected(locks) && heartbeat &&
	    !(hb_io_core(heartbeat)->slot.beat.flags & SLOT_FLAG_EJECTED))
		hb_io_event(heartbeat, &(struct hb_event){ .kind = HB_EVENT_EJECTED });
}

/* ---- what lockds with other options have left ---- */

static void abandoned_add(json_t *all, const char *key, int is_ejected)
{
	if (!json_is_true(json_object_get(all, key)) &&
	    json_object_set_new(all, key, json_boolean(is_ejected)))
		abort();
}

/* A dirty machine counts too: only that very guard can see whether it was ejected. */
static void former_found(const struct guard_former *former, void *context)
{
	struct lockd_locks *locks = context;
	const struct lock_guard *link = former->lock ? lock_guard_find(locks, former->lock) : NULL;
	const int is_ours = link && former->is_own_node;
	char text[HASH_TEXT_BYTES];

	if (is_ours && !former->is_ejected)
		return;
	if (!is_ours && former->lock && lock_name_ok(former->lock))
		abandoned_add(locks->abandoned, former->lock, former->is_ejected);
	for (unsigned d = 0; d < GUARD_DISKS_MAX && former->disks[d]; d++)
		abandoned_add(locks->abandoned_disks, hash_text(former->disks[d], text),
			      former->is_ejected);
}

int lock_abandoned_check(const struct lockd_locks *locks, const char *name, struct err *err)
{
	const json_t *is_ejected = json_object_get(locks->abandoned, name);
	struct err why;

	if (!is_ejected)
		return 0;
	if (json_is_true(is_ejected))
		guard_ejection_explain(&why);
	else
		err_set(&why, RC_STATE,
			"start lockd with its former --guard and --node, or reboot this machine",
			"this node has not given its data disks back, and may have been ejected");
	return err_set(err, why.rc, why.next, "lock %s: not got: %s", name, why.text);
}

/* ---- open and close ---- */

int lock_guards_open(struct lockd_locks *locks, struct err *err)
{
	static const struct guard_hooks hooks = { .read_term = term_ask,
						  .told = told,
						  .has_term = has_term };
	const struct lockd_options *options = &locks->lockd->options;

	locks->guards_count = 0;
	locks->guards = calloc(options->guards_count + 1, sizeof *locks->guards);
	locks->abandoned = json_object();
	locks->abandoned_disks = json_object();
	if (!locks->guards || !locks->abandoned || !locks->abandoned_disks)
		abort();
	for (unsigned i = 0; i < options->guards_count; i++) {
		struct lock_guard *link = &locks->guards[locks->guards_count];

		if (lock_guard_find(locks, options->guards[i].lock))
			continue;
		link->locks = locks;
		if (guard_open(locks->lockd, options->guards[i].lock, &hooks, link, &link->guard,
			       err))
			return err->rc;
		locks->guards_count++;
	}
	return guard_formers_each(locks->lockd, former_found, locks, err);
}

void lock_guards_close(struct lockd_locks *locks)
{
	for (unsigned g = 0; g < locks->guards_count; g++)
		guard_close(locks->guards[g].guard);
	free(locks->guards);
	json_decref(locks->abandoned);
	json_decref(locks->abandoned_disks);
}
