/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * event_journal_io.c - events with fields, by the native protocol of systemd's journal; see events.h.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text.h"
#include "cluster/events/events.h"
#include "host/json.h"

/* The variable alone may be inherited from a service whose stderr was another one: systemd.exec(5). */
static int stderr_is_journal(void)
{
	const char *named = getenv("JOURNAL_STREAM");
	char stream[48];
	struct stat st;

	if (!named || fstat(STDERR_FILENO, &st) != 0)
		return 0;
	snprintf(stream, sizeof stream, "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	return strcmp(stream, named) == 0;
}

static void field_print(FILE *out, const char *key, const json_t *value)
{
	char text[DAEMON_TEXT_BYTES];

	/* A newline would begin another field. */
	if (json_is_string(value))
		text_clean(text, sizeof text, json_string_value(value), json_string_length(value));
	else if (json_is_integer(value))
		snprintf(text, sizeof text, "%lld", json_integer_value(value));
	else if (json_is_boolean(value))
		snprintf(text, sizeof text, "%d", json_is_true(value));
	else
		return;
	if (strcmp(key, "text") == 0)
		key = "message";
	else
		fputs("HOLDFAST_", out);
	for (; *key; key++)
		fputc(toupper((unsigned char)*key), out);
	fprintf(out, "=%s\n", text);
}

int event_journal_send(enum daemon_weight weight, json_t *event)
{
	static const struct sockaddr_un journal = { AF_UNIX, "/run/systemd/journal/socket" };
	static int fd = -1;
	const json_t *value, *item;
	const char *key;
	char *text = NULL;
	size_t bytes = 0, i;
	FILE *out = stderr_is_journal() ? open_memstream(&text, &bytes) : NULL;
	int is_sent;

	if (!out)
		return 0;
	fprintf(out, "PRIORITY=%d\nSYSLOG_FACILITY=3\nSYSLOG_IDENTIFIER=clusterd\n", (int)weight);
	json_object_foreach (event, key, value) {
		field_print(out, key, value);
		/* A field may be repeated, and a match finds each of its values. */
		json_array_foreach (value, i, item) {
			field_print(out, key, item);
		}
	}
	if (fd < 0)
		fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	is_sent = fclose(out) == 0 && fd >= 0 &&
		  sendto(fd, text, bytes, MSG_NOSIGNAL, (const struct sockaddr *)&journal,
			 sizeof journal) >= 0;
	free(text);
	return is_sent;
}
