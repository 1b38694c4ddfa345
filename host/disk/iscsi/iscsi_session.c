/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * iscsi_session.c - see iscsi_session.h.
 *
 * libiscsi never acts by itself here: it is pumped, with our own clock. Its timeouts count whole seconds of the
 * wall clock and are off. It does not reconnect: that would be a new nexus with a new ISID, and it would send
 * again what may have been done already.
 *
 * An unanswered task is waited for as long as the session lasts. To give up, the parent ends this
 * process. That resets the connection, and our kernel discards what it has not sent.
 *
 * The next login has the same ISID, and the target ends the old session and its tasks before it answers (RFC
 * 7143, 6.3.5). tgt does so only if the login includes security negotiation. libiscsi includes that
 * only if there is a user. So without a user we offer an empty CHAP beside "None". If a target
 * refuses that, we log in again without it.
 *
 * A dead peer is found by the deadline of whoever waits, and by TCP (user timeout, keepalive). NOP-Out would say
 * no more than the next request does; NOP-In of the target is answered while we idle.
 */
#include "host/disk/iscsi/iscsi_session.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>

#include "base/text.h"
#include "host/clock.h"

#define NOBODY "nobody" /* who logs in where no user is wanted */
#define LOOK "look at the network and at the target"

enum {
	LOG_LEVEL_OF_KEYS = 6, /* at which libiscsi logs those of a login */
	CHAP_DIGITS = 32,      /* MD5; RFC 7143, 12.1.3 */
	KEEPALIVE_IDLE_S = 5,
	KEEPALIVE_INTERVAL_S = 2,
	KEEPALIVE_COUNT = 3,
	REDIRECTS_MAX = 4,
	UNASKED_MAX = 1000, /* whoever talks so much unasked is no target */
	LOGOUT_MS = 500,
	/* poll() counts time that stands still in a suspend: look at our own clock now and then. */
	POLL_AT_MOST_MS = 1000,
	/* Status class and detail of a login response (RFC 7143, 11.13.5). */
	LOGIN_NOT_AUTHENTICATED = 0x0201,
	LOGIN_NOT_AUTHORIZED = 0x0202,
	LOGIN_NO_TARGET = 0x0203,
	LOGIN_TARGET_REMOVED = 0x0204,
	LOGIN_TOO_MANY = 0x0206,
	LOGIN_TARGET_ERROR = 0x0300,
};

/* What the callbacks of libiscsi fill. One thing at a time is waited for. */
struct wait {
	int is_over;
	int status;
	char said[256]; /* by libiscsi at that moment; it is overwritten soon after */
};

struct iscsi_session {
	const struct iscsi_start *start; /* until the login is over */
	int lun;
	int disk_fd;	      /* -1: the disk is no longer interested */
	int is_stage_skipped; /* the target does not like our security negotiation without a user */
	struct iscsi_context *context; /* NULL: not connected */
	struct err lost;
	struct wait wait;
};

static int lose(struct iscsi_session *session, int rc, const char *next, const char *why)
{
	if (session->context)
		iscsi_destroy_context(session->context);
	session->context = NULL;
	return err_set(&session->lost, rc, next, "%s", why);
}

/* ---- waiting ---- */

enum pump_end { PUMP_DONE, PUMP_LOST, PUMP_TIME, PUMP_UNWANTED };

/* Wait for the target, the disk or the moment. Returns the events of the target's socket. */
static int session_poll(const struct iscsi_session *session, int *is_disk_heard, mono_t until)
{
	struct pollfd fds[2] = { { .fd = iscsi_get_fd(session->context),
				   .events = (short)iscsi_which_events(session->context) },
				 { .fd = session->disk_fd, .events = POLLIN } };
	int64_t left_ms = mono_is_never(until) ? -1 : mono_left_ms(clock_now(), until);

	if (poll(fds, 2, left_ms < POLL_AT_MOST_MS ? (int)left_ms : POLL_AT_MOST_MS) <= 0)
		return 0;
	*is_disk_heard = fds[1].revents != 0;
	return fds[0].revents;
}

