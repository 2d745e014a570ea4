/* libraftfs sends the data as the last field, so the others can be unpacked. */
#include "storaged/server/preview.h"

#include "proto/arena.h"
#include "proto/field.h"
#include "storaged/request/convert.h"

#define DATA_FIELD	     21u
#define FIELD_HEAD_MAX_BYTES 20u /* a tag and a length */
/* The search is repeated as the frame grows, so it must be short. */
#define OTHER_FIELDS_MAX_BYTES 8192u

static bool find_data(const struct frame *frame, struct field *data)
{
	const uint8_t *end = frame->body + frame->body_bytes;

	for (const uint8_t *at = frame->body;
	     at < frame->body + OTHER_FIELDS_MAX_BYTES &&
	     field_read(at, end, data);
	     at = data->end)
		if (data->number == DATA_FIELD)
			return data->type == WIRE_BYTES && data->end == end;
	return false;
}

static uint64_t offset_of(const DistributedFs__FileRequest *request)
{
	const bool is_deposit =
		request->op == DISTRIBUTED_FS__FILE_OP__OP_WRITE &&
		request->flags & DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORE;

	return is_deposit || request->ranges.len > 0 ? UPLOAD_WHOLE
						     : request->offset;
}

void preview_request(struct uploads *uploads, const struct frame *frame,
		     uint32_t arrived_bytes)
{
	struct field data;

	if (frame->type != FRAME_FILES_REQUEST ||
	    arrived_bytes < OTHER_FIELDS_MAX_BYTES + FIELD_HEAD_MAX_BYTES ||
	    !find_data(frame, &data))
		return;
	DistributedFs__FileRequest *request =
		arena_unpack(&distributed_fs__file_request__descriptor,
			     frame->body, (size_t)(data.start - frame->body));

	if (request && convert_has_content(request))
		upload_preview(
			uploads, offset_of(request),
			&(struct loan){frame->block,
				       {data.payload, data.value}},
			(size_t)(frame->body + arrived_bytes - data.payload));
	arena_free(request);
}
