/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_socket_io.h - watchdogd's socket and the files beside it.
 *
 * Caller: watchdogd. These files are in /run, so they last one boot:
 *  - SOCKET.lock is held by flock(2) while a watchdogd lives, so that there is one at a time.
 *  - SOCKET.clients is the marker: clients rely on a watchdogd.
 *  - SOCKET.next is where a stand-in waits for its successor (watch_restart_io.h).
 *
 * A watchdogd that finds the marker at its start does not start. The one before it died with clients;
 * its devices run out within W, and to pet them again would undo S4. The marker holds the boot id, in
 * case /run outlives a boot. While nobody relies on watchdogd the file is called SOCKET.idle. rename(2)
 * changes the one into the other without memory or disk space, of which there may be none at that moment.
 */
#ifndef HOLDFAST_WATCH_SOCKET_IO_H
#define HOLDFAST_WATCH_SOCKET_IO_H

#include <stddef.h>
#include <sys/types.h>

#include "watchdog/watch_options.h"

enum { SOCKET_EXIT_RELIED_ON = 3 }; /* exit status: the marker was found */

/* Before all else; it touches nothing. Returns the exit status when it fails, having said why. */
int socket_init(const struct watch_options *options);

/* Become the only watchdogd of this socket, and bind it; listen() is the caller's. Returns the
 * exit status when it fails, having said why; then nothing is left behind. */
int socket_take(const struct watch_options *options, int *listen_fd);

/* Clients rely on this process from now on, or none does any longer. 0, or -1 having said why: then
 * what is there is as before. */
int marker_set(int relied_on);

/* The marker's path. */
const char *marker_name(void);

/* Remove the socket and the files beside it, but for a marker and the lock. */
void socket_leave(void);

/* ---- a restart ---- */

int socket_next_exists(void);

/* The two ends of SOCKET.next, the caller's to close; -1: there is none. */
int socket_next_listen(void);
int socket_next_connect(void);

/* The descriptor of the lock: for the successor, and from the stand-in in place of socket_take(). */
int socket_lock_fd(void);
void socket_inherit(int fd);

/* ---- small files ---- */

/* Text of a file, at most size - 1 bytes. Returns its length, -1 with errno. */
ssize_t small_file_read(const char *path, char *text, size_t size);

/* 0 or an errno. */
int small_file_write(const char *path, int flags, const char *text);

#endif
