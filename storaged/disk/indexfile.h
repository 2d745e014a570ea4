/* The on-disk index of one pack (a file of many small chunks) that is no longer
 * appended to. It is in the file NNNNNNNN.index, and finds a record by its id.
 * All numbers are little-endian, and all sums are CRC32C.
 *
 *	counts	u32 each: live records, their data bytes, their bytes in the
 *		pack, sum of the bitmap, sum of these four
 *	head	u32 each: magic, version, pack number, pack length, blocks
 *		for each block: u64 first id, u64 last id, u32 entries, u32 sum
 *		u32 sum of the head
 *	bitmap	one bit for each entry; 1: the record is deleted
 *	entries	ascending by id: u64 id, u32 offset, u32 data bytes
 *
 * Opening reads only counts and head. Blocks also end at the largest gaps
 * between ids, so for most ids of other packs the head alone shows that they
 * are not here. Only counts and bitmap change, and they are written in place.
 *
 * Apart from deletions, the index can be rebuilt from the pack. CORRUPT from
 * any call means that the file is damaged, unreadable or gone: scan the pack.
 * NOMEM includes a lack of descriptors. Calls block, and log nothing.
 */
#ifndef RAFTFS_STORAGED_DISK_INDEXFILE_H
#define RAFTFS_STORAGED_DISK_INDEXFILE_H

#include "storaged/core/copies/id_spans.h"
#include "storaged/disk/packindex.h"

/* Totals over the records of one pack file that are not deleted. */
struct pack_counts {
	uint32_t records;
	uint32_t data_bytes;
	uint32_t bytes; /* space in the pack, with record heads and padding */
};

void pack_counts_add(struct pack_counts *counts, uint32_t data_bytes);
void pack_counts_remove(struct pack_counts *counts, uint32_t data_bytes);

/* --- any thread --- */

/* Writes the index file of the pack with this number. `places` has the location
 * of each record, and is sorted by id as a side effect. Errors: IO, NOSPC,
 * NOMEM. */
RFS_MUST_USE enum rfs_err indexfile_write(int dir_fd, uint32_t number,
					  uint64_t pack_bytes,
					  struct pack_place *places,
					  uint32_t count);

/* Removes the index file of the pack with this number. Returns false if the
 * file is still there. */
bool indexfile_remove(int dir_fd, uint32_t number);

struct indexfile_deletions;

/* Writes into an index file which of its records are deleted. It does not sync,
 * because a lost write only brings deleted records back. */
void indexfile_write_deletions(int dir_fd,
			       const struct indexfile_deletions *deletions);

/* --- one thread --- */

/* Makes a 1 MiB cache of recently read blocks, for all indexes in a directory.
 * Returns NULL if out of memory. Release the cache with free(). */
struct indexfile_cache *indexfile_cache_new(int dir_fd);

struct indexfile;

/* Opens the index file of the pack with this number, and fills *counts. Returns
 * CORRUPT if the index was made for a pack whose length was not pack_bytes. */
RFS_MUST_USE enum rfs_err indexfile_open(struct indexfile_cache *cache,
					 uint32_t number, uint64_t pack_bytes,
					 struct pack_counts *counts,
					 struct indexfile **index);
void indexfile_close(struct indexfile *index); /* may be NULL */

/* Returns false if `id` is certainly not in this index. Sets *span to a range
 * of ids around `id` that get the same answer. Reads nothing from the disk. */
bool indexfile_may_have(const struct indexfile *index, uint64_t id,
			struct id_span *span);

/* Finds a live record, and the number of its entry. Returns NOENT if there is
 * no such record. */
RFS_MUST_USE enum rfs_err indexfile_find(struct indexfile *index, uint64_t id,
					 struct pack_place *place,
					 uint32_t *entry);

/* Fills `places` with the locations of all records that are not deleted.
 * `count` must be the number of those records. */
RFS_MUST_USE enum rfs_err indexfile_list(struct indexfile *index,
					 struct pack_place *places,
					 uint32_t count);

/* Deletes a live record, in memory only. */
RFS_MUST_USE enum rfs_err indexfile_delete(struct indexfile *index,
					   uint32_t entry);

/* Returns a copy of the bitmap of deleted records, for
 * indexfile_write_deletions(), if many records were deleted since the last
 * copy. With `even_few`, one new deletion is enough. Otherwise returns NULL.
 * Release the copy with free(). */
struct indexfile_deletions *
indexfile_take_deletions(struct indexfile *index,
			 const struct pack_counts *counts, bool even_few);

#endif
