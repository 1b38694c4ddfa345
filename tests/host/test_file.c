/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: host base pkg:cmocka
 *
 * test_file.c - a file is replaced whole or not at all: with a full disk, with a writer that is
 * killed in the middle, and with several writers at once.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/file.h"

enum { LARGE_BYTES = 256 * 1024 };

static char folder[64], path[80], large[LARGE_BYTES];

static int setup(void **)
{
	snprintf(folder, sizeof folder, "/tmp/holdfast-file-XXXXXX");
	if (!mkdtemp(folder))
		return -1;
	snprintf(path, sizeof path, "%s/state", folder);
	memset(large, 'x', sizeof large);
	return 0;
}

static int teardown(void **)
{
	char command[128];

	snprintf(command, sizeof command, "rm -rf %s", folder);
	return system(command);
}

static void assert_content(const char *want)
{
	char text[64];

	assert_int_equal(file_read(path, text, sizeof text), strlen(want));
	assert_string_equal(text, want);
}

/* How many names are in the folder of the file. */
static int names_count(void)
{
	char copy[sizeof path];
	struct dirent *entry;
	int count = 0;
	DIR *list;

	snprintf(copy, sizeof copy, "%s", path);
	*strrchr(copy, '/') = '\0';
	list = opendir(copy);
	assert_non_null(list);
	while ((entry = readdir(list)))
		count += entry->d_name[0] != '.';
	closedir(list);
	return count;
}

static void replaced(void **)
{
	struct stat status;

	assert_int_equal(file_replace(path, "old\n", 4), 0);
	assert_content("old\n");
	assert_int_equal(stat(path, &status), 0);
	assert_int_equal(status.st_mode & 07777, 0600);
	assert_int_equal(file_replace(path, "newer\n", 6), 0);
	assert_content("newer\n");
	assert_int_equal(names_count(), 1);
}

static void in_this_folder(void **)
{
	assert_int_equal(chdir(folder), 0);
	assert_int_equal(file_replace("state", "old", 3), 0);
	assert_content("old");
	assert_int_equal(chdir("/"), 0);
}

static void link_is_not_followed(void **)
{
	char target[128];
	struct stat status;

	snprintf(target, sizeof target, "%s/target", folder);
	assert_int_equal(symlink(target, path), 0);
	assert_int_equal(file_replace(path, "old", 3), 0);
	assert_int_equal(lstat(path, &status), 0);
	assert_true(S_ISREG(status.st_mode));
	assert_int_equal(access(target, F_OK), -1);
}

/* In a mount namespace of its own, so that nothing is left behind. */
static void full_disk_body(void)
{
	if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("none", folder, "tmpfs", 0, "size=64k") != 0)
		_exit(77);
	if (file_replace(path, "old", 3) != 0)
		_exit(1);
	if (file_replace(path, large, sizeof large) == 0 || errno != ENOSPC)
		_exit(2);
	assert_content("old");
	_exit(names_count() == 1 ? 0 : 3);
}

static void full_disk_leaves_the_old_file(void **)
{
	pid_t child = fork();
	int status;

	if (child == 0)
		full_disk_body();
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	if (WEXITSTATUS(status) == 77)
		skip();
	assert_int_equal(WEXITSTATUS(status), 0);
}

/* The kernel kills the writer after the first part of the new content. */
static void writer_killed_in_the_middle(void **)
{
	struct rlimit limit = { .rlim_cur = 4096, .rlim_max = 4096 };
	pid_t child;
	int status;

	assert_int_equal(file_replace(path, "old", 3), 0);
	child = fork();
	if (child == 0) {
		struct rlimit no_core = { 0 };

		signal(SIGXFSZ, SIG_DFL);
		setrlimit(RLIMIT_CORE, &no_core);
		setrlimit(RLIMIT_FSIZE, &limit);
		file_replace(path, large, sizeof large);
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGXFSZ);
	assert_content("old");
	assert_int_equal(names_count(), 2);
	assert_int_equal(file_replace(path, "newer", 5), 0);
	assert_content("newer");
}

