/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * ledger.c - the database of the demo: numbered orders on an iSCSI disk, one in each sector.
 *
 *	holdfast lock run NAME -- ledger URL
 *
 * It reads the orders that are there, and appends one every 50 ms until the disk refuses or is full. It talks to
 * the target itself, so it registers its session with the lock's key. A file system on a SCSI disk of the kernel
 * needs no such step.
 *
 * LINK: reservations disk host base
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "host/clock.h"
#include "reservations/pr_client_io.h"

enum { SECTOR_BYTES = 512, ORDERS_MAX = 4096, ORDER_EVERY_MS = 50 };

static struct pr_client *disk;
static struct pr_client_answer answer;

/* READ(10), or WRITE(10) with FUA, of the order's sector (SBC-3, 5.8 and 5.26). */
static int order_move(unsigned order, const char *text)
{
	const uint8_t cdb[10] = {
		text ? 0x2a : 0x28,
		text ? 0x08 : 0, [4] = (uint8_t)(order >> 8), [5] = (uint8_t)order, [8] = 1
	};

	pr_client_scsi(disk, cdb, sizeof cdb, text ? DISK_TO_DEVICE : DISK_FROM_DEVICE, text,
		       SECTOR_BYTES, &answer);
	return answer.reply.meaning == PR_MEANS_GOOD;
}

/* A command that registers late must not write: another node may have taken the lock meanwhile. */
static int reservation_check(uint64_t key, struct err *err)
{
	struct pr_reservation held;

	pr_client_in(disk, PR_READ_RESERVATION, &answer);
	if (answer.reply.meaning == PR_MEANS_GOOD &&
	    pr_reservation_in(answer.data, answer.bytes, &held, err) == 0 && held.is_held &&
	    held.key == key)
		return 0;
	return err_set(err, RC_STATE, NULL, "the disk is not reserved by our key");
}

static void serve(const char *node)
{
	char text[SECTOR_BYTES] = "";
	unsigned order = 1;

	while (order < ORDERS_MAX && order_move(order, NULL) && answer.data[0])
		order++;
	printf("ledger: open; goes on with order %u\n", order);
	for (; order < ORDERS_MAX; order++) {
		snprintf(text, sizeof text, "order %u, taken by node %s\n", order, node);
		if (!order_move(order, text)) {
			printf("ledger: the disk refuses order %u (%s)\n", order,
			       pr_meaning_word(answer.reply.meaning));
			return;
		}
		clock_sleep_until(mono_add_ms(clock_now(), ORDER_EVERY_MS));
	}
}

int main(int argc, char **argv)
{
	const char *key = getenv("HOLDFAST_LOCK_KEY"), *node = getenv("HOLDFAST_LOCK_NODE");
	char initiator[64];
	const struct pr_client_options options = { .disk = { .initiator = initiator,
							     .open_timeout_ms = 10000 },
						   .timeout_ms = 10000,
						   .attentions_max = 16 };
	struct pr_out out = { .command = PR_REGISTER };
	struct err err = { 0 };

	if (argc != 2 || !key || !node) {
		fprintf(stderr, "usage: holdfast lock run NAME -- ledger URL\n");
		return 2;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	snprintf(initiator, sizeof initiator, "iqn.2026-01.example:ledger%s", node);
	if (pr_key_parse(key, &out.service_key, &err) ||
	    pr_client_open(argv[1], &options, &disk, &err) ||
	    pr_client_out(disk, &out, &answer, &err) || reservation_check(out.service_key, &err))
		fprintf(stderr, "ledger: %s\n", err.text);
	else
		serve(node);
	pr_client_close(disk);
	return 1;
}
