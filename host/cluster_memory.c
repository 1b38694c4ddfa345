/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_memory.c - reads clusterd's memory; see cluster_memory.h.
 */
#include "host/cluster_memory.h"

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

/* clusterd may be writing the text, so it is read twice. Returns whether there is one. */
static int kept_file_read(struct kept_file kept[2])
{
	char path[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES], its[sizeof boot];
	struct err ignored;
	const int fd = trust_open(memory_path(path), TRUST_FILE, &ignored);
	int is_read;

	if (fd < 0)
		return 0;
	is_read = machine_boot_text(boot, &ignored) == 0 &&
		  read(fd, its, sizeof its) == sizeof its && strncmp(boot, its, sizeof boot) == 0;
	for (int i = 0; i < 2; i++)
		is_read = is_read &&
			  pread(fd, &kept[i], sizeof *kept, CLUSTERD_FILE_AT) == sizeof *kept;
	close(fd);
	return is_read && kept->bytes && kept->bytes <= sizeof kept->text &&
	       memcmp(&kept[0], &kept[1], sizeof *kept) == 0;
}

int clusterd_file_load(struct cluster_file *file, struct err *err)
{
	static struct kept_file kept[2];
	int rc;

	if (kept_file_counts(cluster_file_path(file->path, CLUSTER_FILE_APPLIED)) &&
	    kept_file_read(kept))
		rc = cluster_file_take(file, kept->text, kept->bytes, err);
	else
		rc = cluster_file_load(file, CLUSTER_FILE_APPLIED, err);
	explicit_bzero(kept, sizeof kept);
	return rc;
}
