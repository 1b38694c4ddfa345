/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * control_script_wire.h - turns the arrays of a legacy control script into lines of a package file.
 *
 * Callers: the commands that check and apply packages, and the keeper.
 * The script is read up to its first function, and never run.
 * Its text must have been through lines_clean().
 * A value may use variables that were plainly set before it. What only a shell could know is refused.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_CONTROL_SCRIPT_WIRE_H
#define HOLDFAST_CONTROL_SCRIPT_WIRE_H

#include "failover/package_wire.h"

/* In a comment behind the customer's functions. */
#define CONTROL_SCRIPT_END "END OF CUSTOMER DEFINED FUNCTIONS"

/* Would control_script_merge() take it? */
int control_script_is_template(const char *script);

/* Write the package, with the arrays of `script` in the place of its run_script `path`. Returns 1; 0 if this is no such
 * script, and is simply to be run; or RC_CONFIG. */
int control_script_merge(const struct package *package, const char *path, const char *script,
			 char text[PACKAGE_TEXT_MAX], struct err *err);

enum { CONTROL_SCRIPT_IGNORED_MAX = 23 };

/* The variables of the template that it sets, and that only the vendor's code would use,
 * and the arrays with an item that belongs to no resource. Returns how many. */
unsigned control_script_ignored(const char *script,
				struct cluster_ignored ignored[CONTROL_SCRIPT_IGNORED_MAX]);

/* What a script that has changed since the apply does to its package. From the best to the worst. */
enum script_flaw {
	SCRIPT_FITS,
	SCRIPT_DIFFERS,	 /* the package starts as it was applied */
	SCRIPT_NO_START, /* it names storage that the package lacks */
	SCRIPT_BROKEN,	 /* it cannot be run, so a halt fails too */
};

/* Do the arrays of its customer_script name only resources of the package? *err tells of the worst item.
 * It foretells the check of compat/customer-script, as far as that needs no shell. Never SCRIPT_BROKEN. */
enum script_flaw control_script_compare(const struct package *package, const char *path,
					const char *script, struct err *err);

#endif
