/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_io.c - start a keeper, give it orders, read its reports; see keeper_io.h.
 */
#include "failover/client/keeper_io.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster/client/keepers_io.h"
#include "failover/client/folder_io.h"
#include "host/clock.h"
#include "host/cluster_file.h"
#include "host/file.h"
#include "host/group.h"
#include "host/json.h"
#include "host/program.h"
#include "host/trust.h"

enum { AFTER_END_MS = 200, KILL_MS = 500, KILL_AGAIN_MS = 5 };

static const struct field order_fields[] = {
	FIELD(struct keeper_order, wanted),
	FIELD(struct keeper_order, proven),
	FIELD(struct keeper_order, epoch),
	FIELD(struct keeper_order, stop_by),
	FIELD(struct keeper_order, is_maintained),
	FIELD(struct keeper_order, is_by_hand),
	FIELD(struct keeper_order, resets),
	FIELD(struct keeper_order, halt_reason),
	FIELD(struct keeper_order, reset_service),
	FIELD(struct keeper_order, was_promoted),
	FIELD(struct keeper_order, drain_ms),
	FIELD(struct keeper_order, trusts_ids),
	FIELD(struct keeper_order, is_diskless),
	FIELD(struct keeper_order, is_baseless),
	FIELD(struct keeper_order, detaches),
	FIELD(struct keeper_order, is_base),
	FIELD(struct keeper_order, is_needed),
	FIELD(struct keeper_order, cycle),
	{ 0 },
};

static json_t *children; /* the pids of keepers that this process must reap */

static struct {
	int fd, root;
	json_t *names; /* by watch descriptor */
	int is_in_doubt;
	uv_poll_t poll;
	uv_timer_t after_end;
	void (*changed)(const char *name);
} watch;

static int folder_failed(const char *name, struct err *err)
{
	char path[PATH_MAX];
	const int error = errno;

	return err_set(err, RC_INTERNAL, "it needs root, and room in that file system", "%s: %s",
		       keeper_path(path, name, ""), strerror(error));
}

