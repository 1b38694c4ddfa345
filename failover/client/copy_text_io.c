/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * copy_text_io.c - the text of a copy; see copy_text_io.h.
 */
#include "failover/client/copy_text_io.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "failover/package_wire.h"
#include "host/cluster_file.h"
#include "host/file.h"

#define HEAD "\n# Its guarded disks:\n"

char *copy_text_make(const char *name, const char *file, const struct cluster_conf *conf)
{
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	if (!out)
		abort();
	fprintf(out, "%s" HEAD, file);
	for (unsigned g = 0; g < conf->guards_count; g++)
		if (strcmp(conf->guards[g].lock, name) == 0)
			fprintf(out, "#%s\n", conf->guards[g].url);
	if (fclose(out))
		abort();
	return text;
}

uint32_t copy_text_sum(const char *name, const char *file, const struct cluster_conf *conf)
{
	char *text = copy_text_make(name, file, conf);
	const uint32_t sum = crc32c(text, strlen(text));

	free(text);
	return sum;
}

long long copy_text_sum_here(const char *name)
{
	static struct cluster_file applied;
	char path[PATH_MAX], file[PACKAGE_TEXT_MAX];
	struct err ignored;

	if (!cluster_conf_is_name(name) ||
	    file_read(cluster_file_package_path(path, name, "conf"), file, sizeof file) < 0 ||
	    cluster_file_load(&applied, CLUSTER_FILE_APPLIED, &ignored))
		return -1;
	return copy_text_sum(name, file, &applied.conf);
}

int copy_text_is_known(const char *name, long long checksum)
{
	return checksum >= 0 && copy_text_sum_here(name) == checksum;
}

void copy_text_guards_take(char *text, const char *name, struct cluster_conf *conf)
{
	struct cluster_guard all[2 * CLUSTER_GUARDS_MAX];
	char *rest = strstr(text, HEAD);
	unsigned count = 0;

	/* An earlier version has started this copy. */
	if (!rest)
		return;
	for (rest += strlen(HEAD); rest && *rest == '#' && count < CLUSTER_GUARDS_MAX;)
		all[count++] = (struct cluster_guard){ name, strsep(&rest, "\n") + 1, 0 };
	/* Its own come first, in case there is no room for all. */
	for (unsigned g = 0; g < conf->guards_count; g++)
		if (strcmp(conf->guards[g].lock, name) != 0)
			all[count++] = conf->guards[g];
	conf->guards_count = count < CLUSTER_GUARDS_MAX ? count : CLUSTER_GUARDS_MAX;
	memcpy(conf->guards, all, conf->guards_count * sizeof all[0]);
}
