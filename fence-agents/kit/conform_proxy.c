/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * conform_proxy.c - see conform_proxy.h.
 *
 * A flow is one TCP connection or one UDP client, with a socket of its own to the device. The thread
 * waits in poll() and sleeps to delay an answer. That delays all flows.
 */
#include "fence-agents/kit/conform_proxy.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "fence-agents/kit/conform_port.h"

enum { FLOWS_MAX = 16, BYTES_MAX = 65536, SEND_MS = 2000 };

struct flow {
	int device_fd;		   /* -1: free */
	int client_fd;		   /* TCP; -1: UDP */
	struct sockaddr_in client; /* UDP */
	int is_silent;		   /* PROXY_SHORT: the rest of its answers is lost */
};

struct proxy {
	struct proxy_spec spec;
	struct addrinfo *device;
	struct port_pair port;
	int stop_fds[2];
	pthread_t thread;
	struct flow flows[FLOWS_MAX];
	size_t next_flow;
	size_t answered;
	uint8_t data[BYTES_MAX];
};

static void flow_end(struct flow *flow)
{
	if (flow->device_fd >= 0)
		close(flow->device_fd);
	if (flow->client_fd >= 0)
		close(flow->client_fd);
	flow->device_fd = flow->client_fd = -1;
}

/* The oldest flow is reused: a UDP client does not say when it is done. */
static struct flow *flow_begin(struct proxy *proxy, int type)
{
	const struct timeval patience = { .tv_usec = SEND_MS % 1000 * 1000,
					  .tv_sec = SEND_MS / 1000 };
	struct flow *flow = &proxy->flows[proxy->next_flow++ % FLOWS_MAX];

