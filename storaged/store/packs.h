/* The pack store: small chunks, appended to files of up to 64 MiB.
 *
 * The bytes of a small write rode in the Raft log, which is their durability;
 * here they are appended without a sync. A checkpoint syncs the packs before
 * the log may forget the entries. A sync also gives each full pack an index.
 * Opening reads the head of each index, and scans the packs that have none.
 *
 *	DIR/NNNNNNNN.pack	records, one after another (packrecord.h)
 *	DIR/NNNNNNNN.index	their places, by id (indexfile.h)
 *	DIR/synced		how far they are durable (packsync.h)
 *	DIR/spare		room for a compaction (packspare.h)
 *
 * Nothing counts as durable before a sync of this process succeeded or the
 * mark of an earlier one says so. Linux reports a failed sync once and then
 * takes the bytes for written, so the records of a pack whose sync failed are
 * copied to a new pack, and records found at open behind the mark are written
 * again before they are synced.
 *
 * A deleted record stays until its pack is compacted. After a crash or the loss
 * of an index it may be there again (packs_walk() finds such). An id may be put
 * again after a delete, as happens when the log is replayed over an older state.
 *
 * Threads: the loop's only, but for packs_sync_run(), packs_read() and
 * packs_open_raw(). A lookup may wait for one block of an index.
 */
#ifndef RAFTFS_STORAGED_STORE_PACKS_H
#define RAFTFS_STORAGED_STORE_PACKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/store/packindex.h"
#include "storaged/store/packnote.h"
#include "storaged/store/packrecord.h"

#define PACKS_RECORD_MAX PACKRECORD_DATA_MAX
#define PACKS_FULL_BYTES (64u << 20) /* the daemon's pack_bytes */

struct packs;

struct packs_usage {
	uint64_t packs;
	uint64_t records; /* live */
	uint64_t live_bytes;
	uint64_t file_bytes;
	uint64_t failed_syncs;
	uint64_t bad_indexes; /* found since the opening */
	uint64_t records_in_memory; /* their packs have no index file */
};

/* dir is made if absent. A pack is full at pack_bytes, or at a 32nd of the disk.
 * A torn end is left behind and never appended to. IO, NOSPC, NOMEM (logged).
 * Blocks. */
RFS_MUST_USE enum rfs_err packs_open(const char *dir, uint64_t pack_bytes,
				     struct packs **packs);
void packs_close(struct packs *packs);

/* Before an orderly close: sync, and write all indexes and deletions, so that
 * the next opening scans nothing. Blocks. A failure costs only that scan. */
void packs_finish(struct packs *packs);

/* The note, for its owners to read and change. */
struct packnote *packs_note(struct packs *packs);

/* Adds the ids of which records may have been lost, damaged or given up since
 * the last call. Until then they count as unproven in each stored note. False:
 * none. */
bool packs_take_doubts(struct packs *packs, struct id_spans *ids);
bool packs_have_doubts(const struct packs *packs);

/* Append. When id is here with the same sound content nothing is written;
 * damaged or different content is superseded. IO, NOSPC, NOMEM: not stored.
 * bytes in 1..PACKS_RECORD_MAX. */
RFS_MUST_USE enum rfs_err packs_put(struct packs *packs, uint64_t id,
				    const void *data, uint32_t bytes);

/* The same, but a record that is here is bad, however it reads now. */
RFS_MUST_USE enum rfs_err packs_replace(struct packs *packs, uint64_t id,
					const void *data, uint32_t bytes);

/* As packs_put(), for the data of a log entry. A small record is written by the
 * next packs_flush(), or by any other call that needs it in its file;
 * packs_close() does not write it.
 *
 * If the write fails, or less than half of the reserve is free, the record is
 * unwritten: it waits in memory (D4). packs_has(), packs_get() and packs_walk()
 * see such a record, but it has no place, and no sync covers it. */
void packs_put_later(struct packs *packs, uint64_t id, const void *data,
		     uint32_t bytes);
void packs_flush(struct packs *packs);

/* Once a second. Keeps the spare, and writes unwritten records if the disk has
 * room. Those that have waited for some seconds may use the whole reserve.
 * CORRUPT: a record that was not synced is damaged, and the log must be applied
 * again. */
