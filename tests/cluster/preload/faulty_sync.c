/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * faulty_sync.c - for LD_PRELOAD: fdatasync() of a file waits while its mode has the sticky bit, and fails
 * while its owner may execute it. fsync() does the same, but that of a folder only waits.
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
	const mode_t mode = mode_await(fd);

	errno = EIO;
	return S_ISREG(mode) && (mode & S_IXUSR) ? -1 : (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	return fsync(fd);
}
