/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * permit_io.c - permits for units, and the drop-ins that demand them; see permit_io.h.
 */
#include "failover/client/permit_io.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/package_wire.h"
#include "host/cluster_file.h"
#include "host/file.h"

#define PERMITS "/run/holdfast/units/"
#define UNREAD PERMITS ".unread"
/* `systemctl revert` removes drop-ins from /etc/systemd/system, but not from here. */
#define UNITS "/etc/systemd/system.attached/"
/* It sorts last, because an empty Assert...= in a later drop-in would undo it. */
#define DROP_IN ".d/zz-holdfast.conf"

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
	return err_set(err, RC_INTERNAL, "see that its file system is writable and has room",
		       "%.200s: %s", path, strerror(errno));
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

static void drop_in_write(const char *id, const char *text, struct err *err)
{
	static char old[64 * 1024];
	char path[PATH_MAX];

	snprintf(path, sizeof path, UNITS "%s" DROP_IN, id);
	if ((file_read(path, old, sizeof old) > 0 && strcmp(old, text) == 0) || touch(UNREAD, err))
		return;
	if (folder_make(UNITS, 0755) || folder_make_for(path, 0755) ||
	    file_replace(path, text, strlen(text)) || chmod(path, 0644))
		path_failed(path, err);
}

static void condition_write(const char *id, const char *package, struct err *err)
{
	char conf[PATH_MAX], text[2 * PATH_MAX];

	snprintf(text, sizeof text,
		 "# packaged(8) has written this. The unit belongs to package %s, and starts only "
		 "with it.\n"
		 "[Unit]\n"
		 "AssertPathExists=|" PERMITS "%%n\n"
		 "AssertPathExists=|!%s\n",
		 package, cluster_file_path(conf, CLUSTER_FILE_APPLIED));
	drop_in_write(id, text, err);
}

/* At a shutdown systemd then leaves the units running until the node has handed over. */
static void handover_order_write(json_t *packages, struct err *err)
{
	char *text = nullptr;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);
	const char *id;
	json_t *package;

	if (!out) {
		path_failed(HANDOVER_UNIT, err);
		return;
	}
	fputs("# packaged(8) has written this. It names the units of packages.\n[Unit]\n", out);
	json_object_foreach (packages, id, package) {
		fprintf(out, "After=%s\n", id);
	}
	if (fclose(out) == 0)
		drop_in_write(HANDOVER_UNIT, text, err);
	else
		path_failed(HANDOVER_UNIT, err);
	free(text);
}

static void others_remove(const json_t *packages, struct err *err)
{
	glob_t all;

	if (glob(UNITS "*" DROP_IN, 0, NULL, &all) != 0)
		return;
	for (size_t i = 0; i < all.gl_pathc; i++) {
		char *path = all.gl_pathv[i];
		const bool is_needed = strcmp(path, UNITS HANDOVER_UNIT DROP_IN) == 0
					       ? json_object_size(packages) > 0
					       : json_object_getn(packages, path + strlen(UNITS),
								  strlen(path) -
									  strlen(UNITS DROP_IN)) !=
							 nullptr;

		if (is_needed || touch(UNREAD, err))
			continue;
		if (unlink(path))
			path_failed(path, err);
		rmdir(dirname(path));
	}
	globfree(&all);
	rmdir(UNITS);
}

int permits_demand(json_t *packages, int is_complete, struct err *err)
{
	const char *id;
	json_t *package;

	err->rc = 0;
	if (access("/run/systemd/system", F_OK) != 0)
		return 0;
	json_object_foreach (packages, id, package) {
		condition_write(id, json_string_value(package), err);
	}
	if (json_object_size(packages) > 0)
		handover_order_write(packages, err);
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
