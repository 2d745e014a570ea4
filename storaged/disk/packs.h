/* Keeps small chunks of file data as records in "packs": append-only files of
 * up to 64 MiB.
 *
 * The bytes of a small write travel in the Raft log, which makes them durable.
 * Here they are appended without a sync. A checkpoint syncs the packs before
 * the log may forget the entries. A sync also gives each full pack an index.
 * Opening reads the head of each index, and scans the packs that have none.
 *
 *	DIR/NNNNNNNN.pack	records, one after another (packrecord.h)
 *	DIR/NNNNNNNN.index	their places, by id (indexfile.h)
 *	DIR/synced		how far they are durable (packsync.h)
 *	DIR/spare		room for a compaction (packspare.h)
 *
 * A record counts as durable only if a sync of this process has succeeded, or
 * if DIR/synced says so. Linux reports a failed sync once, and then treats the
 * bytes as written. Therefore the records of a pack whose sync failed are
 * copied to a new pack. For the same reason, records that lie after the
 * position in DIR/synced at startup are written again before they are synced.
 *
 * A deleted record stays until its pack is compacted. After a crash or the loss
 * of an index it may be there again (packs_walk() finds such records). An id
 * may be put again after a delete, as happens when the log is replayed over an
 * older state.
 *
 * Threads: the loop's only, but for packs_sync_run(), packs_read() and
 * packs_open_raw(). A lookup may wait for one block of an index.
 */
#ifndef RAFTFS_STORAGED_DISK_PACKS_H
#define RAFTFS_STORAGED_DISK_PACKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/disk/packindex.h"
#include "storaged/disk/packnote.h"
#include "storaged/disk/packrecord.h"

#define PACKS_RECORD_MAX PACKRECORD_DATA_MAX
/* The size at which a pack file is full; storaged passes it to packs_open(). */
#define PACKS_FULL_BYTES (64u << 20)

struct packs;

struct packs_usage {
	uint64_t packs;
	uint64_t records; /* number of records that are not deleted */
	uint64_t live_bytes;
	uint64_t file_bytes;
	uint64_t failed_syncs;
	uint64_t bad_indexes; /* damaged indexes found since packs_open() */
	uint64_t records_in_memory; /* records of packs without an index file */
};

/* Opens the pack files in `dir`, which is made if absent. A pack counts as full
 * at pack_bytes, or at a 32nd of the disk's size. If a pack ends in a partly
 * written record, nothing more is appended to that pack. Blocks. Errors are
 * logged: IO, NOSPC, NOMEM. */
RFS_MUST_USE enum rfs_err packs_open(const char *dir, uint64_t pack_bytes,
				     struct packs **packs);
void packs_close(struct packs *packs);

/* Before an orderly close: sync, and write all indexes and deletions, so that
 * the next opening scans nothing. Blocks. A failure costs only that scan. */
void packs_finish(struct packs *packs);

/* Returns the summary of which chunks this node is known to have (packnote.h).
 * Other modules read and change it, and each sync of the packs saves it. */
struct packnote *packs_note(struct packs *packs);

/* Adds to *ids the "doubts": ids whose records may have been lost, damaged or
 * given up since the last call. Returns false if there are none. Until this
 * call takes them, each sync saves these ids as possibly missing
 * (packnote.unproven). */
bool packs_take_doubts(struct packs *packs, struct id_spans *ids);
bool packs_have_doubts(const struct packs *packs);

/* Appends a record of 1..PACKS_RECORD_MAX bytes. If `id` is here with the same
 * sound content, nothing is written. Damaged or different content is
 * superseded. After an error (IO, NOSPC, NOMEM), the record is not stored. */
RFS_MUST_USE enum rfs_err packs_put(struct packs *packs, uint64_t id,
				    const void *data, uint32_t bytes);

/* Like packs_put(), but always supersedes an existing record, which is known to
 * be bad even if it reads correctly now. */
RFS_MUST_USE enum rfs_err packs_replace(struct packs *packs, uint64_t id,
					const void *data, uint32_t bytes);

/* Like packs_put(), for data that came in a Raft log entry. A small record is
 * only buffered. packs_flush() writes it, and so does any other call that needs
 * it in its file; packs_close() does not.
 *
 * The record waits in memory if the write fails, or if the disk's free space is
 * below half of the configured reserve. It is then called "unwritten" (rule
 * D4). packs_has(), packs_get() and packs_walk() see such a record, but it is
 * in no pack file, and no sync covers it.
 */
void packs_put_later(struct packs *packs, uint64_t id, const void *data,
		     uint32_t bytes);
void packs_flush(struct packs *packs);

/* Call it once a second. It keeps disk space allocated for a compaction
 * (packspare.h). If the disk has room, it writes the records that wait in
 * memory. Records that have waited for some seconds may use all of
 * reserve_bytes, the space that is otherwise kept free. Returns CORRUPT if a
 * record that was not synced is damaged; the log must then be applied again. */
RFS_MUST_USE enum rfs_err packs_tick(struct packs *packs,
				     uint64_t reserve_bytes, bool is_full);

/* Writes all records that wait in memory for disk space. Returns false if a
 * write fails. */
