/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_conf.c - the names of the cluster file, each a row of one table; see cluster_conf.h.
 * The rules that span several lines are in cluster_conf_rules.c, and the names that only Serviceguard
 * acts on are in cluster_conf_vendor.c.
 */
#include <arpa/inet.h>
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/cluster_conf_parts.h"
#include "base/nearest.h"
#include "base/timing_cluster.h"
#include "base/timing_peer.h"

#define ALNUM "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define FAIL(p, remedy, ...) cluster_parse_fail(p, (p)->reader.line, remedy, __VA_ARGS__)

enum section { WHOLE, NODE, SERVER, ETCD, USER, SUBNET, CAPACITY, WEIGHT };

struct row {
	const char *name;
	int (*set)(struct cluster_parse *p, const struct row *row, const char *value);
	enum section section;
	int repeats;
	size_t at; /* of the field, in the struct of the section */
	uint32_t least, most;
	uint32_t defaults[2];	    /* of a number in WHOLE, by profile */
	const char *zero;	    /* a word that stands for 0 */
	const char *const *choices; /* ended by NULL; the first stands for `least` */
};

/* ---- values ---- */

static void *field(struct cluster_parse *p, const struct row *row)
{
	void *const sections[] = { p->conf, p->node, p->server, p->etcd,
				   p->user, p,	     p->limit,	p->weight };

	return (char *)sections[row->section] + row->at;
}

static const char *keep(struct cluster_parse *p, const char *word)
{
	size_t bytes = strlen(word) + 1;
	char *kept = p->conf->words + p->used;

	/* A value and the blank before it take as much of the text. */
	assert(p->used + bytes <= sizeof p->conf->words);
	p->used += bytes;
	return memcpy(kept, word, bytes);
}

static int too_many(struct cluster_parse *p, const char *what, int most)
{
	return FAIL(p, "remove this line", "more than %d %s", most, what);
}

static int name_check(struct cluster_parse *p, const char *value)
{
	if (cluster_conf_is_name(value))
		return 0;
	return FAIL(p, "use up to 39 letters, digits and . _ -, and begin with a letter or digit",
		    "%s: not a name", conf_word(&p->reader, 0));
}

static int ip_check(struct cluster_parse *p, const char *value)
{
	uint8_t bytes[CLUSTER_IP_BYTES];

	if (cluster_conf_ip(value, bytes))
		return 0;
	return FAIL(p, "write an IPv4 or IPv6 address in numbers, without a prefix length",
		    "%s: not an address", conf_word(&p->reader, 0));
}

/* After "%", as libiscsi has it, or after ":", as other URLs do. But a user may be named by an IQN, which has a colon. */
static int url_has_password(const char *url)
{
	const char *user = strstr(url, "//"), *mark;

	user = user ? user + 2 : url;
	mark = strpbrk(user, strncmp(user, "iqn.", 4) == 0 ? "%" : "%:");
	return url[0] != '/' && mark && strchr(mark, '@');
}

static int url_check(struct cluster_parse *p, const char *value)
{
	/* A URL is shown to all who may look. */
	if (url_has_password(value))
		return FAIL(p, "put it into /etc/holdfast/chap", "%s: has a password",
			    conf_word(&p->reader, 0));
	if (value[0] == '/' || strncmp(value, "iscsi://", 8) == 0)
		return 0;
	return FAIL(p, "write an absolute path, or iscsi://HOST/IQN/LUN", "%s: not a disk",
		    conf_word(&p->reader, 0));
}

static int set_text(struct cluster_parse *p, const struct row *row, const char *value)
{
	*(const char **)field(p, row) = keep(p, value);
	return 0;
}

static int set_name(struct cluster_parse *p, const struct row *row, const char *value)
{
	return name_check(p, value) ?: set_text(p, row, value);
}

static int set_path(struct cluster_parse *p, const struct row *row, const char *value)
{
	if (value[0] != '/')
		return FAIL(p, "begin it with /", "%s: not an absolute path", row->name);
	return set_text(p, row, value);
}

