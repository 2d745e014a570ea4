/* A cache of memory blocks, which are reused for later requests of the same
 * size. Messages, buffers and OpenSSL in one process share it. Once the process
 * has seen its usual traffic, nothing is allocated any more.
 *
 * Under AddressSanitizer nothing is kept, so that use after free shows.
 */
#ifndef RAFTFS_PROTO_BLOCK_H
#define RAFTFS_PROTO_BLOCK_H

#include <stddef.h>

/* For each size, free blocks are kept up to this total. */
#define BLOCK_KEEP_BYTES (4u * 1024 * 1024)

/* Returns a block of at least `bytes`, aligned for any type, and sets *capacity
 * to its real size. Returns NULL if memory is lacking. Thread-safe. */
void *block_take(size_t bytes, size_t *capacity);

/* Returns the real size of a block from block_take(). */
size_t block_capacity(const void *bytes);

/* Adds a reference: the block needs one more block_give() before it is free.
 * Thread-safe. */
void block_hold(void *bytes);

/* Drops a reference. `bytes` may be NULL. Thread-safe. */
void block_give(void *bytes);

/* Makes the allocator return large blocks to the kernel when they are freed. A
 * daemon calls this at its start. Otherwise, after a burst of traffic, the heap
 * would keep the memory of every size through which a queue had grown. */
void block_return_large(void);

#endif
