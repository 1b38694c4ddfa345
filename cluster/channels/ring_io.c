/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * ring_io.c - the key ring of this node, and the steps of a rotation; see channels.h.
 *
 *	(old) --offer or add--> (old, new) --use--> (new, old) --retire--> (new)
 *
 * `holdfast key rotate` begins a step only when all nodes have done the one before. Nodes that are one step
 * apart understand each other. A step is on the disk before it is in force, and may be repeated.
 */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cluster/channels/channels.h"
#include "cluster/daemon/memory_io.h"
#include "diskhb/key_io.h"
#include "host/file.h"
#include "host/json.h"
#include "host/machine.h"
#include "host/trust.h"

#define AGAIN "run holdfast key rotate again"

static struct {
	char path[PATH_MAX];
	struct ring ring;
	int is_marking;
	unsigned heard; /* a peer that this process has heard; 0: none */
	/* While a step is being saved. */
	int is_saving, error;
	uv_work_t work;
	struct ring next;
	struct rpc_call *call;
} keys;

const struct ring *clusterd_ring(void)
{
	return &keys.ring;
}

static json_t *ring_json(void)
{
	json_t *all = json_array();

	for (unsigned k = 0; k < keys.ring.count; k++)
		json_array_append_new(all, json_pack("{sIsI}", "generation",
						     (json_int_t)keys.ring.keys[k].generation, "id",
						     (json_int_t)keys.ring.keys[k].id));
	return all;
}

/* Hide a new key under the old one, or bring it back. No line of JSON holds a key. */
static void wrap(uint8_t bytes[RING_KEY_BYTES], const struct ring_key *old, uint32_t id)
{
	uint8_t pad[RING_KEY_BYTES];
	uint32_t context = htole32(id);

	ring_derive(old, "holdfast next key", &context, sizeof context, pad);
	for (size_t i = 0; i < sizeof pad; i++)
		bytes[i] ^= pad[i];
	explicit_bzero(pad, sizeof pad);
}

static void step_answer(struct rpc_call *call)
{
	struct ring_key second = keys.ring.keys[1];
	char text[2 * RING_KEY_BYTES + 1];
	json_t *fields = NULL;

	if (strcmp(call->op, "key-offer") == 0) {
		wrap(second.bytes, &keys.ring.keys[0], second.id);
		sodium_bin2hex(text, sizeof text, second.bytes, sizeof second.bytes);
		fields = json_pack("{sIss}", "key", (json_int_t)second.id, "wrapped", text);
	}
	explicit_bzero(&second, sizeof second);
	rpc_call_ok(call, fields);
}

/* ---- the steps: each changes `ring`, or returns 0 if it does not fit ---- */

static int step_offer(struct ring *ring, const json_t *request)
{
	uint8_t bytes[RING_KEY_BYTES];

	if (ring->count == 1) {
		machine_random(bytes, sizeof bytes);
		ring_key_set(&ring->keys[ring->count++], ring->keys[0].generation + 1, bytes);
		explicit_bzero(bytes, sizeof bytes);
	}
	return ring->keys[1].generation > ring->keys[0].generation &&
	       ring->keys[1].generation == member_number(request, "generation");
}

static int step_add(struct ring *ring, const json_t *request)
{
	const char *text = member_text(request, "wrapped");
	uint32_t id = (uint32_t)member_number(request, "key");
	uint8_t bytes[RING_KEY_BYTES] = { 0 };

	if (ring_find(ring, id))
		return 1;
	if (ring->count != 1 ||
	    sodium_hex2bin(bytes, sizeof bytes, text, strlen(text), NULL, NULL, NULL) != 0)
		return 0;
	wrap(bytes, &ring->keys[0], id);
	ring_key_set(&ring->keys[ring->count++], ring->keys[0].generation + 1, bytes);
	explicit_bzero(bytes, sizeof bytes);
	return ring->keys[1].id == id;
}

