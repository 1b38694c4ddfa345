/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * link_etcd_io.c - the child that speaks to etcd for a link; see link_io.h and quorum/etcd/etcd.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster/stores/link_io.h"
#include "host/program.h"

enum { AGAIN_MS = 3000 }; /* from one child to the next */

struct etcd_child {
	uv_process_t process;
	uv_poll_t poll;
	int fd;
	unsigned open_handles;
	struct store_link *link;
};

static void handle_closed(uv_handle_t *handle)
{
	struct etcd_child *child = handle->data;

	if (--child->open_handles == 0)
		free(child);
}

static void exited(uv_process_t *process, int64_t, int)
{
	uv_close((uv_handle_t *)process, handle_closed);
}

void etcd_child_end(struct store_link *link)
{
	struct etcd_child *child = link->child;

	link->child = NULL;
	if (!uv_is_closing((uv_handle_t *)&child->process))
		uv_process_kill(&child->process, SIGKILL);
	uv_close((uv_handle_t *)&child->poll, handle_closed);
	close(child->fd);
}

static const struct err has_ended = { RC_INTERNAL, "holdfast-etcd has ended",
				      "see the log of clusterd" };

static void readable(uv_poll_t *poll, int status, int)
{
	const struct etcd_child *child = poll->data;
	uint8_t data[NETSTORE_ANSWER_BYTES_MAX];
	ssize_t bytes = recv(child->fd, data, sizeof data, 0);

	if (bytes > 0 && !status)
		store_link_heard(child->link, data, (size_t)bytes);
	else if (status || bytes == 0 || errno != EAGAIN)
		store_link_fail(child->link, &has_ended);
}

/* The fingerprint keeps two clusters of one name apart. Returns as uv_spawn(). */
static int child_spawn(const struct store_link *link, const char *path, int fd)
{
	const struct cluster_arbiter *conf = link->conf;
	char key[128], timeout[16], text[CLUSTER_KEY_PRINT_TEXT_BYTES], *no_environment = NULL;
	uint8_t print[CLUSTER_KEY_PRINT_BYTES];
	const char *args[] = { path,
			       conf->address,
			       key,
			       timeout,
			       conf->user ?: "",
			       conf->password_file ?: "",
			       conf->ca_file ?: "",
			       conf->cert_file ?: "",
			       conf->key_file ?: "",
			       NULL };
	uv_stdio_container_t files[] = { { UV_INHERIT_FD, { .fd = fd } },
					 { UV_IGNORE, { 0 } },
					 { UV_INHERIT_FD, { .fd = STDERR_FILENO } } };
	const uv_process_options_t options = { .exit_cb = exited,
					       .file = path,
					       .args = (char **)args,
					       .env = &no_environment,
					       .cwd = "/",
					       .stdio_count = 3,
					       .stdio = files };

	cluster_key_print(link->key, print);
	snprintf(key, sizeof key, "/holdfast/%s/%s", link->cluster,
		 cluster_key_print_text(print, text));
	snprintf(timeout, sizeof timeout, "%u", link->timeout_ms);
	return uv_spawn(link->loop, &link->child->process, &options);
}

static int child_begin(struct store_link *link, struct err *err)
{
	struct etcd_child *child;
	char path[PATH_MAX];
	int ends[2], rc;

	if (uv_now(link->loop) < link->child_again_ms) {
		*err = link->why.rc ? link->why : has_ended;
		return -1;
	}
	link->child_again_ms = uv_now(link->loop) + AGAIN_MS;
	if (program_find("holdfast-etcd", path, err))
		return -1;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends)) {
		err_set(err, RC_INTERNAL, NULL, "%s: no sockets: %s", path, strerror(errno));
		return -1;
	}
	child = link->child = calloc(1, sizeof *child);
	if (!child || uv_poll_init(link->loop, &child->poll, ends[0]))
		abort();
	child->process.data = child->poll.data = child;
	child->fd = ends[0];
	child->open_handles = 2;
	child->link = link;
	rc = child_spawn(link, path, ends[1]);
	close(ends[1]);
	if (rc) {
		exited(&child->process, 0, 0);
		return err_set(err, RC_INTERNAL, NULL, "%s: does not start: %s", path,
			       uv_strerror(rc));
	}
	uv_poll_start(&child->poll, UV_READABLE, readable);
	return 0;
}

void etcd_child_send(struct store_link *link)
{
	struct err err;

	if (!link->child && child_begin(link, &err))
		store_link_fail(link, &err);
	else if (send(link->child->fd, link->request, link->request_bytes, MSG_NOSIGNAL) < 0)
		store_link_fail(link, &has_ended);
}
