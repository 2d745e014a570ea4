/* An in-memory hash table that finds a record in one pack (a file of many small
 * chunks) by the record's id.
 *
 * A full disk has no room for index files, and then every small file of the
 * cluster has an entry in such a table. So the entries lie in one flat array.
 * common/table.h would need more than twice the memory and time.
 */
#ifndef RAFTFS_STORAGED_DISK_PACKINDEX_H
#define RAFTFS_STORAGED_DISK_PACKINDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

struct pack_place {
	uint64_t id;
	uint32_t pack;
	uint32_t offset; /* offset of the record's head in the pack */
	uint32_t bytes;	 /* length of the record's data; 0 in an empty slot */
};

/* Open addressing with linear probing, at most 3/4 full. */
struct packindex {
	struct pack_place *slots;
	size_t slot_count; /* a power of two, or 0 */
	size_t used;
};

void packindex_fini(struct packindex *index);

/* Inserts or replaces a place. Fails with NOMEM. */
RFS_MUST_USE enum rfs_err packindex_set(struct packindex *index,
					const struct pack_place *place);

/* Returns the location of the record with this id, or NULL. The pointer is
 * valid until the index changes. */
const struct pack_place *packindex_find(const struct packindex *index,
					uint64_t id);

bool packindex_remove(struct packindex *index, uint64_t id);

void packindex_sort_by_offset(struct pack_place *places, size_t count);

#endif
