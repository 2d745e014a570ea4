/* Collects each member's bad-chunk list: the chunks of which that member has no
 * sound copy. With these lists, any node can count the copies of a chunk
 * (core/copies/copy_count.h).
 *
 * This node asks the members only while some known list is not empty, or while
 * somebody asks this node for a report. A sound, idle cluster sends nothing.
 */
#ifndef RAFTFS_STORAGED_COPIES_BAD_CHUNKS_COLLECT_H
#define RAFTFS_STORAGED_COPIES_BAD_CHUNKS_COLLECT_H

#include "proto/scrub.pb-c.h"
#include "storaged/core/copies/copy_count.h"
#include "storaged/core/record/kv.h"
#include "storaged/runtime.h"

struct bad_chunks_collect;

struct bad_chunks_collect_deps {
	const struct runtime *rt;
	struct state *state;
	const struct members *members;
	struct cluster *cluster;
	const struct bad_chunks *bad_chunks;
	const struct backfill *backfill;
	struct chunk_scrub *scrub;
	const struct state_scrub *state_scrub;
	const struct store_probe *store_probe;
};

/* Returns NULL if out of memory. Call bad_chunks_collect_free(), which accepts
 * NULL, after cluster_stop_asking(). */
struct bad_chunks_collect *
bad_chunks_collect_new(const struct bad_chunks_collect_deps *deps);
void bad_chunks_collect_free(struct bad_chunks_collect *collect);

/* Call it once a second. */
void bad_chunks_collect_tick(struct bad_chunks_collect *collect);

/* Asks all members for their bad-chunk lists now, unless they were just asked.
 */
void bad_chunks_collect_refresh(struct bad_chunks_collect *collect);

/* Takes this node's applied log index as a goal that all members must reach. A
 * member that has not applied the log that far counts as behind. For one second
 * after this call, a report is not marked as current if a member is behind. */
void bad_chunks_collect_set_goal(struct bad_chunks_collect *collect);

/* Makes all members check and repair their chunks, by chunk_scrub_verify(). The
 * node with the id `except` is left out; 0 leaves out no node. Each member
 * counts as still working until it has answered. */
void bad_chunks_collect_verify(struct bad_chunks_collect *collect,
			       DistributedFs__VerifyDepth depth,
			       uint32_t except);

/* Returns true if `node` is this node, or a connected peer that answers
 * requests without a long delay. */
bool bad_chunks_collect_answers(const struct bad_chunks_collect *collect,
				uint32_t node);

/* Returns true for this node, and for a peer that has answered within the last
 * second. */
bool bad_chunks_collect_is_fresh(const struct bad_chunks_collect *collect,
				 uint32_t node);

bool bad_chunks_collect_is_witness(const struct bad_chunks_collect *collect,
				   uint32_t node);

/* Returns the members' bad-chunk lists as this node knows them now, for the
 * functions of copy_count.h. The result uses kv, and is valid until the event
 * loop runs again. */
const struct copy_count *
bad_chunks_collect_copies(struct bad_chunks_collect *collect, struct kv *kv);

/* Returns the section about chunk copies for this node's status reply, valid
 * until the next call. with_ids adds the ids of the bad chunks, which a peer
 * needs. The caller fills in the fields about files. */
DistributedFs__CopiesStatus *
bad_chunks_collect_status(struct bad_chunks_collect *collect, struct kv *kv,
			  bool with_ids);

/* Reports the last answer of each member. The report is valid until the next
 * call. */
void bad_chunks_collect_report(struct bad_chunks_collect *collect,
			       DistributedFs__CopiesReport *report);

#endif
