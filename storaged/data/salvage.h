/* The last resort for a chunk of which no copy has the right hash.
 *
 *	gather all copies --> assemble.h --right hash--> done
 *	                          |--nearly the right hash--> REHASH --> done
 *	                          '--> intact copies agree --> REHASH --> done
 *
 * In the last two cases, the node that wrote the chunk computed a wrong hash. A
 * REHASH command in the log then corrects the hash (STORAGE.md E5).
 */
#ifndef RAFTFS_STORAGED_DATA_SALVAGE_H
#define RAFTFS_STORAGED_DATA_SALVAGE_H

#include "common/bytes.h"
#include "storaged/runtime.h"
#include "storaged/disk/hash.h"

struct salvage_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct packs *packs;
	struct chunks *chunks;
	const struct members *members;
	struct cluster *cluster;
	struct submit *submit;
	struct counters *counters;
	/* Set this before submit_stop(), so that no further log command is
	 * submitted. */
	bool has_stopped;
};

/* With OK, `data` is the chunk and `sha256` its hash, both borrowed for the
 * call. NOENT means that all members answered, and the chunk is lost. CLOSED
 * means that the chunk may still exist somewhere. */
typedef void salvage_done(void *ctx, enum rfs_err err, const uint8_t *data,
			  const uint8_t *sha256);

/* Tries to rebuild a chunk from all nodes' damaged copies. `deps` is borrowed.
 * done() is called once, perhaps from inside this call. */
void salvage_start(const struct salvage_deps *deps, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   salvage_done *done, void *ctx);

/* Reads whatever is left of this node's copy of a chunk, without checking it
 * (rawcopy.h). The bytes are borrowed for the call. Errors: NOENT, NOMEM.
 * done() is called once, perhaps from inside the call. */
typedef void salvage_image_done(void *ctx, enum rfs_err err, const void *image,
				size_t bytes);
void salvage_read_image(const struct salvage_deps *deps, uint64_t chunk,
			salvage_image_done *done, void *ctx);

#endif
