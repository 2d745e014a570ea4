/* An ordered store in memory in front of a slower one.
 *
 * A transaction of the state reads and replaces the same few records again and
 * again: sessions, answers, the files that clients write to. Here they are read
 * once, and written once, in order, when the transaction ends. A record that
 * came and went in between is never written. The memory also knows where the
 * store below has no keys, so that a search for nothing is cheap as well.
 *
 * Records that were read stay valid after the flush, because nobody else writes
 * to the store below. They are kept in memory if they are few, as with files
 * that are replaced again and again. One thread. When a transaction needs more
 * than WRITEBACK_BYTES, it is written in parts.
 */
#ifndef RAFTFS_STORAGED_STORE_WRITEBACK_H
#define RAFTFS_STORAGED_STORE_WRITEBACK_H

#include <stddef.h>

#include "common/err.h"
#include "storaged/core/record/kv.h"

#define WRITEBACK_BYTES ((size_t)8 << 20)

struct writeback;

/* below: how to reach the store behind, in a transaction that can write. It and
 * its txn must be the same store for as long as this lives. NOMEM. */
RFS_MUST_USE enum rfs_err writeback_new(const struct kv_ops *below, void *txn,
					size_t limit_bytes,
					struct writeback **out);
void writeback_free(struct writeback *w);

/* kv_ops on a struct writeback. The second set only reads, and keeps nothing of
 * it: a listing must not displace what the writer needs. */
extern const struct kv_ops writeback_ops;
extern const struct kv_ops writeback_read_ops;

/* Write all changes to the store below. After an error: forget. */
RFS_MUST_USE enum rfs_err writeback_flush(struct writeback *w);

/* Drop everything, changes too: the store below was reset or has failed. */
void writeback_forget(struct writeback *w);

#endif
