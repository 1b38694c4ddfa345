/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * agent_secret.c - passwords from files and programs, and the care taken of them.
 *
 * A secret option X may also come from X_file or X_script, if the agent has these options.
 * `password` always has them.
 *
 * A secret lives in option values only, which agent_options_free() wipes. Core dumps are off and
 * the process is closed to debuggers of the same user. The program named by an X_script gets
 * no shell and no stdin, and ends with its process group when login_timeout is over.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/secret.h"
#include "fence-agents/sdk/agent_internal.h"
#include "host/clock.h"
#include "host/executable.h"
#include "host/text_file.h"
#include "host/trust.h"

void fence_wipe(void *memory, size_t bytes)
{
	explicit_bzero(memory, bytes);
}

/* The first line of what was read becomes the secret. `source` is the option that named it. */
static int secret_take(struct fence_ctx *ctx, struct agent_value *secret, char *text,
		       const char *source)
{
	text[strcspn(text, "\r\n")] = '\0';
	if (!*text)
		return err_set(&ctx->err, RC_CONFIG, "put it on the first line",
			       "%s gave an empty %s", source, secret->option.name);
	return agent_value_set(ctx, secret, text);
}

/* An error about a file, with the option that led to it. */
static int distrusted(struct fence_ctx *ctx, const char *source, const struct err *err)
{
	return err_set(&ctx->err, RC_CONFIG, err->next[0] ? err->next : "check the path", "%s=%s",
		       source, err->text);
}

static int secret_from_file(struct fence_ctx *ctx, struct agent_value *secret, const char *source,
			    const char *path)
{
	char text[AGENT_SECRET_MAX_BYTES + 1];
	struct err err = { 0 };
	const int rc = text_file_load(path, TRUST_SECRET, LINES_VERBATIM, text, sizeof text, &err)
			       ? distrusted(ctx, source, &err)
			       : secret_take(ctx, secret, text, source);

	fence_wipe(text, sizeof text);
	return rc;
}

static int script_spawn(char *const argv[], int out, pid_t *pid)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	sigset_t defaults;
	int rc;

	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
	posix_spawnattr_init(&attr);
	sigemptyset(&defaults);
	sigaddset(&defaults, SIGPIPE);
	posix_spawnattr_setsigdefault(&attr, &defaults);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF);
	posix_spawnattr_setpgroup(&attr, 0);
	rc = posix_spawn(pid, argv[0], &files, &attr, argv, environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attr);
	return rc;
}

/* Read until end of file, a full buffer or the deadline; -1 with errno. */
static ssize_t read_until(struct fence_ctx *ctx, int fd, char *text, size_t room)
{
	size_t length = 0;

	while (length < room) {
		struct pollfd wait = { .fd = fd, .events = POLLIN };
		int64_t left_ms = fence_left_ms(ctx);
		int ready = poll(&wait, 1, (int)left_ms);
		ssize_t got;

		if (ready == 0 || left_ms == 0) {
			errno = ETIMEDOUT;
			return -1;
		}
		if (ready < 0) {
			if (errno == EINTR)
				continue;
			return -1;
		}
		got = read(fd, text + length, room - length);
		if (got < 0)
			return -1;
		if (got == 0)
			break;
		length += (size_t)got;
	}
	return (ssize_t)length;
}

/* Wait for the exit status; after the deadline the group is killed first. */
static int script_reap(struct fence_ctx *ctx, pid_t pid)
{
	int status = -1;

	while (waitpid(pid, &status, WNOHANG) == 0) {
		if (fence_left_ms(ctx) == 0)
			kill(-pid, SIGKILL);
		clock_sleep_until(mono_add_ms(clock_now(), 2));
	}
	kill(-pid, SIGKILL);
	return status;
}

constexpr size_t SCRIPT_WORDS_MAX = 32;

/* Split at blanks, unless the whole command names a file. False: it has too many words. */
static bool script_split(char *command, char *argv[SCRIPT_WORDS_MAX + 1])
{
	char *rest;

	argv[0] = command;
	argv[1] = nullptr;
	if (access(command, F_OK) == 0 || !strtok_r(command, " \t", &rest))
		return true;
	for (size_t i = 1; i <= SCRIPT_WORDS_MAX; i++) {
		argv[i] = strtok_r(nullptr, " \t", &rest);
		if (!argv[i])
			return true;
	}
	return false;
}