/* Let libiscsi work until what is waited for is over. The disk says nothing meanwhile, unless it gives up. */
static enum pump_end session_pump(struct iscsi_session *session, mono_t until)
{
	while (!session->wait.is_over) {
		int is_disk_heard = 0, events;

		if (!mono_is_never(until) && mono_reached(clock_now(), until))
			return PUMP_TIME;
		events = session_poll(session, &is_disk_heard, until);
		if (is_disk_heard)
			return PUMP_UNWANTED;
		if (events != 0 && iscsi_service(session->context, events) != 0)
			return PUMP_LOST;
	}
	return PUMP_DONE;
}

static void wait_over(struct iscsi_context *context, int status, void *, void *private)
{
	struct iscsi_session *session = private;
	const char *said = iscsi_get_error(context);

	if (session->wait.is_over)
		return;
	session->wait.is_over = 1;
	session->wait.status = status;
	text_clean(session->wait.said, sizeof session->wait.said, said, strlen(said));
}

static void wait_begin(struct iscsi_session *session)
{
	memset(&session->wait, 0, sizeof session->wait);
}

/* ---- connection ---- */

static void isid_set(struct iscsi_context *context, const uint8_t isid[6])
{
	uint32_t high = (uint32_t)isid[1] << 16 | (uint32_t)isid[2] << 8 | isid[3];
	uint32_t low = (uint32_t)isid[4] << 8 | isid[5];

	switch (isid[0] >> 6) { /* RFC 7143, 11.12.5 */
	case 0:
		iscsi_set_isid_oui(context,
				   (uint32_t)(isid[0] & 0x3f) << 16 | (uint32_t)isid[1] << 8 |
					   isid[2],
				   (uint32_t)isid[3] << 16 | low);
		break;
	case 1:
		iscsi_set_isid_en(context, high, low);
		break;
	default:
		iscsi_set_isid_random(context, high, low);
	}
}

/* libiscsi compares a CHAP_R that it gets with what it expects, and that is zeros until it has sent its challenge.
 * It also lets a target skip the security stage. Only its log tells what has come. */
static int has_chap_response;

static void login_overhear(int, const char *message)
{
	static const char head[] = "TargetLoginReply: CHAP_R=0x";

	if (strncmp(message, head, sizeof head - 1) != 0)
		return;
	message += sizeof head - 1;
	has_chap_response = strspn(message, "0123456789abcdefABCDEF") == CHAP_DIGITS &&
			    strspn(message, "0") < CHAP_DIGITS;
}

static int context_create(struct iscsi_session *session)
{
	const struct iscsi_lun *url = &session->start->url;
	struct iscsi_context *context = iscsi_create_context(session->start->initiator);

	if (!context)
		return lose(session, RC_INTERNAL, NULL, "out of memory");
	session->context = context;
	iscsi_set_noautoreconnect(context, 1);
	iscsi_set_timeout(context, 0);
	iscsi_set_session_type(context, ISCSI_SESSION_NORMAL);
	/* Offered both ways: the target chooses. */
	iscsi_set_header_digest(context, ISCSI_HEADER_DIGEST_NONE_CRC32C);
	iscsi_set_tcp_user_timeout(context, (int)session->start->tcp_timeout_ms);
	iscsi_set_tcp_keepidle(context, KEEPALIVE_IDLE_S);
	iscsi_set_tcp_keepintvl(context, KEEPALIVE_INTERVAL_S);
	iscsi_set_tcp_keepcnt(context, KEEPALIVE_COUNT);
	isid_set(context, session->start->isid);
	iscsi_set_targetname(context, url->target);
	if (url->user[0] != '\0')
		iscsi_set_initiator_username_pwd(context, url->user, url->password);
	else if (!session->is_stage_skipped)
		iscsi_set_initiator_username_pwd(context, NOBODY, NOBODY);
	has_chap_response = 0;
	if (url->target_user[0] != '\0') {
		iscsi_set_target_username_pwd(context, url->target_user, url->target_password);
		iscsi_set_log_fn(context, login_overhear);
		iscsi_set_log_level(context, LOG_LEVEL_OF_KEYS);
	}
	return 0;
}