static int set_number(struct cluster_parse *p, const struct row *row, const char *value)
{
	size_t digits = strspn(value, "0123456789");
	unsigned long number = strtoul(value, NULL, 10);
	char remedy[64];

	if (!value[digits] && digits < 10 && number >= row->least && number <= row->most) {
		*(unsigned *)field(p, row) = (unsigned)number;
		return 0;
	}
	snprintf(remedy, sizeof remedy, "write a whole number from %u to %u", row->least,
		 row->most);
	return FAIL(p, remedy, "%s: not a number that it may have", row->name);
}

static int set_seconds(struct cluster_parse *p, const struct row *row, const char *value)
{
	int rc = set_number(p, row, value);

	if (rc == 0)
		*(uint32_t *)field(p, row) *= 1000;
	return rc;
}

/* "1.5" times a factor. -1: no such number, or no whole result. */
static int64_t decimal_times(const char *value, size_t length, int64_t factor)
{
	size_t digits = strspn(value, "0123456789");
	size_t decimals = value[digits] == '.' ? strspn(value + digits + 1, "0123456789") : 0;
	int64_t number = 0, divisor = 1;

	if (digits == 0 || digits + decimals > 11 ||
	    length != digits + (decimals ? decimals + 1 : 0))
		return -1;
	for (size_t i = 0; i < length; i++)
		if (value[i] != '.')
			number = number * 10 + (value[i] - '0');
	for (size_t i = 0; i < decimals; i++)
		divisor *= 10;
	return number * factor % divisor ? -1 : number * factor / divisor;
}

int64_t cluster_time_us(const char *value)
{
	static const struct {
		const char *name;
		int64_t us;
	} units[] = {
		{ "", 1 }, { "us", 1 }, { "ms", 1000 }, { "s", 1000000 }, { "min", 60000000 }
	};
	size_t length = strspn(value, "0123456789.");

	for (size_t i = 0; i < sizeof units / sizeof *units; i++)
		if (strcasecmp(value + length, units[i].name) == 0)
			return decimal_times(value, length, units[i].us);
	return -1;
}

/* -1: no time, or no whole milliseconds. */
static int64_t time_ms(const char *value)
{
	const int64_t us = cluster_time_us(value);

	return us % 1000 ? -1 : us / 1000;
}

static int set_time(struct cluster_parse *p, const struct row *row, const char *value)
{
	int is_zero = row->zero && strcasecmp(value, row->zero) == 0;
	int64_t ms = is_zero ? 0 : time_ms(value);
	char remedy[128];

	if (is_zero || (ms >= row->least && ms <= row->most)) {
		*(uint32_t *)field(p, row) = (uint32_t)ms;
		return 0;
	}
	snprintf(remedy, sizeof remedy, "write %ums to %us%s%s; a bare number is microseconds",
		 row->least, row->most / 1000, row->zero ? ", or " : "", row->zero ?: "");
	return FAIL(p, remedy, "%s: not a time that it may have", row->name);
}

static int set_drain(struct cluster_parse *p, const struct row *row, const char *value)
{
	p->conf->has_drain = true;
	return set_time(p, row, value);
}

static int choice_read(struct cluster_parse *p, const struct row *row, const char *value,
		       unsigned *chosen)
{
	char remedy[128] = "write one of:";

	for (unsigned i = 0; row->choices[i]; i++) {
		size_t used = strlen(remedy);

		if (strcasecmp(value, row->choices[i]) == 0) {
			*chosen = row->least + i;
			return 0;
		}
		snprintf(remedy + used, sizeof remedy - used, " %s", row->choices[i]);
	}
	return FAIL(p, remedy, "%s: unknown value", row->name);
}

static int set_choice(struct cluster_parse *p, const struct row *row, const char *value)
{
	return choice_read(p, row, value, field(p, row));
}

static int set_profile(struct cluster_parse *p, const struct row *row, const char *value)
{
	return choice_read(p, row, value, &p->profile);
}

/* ---- nodes ---- */

/* Serviceguard takes an interface without an address for a standby. */
static void interface_close(struct cluster_parse *p)
{
	if (p->bare_interface_line)
		cluster_parse_note(p, p->bare_interface_line,
				   "NETWORK_INTERFACE without an address",
				   "for a standby interface, use a bond");
	p->bare_interface_line = 0;
}