	flow_end(flow);
	flow->is_silent = 0;
	flow->device_fd = socket(proxy->device->ai_family, type | SOCK_CLOEXEC, 0);
	if (flow->device_fd < 0)
		return NULL;
	setsockopt(flow->device_fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
	if (connect(flow->device_fd, proxy->device->ai_addr, proxy->device->ai_addrlen) == 0)
		return flow;
	flow_end(flow);
	return NULL;
}

static void connection_take(struct proxy *proxy)
{
	int fd = accept4(proxy->port.tcp_fd, NULL, NULL, SOCK_CLOEXEC);
	struct flow *flow = fd < 0 ? NULL : flow_begin(proxy, SOCK_STREAM);

	if (flow)
		flow->client_fd = fd;
	else if (fd >= 0)
		close(fd);
}

static void datagram_take(struct proxy *proxy)
{
	struct sockaddr_in from = { 0 };
	socklen_t length = sizeof from;
	ssize_t bytes = recvfrom(proxy->port.udp_fd, proxy->data, BYTES_MAX, MSG_DONTWAIT,
				 (struct sockaddr *)&from, &length);
	struct flow *flow = NULL;

	if (bytes < 0)
		return;
	for (size_t i = 0; i < FLOWS_MAX && !flow; i++)
		if (proxy->flows[i].device_fd >= 0 && proxy->flows[i].client_fd < 0 &&
		    proxy->flows[i].client.sin_port == from.sin_port)
			flow = &proxy->flows[i];
	if (!flow)
		flow = flow_begin(proxy, SOCK_DGRAM);
	if (!flow)
		return;
	flow->client = from;
	(void)!send(flow->device_fd, proxy->data, (size_t)bytes, 0);
}

static void answer_send(struct proxy *proxy, struct flow *flow, const uint8_t *data, size_t bytes)
{
	if (flow->client_fd < 0)
		(void)!sendto(proxy->port.udp_fd, data, bytes, 0, (struct sockaddr *)&flow->client,
			      sizeof flow->client);
	else if (bytes > 0)
		(void)!send(flow->client_fd, data, bytes, MSG_NOSIGNAL);
}

/* Wait, unless the proxy is to end. */
static void be_late(const struct proxy *proxy)
{
	struct pollfd stop = { .fd = proxy->stop_fds[0], .events = POLLIN };

	poll(&stop, 1, PROXY_LATE_MS);
}

/* The answer in which the fault lies, `good` bytes of it before that. */
static void answer_spoil(struct proxy *proxy, struct flow *flow, size_t good, size_t bytes)
{
	int is_tcp = flow->client_fd >= 0;
	enum proxy_fault fault = proxy->spec.fault;

	proxy->spec.fault = PROXY_NONE;
	if (is_tcp)
		answer_send(proxy, flow, proxy->data, good);
	if (fault == PROXY_LATE) {
		be_late(proxy);
		answer_send(proxy, flow, proxy->data + good, bytes - good);
	} else if (fault == PROXY_SHORT && is_tcp) {
		flow->is_silent = 1;
	} else if (fault == PROXY_SHORT) {
		answer_send(proxy, flow, proxy->data, bytes / 2);
	} else if (is_tcp) {
		flow_end(flow);
	}
}

static void answer_take(struct proxy *proxy, struct flow *flow)
{
	ssize_t bytes = recv(flow->device_fd, proxy->data, BYTES_MAX, MSG_DONTWAIT);
	int is_tcp = flow->client_fd >= 0;
	size_t before = proxy->answered;

	if (bytes <= 0) {
		if (is_tcp)
			flow_end(flow);
		return;
	}
	proxy->answered += is_tcp ? (size_t)bytes : 1;
	if (flow->is_silent)
		return;
	if (proxy->spec.fault != PROXY_NONE && proxy->spec.at < proxy->answered)
		answer_spoil(proxy, flow,
			     is_tcp && proxy->spec.at > before ? proxy->spec.at - before : 0,
			     (size_t)bytes);
	else
		answer_send(proxy, flow, proxy->data, (size_t)bytes);
}

static void request_take(struct proxy *proxy, struct flow *flow)
{
	ssize_t bytes = recv(flow->client_fd, proxy->data, BYTES_MAX, MSG_DONTWAIT);

	if (bytes <= 0)
		flow_end(flow);
	else
		(void)!send(flow->device_fd, proxy->data, (size_t)bytes, MSG_NOSIGNAL);
}

static void *proxy_run(void *arg)
{
	struct proxy *proxy = arg;
	struct pollfd fds[3 + 2 * FLOWS_MAX];

	for (;;) {
		fds[0] = (struct pollfd){ .fd = proxy->stop_fds[0], .events = POLLIN };
		fds[1] = (struct pollfd){ .fd = proxy->port.tcp_fd, .events = POLLIN };
		fds[2] = (struct pollfd){ .fd = proxy->port.udp_fd, .events = POLLIN };
		for (size_t i = 0; i < FLOWS_MAX; i++) {
			const struct flow *flow = &proxy->flows[i];

			fds[3 + 2 * i] = (struct pollfd){ .fd = flow->device_fd, .events = POLLIN };
			fds[4 + 2 * i] = (struct pollfd){ .fd = flow->client_fd, .events = POLLIN };
		}
		if (poll(fds, sizeof fds / sizeof fds[0], -1) < 0)
			continue;
		if (fds[0].revents)
			return NULL;
		for (size_t i = 0; i < FLOWS_MAX; i++) {
			struct flow *flow = &proxy->flows[i];

			if (fds[3 + 2 * i].revents && flow->device_fd == fds[3 + 2 * i].fd)
				answer_take(proxy, flow);
			if (fds[4 + 2 * i].revents && flow->client_fd == fds[4 + 2 * i].fd)
				request_take(proxy, flow);
		}
		if (fds[1].revents)
			connection_take(proxy);
		if (fds[2].revents)
			datagram_take(proxy);
	}
}

static void proxy_free(struct proxy *proxy)
{
	for (size_t i = 0; i < FLOWS_MAX; i++)
		flow_end(&proxy->flows[i]);
	port_pair_close(&proxy->port);
	for (int i = 0; i < 2; i++)
		if (proxy->stop_fds[i] >= 0)
			close(proxy->stop_fds[i]);
	if (proxy->device)
		freeaddrinfo(proxy->device);
	free(proxy);
}

int proxy_open(const struct proxy_spec *spec, struct proxy **out, struct err *err)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct proxy *proxy = calloc(1, sizeof *proxy);
	int rc = 0;

	if (!proxy)
		return err_set(err, RC_INTERNAL, NULL, "out of memory");
	proxy->spec = *spec;
	proxy->port = (struct port_pair){ -1, -1, "" };
	proxy->stop_fds[0] = proxy->stop_fds[1] = -1;
	for (size_t i = 0; i < FLOWS_MAX; i++)
		proxy->flows[i].device_fd = proxy->flows[i].client_fd = -1;
	if (getaddrinfo(spec->host, spec->port, &hints, &proxy->device) != 0)
		rc = err_set(err, RC_UNREACHABLE, NULL, "%s is no address that is known",
			     spec->host);
	else if (port_pair_open(&proxy->port) != 0 || pipe2(proxy->stop_fds, O_CLOEXEC) != 0 ||
		 pthread_create(&proxy->thread, NULL, proxy_run, proxy) != 0)
		rc = err_set(err, RC_INTERNAL, NULL, "cannot open a port on 127.0.0.1");
	if (rc) {
		proxy_free(proxy);
		return rc;
	}
	*out = proxy;
	return 0;
}

const char *proxy_port(const struct proxy *proxy)
{
	return proxy->port.text;
}

size_t proxy_close(struct proxy *proxy)
{
	size_t answered;

	(void)!write(proxy->stop_fds[1], "", 1);
	pthread_join(proxy->thread, NULL);
	answered = proxy->answered;
	proxy_free(proxy);
	return answered;
}
