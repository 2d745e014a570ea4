/* Chunks that a node lends to a mount beside it: a descriptor of the file that
 * holds a stretch of some file's content. It never changes, so it may be read
 * for as long as the file has the version that it was lent for. Each block is
 * verified as it is read.
 */
#ifndef RAFTFS_CLIENT_LIB_LENT_H
#define RAFTFS_CLIENT_LIB_LENT_H

#include <stddef.h>
#include <stdint.h>

#include "common/blocksum.h"
#include "common/err.h"
#include "proto/files.pb-c.h"

struct lent {
	int fd;		      /* owned */
	uint32_t data_offset; /* where the chunk begins in it */
	uint64_t chunk;
	uint32_t chunk_bytes;
	uint32_t chunk_offset; /* of `start` */
	uint64_t start;	       /* in the file */
	uint64_t end;
	uint32_t block_count;
	uint32_t hole_count;
	const uint32_t *holes; /* as LentChunk.holes */
	uint32_t block_sums[];
};

/* fd is taken over in any case. NULL: the message makes no sense, or there is
 * no memory. */
struct lent *lent_new(const DistributedFs__LentChunk *message, int fd);
void lent_free(struct lent *lent); /* NULL is allowed */

/* Room that lent_read() needs for so many bytes. */
#define LENT_ROOM(bytes) ((bytes) + (size_t)2 * BLOCKSUM_BYTES)

/* Bytes of the file from offset, all within start and end; *data points into
 * room. CORRUPT: they are damaged, the node has to find sound ones. IO: the
 * disk fails or hangs. */
RFS_MUST_USE enum rfs_err lent_read(const struct lent *lent, uint64_t offset,
				    size_t bytes, void *room,
				    const void **data);

#endif