RFS_MUST_USE enum rfs_err packs_tick(struct packs *packs,
				     uint64_t reserve_bytes, bool is_full);

/* Writes all of them now. False: the disk refuses. */
bool packs_write_all(struct packs *packs);

/* Forgets an unwritten record; its id becomes a doubt. False: it is none. */
bool packs_give_up(struct packs *packs, uint64_t id);

/* The least id is UINT64_MAX if there is none. The list has the oldest ones. */
bool packs_is_unwritten(const struct packs *packs, uint64_t id);
uint64_t packs_least_unwritten(const struct packs *packs);
size_t packs_list_unwritten(const struct packs *packs, uint64_t *ids,
			    size_t count_max);

bool packs_has(const struct packs *packs, uint64_t id);
bool packs_is_durable(const struct packs *packs, uint64_t id);

/* Of its data; 0: it is not here. */
uint32_t packs_record_bytes(const struct packs *packs, uint64_t id);

/* The whole record, verified; *bytes of it at most size. Does not wait for the
 * disk: BUSY, it would have to. NOENT; CORRUPT (damaged, or longer than size);
 * IO. */
RFS_MUST_USE enum rfs_err packs_get(struct packs *packs, uint64_t id,
				    void *data, uint32_t size,
				    uint32_t *bytes);

/* The same in two steps: find on the loop, read on any one thread (blocks),
 * which ends it. In between the record may be deleted; what is read is it all
 * the same.
 * find: NOENT, IO. read: CORRUPT, IO, NOMEM; data has room for
 * record.bytes. */
struct packs_record {
	uint64_t id;
	uint64_t offset;
	uint32_t bytes;
	int fd; /* its own */
};
RFS_MUST_USE enum rfs_err packs_find(struct packs *packs, uint64_t id,
				     struct packs_record *record);
RFS_MUST_USE enum rfs_err packs_read(struct packs_record *record, void *data);

/* For rawcopy.h: the place of a record, all zero if it is not here; and a
 * descriptor of its pack, as disk_open_uncached() returns it. */
struct pack_place packs_locate(struct packs *packs, uint64_t id);
int packs_open_raw(const struct packs *packs, uint32_t number);

/* Nothing happens when it is not here. */
void packs_delete(struct packs *packs, uint64_t id);

/* Call for the records of one pack. Begin with 0, and go on with the result
 * until that is 0. A walk may meet a record twice if compaction moves it. */
uint32_t packs_walk(const struct packs *packs, uint32_t from,
		    void (*call)(void *ctx, uint64_t id), void *ctx);

/* Durability in three steps: begin and end on the loop, run on any one thread
 * (blocks). Covers what was put before begin. NULL: out of memory. End frees
 * it, and removes compacted packs when err is OK. One at a time. It needs no
 * free space or inode.
 *
 * run: IO, NOSPC, CORRUPT, NOMEM: some of it is not durable;
 * packs_block_checkpoints() says so from end on. */
struct packs_sync;
struct packs_sync *packs_sync_begin(struct packs *packs);
RFS_MUST_USE enum rfs_err packs_sync_run(struct packs_sync *sync);
void packs_sync_end(struct packs *packs, struct packs_sync *sync,
		    enum rfs_err err);

/* No sync makes all records durable now: packs_compact() has not yet copied
 * those of a failed sync, or the disk has refused one for some seconds. */
bool packs_block_checkpoints(const struct packs *packs);

/* Copy about bytes_max of live records out of a pack whose sync failed, or one
 * of which more than a fifth is dead, and have the kernel read what the next call
 * will want. False when there is no such pack, or no room for the copies. The
 * pack itself goes after the next sync. On a disk that is nearly full, less dead
 * data is enough. */
bool packs_compact(struct packs *packs, uint64_t bytes_max);

/* Compaction must copy so much more to keep up with the puts since the last
 * call. */
uint64_t packs_take_debt_bytes(struct packs *packs);

/* The disk is nearly full, and compaction is freeing space without errors. */
bool packs_is_hurried(const struct packs *packs);

/* A sync would free space, or write the index of a pack. */
bool packs_want_sync(const struct packs *packs);

void packs_usage(const struct packs *packs, struct packs_usage *usage);

/* The bytes that the compaction of packs is about to free. */
uint64_t packs_leaving_bytes(struct packs *packs);

#endif
