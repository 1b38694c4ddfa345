/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_secret_io.c - moves a secret from the options of a mount to a file; see mount_secret_io.h.
 */
#include "failover/keeper/mount_secret_io.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "failover/known_agents_wire.h"
#include "failover/mount_options_wire.h"
#include "failover/package_names_wire.h"
#include "host/file.h"

/* From mount.cifs(8), mount.ceph(8) and ecryptfs(7). */
static const char *const secret_options[] = {
	"password=",	   "pass=",
	"password2=",	   "pass2=",
	"passwd=",	   "secret=",
	"passphrase=",	   "passphrase_passwd=",
	"openssl_passwd=", "key=passphrase:passphrase_passwd=",
};

static const struct secret_file {
	const char *type, *option;
	const char *file_option, *line_head; /* of the option that replaces it, and in the file */
} secret_files[] = {
	{ "cifs", "password=", "credentials=", "password=" },
	{ "cifs", "pass=", "credentials=", "password=" },
	{ "smb3", "password=", "credentials=", "password=" },
	{ "smb3", "pass=", "credentials=", "password=" },
	{ "ceph", "secret=", "secretfile=", "" },
};

/* mount(8) takes a source that begins with // for CIFS. */
static const char *type_of(const struct resource *resource)
{
	const bool is_agent = resource->kind != RESOURCE_FILE_SYSTEM;
	const char *source = is_agent ? agent_value(resource, AGENT_SOURCE) : resource->name;
	const char *type = is_agent ? agent_value(resource, AGENT_FS_TYPE) : resource->fs.type;

	if (type && *type)
		return type;
	return source && strncmp(source, "//", 2) == 0 ? "cifs" : "";
}

/* Without the helper the options go to the kernel, which reads no files. */
static const struct secret_file *file_form_find(const struct resource *resource)
{
	const char *type = type_of(resource);
	char helper[64];
	size_t length;

	snprintf(helper, sizeof helper, "/sbin/mount.%s", type);
	for (size_t i = 0; i < sizeof secret_files / sizeof *secret_files; i++)
		if (strcmp(type, secret_files[i].type) == 0 && access(helper, X_OK) == 0 &&
		    options_find(package_mount_options(resource), secret_files[i].option, &length))
			return &secret_files[i];
	return nullptr;
}

/* Copy the resource's options, with `path` in place of the secret that `form` is for. */
static void options_rewrite(const struct resource *resource, const struct secret_file *form,
			    const char *path, char options[MOUNT_OPTIONS_BYTES])
{
	const char *given = package_mount_options(resource) ?: "";
	size_t length;
	const char *word = form ? options_find(given, form->option, &length) : nullptr;

	if (word)
		snprintf(options, MOUNT_OPTIONS_BYTES, "%.*s%s%s%s", (int)(word - given), given,
			 form->file_option, path, word + length);
	else
		snprintf(options, MOUNT_OPTIONS_BYTES, "%s", given);
}

int mount_secret_validate(const struct resource *resource, struct err *err)
{
	char options[MOUNT_OPTIONS_BYTES];
	size_t length;

	options_rewrite(resource, file_form_find(resource), "", options);
	for (size_t i = 0; i < sizeof secret_options / sizeof *secret_options; i++)
		if (options_find(options, secret_options[i], &length))
			return err_set(
				err, RC_CONFIG,
				"name a file of root instead, as with credentials= or "
				"secretfile=; for CIFS or Ceph, install the mount helper",
				"%.200s: every user could read the secret of its option %s in "
				"the arguments of mount",
				package_mount_point(resource) ?: resource->name, secret_options[i]);
	return 0;
}

static const char *file_path(const struct keeper *keeper, const struct resource *resource,
			     char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/secret.%td", keeper->folder,
		 resource - keeper->package->resources);
	return path;
}

int mount_secret_hide(const struct keeper *keeper, const struct resource *resource,
		      char options[MOUNT_OPTIONS_BYTES], struct err *err)
{
	const struct secret_file *form = file_form_find(resource);
	char path[PATH_MAX], line[PACKAGE_TEXT_MAX];
	struct err exposed;
	const char *word;
	size_t length;

	if (mount_secret_validate(resource, &exposed))
		keeper_say("%s; %s", exposed.text, exposed.next);
	options_rewrite(resource, form, file_path(keeper, resource, path), options);
	if (!form)
		return 0;
	word = options_find(package_mount_options(resource), form->option, &length);
	snprintf(line, sizeof line, "%s%.*s\n", form->line_head,
		 (int)(length - strlen(form->option)), word + strlen(form->option));
	if (file_replace(path, line, strlen(line)))
		return err_set(err, RC_INTERNAL, "make room there", "%.256s: %s", path,
			       strerror(errno));
	return 0;
}

void mount_secret_forget(const struct keeper *keeper, const struct resource *resource)
{
	char path[PATH_MAX];

	unlink(file_path(keeper, resource, path));
}
