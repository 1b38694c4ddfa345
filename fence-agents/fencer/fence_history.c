/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_history.c - records to and from lines of JSON; see fence_history.h. Locking, rotation and
 * torn tails are host/journal.c's.
 */
#include "fence-agents/fencer/fence_history.h"

#include <jansson.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "host/journal.h"
#include "host/json.h"

enum {
	FILE_BYTES_MAX = 4 << 20, /* some ten thousand records, twice with PATH.1 */
	LINE_BYTES_MAX = 16 << 10,
	TEXT_BYTES_MAX = 1024, /* of one string in a record */
	DIGEST_TARGETS = 32,
	DIGEST_MAX = 256,
};

static const char *const kind_words[] = {
	[FENCE_HISTORY_TARGET] = "target",
	[FENCE_HISTORY_DEVICE] = "device",
};

/* Is it the record of a test that switched nothing? */
static bool is_test(const json_t *object)
{
	return member_is(object, "operation", "test");
}

/* ---- the archive ---- */

static int archive_name(const char *path, char archive[PATH_MAX], struct err *err)
{
	if (snprintf(archive, PATH_MAX, "%s.archive", path) < PATH_MAX)
		return 0;
	return err_set(err, RC_CONFIG, "choose a shorter FENCE_HISTORY", "%s: the name is too long",
		       path);
}

static int archive_line_copy(void *out, const char *line, size_t bytes)
{
	json_t *object = line ? json_loadb(line, bytes, 0, nullptr) : nullptr;

	if (json_is_object(object) && !is_test(object))
		fprintf(out, "%s\n", line);
	json_decref(object);
	return 0;
}

/* A rotation is about to delete `older`: append its real operations to the archive. */
static int archive_fill(const char *path, const char *older, struct err *err)
{
	char archive[PATH_MAX], *text = nullptr;
	size_t bytes = 0;
	FILE *out;
	int rc;

	if (archive_name(path, archive, err))
		return err->rc;
	out = open_memstream(&text, &bytes);
	if (!out)
		return err_set(err, RC_INTERNAL, nullptr, "out of memory");
	rc = journal_read(older, LINE_BYTES_MAX, archive_line_copy, out, err);
	if (fclose(out) != 0)
		rc = err_set(err, RC_INTERNAL, nullptr, "out of memory");
	if (rc == 0 && bytes > 0)
		rc = journal_append(archive, text, bytes, FILE_BYTES_MAX, err);
	free(text);
	return rc;
}

/* ---- writing ---- */

static json_t *text_json(const char *text)
{
	char clean[TEXT_BYTES_MAX];

	text_clean(clean, sizeof clean, text, strlen(text));
	return json_string(clean);
}

static json_t *record_object(const struct fence_history_record *r)
{
	return json_pack(
		"{s:I, s:s, s:o, s:o, s:o, s:o, s:o, s:i, s:s, s:s, s:s, s:b, s:b, s:b, s:I, s:o, "
		"s:o}",
		"time", (json_int_t)r->time_s, "kind", kind_words[r->kind], "operation",
		text_json(r->operation), "target", text_json(r->target), "device",
		text_json(r->device), "plugs", text_json(r->plugs), "identity",
		text_json(r->identity), "level", (int)r->level, "result", r->result, "state",
		r->state, "proof", r->proof, "off_proven", r->off_proven, "on_proven", r->on_proven,
		"was_off", r->was_off, "elapsed_ms", (json_int_t)r->elapsed_ms, "message",
		text_json(r->message), "operator", text_json(r->operator_name));
}

static char *record_line(const struct fence_history_record *r)
{
	json_t *object = record_object(r);
	char *line = object ? json_dumps(object, JSON_COMPACT) : NULL;

	json_decref(object);
	return line;
}

int fence_history_text(const struct fence_history_record *records, size_t count, char **text,
		       size_t *bytes, struct err *err)
{
	FILE *out;
	int failed = 0;

	*text = NULL;
	*bytes = 0;
	if (count == 0)
		return 0;
	out = open_memstream(text, bytes);
	for (size_t i = 0; out && !failed && i < count; i++) {
		char *line = record_line(&records[i]);

		failed = !line || fprintf(out, "%s\n", line) < 0;
		free(line);
	}
	if (out && fclose(out) == 0 && !failed)
		return 0;
	free(*text);
	*text = NULL;
	return err_set(err, RC_INTERNAL, NULL, "out of memory");
}

int fence_history_append_text(const char *path, const char *text, size_t bytes, struct err *err)
{
	return journal_append_rescuing(path, text, bytes, FILE_BYTES_MAX, archive_fill, err);
}

int fence_history_append(const char *path, const struct fence_history_record *records, size_t count,
			 struct err *err)
{
	char *text;
	size_t bytes;
	int rc = fence_history_text(records, count, &text, &bytes, err);

	if (rc == 0 && text)
		rc = fence_history_append_text(path, text, bytes, err);
	free(text);
	return rc;
}

/* ---- reading ---- */

struct reader {
	int (*cb)(void *arg, const struct fence_history_record *record);
	void *arg;
	size_t skipped;
	bool has_stopped;
};

static int text_get(const json_t *object, const char *key, const char **text)
{
	*text = json_string_value(json_object_get(object, key));
	return *text != NULL;
}

static int integer_get(const json_t *object, const char *key, int64_t *value)
{
	const json_t *member = json_object_get(object, key);

	*value = json_integer_value(member);
	return json_is_integer(member);
}

