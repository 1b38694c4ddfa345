/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * held_write.c - for LD_PRELOAD into tgtd or lockd: storage that holds one write back, and serves all others.
 *
 * A write to a file with the sticky bit takes that bit away and sets the owner's x bit. It waits until that is gone.
 */
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t pwrite64(int fd, const void *data, size_t bytes, off64_t offset)
{
	struct stat file;

	if (fstat(fd, &file) == 0 && (file.st_mode & S_ISVTX) && fchmod(fd, 0700) == 0)
		while (fstat(fd, &file) == 0 && (file.st_mode & S_IXUSR))
			usleep(10000);
	return syscall(SYS_pwrite64, fd, data, bytes, offset);
}

ssize_t pwrite(int fd, const void *data, size_t bytes, off_t offset)
{
	return pwrite64(fd, data, bytes, offset);
}
