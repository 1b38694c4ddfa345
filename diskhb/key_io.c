/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * key_io.c - the file of the cluster's key; see key_io.h.
 */
#include "diskhb/key_io.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium/utils.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/file.h"
#include "host/machine.h"
#include "host/text_file.h"
#include "host/trust.h"

enum { DIGITS = 2 * CLUSTER_KEY_BYTES, LINE_BYTES = DIGITS + 1 };

const char *cluster_key_path(void)
{
	const char *path = getenv("HOLDFAST_KEY_FILE");

	return path && path[0] ? path : CLUSTER_KEY_PATH;
}

void cluster_key_wipe(struct cluster_key *key)
{
	explicit_bzero(key, sizeof *key);
}

/* One line of hexadecimal digits. Blanks, empty lines and comments may stand around it. */
static bool key_parse(const char *text, struct cluster_key *key)
{
	struct lines lines = { .data = text, .size = strlen(text) };

	for (struct line line; lines_next(&lines, &line);) {
		const size_t size = line_comment_offset(&line, LINES_SETTINGS);
		size_t bytes;

		if (strspn(line.data, " \t") == size)
			continue;
		if (key->is_set ||
		    sodium_hex2bin(key->bytes, sizeof key->bytes, line.data, size, " \t", &bytes,
				   nullptr) ||
		    bytes != sizeof key->bytes)
			return false;
		key->is_set = 1;
	}
	return key->is_set;
}

int cluster_key_read(const char *path, struct cluster_key *key, struct err *err)
{
	const char *file = path ? path : cluster_key_path();
	int is_default = !path && strcmp(file, CLUSTER_KEY_PATH) == 0;
	char text[1024];
	int fd;

	*key = (struct cluster_key){ 0 };
	errno = 0;
	fd = trust_open(file, TRUST_SECRET, err);
	if (fd < 0 && is_default && err->rc == RC_INTERNAL && errno == ENOENT) {
		*err = (struct err){ 0 };
		return 0;
	}
	if (fd < 0) {
		if (!err->next[0])
			snprintf(err->next, sizeof err->next,
				 "copy it from another node, or make one: holdfast key new");
		return err->rc = RC_CONFIG;
	}
	if (text_file_read(fd, file, LINES_SETTINGS, text, sizeof text, err) == 0 &&
	    !key_parse(text, key)) {
		cluster_key_wipe(key);
		err_set(err, RC_CONFIG, "copy it from another node",
			"%s: holds no key, which is one line of %d hexadecimal digits", file,
			DIGITS);
	}
	close(fd);
	explicit_bzero(text, sizeof text);
	return key->is_set ? 0 : RC_CONFIG;
}

/* ---- a new one ---- */

static int line_write(int fd, const struct cluster_key *key)
{
	char line[LINE_BYTES + 1];
	int is_whole;

	for (size_t i = 0; i < CLUSTER_KEY_BYTES; i++)
		snprintf(line + 2 * i, 3, "%02x", key->bytes[i]);
	line[DIGITS] = '\n';
	is_whole = write(fd, line, LINE_BYTES) == LINE_BYTES && fsync(fd) == 0;
	explicit_bzero(line, sizeof line);
	return is_whole ? 0 : -1;
}

/* A file without a name, until it is whole: link() gives it one, and never takes one away. */
int cluster_key_create(const char *path, struct cluster_key *key, struct err *err)
{
	const char *file = path ? path : cluster_key_path();
	char draft[PATH_MAX];
	int fd, is_made;

	if (snprintf(draft, sizeof draft, "%s.XXXXXX", file) >= (int)sizeof draft)
		return err_set(err, RC_CONFIG, NULL,
			       "%.64s...: is too long a path: at most %zu bytes", file,
			       sizeof draft - sizeof ".XXXXXX");
	if (access(file, F_OK) == 0)
		errno = EEXIST;
	else if ((fd = mkostemp(draft, O_CLOEXEC)) >= 0) {
		machine_random(key->bytes, sizeof key->bytes);
		key->is_set = 1;
		is_made = line_write(fd, key) == 0 && link(draft, file) == 0;
		if (!is_made)
			cluster_key_wipe(key);
		close(fd);
		fd = errno;
		unlink(draft);
		errno = fd;
		/* Who can replace the file chooses the key that goes to the other nodes. */
		if (is_made && trust_check(file, TRUST_SECRET, err)) {
			cluster_key_wipe(key);
			unlink(file);
			return err->rc;
		}
		if (is_made && folder_sync_of(file) == 0)
			return 0;
	}
	if (errno == EEXIST)
		return err_set(err, RC_STATE,
			       "it stays; to replace it, move it away and read holdfast-key(8)",
			       "%s: there is a key already", file);
	return err_set(err, RC_INTERNAL, errno == ENOENT ? "make its folder first" : NULL,
		       "%s: cannot be written: %s", file, strerror(errno));
}
