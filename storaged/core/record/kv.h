/* An ordered key-value transaction, lent to the core by its host.
 *
 * The daemon lends an LMDB transaction, tests lend tests/unit/storaged/memkv.h.
 * Keys are 1 to KV_KEY_MAX_BYTES bytes and sort as memcmp does, shorter
 * first; values are 0 to KV_VALUE_MAX_BYTES bytes.
 *
 * Views that get, seek and next hand out are valid until the next put or del
 * on the same transaction, and no longer than the transaction.  The bytes
 * given to put are copied before it returns, and may themselves be such views.
 *
 * One transaction belongs to one thread at a time.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_KV_H
#define RAFTFS_STORAGED_CORE_RECORD_KV_H

#include "common/bytes.h"
#include "common/err.h"

#define KV_KEY_MAX_BYTES   511
#define KV_VALUE_MAX_BYTES (1u << 20)

/* Keys whose first byte is at least this are private to the program that
 * supplies the transaction. The state machine neither reads nor writes them,
 * and they stay out of the state's checksum. */
#define KV_HOST_PREFIX 0xf0

/* The operations of the key-value engine, such as LMDB. Any error but NOENT
 * means that the engine failed. The state machine then stops using the
 * transaction, and the transaction's owner must abort it. */
struct kv_ops {
	/* Gets a key's value, or returns NOENT. Does not move the cursor. */
	enum rfs_err (*get)(void *txn, struct bytes key, struct bytes *value);
	/* Inserts or replaces a key. This pointer is NULL in a read
	 * transaction. */
	enum rfs_err (*put)(void *txn, struct bytes key, struct bytes value);
	/* Deletes a key, or returns NOENT. This pointer is NULL in a read
	 * transaction. */
	enum rfs_err (*del)(void *txn, struct bytes key);
	/* Places the transaction's one cursor on the first key >= `key`, and
	 * gets that key and its value. Returns NOENT if there is no such key.
	 */
	enum rfs_err (*seek)(void *txn, struct bytes key, struct bytes *found,
			     struct bytes *value);
	/* Moves the cursor to the next key, or returns NOENT at the end. It is
	 * called only if nothing was written since the last seek or next. */
	enum rfs_err (*next)(void *txn, struct bytes *found,
			     struct bytes *value);
};

struct kv {
	const struct kv_ops *ops;
	void *txn;
	/* The engine's first error, set by the calls below and never cleared by
	 * them. The host sets it to RFS_ERR_OK when it begins a transaction. */
	enum rfs_err failed;
};

/* These call struct kv_ops, and return the same errors. After a failure, every
 * call returns that error without touching the engine. */
RFS_MUST_USE enum rfs_err kv_get(struct kv *kv, struct bytes key,
				 struct bytes *value);
void kv_put(struct kv *kv, struct bytes key, struct bytes value);
/* Deleting an absent key marks the transaction as CORRUPT, because the core
 * deletes only what it has just read. */
void kv_del(struct kv *kv, struct bytes key);
RFS_MUST_USE enum rfs_err kv_seek(struct kv *kv, struct bytes key,
				  struct bytes *found, struct bytes *value);
RFS_MUST_USE enum rfs_err kv_next(struct kv *kv, struct bytes *found,
				  struct bytes *value);

/* Mark the transaction as failed, because a record cannot be right. Never
 * returns RFS_ERR_OK. It is inline so that static analyzers see that. */
static inline enum rfs_err kv_corrupt(struct kv *kv)
{
	if (!kv->failed)
		kv->failed = RFS_ERR_CORRUPT;
	return kv->failed;
}

#endif
