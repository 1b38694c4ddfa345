/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * heir_io.c - tries what the next clusterd needs; see heir_io.h.
 */
#include "cluster/daemon/heir_io.h"

#include <string.h>

#include "cluster/daemon/memory_io.h"
#include "host/trial.h"

static struct err told; /* why the restart is put off */

static int files_check(struct clusterd *daemon, struct err *err)
{
	static struct cluster_file file;

	if (cluster_file_load(&file, CLUSTER_FILE_APPLIED, err) ||
	    cluster_file_check_name(&daemon->file, err) || memory_check_lock(err) ||
	    cluster_file_check_owner(CLUSTER_FILE_MEMBER, err) ||
	    cluster_file_check_owner(CLUSTER_FILE_MACHINE, err) ||
	    memory_check(daemon->socket, err))
		return err->rc;
	FOR_EACH_PART (part, would_begin)
		if (part->would_begin(daemon, err))
			return err->rc;
	return 0;
}

int heir_would_start(struct clusterd *daemon, const char *program, void (*ask_again)(void))
{
	/* With this option each version reads the cluster file. */
	static struct trial trial = { .option = "--watchdog-timeout" };
	struct err err = { 0 };
	int has_passed;

	trial.loop = &daemon->loop;
	trial.program = program;
	trial.passed = ask_again;
	has_passed = files_check(daemon, &err) == 0 && trial_has_passed(&trial, &err);
	if (err.rc && strcmp(err.text, told.text) != 0)
		clusterd_alarm(daemon, "restart", &err);
	told = err;
	return has_passed;
}

static void status_add(struct clusterd *, json_t *status)
{
	if (told.rc)
		json_object_set_new(status, "restart_why", clusterd_why(&told));
}

const struct clusterd_part heir_part = { .status = status_add };