static int step_use(struct ring *ring, const json_t *request)
{
	if (ring->keys[1].generation > ring->keys[0].generation) {
		ring->keys[0] = keys.ring.keys[1];
		ring->keys[1] = keys.ring.keys[0];
	}
	return ring->keys[0].id == member_number(request, "key");
}

static int step_retire(struct ring *ring, const json_t *request)
{
	if (ring->keys[1].generation < ring->keys[0].generation) {
		ring->keys[1] = (struct ring_key){ 0 };
		ring->count = 1;
	}
	return ring->keys[0].id == member_number(request, "key");
}

/* ---- carrying one out ---- */

static int lacks_mark(char path[PATH_MAX])
{
	return access(keys.path, F_OK) == 0 &&
	       access(cluster_file_path(path, CLUSTER_FILE_KEYS_MARK), F_OK);
}

/* In a worker, for no heartbeat may wait for a flush. If this fails, the next start tries again. */
static void mark_set(uv_work_t *)
{
	char path[PATH_MAX];

	if (lacks_mark(path) && file_replace(path, "", 0))
		daemon_log(DAEMON_WARN, "%s: cannot be written: %s", path, strerror(errno));
}

static void marked(uv_work_t *, int)
{
	keys.is_marking = 0;
}

static void save(uv_work_t *work)
{
	uint8_t data[RING_FILE_BYTES_MAX];

	keys.error = file_replace(keys.path, (char *)data, ring_out(data, &keys.next)) ? errno : 0;
	explicit_bzero(data, sizeof data);
	mark_set(work);
}

static void ring_tell(struct clusterd *daemon)
{
	char also[64] = "no other";

	if (keys.ring.count > 1)
		snprintf(also, sizeof also, "key %u too", keys.ring.keys[1].generation);
	clusterd_event(daemon, "key", DAEMON_INFO, json_pack("{so}", "keys", ring_json()),
		       "%s sends with network key %u, and accepts %s",
		       clusterd_name(daemon, daemon->self), keys.ring.keys[0].generation, also);
}

static void saved(uv_work_t *work, int)
{
	const struct clusterd *daemon = work->data;
	struct err err = { 0 };

	keys.is_saving = 0;
	if (keys.error) {
		err_set(&err, RC_INTERNAL, "mend that, and " AGAIN,
			"%s: cannot be written on %s: %s", keys.path,
			clusterd_name(daemon, daemon->self), strerror(keys.error));
	} else {
		keys.ring = keys.next;
		ring_tell(work->data);
	}
	if (keys.call && err.rc)
		rpc_call_fail(keys.call, &err);
	else if (keys.call)
		step_answer(keys.call);
	keys.call = NULL;
}

static void step_run(struct clusterd *daemon, struct rpc_call *call,
		     int (*step)(struct ring *, const json_t *))
{
	const char *name = clusterd_name(daemon, daemon->self);
	struct err err = { 0 };

	if (keys.is_saving) {
		err_set(&err, RC_BUSY, AGAIN, "%s: is still saving its keys", name);
		rpc_call_fail(call, &err);
		return;
	}
	keys.next = keys.ring;
	if (!step(&keys.next, call->request)) {
		err_set(&err, RC_STATE, "compare holdfast key show on all nodes, and " AGAIN,
			"%s: its keys do not fit this step of a rotation", name);
		rpc_call_fail(call, &err);
	} else if (memcmp(&keys.next, &keys.ring, sizeof keys.ring) == 0) {
		step_answer(call);
	} else {
		keys.is_saving = 1;
		clusterd_call_keep(&keys.call, call);
		keys.work.data = daemon;
		uv_queue_work(&daemon->loop, &keys.work, save, saved);
	}
}

static void op_offer(struct clusterd *daemon, struct rpc_call *call)
{
	step_run(daemon, call, step_offer);
}

static void op_add(struct clusterd *daemon, struct rpc_call *call)
{
	step_run(daemon, call, step_add);
}

static void op_use(struct clusterd *daemon, struct rpc_call *call)
{
	step_run(daemon, call, step_use);
}

