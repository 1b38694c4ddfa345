/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_plugs.c - outlets that are written in two ways; see fence_plugs.h.
 */
#include "cli/fence/fence_plugs.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fence-agents/fencer/fence_identity.h"

/* ---- devices ---- */

static const char *option_of(const struct fence_device *device, const char *key)
{
	for (size_t i = 0; i < device->options_count; i++)
		if (fence_key_equal(device->options[i].key, key))
			return device->options[i].value;
	return "";
}

/* The ports of IPMI and SNMP are what the agents take if none is written. */
static const char *port_of(const struct fence_device *device)
{
	const char *port = option_of(device, "ipport");

	return strcmp(port, "623") == 0 || strcmp(port, "161") == 0 ? "" : port;
}

/* Everything but the address. */
static int devices_match(const struct fence_device *a, const struct fence_device *b)
{
	return strcmp(a->agent, b->agent) == 0 && strcmp(port_of(a), port_of(b)) == 0 &&
	       strcmp(option_of(a, "switch"), option_of(b, "switch")) == 0;
}

/* The addresses of a host; NULL when there are none. *dead is set when the name service does not
 * answer: to ask it for more names would only take more time. */
static struct addrinfo *host_find(const char *host, int *dead)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
				  .ai_flags = *dead ? AI_NUMERICHOST : 0 };
	struct addrinfo *list = NULL;
	int rc = host[0] ? getaddrinfo(host, NULL, &hints, &list) : 0;

	*dead |= rc == EAI_AGAIN;
	return rc == 0 ? list : NULL;
}

static int hosts_meet(const struct addrinfo *a, const struct addrinfo *b)
{
	for (; a; a = a->ai_next)
		for (const struct addrinfo *other = b; other; other = other->ai_next)
			if (a->ai_addrlen == other->ai_addrlen &&
			    memcmp(a->ai_addr, other->ai_addr, a->ai_addrlen) == 0)
				return 1;
	return 0;
}

int fence_plugs_open(struct fence_plugs *plugs, const struct fence_conf *conf,
		     const struct fencer_report *report)
{
	struct addrinfo **hosts = calloc(conf->devices_count + 1, sizeof(struct addrinfo *));
	size_t *first = calloc(conf->devices_count + 1, sizeof *first);
	int dead = !report;

	*plugs = (struct fence_plugs){ .conf = conf, .report = report, .devices = first };
	for (size_t i = 0; hosts && first && i < conf->devices_count; i++) {
		const char *address = fence_device_address(&conf->devices[i]);

		hosts[i] = host_find(address, &dead);
		first[i] = i;
		for (size_t k = 0; address[0] && k < i && first[i] == i; k++)
			if (devices_match(&conf->devices[k], &conf->devices[i]) &&
			    (strcmp(fence_device_address(&conf->devices[k]), address) == 0 ||
			     hosts_meet(hosts[k], hosts[i])))
				first[i] = first[k];
	}
	for (size_t i = 0; hosts && i < conf->devices_count; i++)
		if (hosts[i])
			freeaddrinfo(hosts[i]);
	if (!hosts)
		fence_plugs_close(plugs);
	free(hosts);
	return plugs->devices ? 0 : -1;
}

void fence_plugs_close(struct fence_plugs *plugs)
{
	free(plugs->devices);
	plugs->devices = NULL;
}

/* ---- plugs ---- */

/* The next of a leg's plugs at *at, which moves behind it; 0 when there is none left. */
static int plug_next(const struct fence_device *device, const char **at, char plug[FENCE_PLUG_MAX])
{
	const char *separator = fence_device_separator(device);
	const char *end;

	if (!*at)
		return 0;
	end = separator[0] ? strstr(*at, separator) : NULL;
	snprintf(plug, FENCE_PLUG_MAX, "%.*s", (int)(end ? (size_t)(end - *at) : strlen(*at)), *at);
	*at = end ? end + strlen(separator) : NULL;
	return 1;
}

/* Does the device call `plug` by the name `name`? */
static int plug_is_called(const struct fence_plugs *plugs, size_t device, const char *plug,
			  const char *name)
{
	for (size_t i = 0; i < plugs->report->targets_count; i++) {
		const struct fencer_target_report *target = &plugs->report->targets[i];

		for (size_t j = 0; j < target->legs_count; j++) {
			const struct fencer_leg_report *leg = &target->legs[j];
			const struct fence_leg *own =
				&plugs->conf->targets[target->target].legs[leg->leg];

			if (!leg->found || plugs->devices[own->device] != device)
				continue;
			for (size_t k = 0; k < leg->found->names_count; k++)
				if (strcmp(leg->found->names[k].plug, plug) == 0 &&
				    strcmp(leg->found->names[k].name, name) == 0)
					return 1;
		}
	}
	return 0;
}

static int is_number(const char *plug)
{
	return plug[strspn(plug, "0123456789")] == '\0';
}

static int plugs_match(const struct fence_plugs *plugs, size_t device, const char *a, const char *b)
{
	if (strcmp(a, b) == 0)
		return 1;
	/* What can be a number is never a name. */
	if (!plugs->report || (is_number(a) && is_number(b)))
		return 0;
	return plug_is_called(plugs, device, a, b) || plug_is_called(plugs, device, b, a);
}

int fence_plugs_share(const struct fence_plugs *plugs, const struct fence_leg *a,
		      const struct fence_leg *b, char shared[FENCE_PLUG_MAX])
{
	const struct fence_device *devices = plugs->conf->devices;
	const char *at = a->plugs ? a->plugs : "";
	char other[FENCE_PLUG_MAX];

	if (plugs->devices[a->device] != plugs->devices[b->device])
		return 0;
	while (plug_next(&devices[a->device], &at, shared)) {
		const char *there = b->plugs ? b->plugs : "";

		while (plug_next(&devices[b->device], &there, other))
			if (plugs_match(plugs, plugs->devices[a->device], shared, other))
				return 1;
	}
	return 0;
}
