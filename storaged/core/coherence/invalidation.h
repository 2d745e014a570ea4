/* Cache invalidation. Each inode and each name has a change index ("mark"): the
 * index of the latest entry that may change it. A cache compares the mark with
 * the index of the state that gave a cached reply (rule M1, MOUNT.md).
 *
 * An entry that is received before it is applied is marked twice, because its
 * effect is not certain until it is applied:
 *
 *	received  by the rules of conflicts.h, from the present state. This
 *	          misses a name that an earlier unapplied entry makes or moves.
 *	applied   exactly, but with the index of the last entry received so far
 *
 * So whatever an entry changed counts as changed also by the entries that were
 * received behind it. A reply from a state between these entries is not reused.
 *
 * The deletion of an inode without a name sets no mark, because replies about
 * such an inode are not cached.
 */
#ifndef RAFTFS_STORAGED_CORE_COHERENCE_INVALIDATION_H
#define RAFTFS_STORAGED_CORE_COHERENCE_INVALIDATION_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/coherence/conflicts.h"
#include "storaged/core/machine.h"

struct invalidation {
	/* Reports that an entry up to `index` may change the inode or name with
	 * this hash (common/treehash.h). */
	void (*mark)(void *ctx, uint64_t hash, uint64_t index);
	void *ctx;
	struct conflicts *limbo; /* scratch memory; the caller owns it */
	uint64_t index;		 /* the last log index that has been marked */
};

/* Calls mark() for each inode and name that an applied entry has changed. Call
 * it in log order. The caller must handle effects->changed_all itself. */
void invalidation_applied(struct invalidation *marks,
			  const struct machine_effects *effects,
			  uint64_t index);

/* These three handle entries that are received but not yet applied. They call
 * mark() for each inode and name that those entries may change. Call
 * invalidation_begin(), then invalidation_add() for each command after
 * marks->index. Then call invalidation_end() with the index of the last entry.
 * The transaction kv must show every entry that was passed to
 * invalidation_applied().
 *
 * invalidation_end() returns false, and reports nothing, if the entries may
 * change anything at all.
 */
void invalidation_begin(struct invalidation *marks, struct kv *kv);
void invalidation_add(struct invalidation *marks, struct kv *kv,
		      struct bytes command);
RFS_MUST_USE bool invalidation_end(struct invalidation *marks, uint64_t last);

#endif
