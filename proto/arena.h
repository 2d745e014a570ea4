/* Memory for one unpacked message, taken and given back as a whole.
 *
 * protobuf-c allocates a message piece by piece. Here the pieces lie one after
 * another in a block of proto/block.h.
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

/* arena_unpack_in() is like arena_unpack(), for a body that lies in a block;
 * block may be NULL. The data of a `bytes` field that is most of a large
 * message is not copied: the message holds the block, and nobody else may write
 * to it from now on. */
#define ARENA_IN_PLACE_BYTES (256u * 1024)
void *arena_unpack_in(void *block, const ProtobufCMessageDescriptor *descriptor,
		      const uint8_t *body, size_t bytes);

/* The block that the message holds for such a field, or NULL. */
void *arena_held_block(const void *message);

/* Only for what these functions returned; may be NULL. Threads: any. */
void arena_free(void *message);

#endif
