/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * trace_io.c - the kernel's record that a package is on this machine; see trace_io.h.
 *
 * A trace is "BOOT-ID FOLDER", for nodes in namespaces share their control groups.
 */
#include "failover/client/trace_io.h"

#include <errno.h>
#include <string.h>

#include "cluster/client/keepers_io.h"
#include "failover/client/folder_io.h"
#include "failover/client/keeper_io.h"
#include "host/file.h"
#include "host/group.h"
#include "host/machine.h"

static int trace_make(const char *name, char trace[GROUP_NOTE_BYTES], struct err *err)
{
	char boot[MACHINE_BOOT_TEXT_BYTES];

	if (machine_boot_text(boot, err))
		return err->rc;
	snprintf(trace, GROUP_NOTE_BYTES, "%s %s/%s", boot, keepers_folder(), name);
	return 0;
}

int trace_leave(const char *name, const char *group, struct err *err)
{
	char trace[GROUP_NOTE_BYTES];
	int error;

	if (trace_make(name, trace, err))
		return err->rc;
	error = -group_owner_set(group, trace);
	if (error && error != ENOENT)
		return err_set(err, RC_INTERNAL, "check the memory of this machine",
			       "%s: cannot mark this control group: %s", group, strerror(error));
	return 0;
}

void trace_remove(const char *group)
{
	group_owner_set(group, "");
}

/* Returns 0, or -1 with errno. The keeper is ended, for it writes only what has changed. */
static int files_restore(const char *name, const char *group)
{
	char path[PATH_MAX];

	if (folder_make(keepers_folder(), FOLDER_UNLISTED) ||
	    folder_make(keeper_path(path, name, ""), 0700))
		return -1;
	if (keeper_lacks(name, "memory") &&
	    keeper_record_put(name, "memory", json_pack("{s:s}", "group", group)))
		return -1;
	if (!keeper_lacks(name, "report"))
		return 0;
	keeper_end(name);
	return keeper_file_put(name, "report", "");
}

struct search {
	char head[GROUP_NOTE_BYTES]; /* of the traces of this node */
	int error;
};

static int trace_read(const char *group, struct search *search, char trace[GROUP_NOTE_BYTES])
{
	const int error = -group_owner_get(group, trace, GROUP_NOTE_BYTES);

	if (error && error != ENODATA && error != ENOENT && error != ENODEV)
		search->error = error;
	return strncmp(trace, search->head, strlen(search->head)) == 0;
}

/* In a halt the trace goes before the files. So it is read again after them. */
static void group_look(const char *group, void *context)
{
	struct search *search = context;
	char trace[GROUP_NOTE_BYTES];
	const char *name = trace + strlen(search->head);

	if (trace_read(group, search, trace) &&
	    (keeper_lacks(name, "report") || keeper_lacks(name, "memory")) &&
	    trace_read(group, search, trace) && files_restore(name, group))
		search->error = errno;
}

int traces_restore(struct err *err)
{
	static int has_groups;
	struct search search = { .error = 0 };
	int error;

	if (!group_is_known())
		return 0;
	if ((!has_groups && group_begin(err)) || trace_make("", search.head, err))
		return err->rc;
	has_groups = 1;
	error = -group_each(group_look, &search) ?: search.error;
	if (error)
		return err_set(err, RC_INTERNAL,
			       "check the room in /run, and the limit of open files",
			       "cannot tell whether a package runs without its files: %s",
			       strerror(error));
	return 0;
}
