/* An ordered write-back cache in memory, in front of a slower key-value table.
 *
 * A transaction of the state reads and replaces the same few records again and
 * again: sessions, answers, the files that clients write to. Here they are read
 * once, and written once, in order, when the transaction ends. A record that
 * came and went in between is never written. The cache also remembers key
 * ranges that are empty in the table below, so that a search for an absent key
 * is cheap too.
 *
 * Records that were read stay valid after the flush, because nobody else writes
 * to the table below. They are kept in memory if they are few, as with files
 * that are replaced again and again. One thread. When a transaction needs more
 * than WRITEBACK_BYTES, it is written in parts.
 */
#ifndef RAFTFS_STORAGED_DISK_WRITEBACK_H
#define RAFTFS_STORAGED_DISK_WRITEBACK_H

#include <stddef.h>

#include "common/err.h"
#include "storaged/core/record/kv.h"

#define WRITEBACK_BYTES ((size_t)8 << 20)

struct writeback;

/* `below` and `txn` give access to the table below, in a transaction that can
 * write. They must refer to the same table for as long as the cache lives.
 * Fails with NOMEM. */
RFS_MUST_USE enum rfs_err writeback_new(const struct kv_ops *below, void *txn,
					size_t limit_bytes,
					struct writeback **out);
void writeback_free(struct writeback *w);

/* kv_ops on a struct writeback. writeback_read_ops only reads, and caches
 * nothing, because a listing must not displace what the writer needs. */
extern const struct kv_ops writeback_ops;
extern const struct kv_ops writeback_read_ops;

/* Writes all changes to the table below. After an error, call
 * writeback_forget(). */
RFS_MUST_USE enum rfs_err writeback_flush(struct writeback *w);

/* Empties the cache, and drops the changes that are not flushed. Call it when
 * the underlying key-value table was reset or has failed. */
void writeback_forget(struct writeback *w);

#endif
