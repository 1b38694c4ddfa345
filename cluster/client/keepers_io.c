/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keepers_io.c - what runs by hand on this machine; see keepers_io.h.
 */
#include "cluster/client/keepers_io.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "host/json.h"

const char *keepers_folder(void)
{
	return getenv("HOLDFAST_PACKAGES_DIR") ?: "/run/holdfast/packages";
}

/* -1: the record cannot be read. */
static json_int_t number_read(const char *name, const char *file, const char *member)
{
	char path[PATH_MAX];
	json_t *record;
	json_int_t number;

	snprintf(path, sizeof path, "%s/%s/%s", keepers_folder(), name, file);
	record = json_load_file(path, 0, NULL);
	number = record ? member_number(record, member) : -1;
	json_decref(record);
	return number;
}

/* State 0 is halted. S1: a report that cannot be read does not say so. */
static int runs_by_hand(const char *name)
{
	return number_read(name, "order", "is_by_hand") > 0 &&
	       number_read(name, "report", "state") != 0;
}

json_t *keepers_by_hand(struct err *err)
{
	DIR *all = opendir(keepers_folder());
	const struct dirent *entry;
	json_t *names;

	if (!all && errno != ENOENT) {
		err_set(err, RC_INTERNAL, NULL, "%s: %s", keepers_folder(), strerror(errno));
		return NULL;
	}
	names = json_array();
	while (all && (entry = readdir(all)))
		if (entry->d_name[0] != '.' && runs_by_hand(entry->d_name))
			json_array_append_new(names, json_string(entry->d_name));
	if (all)
		closedir(all);
	return json_pack("{s:o}", "names", names);
}
