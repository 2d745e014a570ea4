/* FileRequest and FileReply on the wire.
 *
 * A protobuf message is its fields in any order, so a request is packed
 * without `data` and the data field is appended as tag, length and the caller's
 * own bytes. In a reply the field is cut out before the rest is unpacked.
 */
#include "client/lib/wire.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/version.h"
#include "proto/field.h"

#define REQUEST_DATA_FIELD 21u
#define REPLY_ID_FIELD	   1u
#define REPLY_DATA_FIELD   4u

static size_t put_varint(uint8_t *at, uint64_t value)
{
	size_t bytes = 0;

	while (value >= 0x80) {
		at[bytes++] = (uint8_t)(value | 0x80);
		value >>= 7;
	}
	at[bytes++] = (uint8_t)value;
	return bytes;
}

void wire_encode(const DistributedFs__FileRequest *request,
		 uint8_t head[WIRE_HEAD_BYTES_MAX], struct iovec parts[2])
{
	DistributedFs__FileRequest bare = *request;

	bare.release = RAFTFS_VERSION;
	bare.data.data = NULL;
	bare.data.len = 0;
	CHECK(bare.name.len <= wire_name_bytes_max(bare.op));
	CHECK(bare.target_name.len <= 255);

	size_t bytes = distributed_fs__file_request__get_packed_size(&bare);

	CHECK(FRAME_HEAD_BYTES + bytes + 16 <= WIRE_HEAD_BYTES_MAX);
	distributed_fs__file_request__pack(&bare, head + FRAME_HEAD_BYTES);
	if (request->data.len > 0) {
		uint8_t *body = head + FRAME_HEAD_BYTES;

		bytes += put_varint(body + bytes,
				    REQUEST_DATA_FIELD << 3 | WIRE_BYTES);
		bytes += put_varint(body + bytes, request->data.len);
	}

	const struct frame_head frame = {
		.body_bytes = (uint32_t)(bytes + request->data.len),
		.type = FRAME_FILES_REQUEST,
		.version = FRAME_VERSION,
	};

	frame_head_encode(&frame, head);
	parts[0].iov_base = head;
	parts[0].iov_len = FRAME_HEAD_BYTES + bytes;
	parts[1].iov_base = request->data.data;
	parts[1].iov_len = request->data.len;
}

static bool find_field(const uint8_t *body, size_t bytes, uint32_t number,
		       uint32_t type, struct field *field)
{
	const uint8_t *end = body + bytes;

	for (const uint8_t *at = body; at < end; at = field->end) {
		if (!field_read(at, end, field))
			return false;
		if (field->number == number && field->type == type)
			return true;
	}
	return false;
}

uint64_t wire_reply_id(const uint8_t *body, size_t bytes)
{
	struct field field;

	if (!find_field(body, bytes, REPLY_ID_FIELD, WIRE_VARINT, &field))
		return 0;
	return field.value;
}

static DistributedFs__FileReply *
unpack_without(const uint8_t *body, size_t bytes, const struct field *field)
{
	const size_t before = (size_t)(field->start - body);
	const size_t after = (size_t)(body + bytes - field->end);
	uint8_t *rest = malloc(before + after + 1);

	if (rest == NULL)
		return NULL;
	memcpy(rest, body, before);
	memcpy(rest + before, field->end, after);
	DistributedFs__FileReply *reply =
		distributed_fs__file_reply__unpack(NULL, before + after, rest);

	free(rest);
	return reply;
}

DistributedFs__FileReply *wire_decode(const uint8_t *body, size_t bytes,
				      struct wire_sink *sink)
{
	struct field field;

	if (sink != NULL)
		sink->got = 0;
	if (sink == NULL ||
	    !find_field(body, bytes, REPLY_DATA_FIELD, WIRE_BYTES, &field))
		return distributed_fs__file_reply__unpack(NULL, bytes, body);
	if (field.value > sink->bytes)
		return NULL;
	DistributedFs__FileReply *reply = unpack_without(body, bytes, &field);

	if (reply != NULL) {
		sink->found = field.payload;
		sink->got = field.value;
	}
	return reply;
}
