/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * script_io.c - the driver of scripts that were written for Serviceguard. Caller: call_io.c.
 */
#include <fnmatch.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "failover/environment_wire.h"
#include "failover/keeper/keeper.h"
#include "host/executable.h"
#include "host/file.h"
#include "host/text_file.h"
#include "host/trust.h"

/* Exit statuses of a start. */
enum {
	SCRIPT_ELSEWHERE = 2,	   /* another node may try */
	CUSTOMER_NOT_UNDONE = 125, /* see compat/customer-script */
};

/* Where Serviceguard runs, sh has arrays and [[, and its templates use them. Debian's sh does not. */
static int is_for_sh(const char *path)
{
	char head[64];

	if (file_read(path, head, sizeof head) <= 0 || head[0] == '\177')
		return 0;
	return strncmp(head, "#!", 2) != 0 ||
	       fnmatch("#!*( )?(/usr)/?(s)bin/sh*( )\n*", head, FNM_EXTMATCH) == 0;
}

/* As compat/customer-script finds them. */
static int has_customer_functions(const char *text)
{
	static const char head[] = "^[ \t]*(function[ \t]+customer_defined_(run|halt)_cmds|"
				   "customer_defined_(run|halt)_cmds[ \t]*\\()";
	regex_t pattern;
	int has;

	if (regcomp(&pattern, head, REG_EXTENDED | REG_NEWLINE | REG_NOSUB))
		abort();
	has = regexec(&pattern, text, 0, NULL, 0) == 0;
	regfree(&pattern);
	return has;
}

const char *script_text(const char *path)
{
	static char text[TEXT_FILE_BYTES_MAX + 1];
	struct err ignored;

	if (trust_check(path, TRUST_SCRIPT, &ignored))
		return nullptr;
	const ssize_t got = file_read(path, text, sizeof text);

	if (got < 0)
		return nullptr;
	/* A curly quote that was edited in since the apply must not change how a halt is done. */
	lines_clean(path, text, &(size_t){ (size_t)got }, LINES_SHELL, &ignored);
	return text;
}

/* The text of its halt_script, if that has the customer's functions; else NULL. */
static const char *halt_control_read(const struct resource *resource)
{
	const char *text = script_text(resource->script.halt);

	return text && has_customer_functions(text) ? text : NULL;
}

static int whole_script_check(const char *path, struct err *err)
{
	return trust_check(path, TRUST_PROGRAM, err) ? err->rc : executable_check(path, err);
}

/* S11: a run script that runs whole mounts by itself, and the customer's part unmounts nothing. */
static int halt_is_customer(const struct resource *resource)
{
	return resource->script.is_customer &&
	       (!resource->script.halt || halt_control_read(resource));
}

static int script_run(const struct keeper *keeper, const struct resource *resource,
		      const char *path, int is_customer, const char *verb, struct err *err)
{
	static char variables[ENVIRONMENT_BYTES];
	const char *const plain[] = { path, verb, NULL };
	const char *const customer[] = { "customer-script", path, verb, NULL };
	const char *const by_bash[] = { "/bin/bash", "--posix", path, verb, NULL };
	struct launch launch = { .argv = customer,
				 .name = path,
				 .is_quoted = strcmp(verb, "validate") == 0,
				 /* The role MONITOR may have a control script validated. */
				 .is_for_root = resource !=
						package_control_script(keeper->package) };

	if (trust_check(path, is_customer ? TRUST_SCRIPT : TRUST_PROGRAM, err))
		return RC_UNSUPPORTED;
	if (!is_customer)
		launch.argv = is_for_sh(path) ? by_bash : plain;
	if (resource->script.is_legacy || resource->script.is_customer) {
		environment_set("PACKAGE", "%s", keeper->package->name);
		environment_set("NODE", "%s", keeper->conf->nodes[keeper->self].name);
	}
	/* For sg_source_pkg_env: the environment cannot carry arrays. */
	environment_write(keeper->package, getenv("SG_SCRIPT_LOG_FILE"), variables);
	environment_set("SG_PACKAGE_VARIABLES", "%s", variables);
	return launch_run(&launch, err);
}

static int halt_validate(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	const char *path = resource->script.halt;
	const char *text = halt_control_read(resource);

	if (halt_is_customer(resource))
		return script_run(keeper, resource, path, 1, "validate", err);
	/* It would have to run whole, and the vendor's code does not work here. */
	if (text && control_script_is_template(text) && strcmp(path, resource->name) != 0)
		return err_set(
			err, RC_CONFIG,
			"make this template the run_script too, or write a plain halt script",
			"%s: is a control script, and the run script is none", path);
	return whole_script_check(path, err);
}

static int script_validate(const struct keeper *keeper, const struct resource *resource,
			   struct err *err)
{
	const char *halt = resource->script.halt;

	if (halt && !program_is_away(keeper, halt) && halt_validate(keeper, resource, err))
		return err->rc;
	if (resource->kind == RESOURCE_SCRIPT && program_is_away(keeper, resource->name))
		return 0;
	if (!resource->script.is_customer && whole_script_check(resource->name, err))
		return err->rc;
	if (resource->script.is_legacy && !resource->script.is_customer)
		return 0;
	return script_run(keeper, resource, resource->name, resource->script.is_customer,
			  "validate", err)
		       ? err->rc
		       : 0;
}

static int script_start(const struct keeper *keeper, const struct resource *resource,
			struct err *err)
{
	const int status = script_run(keeper, resource, resource->name,
				      resource->script.is_customer, "start", err);

	if (status <= 0)
		return status;
	if (resource->script.is_customer && status == CUSTOMER_NOT_UNDONE) {
		err_set(err, RC_STATE, "clear up by hand before you start the package again",
			"it is not undone");
		return NOT_UNDONE;
	}
	/* One that was killed has said nothing about other nodes, and has undone nothing. */
	if (status > 128 && status < 128 + NSIG)
		return RC_STATE;
	return status == SCRIPT_ELSEWHERE ? RC_UNSUPPORTED : RC_CANCELLED;
}

static int script_stop(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	static const char *const reasons[] = { "user_halt", "failure", "automatic_halt" };
	const struct keeper_order *order = &keeper->order;
	/* A halt without an order follows a failure. One in haste follows the end of the lease. */
	const int is_orderly = order->wanted == COPY_HALTED && mono_is_never(order->stop_by);
	const char *halt = resource->script.halt;

	environment_set("SG_HALT_REASON", "%s",
			reasons[is_orderly ? order->halt_reason : HALT_BY_FAILURE]);
	return script_run(keeper, resource, halt ?: resource->name, halt_is_customer(resource),
			  "stop", err)
		       ? err->rc
		       : 0;
}

/* A script has no way to be checked. */
const struct resource_driver script_driver = {
	.needs = program_needs,
	.validate = script_validate,
	.start = script_start,
	.stop = script_stop,
};
