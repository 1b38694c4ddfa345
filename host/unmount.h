/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * unmount.h - one round of unmounting a file system everywhere, and of signalling its users.
 *
 * Caller: device_free.c, which repeats the rounds.
 *
 * The *machine's* mounts are those in the namespaces of the caller and of process 1. A mount in
 * any other namespace is one of two things:
 *
 * - A *copy* came with the namespace, or by propagation, as in every sandbox of systemd. It goes
 *   with the machine's mount or is unmounted in place, and its processes are left alone.
 * - A *volume* was put there on purpose, as by `podman run -v` or BindPaths=. Its processes would
 *   go on writing into the underlying directory (S11). So all of them are users, and nothing is
 *   unmounted until they have ended.
 *
 * Nothing is unmounted lazily, for the unmount is what proves that nobody uses the mount.
 */
#ifndef HOLDFAST_UNMOUNT_H
#define HOLDFAST_UNMOUNT_H

#include "host/device_free.h"
#include "host/file_users.h"

/* What the rounds share. It begins as zeros, but for `options`. */
struct unmount_state {
	const struct free_options *options;
	int signal;	   /* for the users in this round; 0: none is searched for */
	char holders[256]; /* what this round has found in the way, for the error */

	struct {
		pid_t pid;
		int signal;
	} sent[FILE_USERS_MAX]; /* so that each process gets each signal once */
	size_t sent_count;
	char *places; /* an argz(3) of the directories that the machine has had it mounted on */
	size_t places_bytes;
	mono_t engines_done; /* until then, container engines may be unmounting their volumes */
};

/* Uses `number`, `point` and `origin` of the target. Returns false if it is mounted nowhere.
 * S1: a mount table that cannot be read counts as a mount. */
bool unmount_round(struct unmount_state *state, const struct free_target *target);

/* For a busy device that is in no mount table, as after `umount -l`: signal the users of its
 * files. */
void unmount_detached_round(struct unmount_state *state, const char *number);

/* Add to `holders`, if there is room. */
void unmount_holder_note(struct unmount_state *state, const char *kind, const char *name);

static inline void free_step_begin(const struct free_options *options, enum free_step step)
{
	if (options->step_begins)
		options->step_begins(step);
}

#endif
