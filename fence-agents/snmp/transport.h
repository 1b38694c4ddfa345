/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * transport.h - how the device code asks: SNMP on the network, or a recorded walk.
 *
 * Implementations: session_io.c of fence_pdu (net-snmp), walk_io.c. Callers: device.c.
 *
 * Every call is one exchange with the device, not counting retransmissions. SNMP version 1 may need
 * more to skip a missing object.
 * Failures are recorded in *err and their code returned. Time limits are the transport's business.
 */
#ifndef HOLDFAST_TRANSPORT_H
#define HOLDFAST_TRANSPORT_H

#include "base/err.h"
#include "fence-agents/snmp/snmprec_wire.h"

enum { TRANSPORT_VARS_MAX = 12 }; /* objects in one question */

/* An object of a walk's answer: it follows the OID of question `column`. SNMP_ABSENT: nothing
 * follows. */
typedef void (*transport_take)(void *arg, size_t column, const struct snmp_var *var);

/* How to write. */
enum transport_write {
	TRANSPORT_REPEATED, /* a command, again when the answer is late */
	TRANSPORT_ONCE,	    /* a command that must not be given twice */
	TRANSPORT_TRIAL, /* no command: a value that is there already, to see whether it is let */
};

struct transport {
	/* Read objects; .oid is given. An object that the device does not have comes back as
	 * SNMP_ABSENT, never as a value and never as a failure. */
	int (*get)(struct transport *t, struct snmp_var *vars, size_t count, struct err *err);

	/* Write one object. A trial fails with RC_PRIVILEGE only when it is the login that may not
	 * write. */
	int (*set)(struct transport *t, const struct snmp_var *var, enum transport_write how,
		   struct err *err);

	/* The objects that follow each of `count` OIDs, up to `rows` of them each. */
	int (*next)(struct transport *t, const struct oid *from, size_t count, unsigned rows,
		    transport_take take, void *arg, struct err *err);
};

#endif
