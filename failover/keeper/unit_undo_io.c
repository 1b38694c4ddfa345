/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_undo_io.c - the proof that a unit's start has been undone (S1, S11). Caller: unit_io.c; see unit.h.
 *
 * A unit that remains after its exit may have added an address or an export. No process shows that. systemd skips ExecStop=
 * in many ways, also after a failed start, and forgets how it has ended. So a drop-in adds commands that set and clear a mark.
 * systemd gets to a command only if those before it in its list have succeeded.
 *
 *	BEGUN	set before the start; cleared after the unit's ExecStopPost=, or after its ExecStop= if it has only that
 *	STARTED	set after the start; cleared after its ExecStop=
 *
 * The mark is the mode of a file that is made before the start, so a full /run cannot keep it from being set. 0 means clear.
 * Many may kill a stop command: the keeper, an unmount, the kernel. So a unit that counts this as a success is refused.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/client/folder_io.h"
#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/file.h"

#define MARKS "/run/holdfast/units/started/"
#define DROP_IN "zz-holdfast-undo.conf"
#define CLEAR_UP "see systemctl status, and clear up before you start the package again"

enum { BEGUN = S_IRWXG | S_IRWXO, STARTED = S_IRWXU };

#define CHMOD(mode) "/bin/chmod " mode " " MARKS

/* "+" runs them as root. With "-" they cannot fail the unit. A command that the timeout has cut short may still exit with 0. */
#define SET(key, mode) key "=-+" CHMOD(mode) "%n\n"
#define CLEAR(key, mode)                                                                           \
	key "=-+/bin/sh -c 'test $$SERVICE_RESULT = timeout || exec \"$$@\"' sh " CHMOD(mode) "%n" \
											      "\n"
#define HEAD                                                                                       \
	"# Holdfast has written this. A mode other than 0 shows that the start has not been "      \
	"undone.\n"                                                                                \
	"[Service]\n" SET("ExecCondition", "go=r") SET("ExecStartPost", "644")

static const char drop_in_plain[] = HEAD CLEAR("ExecStop", "0");
static const char drop_in_post[] = HEAD CLEAR("ExecStop", "u=") CLEAR("ExecStopPost", "go=");

static const char *mark_path(const char *name, char path[PATH_MAX])
{
	char id[UNIT_NAME_BYTES];

	snprintf(path, PATH_MAX, MARKS "%s", unit_id(name, id));
	return path;
}

/* S1: the units that may have run, and that this call could not look at, or could not mark. */
static json_t *unmarked;

static void unmarked_note(const char *name)
{
	unmarked = unmarked ?: json_object();
	json_object_set_new(unmarked, name, json_true());
}

static mode_t mark_read(const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	if (json_object_get(unmarked, name))
		return STARTED | BEGUN;
	return stat(mark_path(name, path), &st) == 0 ? st.st_mode & ACCESSPERMS : 0;
}

int undo_knows_start(const char *name)
{
	return (mark_read(name) & STARTED) != 0;
}

int undo_check(const char *name, struct err *err)
{
	const mode_t mark = mark_read(name);

	if (mark & STARTED)
		return err_set(err, NOT_UNDONE, CLEAR_UP,
			       "ExecStop= of %.100s has failed, or is not known to have run", name);
	if (mark & BEGUN)
		return err_set(err, NOT_UNDONE, CLEAR_UP,
			       "no ExecStopPost= of %.100s has run to its end and undone its start",
			       name);
	return 0;
}

void undo_forget(const char *name)
{
	char path[PATH_MAX];

	chmod(mark_path(name, path), 0);
}

/* The commands of one key, such as ExecStop=. */
struct commands {
	int has_own;	  /* of the unit */
	int forgives;	  /* one of those may be killed, and systemd goes on to the next */
	int has_ours;	  /* of the drop-in */
	const char *last; /* its line; "" if there is none */
};

