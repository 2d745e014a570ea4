/* Collects the bad-chunk lists of all members, so that any node can count
 * copies (core/copies/copy_count.h).
 *
 * The members are asked only while a known bad-chunk list names something, or
 * while somebody asks this node. A sound, idle cluster sends nothing.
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

/* Ask the members now, unless that was done a moment ago. */
void bad_chunks_collect_refresh(struct bad_chunks_collect *collect);

/* From now on, a member is behind until it has applied all entries that this
 * node has applied now. A report is not current until each member has had a
 * second to apply them. */
void bad_chunks_collect_set_goal(struct bad_chunks_collect *collect);

/* Runs chunk_scrub_verify() on all members but `except`, which may be 0. Each
 * member counts as working until it has answered. */
void bad_chunks_collect_verify(struct bad_chunks_collect *collect,
			       DistributedFs__VerifyDepth depth,
			       uint32_t except);

/* Returns true for this node, and for a connected peer that has not left a
 * request unanswered for long. */
bool bad_chunks_collect_answers(const struct bad_chunks_collect *collect,
				uint32_t node);

/* Returns true for this node, and for a peer that has answered within the last
 * second. */
bool bad_chunks_collect_is_fresh(const struct bad_chunks_collect *collect,
				 uint32_t node);

bool bad_chunks_collect_is_witness(const struct bad_chunks_collect *collect,
				   uint32_t node);

/* The bad-chunk lists as they are known now. The result reads kv, and is valid
 * until the loop runs again. */
const struct copy_count *
bad_chunks_collect_copies(struct bad_chunks_collect *collect, struct kv *kv);

/* Returns the part for this node's status, valid until the next call. with_ids
 * adds the chunk ids, which a peer needs. The caller fills in the fields about
 * files. */
DistributedFs__CopiesStatus *
bad_chunks_collect_status(struct bad_chunks_collect *collect, struct kv *kv,
			  bool with_ids);

/* Reports the last answer of each member. The report is valid until the next
 * call. */
void bad_chunks_collect_report(struct bad_chunks_collect *collect,
			       DistributedFs__CopiesReport *report);

#endif
