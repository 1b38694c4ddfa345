/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_twin_io.c - finds a twin: a data disk that has the identifier of the holder's, and is another (S12). See lock_io.h.
 *
 * At a takeover a twin looks like a target that has lost its keys. So a standby must tell them apart before:
 *  1. A disk is in doubt while it shows no key of another node.
 *  2. A take ends within the guard's patience. It leaves the holder's key on each disk, or the term ends.
 *  3. So a disk in doubt is a twin, once a living node has held the same term for longer than that.
 *  4. It stays one until the doubt ends. An empty file in the state folder tells the next lockd.
 * A target may lose its keys while the holder cannot reach it. That passes for a twin, which is safe.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "host/clock.h"
#include "lockd/locks/lock_io.h"

enum { READ_EVERY_MS = 2000 };

static const struct lock_guard_facts *facts_of(const struct lock_guard *link)
{
	return &link->locks->guard_facts[link - link->locks->guards];
}

/* Step 1; bit d: disk d. An operator who takes the disks by hand vouches for them. */
static uint32_t disks_in_doubt(const struct lock_guard *link)
{
	const uint64_t others = ~(UINT64_C(1) << (link->locks->lockd->options.node - 1));
	uint32_t disks = 0;

	for (unsigned d = 0; d < link->guard->units_count && !facts_of(link)->is_handed; d++) {
		const struct pr_facts *facts = pr_io_facts(link->guard->units[d].io);

		if (facts->reserves == 1 && !(lock_guard_registered(link->guard, facts) & others))
			disks |= UINT32_C(1) << d;
	}
	return disks;
}

/* ---- step 4 ---- */

static const char *mark_path(const struct lock_guard *link, unsigned disk, char path[PATH_MAX])
{
	return guard_twin_path(link->locks->lockd, pr_io_facts(link->guard->units[disk].io)->id,
			       path);
}

static int mark_write(const char *path, int is_twin)
{
	int fd;

	if (!is_twin)
		return unlink(path) && errno != ENOENT ? -1 : 0;
	fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	return fd < 0 ? -1 : close(fd);
}

/* What fails is told once, and tried again at each call. */
static void found_set(struct lock_guard *link, uint32_t found)
{
	struct lock_twins *twins = &link->twins;
	char path[PATH_MAX];

	for (unsigned d = 0; d < link->guard->units_count; d++) {
		const uint32_t bit = UINT32_C(1) << d;

		if (!((found ^ twins->marked) & bit))
			continue;
		if (mark_write(mark_path(link, d, path), (found & bit) != 0) == 0)
			twins->marked ^= bit;
		else if ((found ^ twins->found) & bit)
			daemon_log(DAEMON_WARN, "%s: %s; the next lockd may misjudge a data disk",
				   path, strerror(errno));
	}
	twins->found = found;
}

int lock_twin_check(struct lock_guard *link, unsigned disk, struct err *err)
{
	const struct pr_facts *facts = pr_io_facts(link->guard->units[disk].io);
	const uint32_t bit = UINT32_C(1) << disk;
	char path[PATH_MAX];

	if (link->locks->lockd->options.cluster && facts->reserves == 1 &&
	    !(link->twins.recalled & bit)) {
		link->twins.recalled |= bit;
		if (access(mark_path(link, disk, path), F_OK) == 0)
			link->twins.marked |= bit;
		link->twins.found |= link->twins.marked & bit;
	}
	return link->twins.found & bit
		       ? guard_twin_explain(facts->name, mark_path(link, disk, path), err)
		       : 0;
}

/* ---- steps 2 and 3 ---- */

static int lacks_key(const struct lock_guard *link)
{
	return lock_disks_same(link->twins.held, facts_of(link)->reserving) && disks_in_doubt(link);
}

/* With time for us to read the keys, and to see the holder fall silent. */
static int64_t key_due_ms(const struct lock_guard *link)
{
	const struct guard_config *config = &link->guard->core.config;

	return (int64_t)config->patience_ms + config->drain_ms +
	       link->locks->core.config.member_timeout_ms;
}

/* A detached package keeps its key too. */
static int has_living_holder(const struct lock_guard *link, uint32_t slot, uint64_t term,
			     const struct lock_term *said)
{
	const struct lockd_locks *locks = link->locks;
	struct lock_term held = *said;

	held.kind = LOCK_HELD;
	return (said->kind == LOCK_HELD || said->kind == LOCK_DETACHED) &&
	       said->node != locks->lockd->options.node &&
	       lock_core_verdict(&locks->core, locks->peers, facts_of(link), slot, term, &held)
			       .fate == LOCK_FATE_ALIVE;
}

static void term_read(uint64_t slot, const struct lock_slot_answer *answer, void *context)
{
	const struct lock_term *said = answer->rc == 0 && answer->term ? answer->told : NULL;
	struct lock_guard *link = context;
	const struct lockd_locks *locks = link->locks;
	struct lock_twins *twins = &link->twins;
	const mono_t now = clock_now();

	twins->read_at = now;
	if (said && strcmp(said->name, link->guard->lock) != 0) {
		twins->passed++;
		lock_twins_look(link);
		return;
	}
	twins->read_at = mono_add_ms(now, READ_EVERY_MS);
	twins->is_read = 1;
	twins->held = 0;
	if (said && has_living_holder(link, (uint32_t)slot, answer->term, said))
		twins->held = lock_term_disks(said);
	twins->is_examined |= answer->rc == 0 && facts_of(link)->is_ready && !twins->held;
	if (!said || said->kind != LOCK_HELD || !facts_of(link)->is_ready || !lacks_key(link) ||
	    lock_holder_state(&locks->core, said, locks->peers) != LOCK_PEER_ALIVE) {
		twins->term = 0;
	} else if (twins->term != answer->term) {
		twins->term = answer->term;
		twins->key_due = mono_add_ms(now, key_due_ms(link));
	} else if (mono_reached(now, twins->key_due)) {
		found_set(link, disks_in_doubt(link));
	}
}

void lock_twins_look(struct lock_guard *link)
{
	const struct lock_core *core = &link->locks->core;
	const uint32_t doubted = disks_in_doubt(link);
	struct lock_twins *twins = &link->twins;
	uint32_t slot;

	found_set(link, twins->found & doubted);
	if (link->job || (facts_of(link)->is_ready && doubted == twins->found)) {
		twins->is_examined = 1;
		twins->term = 0;
		return;
	}
	twins->is_examined &= facts_of(link)->is_ready;
	if (!core->incarnation || twins->passed >= core->config.slots ||
	    !mono_reached(clock_now(), twins->read_at))
		return;
	slot = (lock_name_slot(link->guard->lock, core->config.slots) + twins->passed) %
	       core->config.slots;
	twins->read_at = MONO_NEVER;
	lock_slot_read(link->locks->slots, slot, slot, term_read, link);
}

int lock_twin_is_suspected(const struct lock_guard *link)
{
	const struct lock_twins *twins = &link->twins;

	if (link->job)
		return 0;
	if (twins->found || twins->is_examined)
		return twins->found != 0;
	return twins->is_read ? lacks_key(link)
			      : mono_is_never(twins->read_at) && disks_in_doubt(link);
}
