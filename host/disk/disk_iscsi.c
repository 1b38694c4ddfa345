/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * disk_iscsi.c - a disk behind an iSCSI target: the side that has rights, and does not see the network.
 *
 * Each session is a process of its own, host/disk/iscsi/holdfast_iscsi.c, which has no rights and is not
 * trusted: commands go to it through a socket, and answers come back (iscsi_talk.h). What it says about the disk
 * is believed as little as what any target says.
 *
 * An unanswered command blocks the session until the caller gives up and calls disk_reinstate():
 *  1. The process is killed, which resets the connection.
 *  2. A new process logs in with the same ISID.
 *  3. The target ends the old session and its tasks before it answers (RFC 7143, 6.3.5).
 *  4. Only then is it certain that the command will not act later.
 *
 * tgtd answers the login while its storage still has a write of the old session. But it answers LOGICAL UNIT RESET
 * only when all commands of the unit have ended, and it aborts none that has begun. So there a reset follows step 3.
 * One also follows the first login of whoever goes on from the writes of a former process or node.
 *
 * A device of the kernel's initiator gets its reset by a session of ours, too. The kernel's own would stop all units of its
 * session meanwhile, and log in anew after 30 s. That costs their registrations on tgtd.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/text.h"
#include "host/clock.h"
#include "host/disk/iscsi_kernel.h"
#include "host/disk/iscsi_process.h"
#include "host/disk/iscsi_talk.h"
#include "host/disk/scsi_block.h"
#include "host/disk_identity.h"

enum {
	/* The process has so much less of the time for the login: it knows better what took so long. */
	LOGIN_MARGIN = 8,
	LOGOUT_MS = 600, /* more than the process waits for the target */
	ALONG_BYTES = 4096,
	RESET_FIRST_MS = 500,
	RESETS_MAX = 4, /* further ones, in one opening */
};

struct iscsi_disk {
	const struct disk_spec *spec;
	struct disk_wake *wake;
	struct iscsi_start start; /* what a login needs; with its secrets */
	struct scsi_unit unit;
	struct iscsi_process process;
	struct err lost;  /* why there is no process */
	int64_t reset_ms; /* how long the next reset is waited for; 0: none is needed */
};

static int lose(struct iscsi_disk *disk, int rc, const char *next, const char *why)
{
	iscsi_process_kill(&disk->process);
	return err_set(&disk->lost, rc, next, "%s: %s", disk->spec->name, why);
}

/* ---- talking to the process ---- */

enum talk_end { TALK_DONE, TALK_LOST, TALK_TIME, TALK_INTERRUPTED, TALK_NONSENSE };

/* Send (POLLOUT) or receive (POLLIN) all of the bytes. */
static enum talk_end talk(const struct iscsi_disk *disk, short way, void *data, size_t bytes,
			  mono_t until)
{
	uint8_t *at = data;
	int fd = disk->process.fd;

	while (bytes > 0) {
		ssize_t moved = way == POLLIN ? recv(fd, at, bytes, MSG_DONTWAIT)
					      : send(fd, at, bytes, MSG_DONTWAIT | MSG_NOSIGNAL);

		if (moved > 0) {
			at += moved;
			bytes -= (size_t)moved;
		} else if (moved == 0 || (errno != EAGAIN && errno != EINTR)) {
			return TALK_LOST;
		} else if (atomic_load(&disk->wake->is_interrupted)) {
			return TALK_INTERRUPTED;
		} else if (mono_reached(clock_now(), until)) {
			return TALK_TIME;
		} else {
			disk_wait(disk->wake, fd, way, until);
		}
	}
	return TALK_DONE;
}

/* The process says that the session is lost. Its words are those of a stranger. */
static int lost_take(struct iscsi_disk *disk, const struct err *said)
{
	char why[sizeof said->text], next[sizeof said->next];

	text_clean(why, sizeof why, said->text, strnlen(said->text, sizeof said->text));
	text_clean(next, sizeof next, said->next, strnlen(said->next, sizeof said->next));
	return lose(disk, said->rc < 0 && said->rc >= RC_CANCELLED ? said->rc : RC_PROTOCOL, next,
		    why);
}

/* Why there was no answer. */
static int lost_silent(struct iscsi_disk *disk, enum talk_end end)
{
	switch (end) {
	case TALK_INTERRUPTED:
		return lose(disk, RC_UNREACHABLE, NULL, "the session was given up");
	case TALK_TIME:
		return lose(disk, RC_TIMEOUT, "look at the network and at the target",
			    "no answer in time");
	case TALK_NONSENSE:
		return lose(disk, RC_PROTOCOL, NULL, "the process of the session talks nonsense");
	default:
		return lose(disk, RC_UNREACHABLE, "look for holdfast-iscsi in the kernel's log",
			    "the process of the session ended");
	}
}

