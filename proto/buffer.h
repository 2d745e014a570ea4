/* A growable byte queue: append at the end, consume at the front. */
#ifndef RAFTFS_PROTO_BUFFER_H
#define RAFTFS_PROTO_BUFFER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* All zero is an empty buffer. */
struct buffer {
	uint8_t *data;
	size_t start;
	size_t end;
	size_t capacity;
};

/* Returns room for `bytes` more bytes at the end, or NULL if memory is lacking.
 * The pointer is valid until the next call. Tell buffer_commit() how many bytes
 * were filled. */
uint8_t *buffer_reserve(struct buffer *b, size_t bytes);
void buffer_commit(struct buffer *b, size_t bytes);
void buffer_consume(struct buffer *b, size_t bytes);
void buffer_fini(struct buffer *b);

/* Returns the buffer's memory block if buffer_consume() of `bytes` bytes would
 * release that block, and otherwise NULL. With block_hold() (proto/block.h),
 * the caller can then keep these bytes without copying them. */
void *buffer_spent_block(const struct buffer *b, size_t bytes);
/* Like buffer_spent_block(), but looks ahead. It assumes that more_bytes
 * further bytes will be appended, and that all bytes will then be consumed.
 * Also returns NULL if the further bytes would not fit without moving the data.
 */
void *buffer_final_block(const struct buffer *b, size_t more_bytes);

static inline size_t buffer_bytes(const struct buffer *b)
{
	return b->end - b->start;
}

static inline const uint8_t *buffer_front(const struct buffer *b)
{
	return b->data + b->start;
}

#endif
