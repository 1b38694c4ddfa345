/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_script.c - scripts from seeds and from text; see cluster_script.h.
 */
#include "tests/sim/cluster_script.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/timing_cluster.h"
#include "tests/sim/random.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])
#define ONE_OF(...) ((unsigned[]){ __VA_ARGS__ })[dice(COUNT(((unsigned[]){ __VA_ARGS__ })))]
#define FIELD(name) #name, offsetof(struct cluster_script, name)

static const char *const weathers[] = { "harmless", "single", "storm", "ruin", "scripted", NULL };
static const char *const policies[] = { "stop", "freeze", "suicide", NULL };
static const char *const answers[] = { "no", "yes", NULL };

static const struct setting {
	const char *name;
	size_t offset;
	unsigned usual;
	const char *const *words; /* NULL: a number */
} settings[] = {
	{ FIELD(seed), 0, NULL },
	{ FIELD(weather), WEATHER_SCRIPTED, weathers },
	{ FIELD(nodes), 2, NULL },
	{ FIELD(channels), 2, NULL },
	{ FIELD(arbiters), 1, NULL },
	{ FIELD(member_ms), TIMING_MEMBER_DEFAULT_MS, NULL },
	{ FIELD(auto_start_ms), 0, NULL },
	{ FIELD(policy), 0, policies },
	{ FIELD(watchdog_ms), 2000, NULL },
	{ FIELD(reservations), 0, answers },
	{ FIELD(power), 0, answers },
	{ FIELD(same_feed), 0, answers },
	{ FIELD(creates), 1, answers },
	{ FIELD(append_ms), 0, NULL },
	{ FIELD(from_ms), 10000, NULL },
	{ FIELD(until_ms), 60000, NULL },
	{ FIELD(odd_node), 0, NULL },
	{ FIELD(odd_policy), 0, policies },
	{ FIELD(odd_watchdog_ms), 0, NULL },
};

static unsigned *value_of(const struct cluster_script *script, const struct setting *setting)
{
	return (unsigned *)((const char *)script + setting->offset);
}

static void script_begin(struct cluster_script *script)
{
	script->count = 0;
	for (size_t i = 0; i < COUNT(settings); i++)
		*value_of(script, &settings[i]) = settings[i].usual;
}

/* ---- from a seed ---- */

static unsigned number_draw(const struct cluster_script *script, char kind)
{
	switch (kind) {
	case 'n':
		return 1 + dice(script->nodes);
	case 'a':
		return 1 + dice(3);
	case 'k':
		return script->weather == WEATHER_SINGLE ? ONE_OF(1, 3) : ONE_OF(0, 1, 1, 3);
	case 'v':
		return dice(4);
	case 'p':
		return 5 + dice(70);
	case 'c':
		return 1 + dice(12);
	case 's':
		return 1 + dice(script->member_ms * ONE_OF(1, 4, 16, 32) / 20);
	default:
		return 1 + dice(script->member_ms * ONE_OF(1, 2, 2, 4, 12));
	}
}

static void settings_draw(struct cluster_script *script, unsigned nodes)
{
	script->weather = ONE_OF(WEATHER_HARMLESS, WEATHER_SINGLE, WEATHER_STORM, WEATHER_STORM,
				 WEATHER_STORM, WEATHER_STORM, WEATHER_RUIN, WEATHER_RUIN);
	script->nodes = nodes;
	if (!nodes) {
		script->nodes = chance(5) ? ONE_OF(1, 6, 8, 16) : ONE_OF(2, 2, 2, 2, 3, 3, 3, 4, 5);
		script->channels = script->weather <= WEATHER_SINGLE ? 2 : ONE_OF(1, 1, 2);
		if (chance(40))
			script->member_ms = ONE_OF(400, 8000);
	}
	script->arbiters = number_draw(script, 'k');
	script->auto_start_ms = chance(200) ? 0 : 3 * script->member_ms;
	script->policy = ONE_OF(0, 0, 1, 2);
	script->reservations = dice(2);
	script->power = dice(2);
	script->same_feed = dice(2);
	script->watchdog_ms = script->power && chance(200) ? 0 : ONE_OF(1000, 2000, 5000);
	script->append_ms = ONE_OF(1000, 5000, 20000);
	script->odd_node = dice(script->nodes + 1);
	script->odd_policy = ONE_OF(0, 0, 0, 1, 2, 2);
	script->odd_watchdog_ms = ONE_OF(0, 1000, 1000, 5000, 8000, 8000);
	script->from_ms = 0;
	script->until_ms = 600000;
}

