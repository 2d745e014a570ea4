/* Cache invalidation: each inode and each name has a change index ("mark"),
 * that of the latest entry that may change it. A cache compares it with the
 * index of the state that gave a reply (rule M1, MOUNT.md).
 *
 * An entry that is received before it is applied is marked twice, because what
 * it changes is not certain yet:
 *
 *	received  by the rules of conflicts.h, from the state as it is. This
 *	          misses a name that an entry in between makes or moves.
 *	applied   exactly, and with the index of the last entry received by then
 *
 * So what an entry in between changed counts as changed by all that were
 * received after it, and an answer from a state between is not given again.
 *
 * Inodes without a name have no marks when they end: their answers are not
 * kept.
 */
#ifndef RAFTFS_STORAGED_CORE_COHERENCE_INVALIDATION_H
#define RAFTFS_STORAGED_CORE_COHERENCE_INVALIDATION_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/coherence/conflicts.h"
#include "storaged/core/machine.h"

struct invalidation {
	/* The thing with this hash (common/treehash.h) may be changed by an
	 * entry up to index. */
	void (*mark)(void *ctx, uint64_t hash, uint64_t index);
	void *ctx;
	struct conflicts *limbo; /* memory for the work; borrowed */
	uint64_t index;		 /* entries up to here are marked */
};

/* An entry was applied; in log order. effects->changed_all is for the caller.
 */
void invalidation_applied(struct invalidation *marks,
			  const struct machine_effects *effects,
			  uint64_t index);

/* Entries after marks->index were received: begin, add each command, end with
 * the index of the last entry. kv: a transaction on the state, in which every
 * entry that invalidation_applied() was told of is to be seen. False: the
 * entries may change anything; there are no marks for them. */
void invalidation_begin(struct invalidation *marks, struct kv *kv);
void invalidation_add(struct invalidation *marks, struct kv *kv,
		      struct bytes command);
RFS_MUST_USE bool invalidation_end(struct invalidation *marks, uint64_t last);

#endif
