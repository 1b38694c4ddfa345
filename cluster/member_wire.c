/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * member_wire.c - the bytes of a member's file; see member_wire.h.
 */
#include "cluster/member_wire.h"

#include "base/crc32c.h"
#include "base/rc.h"

#define MEMBER_MAGIC RECORD_MAGIC('H', 'F', 'm', 'f')

enum { MEMBER_VERSION = 1, CRC_BYTES = 4 };

static int body_in(struct bytes_in *in, struct store_image *image, struct log *log)
{
	*image = (struct store_image){ 0 };
	store_version_in(in, &image->version);
	log->position.epoch = bytes_get64(in);
	log->position.length = bytes_get64(in);
	log->committed = bytes_get64(in);
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++)
		store_version_in(in, &image->witnessed[n]);
	image->stopped = bytes_get32(in);
	if (!image->version.identity || view_in(in, &image->view) ||
	    image->version.epoch != image->view.epoch)
		return RC_PROTOCOL;
	FOR_EACH_NODE (n, image->view.replicas)
		if (store_block_in(in, image->view.epoch, &image->blocks[n]))
			return RC_PROTOCOL;
	if (bytes_left(in) > LOG_BYTES_MAX || log->committed > log->position.length ||
	    log->position.epoch > image->view.epoch ||
	    !log_entries_ok(in->at, bytes_left(in), 0, log->position.length))
		return RC_PROTOCOL;
	log->bytes = (uint32_t)bytes_left(in);
	bytes_get_block(in, log->entries, log->bytes);
	return 0;
}

int member_in(const uint8_t *data, size_t bytes, unsigned node, struct store_image *image,
	      struct log *log)
{
	struct bytes_in in, crc;

	if (bytes < MEMBER_HEAD_BYTES + CRC_BYTES)
		return RC_PROTOCOL;
	in = bytes_in(data, bytes - CRC_BYTES);
	crc = bytes_in(in.end, CRC_BYTES);
	if (bytes_get32(&crc) != crc32c(data, bytes - CRC_BYTES) ||
	    bytes_get32(&in) != MEMBER_MAGIC)
		return RC_PROTOCOL;
	if (bytes_get16(&in) != MEMBER_VERSION)
		return RC_UNSUPPORTED;
	if (bytes_get16(&in) != node)
		return RC_CONFIG;
	return body_in(&in, image, log);
}

size_t member_out(uint8_t data[MEMBER_BYTES_MAX], unsigned node, const struct store_image *image,
		  const struct log *log)
{
	struct bytes_out out = bytes_out(data, MEMBER_BYTES_MAX);

	bytes_put32(&out, MEMBER_MAGIC);
	bytes_put16(&out, MEMBER_VERSION);
	bytes_put16(&out, (uint16_t)node);
	store_version_out(&out, &image->version);
	bytes_put64(&out, log->position.epoch);
	bytes_put64(&out, log->position.length);
	bytes_put64(&out, log->committed);
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++)
		store_version_out(&out, &image->witnessed[n]);
	bytes_put32(&out, image->stopped);
	assert(out.at - data == MEMBER_HEAD_BYTES);
	view_out(&out, &image->view);
	FOR_EACH_NODE (n, image->view.replicas)
		store_block_out(&out, &image->blocks[n]);
	bytes_put_block(&out, log->entries, log->bytes);
	bytes_put32(&out, crc32c(data, (size_t)(out.at - data)));
	return (size_t)(out.at - data);
}

size_t member_disown(uint8_t data[MEMBER_BYTES_MAX], size_t bytes, unsigned node, uint32_t identity,
		     struct log *scratch)
{
	struct store_image image;

	if (member_in(data, bytes, node, &image, scratch))
		return 0;
	image.version.identity = identity;
	image.stopped = 0;
	memset(image.blocks, 0, sizeof image.blocks);
	return member_out(data, node, &image, scratch);
}
