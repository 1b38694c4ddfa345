/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmmodnet.c - add, remove or test a floating address; let an interface count as failed.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/cm/commands.h"
#include "cli/common/members.h"
#include "cli/common/options.h"
#include "cli/common/output.h"
#include "cluster/client/clusterd_client_io.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/added_io.h"
#include "failover/client/address_io.h"
#include "failover/client/folder_io.h"
#include "failover/client/keeper_io.h"
#include "host/clock.h"
#include "host/cluster_file.h"
#include "host/file.h"

enum {
	LOOK_MS = 20,
	ASK_MS = 100,
	CLUSTERD_MS = 15000, /* it may be restarting */
	PROOFS_MS = 120000,
};

static struct {
	int adds, removes, tests, disables, enables;
	const char *ip;
} given;

static const struct option_row options[] = {
	{ "add", 'a', NULL, "add the address to this node", .flag = &given.adds },
	{ "remove", 'r', NULL, "remove it", .flag = &given.removes },
	{ "test", 't', NULL, "check that the address suits this node, and change nothing",
	  .flag = &given.tests },
	{ "ip", 'i', "ADDRESS", "the address", .text = &given.ip },
	{ "disable", 'd', NULL, "let the interface count as failed", .flag = &given.disables },
	{ "enable", 'e', NULL, "enable the interface again", .flag = &given.enables },
	{ .rows = cm_verbose_options },
	{ .rows = options_output },
	{ 0 },
};

/* S5: a script starts on the ejection alone, while the lost node may still have the address. The keeper ends a script that is late. */
static int proof_await(const char *package, struct keeper_order *order, struct err *err)
{
	while (!(order->proven & PROVEN_ADDRESSES)) {
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_MS));
		if (keeper_order_read(package, order) || order->wanted == COPY_HALTED)
			return err_set(
				err, RC_STATE, "see holdfast status",
				"package %s: halts, and its former node may still have the address",
				package);
	}
	return 0;
}

/* The first lost node of a status that may still have its addresses; NULL: none. */
static const char *unproven_find(const json_t *status)
{
	const json_t *lost;
	size_t i;

	json_array_foreach (json_object_get(status, "lost"), i, lost) {
		const json_t *node = member_named(status, "nodes", json_string_value(lost));

		if (!member_text(json_object_get(node, "proof"), "addresses")[0])
			return json_string_value(lost);
	}
	return NULL;
}

static int others_check(const json_t *status, const char *ip, struct err *err)
{
	const json_t *member, *self = member_named(status, "nodes", member_text(status, "name"));
	size_t i;

	if (member_is_true(status, "quorate") && !member_is_true(self, "replica"))
		return err_set(
			err, RC_STATE, "see holdfast status",
			"this node lacks the log, and a package may have been given the address");
	if (unproven_find(status))
		return err_set(err, RC_STATE, "see holdfast status",
			       "%s is lost, and may still have the address", unproven_find(status));
	json_array_foreach (json_object_get(status, "members"), i, member)
		if (!member_is(status, "name", json_string_value(member)) &&
		    address_member_check(json_string_value(member), ip, CLUSTERD_MS, err))
			return err->rc;
	return 0;
}

/* S5: behind su or sudo, and in a unit, nothing names the package. So any other node may have the address. */
static int others_await(const char *ip, struct err *err)
{
	const mono_t began = clock_now();

	for (;; clock_sleep_until(mono_add_ms(clock_now(), ASK_MS))) {
		json_t *status = NULL;
		int rc = rpc_client_ask(&clusterd_daemon, "status", NULL, CLUSTERD_MS, &status,
					err);
		const int64_t limit_ms = unproven_find(status) ? PROOFS_MS : CLUSTERD_MS;

		rc = rc ?: others_check(status, ip, err);
		json_decref(status);
		if (rc == 0 || rc == RC_BUSY || mono_diff_ms(began, clock_now()) >= limit_ms)
			return err->rc = rc;
	}
}

/* No lock stands behind it. So the others are asked again: of two that add it at once, the later one sees the earlier. */
static int add_alone(const struct resource *address, int is_new, struct err *err)
{
	struct err ignored;

	if (others_await(address->name, err) || address_start(address, ADDRESS_LEASED, err))
		return err->rc;
	if (!is_new || others_await(address->name, err) == 0)
		return 0;
	address_stop(address, &ignored);
	return err->rc;
}

/* S5: the proofs of an order are about former copies. They say nothing of one that runs beside this, or did until now. */
static int may_have_copies(const char *name)
{
	static struct package started;
	char *text = keeper_text(name);
	struct err ignored;
	const int is_read = text && package_read(&started, "", text, strlen(text), &ignored) == 0;

	free(text);
	return !is_read || started.type != PACKAGE_FAILOVER;
}

/* Its folder outlasts its copy, and nobody would remove an address then. */
static int has_ended(const char *package, const struct keeper_order *order)
{
	struct keeper_report report;

	return order->wanted == COPY_HALTED ||
	       (keeper_read(package, &report, NULL) == 0 && report.state == COPY_HALTED);
}

