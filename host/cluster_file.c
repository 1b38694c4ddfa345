/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_file.c - the configuration in force on this node; see cluster_file.h.
 */
#include "host/cluster_file.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/lines.h"
#include "host/file.h"
#include "host/machine.h"
#include "host/trust.h"

#define UUID_PATH "/sys/class/dmi/id/product_uuid"

enum { NOTE_BYTES = 160 };

const char *cluster_file_path(char path[PATH_MAX], const char *name)
{
	const char *folder = getenv("HOLDFAST_STATE_DIR");

	snprintf(path, PATH_MAX, "%s/%s", folder && *folder ? folder : "/var/lib/holdfast", name);
	return path;
}

const char *cluster_file_package_path(char path[PATH_MAX], const char *package, const char *ending)
{
	char name[NAME_MAX + 1];

	snprintf(name, sizeof name, "packages/%s.%s", package, ending);
	return cluster_file_path(path, name);
}

int cluster_file_check_owner(const char *name, struct err *err)
{
	char path[PATH_MAX];
	struct err why;

	if (trust_check(cluster_file_path(path, name), TRUST_FILE, &why) != RC_CONFIG)
		return 0;
	*err = why;
	return RC_CONFIG;
}

int cluster_file_own_name(char *name, size_t size, struct err *err)
{
	char path[PATH_MAX];

	if (cluster_file_check_owner(CLUSTER_FILE_NAME, err))
		return err->rc;
	const ssize_t got = file_read(cluster_file_path(path, CLUSTER_FILE_NAME), name, size);

	if (got < 0 && errno != ENOENT)
		return err_set(err, RC_INTERNAL, NULL, "%s: %s", path, strerror(errno));
	if (got < 0) {
		machine_name(name, size);
		return 0;
	}
	if (lines_clean(path, name, &(size_t){ (size_t)got }, LINES_SETTINGS, err))
		return err->rc;
	name[strcspn(name, " \t\n")] = '\0';
	return 0;
}

static int self_find(struct cluster_file *file, struct err *err)
{
	char name[64];

	if (cluster_file_own_name(name, sizeof name, err))
		return err->rc;
	file->self = cluster_conf_node(&file->conf, name);
	if (!file->self)
		return err_set(err, RC_CONFIG,
			       "if it has another name there, see node-name in clusterd(8); if it "
			       "was taken out of the cluster: cmdeleteconf",
			       "%s: this node, %s, is not in it", file->path, name);
	return 0;
}

int cluster_file_check_name(const struct cluster_file *file, struct err *err)
{
	char name[64], path[PATH_MAX];

	if (cluster_file_own_name(name, sizeof name, err))
		return err->rc;
	if (cluster_conf_node(&file->conf, name) == file->self)
		return 0;
	return err_set(err, RC_CONFIG, "write its former name into that file",
		       "this node is %s, and now calls itself %s, by %s or its host name",
		       file->conf.nodes[file->self].name, name,
		       cluster_file_path(path, CLUSTER_FILE_NAME));
}

int cluster_file_load(struct cluster_file *file, const char *name, struct err *err)
{
	ssize_t got;

	file->self = 0;
	if (access(cluster_file_path(file->path, name), F_OK) != 0 && errno == ENOENT)
		return err_set(err, RC_STATE, "holdfast cluster create, or holdfast cluster join",
			       "this node is in no cluster: there is no %s", file->path);
	if (trust_check(file->path, TRUST_FILE, err))
		return err->rc;
	got = file_read(file->path, file->text, sizeof file->text);
	if (got < 0)
		return err_set(err, RC_INTERNAL, errno == EACCES ? "become root" : NULL, "%s: %s",
			       file->path, strerror(errno));
	return cluster_file_take(file, file->text, (size_t)got, err);
}

int cluster_file_take(struct cluster_file *file, const char *text, size_t bytes, struct err *err)
{
	file->bytes = bytes < sizeof file->text ? bytes : sizeof file->text - 1;
	memmove(file->text, text, file->bytes);
	file->text[file->bytes] = '\0';
	return cluster_conf_read(&file->conf, file->path, file->text, file->bytes, err)
		       ?: self_find(file, err);
}

static int note_make(char note[NOTE_BYTES], struct err *err)
{
	char path[PATH_MAX], uuid[64], folder[FOLDER_IDENTITY_BYTES];
	ssize_t got;

	if (folder_identify(cluster_file_path(path, "."), folder))
		return err_set(err, RC_INTERNAL, NULL, "%s: %s", path, strerror(errno));
	got = file_read(UUID_PATH, uuid, sizeof uuid);
	if (got < 0 && errno != ENOENT)
		return err_set(err, RC_INTERNAL, errno == EACCES ? "become root" : NULL,
			       "%s: cannot be read: %s", UUID_PATH, strerror(errno));
	if (got <= 0)
		snprintf(uuid, sizeof uuid, "none");
	snprintf(note, NOTE_BYTES, "uuid %.*s %s\n", (int)strcspn(uuid, "\n"), uuid, folder);
	return 0;
}