/* Whoever reads while others write sees one whole content. */
static void writers_at_once(void **)
{
	enum { WRITERS = 4, ROUNDS = 20, BYTES = 20000 };
	pid_t children[WRITERS];
	static char text[BYTES + 2];
	int running = WRITERS, status;

	assert_int_equal(file_replace(path, large, BYTES), 0);
	for (int i = 0; i < WRITERS; i++) {
		children[i] = fork();
		if (children[i] == 0) {
			memset(large, 'a' + i, sizeof large);
			for (int round = 0; round < ROUNDS; round++)
				if (file_replace(path, large, BYTES) != 0)
					_exit(1);
			_exit(0);
		}
	}
	while (running > 0) {
		assert_int_equal(file_read(path, text, sizeof text), BYTES);
		for (int i = 1; i < BYTES; i++)
			assert_int_equal(text[i], text[0]);
		while (running > 0 && waitpid(-1, &status, WNOHANG) > 0) {
			assert_int_equal(status, 0);
			running--;
		}
	}
	assert_int_equal(names_count(), 1);
}

static void created_once(void **)
{
	int at = open(folder, O_RDONLY | O_DIRECTORY), fd;

	fd = file_create(at, "state", "old", 3);
	assert_true(fd >= 0);
	close(fd);
	assert_int_equal(file_create(at, "state", "new", 3), -1);
	assert_int_equal(errno, EEXIST);
	assert_content("old");
	assert_int_equal(names_count(), 1);
	close(at);
}

static void folders_made(void **)
{
	struct stat status;
	char deep[128];

	snprintf(deep, sizeof deep, "%s/a/b/c", folder);
	assert_int_equal(folder_make_for(deep, 0700), 0);
	assert_int_equal(access(deep, F_OK), -1);
	*strrchr(deep, '/') = '\0';
	assert_int_equal(stat(deep, &status), 0);
	assert_int_equal(status.st_mode & 0777, 0700);
	assert_int_equal(folder_make(deep, 0755), 0);
	*strrchr(deep, '/') = '\0';
	assert_int_equal(stat(deep, &status), 0);
	assert_int_equal(status.st_mode & 0777, 0711);
	assert_int_equal(file_replace(path, "old", 3), 0);
	snprintf(deep, sizeof deep, "%s/a", path);
	assert_int_equal(folder_make(deep, 0755), -1);
	assert_int_equal(errno, ENOTDIR);
}

static void read_what_is_there(void **)
{
	char text[4];

	assert_int_equal(file_read(path, text, sizeof text), -1);
	assert_int_equal(errno, ENOENT);
	assert_string_equal(text, "");
	assert_int_equal(file_replace(path, "longer", 6), 0);
	assert_int_equal(file_read(path, text, sizeof text), 3);
	assert_string_equal(text, "lon");
	assert_int_equal(file_read(folder, text, sizeof text), -1);
	assert_int_equal(errno, EISDIR);
}

static void folders_are_told_apart(void **)
{
	assert_false(folder_notes_agree("inode 2 born 1.0", "inode 2 born 2.0"));
	assert_false(folder_notes_agree("inode 2", "inode 21 born 1.0"));
	assert_true(folder_notes_agree("inode 2\n", "inode 2 born 1.0"));
}

#define FILE_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		FILE_TEST(replaced),
		FILE_TEST(in_this_folder),
		FILE_TEST(link_is_not_followed),
		FILE_TEST(full_disk_leaves_the_old_file),
		FILE_TEST(writer_killed_in_the_middle),
		FILE_TEST(writers_at_once),
		FILE_TEST(created_once),
		FILE_TEST(folders_made),
		FILE_TEST(read_what_is_there),
		cmocka_unit_test(folders_are_told_apart),
	};

	umask(022);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
