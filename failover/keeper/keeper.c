/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper.c - holdfast-keeper: starts, monitors and stops one package on this machine.
 *
 * keeper_start() runs "holdfast-keeper NAME"; loop_io.c has its main loop. The other modes answer
 * one question and exit, with status 0, or with 1 and a line on stderr unless noted:
 *
 *	--validate		could the package on stdin start here?
 *	--probe			is a resource of that package in use here? If so, one line on stdout
 *				names it and one the cure. With status 1 they name what is unknown.
 *	--script		has its control script a flaw here? If so, the same two lines
 *				follow, and a third with the effect.
 *	--after-crash PATH	has the agent of this record ended? Exit as enum crash_finding.
 *	--replay DEVICE JOURNAL	let the kernel replay the journal; "" is the internal one.
 *	--trust PATH		may root run this script? For compat/customer-call.sh.
 */
#include "failover/client/copy_text_io.h"
#include "failover/keeper/agent.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/path.h"
#include "base/text.h"
#include "failover/keeper/mount_tools_io.h"
#include "failover/keeper/storage.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"
#include "host/cluster_memory.h"
#include "host/confine.h"
#include "host/trust.h"

enum { VALIDATE_SECONDS = 60, KILLED_MS = 10000, WORDS_BYTES = 600 };

static struct package package;
static struct cluster_file file;
static struct keeper keeper = { .package = &package };

static int is_passed_on(const char *variable)
{
	static const char *const heads[] = { "HOLDFAST_", "PATH=", "OCF_ROOT=", "TZ=", "LANG=" };

	for (size_t i = 0; i < sizeof heads / sizeof heads[0]; i++)
		if (strncmp(variable, heads[i], strlen(heads[i])) == 0)
			return 1;
	return 0;
}

/* A package runs the same whether a real-time daemon or a shell has started it. */
static void inheritance_drop(void)
{
	const char *path = getenv("PATH");
	size_t kept = 0;

	sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){ 0 });
	if (getpriority(PRIO_PROCESS, 0) < 0)
		setpriority(PRIO_PROCESS, 0, 0);
	prctl(PR_SET_IO_FLUSHER, 0, 0, 0, 0);
	for (int number = 1; number < NSIG; number++)
		signal(number, SIG_DFL);
	launch_keyring_drop();
	umask(022);
	(void)!chdir("/");
	for (size_t i = 0; environ[i]; i++)
		if (is_passed_on(environ[i]))
			environ[kept++] = environ[i];
	environ[kept] = NULL;
	environment_set("PATH", "%s:/usr/sbin:/usr/bin:/sbin:/bin",
			path && *path ? path : "/usr/local/sbin:/usr/local/bin");
	environment_set("HOME", "/root");
}

static int files_read(const char *text, struct err *err)
{
	const int rc = package_read(&package, "package", text ? text : "", text ? strlen(text) : 0,
				    err);

	if (rc || clusterd_file_load(&file, err))
		return err->rc;
	keeper.conf = &file.conf;
	keeper.self = file.self;
	return 0;
}

/* Returns the exit status. */
static int refuse(const struct err *err)
{
	char words[WORDS_BYTES];

	fprintf(stderr, "%s\n", error_words(err, words, sizeof words));
	return 1;
}

/* In a child, for the deadline, and because drivers change the environment. Returns the exit
 * status. */
static int resource_validate(const struct resource *resource)
{
	const char *kind = keep_kind_word(resource->kind);
	const pid_t pid = fork();
	struct err err = { 0 };
	int status = SIGKILL;

	if (pid == 0) {
		alarm(VALIDATE_SECONDS);
		if (!program_environment(&keeper, &err) &&
		    !driver_of(resource)->validate(&keeper, resource, &err) &&
		    !fstab_check(&keeper, resource, &err))
			_exit(0);
		/* The errors of an address name it. */
		if (resource->kind != RESOURCE_ADDRESS)
			fprintf(stderr, "%s %s: ", kind, resource->name);
		_exit(refuse(&err));
	}
	if (pid > 0)
		waitpid(pid, &status, 0);
	if (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM)
		fprintf(stderr, "%s %s: its validation has not finished in %d s; see whether %s\n",
			kind, resource->name, VALIDATE_SECONDS,
			resource->kind == RESOURCE_UNIT ? "systemd answers"
							: "it waits for a disk or a server");
	else if (WIFSIGNALED(status))
		fprintf(stderr, "%s %s: its validation has not finished: %s\n", kind,
			resource->name, launch_end_words(status));
	return status != 0;
}

