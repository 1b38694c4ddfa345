/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * bare_beat.c - the I/O of a heartbeat and nothing else, until it is ended: bare_beat MILLISECONDS FILE...
 *
 * Caller: tests/bench/shared_disk. Its processor time is the least that an idle lockd can take on this machine.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { FILES_MAX = 3, SLOT_BYTES = 4096, READ_BYTES = 17 * SLOT_BYTES };

int main(int argc, char **argv)
{
	alignas(SLOT_BYTES) static char data[READ_BYTES];
	const int count = argc - 2;
	int fds[FILES_MAX];

	if (count < 1 || count > FILES_MAX)
		return 2;
	for (int i = 0; i < count; i++)
		fds[i] = open(argv[i + 2], O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC);
	for (;;) {
		for (int i = 0; i < count; i++)
			if (pread(fds[i], data, READ_BYTES, 0) < 0 ||
			    pwrite(fds[i], data, SLOT_BYTES, SLOT_BYTES) < 0) {
				perror(argv[i + 2]);
				return 1;
			}
		usleep((useconds_t)strtoul(argv[1], NULL, 10) * 1000);
	}
}
