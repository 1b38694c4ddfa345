/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_memory.c - reads clusterd's memory; see cluster_memory.h.
 */
#include "host/cluster_memory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/machine.h"
#include "host/trust.h"

struct kept_file {
	uint32_t bytes;
	char text[CLUSTER_CONF_BYTES_MAX];
};

static const char *memory_path(char path[PATH_MAX])
{
	const char *socket = getenv(CLUSTERD_SOCKET_VARIABLE);

	snprintf(path, PATH_MAX, "%s.memory", socket && *socket ? socket : CLUSTERD_SOCKET);
	return path;
}

int clusterd_lease_read(struct clusterd_lease_times *lease)
{
	char path[PATH_MAX];
	const int fd = open(memory_path(path), O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	int is_read;

	if (fd < 0)
		return 0;
	is_read = pread(fd, lease, sizeof *lease, CLUSTERD_LEASE_AT) == sizeof *lease;
	close(fd);
	return is_read;
}

static int kept_file_counts(const char *applied)
{
	struct clusterd_lease_times lease;

	return clusterd_lease_read(&lease) &&
	       (mono_before(clock_now(), lease.until) ||
		(mono_before(clock_now(), lease.stop_by) && access(applied, F_OK) == 0));
}

/* Returns 1, or 0 if this boot has no text that root alone could write, or an rc. */
static int kept_file_read(struct kept_file kept[2], struct err *err)
{
	char path[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES], its[sizeof boot];
	int fd, is_read;

	if (machine_boot_text(boot, err))
		return err->rc;
	fd = trust_open(memory_path(path), TRUST_FILE, err);
	if (fd < 0 && (err->rc == RC_CONFIG || errno == ENOENT))
		return err->rc = 0;
	if (fd < 0)
		return err_set(err, RC_INTERNAL, "try again", "%.300s: %s", path, strerror(errno));
	is_read = read(fd, its, sizeof its) == sizeof its && strncmp(boot, its, sizeof boot) == 0;
	/* clusterd may be writing the text. It does so at most once before it executes itself anew. */
	do
		for (int i = 0; i < 2; i++)
			is_read = is_read && pread(fd, &kept[i], sizeof *kept, CLUSTERD_FILE_AT) ==
						     sizeof *kept;
	while (is_read && memcmp(&kept[0], &kept[1], sizeof *kept) != 0);
	close(fd);
	return is_read && kept->bytes && kept->bytes <= sizeof kept->text;
}

int clusterd_file_load(struct cluster_file *file, struct err *err)
{
	static struct kept_file kept[2];
	int rc = 0;

	if (kept_file_counts(cluster_file_path(file->path, CLUSTER_FILE_APPLIED)))
		rc = kept_file_read(kept, err);
	if (rc == 1)
		rc = cluster_file_take(file, kept->text, kept->bytes, err);
	else if (rc == 0)
		rc = cluster_file_load(file, CLUSTER_FILE_APPLIED, err);
	explicit_bzero(kept, sizeof kept);
	return rc;
}
