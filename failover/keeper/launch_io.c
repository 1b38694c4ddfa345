/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * launch_io.c - start the programs and tools of a package. Callers: the drivers; see keeper.h.
 *
 * host/child.h does not fit here: what these programs leave running must stay, and must have a place to write to.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/keyctl.h>
#include <poll.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/secret.h"
#include "base/text.h"
#include "cluster/client/clusterd_client_io.h"
#include "failover/keeper/keeper.h"
#include "host/clock.h"
#include "host/executable.h"
#include "host/file.h"
#include "host/process.h"
#include "host/trust.h"

#define OCF_REASON "ocf-exit-reason:"

const struct field known_fields[] = { FIELD(struct known, pid), FIELD(struct known, start), { 0 } };

static char inside[GROUP_NAME_BYTES];
static int needs_lease;

struct known known_of(pid_t pid)
{
	struct process process = { 0 };

	return (struct known){ pid, process_look(pid, &process) ? 0 : process.start };
}

int known_open(const struct known *known)
{
	const int fd = known->pid > 0 ? pidfd_open(known->pid, 0) : -1;

	if (fd < 0 || known_of(known->pid).start == known->start)
		return fd;
	close(fd);
	return -1;
}

void launch_inside(const char *group)
{
	snprintf(inside, sizeof inside, "%s", group);
}

const char *launch_end_words(int status)
{
	static char words[64];

	if (WIFSIGNALED(status))
		snprintf(words, sizeof words, "signal %d (%s)", WTERMSIG(status),
			 strsignal(WTERMSIG(status)));
	else
		snprintf(words, sizeof words, "exit status %d", WEXITSTATUS(status));
	return words;
}

int launch_keyring_drop(void)
{
	/* Where the call is missing or filtered, no program gets at the keys either. */
	return syscall(SYS_keyctl, KEYCTL_JOIN_SESSION_KEYRING, NULL) >= 0 || errno == ENOSYS ||
			       errno == EPERM
		       ? 0
		       : -1;
}

/* ---- in the child ---- */

static int user_become(const char *name, struct err *err)
{
	const struct passwd *user = getpwnam(name);

	if (!user)
		return err_set(err, RC_CONFIG, "add it on each node", "there is no user %s", name);
	setenv("HOME", user->pw_dir, 1);
	setenv("USER", name, 1);
	setenv("LOGNAME", name, 1);
	if (launch_keyring_drop() || initgroups(name, user->pw_gid) || setgid(user->pw_gid) ||
	    setuid(user->pw_uid))
		return err_set(err, RC_PRIVILEGE, NULL, "cannot become %s: %s", name,
			       strerror(errno));
	return 0;
}

/* The kernel says ENOENT also of a script that is there, if its interpreter is not. */
static int exec_explain(const char *path, int error, struct err *err)
{
	if (error == ENOENT && path[0] == '/' && executable_check(path, err))
		return err->rc;
	return err_set(err, RC_CONFIG, "install it on each node", "%s: %s", path, strerror(error));
}

/* It returns only if it has failed. */
static int child_become(const struct launch *launch, struct err *err)
{
	const int rc = *inside ? group_enter(inside, 0) : 0;
	const struct known self = known_of(getpid());
	sigset_t none;
	int score;

	if (rc)
		return err_set(err, RC_INTERNAL, NULL, "control group %s: %s", inside,
			       strerror(-rc));
	/* The keeper may be spared when memory runs out. Its programs are not. */
	score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	if (score >= 0) {
		(void)!write(score, "0", 1);
		close(score);
	}
	if (launch->record &&
	    (keeper_record_put(launch->package, launch->record, fields_pack(known_fields, &self)) ||
	     setsid() < 0))
		return err_set(err, RC_INTERNAL, "make room in /run", "%s: %s", launch->record,
			       strerror(errno));
	if ((launch->user && user_become(launch->user, err)) ||
	    (launch->trusted && trust_check(launch->trusted, TRUST_PROGRAM, err)))
		return err->rc;
	prctl(PR_SET_PDEATHSIG, launch->record ? 0 : SIGKILL);
	/* As under systemd. In "app | tee" a stop ends tee first, and the next line of app would kill it. */
	if (launch->record)
		signal(SIGPIPE, SIG_IGN);
	if (launch->mask)
		umask(launch->mask);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
	execvp(launch->argv[0], (char *const *)launch->argv);
	return exec_explain(launch->argv[0], errno, err);
}

