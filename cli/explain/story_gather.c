/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story_gather.c - fetch what nodes, the log, fence histories and lock disks remember; see story.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/disk/disk_lastwords.h"
#include "cli/explain/story.h"
#include "cluster/client/clusterd_client_io.h"
#include "cluster/client/event.h"
#include "fence-agents/fencer/fence_conf.h"
#include "fence-agents/fencer/fence_history.h"
#include "host/cluster_file.h"
#include "host/journal.h"

enum { ANSWER_MS = 5000, PAGES_MAX = 64, SAME_BOOT_MS = 3000 };

#define WORDS_OF_CLUSTERD "cluster: "

static json_t *clean_string(const char *text, size_t bytes)
{
	char clean[STORY_TEXT_BYTES];

	text_clean(clean, sizeof clean, text, bytes);
	return json_string(clean);
}

/* ---- fence histories ---- */

static void records_add(struct story *story, const char *node, const json_t *records)
{
	struct fence_history_record r;
	char text[STORY_TEXT_BYTES];
	const json_t *object;
	size_t i;

	json_array_foreach (records, i, object) {
		int is_ok;

		if (!fence_history_parse(object, &r) || r.kind != FENCE_HISTORY_TARGET ||
		    (uint64_t)r.time_s >> 33)
			continue;
		is_ok = strcmp(r.result, rc_word(RC_OK)) == 0;
		snprintf(text, sizeof text, "%s ran \"fence %s %s\": %s%s", r.operator_name,
			 r.operation, r.target,
			 is_ok ? "its power is " : "it failed: ", is_ok ? r.state : r.message);
		story_add(story, json_pack("{s:s, s:s, s:s, s:s, s:I, s:I, s:i, s:s, s:s, s:o}",
					   "event", "power", "source", "fence history", "from",
					   node, "boot", STORY_NO_BOOT, "boot_us", (json_int_t)i,
					   "time_ms", (json_int_t)r.time_s * 1000, "epoch", 0,
					   "node", r.target, "weight", is_ok ? "info" : "warning",
					   "text", clean_string(text, strlen(text))));
	}
}

/* ---- nodes ---- */

static json_t *node_ask(struct story *story, const char *node, const char *op, json_int_t skip)
{
	struct err err = { 0 };
	json_t *answer = NULL;

	if (rpc_client_ask(&clusterd_daemon, op, json_pack("{s:s, s:I}", "on", node, "skip", skip),
			   ANSWER_MS, &answer, &err) == 0)
		return answer;
	story_note(story, "The request \"%s\" to %s has failed: %s.", op, node, err.text);
	return NULL;
}

static int64_t now_us(const struct story *story)
{
	const json_t *own = json_array_get(json_object_get(story->anchors, story->self), 0);
	json_t *now = event_stamp(json_object());
	const int64_t after_us = member_number(now, "boot_us") - member_number(own, "boot_us");

	json_decref(now);
	return member_number(own, "at_us") + after_us;
}

static void clock_compare(struct story *story, const char *node)
{
	const int64_t asked_us = now_us(story);
	json_t *status = node_ask(story, node, "status", 0);
	const json_t *stamp = json_object_get(status, "clock");
	const int64_t error_us = (now_us(story) - asked_us) / 2, at_us = asked_us + error_us;

	if (event_is_stamped(stamp)) {
		const int64_t ahead_us = member_number(stamp, "time_ms") * 1000 - at_us;

		story_anchor(story, node, stamp, at_us, error_us);
		if (llabs(ahead_us) > STORY_SECOND_US + error_us)
			story_note(story, "The clock of %s is %.1f s %s; its times were corrected.",
				   node, (double)llabs(ahead_us) / 1e6,
				   ahead_us > 0 ? "ahead" : "behind");
	}
	json_decref(status);
}

static void events_add(struct story *story, const json_t *events)
{
	json_t *event;
	size_t i;

	json_array_foreach (events, i, event) {
		story_add(story, json_incref(event));
	}
}

static void node_read(struct story *story, const char *node)
{
	json_t *answer = node_ask(story, node, "fences", 0);
	json_int_t skip = 0;

	records_add(story, node, json_object_get(answer, "records"));
	json_decref(answer);
	for (unsigned page = 0; page < PAGES_MAX && (page == 0 || skip); page++) {
		answer = node_ask(story, node, "history", skip);
		events_add(story, json_object_get(answer, "events"));
		events_add(story, json_object_get(answer, "logged"));
		skip = member_number(answer, "skip");
		json_decref(answer);
	}
	clock_compare(story, node);
}

static void nodes_read(struct story *story, const json_t *status)
{
	json_t *answers = clusterd_ask_all(status, "status", ANSWER_MS);
	const json_t *node;
	size_t i;

	json_array_foreach (json_object_get(status, "nodes"), i, node) {
		const char *name = member_text(node, "name");

		if (json_object_get(answers, name))
			node_read(story, name);
		else
			story_note(story,
				   "%s does not answer, so its latest events may be missing.",
				   name);
	}
	json_decref(answers);
}

/* ---- this node, without its clusterd ---- */

static int line_add(void *story, const char *line, size_t bytes)
{
	story_add(story, line ? json_loadb(line, bytes, 0, NULL) : NULL);
	return 0;
}

