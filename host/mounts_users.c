/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_users.c - finds the processes that keep a mount busy, and ends them; see mounts.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/sockios.h>
#include <linux/un.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/daemon.h"
#include "host/device.h"
#include "host/file.h"
#include "host/mounts_parts.h"
#include "host/process.h"

enum {
	MAPS_MS = 200,
	LOOK_MS = 5,
	STUCK_MS = 100,
	REACTION_MS = 500, /* for a killed process to end, or a path to be looked up */
	SEARCH_MS = 250,   /* a longer search goes on beside the next ones */
	SEARCH_PATIENCE_MS = 20000,
	SEARCHES_MAX = 256,
};

/* ---- one process ---- */

/* Closes the descriptor, which is one of ours, or -1. */
static int own_is_one(const struct mounts *mounts, pid_t pid, int fd)
{
	char fdinfo[64];
	int found;

	if (fd < 0)
		return 0;
	snprintf(fdinfo, sizeof fdinfo, "/proc/self/fdinfo/%d", fd);
	found = mounts_have(mounts, pid, fdinfo);
	close(fd);
	return found;
}

/* The file to which a UNIX socket is bound; -1: none. Other sockets are not copied, for that changes their traffic class. */
static int socket_file_open(pid_t pid, const char *fdinfo)
{
	const int number = (int)strtol(strrchr(fdinfo, '/') + 1, NULL, 10);
	char path[64], protocol[32] = "";
	int process, copy, file, domain;
	socklen_t bytes = sizeof domain;

	snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)pid, number);
	if (getxattr(path, "system.sockprotoname", protocol, sizeof protocol - 1) < 0 ||
	    strncmp(protocol, "UNIX", 4) != 0 || (process = pidfd_open(pid, 0)) < 0)
		return -1;
	copy = pidfd_getfd(process, number, 0);
	close(process);
	if (copy < 0)
		return -1;
	/* Its owner may have swapped it for another file. */
	file = getsockopt(copy, SOL_SOCKET, SO_DOMAIN, &domain, &bytes) == 0 && domain == AF_UNIX
		       ? ioctl(copy, SIOCUNIXFILE)
		       : -1;
	close(copy);
	return file;
}

/* The fdinfo of an epoll set can wait for a user's own file system. So only those are read that may tell something. */
static int is_open_there(const struct mounts *mounts, pid_t pid, const char *link,
			 const char *fdinfo)
{
	if (strncmp(link, "socket:", 7) == 0)
		return own_is_one(mounts, pid, socket_file_open(pid, fdinfo));
	return link[0] == '/' && mounts_have(mounts, pid, fdinfo);
}

/* A socket's queue and an io_uring hold files that /proc does not name. */
static int hides_files(const struct mounts *, pid_t, const char *link, const char *fdinfo)
{
	if (strncmp(link, "socket:", 7) == 0)
		return mounts_number_read(AT_FDCWD, fdinfo, "scm_fds:") > 0;
	return strcmp(link, "anon_inode:[io_uring]") == 0 &&
	       mounts_number_read(AT_FDCWD, fdinfo, "UserFiles:") > 0;
}

static int has_open(const struct mounts *mounts, pid_t pid,
		    int (*is_meant)(const struct mounts *mounts, pid_t pid, const char *link,
				    const char *fdinfo))
{
	char path[600];
	const struct dirent *entry;
	int found = 0;
	DIR *folder;

	snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
	folder = opendir(path);
	while (folder && !found && (entry = readdir(folder))) {
		char link[TEXT_BYTES] = "";

		/* A path may be too long to tell. */
		if (readlinkat(dirfd(folder), entry->d_name, link, sizeof link - 1) < 0 &&
		    errno == ENAMETOOLONG)
			link[0] = '/';
		snprintf(path, sizeof path, "/proc/%d/fdinfo/%s", (int)pid, entry->d_name);
		found = is_meant(mounts, pid, link, path);
	}
	if (folder)
		closedir(folder);
	return found;
}

