/* Unpacks a protobuf message into memory that is allocated and freed as a
 * whole.
 *
 * protobuf-c normally allocates each piece of a message separately. Here the
 * pieces lie one after another in a reusable memory block (proto/block.h).
 */
#ifndef RAFTFS_PROTO_ARENA_H
#define RAFTFS_PROTO_ARENA_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

/* Parses a message. Returns NULL if the body is not such a message, or if
 * memory is lacking. The body is not needed afterwards. Free the result with
 * arena_free(). Thread-safe. */
void *arena_unpack(const ProtobufCMessageDescriptor *descriptor,
		   const uint8_t *body, size_t bytes);

/* arena_unpack_in() is like arena_unpack(), but avoids a copy if the body lies
 * in `block`, a reference-counted block (proto/block.h). `block` may be NULL.
 * If one `bytes` field makes up most of a large message, its data stays in the
 * block. The message then holds a reference to the block, and nobody else may
 * write to the block any more. */
#define ARENA_IN_PLACE_BYTES (256u * 1024)
void *arena_unpack_in(void *block, const ProtobufCMessageDescriptor *descriptor,
		      const uint8_t *body, size_t bytes);

/* Returns the block in which arena_unpack_in() has left a large field of this
 * message, or NULL if all data was copied. */
void *arena_held_block(const void *message);

/* Frees a message from arena_unpack() or arena_unpack_in(), and no other.
 * `message` may be NULL. Thread-safe. */
void arena_free(void *message);

#endif