static int set_node(struct cluster_parse *p, const struct row *row, const char *value)
{
	unsigned before = cluster_conf_node(p->conf, value);

	if (name_check(p, value))
		return RC_CONFIG;
	if (before)
		return FAIL(p, "name each node once, and put all its lines below that",
			    "%s %s is in line %u already", row->name, value,
			    p->conf->nodes[before].line);
	if (p->nodes_count == CLUSTER_NODES_MAX)
		return too_many(p, "nodes", CLUSTER_NODES_MAX);
	p->node = &p->conf->nodes[++p->nodes_count];
	*p->node = (struct cluster_node){ .name = keep(p, value),
					  .votes = 1,
					  .line = p->reader.line };
	interface_close(p);
	p->interface = NULL;
	p->limit = NULL;
	return 0;
}

static int set_interface(struct cluster_parse *p, const struct row *row, const char *value)
{
	if (strlen(value) > 15 || strpbrk(value, "/ \t"))
		return FAIL(p, "use up to 15 characters, without / or blanks; `ip link` lists them",
			    "%s: not the name of an interface", row->name);
	interface_close(p);
	p->bare_interface_line = p->reader.line;
	p->interface = keep(p, value);
	return 0;
}

static int set_address(struct cluster_parse *p, const struct row *row, const char *value)
{
	struct cluster_address *addresses = field(p, row);
	unsigned count = 0;

	while (count < row->most && addresses[count].ip)
		count++;
	if (count == row->most)
		return too_many(p, row->name, (int)row->most);
	addresses[count] = (struct cluster_address){ p->interface, keep(p, value), p->reader.line };
	p->bare_interface_line = 0;
	p->node->stationary_count += addresses == p->node->stationary;
	return ip_check(p, value);
}

/* ---- arbiters ---- */

static struct cluster_arbiter *arbiter_add(struct cluster_parse *p, enum cluster_arbiter_kind kind)
{
	struct cluster_conf *conf = p->conf;

	if (conf->arbiters_count == CLUSTER_ARBITERS_MAX) {
		too_many(p, "arbiters", CLUSTER_ARBITERS_MAX);
		return NULL;
	}
	conf->arbiters[conf->arbiters_count] = (struct cluster_arbiter){ .kind = kind,
									 .line = p->reader.line };
	return &conf->arbiters[conf->arbiters_count++];
}

/* Before the first node it is for all; nodes[0] keeps those until the end. */
static int set_disk(struct cluster_parse *p, const struct row *row, const char *value)
{
	const char **disks = p->conf->nodes[p->nodes_count].disks;
	unsigned count = 0;

	for (; count < CLUSTER_ARBITERS_MAX && disks[count]; count++)
		if (strcmp(disks[count], value) == 0)
			return FAIL(p, "remove this line", "%s: the same disk twice", row->name);
	if (count == p->conf->disks_count) {
		struct cluster_arbiter *arbiter = arbiter_add(p, CLUSTER_DISK);

		if (!arbiter)
			return RC_CONFIG;
		arbiter->disk = p->conf->disks_count++;
	}
	disks[count] = keep(p, value);
	return url_check(p, value);
}

static int set_server(struct cluster_parse *p, const struct row *row, const char *value)
{
	if (value[strspn(value, ALNUM ".:-_")])
		return FAIL(p, "write a host's name or address", "%s: not a host", row->name);
	p->server = arbiter_add(p, CLUSTER_SERVER);
	if (!p->server)
		return RC_CONFIG;
	p->server->address = keep(p, value);
	p->server->port = CLUSTER_SERVER_PORT;
	return 0;
}

static int set_etcd(struct cluster_parse *p, const struct row *row, const char *value)
{
	if ((strncmp(value, "http://", 7) != 0 && strncmp(value, "https://", 8) != 0) ||
	    strpbrk(value, "@?#"))
		return FAIL(p, "write https://HOST:PORT; a user goes into ETCD_USER",
			    "%s: not a URL of etcd", row->name);
	p->etcd = arbiter_add(p, CLUSTER_ETCD);
	if (!p->etcd)
		return RC_CONFIG;
	p->etcd->address = keep(p, value);
	return 0;
}

