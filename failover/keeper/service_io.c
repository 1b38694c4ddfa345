/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * service_io.c - the driver of services: commands that stay in the foreground. Caller: call_io.c.
 */
#include <errno.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failover/keeper/command_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/service_io.h"
#include "host/clock.h"

enum { WORDS_MAX = 64, READY_FIRST_MS = 10, READY_MAX_MS = 1000, READY_TELL_MS = 2000 };

struct command_line {
	struct launch launch;
	char text[PACKAGE_TEXT_MAX], program[PACKAGE_TEXT_MAX];
	const char *argv[WORDS_MAX + 1];
};

/* A path with plain words runs without a shell, so that the program itself is the main process. */
static void command_read(struct command_line *line, const char *command, const char *user)
{
	static const char special[] = "|&;<>()$`\\\"'*?[#~{\n";
	char *rest;
	size_t count = 0;

	line->launch = (struct launch){ .argv = line->argv, .user = user };
	snprintf(line->text, sizeof line->text, "%s", command);
	while (count < WORDS_MAX &&
	       (line->argv[count] = strtok_r(count ? NULL : line->text, " \t", &rest)))
		count++;
	line->launch.trusted = command_program(command, user, line->program);
	if (command[0] != '/' || count == WORDS_MAX || strpbrk(command, special))
		memcpy(line->argv, (const char *[]){ "/bin/sh", "-c", command, NULL },
		       4 * sizeof(char *));
}

static int container_check(const char *command, struct err *err)
{
	if (!program_starts_container(command, 0))
		return 0;
	return err_set(err, RC_CONFIG, "use the agent ocf:heartbeat:podman or ocf:heartbeat:docker",
		       "its container would outlast a kill, and could then run twice");
}

static int service_validate(const struct keeper *keeper, const struct resource *resource,
			    struct err *err)
{
	const char *const commands[] = { resource->service.command, resource->service.ready };
	struct command_line line;

	environment_set("SG_SERVICE", "%s", resource->name);
	if (container_check(commands[0] ?: "", err))
		return err->rc;
	for (size_t i = 0; i < 2; i++) {
		if (!commands[i])
			continue;
		command_read(&line, commands[i], resource->service.user);
		/* What is not there is for command_programs_check() to judge. */
		if (line.launch.trusted && access(line.program, F_OK))
			line.launch.trusted = NULL;
		line.launch.argv = (const char *[]){ "/bin/sh", "-n", "-c", commands[i], NULL };
		line.launch.is_quoted = 1;
		if (launch_run(&line.launch, err))
			return err->rc;
	}
	/* Last, because it changes the environment. */
	for (size_t i = 0; i < 2; i++)
		if (commands[i] &&
		    command_programs_check(keeper, commands[i], resource->service.user, err))
			return err->rc;
	return 0;
}

static const struct field state_fields[] = {
	FIELD_AS("pid", struct service_state, process.pid),
	FIELD_AS("start", struct service_state, process.start),
	FIELD(struct service_state, got_sigterm),
	FIELD(struct service_state, got_sigkill),
	{},
};

int service_state_read(const struct package *package, unsigned item, struct service_state *state)
{
	return keeper_record_read(package->name, keeper_numbered("state", item), state_fields,
				  state);
}

static void state_write(const struct keeper *keeper, unsigned item,
			const struct service_state *state)
{
	if (keeper_record_put(keeper->package->name, keeper_numbered("state", item),
			      fields_pack(state_fields, state)))
		keeper_say("%s: %s; a repeated stop would signal again", keeper->folder,
			   strerror(errno));
}

int service_open(const struct keeper *keeper, unsigned item, struct known *process)
{
	struct service_state state;
	int fd;

	if (service_state_read(keeper->package, item, &state) == RC_INTERNAL)
		return CHECK_UNREACHED;
	*process = state.process;
	errno = 0;
	fd = known_open(process);
	return fd < 0 && (errno == ENOMEM || errno == EMFILE || errno == ENFILE) ? CHECK_UNREACHED
										 : fd;
}