/* 0: no keeper lives. -1: one does, but its pid is not known. */
static pid_t keeper_pid(const char *name)
{
	char path[PATH_MAX];
	struct flock lock = { .l_type = F_WRLCK };
	const int fd = open(keeper_path(path, name, "alive"), O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT ? 0 : -1;
	fcntl(fd, F_OFD_GETLK, &lock);
	close(fd);
	if (lock.l_type == F_UNLCK)
		return 0;
	return lock.l_pid > 0 ? lock.l_pid : -1;
}

static void folder_empty(const char *name, const char *spared)
{
	char path[PATH_MAX];
	DIR *folder = opendir(keeper_path(path, name, ""));
	const struct dirent *entry;

	if (!folder)
		return;
	unlinkat(dirfd(folder), "report", 0);
	while ((entry = readdir(folder)))
		if (strcmp(entry->d_name, spared) != 0)
			unlinkat(dirfd(folder), entry->d_name, 0);
	closedir(folder);
}

static void folder_remove(const char *name)
{
	char path[PATH_MAX];

	/* Its lock keeps a start out, so it goes last. */
	folder_empty(name, "alive");
	unlink(keeper_path(path, name, "alive"));
	rmdir(keeper_path(path, name, ""));
}

/* Lock the file `alive`, as a keeper does. Returns its descriptor, or -1 and errno (EAGAIN:
 * somebody else has it). */
static int alive_lock(const char *name)
{
	struct flock both = { .l_type = F_WRLCK }, second = { .l_type = F_UNLCK, .l_start = 1 };
	char path[PATH_MAX];
	const int fd = open(keeper_path(path, name, "alive"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	struct stat st;

	if (fd < 0 || (fcntl(fd, F_OFD_SETLK, &both) == 0 && fcntl(fd, F_OFD_SETLK, &second) == 0 &&
		       fstat(fd, &st) == 0 && st.st_nlink))
		return fd;
	close(fd);
	errno = EAGAIN;
	return -1;
}

/* ---- starting ---- */

static int keeper_spawn(const char *program, const char *name, int alive, struct err *err)
{
	char *const argv[] = { "holdfast-keeper", (char *)name, NULL };
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	pid_t pid;
	int error;

	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, alive, KEEPER_ALIVE_FD);
	for (int fd = 0; fd < KEEPER_ALIVE_FD; fd++)
		posix_spawn_file_actions_addopen(&files, fd, "/dev/null", O_RDWR, 0);
	posix_spawn_file_actions_addclosefrom_np(&files, KEEPER_ALIVE_FD + 1);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
	error = posix_spawn(&pid, program, &files, &attributes, argv, environ);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&files);
	if (error)
		return err_set(err, RC_INTERNAL, "check memory and the limit of processes",
			       "%s: cannot be started: %s", program, strerror(error));
	children = children ? children : json_array();
	json_array_append_new(children, json_integer(pid));
	return 0;
}

/* The report comes last: only with it is the package on this machine. */
static int folder_fill(const char *name, const char *text, const struct keeper_order *order,
		       struct err *err)
{
	const struct keeper_report first = { .state = COPY_STARTING, .text = "its keeper starts" };
	struct keeper_report former;
	char path[PATH_MAX];

	/* S11: the files are all that tells what is left. */
	if (keeper_read(name, &former, NULL) == 0 && former.state != COPY_HALTED)
		return err_set(err, RC_STATE, "halt it first",
			       "package %s: a former copy is still on this machine", name);
	folder_empty(name, "alive");
	if (mkfifo(keeper_path(path, name, "bell"), 0600) || keeper_file_put(name, "text", text) ||
	    keeper_record_put(name, "order", fields_pack(order_fields, order)) ||
	    keeper_record_put(name, "report", fields_pack(keeper_report_fields, &first)))
		return folder_failed(name, err);
	return 0;
}

int keeper_start(const char *name, const char *text, const struct keeper_order *order,
		 struct err *err)
{
	char path[PATH_MAX], program[PATH_MAX];
	int alive, rc;

	if (program_find("holdfast-keeper", program, err))
		return err->rc;
	if (!text && keeper_lacks(name, "report"))
		return err_set(err, RC_STATE, NULL, "package %s is not on this machine", name);
	if (mkdir(keeper_path(path, name, ""), 0700) && folder_make(path, 0700))
		return folder_failed(name, err);
	/* A keeper that cannot write its report would seem to start for ever. */
	if (text && keeper_lacks_room(path)) {
		errno = ENOSPC;
		return folder_failed(name, err);
	}
	alive = alive_lock(name);
	if (alive < 0 && errno == EAGAIN)
		return err_set(err, RC_BUSY, NULL, "package %s has a keeper on this machine", name);
	if (alive < 0)
		return folder_failed(name, err);
	rc = text ? folder_fill(name, text, order, err) : keeper_tell(name, order, err);
	if (rc == 0) {
		rc = keeper_spawn(program, name, alive, err);
		if (rc && text)
			folder_remove(name);
	}
	close(alive);
	return rc;
}

/* ---- orders and reports ---- */

int keeper_tell(const char *name, const struct keeper_order *order, struct err *err)
{
	if (keeper_record_put(name, "order", fields_pack(order_fields, order)))
		return folder_failed(name, err);
	keeper_ring(name);
	return 0;
}

int keeper_order_read(const char *name, struct keeper_order *order)
{
	memset(order, 0, sizeof *order);
	return keeper_record_read(name, "order", order_fields, order);
}

int keeper_read(const char *name, struct keeper_report *report, json_t **resources)
{
	/* In this order: the report of a dead keeper is its last. */
	const int is_alive = keeper_pid(name) != 0;
	json_t *record = keeper_record(name, "report");
	json_t *list = json_object_get(record, "resources");

	memset(report, 0, sizeof *report);
	if (!record && keeper_lacks(name, "report"))
		return RC_STATE;
	fields_unpack(keeper_report_fields, report, record);
	/* S1: what cannot be read has not halted. */
	if (!record || report->state >= COPY_STATES || report->failure >= FAILURES ||
	    report->halt_failure >= FAILURES)
		*report = (struct keeper_report){ .state = COPY_STARTING,
						  .is_unread = 1,
						  .text = "its report cannot be read" };
	report->is_alive = is_alive;
	if (resources)
		*resources = list ? json_incref(list) : json_array();
	json_decref(record);
	return 0;
}

char *keeper_text(const char *name)
{
	char path[PATH_MAX], *text;
	struct stat st;

	if (stat(keeper_path(path, name, "text"), &st))
		return NULL;
	text = malloc((size_t)st.st_size + 1);
	if (text && file_read(path, text, (size_t)st.st_size + 1) >= 0)
		return text;
	free(text);
	return NULL;
}

static unsigned nodes_read(const char *name, const char *ending)
{
	char path[PATH_MAX], text[16];

	/* S1: a file that makes no sense may name any node. */
	if (file_read(cluster_file_package_path(path, name, ending), text, sizeof text) >= 0)
		return (unsigned)strtoul(text, NULL, 10) ?: UINT16_MAX;
	return errno == ENOENT ? 0 : UINT16_MAX;
}

unsigned keeper_leftovers(const char *name, unsigned self)
{
	struct keeper_report report;
	unsigned nodes = nodes_read(name, "left");
	char path[PATH_MAX];

	if (access(keeper_path(path, KEEPER_UNSAVED, ""), F_OK) == 0)
		return UINT16_MAX;
	if (keeper_read(name, &report, NULL) == 0 && (report.has_leftovers || report.is_left))
		nodes |= 1U << (self - 1);
	return nodes;
}

unsigned keeper_detached(const char *name, unsigned self)
{
	char path[PATH_MAX];
	const int is_recorded = access(cluster_file_package_path(path, name, KEEPERS_BY_HAND),
				       F_OK) == 0 ||
				errno != ENOENT;

	return nodes_read(name, "detached") | (unsigned)is_recorded << (self - 1);
}

unsigned keeper_doubted(void)
{
	return nodes_read(KEEPER_ANY, "detached");
}

void keeper_end(const char *name)
{
	const pid_t pid = keeper_pid(name);
	const int fd = pid > 0 ? pidfd_open(pid, 0) : -1;

	if (fd < 0)
		return;
	if (keeper_pid(name) == pid)
		pidfd_send_signal(fd, SIGKILL, NULL, 0);
	close(fd);
}

void keeper_kill(const char *name)
{
	static int has_groups;
	const mono_t until = mono_add_ms(clock_now(), KILL_MS);
	struct err err;
	json_t *memory;
	const char *group;

	keeper_end(name);
	memory = keeper_record(name, "memory");
	group = member_text(memory, "group");
	has_groups = has_groups || group_begin(&err) == 0;
	while (((has_groups && group_name_ok(group) && group_kill(group) == GROUP_RUNNING) ||
		keeper_pid(name)) &&
	       !mono_reached(clock_now(), until))
		clock_sleep_until(mono_add_ms(clock_now(), KILL_AGAIN_MS));
	json_decref(memory);
}

int keeper_reports_are_same(const struct keeper_report *one, const struct keeper_report *other)
{
	json_t *first = fields_pack(keeper_report_fields, one);
	json_t *second = fields_pack(keeper_report_fields, other);
	const int are_same = json_equal(first, second);

	json_decref(first);
	json_decref(second);
	return are_same;
}

int keeper_forget(const char *name, const struct keeper_report *seen)
{
	const int alive = alive_lock(name);
	struct keeper_report now;
	int may_go;

	/* Without its folder there is nothing to forget. */
	if (alive < 0)
		return errno == ENOENT;
	may_go = keeper_read(name, &now, NULL) ||
		 (now.state == COPY_HALTED && keeper_reports_are_same(&now, seen));
	if (may_go)
		folder_remove(name);
	close(alive);
	return may_go;
}

void keeper_log_path(const char *name, const char *log_file, char *path, size_t size)
{
	char folder[PATH_MAX];

	if (log_file)
		snprintf(path, size, "%s", log_file);
	else
		snprintf(path, size, "%s/%s.log", cluster_file_path(folder, "packages"), name);
}

static int log_folder_open(const char *path, struct err *err)
{
	int is_foreign = 0;
	const int folder = trust_parent_open(path, 0, &is_foreign, NULL, err);

	if (!is_foreign)
		return folder;
	if (folder >= 0)
		close(folder);
	err_set(err, RC_CONFIG, "put it into a folder of root, such as /var/log",
		"%.200s: another user could place a file there, and read the log", path);
	errno = EPERM;
	return -1;
}

int keeper_log_check(const char *path, struct err *err)
{
	const int folder = log_folder_open(path, err);

	if (folder >= 0)
		close(folder);
	else if (err->rc == RC_CONFIG)
		return RC_CONFIG;
	return trust_check(path, TRUST_FILE, err);
}

int keeper_log_open(const char *path, int flags)
{
	const char *slash = strrchr(path, '/');
	struct err ignored;
	const int folder = log_folder_open(path, &ignored);
	struct stat st;
	int fd;

	if (folder < 0)
		return -1;
	fd = openat(folder, slash ? slash + 1 : path,
		    flags | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, 0600);
	close(folder);
	if (fd < 0 || (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1 &&
		       st.st_uid == geteuid()))
		return fd;
	close(fd);
	errno = EPERM;
	return -1;
}

/* ---- watching ---- */

static void folder_watch(const char *name)
{
	char path[PATH_MAX], key[16];
	const int number = inotify_add_watch(watch.fd, keeper_path(path, name, ""),
					     IN_MOVED_TO | IN_CLOSE_WRITE | IN_ONLYDIR);

	snprintf(key, sizeof key, "%d", number);
	if (number >= 0)
		json_object_set_new(watch.names, key, json_string(name));
	else if (errno == ENOSPC || errno == ENOMEM)
		watch.is_in_doubt = 1;
	if (!keeper_lacks(name, "report"))
		watch.changed(name);
}

/* The kernel tells of a closed file before its process has quite ended. */
static void after_end(uv_timer_t *timer)
{
	for (size_t i = json_array_size(children); i-- > 0;)
		if (waitpid((pid_t)json_integer_value(json_array_get(children, i)), NULL, WNOHANG))
			json_array_remove(children, i);
	if (watch.is_in_doubt) {
		watch.is_in_doubt = 0;
		if (keepers_each(folder_watch))
			watch.is_in_doubt = 1;
	}
	if (watch.is_in_doubt)
		uv_timer_start(timer, after_end, AFTER_END_MS, 0);
}

static void event_take(const struct inotify_event *event, json_t *changed)
{
	char key[16];
	const char *name;

	snprintf(key, sizeof key, "%d", event->wd);
	name = member_text(watch.names, key);
	if (event->mask & IN_Q_OVERFLOW) {
		watch.is_in_doubt = 1;
	} else if (event->mask & IN_IGNORED) {
		json_object_del(watch.names, key);
	} else if (event->len && event->wd == watch.root) {
		folder_watch(event->name);
	} else if (event->len && *name && strcmp(event->name, "alive") == 0) {
		watch.is_in_doubt |= keeper_pid(name) < 0;
		json_object_set_new(changed, name, json_true());
	} else if (event->mask & IN_MOVED_TO && *name && strcmp(event->name, "report") == 0) {
		json_object_set_new(changed, name, json_true());
	}
}

static void events_read(uv_poll_t *, int, int)
{
	alignas(struct inotify_event) char bytes[32768];
	const ssize_t got = read(watch.fd, bytes, sizeof bytes);
	json_t *changed = json_object();

	for (ssize_t at = 0; at < got;) {
		const struct inotify_event *event = (const void *)(bytes + at);

		event_take(event, changed);
		at += (ssize_t)(sizeof *event + event->len);
	}
	for (void *it = json_object_iter(changed); it; it = json_object_iter_next(changed, it))
		watch.changed(json_object_iter_key(it));
	if ((watch.is_in_doubt || json_object_size(changed)) &&
	    !uv_is_active((uv_handle_t *)&watch.after_end))
		uv_timer_start(&watch.after_end, after_end, AFTER_END_MS, 0);
	json_decref(changed);
}

int keepers_watch(uv_loop_t *loop, void (*changed)(const char *name), struct err *err)
{
	char path[PATH_MAX];

	if (folder_make(keeper_path(path, "", ""), FOLDER_UNLISTED))
		return folder_failed("", err);
	watch.fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	watch.root = watch.fd < 0 ? -1 : inotify_add_watch(watch.fd, path, IN_CREATE);
	if (watch.root < 0 || uv_poll_init(loop, &watch.poll, watch.fd))
		return err_set(err, RC_INTERNAL, "raise the limits in /proc/sys/fs/inotify",
			       "%s: cannot be watched: %s", path, strerror(errno));
	watch.names = json_object();
	watch.changed = changed;
	/* S1: the caller takes a package that it is not told of for halted. */
	if (keepers_each(folder_watch))
		return folder_failed("", err);
	uv_poll_start(&watch.poll, UV_READABLE, events_read);
	uv_timer_init(loop, &watch.after_end);
	after_end(&watch.after_end);
	return 0;
}
