/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * spare_io.c - keeps each package's file as packages/NAME.conf in the state folder, for a start without the cluster.
 * Beside it NAME.left has the nodes on which the package may have left something, if there are any.
 * NAME.detached has those on which it is detached, and .any.detached those that the log doubts.
 * When NAME.conf goes, so do NAME.log and NAME.log.1; on a node that was down, when it returns.
 * The records of starts by hand go once the log has those copies.
 * While one of these two marks waits for the disk, KEEPER_UNSAVED says so. That outlasts a restart of packaged (S1).
 * A mark for which the disk has no room is left empty, which stands for all nodes.
 *
 * Caller: the loop. A worker writes, so a slow or full disk delays nothing.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "cluster/client/keepers_io.h"
#include "failover/client/copy_text_io.h"
#include "failover/client/folder_io.h"
#include "failover/daemon/packaged.h"
#include "host/file.h"

enum { RETRY_MS = 60000 };

static struct {
	int is_outdated;
	bool was_made; /* `owed`, at least once */
	mono_t again_at;
	uv_work_t work;
	json_t *texts; /* by file name; the worker's while it is not NULL */
	char folder[PATH_MAX];
	json_t *owed; /* the newest texts, until the worker takes them; also after it has failed */
	int drops_records;
	bool drops_logs;
	long claims;	  /* keepers_claims() when that was decided */
	int lacks_a_mark; /* after the last work */
	int error;
} spares;

static int is_mark(const char *file)
{
	const char *ending = strrchr(file, '.') ?: "";

	return strcmp(ending, ".left") == 0 || strcmp(ending, ".detached") == 0;
}

/* S12: a start by hand may have come while the worker waited for the disk. Its claim comes before its record. */
static int is_spare(const char *file)
{
	const char *ending = strrchr(file, '.') ?: "";

	return strcmp(ending, ".conf") == 0 || is_mark(file) ||
	       (strcmp(ending, "." KEEPERS_BY_HAND) == 0 && spares.drops_records && !spares.error &&
		spares.claims == keepers_claims());
}

/* Call it before `file` is removed, so that a crash in between leaves no log behind for ever. */
static void logs_remove(int folder, const char *file)
{
	static const char *const endings[] = { ".log", ".log.1" };
	const char *ending = strrchr(file, '.');
	char log[NAME_MAX + 8];

	if (!spares.drops_logs || strcmp(ending, ".conf") != 0)
		return;
	for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
		snprintf(log, sizeof log, "%.*s%s", (int)(ending - file), file, endings[i]);
		if (unlinkat(folder, log, 0) && errno != ENOENT)
			spares.error = errno;
	}
}

static void others_remove(void)
{
	DIR *folder = opendir(spares.folder);
	const struct dirent *entry;
	int has_removed = 0;

	if (!folder) {
		spares.error = errno;
		return;
	}
	while ((entry = readdir(folder))) {
		if (!is_spare(entry->d_name) || json_object_get(spares.texts, entry->d_name))
			continue;
		has_removed = 1;
		logs_remove(dirfd(folder), entry->d_name);
		if (unlinkat(dirfd(folder), entry->d_name, 0) && errno != ENOENT)
			spares.error = errno;
	}
	if (has_removed && fsync(dirfd(folder)))
		spares.error = errno;
	closedir(folder);
}

static int unsaved_note(void)
{
	char path[PATH_MAX];

	return folder_make(keeper_path(path, KEEPER_UNSAVED, ""), 0700);
}

int spares_take_over(void)
{
	const int may_lack = spares.texts || spares.lacks_a_mark || spares.is_outdated ||
			     (spares.owed && !spares.again_at.ns);

	if (!may_lack || unsaved_note() == 0)
		return 0;
	daemon_log(DAEMON_WARN, "%s: %s; leftovers cannot be noted", keepers_folder(),
		   strerror(errno));
	return -1;
}

/* S1: an empty file needs no block, and outlasts a reboot. */
static void mark_empty(const char *path)
{
	const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	fsync(fd);
	close(fd);
}

static void work(uv_work_t *)
{
	char path[PATH_MAX + 64], old[PACKAGE_TEXT_MAX + 1];
	const char *name;
	json_t *text;

	spares.error = folder_make(spares.folder, 0700) ? errno : 0;
	spares.lacks_a_mark = 0;
	json_object_foreach (spares.texts, name, text) {
		snprintf(path, sizeof path, "%s/%s", spares.folder, name);
		if (file_read(path, old, sizeof old) >= 0 &&
		    strcmp(old, json_string_value(text)) == 0)
			continue;
		if (is_mark(name) && unsaved_note())
			spares.error = errno;
		if (file_replace(path, json_string_value(text), json_string_length(text))) {
			spares.error = errno;
			spares.lacks_a_mark |= is_mark(name);
			if (is_mark(name))
				mark_empty(path);
		}
	}
	others_remove();
}

