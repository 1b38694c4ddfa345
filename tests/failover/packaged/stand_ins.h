/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * stand_ins.h - what test_packaged_io.c puts in the place of clusterd, of the rest of packaged, and of the machine.
 */
#ifndef HOLDFAST_TESTS_PACKAGED_STAND_INS_H
#define HOLDFAST_TESTS_PACKAGED_STAND_INS_H

#include "failover/daemon/packaged.h"

/* The last request. */
extern struct asked {
	int rc, parts, workings, was_repeated, checks;
	uint64_t receipt, receipt_in_log;
	unsigned landed; /* so many of its receipts */
} asked;

/* The last "table-put" or "table-check", and the last "attach". */
extern struct question {
	void (*answered)(void *context, const json_t *answer, const struct err *err);
	void *context;
} put, attach;

/* What packaged has done. */
extern struct package_state written; /* of package 0, last */
extern unsigned starts;
extern int has_left_lease;

/* What it is told. */
extern int64_t ahead_ms; /* what is due within this time is due now */
extern int is_page_full, has_new_claim, take_over_result;

#endif