/* A log is trimmed into PATH.1, so both files are overwritten. */
static int log_would_overwrite(const char *log, const char *path)
{
	char older[PATH_MAX + 2];
	const char *const both[] = { log, older };
	struct stat disk, it;

	snprintf(older, sizeof older, "%s.1", log);
	for (size_t i = 0; i < 2 && path && stat(path, &disk) == 0; i++)
		if (stat(both[i], &it) == 0 && it.st_dev == disk.st_dev && it.st_ino == disk.st_ino)
			return 1;
	return 0;
}

/* Is that a disk of the cluster, or may it be another file of Holdfast's? */
static int log_is_taken(const char *log)
{
	char state[PATH_MAX], real[PATH_MAX];
	const char *const folders[] = { PACKAGE_FORBIDDEN_FOLDERS, cluster_file_path(state, "") };
	const int is_named_log = strcmp(strrchr(log, '.') ?: "", ".log") == 0;
	int is_taken = 0;

	for (size_t f = 0; f < sizeof folders / sizeof *folders && !is_named_log; f++)
		is_taken |= path_is_below(log, realpath(folders[f], real) ?: folders[f]);
	for (unsigned d = 0; d < file.conf.disks_count; d++)
		is_taken |= log_would_overwrite(log, file.conf.nodes[file.self].disks[d]);
	for (unsigned g = 0; g < file.conf.guards_count; g++)
		is_taken |= log_would_overwrite(log, file.conf.guards[g].url);
	return is_taken;
}

/* What is missing is made at the start. */
static int log_validate(struct err *err)
{
	char real[PATH_MAX];

	if (package.log_file && keeper_log_check(package.log_file, err) == RC_CONFIG)
		return RC_CONFIG;
	if (keeper_log_resolve(&keeper, real, err))
		return err->rc;
	/* Only its text is compared with the mount points of other packages. */
	if (package.log_file && strcmp(real, package.log_file) != 0)
		return err_set(err, RC_CONFIG, "give that path", "script_log_file: leads to %.200s",
			       real);
	if (package.log_file && log_is_taken(real))
		return err_set(
			err, RC_CONFIG, "name a file that ends in .log, as in /var/log",
			"script_log_file: %.200s would overwrite a disk or a file of Holdfast",
			real);
	return 0;
}

/* Returns the exit status. */
static int stdin_read(void)
{
	static char *text;
	struct err err = { 0 };
	size_t room = 0;

	log_begin(NULL);
	if (getdelim(&text, &room, '\0', stdin) < 0 && text)
		text[0] = '\0';
	if (files_read(text, &err) || log_validate(&err))
		return refuse(&err);
	keeper.folder = keeper.group = "";
	return 0;
}

static int probe(void)
{
	struct err found = { 0 };
	const int rc = probe_package(&keeper, &found);

	if (rc)
		printf("%s\n%s\n", found.text, found.next);
	return rc && rc != RC_BUSY;
}

static int script(void)
{
	static const char *const effects[] = { [SCRIPT_DIFFERS] = "differs",
					       [SCRIPT_NO_START] = "no start",
					       [SCRIPT_BROKEN] = "broken" };
	struct err found = { 0 };
	enum script_flaw flaw;

	if (stdin_read())
		return 1;
	flaw = probe_script(&keeper, &found);
	text_clean(found.text, sizeof found.text, found.text, strlen(found.text));
	if (flaw)
		printf("%s\n%s\n%s\n", found.text,
		       found.next[0] ? found.next : "put the whole script there", effects[flaw]);
	return 0;
}

static int validate(void)
{
	for (unsigned i = 0; i < package.resources_count; i++)
		if (resource_validate(&package.resources[i]))
			return 1;
	return 0;
}

/* A child empties the group once the pipe is closed. So that happens also if this process is
 * killed, with its process group. */
static pid_t sweeper_fork(const char *group, const int ends[2])
{
	const pid_t pid = fork();
	char byte;

	if (pid > 0)
		setpgid(pid, pid);
	if (pid)
		return pid;
	prctl(PR_SET_NAME, "holdfast-call");
	signal(SIGTERM, SIG_IGN);
	close(ends[1]);
	(void)!read(ends[0], &byte, 1);
	program_await_end(group, 1, mono_add_ms(clock_now(), KILLED_MS));
	group_remove(group);
	_exit(0);
}

/* S11: a script that ignores its argument starts its daemon, and on each node. So all runs in a
 * control group. */
