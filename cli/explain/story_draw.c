/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story_draw.c - a story as one page of HTML; see story.h.
 *
 * The timeline is a table: a row for each lane, a column for each line of the story. The page has no script and
 * loads nothing. All text from outside passes text_put().
 */
#include "base/text.h"
#include "cli/common/date.h"
#include "cli/explain/story.h"

enum { COLUMNS_MAX = 20 }; /* then the timeline goes on below */

static const char head[] =
	"<!DOCTYPE html>\n<html lang=en><meta charset=utf-8>\n"
	"<meta http-equiv=Content-Security-Policy content=\"default-src 'none'; "
	"style-src 'unsafe-inline'\">\n"
	"<meta name=viewport content=\"width=device-width\">\n<style>\n"
	":root{color-scheme:light dark}\n"
	"body{font:15px/1.45 system-ui,sans-serif;max-width:78em;margin:2em auto;padding:0 1em}\n"
	"h2{font-size:1.1em;margin:2em 0 .3em;border-bottom:1px solid #8886}\n"
	"div{overflow-x:auto}\n"
	".lanes{border-spacing:0 5px;white-space:nowrap}\n"
	".lanes th{text-align:right;padding-right:1em;font-weight:500}\n"
	".lanes td{padding:0 2px;height:26px;min-width:40px;font-size:11px}\n"
	".lanes a{display:block;width:20px;line-height:20px;border-radius:10px;text-align:center;"
	"background:#fff;color:#000;text-decoration:none;box-shadow:0 0 0 1px #0008}\n"
	"span{padding:2px 9px;color:#000;font-size:13px}\n"
	".unknown{background:#8882;color:inherit}.up{background:#7cc9a0}.weak{background:#f5cd6b}\n"
	".down{background:repeating-linear-gradient(135deg,#ec8578 0 6px,#f4aaa0 6px 12px)}\n"
	".off{background:#aab2bd}\n"
	".lines{border-spacing:0;margin:.5em 0 2em}\n"
	".lines td{padding:2px 8px;vertical-align:top}\n"
	".lines td:not(:last-child){white-space:nowrap;opacity:.7}\n"
	".lines td:first-child{text-align:right;border-left:4px solid var(--mark,transparent)}\n"
	".warning{--mark:#e0a100}.fault{--mark:#d33}.summary{--mark:#2a8;font-weight:600}\n"
	":target{background:#59f4}\n</style>\n";

static const char legend[] =
	"<p><span class=up>up, with quorum</span> <span class=weak>degraded, or without "
	"quorum</span> "
	"<span class=down>down, or lost and not yet proven stopped</span> "
	"<span class=off>halted, or proven stopped</span> <span class=unknown>unknown</span>\n";

/* A lane shows the worst that any node says of it. */
enum shade { SHADE_UNKNOWN, SHADE_UP, SHADE_WEAK, SHADE_OFF, SHADE_DOWN };

static const char *const shade_words[] = { "unknown", "up", "weak", "off", "down" };

struct drawing {
	const struct story *story;
	FILE *out;
	json_t *lanes;	  /* by name, then by who says so: enum shade */
	json_t *names;	  /* of lanes: `node`, `package`, `channel` and `arbiter` */
	size_t next_fact; /* the lanes are as before this one */
	json_int_t epoch; /* of the newest view so far */
};

static void text_put(FILE *out, const char *text)
{
	char clean[STORY_TEXT_BYTES];

	text_clean(clean, sizeof clean, text, strlen(text));
	for (const char *at = clean; *at; at++)
		if (strchr("<>&\"'", *at))
			fprintf(out, "&#%d;", *at);
		else
			fputc(*at, out);
}

/* ---- lanes ---- */

static json_t *lane_get(struct drawing *d, const char *kind, const char *name)
{
	member_add(d->names, kind, name);
	return member_made(member_made(d->lanes, kind, json_object), name, json_object);
}

static void node_shade(struct drawing *d, const char *node, const char *who, enum shade shade)
{
	if (node)
		json_object_set_new(lane_get(d, "node", node), who, json_integer(shade));
}

static void view_shade(struct drawing *d, const json_t *fact, const char *key, enum shade shade)
{
	const json_t *node;
	size_t i;

	json_array_foreach (json_object_get(fact, key), i, node) {
		node_shade(d, json_string_value(node), "view", shade);
	}
}

/* A package's lane shows the best of its copies. */
static void copy_shade(struct drawing *d, const char *package, const char *node, enum shade shade)
{
	json_t *copies = member_made(member_made(d->lanes, "copies", json_object), package,
				     json_object),
	       *it;
	json_int_t best = shade;
	const char *other;

	json_object_set_new(copies, node, json_integer(shade));
	json_object_foreach (copies, other, it) {
		if (json_integer_value(it) < best && json_integer_value(it) != SHADE_OFF)
			best = json_integer_value(it);
	}
	json_object_set_new(lane_get(d, "package", package), "best", json_integer(best));
}