/* ---- in the caller ---- */

/* S6: a machine that has stood still may wake this process before packaged, and another node may have taken over.
 * The order to halt cuts this wait short. */
static void lease_await(void)
{
	enum { AGAIN_MS = 20 };
	struct clusterd_lease_times lease;

	while (needs_lease && clusterd_lease_read(&lease) && !mono_is_never(lease.stop_by) &&
	       mono_reached(clock_now(), lease.until))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
}

void launch_under_lease(void)
{
	needs_lease = 1;
	lease_await();
}

static int was_unable;

int launch_was_unable(void)
{
	return was_unable;
}

/* A passing lack of processes or memory is no failure of a resource. S6: the lease may end during that wait. */
static pid_t patient_fork(void)
{
	enum { TRIES = 100, AGAIN_MS = 100 };

	for (int tries = 1;; tries++) {
		const pid_t pid = fork();

		if (pid >= 0 || tries == TRIES)
			return pid;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
		lease_await();
	}
}

static pid_t child_start(const struct launch *launch, int out, int log, struct err *err)
{
	const pid_t parent = getpid();
	int ends[2];
	ssize_t got;
	pid_t pid;

	lease_await();
	was_unable = 1;
	if (pipe2(ends, O_CLOEXEC))
		return err_set(err, RC_UNSUPPORTED, NULL, "pipe: %s", strerror(errno));
	pid = patient_fork();
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() != parent)
			_exit(127);
		dup2(out, STDOUT_FILENO);
		dup2(log, STDERR_FILENO);
		child_become(launch, err);
		(void)!write(ends[1], err, sizeof *err);
		_exit(127);
	}
	if (pid < 0)
		err_set(err, RC_UNSUPPORTED, NULL, "fork: %s", strerror(errno));
	close(ends[1]);
	got = read(ends[0], err, sizeof *err);
	close(ends[0]);
	was_unable = pid < 0 || (got > 0 && err->rc == RC_INTERNAL);
	if (pid > 0 && got <= 0)
		return pid;
	if (pid > 0)
		waitpid(pid, NULL, 0);
	return err->rc = RC_UNSUPPORTED;
}

pid_t launch_start(const struct launch *launch, struct err *err)
{
	const int log = log_open(O_WRONLY);
	const pid_t pid = child_start(launch, log, log, err);

	close(log);
	return pid;
}

#define LVM_WARNING "  WARNING: "

/* Mask the secrets of an agent's parameter, or of a pev_ variable. Those variables are where the
 * manual tells admins to put secrets, so any value that is long enough counts as one. */
static void variable_mask(char *copy, const char *text, size_t bytes, const char *variable)
{
	constexpr size_t SHORTEST_SECRET = 4;
	static const char parameter[] = "OCF_RESKEY_", own[] = "PEV_";
	const bool is_own = strncmp(variable, own, strlen(own)) == 0;
	const char *value = strchr(variable, '=');

	if (!value || (!is_own && strncmp(variable, parameter, strlen(parameter)) != 0))
		return;
	const char *name = variable + strlen(is_own ? own : parameter);

	if (secret_is_name(name, (size_t)(value - name)) ||
	    (is_own && strlen(value + 1) >= SHORTEST_SECRET))
		secret_mask(copy, text, bytes, value + 1, strlen(value + 1));
	secret_mask_from(copy, text, bytes, value + 1);
}

/* What is quoted reaches events, the journal and the role MONITOR. The log keeps the original. */
static void secrets_mask(char *copy, const char *text, size_t bytes, const struct launch *launch)
{
	for (char **variable = environ; *variable; variable++)
		variable_mask(copy, text, bytes, *variable);
	for (const char *const *word = launch->argv; *word; word++)
		secret_mask_from(copy, text, bytes, *word);
	secret_mask_from(copy, text, bytes, text);
}

