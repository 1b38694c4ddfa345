/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * added_io.c - an empty file for each address that a script has added; see added_io.h.
 */
#include "failover/client/added_io.h"

#include <errno.h>
#include <glob.h>
#include <string.h>
#include <unistd.h>

#include "failover/client/address_io.h"
#include "failover/client/folder_io.h"
#include "host/net/ip_wire.h"

#define PREFIX "added."

enum { FILE_BYTES = sizeof PREFIX + IP_TEXT_BYTES };

/* One name for all spellings. Returns 0 for what is no address. */
static int file_name(const char *text, char file[FILE_BYTES])
{
	struct ip ip;

	if (ip_read(&ip, text))
		return 0;
	snprintf(file, FILE_BYTES, PREFIX "%s", IP_TEXT(&ip));
	return 1;
}

int added_note(const char *package, const char *ip, struct err *err)
{
	char file[FILE_BYTES];

	if (file_name(ip, file) && keeper_file_put(package, file, ""))
		return err_set(err, RC_INTERNAL, "make room in /run", "package %s: %s", package,
			       strerror(errno));
	return 0;
}

static int is_failure(const char *, int error)
{
	return error != ENOENT;
}

static int notes_find(const char *package, const char *file, glob_t *found, struct err *err)
{
	char pattern[PATH_MAX];
	const int failure = glob(keeper_path(pattern, package, file), 0, is_failure, found);

	if (failure && failure != GLOB_NOMATCH)
		return err_set(err, RC_INTERNAL, "run it as root", "%.200s: cannot be listed",
			       pattern);
	return 0;
}

int added_forget(const char *ip, struct err *err)
{
	char file[FILE_BYTES];
	glob_t found = { 0 };
	int rc = file_name(ip, file) ? notes_find("*", file, &found, err) : 0;

	for (size_t i = 0; i < found.gl_pathc && !rc; i++)
		if (unlink(found.gl_pathv[i]) && errno != ENOENT)
			rc = err_set(err, RC_INTERNAL, "remove it", "%.200s: %s", found.gl_pathv[i],
				     strerror(errno));
	globfree(&found);
	return rc;
}

int added_remove(const char *package, struct err *err)
{
	glob_t found = { 0 };
	int rc = notes_find(package, PREFIX "*", &found, err);

	for (size_t i = 0; i < found.gl_pathc && !rc; i++) {
		const struct resource address = { .kind = RESOURCE_ADDRESS,
						  .name = basename(found.gl_pathv[i]) +
							  strlen(PREFIX) };
		struct ip ip;

		/* A killed cmmodnet may have left a temporary file. */
		if (ip_read(&ip, address.name) == 0)
			rc = address_stop(&address, err);
		if (rc == 0)
			unlink(found.gl_pathv[i]);
	}
	globfree(&found);
	return rc;
}

int added_may_be_left(const char *package)
{
	glob_t found = { 0 };
	const int is_left = notes_find(package, PREFIX "*", &found, &(struct err){ 0 }) ||
			    found.gl_pathc;

	globfree(&found);
	return is_left;
}
