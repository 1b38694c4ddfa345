/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * faulty_sync.c - for LD_PRELOAD: fdatasync() of a file waits while its mode has the sticky bit, and fails
 * while its owner may execute it. fsync() waits in the same way, also that of a folder.
 */
#include <errno.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static mode_t mode_await(int fd)
{
	struct stat file = { 0 };

	while (fstat(fd, &file) == 0 && (file.st_mode & S_ISVTX))
		usleep(50000);
	return file.st_mode;
}

int fsync(int fd)
{
	mode_await(fd);
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	mode_t mode = mode_await(fd);

	errno = EIO;
	return mode & S_IXUSR ? -1 : fsync(fd);
}
