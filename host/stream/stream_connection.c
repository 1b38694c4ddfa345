/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * stream_connection.c - the socket under a stream, and its keys; see stream_parts.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/stream/stream_parts.h"

static void address_text(const struct sockaddr *address, char text[INET6_ADDRSTRLEN])
{
	const struct in6_addr *six = &((const struct sockaddr_in6 *)address)->sin6_addr;

	if (address->sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(six))
		uv_inet_ntop(AF_INET, &six->s6_addr[12], text, INET6_ADDRSTRLEN);
	else
		uv_ip_name(address, text, INET6_ADDRSTRLEN);
}

struct stream_connection *stream_connection_new(uv_loop_t *loop, int fd,
						const struct sockaddr *peer, void *owner)
{
	struct stream_connection *connection = calloc(1, sizeof *connection);

	if (!connection || sodium_init() < 0 || uv_poll_init(loop, &connection->poll, fd))
		abort();
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	connection->poll.data = connection;
	connection->fd = fd;
	connection->owner = owner;
	address_text(peer, connection->peer);
	return connection;
}

void stream_connection_unlink(struct stream_connection **list, struct stream_connection *connection)
{
	while (*list != connection)
		list = &(*list)->next;
	*list = connection->next;
	connection->next = NULL;
}

static void poll_closed(uv_handle_t *poll)
{
	struct stream_connection *connection = poll->data;

	sodium_memzero(connection, sizeof *connection);
	free(connection);
}

void stream_connection_drop(struct stream_connection **list, struct stream_connection *connection)
{
	stream_connection_unlink(list, connection);
	uv_close((uv_handle_t *)&connection->poll, poll_closed);
	close(connection->fd);
}

int stream_connection_read(const struct stream_connection *connection, uint8_t *data, size_t *have,
			   size_t wanted)
{
	ssize_t count = recv(connection->fd, data + *have, wanted - *have, 0);

	if (count <= 0)
		return count < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : -1;
	*have += (size_t)count;
	if (*have < wanted)
		return 0;
	*have = 0;
	return 1;
}

int stream_connection_greet(struct stream_connection *connection,
			    const struct stream_service *service, struct stream_greeting *greeting,
			    const uint8_t *key)
{
	ssize_t count;

	greeting->format = STREAM_FORMAT;
	greeting->purpose = service->purpose;
	greeting->version = service->version;
	stream_greeting_encode(greeting, key, connection->greeting);
	/* A new socket has room for it. */
	count = send(connection->fd, connection->greeting, STREAM_GREETING_BYTES, MSG_NOSIGNAL);
	return count == STREAM_GREETING_BYTES ? 0 : -1;
}

int stream_connection_agree(struct stream_connection *connection, const uint8_t *key,
			    const uint8_t *theirs, const uint8_t *listeners)
{
	struct stream_keys *keys = &connection->keys;
	uint8_t shared[STREAM_KEY_BYTES];
	crypto_generichash_state hash;

	if (crypto_scalarmult(shared, connection->secret_key, theirs))
		return -1;
	crypto_generichash_init(&hash, key, STREAM_KEY_BYTES, sizeof shared);
	crypto_generichash_update(&hash, shared, sizeof shared);
	crypto_generichash_update(&hash, connection->hello, sizeof connection->hello);
	crypto_generichash_update(&hash, listeners, STREAM_KEY_BYTES);
	crypto_generichash_final(&hash, shared, sizeof shared);
	crypto_kdf_derive_from_key(keys->greetings, STREAM_KEY_BYTES, 1, "hfstream", shared);
	crypto_kdf_derive_from_key(keys->caller, STREAM_KEY_BYTES, 2, "hfstream", shared);
	crypto_kdf_derive_from_key(keys->listener, STREAM_KEY_BYTES, 3, "hfstream", shared);
	sodium_memzero(shared, sizeof shared);
	sodium_memzero(&hash, sizeof hash);
	sodium_memzero(connection->secret_key, sizeof connection->secret_key);
	return 0;
}
