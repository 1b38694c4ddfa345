/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fingerprint.c - print the fingerprint of a cluster key; see fingerprint.h.
 */
#include "cli/key/fingerprint.h"

#include "cli/common/output.h"
#include "cluster/client/clusterd_client_io.h"
#include "diskhb/key_io.h"
#include "host/json.h"

enum { ASK_MS = 5000 };

static const char *path_of(const struct cli *cli)
{
	return cli->args_count > 0 ? cli->args[0] : cluster_key_path();
}

/* Those of clusterd, where one runs. */
static void network_keys_tell(struct output *out, json_t *object)
{
	json_t *status = NULL, *keys, *key;
	struct err none_runs = { 0 };
	size_t i;

	if (rpc_client_ask(&clusterd_daemon, "status", NULL, ASK_MS, &status, &none_runs))
		return;
	keys = json_object_get(status, "keys");
	json_array_foreach (keys, i, key) {
		output_line(out, i ? STYLE_WARN : STYLE_GOOD,
			    "network key %lld with the fingerprint %08llx%s",
			    member_number(key, "generation"),
			    (unsigned long long)member_number(key, "id"),
			    i ? " is accepted too; finish that with holdfast key rotate" : "");
	}
	object_put(out, object, "network_keys", json_incref(keys));
	json_decref(status);
}

static int key_tell(struct cli *cli, const struct cluster_key *key, int is_new)
{
	char text[CLUSTER_KEY_PRINT_TEXT_BYTES];
	uint8_t print[CLUSTER_KEY_PRINT_BYTES];
	json_t *object = json_object();
	struct output out;

	cluster_key_print(key, print);
	cluster_key_print_text(print, text);
	output_init(&out, cli);
	output_line(&out, STYLE_GOOD, "%s: %skey with the fingerprint %s", path_of(cli),
		    is_new ? "a new " : "", text);
	if (is_new)
		output_line(
			&out, STYLE_FAINT,
			"copy this file to every node, as root and by a safe way (scp -p); then "
			"prepare the "
			"disks with holdfast disk init");
	object_put_text(&out, object, "kind", "key");
	object_put_text(&out, object, "file", path_of(cli));
	object_put_text(&out, object, "fingerprint", text);
	if (!is_new && !cli->args_count)
		network_keys_tell(&out, object);
	output_object(&out, object);
	return output_finish(&out, cli, CLI_EXIT_OK);
}

int fingerprint_print(struct cli *cli, int (*get)(const char *, struct cluster_key *, struct err *),
		      int is_new)
{
	struct cluster_key key = { 0 };
	struct err err = { 0 };
	int status;

	if (cli->args_count > 1)
		return cli_usage(cli, "give one file at most");
	if (get(path_of(cli), &key, &err))
		status = cli_fail(cli, &err);
	else
		status = key_tell(cli, &key, is_new);
	cluster_key_wipe(&key);
	return status;
}
