/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: pkg:jansson
 *
 * daemon_ask.c - a client of lockd, clusterd and packaged that shares no code with them: daemon_ask SOCKET REQUEST...
 *
 * A REQUEST that begins with "{" is an object. "v" and "id" are added where it has none, and its lines are printed up to
 * the final answer. Others:
 *   raw:TEXT      these bytes and a newline (\xNN escapes), then one line of answer
 *   flood:N:TEXT  that many times these bytes, no newline
 *   rest          print all lines until the end of the connection
 *   events:N      print the next N events
 *   mark:FILE     make that file: connected, and about to go on
 *   deaf:N        send N status requests and read nothing, until the connection is cut
 *   statuses:N    alone: print the status again and again while somebody reads it, for N seconds. The daemon may come and go.
 * What the connection's end cuts off prints "closed".
 *
 * It is no script, because the suites start it thousands of times.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <libgen.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

static const char status_request[] = "{\"v\":1,\"id\":0,\"op\":\"status\"}\n";
static FILE *peer;

/* Returns whether it has connected. The path may be too long for an address, so it goes by the folder. */
static int peer_open(const char *path, int timeout_s)
{
	const struct timeval timeout = { .tv_sec = timeout_s };
	const int folder = open(dirname(strdupa(path)), O_PATH),
		  fd = socket(AF_UNIX, SOCK_STREAM, 0);
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int rc;

	snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s", folder,
		 basename(strdupa(path)));
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
	peer = fdopen(fd, "r");
	rc = connect(fd, (struct sockaddr *)&address, sizeof address);
	if (folder >= 0)
		close(folder);
	return rc == 0;
}

/* Returns 0 if the connection has ended. */
static int bytes_send(const char *data, size_t bytes)
{
	for (ssize_t sent; bytes; data += sent, bytes -= (size_t)sent) {
		sent = send(fileno(peer), data, bytes, MSG_NOSIGNAL);
		if (sent < 0 && (errno == EPIPE || errno == ECONNRESET))
			return 0;
		if (sent < 0)
			err(1, "send");
	}
	return 1;
}

static int text_send(const char *text)
{
	return bytes_send(text, strlen(text));
}

/* A whole line, or NULL. */
static const char *line_read(void)
{
	static char *line;
	static size_t room;
	const ssize_t bytes = getline(&line, &room, peer);

	return bytes > 0 && line[bytes - 1] == '\n' ? line : NULL;
}

static const char *line_print(void)
{
	const char *line = line_read();

	if (!line && ferror(peer) && errno != ECONNRESET)
		err(1, "no answer");
	fputs(line ?: "closed\n", stdout);
	fflush(stdout);
	if (!line)
		exit(0);
	return line;
}

/* Is it a member of the outermost object? */
static int has(const char *text, const char *key)
{
	json_t *object = strstr(text, key)
				 ? json_loads(text, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL)
				 : NULL;
	const int found = json_object_get(object, key) != NULL;

	json_decref(object);
	return found;
}

/* The text goes as it is, so that a test can send what no encoder would. */
static void object_ask(char *text, int id)
{
	const char *answer;
	char *request, id_member[32];

	for (char *at = text; (at = strchr(at, '\n'));)
		*at = ' ';
	snprintf(id_member, sizeof id_member, "\"id\":%d,", id);
	if (asprintf(&request, "{%s%s%s\n", has(text, "v") ? "" : "\"v\":1,",
		     has(text, "id") ? "" : id_member, text + 1) < 0)
		err(1, "request");
	text_send(request);
	free(request);
	do
		answer = line_print();
	while (has(answer, "progress") || has(answer, "event"));
}

static void raw_ask(char *text)
{
	char *to = text;

	for (const char *from = text; *from; to++) {
		const int is_escape = strncmp(from, "\\x", 2) == 0;

		*to = is_escape ? (char)strtol((char[]){ from[2], from[3], 0 }, NULL, 16) : *from;
		from += is_escape ? 4 : 1;
	}
	*to = '\n';
	bytes_send(text, (size_t)(to + 1 - text));
	line_print();
}

/* Returns whether all were sent. */
static int many_send(const char *text, long count)
{
	while (count && text_send(text))
		count--;
	return !count;
}

static void word_do(char *word)
{
	char *rest = word, *after = NULL;
	const char *verb = strsep(&rest, ":");
	long count = rest ? strtol(rest, &after, 10) : 0;

	if (strcmp(verb, "rest") == 0) {
		for (;;)
			line_print();
	} else if (rest && strcmp(verb, "raw") == 0) {
		raw_ask(rest);
	} else if (rest && strcmp(verb, "mark") == 0) {
		close(creat(rest, 0644));
	} else if (rest && strcmp(verb, "flood") == 0) {
		many_send(after + 1, count);
		line_print();
	} else if (strcmp(verb, "events") == 0) {
		while (count--)
			line_print();
	} else if (strcmp(verb, "deaf") == 0) {
		puts(many_send(status_request, count) ? "never cut off" : "cut off");
	} else {
		errx(2, "%s is no request", verb);
	}
}

static void statuses_print(const char *path, long seconds)
{
	const time_t end = time(NULL) + seconds;
	struct pollfd reader_gone = { .fd = STDOUT_FILENO };

	do {
		if (peer_open(path, 10) && text_send(status_request))
			fputs(line_read() ?: "", stdout);
		fflush(stdout);
		fclose(peer);
	} while (time(NULL) < end && !poll(&reader_gone, 1, 150));
}

int main(int argc, char **argv)
{
	if (argc < 2)
		errx(2, "name a socket");
	if (argc == 3 && strncmp(argv[2], "statuses:", 9) == 0) {
		statuses_print(argv[1], strtol(argv[2] + 9, NULL, 10));
		return 0;
	}
	if (!peer_open(argv[1], 30))
		err(1, "%s", argv[1]);
	for (int i = 2; i < argc; i++)
		if (*argv[i] == '{')
			object_ask(argv[i], i - 2);
		else
			word_do(argv[i]);
	return 0;
}
