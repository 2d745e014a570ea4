/* This node's copy of the replicated state, in an LMDB database (the
 * "environment"). This module applies committed log entries to it in batches,
 * and recovers it after a restart.
 *
 *	DIR/state.mdb  the environment
 *	DIR/mark       whether the last stop was clean
 *
 * Every read is verified (lmdbkv.h). At a start, the whole environment is
 * tested before it is used (lmdbtrial.h), unless it is large and was closed
 * cleanly. A damaged environment is rebuilt in the same way as after a power
 * cut.
 *
 * The environment is not synced while storaged runs. After each stop that was
 * not clean, it is replaced by the newest checkpoint (deltas.h), and the log
 * then brings it up to date. If that checkpoint is damaged, the environment
 * stays in use if it is sound. Otherwise it is kept as DIR/state.mdb.old.
 *
 * The loop's thread only; lmdbkv_copy() of state_env() excepted.
 */
#ifndef RAFTFS_STORAGED_DISK_STATE_H
#define RAFTFS_STORAGED_DISK_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/copies/agreement.h"
#include "storaged/core/query.h"
#include "storaged/core/machine.h"
#include "storaged/disk/disks.h"
#include "storaged/disk/lmdbkv.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/snapshot.h"

struct state;

/* Callbacks that report what applied log entries did. Entries are applied in
 * batches. Unless noted otherwise, state_publish() and state_commit() make the
 * calls, in log order, once reads can see the batch. */
struct state_events {
	/* Called from inside state_apply() with what the entry at `index`
	 * changes. The batch may still be aborted, and the entry is then
	 * reported again. Must not use the state. May be NULL. */
	void (*changes)(void *ctx, const struct machine_effects *effects,
			uint64_t index);
	/* Reports the result of the command in the log entry at (index, term).
	 */
	void (*result)(void *ctx, const struct machine_result *result,
		       uint64_t index, uint64_t term);
	/* A log entry has added this chunk to a file. The chunk's data was
	 * written to the nodes before the entry. */
	void (*named)(void *ctx, const struct command_piece *piece);
	/* Called from inside state_apply() if the chunk data inside a log entry
	 * does not have the hash that the entry names. The data was kept
	 * anyway. Must not use the state. May be NULL. */
	void (*suspect)(void *ctx, uint64_t chunk);
	/* No file uses the chunk any more. It may be deleted after a checkpoint
	 * at `index` or later. */
	void (*freed)(void *ctx, uint64_t chunk, uint64_t index);
	/* The chunk ids [first, first + count) were given to a node for new
	 * chunks. That range has now expired, so no new chunk may get one of
	 * these ids. */
	void (*expired)(void *ctx, uint64_t first, uint64_t count,
			uint64_t index);
	/* A lock of this file was granted, or a mount was asked to give back
	 * the file's locks. If `ino` is 0, mounts were asked to return
	 * delegations or leases. May be NULL. */
	void (*locks)(void *ctx, uint64_t ino, uint64_t index);
	/* Called last: all entries up to `index` are applied. */
	void (*applied)(void *ctx, uint64_t index);
	/* The state has fallen back to an earlier log index, so entries that
	 * were already reported will be applied again (state_went_back()). May
	 * be NULL. */
	void (*undone)(void *ctx);
	/* Called at the end of a read that found the state damaged,
	 * independently of batches. The read's result must not leave this node.
	 * May be NULL. */
	void (*damaged)(void *ctx);
	/* Called repeatedly from inside state_apply() while the entries of a
	 * batch take long. Must not use the state. May be NULL. */
	void (*busy)(void *ctx);
	/* Called from inside state_apply() just before LMDB's memory map grows.
	 * A background scan must release its lmdbkv_pin() at once. May be NULL.
	 */
	void (*grows)(void *ctx);
};

/* Opens the state database in `dir`, and rebuilds it from a checkpoint if
 * necessary. Blocks. `packs` and `snapshots` are borrowed. Errors are logged:
 * NOSPC, IO, NOMEM; CORRUPT if a database or a snapshot existed, but neither
 * can be used. */
RFS_MUST_USE enum rfs_err state_open(const char *dir, uint64_t map_bytes,
				     struct packs *packs,
				     struct snapshots *snapshots,
				     const struct state_events *events,
				     void *ctx, struct state **state);

/* Begins to keep a journal of recent file changes, for watchers, with a size of
 * `bytes` (journalfile.h). Call it before any entry is applied. Fails with
 * NOMEM. */
RFS_MUST_USE enum rfs_err state_keep_journal(struct state *state,
					     uint64_t bytes);

/* Returns the journal of recent file changes. It ends at the last log entry
 * that state_begin_read() shows. */
const struct journal *state_journal(struct state *state);

/* Closes the state, and drops a batch that is not committed. With `clean`, the
 * state is first checkpointed and synced, so that the next start can continue
 * from it. If a sync fails, the next start begins from the newest snapshot. */
void state_close(struct state *state, bool clean);

/* Applies one committed entry to the open batch, and begins a batch if none is
 * open. After NOSPC, abort the batch and try again when there is room. After
 * any other error the state is unusable: close it with `clean` false, and start
 * over. */
RFS_MUST_USE enum rfs_err state_apply(struct state *state,
				      const struct machine_entry *entry);