/* ---- data disks, subnets, users ---- */

static int set_guard(struct cluster_parse *p, const struct row *row, const char *value)
{
	struct cluster_conf *conf = p->conf;
	const char *url = conf_word(&p->reader, 2);

	if (conf->guards_count == CLUSTER_GUARDS_MAX)
		return too_many(p, "guarded disks", CLUSTER_GUARDS_MAX);
	if (strlen(value) > 63 || value[strspn(value, ALNUM ".-_:/@")])
		return FAIL(p, "use up to 63 letters, digits and . - _ : / @",
			    "%s: not the name of a lock", row->name);
	conf->guards[conf->guards_count++] = (struct cluster_guard){ keep(p, value), keep(p, url),
								     p->reader.line };
	return url_check(p, url);
}

/* Without a target Serviceguard polls the other nodes. */
static void subnet_close(struct cluster_parse *p)
{
	const struct cluster_conf *conf = p->conf;

	if (p->is_monitored &&
	    (!conf->targets_count || conf->targets[conf->targets_count - 1].subnet != p->subnet))
		cluster_parse_note(p, p->subnet_line, "IP_MONITOR ON without a POLLING_TARGET",
				   "add a POLLING_TARGET, such as the subnet's router");
}

static int set_subnet(struct cluster_parse *p, const struct row *, const char *value)
{
	char ip[64];

	subnet_close(p);
	p->subnet = keep(p, value);
	p->subnet_line = p->reader.line;
	p->is_monitored = 0;
	snprintf(ip, sizeof ip, "%.*s", (int)strcspn(value, "/"), value);
	return ip_check(p, ip);
}

static int set_target(struct cluster_parse *p, const struct row *row, const char *value)
{
	struct cluster_conf *conf = p->conf;

	if (!p->is_monitored)
		return FAIL(p, "write IP_MONITOR ON before it", "%s: its subnet is not monitored",
			    row->name);
	if (conf->targets_count == CLUSTER_TARGETS_MAX)
		return too_many(p, "polling targets", CLUSTER_TARGETS_MAX);
	conf->targets[conf->targets_count++] = (struct cluster_target){ p->subnet, keep(p, value),
									p->reader.line };
	return ip_check(p, value);
}

/* One line may name several users. rule_users() gives the first one's host and role to the others. */
static int set_user(struct cluster_parse *p, const struct row *, const char *)
{
	struct cluster_conf *conf = p->conf;

	p->user = &conf->users[conf->users_count];
	for (size_t i = 1; i < p->reader.words_count; i++) {
		const char *name = conf_word(&p->reader, i);

		if (conf->users_count == CLUSTER_USERS_MAX)
			return too_many(p, "users", CLUSTER_USERS_MAX);
		conf->users[conf->users_count++] = (struct cluster_user){
			.name = strcasecmp(name, "ANY_USER") == 0 ? nullptr : keep(p, name),
			.line = p->reader.line,
		};
	}
	return 0;
}

static int set_user_host(struct cluster_parse *p, const struct row *row, const char *value)
{
	if (strcasecmp(value, "ANY_SERVICEGUARD_NODE") == 0 ||
	    strcasecmp(value, "CLUSTER_MEMBER_NODE") == 0)
		return 0;
	return set_name(p, row, value);
}

/* ---- capacities ---- */

/* Its index, or RC_CONFIG. A new name is added. */
static int capacity_find(struct cluster_parse *p, const char *name)
{
	struct cluster_conf *conf = p->conf;

	for (unsigned c = 0; c < conf->capacities_count; c++)
		if (strcmp(conf->capacities[c].name, name) == 0)
			return (int)c;
	if (conf->capacities_count == CLUSTER_CAPACITIES_MAX)
		return too_many(p, "capacities", CLUSTER_CAPACITIES_MAX);
	conf->capacities[conf->capacities_count] = (struct cluster_capacity){
		.name = keep(p, name), .weight = strcasecmp(name, "package_limit") == 0 ? 1000 : 0
	};
	return name_check(p, name) ?: (int)conf->capacities_count++;
}

