/* Lets a mount read file data directly from the disk of the node on its host.
 * The node *lends* a chunk: it passes a descriptor of the chunk's file, which
 * holds a range of a user's file. A chunk never changes, so the mount may read
 * it while the user's file keeps the version for which it was lent. Each block
 * is verified as it is read. */
#ifndef RAFTFS_CLIENT_LIB_LENT_H
#define RAFTFS_CLIENT_LIB_LENT_H

#include <stddef.h>
#include <stdint.h>

#include "common/blocksum.h"
#include "common/err.h"
#include "proto/files.pb-c.h"

struct lent {
	int fd;		      /* the chunk's file; lent_free() closes it */
	uint32_t data_offset; /* where the chunk begins in fd */
	uint64_t chunk;
	uint32_t chunk_bytes;
	/* The offset in the chunk that corresponds to the offset `start` in the
	 * user's file. */
	uint32_t chunk_offset;
	/* The descriptor serves the range [start, end) of the user's file. */
	uint64_t start;
	uint64_t end;
	uint32_t block_count;
	uint32_t hole_count;
	/* The holes in that range, as ascending pairs of an offset from `start`
	 * and a length. The chunk has only the bytes between the holes. */
	const uint32_t *holes;
	uint32_t block_sums[];
};

/* Makes a struct lent from the node's message and the descriptor that came with
 * it. Takes ownership of fd in any case. Returns NULL if the message is
 * invalid, or if memory is lacking. */
struct lent *lent_new(const DistributedFs__LentChunk *message, int fd);
void lent_free(struct lent *lent); /* NULL is allowed */

/* The size of the buffer `room` that lent_read() needs to read `bytes` bytes.
 */
#define LENT_ROOM(bytes) ((bytes) + (size_t)2 * BLOCKSUM_BYTES)

/* Reads bytes of the user's file from offset; they must lie between start and
 * end. *data then points into room. Returns CORRUPT if they are damaged, so
 * that the node has to find a good copy, and IO if the disk fails or hangs. */
RFS_MUST_USE enum rfs_err lent_read(const struct lent *lent, uint64_t offset,
				    size_t bytes, void *room,
				    const void **data);

#endif
