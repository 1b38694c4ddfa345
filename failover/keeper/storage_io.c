/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * storage_io.c - the guarded disks of a package, and its marks; see storage.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/client/device_name_io.h"
#include "failover/client/folder_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "host/device_free.h"
#include "host/file.h"

unsigned storage_guards(const struct keeper *keeper)
{
	return package_guards(keeper->package, keeper->conf);
}

/* The block device of a guarded disk, or what may be one when it appears; NULL: it has none. */
static const char *device_of(const struct cluster_conf *conf, unsigned g)
{
	static char nodes[CLUSTER_GUARDS_MAX][DEVICE_NODE_BYTES];
	const char *url = conf->guards[g].url;
	struct stat found;

	if (url[0] != '/')
		return NULL;
	if (device_of_generic(url, nodes[g]) == 0)
		return nodes[g];
	return stat(url, &found) != 0 || S_ISBLK(found.st_mode) ? url : NULL;
}

static unsigned devices_list(const struct keeper *keeper, int with_bases,
			     const char *paths[CLUSTER_GUARDS_MAX])
{
	unsigned count = 0;

	for (unsigned g = 0; g < keeper->conf->guards_count; g++) {
		const char *lock = keeper->conf->guards[g].lock;
		const int is_wanted = with_bases ? package_runs_with(keeper->package, lock)
						 : strcmp(lock, keeper->package->name) == 0;

		if (is_wanted && (paths[count] = device_of(keeper->conf, g)))
			count++;
	}
	return count;
}

unsigned storage_devices(const struct keeper *keeper, const char *paths[CLUSTER_GUARDS_MAX])
{
	return devices_list(keeper, 0, paths);
}

unsigned storage_devices_with_bases(const struct keeper *keeper,
				    const char *paths[CLUSTER_GUARDS_MAX])
{
	return devices_list(keeper, 1, paths);
}

void storage_nodes_each(const struct keeper *keeper, void (*found)(const char *node, void *context),
			void *context)
{
	char disks[CLUSTER_GUARDS_MAX][DEVICE_NUMBER_BYTES] = { "" }, node[DEVICE_NODE_BYTES];
	const char *paths[CLUSTER_GUARDS_MAX];
	const unsigned count = storage_devices_with_bases(keeper, paths);
	struct err ignored;

	for (unsigned i = 0; i < count; i++)
		if (device_number(paths[i], disks[i], &ignored) == 0 &&
		    device_node(disks[i], node) == 0)
			found(node, context);
	devices_on_each(disks, count, found, context);
}

uint64_t storage_writes(const struct keeper *keeper)
{
	const char *paths[CLUSTER_GUARDS_MAX];
	char number[DEVICE_NUMBER_BYTES];
	uint64_t sectors = 0;
	struct err ignored;

	for (unsigned i = storage_devices(keeper, paths); i-- > 0;)
		if (device_number(paths[i], number, &ignored) == 0)
			sectors += device_writes(number);
	return sectors;
}

int storage_refresh(const struct keeper *keeper, struct err *err)
{
	const char *paths[CLUSTER_GUARDS_MAX];
	const unsigned count = storage_devices_with_bases(keeper, paths);

	/* What is mounted was refreshed before that. */
	for (unsigned i = 0; i < count; i++)
		if (access(paths[i], F_OK) == 0 && device_is_free(paths[i], err) != RC_BUSY &&
		    device_refresh(paths[i], err))
			return err->rc;
	return 0;
}

int storage_owner_check(const struct keeper *keeper, const char *path, struct err *err)
{
	json_t *ids = device_disk_ids(path);
	int rc = 0;

	for (unsigned g = 0; ids && rc == 0 && g < keeper->conf->guards_count; g++) {
		const char *lock = keeper->conf->guards[g].lock;
		json_t *of_guard = package_runs_with(keeper->package, lock)
					   ? NULL
					   : device_disk_ids(keeper->conf->guards[g].url);

		if (device_ids_overlap(ids, of_guard, 1))
			rc = err_set(err, RC_CONFIG,
				     "give the package that name, or change that GUARDED_DISK",
				     "%s: is guarded for %s", path, lock);
		json_decref(of_guard);
	}
	json_decref(ids);
	return rc;
}

static int number_lies_on(const char *number, const char *const *paths, unsigned count)
{
	char disks[CLUSTER_GUARDS_MAX][DEVICE_NUMBER_BYTES] = { "" };
	struct err ignored;

	for (unsigned i = 0; i < count; i++)
		device_number(paths[i], disks[i], &ignored);
	return device_lies_on(number, disks, count);
}

int storage_lies_on(const char *path, const char *const *paths, unsigned count)
{
	char number[DEVICE_NUMBER_BYTES];
	struct err ignored;

	return device_number(path, number, &ignored) == 0 && number_lies_on(number, paths, count);
}

int storage_is_guarded(const struct keeper *keeper, const char *path)
{
	const char *paths[CLUSTER_GUARDS_MAX];

	return storage_lies_on(path, paths, storage_devices(keeper, paths));
}

int storage_number_is_guarded(const struct keeper *keeper, const char *number)
{
	const char *paths[CLUSTER_GUARDS_MAX];

	return number_lies_on(number, paths, storage_devices(keeper, paths));
}

bool storage_node_is(const char *node, const char *number)
{
	char found[DEVICE_NUMBER_BYTES];
	struct err ignored;

	return device_number(node, found, &ignored) == 0 && strcmp(found, number) == 0;
}

int storage_free(const struct keeper *keeper, struct free_target *targets, size_t count,
		 struct err *err)
{
	constexpr uint32_t GRACE_MS = 1000;
	constexpr uint32_t TRY_MS = 3000;
	constexpr uint32_t LIMIT_MS = 15000;
	const uint32_t limit_ms = GRACE_MS + TRY_MS * (keeper->package->umount_retries + 1);
	const struct free_options options = { .grace_ms = GRACE_MS,
					      .limit_ms = MIN(limit_ms, LIMIT_MS) };
	const int log = log_open(O_WRONLY);

	/* device_free() reports on stderr what it signals and unmounts. */
	dup2(log, STDERR_FILENO);
	close(log);
	device_free(targets, count, &options);
	for (size_t i = 0; i < count; i++)
		if (targets[i].err.rc) {
			*err = targets[i].err;
			return err->rc;
		}
	return 0;
}

/* "state.N" for resource N, and "state.0" for the package's lock. */
static const char *mark_file(const struct keeper *keeper, const struct resource *resource)
{
	return keeper_numbered("state", resource ? item_of(keeper, resource) : 0);
}

int storage_mark(const struct keeper *keeper, const struct resource *resource, const char *text,
		 struct err *err)
{
	if (keeper_file_put(keeper->package->name, mark_file(keeper, resource), text))
		return err_set(err, RC_INTERNAL, "make room there", "%.256s: %s", keeper->folder,
			       strerror(errno));
	return 0;
}

/* S1: a mark that cannot be read just now is not a missing one. */
int storage_marked(const struct keeper *keeper, const struct resource *resource, char *text,
		   size_t size)
{
	char path[PATH_MAX];

	keeper_path(path, keeper->package->name, mark_file(keeper, resource));
	if (file_read_await(path, text, size) < 0)
		text[0] = '\0';
	return text[0] != '\0';
}

void storage_unmark(const struct keeper *keeper, const struct resource *resource)
{
	char path[PATH_MAX];

	unlink(keeper_path(path, keeper->package->name, mark_file(keeper, resource)));
}