static int set_capacity(struct cluster_parse *p, const struct row *row, const char *value)
{
	int c = capacity_find(p, value);
	unsigned *line;

	if (c < 0)
		return c;
	if (row->section == NODE)
		p->limit = &p->node->limits[c];
	else
		p->weight = &p->conf->capacities[c];
	line = row->section == NODE ? &p->limit->line : &p->weight->weight_line;
	if (*line)
		return FAIL(p, "remove one of the two", "%s %s is in line %u already", row->name,
			    value, *line);
	*line = p->reader.line;
	return 0;
}

static int set_amount(struct cluster_parse *p, const struct row *row, const char *value)
{
	int64_t thousandths = decimal_times(value, strlen(value), 1000);

	if (thousandths < 0 || thousandths > 1000000000)
		return FAIL(p, "write 0 to 1000000, with up to three decimals",
			    "%s: not a number that it may have", row->name);
	*(uint32_t *)field(p, row) = (uint32_t)thousandths;
	if (row->section == CAPACITY)
		p->limit->is_set = 1;
	return 0;
}

/* ---- the table ---- */

#define OF_WHOLE(f) .at = offsetof(struct cluster_conf, f)
#define OF_NODE(f) .section = NODE, .at = offsetof(struct cluster_node, f)
#define OF_SERVER(f) .section = SERVER, .at = offsetof(struct cluster_arbiter, f)
#define OF_ETCD(f) .section = ETCD, .at = offsetof(struct cluster_arbiter, f)
#define OF_USER(f) .section = USER, .at = offsetof(struct cluster_user, f)
#define CHOICES(...) .choices = ((const char *const[]){ __VA_ARGS__, NULL })