static int flag_get(const json_t *object, const char *key, int *value)
{
	const json_t *member = json_object_get(object, key);

	*value = json_is_true(member);
	return json_is_boolean(member);
}

static int kind_get(const json_t *object, enum fence_history_kind *kind)
{
	const char *word;

	if (!text_get(object, "kind", &word))
		return 0;
	for (unsigned i = 0; i < sizeof kind_words / sizeof kind_words[0]; i++) {
		if (strcmp(word, kind_words[i]) == 0) {
			*kind = (enum fence_history_kind)i;
			return 1;
		}
	}
	return 0;
}

/* All members must be there and of their type, but identity and was_off, which older records do
 * not have; others are left to later versions. */
int fence_history_parse(const json_t *object, struct fence_history_record *r)
{
	const char *identity;
	int64_t level;

	if (!integer_get(object, "time", &r->time_s) || !kind_get(object, &r->kind) ||
	    !text_get(object, "operation", &r->operation) ||
	    !text_get(object, "target", &r->target) || !text_get(object, "device", &r->device) ||
	    !text_get(object, "plugs", &r->plugs) || !integer_get(object, "level", &level) ||
	    !text_get(object, "result", &r->result) || !text_get(object, "state", &r->state) ||
	    !text_get(object, "proof", &r->proof) ||
	    !flag_get(object, "off_proven", &r->off_proven) ||
	    !flag_get(object, "on_proven", &r->on_proven) ||
	    !integer_get(object, "elapsed_ms", &r->elapsed_ms) ||
	    !text_get(object, "message", &r->message) ||
	    !text_get(object, "operator", &r->operator_name) || level < 0 || level > 9)
		return 0;
	flag_get(object, "was_off", &r->was_off);
	snprintf(r->identity, sizeof r->identity, "%s",
		 text_get(object, "identity", &identity) ? identity : "");
	r->level = (unsigned)level;
	return 1;
}

static int line_read(void *arg, const char *line, size_t bytes)
{
	struct reader *reader = arg;
	struct fence_history_record record;
	json_t *object;

	if (bytes == 0)
		return 0;
	object = line ? json_loadb(line, bytes, JSON_REJECT_DUPLICATES, NULL) : NULL;
	if (json_is_object(object) && fence_history_parse(object, &record))
		reader->has_stopped = reader->cb(reader->arg, &record) != 0;
	else
		reader->skipped++;
	json_decref(object);
	return reader->has_stopped;
}

int fence_history_read(const char *path,
		       int (*cb)(void *arg, const struct fence_history_record *record), void *arg,
		       size_t *skipped, struct err *err)
{
	struct reader reader = { .cb = cb, .arg = arg };
	char archive[PATH_MAX];
	int rc = archive_name(path, archive, err);

	if (rc == 0)
		rc = journal_read(archive, LINE_BYTES_MAX, line_read, &reader, err);
	if (rc == 0 && !reader.has_stopped)
		rc = journal_read(path, LINE_BYTES_MAX, line_read, &reader, err);
	if (skipped)
		*skipped = reader.skipped;
	return rc;
}

/* ---- digest ---- */

struct digest {
	json_t *latest; /* by what makes records alike; jansson keeps the order of insertion */
	unsigned targets;
};

/* Make room: drop the oldest test, and a real operation only if there is no test. */
static void digest_shrink(struct digest *digest)
{
	const char *victim = json_object_iter_key(json_object_iter(digest->latest)), *key;
	const json_t *record;

	json_object_foreach (digest->latest, key, record) {
		if (is_test(record)) {
			victim = key;
			break;
		}
	}
	json_object_del(digest->latest, victim);
}

static size_t digest_bytes(const struct digest *digest)
{
	size_t bytes = 1; /* one bracket; each record brings a comma, or the other bracket */
	const json_t *record;
	const char *key;

	json_object_foreach (digest->latest, key, record) {
		bytes += json_dumpb(record, nullptr, 0, JSON_COMPACT) + 1;
	}
	return bytes;
}

static int digest_note(void *arg, const struct fence_history_record *r)
{
	struct digest *digest = arg;
	char key[TEXT_BYTES_MAX];

	if (r->kind == FENCE_HISTORY_DEVICE)
		snprintf(key, sizeof key, "%s %s %d%d %s %s %s %s", r->operation, r->result,
			 r->off_proven, r->was_off, r->target, r->device, r->plugs, r->identity);
	else if (strcmp(r->operation, "test") != 0)
		snprintf(key, sizeof key, "%u", digest->targets++ % DIGEST_TARGETS);
	else
		return 0;
	json_object_del(digest->latest, key);
	json_object_set_new_nocheck(digest->latest, key, record_object(r));
	if (json_object_size(digest->latest) > DIGEST_MAX)
		digest_shrink(digest);
	return 0;
}

int fence_history_digest(const char *path, size_t max_bytes, json_t *records, struct err *err)
{
	struct digest digest = { .latest = json_object() };
	const int rc = fence_history_read(path, digest_note, &digest, NULL, err);
	const char *key;
	json_t *record;

	while (json_object_size(digest.latest) && digest_bytes(&digest) > max_bytes)
		digest_shrink(&digest);
	json_object_foreach (digest.latest, key, record) {
		json_array_append(records, record);
	}
	json_decref(digest.latest);
	return rc;
}
