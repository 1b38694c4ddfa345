/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lvm_io.c - the commands of LVM that the keeper runs; see lvm_io.h.
 */
#include "failover/keeper/lvm_io.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "failover/keeper/resource.h"

/* A full /etc must not fail a start. */
#define NO_BACKUP "backup/archive=0 backup/backup=0"

const struct lvm_scope lvm_scope_unlimited = { "--devicesfile=" };

void lvm_scope_add(const char *node, void *scope)
{
	struct lvm_scope *into = scope;
	const size_t used = strlen(into->option);

	for (const char *at = into->option; (at = strstr(at, node)); at++)
		if (strchr(",", at[strlen(node)]))
			return;
	snprintf(into->option + used, sizeof into->option - used, "%s%s",
		 used ? "," : "--devices=", node);
}

/* The last argument of a command, or nullptr. */
static const char *scope_option(const struct lvm_scope *scope)
{
	const size_t length = strlen(scope->option);

	return length && length < sizeof scope->option - 1 ? scope->option : nullptr;
}

/* If two groups have the name, a plain argument would report only this node's, and --select
 * reports both. But then any other group of the machine can spoil the exit status. */
json_t *lvm_group_report(const char *group, const struct lvm_scope *scope, bool *is_certain)
{
	static char text[1 << 18];
	char selection[PATH_MAX];
	const char *argv[] = { "lvm",
			       "vgs",
			       "--foreign",
			       "--readonly",
			       "--binary",
			       "--reportformat=json",
			       "--options=vg_uuid,vg_systemid,vg_autoactivation,pv_name",
			       selection,
			       scope_option(scope),
			       nullptr };
	json_auto_t *answer = nullptr;
	json_t *report, *rows;
	struct err ignored;

	/* That cache lacks the disks that another node has made physical volumes. */
	unlink("/run/lvm/hints");
	snprintf(selection, sizeof selection, "--select=vg_name=\"%s\"", group);
	text[0] = '\0';
	*is_certain = keeper_run(argv, text, sizeof text, &ignored) == 0;
	answer = json_loads(text, JSON_DISABLE_EOF_CHECK, nullptr);
	/* { "report": [ { KIND: [ ROW, ... ] } ] }, where LVM derives KIND from the fields. */
	report = json_array_get(json_object_get(answer, "report"), 0);
	rows = json_object_iter_value(json_object_iter(report));
	return json_is_array(rows) ? json_incref(rows) : json_array();
}

const char *lvm_field(const json_t *rows, size_t row, const char *name)
{
	const char *value = json_string_value(json_object_get(json_array_get(rows, row), name));

	return value ? value : "";
}

int lvm_system_id(const char *group, char id[LVM_ID_BYTES], struct err *err)
{
	const char *argv[] = { "lvm", "systemid", nullptr };
	char answer[256] = "";

	if (keeper_run(argv, answer, sizeof answer, err))
		return err->rc;
	if (sscanf(answer, " system ID: %128s", id) != 1)
		return err_set(err, RC_CONFIG,
			       "set system_id_source = \"uname\" in /etc/lvm/lvm.conf",
			       "volume group %s: this node has no system ID", group);
	return 0;
}

int lvm_group_take(const char *group, const char *owner, const char *id,
		   const struct lvm_scope *scope, struct err *err)
{
	char settings[LVM_ID_BYTES + 80];
	const char *argv[] = { "lvm",	     "vgchange", "--yes", "--config",	       settings,
			       "--systemid", id,	 group,	  scope_option(scope), nullptr };

	snprintf(settings, sizeof settings, NO_BACKUP " local/extra_system_ids=[\"%s\"]",
		 owner[0] ? owner : id);
	return keeper_run(argv, nullptr, 0, err) ? err->rc : 0;
}

int lvm_autoactivation_disable(const char *group, const struct lvm_scope *scope, struct err *err)
{
	const char *argv[] = { "lvm",	  "vgchange", "--setautoactivation", "n",    "--config",
			       NO_BACKUP, group,      scope_option(scope),   nullptr };

	return keeper_run(argv, nullptr, 0, err) ? err->rc : 0;
}

int lvm_group_activate(const char *group, bool is_active, const struct lvm_scope *scope,
		       struct err *err)
{
	const char *argv[] = { "lvm",
			       "vgchange",
			       is_active ? "-ay" : "-an",
			       "--activationmode=complete",
			       group,
			       scope_option(scope),
			       nullptr };
	char ignored[2]; /* else the count of volumes would be quoted as the cause of a failure */

	return keeper_run(argv, ignored, sizeof ignored, err) ? err->rc : 0;
}

bool lvm_group_is_locked(const char *group)
{
	char path[PATH_MAX];
	bool is_locked;
	int fd;

	snprintf(path, sizeof path, "/run/lock/lvm/V_%s", group);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return false;
	is_locked = flock(fd, LOCK_SH | LOCK_NB) != 0;
	close(fd);
	return is_locked;
}