static void worked(uv_work_t *, int)
{
	char path[PATH_MAX];

	if (!spares.lacks_a_mark && !spares.is_outdated && !spares.owed)
		rmdir(keeper_path(path, KEEPER_UNSAVED, ""));
	if (spares.error)
		daemon_log(DAEMON_WARN, "%s: %s; a start by hand would find an old file",
			   spares.folder, strerror(spares.error));
	if (spares.error && !spares.owed) {
		spares.owed = json_incref(spares.texts);
		spares.again_at = mono_add_ms(clock_now(), RETRY_MS);
	}
	json_decref(spares.texts);
	spares.texts = NULL;
}

void spares_outdate(void)
{
	spares.is_outdated = 1;
}

static int doubted_nodes(void)
{
	int nodes = 0;

	FOR_EACH_NAMED_NODE (n)
		nodes |= packaged.is_doubted[n] << (n - 1);
	return nodes;
}

static void nodes_note(const char *package, const char *ending, int nodes)
{
	char name[PACKAGE_NAME_BYTES + 16];

	snprintf(name, sizeof name, "%s.%s", package, ending);
	if (nodes)
		json_object_set_new(spares.owed, name, json_sprintf("%d\n", nodes));
}

/* Also while the worker is busy: once the node has halted, nothing tells what the log had. */
static void owed_make(void)
{
	char name[PACKAGE_NAME_BYTES + 8];

	spares.is_outdated = 0;
	spares.was_made = true;
	spares.again_at = (mono_t){ 0 };
	json_decref(spares.owed);
	spares.owed = json_object();
	nodes_note(KEEPER_ANY, "detached", doubted_nodes());
	FOR_EACH_PACKAGE (p, &packaged.world) {
		nodes_note(packaged.world.packages[p]->name, "left",
			   mirror_leftovers(&packaged.world.states[p]));
		nodes_note(packaged.world.packages[p]->name, "detached",
			   mirror_detached(&packaged.world.states[p]));
		snprintf(name, sizeof name, "%s.conf", packaged.world.packages[p]->name);
		json_object_set_new(spares.owed, name, json_string(packaged.texts[p]));
	}
}

void spares_settle(void)
{
	/* A halted clusterd may show an empty log. The last package may be gone before we start. */
	if ((spares.is_outdated || (!spares.was_made && packaged.version > 0)) &&
	    packaged.world.is_quorate)
		owed_make();
	if (!spares.owed || spares.texts || !is_due(spares.again_at))
		return;
	spares.claims = keepers_claims();
	spares.drops_records = packaged.world.is_quorate && hands_are_logged();
	spares.drops_logs = !log_has_unreadable(); /* such a package has no name here, but exists */
	spares.texts = spares.owed;
	spares.owed = NULL;
	cluster_file_path(spares.folder, "packages");
	uv_queue_work(&packaged.loop, &spares.work, work, worked);
}

static int files_note(json_t *sums, const char *ending, struct err *err)
{
	json_t *names = keepers_files(ending, err), *name;
	size_t i;

	if (!names)
		return err->rc;
	json_array_foreach (names, i, name) {
		json_object_set_new(sums, json_string_value(name),
				    json_integer(copy_text_sum_here(json_string_value(name))));
	}
	json_decref(names);
	return 0;
}

/* The checksums of all packages that have leftovers or are detached, by name. NULL with *err. */
static json_t *marked_list(struct err *err)
{
	json_t *sums = json_object();

	if (files_note(sums, "left", err) || files_note(sums, "detached", err)) {
		json_decref(sums);
		return NULL;
	}
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (mirror_leftovers(&packaged.world.states[p]) ||
		    mirror_detached(&packaged.world.states[p]))
			json_object_set_new(sums, packaged.world.packages[p]->name,
					    json_integer(mirror_sum(p)));
	return sums;
}

/* The mirror may be empty, or ahead of the files. */
void spares_leftovers_run(struct rpc_call *call)
{
	const char *name = member_text(call->request, "name");
	struct err ignored;
	const int p = mirror_find(name, &ignored);
	int nodes = p < 0 ? 0 : mirror_leftovers(&packaged.world.states[p]);
	int detached = p < 0 ? 0 : mirror_detached(&packaged.world.states[p]);
	struct err err;
	json_t *marked = marked_list(&err);

	if (!marked) {
		rpc_call_fail(call, &err);
		return;
	}
	if (cluster_conf_is_name(name)) {
		nodes |= (int)keeper_leftovers(name, packaged.self);
		detached |= (int)keeper_detached(name, packaged.self);
	}
	rpc_call_ok(call, json_pack("{s:i, s:i, s:i, s:b, s:I, s:o}", "doubted",
				    doubted_nodes() | (int)keeper_doubted(), "nodes", nodes,
				    "detached", detached, "traced",
				    cluster_conf_is_name(name) && !keeper_lacks(name, "text") &&
					    keepers_claims() < 0,
				    "checksum",
				    p < 0 ? copy_text_sum_here(name) : mirror_sum((unsigned)p),
				    "marked", marked));
}
