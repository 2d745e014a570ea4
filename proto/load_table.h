/* Sums of requests by client, user, program and path, in bounded memory.
 *
 * A source is one program of one user on one client. If a source has too many
 * paths, the paths with little load are added to their directories, the deepest
 * first. So a busy file keeps its row, and a walk over a million files becomes
 * the row of their tree. With too many sources, the source with the least load
 * is merged into a source without a name. No request is lost in either case.
 *
 * Not thread-safe. A zeroed table is empty.
 */
#ifndef RAFTFS_PROTO_LOAD_TABLE_H
#define RAFTFS_PROTO_LOAD_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/load.pb-c.h"

#define LOAD_SOURCES_MAX 64u
#define LOAD_ROWS_MAX	 192u /* rows in one message */
#define LOAD_NAME_BYTES	 64u
#define LOAD_PATH_BYTES	 256u

#define LOAD_NO_USER UINT32_MAX
#define LOAD_OTHERS  "(others)" /* the program name of the merged source */

struct load_table {
	struct load_source *sources[LOAD_SOURCES_MAX];
	uint32_t count;
	DistributedFs__Load message;
	DistributedFs__LoadRow *listed[LOAD_ROWS_MAX];
};

static inline void load_row_count(DistributedFs__LoadRow *row, bool is_change,
				  uint64_t bytes)
{
	*(is_change ? &row->writes : &row->reads) += 1;
	*(is_change ? &row->write_bytes : &row->read_bytes) += bytes;
}

/* Adds the counts of `row` to the table, and keeps no pointer into `row`. The
 * row's path is absolute, or "" if it is not known. If memory is lacking, the
 * row is dropped. */
void load_table_add(struct load_table *table,
		    const DistributedFs__LoadRow *row);

/* Returns the table as a protobuf message, which is valid until the table
 * changes or moves in memory. */
DistributedFs__Load *load_table_message(struct load_table *table);

/* Frees all rows. */
void load_table_clear(struct load_table *table);

#endif
