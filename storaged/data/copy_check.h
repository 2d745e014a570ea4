/* Checks that the chunks on this disk have the hashes that the replicated state
 * records (STORAGE.md E10a). The right id is not enough: a cluster that is
 * restored from disk images uses ids again.
 *
 * A chunk file that this process has just stored needs no read. Other copies
 * are read in batches on a worker: the header of a chunk file, or a small
 * chunk's whole record in a pack file. The caller asks about one chunk. If the
 * answer is not known, the caller starts a batch with that chunk and the
 * following ones, and asks again later.
 */
#ifndef RAFTFS_STORAGED_DATA_COPY_CHECK_H
#define RAFTFS_STORAGED_DATA_COPY_CHECK_H

#include "storaged/disk/hash.h"

#define COPY_CHECK_BATCH_MAX 256u

struct copy_check;

struct copy_check_deps {
	struct work_pool *pool;
	struct packs *packs;
	struct chunks *chunks;
	void (*done)(void *ctx); /* called when a batch has ended */
	void *ctx;
};

enum copy_check_result {
	COPY_CHECK_UNKNOWN,
	COPY_CHECK_MATCHES,
	COPY_CHECK_WRONG, /* the copy has other content, or cannot be read */
};

/* Returns NULL if out of memory. Call copy_check_free(), which accepts NULL,
 * after the workers have ended. */
struct copy_check *copy_check_new(const struct copy_check_deps *deps);
void copy_check_free(struct copy_check *check);

/* Returns what is known about a chunk that is on this disk. Ask about chunks in
 * the order in which they were added to the batch. */
enum copy_check_result copy_check_find(struct copy_check *check, uint64_t chunk,
				       const uint8_t sha256[HASH_BYTES]);

/* Call it after COPY_CHECK_WRONG. Returns true if the chunk file has an intact
 * header with another hash. Such a file dates from before the cluster went back
 * to an earlier state, and is no sign of a failing disk. */
bool copy_check_was_foreign(const struct copy_check *check);

/* Forgets the last batch. Returns false if that batch is still under way; add
 * nothing then. */
bool copy_check_reset(struct copy_check *check);
/* Adds a chunk to the batch. Returns false if the batch is full now. */
bool copy_check_add(struct copy_check *check, uint64_t chunk,
		    const uint8_t sha256[HASH_BYTES]);
void copy_check_start(struct copy_check *check);

#endif
