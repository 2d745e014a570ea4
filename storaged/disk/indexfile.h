/* The index of one sealed pack, in the file NNNNNNNN.index. All numbers are
 * little-endian, and all sums are CRC32C.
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

/* The live records of a pack. */
struct pack_counts {
	uint32_t records;
	uint32_t data_bytes;
	uint32_t bytes; /* including heads and padding */
};

void pack_counts_add(struct pack_counts *counts, uint32_t data_bytes);
void pack_counts_remove(struct pack_counts *counts, uint32_t data_bytes);

/* --- any thread --- */

/* Sorts the places by id, and writes the file. Errors: IO, NOSPC, NOMEM. */
RFS_MUST_USE enum rfs_err indexfile_write(int dir_fd, uint32_t number,
					  uint64_t pack_bytes,
					  struct pack_place *places,
					  uint32_t count);

/* Returns false if the file is still there. */
bool indexfile_remove(int dir_fd, uint32_t number);

/* indexfile_write_deletions() does not sync, because a lost write only brings
 * deleted records back. */
struct indexfile_deletions;
void indexfile_write_deletions(int dir_fd,
			       const struct indexfile_deletions *deletions);

/* --- one thread --- */

/* Makes a 1 MiB cache of recently read blocks, for all indexes in a directory.
 * Returns NULL if out of memory. Release the cache with free(). */
struct indexfile_cache *indexfile_cache_new(int dir_fd);

struct indexfile;

/* Returns CORRUPT if the index was made for a pack of another length. */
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

/* Lists the live records. `count` must be their number. */
RFS_MUST_USE enum rfs_err indexfile_list(struct indexfile *index,
					 struct pack_place *places,
					 uint32_t count);

/* Deletes a live record, in memory only. */
RFS_MUST_USE enum rfs_err indexfile_delete(struct indexfile *index,
					   uint32_t entry);

/* Returns a copy of the deletions if many of them are new, or with `even_few`
 * if any is new. Otherwise returns NULL. Release the copy with free(). */
struct indexfile_deletions *
indexfile_take_deletions(struct indexfile *index,
			 const struct pack_counts *counts, bool even_few);

#endif
