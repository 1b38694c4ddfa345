/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_undo_io.c - the proof that a unit's ExecStop= has run to its end (S1, S11). Caller: unit_io.c; see unit.h.
 *
 * A unit that remains after its exit may have added an address or an export. No process shows that. systemd skips ExecStop=
 * in many ways, and forgets how it has ended. So a drop-in adds two commands: the last of the start sets a mark, and the
 * last of the stop clears it. systemd gets to that one only if all commands before it have succeeded.
 * The mark is the mode of a file that is made before the start, so a full /run cannot keep it from being set. 0 means clear.
 * Many may kill an ExecStop=: the keeper, an unmount, the kernel. So a unit that counts this as a success is refused.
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
#define MARK "/bin/chmod 644 " MARKS
#define UNMARK "/bin/chmod 0 " MARKS

/* "+" runs them as root. With "-" they cannot fail the unit: a start that fails gets no ExecStop=.
 * A command that the timeout has cut short may still exit with 0. */
static const char drop_in[] =
	"# Holdfast has written this. The mode 644 shows that ExecStop= has not run to its end.\n"
	"[Service]\n"
	"ExecStartPost=-+" MARK "%n\n"
	"ExecStop=-+/bin/sh -c 'test $$SERVICE_RESULT = timeout || exec \"$$@\"' sh " UNMARK "%n\n";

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

int undo_is_owed(const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	return json_object_get(unmarked, name) ||
	       (stat(mark_path(name, path), &st) == 0 && st.st_mode & ACCESSPERMS);
}

void undo_forget(const char *name)
{
	char path[PATH_MAX];

	chmod(mark_path(name, path), 0);
}

struct stop {
	char shown[SHOWN_BYTES];
	int undoes;	    /* it remains after its exit, and has an ExecStop= of its own */
	int forgives;	    /* one of its own may be killed, and systemd goes on to ours */
	int has_unmark;	    /* systemd knows our command */
	int ends_by_unmark; /* and no other follows */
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

/* Each command of ExecStop= has a line. */
static int stop_show(const char *name, struct stop *stop, struct err *err)
{
	static const char key[] = "\nExecStop={";
	int has_own = 0;

	stop->forgives = stop->has_unmark = stop->ends_by_unmark = 0;
	if (unit_properties_show(
		    name,
		    "--property=RemainAfterExit,ExecStop,Type,GuessMainPID,PIDFile,"
		    "RootDirectory,RootImage,ActiveState,TemporaryFileSystem,BindPaths,"
		    "BindReadOnlyPaths,SuccessExitStatus",
		    stop->shown, err))
		return err->rc;
	if (strlen(stop->shown) + 2 >= SHOWN_BYTES)
		return err_set(err, RC_CONFIG, "move its commands into a script",
			       "ExecStop= of %.100s is too long", name);
	for (const char *at = stop->shown; (at = strstr(at, key));) {
		at += strlen(key);
		stop->ends_by_unmark = line_has(at, UNMARK);
		stop->has_unmark |= stop->ends_by_unmark;
		has_own |= !stop->ends_by_unmark;
		stop->forgives |= !stop->ends_by_unmark && line_has(at, " ; ignore_errors=yes ; ");
	}
	stop->forgives |= takes_signal_for_success(stop->shown);
	stop->undoes = has_own && strstr(stop->shown, "\nRemainAfterExit=yes\n");
	return 0;
}

static int forgiving_refuse(struct err *err)
{
	return err_set(err, RC_CONFIG,
		       "drop the \"-\", and signals in SuccessExitStatus=; let a script forgive",
		       "it would count a killed ExecStop= as a success");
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
			"it has RemainAfterExit=yes and a main process, whose end would skip its "
			"ExecStop=");
	if (strstr(shown, "\nRootDirectory=/") || strstr(shown, "\nRootImage=/"))
		return err_set(err, RC_CONFIG, "call chroot in its commands instead",
			       "it has a root of its own, where its ExecStop= cannot be watched");
	for (size_t i = 0; i < sizeof mounts / sizeof *mounts; i++) {
		const char *line = strstr(shown, mounts[i]);

		if (line && line[strlen(mounts[i])] != '\n')
			return err_set(err, RC_CONFIG, "call unshare in its commands instead",
				       "it has %s, under which its ExecStop= cannot be watched",
				       mounts[i] + 1);
	}
	return stop.forgives ? forgiving_refuse(err) : 1;
}

static int file_failed(const char *path, int rc, struct err *err)
{
	return err_set(err, RC_INTERNAL, "see df -i /run", "%.200s: %s", path, strerror(-rc));
}

static int drop_in_set(const char *name, int is_wanted, struct err *err)
{
	char path[PATH_MAX], id[UNIT_NAME_BYTES];
	int rc = 0;

	snprintf(path, sizeof path, "/run/systemd/system/%s.d/" DROP_IN, unit_id(name, id));
	if (is_wanted)
		rc = folder_make_for(path, 0755) ?: file_replace(path, drop_in, strlen(drop_in));
	if (rc)
		return file_failed(path, rc, err);
	if (is_wanted ? chmod(path, 0644) : unlink(path) && errno != ENOENT)
		return file_failed(path, -errno, err);
	return keeper_run((const char *const[]){ "systemctl", "daemon-reload", NULL }, NULL, 0, err)
		       ? err->rc
		       : 0;
}

/* An active unit may have started without the drop-in, or its command may have failed.
 * S1: nobody knows how one has stopped that has run without the drop-in. */
static int mark_prepare(const struct keeper *keeper, const char *name, const struct stop *stop,
			int has_run, struct err *err)
{
	const int is_owed = strstr(stop->shown, "\nActiveState=active\n") ||
			    strstr(stop->shown, "\nActiveState=reloading\n") ||
			    (has_run && !stop->has_unmark);
	char path[PATH_MAX];
	int rc = folder_make(MARKS, FOLDER_UNLISTED);

	if (!rc && (keeper_mark_make(keeper->package->name, mark_path(name, path)) ||
		    (is_owed && chmod(path, 0644))))
		rc = -errno;
	if (rc && (is_owed || stop->has_unmark))
		unmarked_note(name);
	return rc ? file_failed(MARKS, rc, err) : 0;
}

static int overruled(const char *name, const char *key, struct err *err)
{
	return err_set(err, RC_CONFIG, "see systemctl cat, and rename that drop-in",
		       "a drop-in after " DROP_IN " sets %s of %.100s", key, name);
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
		return stop.has_unmark ? drop_in_set(name, 0, err) : 0;
	if (mark_prepare(keeper, name, &stop, has_run, err))
		return err->rc;
	if (stop.forgives && has_run) {
		unmarked_note(name);
		return forgiving_refuse(err);
	}
	if (!stop.ends_by_unmark && (drop_in_set(name, 1, err) || stop_show(name, &stop, err)))
		return err->rc;
	if (!stop.ends_by_unmark)
		return overruled(name, "ExecStop=", err);
	if (unit_properties_show(name, "--property=ExecStartPost", stop.shown, err))
		return err->rc;
	return strstr(stop.shown, MARK) ? 0 : overruled(name, "ExecStartPost=", err);
}
