/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mirror_io.c - keeps a copy of the table and the view, and makes the planner's world of them; see packaged.h.
 *
 * A package has a head and two banks of entries for its text. The head names the bank and the length, and has the state.
 * A new text goes into the other bank, and then the head follows. So a write that is cut short changes nothing.
 */
#include <sys/param.h>

#include "failover/client/copy_text_io.h"
#include "failover/daemon/packaged.h"
#include "host/cluster_memory.h"

enum {
	BANK_KEYS = PACKAGE_TEXT_MAX / TABLE_VALUE_MAX,
	KEY_VALUES = 32,
	KEY_HEADS = KEY_VALUES + VALUES_MAX,
	KEY_BANKS = KEY_HEADS + PACKAGES_MAX,
	KEY_RECEIPTS = KEY_BANKS + 2 * BANK_KEYS * PACKAGES_MAX, /* two for each node */
	KEY_DOUBTS = KEY_RECEIPTS + 2 * CLUSTER_NODES_MAX,	 /* one for each node */
	KEY_RETIRED = KEY_DOUBTS +
		      CLUSTER_NODES_MAX, /* likewise; only earlier releases write them */
	HEAD_BYTES = 3,
};

static_assert(KEY_RETIRED + CLUSTER_NODES_MAX <= TABLE_KEYS, "all keys fit");

static struct stored {
	uint8_t *value;
	size_t bytes;
} table[TABLE_KEYS];

static struct {
	int is_asked;
	int lacks_conf; /* the file of this clusterd could not be loaded */
	mono_t again_at;
	json_t *facts; /* NULL: nothing was heard on this connection */
	json_int_t last;
} reading;

static unsigned bank_key(unsigned p, unsigned bank, size_t offset)
{
	return KEY_BANKS + (2 * p + bank) * BANK_KEYS + (unsigned)(offset / TABLE_VALUE_MAX);
}

static unsigned bank_of(unsigned p)
{
	return table[KEY_HEADS + p].bytes ? table[KEY_HEADS + p].value[0] & 1 : 0;
}

int mirror_find(const char *name, struct err *err)
{
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (strcmp(packaged.world.packages[p]->name, name) == 0)
			return (int)p;
	return err_set(err, RC_CONFIG,
		       packaged.world.is_quorate
			       ? "holdfast package list shows them"
			       : "without quorum this node may not know all; see holdfast status",
		       "%.64s: is not a configured package name", name);
}

uint32_t mirror_sum(unsigned p)
{
	return copy_text_sum(packaged.world.packages[p]->name, packaged.texts[p],
			     packaged.world.conf);
}

int mirror_detached(const struct package_state *state)
{
	int nodes = 0;

	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		nodes |= (state->copies[n].state == COPY_DETACHED) << (n - 1);
	return nodes;
}

int mirror_leftovers(const struct package_state *state)
{
	int nodes = 0;

	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		if (copy_may_have_left(&state->copies[n]))
			nodes |= 1 << (n - 1);
	return nodes;
}

/* ---- writing ---- */

static int head_out(struct bytes_out *out, unsigned p, unsigned bank, size_t length,
		    const struct package_state *state)
{
	uint8_t value[TABLE_VALUE_MAX];
	struct bytes_out head = bytes_out(value, sizeof value);

	bytes_put8(&head, (uint8_t)bank);
	bytes_put16(&head, (uint16_t)length);
	state_out(&head, state);
	return table_entry_out(out, KEY_HEADS + p, value, length ? (size_t)(head.at - value) : 0);
}

int mirror_states_out(struct bytes_out *out, const struct plan_world *next)
{
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (next->packages[p] == packaged.world.packages[p] &&
		    memcmp(&next->states[p], &packaged.world.states[p], sizeof next->states[p]) !=
			    0 &&
		    !head_out(out, p, bank_of(p), strlen(packaged.texts[p]), &next->states[p]))
			return 0;
	return 1;
}

int mirror_text_out(struct bytes_out *out, unsigned p, const char *text,
		    const struct package_state *state)
{
	const unsigned bank = !bank_of(p);
	const size_t length = strlen(text);
	struct bytes_out all = *out;
	int fits = 1;

	for (size_t at = 0; at < length; at += TABLE_VALUE_MAX)
		fits &= table_entry_out(&all, bank_key(p, bank, at), text + at,
					MIN(length - at, TABLE_VALUE_MAX));
	fits &= head_out(&all, p, bank, length, state);
	for (size_t at = 0; at < PACKAGE_TEXT_MAX; at += TABLE_VALUE_MAX)
		if (table[bank_key(p, !bank, at)].bytes)
			fits &= table_entry_out(&all, bank_key(p, !bank, at), "", 0);
	if (fits)
		*out = all;
	return fits;
}

int mirror_value_out(struct bytes_out *out, unsigned v, const json_t *value)
{
	char text[TABLE_VALUE_MAX] = "";
	const size_t bytes = value ? json_dumpb(value, text, sizeof text, JSON_COMPACT) : 0;

	return bytes <= sizeof text && table_entry_out(out, KEY_VALUES + v, text, bytes);
}

