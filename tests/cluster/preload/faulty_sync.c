/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * faulty_sync.c - for LD_PRELOAD: fdatasync() of a file waits while its mode has the sticky bit, and fails
 * while its owner may execute it.
 */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

int fdatasync(int fd)
{
	struct stat file = { 0 };

	while (fstat(fd, &file) == 0 && (file.st_mode & S_ISVTX))
		usleep(50000);
	errno = EIO;
	return file.st_mode & S_IXUSR ? -1 : fsync(fd);
}