int cluster_file_check_machine(struct err *err)
{
	char path[PATH_MAX], here[NOTE_BYTES], noted[NOTE_BYTES];

	if (cluster_file_check_owner(CLUSTER_FILE_MACHINE, err))
		return err->rc;
	if (file_read(cluster_file_path(path, CLUSTER_FILE_MACHINE), noted, sizeof noted) < 0)
		return errno == ENOENT ? 0
				       : err_set(err, RC_INTERNAL, NULL, "%s: cannot be read: %s",
						 path, strerror(errno));
	if (note_make(here, err))
		return err->rc;
	/* Kernels have printed the UUID in either case. */
	if (folder_notes_agree(noted, here))
		return 0;
	return err_set(err, RC_CONFIG,
		       "only if it has replaced that machine for good: remove this file, and "
		       "systemctl start clusterd",
		       "%s: this machine runs on a copy of another one's disk", path);
}

int cluster_file_note_machine(struct err *err)
{
	char path[PATH_MAX], note[NOTE_BYTES];

	if (access(cluster_file_path(path, CLUSTER_FILE_MACHINE), F_OK) == 0)
		return cluster_file_check_machine(err);
	if (note_make(note, err))
		return err->rc;
	if (file_replace(path, note, strlen(note)) != 0)
		return err_set(err, RC_INTERNAL, "make room there", "%s: cannot be written: %s",
			       path, strerror(errno));
	return 0;
}

int cluster_file_note_name(const char *name, struct err *err)
{
	char path[PATH_MAX], line[CLUSTER_WORD_BYTES + 1];

	if (access(cluster_file_path(path, CLUSTER_FILE_NAME), F_OK) == 0)
		return 0;
	snprintf(line, sizeof line, "%s\n", name);
	if (file_replace(path, line, strlen(line)) != 0)
		return err_set(err, RC_INTERNAL, "make room there", "%s: cannot be written: %s",
			       path, strerror(errno));
	return 0;
}

int cluster_file_void(struct err *err)
{
	char path[PATH_MAX];
	const int fd = open(cluster_file_path(path, CLUSTER_FILE_APPLIED),
			    O_WRONLY | O_TRUNC | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	int rc = 0;

	if (fd < 0 ? errno != ENOENT : fsync(fd) != 0)
		rc = err_set(err, RC_INTERNAL, NULL, "%s: cannot be emptied: %s", path,
			     strerror(errno));
	if (fd >= 0)
		close(fd);
	return rc;
}

int cluster_file_remove(struct err *err)
{
	/* The applied file goes late, so that a removal that was cut short can be repeated. */
	static const char *const names[] = {
		CLUSTER_FILE_MEMBER, CLUSTER_FILE_MACHINE,   CLUSTER_FILE_SEEN,
		CLUSTER_FILE_FORMER, CLUSTER_FILE_KEYS_MARK, CLUSTER_FILE_KEYS,
		EVENT_FILE,	     EVENT_FILE_OLDER,	     CLUSTER_FILE_APPLIED,
		CLUSTER_FILE_NAME
	};
	char path[PATH_MAX];
	glob_t packages = { 0 };

	if (cluster_file_void(err))
		return err->rc;
	/* They may hold secrets, and must not be started by hand in another cluster. */
	if (glob(cluster_file_path(path, "packages/*.conf"), 0, NULL, &packages) == 0)
		for (size_t i = 0; i < packages.gl_pathc; i++)
			unlink(packages.gl_pathv[i]);
	globfree(&packages);
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (unlink(cluster_file_path(path, names[i])) != 0 && errno != ENOENT)
			return err_set(err, RC_INTERNAL, NULL, "%s: cannot be removed: %s", path,
				       strerror(errno));
	if (folder_sync_of(path) && errno != ENOENT)
		return err_set(err, RC_INTERNAL, "see dmesg", "%s: its removal cannot be saved: %s",
			       path, strerror(errno));
	return 0;
}

int cluster_file_has_changed(struct stat *seen)
{
	const struct stat before = *seen;
	char path[PATH_MAX];

	if (stat(cluster_file_path(path, CLUSTER_FILE_APPLIED), seen))
		memset(seen, 0, sizeof *seen);
	return seen->st_ino != before.st_ino || seen->st_size != before.st_size ||
	       seen->st_ctim.tv_sec != before.st_ctim.tv_sec ||
	       seen->st_ctim.tv_nsec != before.st_ctim.tv_nsec;
}

int cluster_file_differs(const struct cluster_file *file)
{
	char text[CLUSTER_CONF_BYTES_MAX + 2];
	const ssize_t got = file_read(file->path, text, file->bytes + 2);
	const int differs = got < 0 ? errno == ENOENT
				    : (size_t)got != file->bytes ||
					      memcmp(text, file->text, file->bytes) != 0;

	explicit_bzero(text, file->bytes + 2);
	return differs;
}
