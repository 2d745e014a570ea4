/* The state on this disk: the core's records in LMDB, the rule for restarts,
 * and the batches in which the committed log is applied.
 *
 *	DIR/state.mdb  the environment
 *	DIR/mark       whether the last stop was clean
 *
 * Every read is verified (lmdbkv.h). A start tries the whole environment before
 * it is used (lmdbtrial.h), unless it is large and was stopped cleanly. A
 * damaged environment is rebuilt in the same way as after a power cut.
 *
 * The environment is not synced while running. After each stop that was not
 * clean, it is discarded and the newest checkpoint takes its place (deltas.h);
 * the log then brings it up to date. If that checkpoint is damaged, a sound
 * environment stays in use, and any other is kept as DIR/state.mdb.old.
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

/* The results of a batch. Called by state_publish() and state_commit(), in log
 * order, when the batch can be read. */
struct state_events {
	/* From inside state_apply(): what this entry changes. The batch may yet
	 * be dropped, and the entry come again. Must not use the state. May be
	 * NULL. */
	void (*changes)(void *ctx, const struct machine_effects *effects,
			uint64_t index);
	/* The answer of the command at (index, term). */
	void (*result)(void *ctx, const struct machine_result *result,
		       uint64_t index, uint64_t term);
	/* The entry has added this chunk, which was stored beforehand, to a
	 * file. */
	void (*named)(void *ctx, const struct command_piece *piece);
	/* From inside state_apply(): the data in the entry was kept, but does
	 * not have the hash that the entry names. Must not use the state. May
	 * be NULL. */
	void (*suspect)(void *ctx, uint64_t chunk);
	/* No file uses the chunk any more. It may be deleted after a checkpoint
	 * at `index` or later. */
	void (*freed)(void *ctx, uint64_t chunk, uint64_t index);
	/* The grant of the chunk ids [first, first + count) has ended. */
	void (*expired)(void *ctx, uint64_t first, uint64_t count,
			uint64_t index);
	/* Locks of this file were granted or are recalled. If `ino` is 0,
	 * delegations are recalled. May be NULL. */
	void (*locks)(void *ctx, uint64_t ino, uint64_t index);
	/* Called last: all entries up to `index` are applied. */
	void (*applied)(void *ctx, uint64_t index);
	/* The state is older again, and entries that were reported have to be
	 * applied again: see state_went_back(). May be NULL. */
	void (*undone)(void *ctx);
	/* Called at the end of a read that found the state damaged,
	 * independently of batches. The read's result must not leave this node.
	 * May be NULL. */
	void (*damaged)(void *ctx);
	/* Called repeatedly from inside state_apply() while the entries of a
	 * batch take long. Must not use the state. May be NULL. */
	void (*busy)(void *ctx);
	/* From inside state_apply(): the map grows next, so a scan must give up
	 * its pin now. May be NULL. */
	void (*grows)(void *ctx);
};

/* Blocks. `packs` and `snapshots` are borrowed. Errors are logged: NOSPC, IO,
 * NOMEM; CORRUPT if an environment or a snapshot existed, but neither can be
 * used. */
RFS_MUST_USE enum rfs_err state_open(const char *dir, uint64_t map_bytes,
				     struct packs *packs,
				     struct snapshots *snapshots,
				     const struct state_events *events,
				     void *ctx, struct state **state);

/* Begins to keep a journal of this size (journalfile.h). Call it before any
 * entry is applied. Fails with NOMEM. */
RFS_MUST_USE enum rfs_err state_keep_journal(struct state *state,
					     uint64_t bytes);

/* Returns the journal. It ends at the entry whose state state_begin_read()
 * shows. */
const struct journal *state_journal(struct state *state);

/* With `clean`, the state is checkpointed and synced, so that the next start
 * may go on from here. When a sync fails the next start begins from the newest
 * snapshot. A batch not committed is dropped. */
void state_close(struct state *state, bool clean);

/* Applies one committed entry to the open batch, and begins a batch if none is
 * open. After NOSPC, abort the batch and try again when there is room. After
 * any other error the state is unusable: close it with `clean` false, and start
 * over. */