static void files_read(struct story *story, const struct cluster_file *file)
{
	json_t *records = json_array();
	struct fence_conf *conf = NULL;
	struct err err = { 0 };
	char path[PATH_MAX];

	if (journal_read(cluster_file_path(path, EVENT_FILE), EVENT_LINE_MAX, line_add, story,
			 &err))
		story_note(story, "Events are missing: %s.", err.text);
	if (fence_conf_load(file->path, &conf, &err) ||
	    fence_history_digest(conf->history_path, SIZE_MAX, records, &err))
		story_note(story, "The fence history is missing: %s.", err.text);
	records_add(story, story->self, records);
	fence_conf_free(conf);
	json_decref(records);
}

/* ---- last words ---- */

/* Last words do not name their boot. It is the one that began at the same time. Returns NULL if an event says the
 * same as this line. */
static const char *words_boot(const struct story *story, const json_t *words)
{
	const char *boot = STORY_NO_BOOT, *text = member_text(words, "text"), *key;
	int64_t nearest_ms = INT64_MAX;
	const json_t *fact;

	json_object_foreach (story->known, key, fact) {
		const int64_t apart_ms = (member_number(fact, "boot_us") -
					  member_number(words, "boot_us")) /
					 1000;

		if (!member_is(fact, "from", member_text(words, "from")) ||
		    json_object_get(fact, "source") ||
		    llabs(member_number(fact, "time_ms") - member_number(words, "time_ms") -
			  apart_ms) > SAME_BOOT_MS)
			continue;
		/* The boots of a container share one clock. */
		if (llabs(apart_ms) < nearest_ms) {
			nearest_ms = llabs(apart_ms);
			boot = member_text(fact, "boot");
		}
		/* Of clusterd's words only those are news that come after its last known event. */
		if (member_is(words, "event", "words") &&
		    (apart_ms > 0 || (apart_ms > -SAME_BOOT_MS &&
				      strncmp(member_text(fact, "text"), text, strlen(text)) == 0)))
			return NULL;
	}
	return boot;
}

static void words_add_fact(void *story, uint16_t, const char *name, const struct words_line *line)
{
	const size_t mark = strlen(WORDS_OF_CLUSTERD);
	const size_t skip = line->bytes > mark && memcmp(line->text, WORDS_OF_CLUSTERD, mark) == 0
				    ? mark
				    : 0;
	/* The number keeps apart the lines of one millisecond. */
	const uint64_t boot_us = line->boot_ms * 1000 + line->number % 1000;
	const uint64_t time_ms = line->wall_s * 1000;
	json_t *fact = json_pack("{s:s, s:s, s:s, s:s, s:I, s:I, s:i, s:s, s:o}", "event",
				 skip ? "words" : "lockd", "source", "disk", "from", name, "boot",
				 STORY_NO_BOOT, "boot_us", (json_int_t)boot_us, "time_ms",
				 (json_int_t)time_ms, "epoch", 0, "weight",
				 skip ? "warning" : "info", "text",
				 clean_string(line->text + skip, line->bytes - skip));
	const char *boot = event_is_whole(fact) ? words_boot(story, fact) : NULL;

	if (!boot) {
		json_decref(fact);
		return;
	}
	if (strcmp(boot, STORY_NO_BOOT) == 0) {
		json_object_set_new(fact, "boot_us", json_integer((json_int_t)line->number));
		boot = STORY_NO_BOOT "disk";
	}
	json_object_set_new(fact, "boot", json_string(boot));
	story_add(story, fact);
}

/* One by one, so that a disk that has failed hides no other. */
static void disks_read(struct story *story, const struct cli *cli, const struct cluster_file *file)
{
	for (unsigned d = 0; d < file->conf.disks_count; d++) {
		char url[PATH_MAX];
		char *const args[] = { url, NULL };
		struct cli one = *cli;
		struct err err = { 0 };

		snprintf(url, sizeof url, "%s", file->conf.nodes[file->self].disks[d]);
		one.args = args;
		one.args_count = 1;
		one.timeout_ms = ANSWER_MS;
		if (disk_lastwords_read(&one, 0, 0, words_add_fact, story, &err))
			story_note(story,
				   "The messages that nodes left on a lock disk are missing: %s.",
				   err.text);
	}
}

int story_gather(struct story *story, const struct cli *cli, struct err *err)
{
	static struct cluster_file file;
	const int has_file = cluster_file_load(&file, CLUSTER_FILE_APPLIED, err) == 0;
	struct err why = { 0 };
	json_t *status = NULL, *now;

	if (rpc_client_ask(&clusterd_daemon, "status", NULL, ANSWER_MS, &status, &why) &&
	    !has_file) {
		if (why.rc != RC_UNREACHABLE)
			*err = why;
		else if (access(file.path, F_OK) != 0 && errno == ENOENT)
			snprintf(err->next, sizeof err->next,
				 "with lockd alone, see holdfast disk lastwords DISK");
		return err->rc;
	}
	snprintf(story->cluster, sizeof story->cluster, "%s",
		 status ? member_text(status, "cluster") : file.conf.name);
	snprintf(story->self, sizeof story->self, "%s",
		 status ? member_text(status, "name") : file.conf.nodes[file.self].name);
	now = event_stamp(json_object());
	story_anchor(story, story->self, now, member_number(now, "time_ms") * 1000, 0);
	json_decref(now);
	if (status) {
		nodes_read(story, status);
	} else {
		story_note(story, "No other node was asked: %s.", why.text);
		files_read(story, &file);
	}
	if (has_file)
		disks_read(story, cli, &file);
	else
		story_note(story, "No lock disk was read: %s.", err->text);
	json_decref(status);
	return 0;
}
