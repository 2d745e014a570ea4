/* A message lies in a list of parts, and begins where the first one's bytes
 * do. */
#include "proto/arena.h"

#include <stdalign.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "proto/block.h"
#include "proto/field.h"

struct part {
	struct part *prev, *next;
	size_t capacity;
	size_t used;
	void *held; /* of the first part: see arena_held_block() */
	alignas(max_align_t) uint8_t bytes[];
};

/* The memory of one message that is being unpacked. */
struct arena {
	struct part *parts;
};

static struct part *part_take(size_t bytes)
{
	size_t capacity;
	struct part *part = block_take(sizeof(*part) + bytes, &capacity);

	if (part == NULL)
		return NULL;
	part->capacity = capacity - sizeof(*part);
	part->used = 0;
	part->held = NULL;
	return part;
}

static void give_back(struct part *parts)
{
	struct part *part;

	block_give(parts->held);
	while ((part = DL_SHIFT(parts)) != NULL)
		block_give(part);
}

static void *allocate(void *ctx, size_t bytes)
{
	struct arena *arena = ctx;
	struct part *last = DL_LAST(arena->parts);
	void *at;

	bytes = (bytes + alignof(max_align_t) - 1) &
		~(alignof(max_align_t) - 1);
	if (last->capacity - last->used < bytes) {
		size_t twice = 2 * last->capacity;

		last = part_take(bytes > twice ? bytes : twice);
		if (last == NULL)
			return NULL;
		DL_APPEND(arena->parts, last);
	}
	at = last->bytes + last->used;
	last->used += bytes;
	return at;
}

/* A piece goes with the whole. */
static void forget(void *ctx, void *piece)
{
	(void)ctx;
	(void)piece;
}

void *arena_unpack(const ProtobufCMessageDescriptor *descriptor,
		   const uint8_t *body, size_t bytes)
{
	struct arena arena = {.parts = NULL};
	ProtobufCAllocator allocator = {
		.alloc = allocate,
		.free = forget,
		.allocator_data = &arena,
	};
	struct part *first;
	void *message;

	/* Most messages are mostly bytes, which are copied. */
	first = part_take(bytes + bytes / 2 + descriptor->sizeof_message);
	if (first == NULL)
		return NULL;
	DL_APPEND(arena.parts, first);
	message =
		protobuf_c_message_unpack(descriptor, &allocator, bytes, body);
	if (message == NULL)
		give_back(first);
	else /* its own piece is the first that protobuf-c asks for */
		CHECK(message == first->bytes);
	return message;
}

static struct part *part_of(const void *message)
{
	return (struct part *)((uintptr_t)message -
			       offsetof(struct part, bytes));
}

/* The field that is more than half of the body. False also if its number comes
 * again later, because the last value counts. */
static bool find_large(const uint8_t *body, size_t bytes, struct field *large)
{
	const uint8_t *end = body + bytes;
	struct field field;
	bool found = false;

	for (const uint8_t *at = body; at < end; at = field.end) {
		if (!field_read(at, end, &field) ||
		    (found && field.number == large->number))
			return false;
		if (field.type == WIRE_BYTES && field.value > bytes / 2) {
			*large = field;
			found = true;
		}
	}
	return found;
}

/* Only a plain `bytes` member can be set without protobuf-c. */
static bool is_plain_bytes(const ProtobufCFieldDescriptor *member)
{
	return member->type == PROTOBUF_C_TYPE_BYTES &&
	       member->label == PROTOBUF_C_LABEL_NONE &&
	       !(member->flags & PROTOBUF_C_FIELD_FLAG_ONEOF);
}

static void *unpack_without(const ProtobufCMessageDescriptor *descriptor,
			    const uint8_t *body, size_t bytes,
			    const struct field *field)
{
	const size_t before = (size_t)(field->start - body);
	const size_t after = (size_t)(body + bytes - field->end);
	size_t capacity;
	uint8_t *rest = block_take(before + after, &capacity);

	if (rest == NULL)
		return NULL;
	memcpy(rest, body, before);
	memcpy(rest + before, field->end, after);
	void *message = arena_unpack(descriptor, rest, before + after);

	block_give(rest);
	return message;
}

void *arena_unpack_in(void *block, const ProtobufCMessageDescriptor *descriptor,
		      const uint8_t *body, size_t bytes)
{
	const ProtobufCFieldDescriptor *member = NULL;
	struct field large = {0};

	if (block != NULL && bytes >= ARENA_IN_PLACE_BYTES &&
	    find_large(body, bytes, &large))
		member = protobuf_c_message_descriptor_get_field(descriptor,
								 large.number);
	if (member == NULL || !is_plain_bytes(member))
		return arena_unpack(descriptor, body, bytes);
	uint8_t *message = unpack_without(descriptor, body, bytes, &large);

	if (message == NULL)
		return NULL;
	*(ProtobufCBinaryData *)(void *)(message + member->offset) =
		(ProtobufCBinaryData){large.value, (uint8_t *)large.payload};
	block_hold(block);
	part_of(message)->held = block;
	return message;
}

void *arena_held_block(const void *message)
{
	return part_of(message)->held;
}

void arena_free(void *message)
{
	if (message != NULL)
		give_back(part_of(message));
}