/* ---- login ---- */

/* The login status stands in the complaint alone, as "...(513)". */
static int login_status(const char *text)
{
	const char *open = strrchr(text, '(');

	return open ? (int)strtol(open + 1, NULL, 10) : 0;
}

static int target_unproven(struct iscsi_session *session)
{
	return lose(session, RC_AUTH, "check target user and password; is it the right target?",
		    "the target did not prove who it is (mutual CHAP)");
}

static int login_refused(struct iscsi_session *session)
{
	char why[384];
	int status = login_status(session->wait.said);

	/* Mutual CHAP: libiscsi itself refuses the target, so that there is no status. */
	if (session->start->url.target_user[0] != '\0' && status == 0 &&
	    strstr(session->wait.said, "CHAP"))
		return target_unproven(session);
	switch (status) {
	case LOGIN_NOT_AUTHENTICATED:
		return lose(session, RC_AUTH,
			    "check user and password, and whether the target wants them",
			    "login refused: not authenticated");
	case LOGIN_NOT_AUTHORIZED:
		snprintf(why, sizeof why, "login refused: initiator %s may not use this target",
			 session->start->initiator);
		return lose(session, RC_PRIVILEGE, "add the initiator to the target's access list",
			    why);
	case LOGIN_NO_TARGET:
	case LOGIN_TARGET_REMOVED:
		return lose(session, RC_CONFIG,
			    "check the name, and whether the target shows itself to this initiator",
			    "there is no such target");
	case LOGIN_TOO_MANY:
		return lose(session, RC_BUSY, NULL, "the target takes no more sessions");
	}
	snprintf(why, sizeof why, "login failed: %s", session->wait.said);
	return lose(session,
		    status >= LOGIN_TARGET_ERROR && status < 0x0400 ? RC_BUSY : RC_PROTOCOL, NULL,
		    why);
}

/* Why waiting for a step of the login came to nothing. */
static int login_lost(struct iscsi_session *session, enum pump_end end, const char *step)
{
	char why[384];

	if (end == PUMP_UNWANTED)
		return lose(session, RC_CANCELLED, NULL, "login given up");
	if (end == PUMP_TIME) {
		snprintf(why, sizeof why, "no answer to the %s in time", step);
		return lose(session, RC_TIMEOUT, LOOK, why);
	}
	snprintf(why, sizeof why, "%s failed: %s", step,
		 session->wait.said[0] ? session->wait.said : "the target closed the connection");
	return lose(session, RC_UNREACHABLE, LOOK, why);
}

