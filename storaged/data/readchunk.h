/* Reads a chunk from this disk for another node. */
#ifndef RAFTFS_STORAGED_DATA_READCHUNK_H
#define RAFTFS_STORAGED_DATA_READCHUNK_H

#include <stdint.h>

#include "common/err.h"

struct readchunk_deps {
	struct work_pool *pool;
	struct packs *packs;
	struct chunks *chunks;
	struct fetch *fetch;
};

/* With OK, `data` is the whole verified chunk, borrowed for the call. Errors:
 * NOENT if the chunk is not here; CORRUPT if the copy here is damaged, and is
 * being replaced; CLOSED if its disk is out of service; NOMEM; IO. */
typedef void readchunk_done(void *ctx, enum rfs_err err, const uint8_t *data,
			    uint32_t bytes);

/* done() is called once, perhaps from inside this call. The copy must match
 * `sha256`, which is copied. For a peer, pass NULL as `sha256`: the peer checks
 * the data by its own state, which may be newer than this node's. */
void readchunk_start(const struct readchunk_deps *deps, uint64_t chunk,
		     const uint8_t *sha256, readchunk_done *done, void *ctx);

#endif
