/* Implements the ordered key-value interface of storaged's core (struct kv) on
 * LMDB.
 *
 * LMDB has no checksums, so this module adds one to every record. It also keeps
 * totals: the number of records and a sum of their checksums (totals.h). The
 * core sees neither.
 *
 * Each read is verified. A value is verified by its checksum. The answers "key
 * absent" and "next key" are verified by the neighbouring keys. These checks
 * cannot show a missing or outdated page; only a full scan finds those
 * (lmdbcheck.h). CORRUPT from any call of a transaction means damage, and
 * lmdbkv_is_damaged() then stays true.
 *
 * A write transaction works in memory (writeback.h). Its changes reach LMDB
 * when it ends, so most errors appear at that point.
 *
 * One LMDB environment is one file. It is opened without syncs (MDB_NOSYNC),
 * because the Raft log makes the changes durable. After a power cut the file is
 * thrown away. A killed process loses nothing that was committed, because the
 * page cache stays.
 *
 * One write transaction and any number of read transactions may be open at a
 * time, all on the event loop's thread. Only lmdbkv_copy() may run on another
 * thread.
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

/* Opens or creates the LMDB file. map_bytes is the address space to map, not
 * disk space; a larger file gets a larger map. A damaged file can crash LMDB,
 * so test a doubtful file first (lmdbtrial.h). Errors are logged with the path:
 * IO, NOSPC, CORRUPT; VERSION if the file has no checksums (migrate.h). */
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

/* Closes the file. No transaction and no lmdbkv_copy() may be under way.
 * Accepts NULL. */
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
/* Sets up *kv to read inside the open write transaction, so that it sees the
 * uncommitted changes. Call lmdbkv_end_read() before the next write. */
void lmdbkv_read_written(struct lmdbkv *env, struct kv *kv);
/* Commits the write transaction. After an error (IO or NOSPC, logged), the
 * database is unchanged. */
RFS_MUST_USE enum rfs_err lmdbkv_commit(struct lmdbkv *env, struct kv *kv);
void lmdbkv_abort(struct lmdbkv *env, struct kv *kv);

/* Returns true if at least spare_bytes of LMDB's memory map are certainly free.
 */
bool lmdbkv_has_room(const struct lmdbkv *env, uint64_t spare_bytes);

/* Grows the memory map if less than spare_bytes of it are certainly free. LMDB
 * moves the map for that, so no transaction and no lmdbkv_pin() may be open in
 * that case. Errors: IO (logged), CORRUPT. */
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

/* Passes the changes that the write transaction holds in memory on to LMDB,
 * without a commit. This also updates the change set of lmdbkv_record() and
 * lmdbkv_totals(). After an error, the transaction can only be aborted. */
RFS_MUST_USE enum rfs_err lmdbkv_flush(struct lmdbkv *env, struct kv *kv);

/* Asks the kernel to read the file into the page cache (disk_prefetch()). Call
 * it before reading all records. */
void lmdbkv_prefetch(struct lmdbkv *env);

/* Allocates `bytes` of disk space after the end of the file, so that the file
 * can grow on a full disk (disk_keep_room()). */
void lmdbkv_keep_room(struct lmdbkv *env, uint64_t bytes);

/* Returns the number of records and the sum of their checksums, as of the last
 * flush or commit. */
struct totals lmdbkv_totals(const struct lmdbkv *env);

/* Returns true if a record, or the order of keys, was found damaged since the
 * file was opened. */
bool lmdbkv_is_damaged(const struct lmdbkv *env);

/* A pin preserves the last committed version of the database, so that another
 * thread can copy or check it. Until lmdbkv_unpin(), LMDB does not reuse that
 * version's pages, so the file grows with each commit. Pin and unpin on the
 * event loop's thread. In between, the map must not grow, and the environment
 * must not be closed. Errors of lmdbkv_pin(): CORRUPT, IO (logged). */
struct lmdbkv_pin {
	struct lmdbkv *env;
	struct MDB_txn *txn;
	/* The descriptor that LMDB itself uses for the file. Never move its
	 * offset, because a commit seeks and then writes. */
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