static const struct row rows[] = {
	{ "CLUSTER_NAME", set_name, OF_WHOLE(name) },
	{ "CLUSTER_PORT", set_number, OF_WHOLE(port), .least = 1, .most = 65534,
	  .defaults = { CLUSTER_PORT, CLUSTER_PORT } },
	{ "TIMING_PROFILE", set_profile, CHOICES("default", "fast") },
	{ "MEMBER_TIMEOUT", set_time, OF_WHOLE(member_ms), .least = TIMING_MEMBER_MIN_MS,
	  .most = TIMING_MEMBER_MAX_MS, .defaults = { TIMING_MEMBER_DEFAULT_MS, 400 } },
	{ "AUTO_START_TIMEOUT", set_time, OF_WHOLE(auto_start_ms), .most = 86400000,
	  .zero = "none" },
	{ "STOP_TIMEOUT", set_time, OF_WHOLE(stop_ms), .most = 600000, .defaults = { 5000, 1000 } },
	{ "IO_DRAIN_TIME", set_drain, OF_WHOLE(drain_ms), .most = 600000,
	  .defaults = { 500, 100 } },
	{ "WATCHDOG_TIMEOUT", set_time, OF_WHOLE(watchdog_ms), .least = 1000, .most = 600000,
	  .zero = "none", .defaults = { 10000, 10000 } },
	{ "WATCHDOG_PROOF", set_choice, OF_WHOLE(watchdog_proves), CHOICES("no", "yes", "auto"),
	  .defaults = { TIME_PROOF_AUTO, TIME_PROOF_AUTO } },
	{ "NETWORK_POLLING_INTERVAL", set_time, OF_WHOLE(polling_ms), .least = 100, .most = 30000,
	  .defaults = { 2000, 400 } },
	{ "FENCE_TIMEOUT", set_seconds, OF_WHOLE(fence_ms), .least = 1, .most = 86400,
	  .defaults = { 120000, 120000 } },
	{ "CLOCK_DRIFT_PPM", set_number, OF_WHOLE(drift_ppm), .most = TIMING_DRIFT_PPM_MAX,
	  .defaults = { TIMING_DRIFT_PPM_DEFAULT, TIMING_DRIFT_PPM_DEFAULT } },
	{ "NO_QUORUM_POLICY", set_choice, OF_WHOLE(policy), CHOICES("stop", "freeze", "suicide") },
	{ "POWER_ON_AFTER_FENCE", set_choice, OF_WHOLE(powers_on), CHOICES("no", "yes"),
	  .defaults = { 1, 1 } },
	{ "EVENT_PROGRAM", set_path, OF_WHOLE(event_program) },
	{ "GUARDED_DISK", set_guard, .repeats = 1 },
	{ "GUARDED_DISK_TRUST_ID", set_choice, OF_WHOLE(trusts_ids), CHOICES("no", "yes") },

	{ "NODE_NAME", set_node, .repeats = 1 },
	{ "NODE_ID", set_number, OF_NODE(given_id), .least = 1, .most = CLUSTER_NODES_MAX },
	{ "NODE_VOTES", set_number, OF_NODE(votes), .most = 255 },
	{ "NETWORK_INTERFACE", set_interface, NODE, .repeats = 1 },
	{ "HEARTBEAT_IP", set_address, OF_NODE(heartbeats), .repeats = 1,
	  .most = CLUSTER_HEARTBEATS_MAX },
	{ "STATIONARY_IP", set_address, OF_NODE(stationary), .repeats = 1,
	  .most = CLUSTER_ADDRESSES_MAX },
	{ "SERIAL_DEVICE_FILE", set_path, OF_NODE(serial) },
	{ "CAPACITY_NAME", set_capacity, NODE, .repeats = 1 },
	{ "CAPACITY_VALUE", set_amount, CAPACITY, .at = offsetof(struct cluster_limit, value) },
	{ "WEIGHT_NAME", set_capacity, .repeats = 1 },
	{ "WEIGHT_DEFAULT", set_amount, WEIGHT, .at = offsetof(struct cluster_capacity, weight) },

	{ "CLUSTER_LOCK_LUN", set_disk, .repeats = 1 },
	{ "QS_HOST", set_server, .repeats = 1 },
	{ "QS_ADDR", set_text, OF_SERVER(alternate) },
	{ "QS_PORT", set_number, OF_SERVER(port), .least = 1, .most = 65535 },
	{ "ETCD_URL", set_etcd, .repeats = 1 },
	{ "ETCD_USER", set_text, OF_ETCD(user) },
	{ "ETCD_PASSWORD_FILE", set_path, OF_ETCD(password_file) },
	{ "ETCD_CA_FILE", set_path, OF_ETCD(ca_file) },
	{ "ETCD_CERT_FILE", set_path, OF_ETCD(cert_file) },
	{ "ETCD_KEY_FILE", set_path, OF_ETCD(key_file) },

	{ "SUBNET", set_subnet, .repeats = 1 },
	{ "IP_MONITOR", set_choice, SUBNET, .at = offsetof(struct cluster_parse, is_monitored),
	  CHOICES("OFF", "ON") },
	{ "POLLING_TARGET", set_target, SUBNET, .repeats = 1 },

	{ "USER_NAME", set_user, .repeats = 1 },
	{ "USER_HOST", set_user_host, OF_USER(host) },
	{ "USER_ROLE", set_choice, OF_USER(role), .least = ROLE_MONITOR,
	  CHOICES("MONITOR", "PACKAGE_ADMIN", "FULL_ADMIN") },
};

enum { ROWS = sizeof rows / sizeof *rows };
static_assert((int)ROWS <= (int)CLUSTER_ROWS_MAX, "a line for each row");

/* ---- the text ---- */

static int row_read(struct cluster_parse *p, const struct row *row, unsigned before)
{
	const struct {
		const char *name;
		unsigned line;
	} opened[] = {
		[NODE] = { "NODE_NAME", p->node ? p->node->line : 0 },
		[SERVER] = { "QS_HOST", p->server ? p->server->line : 0 },
		[ETCD] = { "ETCD_URL", p->etcd ? p->etcd->line : 0 },
		[USER] = { "USER_NAME", p->user ? p->user->line : 0 },
		[SUBNET] = { "SUBNET", p->subnet_line },
		[CAPACITY] = { "CAPACITY_NAME", p->limit ? p->limit->line : 0 },
		[WEIGHT] = { "WEIGHT_NAME", p->weight ? p->weight->weight_line : 0 },
	};
	const char *value = conf_word(&p->reader, 1);
	int is_pair = row->set == set_guard;

	if (row->section != WHOLE && !opened[row->section].line)
		return FAIL(p, "move it below that line", "%s belongs to a %s", row->name,
			    opened[row->section].name);
	if (!row->repeats && before > opened[row->section].line)
		return FAIL(p, "remove one of the two", "%s is in line %u already", row->name,
			    before);
	if ((p->reader.words_count != (is_pair ? 3 : 2) && row->set != set_user) || !value[0])
		return FAIL(p, "put quotes around a value with blanks", "%s takes %s", row->name,
			    is_pair ? "the name of a lock, and a disk" : "one value");
	return row->set(p, row, value);
}