static int connect_to(struct iscsi_session *session, const char *portal)
{
	/* However it is closed, also by the end of this process, nothing of what waits in it is sent. */
	const struct linger reset = { .l_onoff = 1, .l_linger = 0 };
	enum pump_end end;

	wait_begin(session);
	if (iscsi_connect_async(session->context, portal, wait_over, session) != 0) {
		wait_over(session->context, SCSI_STATUS_ERROR, NULL, session);
		return login_lost(session, PUMP_LOST, "connection");
	}
	setsockopt(iscsi_get_fd(session->context), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
	end = session_pump(session, session->start->until);
	if (end != PUMP_DONE || session->wait.status != SCSI_STATUS_GOOD)
		return login_lost(session, end == PUMP_DONE ? PUMP_LOST : end, "connection");
	return 0;
}

/* One attempt. 1: go to the portal that the target named instead. */
static int login_once(struct iscsi_session *session, char portal[ISCSI_PORTAL_BYTES])
{
	enum pump_end end;
	int rc = context_create(session);

	if (rc == 0)
		rc = connect_to(session, portal);
	if (rc != 0)
		return rc;
	wait_begin(session);
	if (iscsi_login_async(session->context, wait_over, session) != 0)
		return login_lost(session, PUMP_LOST, "login");
	end = session_pump(session, session->start->until);
	if (end != PUMP_DONE)
		return login_lost(session, end, "login");
	iscsi_set_log_level(session->context, 0);
	if (session->wait.status == SCSI_STATUS_GOOD)
		return session->start->url.target_user[0] && !has_chap_response
			       ? target_unproven(session)
			       : 0;
	if (session->wait.status != (int)SCSI_STATUS_REDIRECT)
		return login_refused(session);
	snprintf(portal, ISCSI_PORTAL_BYTES, "%s", iscsi_get_target_address(session->context));
	iscsi_destroy_context(session->context);
	session->context = NULL;
	return 1;
}

static int login_with_redirects(struct iscsi_session *session)
{
	char portal[ISCSI_PORTAL_BYTES];

	snprintf(portal, sizeof portal, "%s", session->start->url.portal);
	for (int i = 0; i < REDIRECTS_MAX; i++) {
		int rc = login_once(session, portal);

		if (rc != 1)
			return rc;
	}
	return lose(session, RC_PROTOCOL, NULL, "the target sends us from portal to portal");
}

/* A session logs in once. libiscsi pads what it is given with zeros, but leaves the old bytes for an empty text. */
static void passwords_forget(struct iscsi_context *context)
{
	iscsi_set_initiator_username_pwd(context, NOBODY, NOBODY);
	iscsi_set_target_username_pwd(context, NOBODY, NOBODY);
}

struct iscsi_session *iscsi_session_open(const struct iscsi_start *start, int disk_fd,
					 struct err *err)
{
	struct iscsi_session *session = calloc(1, sizeof *session);
	int rc;

	if (!session) {
		err_set(err, RC_INTERNAL, NULL, "out of memory");
		return NULL;
	}
	session->start = start;
	session->lun = start->url.lun;
	session->disk_fd = disk_fd;
	rc = login_with_redirects(session);
	if (rc == RC_AUTH && start->url.user[0] == '\0') {
		session->is_stage_skipped = 1;
		rc = login_with_redirects(session);
	}
	session->start = NULL;
	if (rc == 0) {
		passwords_forget(session->context);
		return session;
	}
	*err = session->lost;
	free(session);
	return NULL;
}

/* ---- commands ---- */

static void sense_take(const struct scsi_task *task, struct iscsi_answer *answer)
{
	size_t bytes;

	/* RFC 7143, 11.4.7: a length of two bytes comes first. */
	if (!task->datain.data || task->datain.size < 2)
		return;
	bytes = (size_t)task->datain.data[0] << 8 | task->datain.data[1];
	if (bytes > (size_t)task->datain.size - 2)
		bytes = (size_t)task->datain.size - 2;
	if (bytes > DISK_SENSE_BYTES_MAX)
		bytes = DISK_SENSE_BYTES_MAX;
	memcpy(answer->sense, task->datain.data + 2, bytes);
	answer->sense_bytes = (uint8_t)bytes;
}

static void answer_take(const struct iscsi_session *session, const struct scsi_task *task,
			const struct iscsi_command *command, struct iscsi_answer *answer)
{
	answer->status = (uint8_t)session->wait.status;
	if (answer->status == SCSI_STATUS_CHECK_CONDITION)
		sense_take(task, answer);
	if (command->direction != DISK_FROM_DEVICE || answer->status != SCSI_STATUS_GOOD)
		return;
	answer->bytes = command->bytes;
	if (task->residual_status == SCSI_RESIDUAL_UNDERFLOW)
		answer->bytes -= task->residual < command->bytes ? (uint32_t)task->residual
								 : command->bytes;
}

/* Take what the target sent while nobody asked: its NOP-In, and the end of the connection. A session
 * that broke before a command is told from one that breaks under it, for then nothing was sent. */
static int session_is_up(struct iscsi_session *session)
{
	for (int i = 0; i < UNASKED_MAX; i++) {
		char byte;
		ssize_t got = recv(iscsi_get_fd(session->context), &byte, 1,
				   MSG_PEEK | MSG_DONTWAIT);

		if (got < 0 && (errno == EAGAIN || errno == EINTR))
			return 1;
		/* libiscsi would take the end in silence, and complain only the second time. */
		if (got <= 0 || iscsi_service(session->context, POLLIN) != 0)
			break;
	}
	lose(session, RC_UNREACHABLE, LOOK, "the session broke");
	return 0;
}

static struct scsi_task *task_create(const struct iscsi_command *command, uint8_t *data,
				     struct scsi_iovec *in)
{
	static const int ways[] = { [DISK_NO_DATA] = SCSI_XFER_NONE,
				    [DISK_FROM_DEVICE] = SCSI_XFER_READ,
				    [DISK_TO_DEVICE] = SCSI_XFER_WRITE };
	uint8_t cdb[DISK_CDB_BYTES_MAX];
	struct scsi_task *task;

	memcpy(cdb, command->cdb, sizeof cdb);
	task = scsi_create_task(command->cdb_bytes, cdb, ways[command->direction],
				(int)command->bytes);
	if (task && command->direction == DISK_FROM_DEVICE) {
		in->iov_base = data;
		in->iov_len = command->bytes;
		scsi_task_set_iov_in(task, in, 1);
	}
	return task;
}

static void reset_over(struct iscsi_context *context, int status, void *data, void *private)
{
	const uint32_t *response = data;

	wait_over(context, status == SCSI_STATUS_GOOD && response ? (int)*response : -1, NULL,
		  private);
}

static void unit_reset(struct iscsi_session *session, struct iscsi_answer *answer)
{
	wait_begin(session);
	if (iscsi_task_mgmt_lun_reset_async(session->context, (uint32_t)session->lun, reset_over,
					    session) == 0 &&
	    session_pump(session, MONO_NEVER) == PUMP_DONE && session->wait.status >= 0) {
		answer->status = (uint8_t)session->wait.status;
		return;
	}
	lose(session, RC_UNREACHABLE, LOOK, "the session broke under a reset");
	answer->lost = session->lost;
}

void iscsi_session_do(struct iscsi_session *session, const struct iscsi_command *command,
		      uint8_t *data, struct iscsi_answer *answer)
{
	struct iscsi_data out = { .size = command->bytes, .data = data };
	enum pump_end end = PUMP_LOST;
	struct scsi_iovec in;
	struct scsi_task *task;

	memset(answer, 0, sizeof *answer);
	if (!session_is_up(session)) {
		answer->lost = session->lost;
		return;
	}
	if (command->is_reset) {
		unit_reset(session, answer);
		return;
	}
	task = task_create(command, data, &in);
	if (!task) {
		err_set(&answer->lost, RC_INTERNAL, NULL, "out of memory");
		return;
	}
	wait_begin(session);
	if (iscsi_scsi_command_async(session->context, session->lun, task, wait_over,
				     command->direction == DISK_TO_DEVICE ? &out : NULL,
				     session) == 0)
		end = session_pump(session, MONO_NEVER);
	/* Statuses of more than a byte are libiscsi's own: cancelled, error. */
	if (end == PUMP_DONE && session->wait.status >= 0 && session->wait.status <= UINT8_MAX) {
		answer_take(session, task, command, answer);
	} else {
		lose(session, RC_UNREACHABLE, LOOK, "the session broke under a command");
		answer->lost = session->lost;
		answer->is_sent = 1;
	}
	scsi_free_scsi_task(task);
}

int iscsi_session_idle(struct iscsi_session *session, struct err *err)
{
	int is_disk_heard = 0;

	while (!is_disk_heard) {
		int events = session_poll(session, &is_disk_heard, MONO_NEVER);

		/* Also to answer what was asked of us. */
		if (events != 0 && iscsi_service(session->context, events) != 0)
			lose(session, RC_UNREACHABLE, LOOK, "the session broke");
		else if (events == 0 || session_is_up(session))
			continue;
		*err = session->lost;
		return session->lost.rc;
	}
	return 0;
}

void iscsi_session_close(struct iscsi_session *session)
{
	session->disk_fd = -1;
	wait_begin(session);
	if (session->context && iscsi_logout_async(session->context, wait_over, session) == 0)
		session_pump(session, mono_add_ms(clock_now(), LOGOUT_MS));
	if (session->context)
		iscsi_destroy_context(session->context);
	free(session);
}
