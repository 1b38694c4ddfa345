/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * outlet_owner.c - compare the names of outlets with that of the node; see outlet_owner.h.
 */
#include "fence-agents/pdu/outlet_owner.h"

#include <string.h>

#include "fence-agents/pdu/session_io.h"

/* The longest that reading the names may delay a command. */
enum { NAMES_MS = 5000 };

static int is_number(const struct device *device, const char *plug, struct oid_index *index)
{
	return profile_plug_read(device->profile, plug, device->unit, index) == 0 ||
	       device_usual_plug_read(device, plug, index);
}

/* The first plug of this action that is given as a number; NULL when none is. */
static const char *number_first(const struct fence_ctx *ctx, const struct device *device,
				struct oid_index *index)
{
	const char *plug;

	for (size_t i = 0; (plug = fence_plug(ctx, i)); i++)
		if (is_number(device, plug, index))
			return plug;
	return NULL;
}

static int row_is_at(const struct device_row *row, const struct oid_index *index)
{
	return memcmp(&row->index, index, sizeof *index) == 0;
}

/* Is this outlet a plug of this action? */
static int row_is_chosen(const struct fence_ctx *ctx, const struct device *device,
			 const struct device_row *row)
{
	struct oid_index index;
	const char *plug;

	for (size_t i = 0; (plug = fence_plug(ctx, i)); i++)
		if (profile_plug_read(device->profile, plug, device->unit, &index) == 0
			    ? row_is_at(row, &index)
			    : device_row_is_called(row, plug) ||
				      (is_number(device, plug, &index) && row_is_at(row, &index)))
			return 1;
	return 0;
}

static int refuse(struct fence_ctx *ctx, const struct device *device,
		  const struct device_rows *rows, const struct oid_index *index,
		  const struct device_row *owner)
{
	char chosen[DEVICE_PLUG_MAX], other[DEVICE_PLUG_MAX];
	const char *name = "";

	for (size_t i = 0; i < rows->count; i++)
		if (row_is_at(&rows->rows[i], index))
			name = device_row_name(&rows->rows[i]);
	profile_plug_write(device->profile, index, chosen, sizeof chosen);
	profile_plug_write(device->profile, &owner->index, other, sizeof other);
	return fence_fail(ctx, RC_CONFIG,
			  "correct the plug of this node (pcmk_host_map=, FENCE_LEVEL), or "
			  "rename the outlets",
			  "outlet %s is named \"%s\", and outlet %s \"%s\"", chosen, name, other,
			  fence_node(ctx));
}

/* Of several that bear the name, as those of a machine with two supplies may, one that is chosen is enough. */
static int rows_check(struct fence_ctx *ctx, const struct device *device,
		      const struct device_rows *rows, const struct oid_index *index)
{
	const struct device_row *owner = NULL;

	for (size_t i = 0; i < rows->count; i++) {
		const struct device_row *row = &rows->rows[i];

		if (row->rc == RC_NO_SUCH_PLUG || !device_row_is_called(row, fence_node(ctx)))
			continue;
		if (row_is_chosen(ctx, device, row))
			return 0;
		if (!owner)
			owner = row;
	}
	return owner ? refuse(ctx, device, rows, index, owner) : 0;
}

int outlet_owner_check(struct fence_ctx *ctx, const struct device *device)
{
	const char *node = fence_node(ctx), *plug;
	int64_t half_ms = fence_left_ms(ctx) / 2;
	struct device_rows rows;
	struct oid_index index;
	struct err err = { 0 };
	int rc;

	if (!node || !*node || device->profile->names_count == 0)
		return 0;
	plug = number_first(ctx, device, &index);
	if (!plug)
		return 0;
	/* The command must have time left, whatever becomes of the names. */
	session_span(device->transport, half_ms < NAMES_MS ? half_ms : NAMES_MS);
	rc = device_rows_read(device, &rows, &err);
	session_span(device->transport, 0);
	if (rc)
		fence_warn(ctx,
			   "the names of the outlets cannot be read (%s): nothing tells whether "
			   "plug %s is that of %s",
			   err.text, plug, node);
	else
		rc = rows_check(ctx, device, &rows, &index);
	device_rows_free(&rows);
	return rc == RC_CONFIG ? rc : 0;
}