struct stop {
	char shown[SHOWN_BYTES];
	int undoes;	     /* it remains after its exit, and has stop commands of its own */
	int has_post;	     /* one of them is an ExecStopPost= */
	int forgives;	     /* one of them may be killed, and systemd goes on to ours */
	int has_drop_in;     /* systemd knows a command of ours */
	const char *lacking; /* a key where our command is missing or out of place; NULL: none */
};

/* A signal is shown by its name. A shell adds 128 to the signal that has ended its command. */
static int takes_signal_for_success(const char *shown)
{
	struct names names;

	FOR_EACH_NAME (status, &names, shown, "\nSuccessExitStatus=") {
		char *end;

		if (strtoul(status, &end, 10) > 128 || *end)
			return 1;
	}
	return 0;
}

static int line_has(const char *line, const char *text)
{
	return memmem(line, strcspn(line, "\n"), text, strlen(text)) != NULL;
}

/* Each command has a line that begins with `key`. */
static struct commands commands_read(const char *shown, const char *key)
{
	struct commands commands = { .last = "" };

	for (const char *at = shown; (at = strstr(at, key));) {
		commands.last = at += strlen(key);
		if (line_has(at, MARKS)) {
			commands.has_ours = 1;
			continue;
		}
		commands.has_own = 1;
		commands.forgives |= line_has(at, " ; ignore_errors=yes ; ");
	}
	return commands;
}

static int stop_show(const char *name, struct stop *stop, struct err *err)
{
	const char *shown = stop->shown;
	struct commands first, post;

	if (unit_properties_show(name,
				 "--property=RemainAfterExit,ExecCondition,ExecStartPost,ExecStop,"
				 "ExecStopPost,Type,GuessMainPID,PIDFile,RootDirectory,RootImage,"
				 "ActiveState,TemporaryFileSystem,BindPaths,BindReadOnlyPaths,"
				 "SuccessExitStatus",
				 stop->shown, err))
		return err->rc;
	if (strlen(shown) + 2 >= SHOWN_BYTES)
		return err_set(err, RC_CONFIG, "move them into a script",
			       "the commands of %.100s are too long: at most %d bytes", name,
			       SHOWN_BYTES);
	first = commands_read(shown, "\nExecStop={");
	post = commands_read(shown, "\nExecStopPost={");
	stop->undoes = (first.has_own || post.has_own) && strstr(shown, "\nRemainAfterExit=yes\n");
	stop->has_post = post.has_own;
	stop->forgives = first.forgives || post.forgives || takes_signal_for_success(shown);
	stop->has_drop_in = first.has_ours;
	if (!line_has(first.last, post.has_own ? CHMOD("u=") : CHMOD("0")))
		stop->lacking = "ExecStop=";
	else if (post.has_own && !line_has(post.last, MARKS))
		stop->lacking = "ExecStopPost=";
	else if (!commands_read(shown, "\nExecStartPost={").has_ours)
		stop->lacking = "ExecStartPost=";
	else if (!commands_read(shown, "\nExecCondition={").has_ours)
		stop->lacking = "ExecCondition=";
	else
		stop->lacking = NULL;
	return 0;
}

static int forgiving_refuse(struct err *err)
{
	return err_set(err, RC_CONFIG,
		       "drop the \"-\", and signals in SuccessExitStatus=; let a script forgive",
		       "it would count a killed stop command as a success");
}