/* Any value is a doubt. Earlier releases read it as a boot id, and "?" as any boot. */
int mirror_doubt_out(struct bytes_out *out, unsigned node, bool is_doubted)
{
	return table_entry_out(out, KEY_DOUBTS + node - 1, "?", is_doubted);
}

static unsigned receipt_key(enum receipt which)
{
	return KEY_RECEIPTS + 2 * (packaged.self - 1) + which;
}

/* Only this process compares it, so the order of its bytes does not matter. */
void mirror_receipt_out(struct bytes_out *out, enum receipt which, uint64_t number)
{
	table_entry_out(out, receipt_key(which), &number, sizeof number);
}

/* ---- reading ---- */

int mirror_has_receipt(enum receipt which, uint64_t number)
{
	const struct stored *it = &table[receipt_key(which)];

	return it->bytes == sizeof number && memcmp(it->value, &number, sizeof number) == 0;
}

/* Returns 0 if the entries make no sense to this version. */
static int slot_read(unsigned p, char text[PACKAGE_TEXT_MAX], struct package_state *state)
{
	const struct stored *head = &table[KEY_HEADS + p];
	struct bytes_in in;
	size_t length;

	text[0] = '\0';
	*state = (struct package_state){ 0 };
	if (head->bytes < HEAD_BYTES)
		return !head->bytes;
	in = bytes_in(head->value + 1, head->bytes - 1);
	length = bytes_get16(&in);
	if (length >= PACKAGE_TEXT_MAX)
		return 0;
	for (size_t at = 0; at < length; at += TABLE_VALUE_MAX) {
		const struct stored *part = &table[bank_key(p, bank_of(p), at)];

		if (part->bytes != MIN(length - at, TABLE_VALUE_MAX))
			return 0;
		memcpy(text + at, part->value, part->bytes);
	}
	text[length] = '\0';
	return state_in(&in, state);
}

/* A slot that cannot be read has a text and no package. It is neither planned with nor used again. */
static void slot_take(unsigned p)
{
	const int left = mirror_leftovers(&packaged.world.states[p]);
	const int detached = mirror_detached(&packaged.world.states[p]);
	const int is_new = !packaged.texts[p];
	char text[PACKAGE_TEXT_MAX];
	struct package *package;
	struct err err;

	if (!slot_read(p, text, &packaged.world.states[p]))
		snprintf(text, sizeof text, "unreadable");
	if (left != mirror_leftovers(&packaged.world.states[p]) ||
	    detached != mirror_detached(&packaged.world.states[p]))
		spares_outdate();
	if (strcmp(text, packaged.texts[p] ?: "") == 0)
		return;
	spares_outdate();
	drop_ins_outdate();
	free(packaged.texts[p]);
	free((void *)packaged.world.packages[p]);
	packaged.world.packages[p] = NULL;
	packaged.texts[p] = text[0] ? allocated(strdup(text)) : NULL;
	if (!text[0])
		return;
	package = allocated(malloc(sizeof *package));
	if (package_read(package, "the log", text, strlen(text), &err) == 0) {
		struct local *local = machine_local(package->name);

		packaged.world.packages[p] = package;
		local->was_sound = 0;
		/* It would tell how a removed package of this name has ended. */
		if (is_new && !local->has_keeper)
			local->report.text[0] = '\0';
		return;
	}
	free(package);
	packaged_tell(DAEMON_FAULT, json_object(),
		      "%s cannot read a package, and leaves it alone (%s); run the version that "
		      "has applied it",
		      node_name(packaged.self), err.text);
}

static void node_take(const json_t *node, unsigned n)
{
	enum plan_node_state state = member_is_true(node, "paused") ? NODE_PAUSED : NODE_UP;

	packaged.incarnations[n] = (uint32_t)member_number(node, "incarnation");
	packaged.modes[n] = table_mode_in(table[n].value, table[n].bytes, packaged.incarnations[n]);
	if (member_is_true(node, "lost"))
		state = NODE_LOST;
	else if (n == packaged.self ? packaged.is_halting : packaged.modes[n] == TABLE_LEAVING)
		state = NODE_LEAVING;
	else if (n != packaged.self && packaged.modes[n] == TABLE_ABSENT)
		state = NODE_ABSENT;
	else if (packaged.modes[n] == TABLE_DETACHING)
		state = NODE_DETACHING;
	packaged.world.nodes[n] = (struct plan_node){
		.state = state,
		.proven = (unsigned)member_number(node, "proven"),
		.is_back = state == NODE_LOST && packaged.incarnations[n]
	};
}

static void doubt_take(unsigned n)
{
	const bool is_doubted = table[KEY_DOUBTS + n - 1].bytes != 0;

	if (is_doubted != packaged.is_doubted[n])
		spares_outdate();
	packaged.is_doubted[n] = is_doubted;
}

