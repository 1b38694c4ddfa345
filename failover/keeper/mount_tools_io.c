/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_tools_io.c - the command lines of fsck, mount and umount, and the replay of a journal; see mount_tools_io.h.
 */
#include "failover/keeper/mount_tools_io.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/mount_secret_io.h"
#include "failover/keeper/storage.h"
#include "failover/mount_options_wire.h"
#include "host/clock.h"

/* device_free() unmounts by system call, and would leave the entry in /run/mount/utab behind. */
#define NO_TABLE "--no-mtab"

enum {
	WORDS_MAX = 64,
	FSCK_CORRECTED = 3, /* the bits of fsck(8) that leave no error */
	REPLAY_REFUSED = 1, /* the exit status of holdfast-keeper --replay */
};

struct command {
	const char *argv[WORDS_MAX + 9];
	size_t count;
	char words[MOUNT_OPTIONS_BYTES];
};

static void word_add(struct command *command, const char *word)
{
	command->argv[command->count++] = word;
}

/* Once for a command. What is beyond WORDS_MAX stays one word, which the tool refuses. */
static void options_add(struct command *command, const char *options)
{
	char *rest = command->words;

	snprintf(command->words, sizeof command->words, "%s", options ? options : "");
	for (const char *word; (word = strsep(&rest, command->count < WORDS_MAX ? " \t" : ""));)
		if (word[0])
			word_add(command, word);
}

static void type_add(struct command *command, const struct resource *resource)
{
	if (!resource->fs.type || !resource->fs.type[0])
		return;
	word_add(command, "-t");
	word_add(command, resource->fs.type);
}

/* Else e2fsck demands a terminal. */
static int answers_questions(const struct command *command)
{
	for (size_t i = 0; i < command->count; i++)
		if (command->argv[i][0] == '-' && strpbrk(command->argv[i], "apyn"))
			return 1;
	return 0;
}

/* Returns the count of words if it is not among them. */
static size_t word_find(const struct command *command, const char *word)
{
	size_t at = 0;

	while (at < command->count && strcmp(command->argv[at], word) != 0)
		at++;
	return at;
}

/* In doubt it does. */
static int fsck_writes(const struct command *command)
{
	return word_find(command, "-n") == command->count &&
	       word_find(command, "-N") == command->count;
}

int journal_replay_here(const char *source, const char *journal, struct err *err)
{
	const int fd = fsopen("ext4", FSOPEN_CLOEXEC);
	int rc = 0;

	/* The superblock may say "panic", though the package's own options do not. */
	if (fd < 0 || fsconfig(fd, FSCONFIG_SET_STRING, "source", source, 0) ||
	    fsconfig(fd, FSCONFIG_SET_STRING, "errors", "remount-ro", 0) ||
	    (*journal && fsconfig(fd, FSCONFIG_SET_STRING, "journal_path", journal, 0)) ||
	    fsconfig(fd, FSCONFIG_CMD_CREATE, NULL, NULL, 0))
		rc = err_set(err, RC_STATE, "see dmesg",
			     "%.200s: the kernel cannot replay its journal: %s", source,
			     strerror(errno));
	if (fd >= 0)
		close(fd);
	return rc;
}

/* A program does it, so that it waits for the lease and ends with the package, as fsck does. */
int journal_replay(const char *source, struct err *err)
{
	json_auto_t *members = nullptr;
	char external[PATH_MAX] = "";
	const char *const argv[] = { "/proc/self/exe", "--replay", source, external, NULL };
	const struct launch launch = { .name = "the replay", .argv = argv, .is_quoted = 1 };
	const int journal = superblock_journal(source);
	int status;

	if (journal < 0)
		return err_set(err, RC_UNREACHABLE, "check the device",
			       "%.200s: its superblock cannot be read: %s", source,
			       strerror(-journal));
	if (journal == JOURNAL_CLEAN)
		return 0;
	/* The superblock has the number of an external journal on the node that made it. */
	members = copies_members(source);
	if (json_array_size(members))
		snprintf(external, sizeof external, "%s",
			 json_string_value(json_array_get(members, 0)));
	keeper_say("%.200s: the kernel replays its journal", source);
	status = launch_run(&launch, err);
	return status == 0 || (status == REPLAY_REFUSED && journal == JOURNAL_DIRTY) ? 0 : err->rc;
}

