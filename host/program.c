/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * program.c - where our programs are, and how they begin; see program.h.
 */
#include "host/program.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int program_find(const char *name, char path[PATH_MAX], struct err *err)
{
	static const char *const folders[] = { "", "../libexec/holdfast/", "../bin/", "../../bin/",
					       "../../sbin/" };
	char own[PATH_MAX];
	ssize_t length = readlink("/proc/self/exe", own, sizeof own - 1);
	char *slash = length > 0 ? memrchr(own, '/', (size_t)length) : NULL;

	if (slash)
		slash[1] = '\0';
	for (size_t i = 0; slash && i < sizeof folders / sizeof folders[0]; i++)
		if (snprintf(path, PATH_MAX, "%s%s%s", own, folders[i], name) < PATH_MAX &&
		    access(path, F_OK) == 0)
			return 0;
	return err_set(err, RC_INTERNAL, "install Holdfast again, with all its programs",
		       "%s is not found", name);
}

int program_descriptors_fill(void)
{
	int stdout_there = fcntl(STDOUT_FILENO, F_GETFD) >= 0;

	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) < 0)
			return 0;
	return stdout_there;
}