static void op_retire(struct clusterd *daemon, struct rpc_call *call)
{
	step_run(daemon, call, step_retire);
}

/* ---- the part ---- */

static int ring_load(struct ring *ring, struct err *err)
{
	uint8_t data[RING_FILE_BYTES_MAX + 1];
	int rc = 0, fd = trust_open(keys.path, TRUST_SECRET, err);
	ssize_t bytes;

	if (fd < 0)
		return err->rc;
	bytes = read(fd, data, sizeof data);
	close(fd);
	if (bytes < 0 || ring_in(data, (size_t)bytes, ring) != 0)
		rc = err_set(err, RC_CONFIG, "copy it from another node", "%s: is damaged",
			     keys.path);
	explicit_bzero(data, sizeof data);
	return rc;
}

static int ring_read(struct ring *ring, struct err *err)
{
	struct cluster_key key;
	char path[PATH_MAX];

	if (access(cluster_file_path(keys.path, CLUSTER_FILE_KEYS), F_OK) == 0 || errno != ENOENT)
		return ring_load(ring, err);
	/* A removed node has the derived key. */
	if (access(cluster_file_path(path, CLUSTER_FILE_KEYS_MARK), F_OK) == 0)
		return err_set(err, RC_CONFIG, "copy it from another node", "%s: is missing",
			       keys.path);
	if (cluster_key_read(NULL, &key, err))
		return err->rc;
	if (!key.is_set)
		return err_set(err, RC_CONFIG,
			       "copy it from another node, or make one: holdfast key new",
			       "%s: is missing, and a cluster needs a key", cluster_key_path());
	ring_first(ring, key.bytes);
	cluster_key_wipe(&key);
	return 0;
}

static int begin(struct clusterd *daemon, struct err *err)
{
	static uv_work_t work;
	char path[PATH_MAX];

	if (ring_read(&keys.ring, err))
		return err->rc;
	keys.is_marking = lacks_mark(path);
	if (keys.is_marking)
		uv_queue_work(&daemon->loop, &work, mark_set, marked);
	return 0;
}

/* With other keys a member would fall silent, and either it or its peers would be fenced. */
static int ring_check(const struct clusterd *daemon, const struct ring *ring, struct err *err)
{
	const int is_same = ring->keys[0].id == keys.ring.keys[0].id &&
			    (keys.ring.count == 1 || ring_find(ring, keys.ring.keys[1].id));

	if (is_same || !daemon->memory->member_since || !keys.heard)
		return 0;
	return err_set(err, RC_CONFIG, "copy it from there",
		       "%s: has not the keys by which this node talks to %s",
		       access(keys.path, F_OK) ? cluster_key_path() : keys.path,
		       clusterd_name(daemon, keys.heard));
}

static void changed(struct clusterd *daemon)
{
	FOR_EACH_NODE (n, daemon->conf->node_set & ~node_bit(daemon->self))
		if (daemon->node.channels[n].best != CHANNEL_DOWN)
			keys.heard = n;
}

static int would_begin(struct clusterd *daemon, struct err *err)
{
	struct ring ring = { 0 };
	const int rc = ring_read(&ring, err) ?: ring_check(daemon, &ring, err);

	explicit_bzero(&ring, sizeof ring);
	return rc;
}

static void status_add(struct clusterd *daemon, json_t *status)
{
	(void)daemon;
	json_object_set_new(status, "keys", ring_json());
}

static int is_writing(void)
{
	return keys.is_saving || keys.is_marking;
}

static const struct clusterd_op ops[] = {
	{ "key-offer", op_offer, ROLE_ROOT, 0 },
	{ "key-add", op_add, ROLE_ROOT, 0 },
	{ "key-use", op_use, ROLE_ROOT, 0 },
	{ "key-retire", op_retire, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part ring_part = {
	.ops = ops,
	.begin = begin,
	.would_begin = would_begin,
	.changed = changed,
	.is_writing = is_writing,
	.status = status_add,
};