static void packages_shade(struct drawing *d, const json_t *fact)
{
	const char *package = member_text(fact, "package");
	json_t *copies, *node;
	size_t i;

	if (package[0] && member_text(fact, "state")[0])
		copy_shade(d, package, member_text(fact, "from"),
			   member_is(fact, "state", "running") ||
					   member_is(fact, "state", "promoted")
				   ? SHADE_UP
			   : member_text(fact, "failure")[0] || member_is(fact, "state", "blocked")
				   ? SHADE_DOWN
			   : member_is(fact, "state", "halted") ? SHADE_OFF
								: SHADE_WEAK);
	json_array_foreach (json_object_get(fact, "lost"), i, node) {
		json_object_foreach (json_object_get(d->lanes, "copies"), package, copies) {
			const json_int_t shade = member_number(copies, json_string_value(node));

			if (shade == SHADE_UP || shade == SHADE_WEAK)
				copy_shade(d, package, json_string_value(node), SHADE_DOWN);
		}
	}
}

static void fact_shade(struct drawing *d, const json_t *fact)
{
	const char *from = member_text(fact, "from"), *kind = member_text(fact, "event");
	char who[STORY_TEXT_BYTES];

	lane_get(d, "node", from);
	packages_shade(d, fact);
	if (strcmp(kind, "view") == 0 && member_number(fact, "epoch") > d->epoch) {
		d->epoch = member_number(fact, "epoch");
		view_shade(d, fact, "left", SHADE_OFF);
		view_shade(d, fact, "declared_off", SHADE_OFF);
		view_shade(d, fact, "lost", SHADE_DOWN);
		view_shade(d, fact, "members", SHADE_UP);
	} else if (strcmp(kind, "proof") == 0 && member_is_true(fact, "complete")) {
		if (member_number(lane_get(d, "node", member_text(fact, "node")), "view") ==
		    SHADE_DOWN)
			node_shade(d, member_text(fact, "node"), "view", SHADE_OFF);
	} else if (strcmp(kind, "quorum") == 0) {
		node_shade(d, from, "self",
			   member_is_true(fact, "quorate") ? SHADE_UP : SHADE_WEAK);
	} else if (strcmp(kind, "node") == 0) {
		if (member_number(lane_get(d, "node", from), "view") == SHADE_OFF)
			node_shade(d, from, "view", SHADE_UNKNOWN);
		node_shade(d, from, "self",
			   member_is(fact, "state", "halted")	? SHADE_OFF
			   : member_is(fact, "state", "member") ? SHADE_UP
								: SHADE_WEAK);
	} else if (strcmp(kind, "channel") == 0 || strcmp(kind, "arbiter") == 0) {
		snprintf(who, sizeof who, "%s %s", from, member_text(fact, "node"));
		json_object_set_new(lane_get(d, kind, member_text(fact, kind)), who,
				    json_integer(member_is(fact, "state", "up")		? SHADE_UP
						 : member_is(fact, "state", "degraded") ? SHADE_WEAK
						 : member_is(fact, "state", "down") ? SHADE_DOWN
										    : SHADE_OFF));
	}
}

/* The lanes as they are just before the next line: a new object. */
static json_t *lanes_after(struct drawing *d, size_t index)
{
	const json_t *next = json_array_get(d->story->lines, index + 1);
	const size_t own = (size_t)member_number(json_array_get(d->story->lines, index), "fact");
	const size_t end = next ? (size_t)member_number(next, "fact")
				: json_array_size(d->story->facts);

	while (d->next_fact < end || d->next_fact <= own)
		fact_shade(d, json_array_get(d->story->facts, d->next_fact++));
	return json_deep_copy(d->lanes);
}

static const char *lane_word(json_t *lane)
{
	json_int_t worst = SHADE_UNKNOWN;
	const json_t *shade;
	const char *who;

	json_object_foreach (lane, who, shade) {
		if (json_integer_value(shade) > worst)
			worst = json_integer_value(shade);
	}
	return shade_words[worst];
}

static void lane_draw(const struct drawing *d, const char *kind, const char *name, size_t first,
		      const json_t *columns)
{
	const char *slash = strrchr(name, '/');
	char text[STORY_TEXT_BYTES];
	const json_t *column;
	size_t i;

	fprintf(d->out, "<tr><th>%s ", kind);
	text_put(d->out, slash && slash[1] ? slash + 1 : name);
	json_array_foreach (columns, i, column) {
		const json_t *line = json_array_get(d->story->lines, first + i);

		fprintf(d->out, "<td class=%s>",
			lane_word(json_object_get(json_object_get(column, kind), name)));
		if (!member_has(line, strcmp(kind, "node") == 0 ? "nodes" : "about", name))
			continue;
		fprintf(d->out, "<a href=#l%zu title=\"", first + i + 1);
		text_put(d->out, story_text(line, text));
		fprintf(d->out, "\">%zu</a>", first + i + 1);
	}
	fputc('\n', d->out);
}

