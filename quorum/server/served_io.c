/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * served_io.c - the clusters that arbiterd serves, and their files; see arbiterd.h.
 *
 * A file gets all its room when it is made. After that single sectors are written in place, as on a lock
 * disk. So a full disk stops no decision, unless the file system copies on write.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <unistd.h>

#include "host/file.h"
#include "quorum/server/arbiterd.h"

#define SUFFIX ".area"

enum { PATH_BYTES = CLUSTER_NAME_BYTES + sizeof SUFFIX };

struct served *served_all;
static unsigned served_count;
static uint64_t served_origin;

/* Where the name is in the list, or belongs. */
static struct served **link_of(const char *name)
{
	struct served **link = &served_all;

	while (*link && strcmp((*link)->name, name) < 0)
		link = &(*link)->next;
	return link;
}

struct served *served_find(const char *name)
{
	struct served *cluster = *link_of(name);

	return cluster && strcmp(cluster->name, name) == 0 ? cluster : NULL;
}

struct served *served_new(const char *name, struct err *err)
{
	struct served *cluster = calloc(1, sizeof *cluster), **link = link_of(name);

	if (!cluster)
		abort();
	snprintf(cluster->name, sizeof cluster->name, "%s", name);
	if (strlen(name) >= sizeof cluster->name ||
	    !record_name_ok(cluster->name, sizeof cluster->name)) {
		err_set(err, RC_CONFIG, "give its CLUSTER_NAME", "that is no name of a cluster");
	} else if (served_count == SERVED_MAX) {
		err_set(err, RC_BUSY, "remove one, or run another arbiterd",
			"arbiterd: has %d clusters", SERVED_MAX);
	} else {
		cluster->state = SERVED_CHANGING;
		cluster->area.origin = served_origin;
		cluster->next = *link;
		*link = cluster;
		served_count++;
		return cluster;
	}
	free(cluster);
	return NULL;
}

void served_free(struct served *cluster)
{
	*link_of(cluster->name) = cluster->next;
	served_count--;
	explicit_bzero(cluster, sizeof *cluster);
	free(cluster);
}

/* ---- files ---- */

static const char *path_of(const struct served *cluster, char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%s" SUFFIX, cluster->name);
	return path;
}

int served_file_create(const struct served *cluster)
{
	uint8_t sectors[VIEW_SLOTS][RECORD_BYTES];
	char path[PATH_BYTES];

	netstore_header_out(sectors[0], &cluster->area, cluster->access);
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++)
		netstore_blank_out(sectors[n], cluster->area.identity, n);
	return file_replace(path_of(cluster, path), (const char *)sectors, sizeof sectors) ? errno
											   : 0;
}

/* It opens the file anew: a write to one that was removed or exchanged would be lost at the next start. */
int served_file_write(const struct served *cluster, const struct netstore_request *request)
{
	uint8_t wanted[RECORD_BYTES], found[RECORD_BYTES];
	char path[PATH_BYTES];
	int fd = open(path_of(cluster, path), O_RDWR | O_CLOEXEC), error = 0;

	if (fd < 0)
		return errno;
	netstore_header_out(wanted, &cluster->area, cluster->access);
	errno = EUCLEAN;
	if (pread(fd, found, sizeof found, 0) != sizeof found ||
	    memcmp(wanted, found, sizeof found) != 0 ||
	    pwrite(fd, request->record, RECORD_BYTES, (off_t)request->node * RECORD_BYTES) !=
		    RECORD_BYTES ||
	    fdatasync(fd))
		error = errno;
	close(fd);
	return error;
}

int served_file_remove(const struct served *cluster)
{
	char path[PATH_BYTES];

	return (unlink(path_of(cluster, path)) && errno != ENOENT) || folder_sync_of(path) ? errno
											   : 0;
}

/* NULL, or what is wrong. */
static const char *file_load(struct served *cluster)
{
	uint8_t data[NETSTORE_FILE_BYTES + 1];
	char path[PATH_BYTES];
	int fd = open(path_of(cluster, path), O_RDONLY | O_CLOEXEC | O_NONBLOCK), rc;
	ssize_t bytes = -1;

	if (fd < 0)
		return strerror(errno);
	/* The cache may hold what a killed predecessor did not flush, or failed to. */
	if (fsync(fd) == 0) {
		posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
		bytes = read(fd, data, sizeof data);
	}
	rc = errno;
	close(fd);
	if (bytes < 0)
		return strerror(rc);
	rc = netstore_file_in(data, (size_t)bytes, &cluster->area, cluster->access);
	if (rc == RC_UNSUPPORTED)
		return "its file is of another version";
	return rc ? "its file is damaged" : NULL;
}

/* S12: a copy would break each tie a second time. A file of an earlier version has no origin yet. Returns as file_load(). */
static const char *origin_settle(struct served *cluster, int adopts)
{
	uint8_t header[RECORD_BYTES];
	char path[PATH_BYTES];
	int fd, error = 0;

	if (cluster->area.origin == served_origin)
		return NULL;
	if (cluster->area.origin && !adopts)
		return "its file is a copy, or was made on another machine";
	cluster->area.origin = served_origin;
	netstore_header_out(header, &cluster->area, cluster->access);
	fd = open(path_of(cluster, path), O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return strerror(errno);
	errno = EIO;
	if (pwrite(fd, header, sizeof header, 0) != sizeof header || fdatasync(fd))
		error = errno;
	close(fd);
	if (error)
		return strerror(error);
	daemon_log(DAEMON_INFO, "cluster %s: its file belongs to this server now", cluster->name);
	return NULL;
}

static void cluster_load(char *path, int adopts)
{
	struct served *cluster;
	const char *why;
	struct err err;

	path[strlen(path) - strlen(SUFFIX)] = '\0';
	cluster = served_new(path, &err);
	if (!cluster) {
		daemon_log(DAEMON_WARN, "%s" SUFFIX ": is left alone: %s", path, err.text);
		return;
	}
	why = file_load(cluster) ?: origin_settle(cluster, adopts);
	cluster->state = why ? SERVED_DOWN : SERVED_UP;
	if (!why)
		return;
	snprintf(cluster->why, sizeof cluster->why, "%s", why);
	daemon_log(DAEMON_FAULT,
		   "cluster %s: is not served: %s; see DAMAGE and MOVING in arbiterd(8)", path,
		   why);
}

int served_load(uint64_t origin, int adopts, struct err *err)
{
	glob_t found;
	int rc;

	served_origin = origin;
	if (glob("*" SUFFIX ".*" FILE_NEW_SUFFIX, GLOB_PERIOD, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++)
			unlink(found.gl_pathv[i]);
	globfree(&found);
	rc = folder_sync_of(".") ?: glob("*" SUFFIX, GLOB_ERR | GLOB_PERIOD, NULL, &found);
	if (rc == GLOB_NOMATCH)
		return 0;
	if (rc)
		return err_set(err, RC_INTERNAL, "check its mode and its disk",
			       "its folder cannot be read: %s", strerror(errno));
	for (size_t i = 0; i < found.gl_pathc; i++)
		cluster_load(found.gl_pathv[i], adopts);
	globfree(&found);
	return 0;
}
