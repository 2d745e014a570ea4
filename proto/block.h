/* Blocks of memory, kept for the next who needs one as large: messages, buffers
 * and OpenSSL in one process share them. Once it has seen its usual traffic,
 * nothing is allocated any more.
 *
 * Under AddressSanitizer nothing is kept, so that use after free shows.
 */
#ifndef RAFTFS_PROTO_BLOCK_H
#define RAFTFS_PROTO_BLOCK_H

#include <stddef.h>

/* Of each size, blocks of so many bytes together are kept. */
#define BLOCK_KEEP_BYTES (4u * 1024 * 1024)

/* For at least so many bytes, aligned for anything; *capacity: how many they
 * are. NULL: memory is out. Threads: any. */
void *block_take(size_t bytes, size_t *capacity);

/* Of a block that was taken. */
size_t block_capacity(const void *bytes);

/* The block needs one more block_give() before it is free. Threads: any. */
void block_hold(void *bytes);

/* May be NULL. Threads: any. */
void block_give(void *bytes);

/* For a daemon, at its start: larger blocks go back to the kernel. The heap
 * would keep each queue of a burst, in all the sizes that it grew through. */
void block_return_large(void);

#endif