static void world_take(const json_t *facts)
{
	const json_t *node;
	size_t i;

	packaged.epoch = member_number(facts, "epoch");
	packaged.version = member_number(facts, "version");
	packaged.since = member_number(facts, "since");
	packaged.has_newcomers = member_is_true(facts, "newcomers");
	packaged.has_old_config = member_is_true(facts, "old_config") || reading.lacks_conf;
	packaged.is_idle = member_is_true(facts, "idle");
	json_decref(packaged.unreached);
	packaged.unreached = json_incref(json_object_get(facts, "unreached"));
	json_decref(packaged.missed);
	packaged.missed = json_incref(json_object_get(facts, "missed"));
	packaged.is_halting = member_is(facts, "stop", "halt");
	packaged.world.is_quorate = member_is_true(facts, "quorate");
	memset(packaged.world.nodes, 0, sizeof packaged.world.nodes);
	memset(packaged.incarnations, 0, sizeof packaged.incarnations);
	json_array_foreach (json_object_get(facts, "nodes"), i, node) {
		const json_int_t n = member_number(node, "node");

		if (n >= 1 && n <= CLUSTER_NODES_MAX)
			node_take(node, (unsigned)n);
	}
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		doubt_take(n);
	for (unsigned p = 0; p < PACKAGES_MAX; p++)
		slot_take(p);
	for (unsigned v = 0; v < VALUES_MAX; v++) {
		const struct stored *it = &table[KEY_VALUES + v];

		json_decref(packaged.values[v]);
		packaged.values[v] = it->bytes ? json_loadb((const char *)it->value, it->bytes, 0,
							    NULL)
					       : NULL;
	}
	packaged.is_current = packaged.has_changed = 1;
}

static void store(unsigned key, const uint8_t *value, size_t bytes)
{
	if (!bytes && !table[key].bytes)
		return;
	free(table[key].value);
	table[key] = (struct stored){ bytes ? memcpy(allocated(malloc(bytes)), value, bytes) : NULL,
				      bytes };
}

/* A file that cannot be loaded leaves the one before in force. */
static int conf_load(struct err *err)
{
	static struct cluster_file *in_force;
	struct cluster_file *file = allocated(malloc(sizeof *file));
	const int rc = clusterd_file_load(file, err);

	/* packaged needs none of its secrets, and its memory may be swapped out. */
	explicit_bzero(file->text, sizeof file->text);
	if (rc) {
		free(file);
		return err->rc;
	}
	free(in_force);
	in_force = file;
	packaged.world.conf = &file->conf;
	packaged.self = file->self;
	return 0;
}

/* S12: under the number of a peer, this node would start that one's packages a second time. */
static int self_follow(const json_t *facts, struct err *err)
{
	const json_int_t self = member_number(facts, "self");
	const unsigned named = packaged.self;

	if (self < 1 || self > CLUSTER_NODES_MAX || self == named)
		return 0;
	packaged.self = (unsigned)self;
	return err_set(err, RC_CONFIG, "give it its name back; see node-name in clusterd(8)",
		       "this node is %s, and now calls itself %s", node_name(packaged.self),
		       node_name(named));
}

static void conf_follow(const json_t *facts)
{
	struct err why;
	const int is_unread = conf_load(&why) != 0;
	const int has_failed = self_follow(facts, &why) || is_unread;

	if (has_failed && !reading.lacks_conf)
		daemon_log(DAEMON_FAULT, "%s; %s; no package starts here", why.text, why.next);
	reading.lacks_conf = has_failed;
}

static void page_heard(void *, const json_t *answer, const struct err *err)
{
	static uint8_t page[TABLE_PAGE_BYTES];
	struct bytes_in in = table_page_in(answer, page);
	json_t *facts = json_object_get(answer, "facts");
	struct table_entry entry;

	reading.is_asked = packaged.is_current = 0;
	/* clusterd executes itself anew for each configuration. Before it has a lease, the file on disk is read, and may be another. */
	if (!err && (!reading.facts || reading.lacks_conf ||
		     member_number(facts, "since") != member_number(reading.facts, "since")))
		conf_follow(facts);
	json_decref(reading.facts);
	reading.facts = json_incref(facts);
	reading.last = member_number(answer, "last");
	if (err) {
		packaged.world.is_quorate = 0;
		reading.again_at = mono_add_ms(clock_now(), AGAIN_MS);
		return;
	}
	if (!member_number(answer, "after"))
		for (unsigned key = 0; key < TABLE_KEYS; key++)
			store(key, NULL, 0);
	while (table_entry_in(&in, &entry))
		store(entry.key, entry.value, entry.bytes);
	if (reading.last == member_number(reading.facts, "version"))
		world_take(reading.facts);
}

void mirror_settle(void)
{
	struct err err;

	while (!reading.is_asked && is_due(reading.again_at)) {
		reading.is_asked = 1;
		if (rpc_link_ask(
			    &packaged.clusterd, "table-get",
			    json_pack("{s:O*, s:I}", "facts", reading.facts, "after", reading.last),
			    page_heard, NULL, &err))
			page_heard(NULL, NULL, &err);
	}
}

int mirror_begin(struct err *err)
{
	packaged.version = -1;
	return conf_load(err);
}