/* Its folder, its root, its program: O_PATH opens no file, and asks no file system. */
static int stands_in(const struct mounts *mounts, pid_t pid)
{
	static const char *const links[] = { "cwd", "root", "exe" };
	int found = 0;

	for (size_t i = 0; !found && i < sizeof links / sizeof links[0]; i++) {
		char path[64];

		snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, links[i]);
		found = own_is_one(mounts, pid, open(path, O_PATH | O_CLOEXEC));
	}
	return found;
}

/* "55d0-55d2 r--p 00000000 08:10 1234 PATH". This also finds a mount that was detached. */
static int maps_device(const struct mounts *mounts, pid_t pid)
{
	char path[64], device[32], *line = NULL, *rest;
	const unsigned long major = strtoul(mounts->number, &rest, 10);
	size_t room = 0;
	int found = 0;
	FILE *file;

	snprintf(device, sizeof device, " %02lx:%02lx ", major, strtoul(rest + 1, NULL, 10));
	snprintf(path, sizeof path, "/proc/%d/maps", (int)pid);
	file = fopen(path, "re");
	if (!file)
		return 0;
	while (!found && getline(&line, &room, file) > 0) {
		line[strcspn(line, "/[")] = '\0';
		found = strstr(line, device) != NULL;
	}
	free(line);
	fclose(file);
	return found;
}

static int maps_mount(const struct mounts *mounts, pid_t pid)
{
	const struct dirent *entry;
	char path[64];
	int found = 0;
	DIR *folder;

	snprintf(path, sizeof path, "/proc/%d/map_files", (int)pid);
	folder = opendir(path);
	if (!folder)
		return 0;
	while (!found && (entry = readdir(folder)))
		found = own_is_one(mounts, pid,
				   openat(dirfd(folder), entry->d_name, O_PATH | O_CLOEXEC));
	closedir(folder);
	return found;
}

/* In a process of its own, for the map may be locked for as long as its owner likes. */
static int has_mapped(const struct mounts *mounts, pid_t pid)
{
	const pid_t child = fork();

	if (child == 0)
		_exit((!mounts->only && maps_device(mounts, pid)) || maps_mount(mounts, pid));
	return child > 0 && process_child_wait(child, MAPS_MS) == 1;
}

static int uses_openly(const struct mounts *mounts, pid_t pid)
{
	return stands_in(mounts, pid) || has_open(mounts, pid, is_open_there);
}

static int sleeps_for_fifo(pid_t thread)
{
	char path[64], function[64];

	snprintf(path, sizeof path, "/proc/%d/wchan", (int)thread);
	return file_read(path, function, sizeof function) > 0 &&
	       (strstr(function, "wait_for_partner") || strstr(function, "fifo_open"));
}

/* For a child: look a path up from the root and the folder of a thread, for it may have absolute links. Returns O_PATH, or -1. */
static int open_as(pid_t thread, const char *path)
{
	const int own_root = open("/", O_PATH | O_CLOEXEC);
	char folder[64], root[64];
	int fd;

	snprintf(folder, sizeof folder, "/proc/%d/cwd", (int)thread);
	snprintf(root, sizeof root, "/proc/%d/root", (int)thread);
	if (chdir(folder) || chroot(root))
		_exit(0);
	fd = open(path, O_PATH | O_CLOEXEC);
	if (fchdir(own_root) || chroot("."))
		_exit(0);
	close(own_root);
	return fd;
}

/* For a child: look up the path that the thread is opening. proc(5): "NUMBER 0xFIRST 0xSECOND ...". Returns O_PATH, or -1.
 * A folder that it names by a descriptor is left out: if that is on the mount, the descriptor has shown it. */