/* The reason that an agent gives, or else the last line that is not indented. */
static void last_words(const struct launch *launch, int log, off_t from, char *words, size_t size)
{
	char text[2048] = "", masked[sizeof text], *rest = masked;
	const off_t tail = lseek(log, 0, SEEK_END) - (off_t)sizeof text + 1;
	const ssize_t got = pread(log, text, sizeof text - 1, tail > from ? tail : from);
	const char *line, *best = "";

	memcpy(masked, text, sizeof text);
	if (!launch->is_for_root)
		secrets_mask(masked, text, got > 0 ? (size_t)got : 0, launch);
	/* The first line may begin in the middle of a secret. */
	if (tail > from)
		strsep(&rest, "\n");
	while ((line = strsep(&rest, "\n"))) {
		if (strncmp(line, OCF_REASON, strlen(OCF_REASON)) == 0) {
			best = line + strlen(OCF_REASON);
			break;
		}
		if (*best && strncmp(line, LVM_WARNING, strlen(LVM_WARNING)) == 0)
			continue;
		if (*line > ' ' || (*line && *best <= ' '))
			best = line;
	}
	text_clean(words, size, best, strlen(best));
}

/* Kill the process if it outlasts the limit; 0: there is none. Returns whether it was killed. */
static bool is_late(pid_t pid, uint32_t limit_ms)
{
	struct pollfd end = { .fd = limit_ms ? pidfd_open(pid, 0) : -1, .events = POLLIN };
	int ready;

	if (end.fd < 0)
		return false;
	ready = (int)TEMP_FAILURE_RETRY(poll(&end, 1, (int)MIN(limit_ms, INT32_MAX)));
	close(end.fd);
	return ready == 0 && kill(pid, SIGKILL) == 0;
}

int launch_run(const struct launch *launch, struct err *err)
{
	const int log = launch->is_quiet ? open("/dev/null", O_RDWR | O_CLOEXEC) : log_open(O_RDWR);
	const int out = launch->out ? memfd_create("out", MFD_CLOEXEC) : log;
	const off_t from = lseek(log, 0, SEEK_END);
	const pid_t pid = child_start(launch, out, log, err);
	const int was_late = pid > 0 && is_late(pid, launch->limit_ms);
	char words[200] = "";
	int status = SIGKILL;

	if (pid > 0)
		(void)TEMP_FAILURE_RETRY(waitpid(pid, &status, 0));
	if (launch->out) {
		const ssize_t got = pread(out, launch->out, launch->out_bytes - 1, 0);

		launch->out[got > 0 ? got : 0] = '\0';
		close(out);
	}
	if (status && launch->is_quoted)
		last_words(launch, log, from, words, sizeof words);
	close(log);
	if (pid < 0)
		return pid;
	if (was_late)
		return err_set(err, RC_TIMEOUT, SEE_LOG, "%s has not answered in time",
			       basename(launch->name ?: launch->argv[0]));
	if (status)
		err_set(err, RC_STATE, *words ? NULL : SEE_LOG, "%s ended with %s%s%s",
			basename(launch->name ?: launch->argv[0]), launch_end_words(status),
			*words ? ": " : "", words);
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

int keeper_run(const char *const *argv, char *out, size_t size, struct err *err)
{
	struct launch launch = { .argv = argv, .is_quoted = 1, .out_bytes = size };

	launch.out = out;
	return launch_run(&launch, err);
}

/* realpath(3) needs the file, and nothing can be made in a bare mount point. */
int keeper_path_resolve(const char *path, char real[PATH_MAX], struct err *err)
{
	const char *const argv[] = { "realpath", "-mz", "--", path, NULL };

	return realpath(path, real) || keeper_run(argv, real, PATH_MAX, err) == 0 ? 0 : err->rc;
}

int keeper_log_resolve(const struct keeper *keeper, char real[PATH_MAX], struct err *err)
{
	real[0] = '\0';
	if (!keeper->package->log_file ||
	    keeper_path_resolve(keeper->package->log_file, real, err) == 0)
		return 0;
	return err_set(err, RC_UNSUPPORTED, "see what realpath -m says",
		       "script_log_file: cannot tell where %.200s leads",
		       keeper->package->log_file);
}
