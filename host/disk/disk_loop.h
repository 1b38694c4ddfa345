/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * disk_loop.h - a disk as its loop has it: what disk.c, disk_open.c and disk_submit.c share.
 *
 * Callers: those three, on the thread of the loop. The path is shared with the worker as well (disk_path.h).
 */
#ifndef HOLDFAST_DISK_LOOP_H
#define HOLDFAST_DISK_LOOP_H

#include "host/boot_timer.h"
#include "host/disk/disk_path.h"

struct disk {
	uv_poll_t news; /* of path->news_fd */
	struct boot_timer timer;
	int open_handles;
	int is_closed;
	disk_handler *handler;
	void *context;
	int is_read_only_wanted;
	struct disk_facts facts;
	struct path *path;
};

/* Give an opened disk its handles in the loop. From then on it is closed by disk_close(). When this fails, the
 * disk is freed. */
int disk_join_loop(struct disk *disk, uv_loop_t *loop, struct err *err);

/* Set the timer to the next deadline. */
void disk_arm(struct disk *disk);

#endif