static int argument_open(pid_t thread)
{
	char path[64], text[PATH_MAX], *rest;
	ssize_t got;
	long call;
	int fd;

	snprintf(path, sizeof path, "/proc/%d/syscall", (int)thread);
	if (file_read(path, text, sizeof text) <= 0)
		return -1;
	call = strtol(text, &rest, 10);
	if (call == SYS_openat || call == SYS_openat2)
		(void)strtoull(rest, &rest, 16);
	snprintf(path, sizeof path, "/proc/%d/mem", (int)thread);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	got = pread(fd, text, sizeof text - 1, (off_t)strtoull(rest, NULL, 16));
	close(fd);
	if (got <= 0)
		return -1;
	text[got] = '\0';
	return open_as(thread, text);
}

/* Who sleeps in the open of a FIFO holds its mount, and has no descriptor yet. His path leads to the mount, or into the
 * barrier. The second holds also if the FIFO was removed: the child is stuck then. Any other path is in the cache. */
static int thread_waits_to_open(const struct mounts *mounts, pid_t thread, int is_barred)
{
	struct process process;
	int stuck_ms = 0;
	pid_t child;

	if (!sleeps_for_fifo(thread))
		return 0;
	child = fork();
	if (child == 0)
		_exit(own_is_one(mounts, thread, argument_open(thread)));
	if (child < 0)
		return 0;
	for (int ms = 0;
	     ms < REACTION_MS && stuck_ms < STUCK_MS && !process_ends_within(child, LOOK_MS);
	     ms += LOOK_MS)
		stuck_ms = process_look(child, &process) == 0 && process.state == 'D'
				   ? stuck_ms + LOOK_MS
				   : 0;
	return process_child_wait(child, 0) == 1 || (is_barred && stuck_ms >= STUCK_MS);
}

static int waits_to_open(const struct mounts *mounts, pid_t pid, int is_barred)
{
	const struct dirent *entry;
	char path[64];
	int found = 0;
	DIR *threads;

	snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
	threads = opendir(path);
	if (!threads)
		return 0;
	while (!found && (entry = readdir(threads)))
		found = thread_waits_to_open(mounts, (pid_t)strtol(entry->d_name, NULL, 10),
					     is_barred);
	closedir(threads);
	return found;
}

/* Does it wait for input, a connection or a lock? After an interruption the kernel repeats these calls. */
static int sleeps_on_descriptor(pid_t thread)
{
	static const long calls[] = {
		SYS_read,     SYS_readv,    SYS_accept4, SYS_recvfrom,
		SYS_recvmsg,  SYS_recvmmsg, SYS_splice,	 SYS_ppoll,
		SYS_pselect6, SYS_flock,    SYS_fcntl,	 SYS_restart_syscall,
#ifdef SYS_accept
		SYS_accept,
#endif
#ifdef SYS_poll
		SYS_poll,     SYS_select,
#endif
	};
	char path[64], text[256], *rest;
	int found = 0;
	long call;

	snprintf(path, sizeof path, "/proc/%d/syscall", (int)thread);
	if (file_read(path, text, sizeof text) <= 0)
		return 0;
	call = strtol(text, &rest, 10);
	for (size_t i = 0; rest != text && i < sizeof calls / sizeof calls[0]; i++)
		found |= call == calls[i];
	return found;
}

/* Such a call keeps its file after another thread has closed the descriptor, and /proc does not tell which file that is.
 * An interrupted call lets go of it. The thread goes on when its tracer ends. One in real time, as in watchdogd, is not held up. */
static void sleeper_interrupt(pid_t thread)
{
	struct sched_param scheduled;
	pid_t child;

	if (sched_getparam(thread, &scheduled) || scheduled.sched_priority ||
	    !sleeps_on_descriptor(thread))
		return;
	child = fork();
	if (child == 0)
		_exit(ptrace(PTRACE_SEIZE, thread, NULL, NULL) ||
		      ptrace(PTRACE_INTERRUPT, thread, NULL, NULL));
	if (child > 0)
		process_child_wait(child, REACTION_MS);
}

