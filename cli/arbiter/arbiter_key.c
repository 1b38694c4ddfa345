/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiter_key.c - `holdfast arbiter key`: the line for `holdfast arbiter add`. It is a secret, so there is no JSON.
 */
#include <sodium.h>

#include "cli/arbiter/cmd_arbiter.h"
#include "diskhb/key_io.h"
#include "host/cluster_file.h"
#include "quorum/netstore_wire.h"

int arbiter_key_run(struct cli *cli)
{
	static struct cluster_file file;
	uint8_t access[CLUSTER_KEY_BYTES];
	char hex[2 * sizeof access + 1];
	struct cluster_key key;
	struct err err = { 0 };
	const char *name;

	if (cli->args_count > 1)
		return cli_usage(cli, "give one cluster at most");
	if (!cli->args_count && cluster_file_load(&file, CLUSTER_FILE_APPLIED, &err))
		return err.rc == RC_STATE
			       ? cli_usage(cli, "this node has no cluster yet: give its name")
			       : cli_fail_conf(cli, &err);
	name = cli->args_count ? cli->args[0] : file.conf.name;
	if (cluster_key_read(cluster_key_path(), &key, &err))
		return cli_fail(cli, &err);
	netstore_access_key(&key, name, access);
	cluster_key_wipe(&key);
	printf("%s %s\n", name, sodium_bin2hex(hex, sizeof hex, access, sizeof access));
	return CLI_EXIT_OK;
}