int undo_is_needed(const char *name, struct err *err)
{
	static const char *const mounts[] = { "\nTemporaryFileSystem=", "\nBindPaths=",
					      "\nBindReadOnlyPaths=" };
	struct stop stop;
	const char *shown = stop.shown;

	if (stop_show(name, &stop, err))
		return err->rc;
	if (!stop.undoes)
		return 0;
	/* The unit that systemd makes of an init script has no main process. */
	if (!strstr(shown, "\nType=oneshot\n") &&
	    !(strstr(shown, "\nType=forking\n") && strstr(shown, "\nGuessMainPID=no\n") &&
	      !strstr(shown, "\nPIDFile=/")))
		return err_set(
			err, RC_CONFIG,
			"set RemainAfterExit=no, and undo its work in a unit with Type=oneshot",
			"it has RemainAfterExit=yes and a main process, after whose end nobody "
			"could tell whether its stop commands have run");
	if (strstr(shown, "\nRootDirectory=/") || strstr(shown, "\nRootImage=/"))
		return err_set(
			err, RC_CONFIG, "call chroot in its commands instead",
			"it has a root of its own, where its stop commands cannot be watched");
	for (size_t i = 0; i < sizeof mounts / sizeof *mounts; i++) {
		const char *line = strstr(shown, mounts[i]);

		if (line && line[strlen(mounts[i])] != '\n')
			return err_set(err, RC_CONFIG, "call unshare in its commands instead",
				       "it has %s, under which its stop commands cannot be watched",
				       mounts[i] + 1);
	}
	return stop.forgives ? forgiving_refuse(err) : 1;
}

static int file_failed(const char *path, struct err *err)
{
	return err_set(err, RC_INTERNAL, "see df and df -i of /run", "%.200s: %s", path,
		       strerror(errno));
}

/* `text` NULL: remove it. */
static int drop_in_set(const char *name, const char *text, struct err *err)
{
	char path[PATH_MAX], id[UNIT_NAME_BYTES];

	snprintf(path, sizeof path, "/run/systemd/system/%s.d/" DROP_IN, unit_id(name, id));
	if (text ? folder_make_for(path, 0755) || file_replace(path, text, strlen(text)) ||
			    chmod(path, 0644)
		 : unlink(path) && errno != ENOENT)
		return file_failed(path, err);
	return keeper_run((const char *const[]){ "systemctl", "daemon-reload", NULL }, NULL, 0, err)
		       ? err->rc
		       : 0;
}

/* An active unit may have started without the drop-in, or its command may have failed.
 * S1: nobody knows how one has stopped that has run without the drop-in. */
static int mark_prepare(const struct keeper *keeper, const char *name, const struct stop *stop,
			int has_run, struct err *err)
{
	const int is_changing = strstr(stop->shown, "\nActiveState=activating\n") ||
				strstr(stop->shown, "\nActiveState=deactivating\n");
	const int is_owed = strstr(stop->shown, "\nActiveState=active\n") ||
			    strstr(stop->shown, "\nActiveState=reloading\n") ||
			    (stop->lacking && (has_run || is_changing));
	char path[PATH_MAX];

	if (!folder_make(MARKS, FOLDER_UNLISTED) &&
	    !keeper_mark_make(keeper->package->name, mark_path(name, path)) &&
	    !(is_owed && chmod(path, 0644)))
		return 0;
	file_failed(MARKS, err);
	if (is_owed || stop->has_drop_in)
		unmarked_note(name);
	return err->rc;
}

int undo_watch(const struct keeper *keeper, const char *name, int has_run, struct err *err)
{
	struct stop stop;

	if (stop_show(name, &stop, err)) {
		if (has_run)
			unmarked_note(name);
		return err->rc;
	}
	if (!stop.undoes)
		return stop.has_drop_in ? drop_in_set(name, NULL, err) : 0;
	if (mark_prepare(keeper, name, &stop, has_run, err))
		return err->rc;
	if (stop.forgives && has_run) {
		unmarked_note(name);
		return forgiving_refuse(err);
	}
	if (stop.lacking && (drop_in_set(name, stop.has_post ? drop_in_post : drop_in_plain, err) ||
			     stop_show(name, &stop, err)))
		return err->rc;
	if (stop.lacking)
		return err_set(err, RC_CONFIG, "see systemctl cat, and rename that drop-in",
			       "a drop-in after " DROP_IN " sets %s of %.100s", stop.lacking, name);
	return 0;
}