/* A thread may have a folder and descriptors of its own. The first one shows no map once it has ended, so the last is asked.
 * Root's daemons are not suspected of hiding a file. This also interrupts the threads that sleep on a descriptor. */
static int may_use_in_secret(const struct mounts *mounts, pid_t pid, uid_t uid)
{
	const struct dirent *entry;
	char path[64];
	pid_t last = pid;
	int found = 0;
	DIR *threads;

	snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
	threads = opendir(path);
	if (!threads)
		return 0;
	while (!found && (entry = readdir(threads))) {
		const pid_t thread = (pid_t)strtol(entry->d_name, NULL, 10);

		if (!thread)
			continue;
		last = thread;
		sleeper_interrupt(thread);
		found = uses_openly(mounts, thread) ||
			(uid != 0 &&
			 (sleeps_for_fifo(thread) || has_open(mounts, thread, hides_files)));
	}
	closedir(threads);
	return found || (last != pid && has_mapped(mounts, last));
}

struct suspect {
	pid_t pid;
	uid_t uid;
};

struct ending {
	const struct mounts *mounts;
	int signal;
	enum mounts_search search;
	pid_t barrier; /* 0: none stands */
	struct suspect *suspects;
	size_t count;
};

static int is_user(const struct ending *ending, pid_t pid, uid_t uid)
{
	const struct mounts *mounts = ending->mounts;

	return uses_openly(mounts, pid) ||
	       ((ending->search >= MOUNTS_MAPPED || ending->barrier) &&
		waits_to_open(mounts, pid, ending->barrier != 0)) ||
	       (ending->search >= MOUNTS_MAPPED && has_mapped(mounts, pid)) ||
	       (ending->search == MOUNTS_HIDDEN && may_use_in_secret(mounts, pid, uid));
}

static void user_end(const struct ending *ending, pid_t pid, uid_t uid)
{
	char path[64], name[64] = "";
	pid_t tracer;
	ssize_t got;
	int fd;

	if (!is_user(ending, pid, uid))
		return;
	snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	got = fd < 0 ? 0 : read(fd, name, sizeof name - 1);
	if (fd >= 0)
		close(fd);
	name[got > 0 ? strcspn(name, "\n") : 0] = '\0';
	daemon_log(DAEMON_WARN, "process %d (%s) uses %s: %s", (int)pid, name,
		   ending->mounts->detached ?: ending->mounts->all[0].point,
		   ending->signal == SIGKILL ? "killed" : "SIGTERM");
	kill(pid, ending->signal);
	tracer = ending->signal == SIGKILL ? process_tracers_kill(pid) : 0;
	if (tracer)
		daemon_log(DAEMON_WARN, "process %d traces %d, and keeps it from ending: killed",
			   (int)tracer, (int)pid);
	if (ending->barrier)
		process_ends_within(pid, REACTION_MS);
}

/* ---- one search for each uid ---- */

/* The children that still search: whose processes, for which device, and behind which barrier. */
static struct search {
	pid_t pid;
	uid_t uid;
	char number[DEVICE_NUMBER_BYTES];
	int is_node; /* for the device itself, and not for its files */
	pid_t barrier;
} searches[SEARCHES_MAX];
static size_t searches_count;

/* A search that began before the barrier does not know all users. */
static int is_searching(const struct ending *ending, pid_t pid, uid_t uid)
{
	for (size_t i = 0; i < searches_count; i++)
		if (searches[i].pid == pid ||
		    (searches[i].uid == uid && searches[i].barrier == ending->barrier &&
		     searches[i].is_node == ending->mounts->is_node &&
		     strcmp(searches[i].number, ending->mounts->number) == 0))
			return 1;
	return 0;
}