static int in_group(int (*work)(void))
{
	char group[GROUP_NAME_BYTES];
	struct err err = { 0 };
	int ends[2], status;
	pid_t sweeper;

	if (stdin_read())
		return 1;
	if (group_begin(&err) || group_name_new(group, &err))
		return refuse(&err);
	sweeper = pipe2(ends, O_CLOEXEC) ? -1 : sweeper_fork(group, ends);
	if (sweeper < 0)
		err_set(&err, RC_INTERNAL, "try again", "no child process: %s", strerror(errno));
	if (sweeper < 0 || group_ensure(group, &err))
		return refuse(&err);
	launch_inside(group);
	status = work();
	close(ends[1]);
	waitpid(sweeper, NULL, 0);
	if (!program_await_end(group, 1, mono_add_ms(clock_now(), KILLED_MS))) {
		fputs("a script or an agent has left a process that SIGKILL does not end\n",
		      stderr);
		status = 1;
	}
	group_remove(group);
	return status;
}

static struct {
	const char *path;
	int item;
} record;

static int record_clear(void)
{
	return (int)crash_clear(&keeper, (unsigned)record.item, record.path);
}

static int after_crash(const char *path)
{
	record.path = path;
	record.item = crash_record_open(path);
	if (record.item <= 0)
		return record.item ? CRASH_UNKNOWN : CRASH_CLEAR;
	return in_group(record_clear);
}

static int trust(const char *path)
{
	struct err err = { 0 };

	return trust_check(path, TRUST_SCRIPT, &err) ? refuse(&err) : 0;
}

static int replay(const char *device, const char *journal)
{
	struct err err = { 0 };

	return journal_replay_here(device, journal, &err) ? refuse(&err) : 0;
}

static int keep(const char *name)
{
	static char folder[PATH_MAX], *text;
	/* Nothing has run, so nothing is worth a reset. */
	struct keeper_report report = { .state = COPY_HALTED,
					.failure = FAILURE_START_HERE,
					.is_spared = true };
	struct err err = { 0 };
	char path[PATH_MAX];
	int rc;

	text = keeper_text(name);
	keeper.folder = keeper_path(folder, name, "");
	rc = text ? files_read(text, &err)
		  : err_set(&err, RC_STATE, "if that lasts, reboot this node",
			    "%s: its text cannot be read", folder);
	keeper_log_path(name, package.log_file, path, sizeof path);
	log_begin(path);
	if (rc == 0 && keeper_order_read(name, &keeper.order))
		rc = err_set(&err, RC_STATE, NULL, "%s: its order cannot be read", folder);
	/* This node may have got another cluster file since that start. */
	if (rc == 0)
		copy_text_guards_take(text, package.name, &file.conf);
	if (rc == 0 && keeper_loop(&keeper, &err) == 0)
		return 0;
	keeper_say("no keeper can run: %s", error_words(&err, report.text, sizeof report.text));
	/* Without saved state nothing was ever started. Otherwise the next keeper tries again,
	 * after a pause. */
	if (keeper_lacks(name, "memory"))
		keeper_record_put(name, "report", fields_pack(keeper_report_fields, &report));
	else
		sleep(1);
	return 1;
}

/* Scripts look for their daemon by `ps | grep NAME`, and its name is often that of the package.
 * They must not find us. */
static const char *name_hide(char *argument)
{
	static char name[PACKAGE_NAME_BYTES];

	snprintf(name, sizeof name, "%s", argument);
	memset(argument, 0, strlen(argument));
	return name;
}

int main(int argc, char **argv)
{
	struct flock own = { .l_type = F_WRLCK, .l_start = 1, .l_len = 1 };
	struct flock inherited = { .l_type = F_UNLCK };

	confine_secrets();
	inheritance_drop();
	if (argc == 2 && strcmp(argv[1], "--validate") == 0)
		return in_group(validate);
	if (argc == 2 && strcmp(argv[1], "--probe") == 0)
		return in_group(probe);
	if (argc == 2 && strcmp(argv[1], "--script") == 0)
		return script();
	if (argc == 3 && strcmp(argv[1], "--after-crash") == 0)
		return after_crash(argv[2]);
	if (argc == 4 && strcmp(argv[1], "--replay") == 0)
		return replay(argv[2], argv[3]);
	if (argc == 3 && strcmp(argv[1], "--trust") == 0)
		return trust(argv[2]);
	if (argc == 2 && argv[1][0] != '-' && fcntl(KEEPER_ALIVE_FD, F_SETLK, &own) == 0 &&
	    fcntl(KEEPER_ALIVE_FD, F_OFD_SETLK, &inherited) == 0)
		return keep(name_hide(argv[1]));
	fputs("holdfast-keeper: packaged runs this program; see holdfast package --help\n", stderr);
	return 2;
}
