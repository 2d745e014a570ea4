/* A table of small chunks that came in Raft log entries, and wait in memory
 * because the disk has no room for them. Only for packs.c.
 *
 * No checkpoint may cover the log entry of such a chunk (STORAGE.md D4), so the
 * entry stays in the log. The size limit of the log therefore also limits this
 * table. No call does I/O.
 */
#ifndef RAFTFS_STORAGED_DISK_UNWRITTEN_H
#define RAFTFS_STORAGED_DISK_UNWRITTEN_H

#include "common/bytes.h"
#include "common/table.h"
#include "storaged/core/copies/id_spans.h"

struct unwritten {
	struct table_link link;
	uint64_t id;
	uint64_t since_tick;
	uint32_t bytes;	 /* length of the record's data */
	uint8_t image[]; /* the record in the format of packrecord.h */
};

/* Adds a record with a copy of `data`. The table must not yet have a record
 * with this id. */
void unwritten_add(struct table *table, uint64_t id, struct bytes data,
		   uint64_t tick);

/* Removes and frees the record with this id. Returns false if there is none. */
bool unwritten_remove(struct table *table, uint64_t id);
void unwritten_fini(struct table *table);

/* Returns the lowest and the highest id; for an empty table, UINT64_MAX and
 * 0. */
struct id_span unwritten_span(const struct table *table);

#endif
