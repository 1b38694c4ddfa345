/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_pages.c - finds pinned pages in the cache of a block device; see device_pages.h.
 */
#include "host/device_pages.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/device.h"
#include "host/device_openers.h"

constexpr off_t CHUNK_BYTES = 256 << 20;
constexpr off_t EDGE_BYTES = 4 * CHUNK_BYTES;
constexpr size_t CHUNK_PAGES_MAX = CHUNK_BYTES / 4096;
constexpr int TRIES = 50;
constexpr int AGAIN_MS = 10;

/* A page that was absent once has been read anew since, so only one that is there at each try
 * counts. Returns 0; EBUSY: there is such a page; or another errno. */
static int chunk_check(int fd, off_t offset, size_t bytes)
{
	const size_t pages = howmany(bytes, (size_t)getpagesize());
	void *map = mmap(nullptr, bytes, PROT_READ, MAP_SHARED, fd, offset);
	unsigned char stays[CHUNK_PAGES_MAX], cached[CHUNK_PAGES_MAX];
	int error = EBUSY;

	if (map == MAP_FAILED)
		return errno;
	memset(stays, 1, pages);
	for (int tries = 0; error == EBUSY && tries < TRIES; tries++) {
		if (tries) {
			clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
			posix_fadvise(fd, offset, CHUNK_BYTES, POSIX_FADV_DONTNEED);
		}
		if (mincore(map, bytes, cached)) {
			error = errno;
			break;
		}
		for (size_t i = 0; i < pages; i++)
			stays[i] &= cached[i];
		error = memchr(stays, 1, pages) ? EBUSY : 0;
	}
	munmap(map, bytes);
	return error;
}

/* Without an opener, only a pipe that has outlived its writer can hold pages. That is not worth
 * seconds in each takeover. So then only both ends are searched, where such a reader stops. */
int device_pages_check(const char *path, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES], names[DEVICE_OPENERS_BYTES];
	bool has_opener;
	int fd, error;
	off_t size;

	if (device_number(path, number, err))
		return err->rc = RC_UNREACHABLE;
	has_opener = device_openers_find(number, OPENERS_FOREIGN, names);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	error = size < 0 ? errno : 0;
	for (off_t offset = 0; !error && offset < size; offset += CHUNK_BYTES)
		if (has_opener || offset < EDGE_BYTES || size - offset <= EDGE_BYTES)
			error = chunk_check(fd, offset, (size_t)MIN(CHUNK_BYTES, size - offset));
	if (fd >= 0)
		close(fd);
	if (error == EBUSY)
		return err_set(err, RC_BUSY, "end that reader, and try again",
			       "%.100s: its cache cannot be emptied, for old pages are held by %s",
			       path, has_opener ? names : "a pipe that a former reader has filled");
	return error ? err_set(err, RC_UNREACHABLE, "check the device",
			       "%s: cannot examine its cache: %s", path, strerror(error))
		     : 0;
}