bool packs_write_all(struct packs *packs);

/* Drops a record that waits in memory for disk space. packs_take_doubts() will
 * report its id as possibly lost. Returns false if no such record waits. */
bool packs_give_up(struct packs *packs, uint64_t id);

/* An "unwritten" record waits in memory for disk space. packs_least_unwritten()
 * returns the lowest id of such a record, or UINT64_MAX if there is none.
 * packs_list_unwritten() lists the ids of the oldest such records. */
bool packs_is_unwritten(const struct packs *packs, uint64_t id);
uint64_t packs_least_unwritten(const struct packs *packs);
size_t packs_list_unwritten(const struct packs *packs, uint64_t *ids,
			    size_t count_max);

bool packs_has(const struct packs *packs, uint64_t id);
bool packs_is_durable(const struct packs *packs, uint64_t id);

/* Returns the length of the record's data, or 0 if the record is not here. */
uint32_t packs_record_bytes(const struct packs *packs, uint64_t id);

/* Reads and verifies the whole record, and sets *bytes to its length. It does
 * not wait for the disk, and returns BUSY if it would have to. Other errors:
 * NOENT; CORRUPT if the record is damaged or longer than `size`; IO. */
RFS_MUST_USE enum rfs_err packs_get(struct packs *packs, uint64_t id,
				    void *data, uint32_t size,
				    uint32_t *bytes);

/* Like packs_get(), in two steps. Call packs_find() on the loop, and then
 * packs_read() once on any thread. packs_read() blocks, and releases *record.
 * It gives the right data even if the record is deleted in between. `data` must
 * have room for record.bytes.
 *
 * Errors of packs_find(): NOENT, IO. Errors of packs_read(): CORRUPT, IO,
 * NOMEM.
 */
struct packs_record {
	uint64_t id;
	uint64_t offset;
	uint32_t bytes;
	int fd; /* owned by this struct */
};
RFS_MUST_USE enum rfs_err packs_find(struct packs *packs, uint64_t id,
				     struct packs_record *record);
RFS_MUST_USE enum rfs_err packs_read(struct packs_record *record, void *data);

/* These two let rawcopy.h read a record past the page cache. packs_locate()
 * returns the record's pack and offset, or all zeros if the record is not here.
 * packs_open_raw() returns a descriptor of that pack, from
 * disk_open_uncached(). */
struct pack_place packs_locate(struct packs *packs, uint64_t id);
int packs_open_raw(const struct packs *packs, uint32_t number);

/* Deletes the record with this id, if there is one. */
void packs_delete(struct packs *packs, uint64_t id);

/* Runs call() for the records of one pack. Begin with `from` 0, and repeat with
 * the result until the result is 0. A walk may meet a record twice if
 * compaction moves it. */
uint32_t packs_walk(const struct packs *packs, uint32_t from,
		    void (*call)(void *ctx, uint64_t id), void *ctx);

/* A sync in three steps, which covers all that was put before
 * packs_sync_begin(). Only one sync may run at a time. It needs no free space
 * or inode.
 *
 * packs_sync_begin() runs on the loop, and returns NULL if out of memory.
 * packs_sync_run() blocks, on any thread. packs_sync_end() runs on the loop and
 * frees the sync; if `err` is OK, it also removes compacted packs.
 *
 * If packs_sync_run() fails (IO, NOSPC, CORRUPT, NOMEM), some records are not
 * durable. packs_block_checkpoints() says so after packs_sync_end().
 */
struct packs_sync;
struct packs_sync *packs_sync_begin(struct packs *packs);
RFS_MUST_USE enum rfs_err packs_sync_run(struct packs_sync *sync);
void packs_sync_end(struct packs *packs, struct packs_sync *sync,
		    enum rfs_err err);

/* Returns true if no checkpoint is possible, because a sync could not make all
 * records durable now. That has two causes. After a failed sync,
 * packs_compact() must first copy the affected records to another pack. Or
 * writes of a record have been failing for some seconds. */
bool packs_block_checkpoints(const struct packs *packs);

/* Does one step of compaction: copies about bytes_max of live records out of
 * one pack. It also has the kernel read ahead for the next step. The emptied
 * pack is removed after the next sync.
 *
 * A pack is compacted if its sync failed, or if more than a fifth of it is
 * deleted data. On a nearly full disk, less deleted data is enough. Returns
 * false if there is no such pack, or no room for the copies.
 */
bool packs_compact(struct packs *packs, uint64_t bytes_max);

/* Returns how many additional bytes compaction must copy to keep pace with new
 * writes. The result covers the records that were put since the last call. */
uint64_t packs_take_debt_bytes(struct packs *packs);

/* Returns true if the disk is nearly full, and compaction is freeing space
 * without errors. */
bool packs_is_hurried(const struct packs *packs);

/* Returns true if a sync would free space, or write the index of a pack. */
bool packs_want_sync(const struct packs *packs);

void packs_usage(const struct packs *packs, struct packs_usage *usage);

/* The bytes that the compaction of packs is about to free. */
uint64_t packs_leaving_bytes(struct packs *packs);

#endif
