/* Counts for each snapshot the bytes that nothing else uses, which its removal
 * alone would free. The unnamed states of the retention window are counted
 * together, as one.
 *
 * No record leads from a chunk to the extents that use it, but the chunk's
 * record has their count. So one walk reads all saved old extents, and then as
 * many present extents as it needs. It keeps the uses of a chunk in memory
 * until it has found them all. If that takes too much memory, the walk
 * continues with a sample of the chunks that have several uses. The result is
 * then an estimate.
 *
 * The walk only reads, in steps. If the state changes in between, the chunks
 * that change may be counted wrongly.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_UNSHARED_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_UNSHARED_H

#include "storaged/core/record/kv.h"

#define UNSHARED_STEP_RECORDS 32u

struct unshared;

/* Begins a count. It keeps up to about uses_max references from extents to
 * chunks in memory, at 150 bytes each. Returns NULL if out of memory. */
struct unshared *unshared_new(uint32_t uses_max);
void unshared_free(struct unshared *u); /* accepts NULL */

/* Does one step. Returns OK when the count is complete, and BUSY if it must be
 * called again. After NOMEM or an error of kv, the count is invalid. */
RFS_MUST_USE enum rfs_err unshared_step(struct unshared *u, struct kv *kv);

/* Returns the bytes that only the snapshot with the log time ts_ns uses. */
uint64_t unshared_bytes(const struct unshared *u, int64_t ts_ns);

uint64_t unshared_window_bytes(const struct unshared *u);
/* Returns the part of unshared_window_bytes() that is in inline chunks: small
 * pieces of data that came inside their log entry. */
uint64_t unshared_window_inline_bytes(const struct unshared *u);
/* Returns the part that is in whole chunks which the object store lacks. */
uint64_t unshared_window_unsent_bytes(const struct unshared *u);

/* Returns true if the walk used a sample, or noticed that a chunk changed
 * meanwhile. */
bool unshared_is_estimate(const struct unshared *u);

#endif
