/* Reads every chunk on this disk back, and compares it with the hash in the
 * state (STORAGE.md E1). core/copies/pass.h says when and how fast.
 *
 * A copy that is damaged or absent goes into the bad-chunk list, and backfill.h
 * replaces it. The pass and the bad-chunk list are kept in the file `scrub`, so
 * both outlive the process.
 *
 * Each large chunk is also hashed by one node soon after it was written,
 * because until then only the writing node has computed its hash (E5). This
 * check waits for a pause of the writers, or until about 1,000 chunks are due.
 */
#ifndef RAFTFS_STORAGED_COPIES_CHUNK_SCRUB_H
#define RAFTFS_STORAGED_COPIES_CHUNK_SCRUB_H

#include "proto/scrub.pb-c.h"
#include "storaged/runtime.h"

struct chunk_scrub;

struct chunk_scrub_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct chunks *chunks;
	struct chunk_disk *chunk_disk;
	const struct members *members;
	struct read_barrier *read_barrier;
	struct bad_chunks *bad_chunks;
	struct backfill *backfill;
	struct counters *counters;
};

/* Loads the file `scrub`. Returns NULL if out of memory. */
struct chunk_scrub *chunk_scrub_new(const struct chunk_scrub_deps *deps);
/* After chunk_scrub_stop(), no new work begins. Call chunk_scrub_free() after
 * the workers have ended. Both accept NULL. */
void chunk_scrub_stop(struct chunk_scrub *scrub);
void chunk_scrub_free(struct chunk_scrub *scrub);

/* Call it once a second. */
void chunk_scrub_tick(struct chunk_scrub *scrub);

/* Call it once this node has applied all entries that were committed when it
 * opened its state. */
void chunk_scrub_caught_up(struct chunk_scrub *scrub);
/* Call it when the replicated state was replaced. The scrub pauses, and
 * continues when the new state has caught up with the log. */
void chunk_scrub_restart(struct chunk_scrub *scrub);
/* Starts the scrub again at the first chunk. Call it when the replicated state
 * has turned out to be wrong, so that earlier results do not count. */
void chunk_scrub_begin_again(struct chunk_scrub *scrub);

/* Call it when an applied log entry has added this large chunk to a file. One
 * node then checks the chunk's hash soon. */
void chunk_scrub_named(struct chunk_scrub *scrub, uint64_t chunk);

/* Starts a check on demand. The node catches up with the log, retries all
 * repairs, and reads its chunks back as thoroughly as `depth` says.
 * chunk_scrub_is_working() is true until all of that has ended. */
void chunk_scrub_verify(struct chunk_scrub *scrub,
			DistributedFs__VerifyDepth depth);
bool chunk_scrub_is_working(const struct chunk_scrub *scrub);

/* Returns true if this node's list of bad chunks is complete, as far as the
 * node knows. The list then names every chunk that the node should have, but
 * has no sound copy of. */
bool chunk_scrub_is_complete(const struct chunk_scrub *scrub);

void chunk_scrub_status(const struct chunk_scrub *scrub,
			DistributedFs__ScrubPass *status);

#endif
