/* Records of log entries that wait in memory for room in a pack. Only for
 * packs.c.
 *
 * No checkpoint passes such a record (STORAGE.md D4), so the limit of the log
 * is also the limit of this table. No call does I/O.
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

/* Copies the data. The table must not have the id. */
void unwritten_add(struct table *table, uint64_t id, struct bytes data,
		   uint64_t tick);

/* Returns false if the table does not have the id. */
bool unwritten_remove(struct table *table, uint64_t id);
void unwritten_fini(struct table *table);

/* Returns the lowest and the highest id; for an empty table, UINT64_MAX and
 * 0. */
struct id_span unwritten_span(const struct table *table);

#endif