/* Each seed leaves out half of the kinds of faults. So the others meet more often. */
void cluster_script_draw(struct cluster_script *script, unsigned seed, unsigned nodes)
{
	const struct fault *chosen[64];
	unsigned count = 0, member_ms;

	random_seed(seed);
	script_begin(script);
	script->seed = seed;
	settings_draw(script, nodes);
	member_ms = script->member_ms;
	while (count == 0)
		for (const struct fault *fault = cluster_faults; fault->sentence; fault++)
			if (fault->weather <= script->weather && chance(500))
				chosen[count++] = fault;
	for (unsigned at_ms = 5 * member_ms;
	     at_ms < script->until_ms && script->count < SCRIPT_STEPS_MAX;) {
		struct script_step *step = &script->steps[script->count++];

		*step = (struct script_step){ .at_ms = at_ms, .fault = chosen[dice(count)] };
		for (unsigned i = 0; step->fault->numbers[i]; i++)
			step->numbers[i] = number_draw(script, step->fault->numbers[i]);
		if (script->weather == WEATHER_SINGLE)
			at_ms += 20000 + 18 * member_ms + dice(member_ms);
		else
			at_ms += dice(ONE_OF(20, member_ms, 2 * member_ms, 20000 + 5 * member_ms));
	}
}

/* ---- text ---- */

static int step_read(struct script_step *step, const char *line)
{
	unsigned *n = step->numbers;
	char *sentence, again[160];

	*step = (struct script_step){ .at_ms = (unsigned)strtoul(line, &sentence, 10) };
	sentence += strspn(sentence, " ");
	for (step->fault = cluster_faults; step->fault->sentence; step->fault++) {
		sscanf(sentence, step->fault->sentence, &n[0], &n[1], &n[2]);
		snprintf(again, sizeof again, step->fault->sentence, n[0], n[1], n[2]);
		if (strcmp(again, sentence) == 0)
			return 1;
	}
	return 0;
}

static int setting_read(struct cluster_script *script, const char *line)
{
	for (const struct setting *it = settings; it < settings + COUNT(settings); it++) {
		size_t length = strlen(it->name);
		unsigned *value = value_of(script, it);

		if (strncmp(line, it->name, length) != 0 || line[length] != ' ')
			continue;
		*value = (unsigned)strtoul(line + length, NULL, 10);
		if (!it->words)
			return 1;
		for (*value = 0; it->words[*value]; ++*value)
			if (strcmp(it->words[*value], line + length + 1) == 0)
				return 1;
	}
	return 0;
}

const char *cluster_script_read(struct cluster_script *script, const char *text)
{
	static char line[160];

	script_begin(script);
	for (; *text; text += strspn(text, "\n")) {
		size_t length = strcspn(text, "\n");

		snprintf(line, sizeof line, "%.*s", (int)length, text);
		text += length;
		if (line[0] == '#' || setting_read(script, line))
			continue;
		if (script->count == SCRIPT_STEPS_MAX ||
		    !step_read(&script->steps[script->count++], line))
			return line;
	}
	return NULL;
}

void cluster_script_print(const struct cluster_script *script, FILE *file)
{
	for (const struct setting *it = settings; it < settings + COUNT(settings); it++) {
		unsigned value = *value_of(script, it);

		if (value != it->usual && it->words)
			fprintf(file, "%s %s\n", it->name, it->words[value]);
		else if (value != it->usual)
			fprintf(file, "%s %u\n", it->name, value);
	}
	for (const struct script_step *it = script->steps; it < script->steps + script->count;
	     it++) {
		fprintf(file, "%u ", it->at_ms);
		fprintf(file, it->fault->sentence, it->numbers[0], it->numbers[1], it->numbers[2]);
		fputc('\n', file);
	}
}
