/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * list_lock.c - see list_lock.h.
 */
#include "fence-agents/pdu/list_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "host/clock.h"
#include "host/file.h"

#define LOCK_FOLDER "/run/holdfast"
#define LOCK_PATH LOCK_FOLDER "/pdu.lock"
#define LOCK_RETRY_MS 10

static int lock_fd = -1, lock_error;

void list_lock_open(void)
{
	folder_make(LOCK_FOLDER, FOLDER_UNLISTED);
	lock_fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	lock_error = errno;
}

/* FNV-1a, for a byte that no two devices share but by an accident that costs a moment. */
static off_t hash_add(off_t hash, const char *text)
{
	uint64_t sum = (uint64_t)hash;

	do {
		sum ^= (uint8_t)*text;
		sum *= UINT64_C(0x100000001b3);
	} while (*text++);
	return (off_t)(sum & INT64_MAX);
}

static int lock_set(short type, const char *ip, const char *port)
{
	struct flock lock = { .l_type = type,
			      .l_whence = SEEK_SET,
			      .l_start = hash_add(hash_add(0, ip), port),
			      .l_len = 1 };

	return fcntl(lock_fd, F_OFD_SETLK, &lock);
}

int list_lock_take(struct fence_ctx *ctx, const char *ip, const char *port)
{
	while (lock_fd >= 0 && lock_set(F_WRLCK, ip, port) != 0) {
		if (errno != EAGAIN && errno != EACCES && errno != EINTR) {
			lock_error = errno;
			lock_fd = -1;
			break;
		}
		if (fence_left_ms(ctx) <= LOCK_RETRY_MS)
			return fence_fail(ctx, RC_BUSY,
					  "wait until it is done, or raise shell_timeout",
					  "another agent is switching this device");
		clock_sleep_until(mono_add_ms(clock_now(), LOCK_RETRY_MS));
	}
	if (lock_fd < 0)
		fence_warn(ctx, "no lock against other agents that switch this device: %s: %s",
			   LOCK_PATH, strerror(lock_error));
	return 0;
}

void list_lock_drop(const char *ip, const char *port)
{
	if (lock_fd >= 0)
		lock_set(F_UNLCK, ip, port);
}
