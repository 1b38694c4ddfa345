/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * device_probe.c - what can be known of a plug without switching it; see device.h.
 *
 * Only a write shows whether a login may write. So the probe sets one object to its present value.
 * The profile names that object (WRITABLE), and it switches nothing.
 */
#include <string.h>

#include "fence-agents/snmp/device.h"

/* The OID of a plug's object; 0 when this plug can have none. */
static int object_at(const struct device *device, const struct oid_template *tmpl,
		     const struct oid_index *index, struct oid *oid)
{
	return tmpl->is_set && oid_template_fill(tmpl, &device->base, index, oid) == 0;
}

static int write_try(const struct device *device, const struct snmp_var *var,
		     struct device_probe *probe, struct err *err)
{
	int rc;

	/* A value that is no text or number, or was cut, could not be written as it was. */
	if (var->kind != SNMP_NUMBER && (var->kind != SNMP_TEXT || var->length >= SNMP_TEXT_MAX))
		return 0;
	rc = device->transport->set(device->transport, var, TRANSPORT_TRIAL, err);
	probe->may_write = rc == 0;
	/* That the device does not take this value says nothing of its commands. */
	return rc == RC_UNSUPPORTED || rc == RC_NO_SUCH_PLUG || rc == RC_BUSY ? 0 : rc;
}

int device_probe(const struct device *device, const struct oid_index *index,
		 struct device_probe *probe, struct err *err)
{
	const struct profile *profile = device->profile;
	struct snmp_var vars[PROFILE_NAMES_MAX + 1];
	char call[DEVICE_CALL_MAX];
	size_t count = 0, names = 0;
	int has_writable, rc;

	memset(probe, 0, sizeof *probe);
	for (size_t i = 0; i < profile->names_count; i++)
		count += object_at(device, &profile->names[i], index, &vars[count].oid) != 0;
	names = count;
	has_writable = object_at(device, &profile->writable, index, &vars[count].oid);
	count += has_writable != 0;
	if (count == 0)
		return 0;
	rc = device->transport->get(device->transport, vars, count, err);
	if (rc)
		return rc;
	for (size_t i = 0; i < names; i++)
		device_name_take(profile, &vars[i], probe->names[i], call);
	return has_writable ? write_try(device, &vars[names], probe, err) : 0;
}
