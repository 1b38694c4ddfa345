/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_spaces.c - finds the mount namespaces that are in use, and opens their tables. Callers: the other mounts*.c.
 *
 * A namespace belongs to a thread, and not to a process. The table in /proc shows only what lies below the root of that thread.
 */
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "host/daemon.h"
#include "host/mounts_parts.h"
#include "host/process.h"

enum { ENTER_MS = 2000 };

/* 0 at the end of the folder. */
static pid_t id_next(DIR *folder)
{
	const struct dirent *entry;

	while (folder && (entry = readdir(folder)))
		if (isdigit((unsigned char)entry->d_name[0]))
			return (pid_t)strtol(entry->d_name, NULL, 10);
	return 0;
}

void mounts_processes_each(void (*found)(pid_t pid, void *context), void *context)
{
	DIR *folder = opendir("/proc");

	for (pid_t pid; (pid = id_next(folder));)
		found(pid, context);
	if (folder)
		closedir(folder);
}

struct visit {
	void (*found)(const struct space *space, void *context);
	void *context;
};

static void thread_visit(pid_t thread, struct space *last, const struct visit *visit)
{
	struct space space = { .pid = thread, .is_first = !last->pid };
	char path[64];

	snprintf(path, sizeof path, "/proc/%d/ns/mnt", (int)thread);
	if (readlink(path, space.name, sizeof space.name - 1) <= 0 ||
	    strcmp(space.name, last->name) == 0)
		return;
	*last = space;
	visit->found(&space, visit->context);
}

static void process_visit(pid_t pid, void *context)
{
	struct space last = { 0 };
	char path[64];
	DIR *threads;

	/* This one needs no descriptor, which may be lacking. */
	thread_visit(pid, &last, context);
	snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
	threads = opendir(path);
	for (pid_t thread; (thread = id_next(threads));)
		if (thread != pid)
			thread_visit(thread, &last, context);
	if (threads)
		closedir(threads);
}

void mounts_spaces_each(void (*found)(const struct space *space, void *context), void *context)
{
	mounts_processes_each(process_visit, &(struct visit){ found, context });
}

struct ending {
	const struct mount *const *mounts;
	size_t count;
	const char *how;
	int signal, by_any_thread;
};

static void member_signal(const struct space *space, void *context)
{
	const struct ending *it = context;
	size_t i = 0;

	if (space->pid == 1 || space->pid == getpid() || (!it->by_any_thread && !space->is_first))
		return;
	while (i < it->count && strcmp(space->name, it->mounts[i]->space.name) != 0)
		i++;
	if (i == it->count)
		return;
	daemon_log(DAEMON_WARN, "process %d has %s %s: %s", (int)space->pid, it->mounts[i]->point,
		   it->how, it->signal == SIGKILL ? "killed" : "SIGTERM");
	kill(space->pid, it->signal);
}

void mounts_spaces_signal(const struct mount *const *mounts, size_t count, const char *how,
			  int signal, int by_any_thread)
{
	if (count && signal)
		mounts_spaces_each(member_signal,
				   &(struct ending){ mounts, count, how, signal, by_any_thread });
}

int mounts_space_enter(pid_t pid)
{
	char path[64];
	int fd, self = open("/proc/self", O_PATH | O_CLOEXEC);

	snprintf(path, sizeof path, "/proc/%d/ns/mnt", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (self < 0 || fd < 0 || setns(fd, CLONE_NEWNS))
		_exit(ESRCH);
	return self;
}

static FILE *seen_table_open(pid_t pid)
{
	char path[64];

	snprintf(path, sizeof path, "/proc/%d/mountinfo", (int)pid);
	return fopen(path, "re");
}

/* A child enters the namespace, and so stands at its root. An open table keeps that view after the child has ended. */
static FILE *whole_table_open(pid_t pid)
{
	int pair[2], error = EAGAIN;
	FILE *file = NULL;
	pid_t child;
	char byte;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return NULL;
	child = fork();
	if (child == 0) {
		close(pair[0]);
		mounts_space_enter(pid);
		_exit(send(pair[1], "", 1, MSG_NOSIGNAL) != 1 || read(pair[1], &byte, 1) != 0);
	}
	close(pair[1]);
	if (child > 0 &&
	    poll(&(struct pollfd){ .fd = pair[0], .events = POLLIN }, 1, ENTER_MS) == 1) {
		file = seen_table_open(read(pair[0], &byte, 1) == 1 ? child : pid);
		error = errno;
	}
	shutdown(pair[0], SHUT_RDWR);
	close(pair[0]);
	if (child > 0)
		process_child_wait(child, ENTER_MS);
	errno = error;
	return file;
}

int mounts_is_in_chroot(pid_t pid)
{
	char path[64], root[2];

	snprintf(path, sizeof path, "/proc/%d/root", (int)pid);
	return readlink(path, root, sizeof root) > 1;
}

FILE *mounts_table_open(pid_t pid)
{
	return mounts_is_in_chroot(pid) ? whole_table_open(pid) : seen_table_open(pid);
}