static int name_unknown(struct cluster_parse *p, const char *name)
{
	const char *names[ROWS];
	char remedy[96] = "holdfast.conf(5) has all names";
	long near;

	for (size_t i = 0; i < ROWS; i++)
		names[i] = rows[i].name;
	near = nearest_find(name, names, ROWS);
	if (near >= 0)
		snprintf(remedy, sizeof remedy, "did you mean %s?", names[near]);
	return FAIL(p, remedy, "%.60s: unknown name", name);
}

static const struct row *row_find(const char *name)
{
	for (const struct row *row = rows; row < rows + ROWS; row++)
		if (strcasecmp(name, row->name) == 0)
			return row;
	return nullptr;
}

bool cluster_conf_is_setting(const char *name)
{
	return row_find(name) || cluster_vendor_has(name);
}

bool cluster_parse_has(const struct cluster_parse *p, const char *name)
{
	return p->lines[row_find(name) - rows] != 0;
}

static int setting_read(struct cluster_parse *p)
{
	const char *name = conf_word(&p->reader, 0);
	const struct row *row = row_find(name);

	if (row) {
		const unsigned before = p->lines[row - rows];

		p->lines[row - rows] = p->reader.line;
		return row_read(p, row, before);
	}
	if (strcasecmp(name, "FENCE_LEVEL") == 0 && p->node)
		p->node->has_power = 1;
	if (strncasecmp(name, "FENCE_", 6) == 0)
		return 0;
	return cluster_vendor_has(name) ? cluster_vendor_read(p) : name_unknown(p, name);
}

int cluster_conf_read(struct cluster_conf *conf, const char *path, const char *text, size_t bytes,
		      struct err *err)
{
	struct cluster_parse p = { .conf = conf, .path = path, .err = err };
	struct conf_fault fault;
	int rc = 0, more = 0;

	memset(conf, 0, sizeof *conf);
	if (bytes > CLUSTER_CONF_BYTES_MAX)
		return cluster_parse_fail(&p, 1, "shorten it", "more than %d bytes",
					  CLUSTER_CONF_BYTES_MAX);
	conf_reader_init(&p.reader, text, bytes);
	while (rc == 0 && (more = conf_next(&p.reader, &fault)) > 0)
		rc = setting_read(&p);
	conf_reader_wipe(&p.reader);
	if (more < 0) {
		char remedy[128];

		snprintf(remedy, sizeof remedy, "write %s", fault.expected);
		return FAIL(&p, remedy, "%s%s%s", fault.word, fault.word[0] ? ": " : "",
			    fault.problem);
	}
	interface_close(&p);
	subnet_close(&p);
	for (size_t i = 0; i < ROWS; i++)
		if (!p.lines[i] && rows[i].defaults[p.profile])
			*(uint32_t *)field(&p, &rows[i]) = rows[i].defaults[p.profile];
	return rc ?: cluster_rules_check(&p);
}

unsigned cluster_conf_node(const struct cluster_conf *conf, const char *name)
{
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		if (conf->nodes[n].name && strcmp(conf->nodes[n].name, name) == 0)
			return n;
	return 0;
}

int cluster_conf_is_name(const char *word)
{
	return strspn(word, ALNUM) > 0 && !word[strspn(word, ALNUM "._-")] &&
	       strlen(word) < CLUSTER_WORD_BYTES;
}

size_t cluster_conf_ip(const char *text, uint8_t bytes[CLUSTER_IP_BYTES])
{
	memset(bytes, 0, CLUSTER_IP_BYTES);
	if (inet_pton(AF_INET, text, bytes) == 1)
		return 4;
	return inet_pton(AF_INET6, text, bytes) == 1 ? CLUSTER_IP_BYTES : 0;
}
