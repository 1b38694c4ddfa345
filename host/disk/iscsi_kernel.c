/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * iscsi_kernel.c - see iscsi_kernel.h.
 *
 * The folder of such a device is .../sessionN/targetH:C:T/H:C:T:LUN (the kernel's scsi_transport_iscsi.c).
 */
#include "host/disk/iscsi_kernel.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "host/device.h"
#include "host/file.h"

#define SESSION "iscsi_session/session*/"
#define CONNECTION "connection*/iscsi_connection/connection*/"

/* Returns whether the attribute has a value. Else the text is empty. */
static int attribute_read(const char *device, const char *name, char *text, size_t size)
{
	char pattern[PATH_MAX + 96];
	glob_t found;
	int has;

	snprintf(pattern, sizeof pattern, "%s/../../%s", device, name);
	files_find_await(pattern, &found);
	has = found.gl_pathc > 0 && file_read_await(found.gl_pathv[0], text, size) > 0;
	globfree(&found);
	text[has ? strcspn(text, "\n") : 0] = '\0';
	if (strcmp(text, "(null)") == 0)
		text[0] = '\0';
	return text[0] != '\0';
}

static int session_read(const char *device, struct iscsi_lun *url, char initiator[ISCSI_NAME_BYTES])
{
	const char *lun = strrchr(device, ':');
	char host[ISCSI_PORTAL_BYTES - 16], port[8];

	if (!lun ||
	    !attribute_read(device, SESSION "targetname", url->target, sizeof url->target) ||
	    !attribute_read(device, CONNECTION "persistent_address", host, sizeof host) ||
	    !attribute_read(device, CONNECTION "persistent_port", port, sizeof port))
		return 0;
	snprintf(url->portal, sizeof url->portal, strchr(host, ':') ? "[%s]:%s" : "%s:%s", host,
		 port);
	url->lun = (int)strtol(lun + 1, NULL, 10);
	attribute_read(device, SESSION "initiatorname", initiator, ISCSI_NAME_BYTES);
	if (!attribute_read(device, SESSION "username", url->user, sizeof url->user))
		return 1;
	attribute_read(device, SESSION "password", url->password, sizeof url->password);
	if (attribute_read(device, SESSION "username_in", url->target_user,
			   sizeof url->target_user))
		attribute_read(device, SESSION "password_in", url->target_password,
			       sizeof url->target_password);
	return 1;
}

int iscsi_kernel_has_session(const struct stat *node)
{
	char pattern[PATH_MAX + 96], *device = device_scsi_folder(node);
	glob_t found;
	int has;

	snprintf(pattern, sizeof pattern, "%s/../../" SESSION, device);
	free(device);
	files_find_await(pattern, &found);
	has = found.gl_pathc > 0;
	globfree(&found);
	return has;
}

int iscsi_kernel_find(int fd, struct iscsi_lun *url, char initiator[ISCSI_NAME_BYTES])
{
	struct stat status;
	char *device;
	int has;

	memset(url, 0, sizeof *url);
	if (fstat(fd, &status) != 0)
		return 0;
	device = device_scsi_folder(&status);
	has = session_read(device, url, initiator);
	free(device);
	return has;
}
