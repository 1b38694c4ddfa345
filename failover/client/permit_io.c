/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * permit_io.c - permits for units, and the drop-ins that demand them; see permit_io.h.
 */
#include "failover/client/permit_io.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/package_wire.h"
#include "host/cluster_file.h"
#include "host/file.h"

#define PERMITS "/run/holdfast/units/"
#define UNREAD PERMITS ".unread"
#define SYSTEMD "/run/systemd/system"
/* `systemctl revert` removes drop-ins from /etc/systemd/system and from SYSTEMD, but not from here. */
#define UNITS SYSTEMD ".attached/"
#define DROP_IN                                                                                    \
	".d/zz-holdfast.conf" /* the last one: an empty Assert...= in a later one would undo it */

const char *unit_id(const char *unit, char id[UNIT_NAME_BYTES])
{
	static const char *const suffixes[] = { ".service", ".socket", ".target",    ".timer",
						".path",    ".mount",  ".automount", ".swap",
						".slice",   ".scope",  ".device" };
	const char *suffix = ".service";

	for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++)
		if (strcmp(strrchr(unit, '.') ?: "", suffixes[i]) == 0)
			suffix = "";
	snprintf(id, UNIT_NAME_BYTES, "%.*s%s", (int)unit_stem_length(unit), unit, suffix);
	return id;
}

/* systemd has this link from the start of a service to the end of its stop. To ask costs a hundred times more. */
int unit_is_seen_active(const char *name)
{
	char path[PATH_MAX], id[UNIT_NAME_BYTES];
	struct stat st;

	snprintf(path, sizeof path, "/run/systemd/units/invocation:%s", unit_id(name, id));
	return lstat(path, &st) == 0;
}

static int path_failed(const char *path, struct err *err)
{
	return err_set(err, RC_INTERNAL, "see df -i /run", "%.200s: %s", path, strerror(errno));
}

static int touch(const char *path, struct err *err)
{
	const int fd = folder_make(PERMITS, FOLDER_UNLISTED)
			       ? -1
			       : open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

	if (fd < 0)
		return path_failed(path, err);
	close(fd);
	return 0;
}

static const char *permit_path(const char *unit, char path[PATH_MAX])
{
	char id[UNIT_NAME_BYTES];

	snprintf(path, PATH_MAX, PERMITS "%s", unit_id(unit, id));
	return path;
}

int permit_give(const char *unit, struct err *err)
{
	char path[PATH_MAX];

	return touch(permit_path(unit, path), err);
}

int permit_withdraw(const char *unit, struct err *err)
{
	char path[PATH_MAX];

	if (unlink(permit_path(unit, path)) && errno != ENOENT && errno != ENAMETOOLONG)
		return path_failed(path, err);
	return 0;
}

int permit_is_given(const char *unit)
{
	char path[PATH_MAX];

	return access(permit_path(unit, path), F_OK) == 0;
}

static void drop_in_write(const char *id, const char *package, struct err *err)
{
	char path[PATH_MAX], conf[PATH_MAX], text[2 * PATH_MAX], old[sizeof text];

	snprintf(path, sizeof path, UNITS "%s" DROP_IN, id);
	snprintf(text, sizeof text,
		 "# packaged(8) has written this. The unit belongs to package %s, and starts only "
		 "with it.\n"
		 "[Unit]\n"
		 "IgnoreOnIsolate=yes\n"
		 "Wants=holdfast-handover.service\n"
		 "Before=holdfast-handover.service\n"
		 "AssertPathExists=|" PERMITS "%%n\n"
		 "AssertPathExists=|!%s\n",
		 package, cluster_file_path(conf, CLUSTER_FILE_APPLIED));
	if ((file_read(path, old, sizeof old) > 0 && strcmp(old, text) == 0) || touch(UNREAD, err))
		return;
	if (folder_make(UNITS, 0755) || folder_make_for(path, 0755) ||
	    file_replace(path, text, strlen(text)) || chmod(path, 0644))
		path_failed(path, err);
}

static void others_remove(const json_t *packages, struct err *err)
{
	glob_t all;

	if (glob(UNITS "*" DROP_IN, 0, NULL, &all) != 0)
		return;
	for (size_t i = 0; i < all.gl_pathc; i++) {
		char *path = all.gl_pathv[i];

		if (json_object_getn(packages, path + strlen(UNITS),
				     strlen(path) - strlen(UNITS DROP_IN)) ||
		    touch(UNREAD, err))
			continue;
		if (unlink(path))
			path_failed(path, err);
		rmdir(dirname(path));
	}
	globfree(&all);
}

int permits_demand(json_t *packages, int is_complete, struct err *err)
{
	const char *id;
	json_t *package;

	err->rc = 0;
	if (access(SYSTEMD, F_OK) != 0)
		return 0;
	json_object_foreach (packages, id, package) {
		drop_in_write(id, json_string_value(package), err);
	}
	if (is_complete)
		others_remove(packages, err);
	return err->rc;
}

int permits_need_reload(void)
{
	return access(UNREAD, F_OK) == 0;
}

void permits_reloaded(void)
{
	unlink(UNREAD);
}
