/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_package.c - what is read as a package file is written so that it reads back the same. The input also serves as a
 * control script.
 *
 * LINK: failover
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "failover/control_script_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct package first, second;

static void text_try(const char *given, size_t size)
{
	static const struct cluster_conf conf;
	char text[PACKAGE_TEXT_MAX], again[PACKAGE_TEXT_MAX];
	struct err err;

	if (package_read(&first, "f", given, size, &err)) {
		assert(strncmp(err.text, "f:", 2) == 0);
		return;
	}
	packages_check((const struct package *[]){ &first }, 1, &conf, &err);
	for (int secrets = 0; secrets <= 1; secrets++)
		if (package_read(&second, "f", text, package_write(&first, secrets, text), &err))
			abort();
	package_write(&second, 1, again);
	if (strcmp(text, again) != 0 || !package_runs_same(&first, &second))
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char legacy[] = "PACKAGE_NAME p\nRUN_SCRIPT /s\nSERVICE_NAME s\n";
	char *script = strndup((const char *)data, size), text[PACKAGE_TEXT_MAX];
	struct err err;

	text_try((const char *)data, size);
	if (!script || package_read(&first, "f", legacy, strlen(legacy), &err))
		abort();
	if (control_script_merge(&first, "/s", script, text, &err) == 1)
		text_try(text, strlen(text));
	free(script);
	return 0;
}