/* RC_STATE: the package is not here. */
static int order_read(const char *package, struct keeper_order *order, struct err *err)
{
	int rc = keeper_order_read(package, order);

	if (rc != RC_STATE && rc)
		rc = err_set(err, RC_INTERNAL, "see holdfast package log",
			     "package %s: its order cannot be read, so its former node may still "
			     "have the address",
			     package);
	else if (rc == 0 && has_ended(package, order))
		rc = err_set(err, RC_CONFIG, "start it first, or unset SG_PACKAGE_NAME",
			     "package %s: halts or is halted here, and takes no address", package);
	else if (rc == 0 && order->is_by_hand && may_have_copies(package))
		rc = err_set(err, RC_CONFIG,
			     "give it back first, or put the address into a failover package",
			     "package %s: runs by hand, and another copy may have the address",
			     package);
	return rc;
}

static int named_check(const char *name, const char *ip, struct err *err)
{
	static struct package package;
	static char text[PACKAGE_TEXT_MAX];
	char path[PATH_MAX];
	struct err ignored;
	const ssize_t bytes = file_read(cluster_file_package_path(path, name, "conf"), text,
					sizeof text);

	if (bytes < 0 && errno != ENOENT)
		return err_set(err, RC_INTERNAL, "mend that file", "%.200s: %s", path,
			       strerror(errno));
	if (bytes > 0 && package_read(&package, "", text, (size_t)bytes, &ignored) == 0 &&
	    package_has_address(&package, ip))
		return err_set(err, RC_CONFIG, "it comes with the next start of that package",
			       "address %s: belongs to package %s", ip, name);
	return 0;
}

/* A package takes its address also while this node is silent. What its own script adds ends with it. */
static int owner_check(const char *ip, const char *caller, struct err *err)
{
	json_t *names = keepers_files("conf", err);
	int rc = names ? 0 : err->rc;

	for (size_t i = 0; rc == 0 && i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));

		if (strcmp(name, caller) != 0)
			rc = named_check(name, ip, err);
	}
	json_decref(names);
	return rc;
}

/* The script of a package that was started by hand has no lease to rest on.
 * S5: an address that is here already keeps its owner, and the life on which the takeover of that owner counts. */
static int add(const struct resource *address, struct err *err)
{
	const char *package = getenv("SG_PACKAGE_NAME");
	struct keeper_order order;
	const int rc = package ? order_read(package, &order, err) : RC_STATE;
	const int asks_others = rc == 0 && may_have_copies(package);
	const enum address_life life = rc == 0 && order.is_by_hand ? ADDRESS_LASTING
								   : ADDRESS_LEASED;
	int is_new;

	if (rc && rc != RC_STATE)
		return rc;
	if (rc == 0 && !order.is_by_hand && proof_await(package, &order, err))
		return err->rc;
	/* The long wait comes before the lock, which a halt needs. */
	if (asks_others && others_await(address->name, err))
		return err->rc;
	if (rc == 0 && address_lock(address, err))
		return err->rc;
	is_new = address_check(address, err) == RC_STATE;
	if (is_new && (owner_check(address->name, rc == 0 ? package : "", err) ||
		       added_forget(address->name, err)))
		return err->rc;
	if (!is_new && (err->rc || address_life_check(address, life, err)))
		return err->rc;
	if (rc == RC_STATE)
		return address_validate(address, err) ?: add_alone(address, is_new, err);
	if (is_new && added_note(package, address->name, err))
		return err->rc;
	if (asks_others)
		return add_alone(address, is_new, err);
	return address_start(address, life, err);
}

static int act(const char *arg, const char **result, struct err *err)
{
	const struct resource address = { .kind = RESOURCE_ADDRESS,
					  .name = given.ip,
					  .ip.subnet = arg };

	if (!given.ip) {
		*result = given.disables ? "disabled" : "enabled";
		return address_interface_disable(arg, given.disables, err);
	}
	if (given.tests) {
		*result = "valid";
		return address_validate(&address, err);
	}
	*result = given.adds ? "added" : "removed";
	if (given.adds)
		return add(&address, err);
	/* Where there is no lock no package adds one, and a halt must not fail for that. */
	if (address_lock(&address, err) == RC_BUSY)
		return RC_BUSY;
	return address_stop(&address, err) ?: added_forget(given.ip, err);
}

static int run(struct cli *cli)
{
	const int of_address = given.adds + given.removes + given.tests;
	const char *result, *name = given.ip ?: cli->args[0];
	struct output out;
	struct err err;

	if (of_address + given.disables + given.enables != 1)
		return cli_usage(cli, "give one of -a, -r, -t, -d and -e");
	if (cli->args_count != 1 || of_address != (given.ip != NULL))
		return cli_usage(cli, "give %s",
				 of_address ? "-i ADDRESS and a subnet" : "just an interface");
	if (act(cli->args[0], &result, &err))
		return cli_fail(cli, &err);
	output_init(&out, cli);
	if (cm_given.is_verbose || given.tests)
		output_line(&out, STYLE_PLAIN, "%s is %s.", name, result);
	output_object(&out, json_pack("{s:s, s:s}", of_address ? "address" : "interface", name,
				      "result", result));
	return output_finish(&out, cli, CLI_EXIT_OK);
}

const struct command cmmodnet = {
	.name = "cmmodnet",
	.args = "SUBNET|INTERFACE",
	.summary = "add or remove a floating address; disable or enable an interface",
	.options = options,
	.run = run,
	CM_EXITS,
};