const char *service_end_words(int status)
{
	return status ? launch_end_words(status)
		      : "exit status 0; if it went into the background, make it stay in the "
			"foreground";
}

static int service_check(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	struct known process;
	const int fd = service_open(keeper, item_of(keeper, resource), &process);
	int status;

	if (fd >= 0) {
		close(fd);
		return 0;
	}
	if (fd == CHECK_UNREACHED)
		return err_set(err, fd, "check memory and the limit of open files",
			       "its records in %s cannot be read", keeper->folder);
	if (process.pid > 0 && waitpid(process.pid, &status, WNOHANG) > 0)
		return err_set(err, RC_STATE, SEE_LOG, "it has ended with %s",
			       service_end_words(status));
	return err_set(err, RC_STATE, SEE_LOG, "it has ended");
}

/* Pauses grow slowly: a quick service is seen soon, and a slow one is not asked often. */
static int ready_await(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	mono_t tell_at = mono_add_ms(clock_now(), READY_TELL_MS);
	struct command_line line;

	command_read(&line, resource->service.ready, resource->service.user);
	line.launch.is_quiet = 1;
	for (int64_t ms = READY_FIRST_MS;; ms += ms < READY_MAX_MS ? ms / 8 : 0) {
		const int status = launch_run(&line.launch, err);

		if (status < 0 || service_check(keeper, resource, err))
			return RC_STATE;
		if (status == 0)
			return 0;
		if (mono_reached(clock_now(), tell_at)) {
			keeper_say("service %s: runs, but its service_ready_cmd still fails",
				   resource->name);
			tell_at = MONO_NEVER;
		}
		clock_sleep_until(mono_add_ms(clock_now(), ms));
	}
}

/* The service is down: the keeper stops it between any two starts. */
static int service_start(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	const unsigned item = item_of(keeper, resource);
	struct command_line line;
	struct keeper_wish wish;

	environment_set("SG_SERVICE", "%s", resource->name);
	if (keeper_record_read(keeper->package->name, keeper_numbered("wish", item),
			       keeper_wish_fields, &wish) == RC_INTERNAL)
		return err_set(err, RC_STATE, "check memory and the limit of open files",
			       "its records in %s cannot be read", keeper->folder);
	if (!*wish.command && !resource->service.command)
		return err_set(err, RC_UNSUPPORTED, "give one to cmrunserv", "it has no command");
	if (container_check(wish.command, err))
		return RC_UNSUPPORTED;
	command_read(&line, *wish.command ? wish.command : resource->service.command,
		     resource->service.user);
	line.launch.package = keeper->package->name;
	line.launch.record = keeper_numbered("state", item);
	if (launch_start(&line.launch, err) < 0)
		return err->rc;
	return resource->service.ready ? ready_await(keeper, resource, err) : 0;
}

/* All processes of the service get SIGTERM and their time, also if the main process is dead. The
 * caller kills those that are left. A repeated stop sends no second SIGTERM, which many programs
 * take as the order to give up their data. */
static int service_stop(const struct keeper *keeper, const struct resource *resource, struct err *)
{
	const unsigned item = item_of(keeper, resource);
	char group[GROUP_NAME_BYTES];
	struct service_state state;

	service_state_read(keeper->package, item, &state);
	group_derive(keeper->group, item, true, group);
	if (!state.got_sigterm) {
		group_signal(group, SIGTERM);
		state.got_sigterm = true;
		state_write(keeper, item, &state);
	}
	group_signal(group, SIGCONT);
	if (program_await_end(group, false, mono_add_ms(clock_now(), resource->halt_ms)))
		return 0;
	keeper_say("service %s: still there %u ms after SIGTERM, so it is killed", resource->name,
		   resource->halt_ms);
	state.got_sigkill = true;
	state_write(keeper, item, &state);
	return 0;
}

const struct resource_driver service_driver = {
	.needs = program_needs,
	.validate = service_validate,
	.start = service_start,
	.check = service_check,
	.stop = service_stop,
};