/* Has the session ended while nobody asked? Then nothing was sent. */
static int session_is_up(struct iscsi_disk *disk)
{
	struct iscsi_answer answer;
	char byte;

	if (disk->process.fd < 0)
		return 0;
	if (recv(disk->process.fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 &&
	    (errno == EAGAIN || errno == EINTR))
		return 1;
	if (talk(disk, POLLIN, &answer, sizeof answer, clock_now()) == TALK_DONE)
		lost_take(disk, &answer.lost);
	else
		lost_silent(disk, TALK_LOST);
	return 0;
}

static int session_login(struct iscsi_disk *disk, mono_t until, struct err *err)
{
	struct iscsi_answer answer;
	enum talk_end end;
	int rc = iscsi_process_start(&disk->process, disk->spec->name, &disk->lost);
	if (rc == 0) {
		disk->start.until = mono_add_ms(until,
						-(mono_left_ms(clock_now(), until) / LOGIN_MARGIN));
		end = talk(disk, POLLOUT, &disk->start, sizeof disk->start, until);
		if (end == TALK_DONE)
			end = talk(disk, POLLIN, &answer, sizeof answer, until);
		if (end != TALK_DONE)
			rc = lost_silent(disk, end);
		else if (answer.lost.rc != 0)
			rc = lost_take(disk, &answer.lost);
	}
	if (rc != 0)
		*err = disk->lost;
	return rc;
}

/* ---- commands ---- */

/* A record or a slot goes in one piece with its command, so that the process is woken once. */
static enum talk_end command_send(const struct iscsi_disk *disk,
				  const struct iscsi_command *command, uint8_t *data, mono_t until)
{
	size_t bytes = command->direction == DISK_TO_DEVICE ? command->bytes : 0;
	size_t along = bytes <= ALONG_BYTES ? bytes : 0;
	uint8_t piece[sizeof *command + ALONG_BYTES];
	enum talk_end end;

	memcpy(piece, command, sizeof *command);
	if (along > 0)
		memcpy(piece + sizeof *command, data, along);
	end = talk(disk, POLLOUT, piece, sizeof *command + along, until);
	return end == TALK_DONE ? talk(disk, POLLOUT, data, bytes - along, until) : end;
}

/* An answer came: believe no length in it. */
static enum talk_end answer_take(struct iscsi_disk *disk, const struct scsi_command *command,
				 const struct iscsi_answer *answer, mono_t until,
				 struct disk_result *result)
{
	uint32_t bytes_max = command->direction == DISK_FROM_DEVICE ? command->bytes : 0;

	if (answer->bytes > bytes_max || answer->sense_bytes > DISK_SENSE_BYTES_MAX)
		return TALK_NONSENSE;
	result->status = answer->status;
	result->sense_bytes = answer->sense_bytes;
	memcpy(result->sense, answer->sense, sizeof result->sense);
	result->bytes = answer->bytes;
	return talk(disk, POLLIN, command->data, answer->bytes, until);
}

static void iscsi_transport(void *device, const struct scsi_command *command, mono_t until,
			    struct disk_result *result)
{
	struct iscsi_command sent = { .cdb_bytes = command->cdb_bytes,
				      .direction = (uint8_t)command->direction,
				      .bytes = command->bytes };
	mono_t submitted_at = result->submitted_at;
	struct iscsi_disk *disk = device;
	struct iscsi_answer answer = { 0 };
	enum talk_end end;

	if (!session_is_up(disk)) {
		result->err = disk->lost;
		/* The login was too late, not this command: only a new login helps. */
		if (result->err.rc == RC_TIMEOUT)
			result->err.rc = RC_UNREACHABLE;
		result->rc = result->err.rc;
		return;
	}
	memcpy(sent.cdb, command->cdb, sizeof sent.cdb);
	if (mono_is_never(submitted_at))
		result->submitted_at = clock_now();
	end = command_send(disk, &sent, command->data, until);
	/* What it said before it ended can still be read when nothing can be sent any more. */
	if (end == TALK_DONE || end == TALK_LOST)
		end = talk(disk, POLLIN, &answer, sizeof answer, until);
	if (end == TALK_DONE && answer.lost.rc == 0)
		end = answer_take(disk, command, &answer, until, result);
	if (end == TALK_DONE && answer.lost.rc == 0)
		return;
	result->rc = end == TALK_DONE ? lost_take(disk, &answer.lost) : lost_silent(disk, end);
	result->err = disk->lost;
	result->bytes = 0;
	/* Without an answer it may yet be done, for all we know. */
	result->is_outstanding = end != TALK_DONE || answer.is_sent;
	if (!result->is_outstanding)
		result->submitted_at = submitted_at;
}

/* ---- the backend ---- */

static void disk_free(struct iscsi_disk *disk)
{
	iscsi_process_end(&disk->process);
	iscsi_url_wipe(&disk->start.url);
	free(disk);
}

/* NULL: out of memory. */
static struct iscsi_disk *disk_new(const struct disk_spec *spec, struct err *err)
{
	struct iscsi_disk *disk = calloc(1, sizeof *disk);

	if (!disk) {
		err_set(err, RC_INTERNAL, NULL, "%s: out of memory", spec->name);
		return NULL;
	}
	disk->spec = spec;
	disk->wake = spec->wake;
	disk->process = ISCSI_PROCESS_NONE;
	disk->unit = (struct scsi_unit){ .transport = iscsi_transport,
					 .device = disk,
					 .name = spec->name,
					 .commands_only = spec->options.commands_only };
	snprintf(disk->start.initiator, sizeof disk->start.initiator, "%s",
		 spec->options.initiator);
	return disk;
}

/* The name of our initiator port. It needs disk->start.url. */
static int port_name(struct iscsi_disk *disk, struct err *err)
{
	static const uint8_t none[6];
	const struct disk_spec *spec = disk->spec;
	const struct disk_options *options = &spec->options;
	int rc = disk->start.initiator[0] ? 0 : iscsi_initiator_find(disk->start.initiator, err);

	disk->start.tcp_timeout_ms = options->open_timeout_ms;
	if (memcmp(options->isid, none, sizeof none) == 0)
		iscsi_isid_derive(disk->start.initiator, &disk->start.url, options->nexus,
				  disk->start.isid);
	else
		memcpy(disk->start.isid, options->isid, sizeof disk->start.isid);
	if (rc == 0 && disk->start.isid[0] >> 6 == 3)
		rc = err_set(err, RC_CONFIG, NULL, "%s: an ISID of type 3 is reserved", spec->name);
	return rc;
}

/* S7: wait until tgtd has ended the write of a former session. It never answers a reset that another has overtaken.
 * So the first wait is short, and the next login tries again. A read counts too, while its data cannot be sent. */
static int former_write_await(struct iscsi_disk *disk, mono_t deadline, struct err *err)
{
	const mono_t until = mono_min(deadline, mono_add_ms(clock_now(), disk->reset_ms));
	struct iscsi_command reset = { .is_reset = 1 };
	struct iscsi_answer answer;
	enum talk_end end = talk(disk, POLLOUT, &reset, sizeof reset, until);

	if (end == TALK_DONE)
		end = talk(disk, POLLIN, &answer, sizeof answer, until);
	if (end == TALK_DONE && answer.lost.rc == 0 && answer.status == 0) {
		disk->reset_ms = 0;
		return 0;
	}
	if (end != TALK_TIME)
		return err_set(err, RC_UNREACHABLE, "look at the network and at the target",
			       "%s: the reset that awaits earlier writes has failed",
			       disk->spec->name);
	if (disk->reset_ms < disk->spec->options.open_timeout_ms)
		disk->reset_ms *= 2;
	return err_set(
		err, RC_UNREACHABLE,
		"look at the storage behind tgtd, and end the connections of lost nodes there",
		"%s: tgtd has not ended an earlier command, which may be a write",
		disk->spec->name);
}

/* INQUIRY leaves unit attentions alone: what the target has to say about the new session is told to
 * the caller with its next command. */
static int iscsi_reinstate(void *backend, mono_t deadline, struct err *err)
{
	struct iscsi_disk *disk = backend;
	int rc;

	iscsi_process_kill(&disk->process);
	rc = session_login(disk, deadline, err);
	if (rc != 0)
		return rc;
	rc = scsi_unit_recognize(&disk->unit, deadline, err);
	if (rc == 0 && disk->reset_ms)
		rc = former_write_await(disk, deadline, err);
	if (rc != 0) {
		iscsi_process_kill(&disk->process);
		disk->lost = *err;
	}
	return rc;
}

/* The same after the first login. */
static int former_process_await(struct iscsi_disk *disk, mono_t deadline, struct err *err)
{
	int rc, attempts = RESETS_MAX;

	/* tgtd never frees the session of a reset that was overtaken. On a data disk nobody else sends one, so one will do. */
	disk->reset_ms = disk->spec->options.commands_only ? disk->spec->options.open_timeout_ms
							   : RESET_FIRST_MS;
	rc = former_write_await(disk, deadline, err);
	while (rc == RC_UNREACHABLE && !atomic_load(&disk->wake->is_interrupted) &&
	       mono_left_ms(clock_now(), deadline) > RESET_FIRST_MS && attempts-- > 0)
		rc = iscsi_reinstate(disk, deadline, err);
	return rc;
}

static int session_open(struct iscsi_disk *disk, mono_t deadline, struct disk_facts *facts,
			struct err *err)
{
	int rc = port_name(disk, err);

	if (rc == 0)
		rc = session_login(disk, deadline, err);
	return rc ?: scsi_unit_open(&disk->unit, deadline, facts, err);
}

static int iscsi_open(const struct disk_spec *spec, mono_t deadline, struct disk_facts *facts,
		      void **backend, struct err *err)
{
	struct iscsi_disk *disk = disk_new(spec, err);
	int rc;

	if (!disk)
		return err->rc;
	rc = iscsi_url_parse(spec->url, spec->name, &disk->start.url, err);
	if (rc == 0 && disk->start.url.user[0] != '\0')
		rc = iscsi_url_find_secret(&disk->start.url, spec->name, err);
	if (rc == 0)
		rc = session_open(disk, deadline, facts, err);
	/* The unit is opened again, which clears the unit attentions of the reset. */
	if (rc == 0 && spec->options.follows_former && facts->is_tgtd)
		rc = former_process_await(disk, deadline, err)
			     ?: scsi_unit_open(&disk->unit, deadline, facts, err);
	if (rc != 0) {
		disk_free(disk);
		return rc;
	}
	facts->kind = DISK_ISCSI;
	facts->is_direct = 1;
	facts->can_await = facts->is_tgtd;
	*backend = disk;
	return 0;
}

static void iscsi_exec(void *backend, const struct disk_job *job, struct disk_result *result)
{
	struct iscsi_disk *disk = backend;

	scsi_unit_exec(&disk->unit, job, result);
	if (job->op == DISK_WRITE && result->is_outstanding && disk->unit.facts.is_tgtd)
		disk->reset_ms = RESET_FIRST_MS;
}

static void iscsi_idle(void *backend)
{
	struct iscsi_disk *disk = backend;

	if (disk_wait(disk->wake, disk->process.fd, POLLIN, MONO_NEVER) != 0)
		session_is_up(disk);
}

/* The worker was interrupted to end: from here on only time interrupts. Once we send no more, the process logs
 * out and ends. */
static void iscsi_close_disk(void *backend)
{
	struct iscsi_disk *disk = backend;
	char byte;

	atomic_store(&disk->wake->is_interrupted, 0);
	if (disk->process.fd >= 0 && shutdown(disk->process.fd, SHUT_WR) == 0)
		talk(disk, POLLIN, &byte, 1, mono_add_ms(clock_now(), LOGOUT_MS));
	disk_free(disk);
}

static int kernel_session_join(struct iscsi_disk *disk, int fd, const char *id, mono_t deadline,
			       struct err *err)
{
	struct disk_facts facts = { 0 };

	if (!iscsi_kernel_find(fd, &disk->start.url, disk->start.initiator))
		return err_set(err, RC_UNREACHABLE, "see iscsiadm -m session",
			       "%s: the kernel's session is gone", disk->spec->name);
	if (session_open(disk, deadline, &facts, err)) {
		snprintf(err->next, sizeof err->next,
			 "let this machine log in to tgtd a second time, to await earlier writes");
		return err->rc;
	}
	if (strcmp(facts.id, id) != 0) /* S12 */
		return err_set(err, RC_CONFIG, "see iscsiadm -m session",
			       "%s: a second session to %s finds another disk", disk->spec->name,
			       disk->start.url.portal);
	return 0;
}

int disk_iscsi_await(const struct disk_spec *spec, int fd, const char *id, mono_t deadline,
		     struct err *err)
{
	struct iscsi_disk *disk = disk_new(spec, err);
	int rc;

	if (!disk)
		return err->rc;
	rc = kernel_session_join(disk, fd, id, deadline, err);
	if (rc == 0)
		rc = former_process_await(disk, deadline, err);
	disk_free(disk);
	return rc;
}

const struct disk_backend_ops disk_iscsi_ops = {
	.open = iscsi_open,
	.exec = iscsi_exec,
	.reinstate = iscsi_reinstate,
	.idle = iscsi_idle,
	.close = iscsi_close_disk,
};