/* ---- the page ---- */

static json_int_t line_ms(const struct drawing *d, size_t index)
{
	return member_number(json_array_get(d->story->lines, index), "time_ms");
}

static void timeline_draw(struct drawing *d, size_t first, size_t end, json_int_t zero_ms)
{
	static const char *const kinds[] = { "node", "package", "channel", "arbiter" };
	json_t *columns = json_array();
	const json_t *name;
	size_t n;

	fputs("<div><table class=lanes>\n<tr><th>seconds", d->out);
	for (size_t i = first; i < end; i++) {
		unsigned width = 40;

		/* Milliseconds and minutes must both be seen: each doubling of a pause adds the same. */
		for (json_int_t ms = i + 1 < end ? line_ms(d, i + 1) - line_ms(d, i) : 0; ms > 100;
		     ms /= 2)
			width += 14;
		fprintf(d->out, "<td style=width:%upx>%.2f", width,
			(double)(line_ms(d, i) - zero_ms) / 1e3);
		json_array_append_new(columns, lanes_after(d, i));
	}
	fputc('\n', d->out);
	for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++)
		json_array_foreach (json_object_get(d->names, kinds[k]), n, name) {
			lane_draw(d, kinds[k], json_string_value(name), first, columns);
		}
	fputs("</table></div>\n", d->out);
	json_decref(columns);
}

static void lines_draw(const struct drawing *d, size_t first, size_t end)
{
	char text[STORY_TEXT_BYTES];

	fputs("<table class=lines>\n", d->out);
	for (size_t i = first; i < end; i++) {
		const json_t *line = json_array_get(d->story->lines, i);

		fprintf(d->out, "<tr id=l%zu class=%s><td>%zu<td>%s<td>", i + 1,
			member_is(line, "event", "summary")    ? "summary"
			: member_is(line, "weight", "fault")   ? "fault"
			: member_is(line, "weight", "warning") ? "warning"
							       : "info",
			i + 1, story_clock(line, text));
		text_put(d->out, member_list(line, "nodes", text, sizeof text));
		fputs("<td>", d->out);
		text_put(d->out, story_text(line, text));
		fputc('\n', d->out);
	}
	fputs("</table>\n", d->out);
}

/* Returns the first line of the next chapter. */
static size_t chapter_draw(struct drawing *d, size_t first)
{
	const json_t *lines = d->story->lines;
	size_t count = 1, pieces;
	char date[32];

	while (member_compare(json_array_get(lines, first), json_array_get(lines, first + count),
			      "chapter") == 0)
		count++;
	date_time(line_ms(d, first) / 1000, date, sizeof date);
	fprintf(d->out, "<h2>%s</h2>\n", date);
	pieces = (count + COLUMNS_MAX - 1) / COLUMNS_MAX;
	for (size_t i = 0; i < pieces; i++) {
		const size_t from = first + count * i / pieces,
			     end = first + count * (i + 1) / pieces;

		timeline_draw(d, from, end, line_ms(d, first));
		lines_draw(d, from, end);
	}
	return first + count;
}

static void summary_draw(const struct story *story, FILE *out)
{
	json_t *summaries = story_summaries(story);
	const json_t *line;
	char began[32];
	size_t i;

	fputs("<h2>Summary</h2>\n", out);
	json_array_foreach (summaries, i, line) {
		date_time(member_number(line, "since_ms") / 1000, began, sizeof began);
		fprintf(out, "<p>%s: ", began);
		text_put(out, member_text(line, "text"));
		fputc('\n', out);
	}
	if (json_array_size(summaries) == 0)
		fputs("<p>" STORY_NO_OUTAGE "\n", out);
	json_decref(summaries);
}

void story_draw(const struct story *story, FILE *out)
{
	struct drawing d = { story, out, json_object(), json_object(), 0, 0 };
	const json_t *note;
	size_t i;

	fprintf(out, "%s<title>Holdfast: ", head);
	text_put(out, story->cluster);
	fputs("</title>\n<h1>What happened to cluster ", out);
	text_put(out, story->cluster);
	fputs("</h1>\n<p>Times are by the clock of ", out);
	text_put(out, story->self);
	fputs(". Long pauses are drawn shorter than they were.\n", out);
	json_array_foreach (story->notes, i, note) {
		fputs("<br>", out);
		text_put(out, json_string_value(note));
	}
	if (json_array_size(story->lines)) {
		summary_draw(story, out);
		fputs(legend, out);
	} else {
		fputs("<p>No event is known in this period.\n", out);
	}
	for (i = 0; i < json_array_size(story->lines);)
		i = chapter_draw(&d, i);
	fputs("</html>\n", out);
	json_decref(d.lanes);
	json_decref(d.names);
}