RFS_MUST_USE enum rfs_err state_apply(struct state *state,
				      const struct machine_entry *entry);

/* Entries in the open batch. */
uint32_t state_batch_count(const struct state *state);

/* Drop the open transaction, if there is one; its entries may be applied again,
 * those of published batches as well. */
void state_abort(struct state *state);

/* Reports the open batch through state_events. Many batches share one
 * transaction, which stays open. If the process dies, the transaction's entries
 * are applied again. */
void state_publish(struct state *state);

/* Like state_publish(), and commits the transaction. After an error, nothing of
 * the transaction has happened. After NOSPC, its entries may be applied
 * again. */
RFS_MUST_USE enum rfs_err state_commit(struct state *state);

/* Entries in the open transaction. */
uint32_t state_uncommitted(const struct state *state);

/* Returns the index of the last published entry. Reads see the state at this
 * index. */
uint64_t state_applied(const struct state *state);

/* Returns true if the state is older than it has been: a transaction with
 * published batches failed, or an older snapshot was restored. Work that passed
 * the read barrier earlier must not use it until this is false again. */
bool state_went_back(const struct state *state);

/* Begin to read the applied state. One reader at a time, on this thread; apply
 * nothing meanwhile. */
RFS_MUST_USE enum rfs_err state_begin_read(struct state *state,
					   struct kv *kv);
void state_end_read(struct state *state, struct kv *kv);

/* The digest of the applied state: the sum of totals.h without the
 * records of the host. Each write updates that sum and each scan verifies it,
 * so this call reads only a few records. No other read may be open. */
RFS_MUST_USE enum rfs_err state_digest(struct state *state,
				       struct digest *digest);

/* Builds the state of the newest checkpoint in a file beside the present state.
 * Blocks while it copies and hashes, so run it on a worker, one call at a time.
 * Errors are logged: NOENT if there is no checkpoint at or after least_index;
 * IO, NOSPC. */
RFS_MUST_USE enum rfs_err state_stage(const struct state *state,
				      uint64_t least_index);

/* As chunk_diff_find(), from the state to the staged one. For the same worker;
 * nothing may be applied meanwhile. */
void state_compare_staged(const struct state *state, struct id_spans *ids);

/* Replaces the state by the staged state, with a rename. No batch, read or copy
 * may be under way. A crash leaves either the old or the new state,
 * complete. */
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

/* Returns false if state_open() has not scanned the state, and left that to the
 * caller. */
bool state_was_scanned(const struct state *state);

/* Returns true if state_open() has kept the environment because the checkpoint
 * is damaged. */
bool state_has_bad_checkpoint(const struct state *state);

/* Call it when state and checkpoint are verified: deletes state.mdb.old. */
void state_discard_old(struct state *state);

/* The free space that file data must leave, for this storage.reserve: there is
 * always room for a new base. */
uint64_t state_reserve_bytes(const struct state *state, uint64_t reserve_bytes);
/* Returns the part of the reserve that data may use if a mount has already
 * accepted that data (D21). */
uint64_t state_accepted_bytes(uint64_t reserve_bytes);

/* Allocate state_spare_bytes() behind the environment and behind its changes.
 * Entries can then be applied and checkpointed without free space (D9). */
void state_keep_room(struct state *state, uint64_t reserve_bytes);
uint64_t state_spare_bytes(uint64_t reserve_bytes);

/* Returns how often the state was rebuilt from the log, starting from a
 * snapshot or from nothing. */
uint32_t state_rebuilds(const struct state *state);

/* Set while lmdbkv_copy() runs elsewhere: the map must not grow meanwhile. */
void state_set_copying(struct state *state, bool copying);

/* storaged's directory; borrowed. */
int state_dir_fd(const struct state *state);

/* All file systems of the node; borrowed. */
const struct disks *state_disks(const struct state *state);
void state_measure_disks(struct state *state);
void state_set_chunk_dir(struct state *state, int fd); /* as in disks.h */

#endif
