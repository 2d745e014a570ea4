/* Counts for each snapshot the bytes that nothing else shows: its removal alone
 * would free them. The moments without a name count together, as the window.
 *
 * No record leads from a chunk to its extents, but a chunk knows their number.
 * So one walk passes the undo records of extents, and then as many present
 * extents as it needs. It keeps the uses of a chunk until it has met them all.
 * If these are too many, it goes on with a sample of the chunks that have
 * several uses, and the result is an estimate.
 *
 * The walk only reads, in steps. If the state changes in between, the chunks
 * that change may be counted wrongly.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_UNSHARED_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_UNSHARED_H

#include "storaged/core/record/kv.h"

#define UNSHARED_STEP_RECORDS 32u

struct unshared;

/* It keeps about uses_max uses, in 150 bytes each. NULL: out of memory. */
struct unshared *unshared_new(uint32_t uses_max);
void unshared_free(struct unshared *u); /* may be NULL */

/* OK: the count is complete. BUSY: call again. After NOMEM or an error of the
 * engine, the count is void. */
RFS_MUST_USE enum rfs_err unshared_step(struct unshared *u, struct kv *kv);

/* Of the snapshot with this stamp. */
uint64_t unshared_bytes(const struct unshared *u, int64_t ts_ns);

uint64_t unshared_window_bytes(const struct unshared *u);
/* The part of that in inline chunks. */
uint64_t unshared_window_inline_bytes(const struct unshared *u);

/* It took a sample, or has noticed a change of a chunk. */
bool unshared_is_estimate(const struct unshared *u);

#endif
