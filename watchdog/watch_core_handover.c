/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_core_handover.c - what of the core outlives a restart; see watch_core.h.
 */
#include "watchdog/watch_core.h"

#include <assert.h>
#include <string.h>

void watch_save(const struct watch_core *core, struct handover *handover)
{
	assert(core->state == WATCH_STATE_PETTING);
	handover->expiry = (uint8_t)core->config.expiry;
	for (size_t i = 0; i < core->config.devices_count; i++)
		handover->devices[i].facts.failed = (uint8_t)core->config.devices[i].failed;
	handover->clients_count = 0;
	for (size_t i = 0; i < WATCH_CORE_CLIENTS_MAX; i++) {
		const struct watch_core_client *client = &core->clients[i];

		if (client->name[0])
			handover->clients[handover->clients_count++] = (struct handover_client){
				.facts = watch_core_client_facts(core, client),
				.connection = client->connection,
				.stamp_ns = client->stamp.ns,
			};
	}
	handover->stood_ns = core->stood_ns;
	handover->steps_count = (uint8_t)core->steps_count;
	for (size_t i = 0; i < core->steps_count; i++) {
		handover->steps[i].until_ns = core->steps[i].until.ns;
		handover->steps[i].before_ns = core->steps[i].before_ns;
	}
}

void watch_resume(struct watch_core *core, const struct handover *handover)
{
	for (size_t i = 0; i < handover->devices_count; i++)
		core->config.devices[i].failed = handover->devices[i].facts.failed;
	for (size_t i = 0; i < handover->clients_count; i++) {
		const struct handover_client *client = &handover->clients[i];

		core->clients[i] = (struct watch_core_client){
			.connection = client->connection,
			.pid = client->facts.pid,
			.uid = client->facts.uid,
			.deadline_ms = client->facts.deadline_ms,
			.least_left_ms = client->facts.least_left_ms,
			.renewals = client->facts.renewals,
			.stamp = { client->stamp_ns },
		};
		memcpy(core->clients[i].name, client->facts.name, WATCH_NAME_BYTES);
	}
	core->stood_ns = handover->stood_ns;
	core->steps_count = handover->steps_count;
	for (size_t i = 0; i < handover->steps_count; i++) {
		core->steps[i].until.ns = handover->steps[i].until_ns;
		core->steps[i].before_ns = handover->steps[i].before_ns;
	}
}

struct watch_client watch_core_client_facts(const struct watch_core *core,
					    const struct watch_core_client *client)
{
	struct watch_client facts = {
		.pid = client->pid,
		.uid = client->uid,
		.deadline_ms = client->deadline_ms,
		.left_ms = watch_core_left_ms(core, client),
		.least_left_ms = client->least_left_ms,
		.renewals = client->renewals,
		.connected = client->connection != 0,
	};

	memcpy(facts.name, client->name, sizeof facts.name);
	return facts;
}