static void searches_await(pid_t barrier, int ms)
{
	const mono_t until = mono_add_ms(clock_now(), ms);

	for (size_t i = 0; i < searches_count; i++)
		if (searches[i].barrier == barrier)
			process_ends_within(searches[i].pid, (int)mono_left_ms(clock_now(), until));
}

int mounts_searches_await(void)
{
	searches_await(0, SEARCH_PATIENCE_MS);
	return searches_count > 0;
}

/* By the real uid: anybody can run a program whose effective one is root's. */
static void suspect_add(pid_t pid, void *context)
{
	struct ending *ending = context;
	char path[64];
	long uid;

	snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
	uid = mounts_number_read(AT_FDCWD, path, "\nUid:");
	if (uid < 0 || pid == 1 || pid == getpid() || pid == ending->barrier ||
	    is_searching(ending, pid, (uid_t)uid))
		return;
	ending->suspects = reallocarray(ending->suspects, ending->count + 1,
					sizeof *ending->suspects);
	if (!ending->suspects)
		abort();
	ending->suspects[ending->count++] = (struct suspect){ pid, (uid_t)uid };
}

static int suspects_compare(const void *left, const void *right)
{
	const struct suspect *a = left, *b = right;

	return a->uid != b->uid ? (a->uid > b->uid) - (a->uid < b->uid) : a->pid - b->pid;
}

/* Search the suspects from..to in a child. It must not outlive us: the device may be mounted again by then. */
static void search_begin(const struct ending *ending, size_t from, size_t to)
{
	const pid_t parent = getpid(), child = searches_count < SEARCHES_MAX ? fork() : -1;

	if (child == 0) {
		closefrom(STDERR_FILENO + 1);
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent)
			for (size_t i = from; i < to; i++)
				user_end(ending, ending->suspects[i].pid, ending->suspects[i].uid);
		_exit(0);
	}
	if (child < 0)
		return;
	if (process_ends_within(child, SEARCH_MS)) {
		waitpid(child, NULL, 0);
		return;
	}
	searches[searches_count] = (struct search){ .pid = child,
						    .uid = ending->suspects[from].uid,
						    .is_node = ending->mounts->is_node,
						    .barrier = ending->barrier };
	snprintf(searches[searches_count++].number, DEVICE_NUMBER_BYTES, "%s",
		 ending->mounts->number);
}

/* A user can make the search of his own processes as slow as he likes. That must not delay the search of others. */
static void searches_begin(struct ending ending)
{
	for (size_t i = searches_count; i-- > 0;)
		if (waitpid(searches[i].pid, NULL, WNOHANG) != 0)
			searches[i] = searches[--searches_count];
	mounts_processes_each(suspect_add, &ending);
	if (!ending.suspects)
		return;
	qsort(ending.suspects, ending.count, sizeof *ending.suspects, suspects_compare);
	for (size_t from = 0, to = 1; to <= ending.count; to++)
		if (to == ending.count || ending.suspects[to].uid != ending.suspects[from].uid) {
			search_begin(&ending, from, to);
			from = to;
		}
	free(ending.suspects);
}

void mounts_users_end(const struct mounts *mounts, int signal, enum mounts_search search)
{
	searches_begin((struct ending){ .mounts = mounts, .signal = signal, .search = search });
}

/* The quick search comes first, for the deep one may not end in time. That also finds who was forked meanwhile. */
void mounts_users_drain(const struct mounts *mounts, enum mounts_search search, pid_t barrier)
{
	struct ending ending = {
		.mounts = mounts, .signal = SIGKILL, .search = MOUNTS_OPEN, .barrier = barrier
	};

	searches_begin(ending);
	searches_await(barrier, BARRIER_SEARCH_MS / 2);
	ending.search = search;
	searches_begin(ending);
	searches_await(barrier, BARRIER_SEARCH_MS / 2);
	for (size_t i = 0; i < searches_count; i++)
		if (searches[i].barrier == barrier)
			kill(searches[i].pid, SIGKILL);
}
