/* The state on this disk: the core's store over LMDB, its restart rule, and
 * the batches in which the committed log is applied.
 *
 *	DIR/state.mdb  the environment
 *	DIR/mark       whether the last stop was clean
 *
 * Every read is verified (lmdbkv.h). A start tries the whole environment before
 * it is used (lmdbtrial.h), unless it is large and was stopped cleanly. A damaged
 * one is rebuilt like one that a power cut left behind.
 *
 * The environment is not synced while running. After each stop that was not
 * clean, it is discarded and the newest checkpoint takes its place
 * (deltas.h); the log does the rest. If that checkpoint is damaged, a sound
 * environment stays in use, and any other is kept as DIR/state.mdb.old.
 *
 * The loop's thread only; lmdbkv_copy() of state_env() excepted.
 */
#ifndef RAFTFS_STORAGED_STORE_STATE_H
#define RAFTFS_STORAGED_STORE_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/copies/agreement.h"
#include "storaged/core/query.h"
#include "storaged/core/machine.h"
#include "storaged/store/disks.h"
#include "storaged/store/lmdbkv.h"
#include "storaged/store/packs.h"
#include "storaged/store/snapshot.h"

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
	/* The entry made a file of this chunk, stored beforehand. */
	void (*named)(void *ctx, const struct command_piece *piece);
	/* From inside state_apply(): the data in the entry was kept, but does
	 * not have the hash that the entry names. Must not use the state. May
	 * be NULL. */
	void (*suspect)(void *ctx, uint64_t chunk);
	/* No file has it any more; may go after a checkpoint >= index. */
	void (*freed)(void *ctx, uint64_t chunk, uint64_t index);
	/* A grant ended: [first, first + count). */
	void (*expired)(void *ctx, uint64_t first, uint64_t count,
			uint64_t index);
	/* Locks of this file were granted or are asked back; 0: holds are
	 * recalled. May be NULL. */
	void (*locks)(void *ctx, uint64_t ino, uint64_t index);
	/* Last: everything up to index is applied. */
	void (*applied)(void *ctx, uint64_t index);
	/* The state is older again, and entries that were reported have to be
	 * applied again: see state_went_back(). May be NULL. */
	void (*undone)(void *ctx);
	/* Not of a batch: a read found the state damaged, at its end. What it
	 * gave must not leave this node. May be NULL. */
	void (*damaged)(void *ctx);
	/* Again and again while entries of one batch take long, from inside
	 * state_apply(): must not use the state. May be NULL. */
	void (*busy)(void *ctx);
	/* From inside state_apply(): the map grows next, so a scan must give up
	 * its pin now. May be NULL. */
	void (*grows)(void *ctx);
};

/* Blocks. Logged. NOSPC, IO, NOMEM; CORRUPT: neither environment nor snapshot
 * can be used although there was one. packs and snapshots are borrowed. */
RFS_MUST_USE enum rfs_err state_open(const char *dir, uint64_t map_bytes,
				     struct packs *packs,
				     struct snapshots *snapshots,
				     const struct state_events *events,
				     void *ctx, struct state **state);

/* Keep a journal of this size (journalfile.h); before any entry. NOMEM. */
RFS_MUST_USE enum rfs_err state_keep_journal(struct state *state,
					     uint64_t bytes);

/* That journal. It ends where state_begin_read() reads. */
const struct journal *state_journal(struct state *state);

/* clean: checkpoint and sync it, so that the next start may go on from here.
 * When a sync fails the next start begins from the newest snapshot. A batch
 * not committed is dropped. */
void state_close(struct state *state, bool clean);

/* Apply one committed entry to the open batch (begun if there is none). NOSPC:
 * abort the batch and try again when there is room. Anything else that is not
 * OK: the state cannot go on; close it, not cleanly, and start over. */
RFS_MUST_USE enum rfs_err state_apply(struct state *state,
				      const struct machine_entry *entry);

/* Entries in the open batch. */
uint32_t state_batch_count(const struct state *state);

/* Drop the open transaction, if there is one; its entries may be applied again,
 * those of published batches as well. */
void state_abort(struct state *state);

/* Report the open batch. Many batches are one transaction, which stays open: a
 * process that dies applies its entries again. */
void state_publish(struct state *state);

/* The same, and end the transaction. Not OK: nothing of it happened; after NOSPC
 * its entries may be applied again. */
RFS_MUST_USE enum rfs_err state_commit(struct state *state);

/* Entries in the open transaction. */
uint32_t state_uncommitted(const struct state *state);

/* The state answers from here: the last batch that was published. */
uint64_t state_applied(const struct state *state);

/* The state is older than it has been: a transaction with published batches
 * failed, or an older snapshot was restored. Work that passed the read barrier
 * earlier must not use it until this is false again. */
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

/* Lay the newest checkpoint beside the state. Blocks as long as copying and
 * hashing it takes: for a worker, one at a time. NOENT: there is none at or
 * after least_index; IO, NOSPC. Logged. */
RFS_MUST_USE enum rfs_err state_stage(const struct state *state,
				      uint64_t least_index);

/* As chunk_diff_find(), from the state to the staged one. For the same worker;
 * nothing may be applied meanwhile. */
void state_compare_staged(const struct state *state, struct id_spans *ids);

/* Replace everything by what was staged: a rename. No batch, read or copy may
 * be under way. A death on either side of it leaves one of the two, whole. */
RFS_MUST_USE enum rfs_err state_restore(struct state *state);

/* format.h. 0: none is known. */
uint32_t state_format(const struct state *state);

/* Before growing the map or copying, the loop makes sure of the other. */
struct lmdbkv *state_env(struct state *state);

/* The file of that environment; borrowed. */
const char *state_path(const struct state *state);

struct deltas *state_deltas(struct state *state);

/* False: the start left the scan to the caller. */
bool state_was_scanned(const struct state *state);

/* The start has kept the environment, because the checkpoint is damaged. */
bool state_has_bad_checkpoint(const struct state *state);

/* Call it when state and checkpoint are verified: deletes state.mdb.old. */
void state_discard_old(struct state *state);

/* The free space that file data must leave, for this storage.reserve: there is
 * always room for a new base. */
uint64_t state_reserve_bytes(const struct state *state, uint64_t reserve_bytes);
/* Data that mounts have accepted may use this part of that space (D21). */
uint64_t state_accepted_bytes(uint64_t reserve_bytes);

/* Allocate state_spare_bytes() behind the environment and behind its changes.
 * Entries can then be applied and checkpointed without free space (D9). */
void state_keep_room(struct state *state, uint64_t reserve_bytes);
uint64_t state_spare_bytes(uint64_t reserve_bytes);

/* How often it was begun anew from a snapshot, or from nothing, and the log. */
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