/* fsck passes on what follows "--", and would then have no device. */
static void device_add(struct command *command, const char *source)
{
	const size_t at = word_find(command, "--");

	memmove(&command->argv[at + 1], &command->argv[at],
		(command->count++ - at) * sizeof *command->argv);
	command->argv[at] = source;
}

int fsck_run(const struct resource *resource, const char *source, struct err *err)
{
	struct command command = { .argv = { "fsck", "-T" }, .count = 2 };
	int status;

	/* These check themselves when they are mounted. */
	if (resource->fs.type && options_have("xfs btrfs gfs2 ocfs2", resource->fs.type))
		return 0;
	type_add(&command, resource);
	options_add(&command, resource->fs.fsck_options);
	if (fsck_writes(&command) && journal_replay(source, err))
		return err->rc;
	if (!answers_questions(&command))
		word_add(&command, "-a");
	device_add(&command, source);
	call_try_begins();
	status = keeper_run(command.argv, NULL, 0, err);
	if (status > FSCK_CORRECTED)
		return err_set(err, RC_STATE, SEE_LOG, "%s: fsck has ended with status %d",
			       resource->name, status);
	return status < 0 ? status : 0;
}

int bind_begin(struct mount_bind *bind, const char *options, const char *directory, struct err *err)
{
	const int rc = mount_bind_begin(bind, options_bind(options) ? directory : NULL,
					options_follow_source(options));

	return rc ? err_set(err, RC_UNSUPPORTED, "it needs Linux 5.8, and a free mount namespace",
			    "%.200s: cannot make a bind mount: %s", directory, strerror(-rc))
		  : 0;
}

int bind_finish(struct mount_bind *bind, int status, struct err *err)
{
	const int rc = mount_bind_end(bind, status == 0);

	return rc ? err_set(err, RC_STATE, "see dmesg", "%.200s: cannot attach the bind mount: %s",
			    bind->point, strerror(-rc))
		  : status;
}

int mount_run(const struct keeper *keeper, const struct resource *resource, const char *source,
	      const char *handle, struct err *err)
{
	struct command command = { .argv = { "mount", NO_TABLE }, .count = 2 };
	char options[MOUNT_OPTIONS_BYTES];

	if (mount_secret_hide(keeper, resource, options, err))
		return err->rc;
	type_add(&command, resource);
	if (options[0] && options[0] != '-')
		word_add(&command, "-o");
	options_add(&command, options);
	if (handle)
		word_add(&command, "--no-canonicalize");
	word_add(&command, source);
	word_add(&command, handle ?: resource->fs.directory);
	for (uint32_t tries = 0;; tries++) {
		struct mount_bind bind;

		if (bind_begin(&bind, options, handle ? NULL : resource->fs.directory, err))
			return err->rc;
		call_try_begins();
		if (bind_finish(&bind, keeper_run(command.argv, NULL, 0, err), err) == 0)
			return 0;
		if (tries == keeper->package->mount_retries)
			return err->rc;
		clock_sleep_until(mono_add_ms(clock_now(), MOUNT_AGAIN_MS));
	}
}

/* S11: a lazy unmount would hide the users from the stop, and they would write on. */
static void lazy_drop(struct command *command)
{
	size_t kept = 1;

	for (size_t i = 1; i < command->count; i++) {
		char *word = command->words + (command->argv[i] - command->words), *flag;
		const int has_flags = word[0] == '-' && word[1] != '-';

		/* What follows t, O or N is their argument. */
		while (has_flags && *(flag = strpbrk(word, "ltON") ?: word) == 'l')
			memmove(flag, flag + 1, strlen(flag));
		if (strcmp(word, "-") != 0 && strncmp(word, "--l", 3) != 0)
			command->argv[kept++] = word;
	}
	while (command->count > kept)
		command->argv[--command->count] = NULL;
}

int umount_run(const struct resource *resource, const char *point, struct err *err)
{
	struct command command = { .argv = { "umount", NO_TABLE }, .count = 2 };

	options_add(&command, resource->fs.umount_options);
	lazy_drop(&command);
	word_add(&command, point);
	return keeper_run(command.argv, NULL, 0, err) ? err->rc : 0;
}