static int secret_from_script(struct fence_ctx *ctx, struct agent_value *secret, const char *source,
			      const char *command)
{
	char *const path = strdupa(command), *argv[SCRIPT_WORDS_MAX + 1];
	char text[AGENT_SECRET_MAX_BYTES + 1];
	int pipes[2], spawned, status, saved_errno, rc;
	struct err err = { 0 };
	ssize_t length;
	pid_t pid;

	if (!script_split(path, argv))
		return err_set(&ctx->err, RC_CONFIG, "move the arguments into a script",
			       "%s=%s has more than %zu words", source, path, SCRIPT_WORDS_MAX);
	if (trust_check(path, TRUST_PROGRAM, &err) != 0)
		return distrusted(ctx, source, &err);
	if (pipe2(pipes, O_CLOEXEC) != 0)
		return err_set(&ctx->err, RC_INTERNAL, "free some file descriptors", "pipe: %s",
			       strerror(errno));
	agent_step_begin(ctx, "running the program for a secret", "login_timeout");
	spawned = script_spawn(argv, pipes[1], &pid);
	close(pipes[1]);
	if (spawned != 0) {
		close(pipes[0]);
		if (executable_check(path, &err))
			return distrusted(ctx, source, &err);
		return err_set(&ctx->err, RC_CONFIG, "is it executable?", "%s=%s: %s", source, path,
			       strerror(spawned));
	}
	length = read_until(ctx, pipes[0], text, sizeof text);
	saved_errno = errno;
	if (length < 0)
		kill(-pid, SIGKILL);
	close(pipes[0]);
	status = script_reap(ctx, pid);
	if (ctx->cancelled)
		rc = agent_step_end(ctx, RC_CANCELLED);
	else if (length < 0 && saved_errno == ETIMEDOUT)
		rc = err_set(&ctx->err, RC_TIMEOUT, "run it by hand, or raise login_timeout",
			     "%s=%s timed out without printing a line", source, path);
	else if (length < 0)
		rc = err_set(&ctx->err, RC_INTERNAL, "run it by hand to see why", "%s=%s: %s",
			     source, path, strerror(saved_errno));
	else if (length > AGENT_SECRET_MAX_BYTES)
		rc = err_set(&ctx->err, RC_CONFIG, "it must print only the secret",
			     "%s=%s printed more than %d bytes", source, path,
			     AGENT_SECRET_MAX_BYTES);
	else if (!WIFEXITED(status) || WEXITSTATUS(status) != 0)
		rc = err_set(&ctx->err, RC_CONFIG, "run it by hand to see why",
			     "%s=%s failed (%s %d)", source, path,
			     WIFEXITED(status) ? "exit status" : "signal",
			     WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
	else if (lines_clean("its output", text, &(size_t){ (size_t)length }, LINES_VERBATIM, &err))
		rc = err_set(&ctx->err, RC_CONFIG, "it must print one line of UTF-8 text",
			     "%s=%s: %s", source, path, err.text);
	else
		rc = secret_take(ctx, secret, text, source);
	fence_wipe(text, sizeof text);
	return rc;
}

/* The text of option NAME_SUFFIX; NULL when the agent has none or it is empty. *source is its name. */
static const char *source_find(const struct fence_ctx *ctx, const struct agent_value *secret,
			       const char *suffix, const char **source)
{
	const struct agent_value *value;
	char name[64];

	snprintf(name, sizeof name, "%s_%s", secret->option.name, suffix);
	value = agent_value_find(ctx, name);
	if (!value || !value->text || !*value->text)
		return NULL;
	*source = value->option.name;
	return value->text;
}

void agent_secrets_explain(const struct fence_ctx *ctx, int rc, char *text, size_t size)
{
	for (size_t i = 0; i < ctx->values_count; i++) {
		const struct agent_value *secret = &ctx->values[i];
		const char *name = secret->option.name, *source = name, *path, *stray;
		/* A device ignores a request with the wrong SNMP community. */
		const bool may_be_cause = rc == RC_AUTH ||
					  (rc == RC_UNREACHABLE && strstr(name, "community"));
		const size_t used = strlen(text);

		if (!(secret->option.flags & FENCE_OPT_SECRET) || !secret->text || !may_be_cause)
			continue;
		stray = secret_stray_character(secret->text);
		/* The arguments of a script are not shown. */
		path = source_find(ctx, secret, "script", &source)
			       ? nullptr
			       : source_find(ctx, secret, "file", &source);
		if (stray)
			snprintf(text + used, size - used, "; the secret from %s=%s %s", source,
				 path ? path : "", stray);
	}
}

/* X_script beats X_file beats X. */
int agent_secrets_load(struct fence_ctx *ctx)
{
	for (size_t i = 0; i < ctx->values_count; i++) {
		struct agent_value *secret = &ctx->values[i];
		const char *source, *path;
		int rc = 0;

		if (!(secret->option.flags & FENCE_OPT_SECRET))
			continue;
		if ((path = source_find(ctx, secret, "script", &source)))
			rc = secret_from_script(ctx, secret, source, path);
		else if ((path = source_find(ctx, secret, "file", &source)))
			rc = secret_from_file(ctx, secret, source, path);
		if (rc)
			return rc;
	}
	return 0;
}