/* Returns the number of log entries in the open batch. */
uint32_t state_batch_count(const struct state *state);

/* Drops the open transaction, if there is one. Its log entries may be applied
 * again, even those that state_publish() has already reported. */
void state_abort(struct state *state);

/* Reports the open batch through state_events. Many batches share one
 * transaction, which stays open. If the process dies, the transaction's entries
 * are applied again. */
void state_publish(struct state *state);

/* Like state_publish(), and commits the transaction. After an error, nothing of
 * the transaction has happened. After NOSPC, its entries may be applied
 * again. */
RFS_MUST_USE enum rfs_err state_commit(struct state *state);

/* Returns the number of log entries that are applied in the open LMDB
 * transaction, and so are not yet committed to the database. */
uint32_t state_uncommitted(const struct state *state);

/* Returns the log index of the last entry that state_publish() or
 * state_commit() has reported. Reads see the state at this index. */
uint64_t state_applied(const struct state *state);

/* Returns true while the state is at a lower log index than it has been before.
 * That happens if a transaction failed after state_publish(), or if an older
 * snapshot was restored. A request may have found the state fresh enough before
 * it went back (read barrier). Such a request must not use the state until this
 * is false again. */
bool state_went_back(const struct state *state);

/* Begin to read the applied state. One reader at a time, on this thread; apply
 * nothing meanwhile. */
RFS_MUST_USE enum rfs_err state_begin_read(struct state *state,
					   struct kv *kv);
void state_end_read(struct state *state, struct kv *kv);

/* Computes a digest of the applied state, by which nodes compare their states.
 * It is the sum of all record checksums (totals.h), without the records that
 * are local to this node. Each write updates that sum and each scan verifies
 * it, so this call reads only a few records. No other read may be open. */
RFS_MUST_USE enum rfs_err state_digest(struct state *state,
				       struct digest *digest);

/* Builds the state of the newest checkpoint in a file beside the present state.
 * Blocks while it copies and hashes, so run it on a worker, one call at a time.
 * Errors are logged: NOENT if there is no checkpoint at or after least_index;
 * IO, NOSPC. */
RFS_MUST_USE enum rfs_err state_stage(const struct state *state,
				      uint64_t least_index);

/* Collects in *ids the chunks that are new or different in the state that
 * state_stage() has built, compared with the present state (chunk_diff_find()).
 * Call it on the worker that ran state_stage(). No entry may be applied
 * meanwhile. */
void state_compare_staged(const struct state *state, struct id_spans *ids);

/* Replaces the state by the one that state_stage() has built, with a rename. No
 * batch, read or copy may be under way. A crash leaves either the old or the
 * new state, complete. */
RFS_MUST_USE enum rfs_err state_restore(struct state *state);

/* Returns the newest applied command format (format.h), or 0 if none is
 * known. */
uint32_t state_format(const struct state *state);

/* Returns the LMDB environment. Its map must not grow while another thread
 * copies it: see state_set_copying(). */
struct lmdbkv *state_env(struct state *state);

/* Returns the path of the environment's file; borrowed. */
const char *state_path(const struct state *state);

struct deltas *state_deltas(struct state *state);

/* Returns true if state_open() has checked all records of the state. If false,
 * the caller must have them checked later. */
bool state_was_scanned(const struct state *state);

/* Returns true if state_open() found the checkpoint damaged, and therefore kept
 * the existing database instead of rebuilding it. */
bool state_has_bad_checkpoint(const struct state *state);

/* Deletes state.mdb.old, the database that state_open() set aside because the
 * checkpoint was damaged. Call it once the state and the checkpoint are
 * verified. */
void state_discard_old(struct state *state);

/* Returns how many bytes of the disk must stay free, and so cannot be used for
 * file data. reserve_bytes is the setting storage.reserve. The result always
 * leaves room for a new full snapshot of the state. */
uint64_t state_reserve_bytes(const struct state *state, uint64_t reserve_bytes);
/* reserve_bytes of the disk are normally kept free. Returns how much of that
 * reserve may be used for writes that a mount has already acknowledged to a
 * program (rule D21). */
uint64_t state_accepted_bytes(uint64_t reserve_bytes);

/* Preallocates state_spare_bytes() after the end of the database file, and
 * after the end of the checkpoint's change file. Entries can then be applied
 * and checkpointed on a full disk (rule D9). */
void state_keep_room(struct state *state, uint64_t reserve_bytes);
uint64_t state_spare_bytes(uint64_t reserve_bytes);

/* Returns how often the state was rebuilt from the log, starting from a
 * snapshot or from nothing. */
uint32_t state_rebuilds(const struct state *state);

/* Set `copying` while lmdbkv_copy() runs on another thread. LMDB's memory map
 * must not grow during that time. */
void state_set_copying(struct state *state, bool copying);

/* Returns a descriptor of storaged's directory. The caller must not close it.
 */
int state_dir_fd(const struct state *state);

/* Returns the file systems on which this node keeps its data. The pointer is
 * borrowed. */
const struct disks *state_disks(const struct state *state);
void state_measure_disks(struct state *state);
/* `fd` is the configured chunk_dir, or -1; it stays borrowed. */
void state_set_chunk_dir(struct state *state, int fd);

#endif
