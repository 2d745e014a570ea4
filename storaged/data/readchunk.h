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

/* OK: the whole chunk, verified, borrowed for the call. NOENT: it is not here.
 * CORRUPT: the copy here is damaged; it is being replaced. CLOSED: its disk is
 * out. NOMEM, IO. */
typedef void readchunk_done(void *ctx, enum rfs_err err, const uint8_t *data,
			    uint32_t bytes);

/* done is called once, perhaps from inside. The copy must match sha256, which
 * is copied. It is NULL for a peer: the peer checks the data by its own state,
 * which may be newer than this one. */
void readchunk_start(const struct readchunk_deps *deps, uint64_t chunk,
		     const uint8_t *sha256, readchunk_done *done, void *ctx);

#endif
