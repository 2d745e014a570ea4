/* The ordered key-value transaction of storaged/core, on LMDB.
 *
 * LMDB has no checksums. Here every record has one, and all together have
 * totals (totals.h); the core sees neither. Each read is verified. A value is
 * verified by its checksum. That a key is absent, or is the next key, is
 * verified by the keys around it. These checks cannot show a missing or
 * outdated page; a scan finds those (lmdbcheck.h). CORRUPT from any call of the
 * transaction means damage, and lmdbkv_is_damaged() stays true.
 *
 * A write transaction works in memory (writeback.h) and reaches LMDB when it
 * ends, so that is where most of its errors appear.
 *
 * One environment is one file. It is opened without syncs (MDB_NOSYNC): the
 * Raft log is its durability, and after a power cut the file is thrown away. A
 * killed process loses nothing that was committed: the page cache stays.
 *
 * One write transaction and any number of read ones may be open at a time, all
 * on the loop's thread. lmdbkv_copy() alone may run on another thread.
 */
#ifndef RAFTFS_STORAGED_DISK_LMDBKV_H
#define RAFTFS_STORAGED_DISK_LMDBKV_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/record/kv.h"
#include "storaged/disk/totals.h"

struct lmdbkv;
struct MDB_txn;
struct changeset;

/* Open or create the file. map_bytes is address space, not disk; more is taken
 * when the file is larger already. LMDB trusts what it maps: see lmdbtrial.h
 * for a file of unknown health. Errors are logged with the path: IO, NOSPC,
 * CORRUPT; VERSION if the file has no checksums (migrate.h). */
RFS_MUST_USE enum rfs_err lmdbkv_open(const char *path, uint64_t map_bytes,
				      struct lmdbkv **env);

/* Like lmdbkv_open(), for a file that is only read, such as a snapshot. The
 * file may lack checksums. No lock file is made, so nobody may be writing the
 * file. */
RFS_MUST_USE enum rfs_err lmdbkv_open_readonly(const char *path,
					       struct lmdbkv **env);

/* Like lmdbkv_open(), for a file that is written, and then thrown away. It has
 * no lock file either, so a read must end before the commit of a write. */
RFS_MUST_USE enum rfs_err lmdbkv_open_scratch(const char *path,
					      struct lmdbkv **env);

/* No transaction and no copy may be under way. Accepts NULL. */
void lmdbkv_close(struct lmdbkv *env);

/* After lmdbkv_on_busy(), a write transaction calls busy(ctx) after every
 * LMDBKV_BUSY_LOOKUPS lookups, to show that it takes long but makes progress.
 * busy() must not use `env`. It may be NULL. */
#define LMDBKV_BUSY_LOOKUPS 20000u
void lmdbkv_on_busy(struct lmdbkv *env, void (*busy)(void *ctx), void *ctx);

/* Begin a transaction in *kv, at most one of each kind at a time; end a read
 * with lmdbkv_end_read(), a write with commit or abort. IO, NOMEM (logged). */
RFS_MUST_USE enum rfs_err lmdbkv_begin_read(struct lmdbkv *env, struct kv *kv);
void lmdbkv_end_read(struct lmdbkv *env, struct kv *kv);
RFS_MUST_USE enum rfs_err lmdbkv_begin_write(struct lmdbkv *env,
					     struct kv *kv);
/* Read in the open write transaction what it has written so far. Ends with
 * lmdbkv_end_read(), before the next write. */
void lmdbkv_read_written(struct lmdbkv *env, struct kv *kv);
/* After an error (IO or NOSPC, logged), nothing was changed. */
RFS_MUST_USE enum rfs_err lmdbkv_commit(struct lmdbkv *env, struct kv *kv);
void lmdbkv_abort(struct lmdbkv *env, struct kv *kv);

/* Returns true if at least spare_bytes of the map are certainly free. */
bool lmdbkv_has_room(const struct lmdbkv *env, uint64_t spare_bytes);

/* Grows the map unless lmdbkv_has_room(). LMDB moves the map for that, so there
 * must be no transaction and no pin in that case. Errors: IO (logged),
 * CORRUPT. */
RFS_MUST_USE enum rfs_err lmdbkv_make_room(struct lmdbkv *env,
					   uint64_t spare_bytes);

struct lmdbkv_pages {
	uint32_t page_bytes;
	uint64_t free_count; /* pages that the committed records do not use */
};
struct lmdbkv_pages lmdbkv_pages(const struct lmdbkv *env);

/* From here on, write transactions add what they change to the set. The set is
 * emptied when a transaction ends. */
void lmdbkv_record(struct lmdbkv *env, struct changeset *set);

/* Brings the set of lmdbkv_record() and the totals up to date with the write
 * transaction. After an error, the transaction can only be aborted. */
RFS_MUST_USE enum rfs_err lmdbkv_flush(struct lmdbkv *env, struct kv *kv);

/* As disk_prefetch(), before all records are read. */
void lmdbkv_prefetch(struct lmdbkv *env);

/* As disk_keep_room(), for the end of the file. */
void lmdbkv_keep_room(struct lmdbkv *env, uint64_t bytes);

/* The totals as of the last flush or commit. */
struct totals lmdbkv_totals(const struct lmdbkv *env);

/* Returns true if a record, or the order of keys, was found damaged since the
 * file was opened. */
bool lmdbkv_is_damaged(const struct lmdbkv *env);

/* Hold the last committed version for a copy or a check on another thread: until
 * unpin its pages are not reused, so the file grows with each commit. Pin and
 * unpin on the loop's thread. In between, the map must not grow, and the
 * environment must not be closed. CORRUPT, IO (logged). */
struct lmdbkv_pin {
	struct lmdbkv *env;
	struct MDB_txn *txn;
	/* The environment's own descriptor. Never move its offset, because a
	 * commit seeks and then writes. */
	int fd;
};
RFS_MUST_USE enum rfs_err lmdbkv_pin(struct lmdbkv *env,
				     struct lmdbkv_pin *pin);
void lmdbkv_unpin(struct lmdbkv_pin *pin);

/* Writes a compacted copy of the pinned version into a new file, without a
 * sync. Blocks, on any thread; commits go on meanwhile. Errors: IO, NOSPC
 * (logged); BUSY once *stop is set. `stop` may be NULL. */
RFS_MUST_USE enum rfs_err lmdbkv_copy(const struct lmdbkv_pin *pin,
				      const char *path, const atomic_bool *stop);

/* Everything committed is on disk when this returns OK. Blocks. IO (logged). */
RFS_MUST_USE enum rfs_err lmdbkv_sync(struct lmdbkv *env);

#endif
