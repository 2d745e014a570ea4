/* Reads file data, together with the file's version and size, which a cache
 * needs. One read covers at most one "window": a piece of the file of
 * RAFTFS_WINDOW_BYTES. */
#ifndef RAFTFS_CLIENT_LIB_WINDOW_H
#define RAFTFS_CLIENT_LIB_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/lent.h"
#include "client/lib/link.h"
#include "client/lib/raftfs.h"

struct window_answer {
	/* An open chunk file from the node, from which the caller reads the
	 * data itself. The caller frees it. NULL if `data` has the bytes. */
	struct lent *lent;
	const void *data;
	/* The number of bytes read; less than requested only at the end of the
	 * file. */
	size_t got;
	/* The file's version and size when it had this content. */
	uint64_t version;
	uint64_t file_bytes;
};

enum window_flag {
	/* The node may answer with an open chunk file instead of the data. Each
	 * such answer takes a file descriptor. */
	WINDOW_LEND = 1 << 0,
	/* Fail with BUSY instead of waiting for the object store. */
	WINDOW_NO_WAIT = 1 << 1,
	/* The read does not wait for this client's earlier unsent changes. */
	WINDOW_FIRST = 1 << 2,
};

/* Memory that receives the data of a read. If `spare` is set, large data may be
 * returned in that buffer instead, which saves a copy (struct wire_sink). */
struct window_room {
	void *data;
	size_t bytes; /* at most RAFTFS_WINDOW_BYTES */
	struct link_buffer *spare;
};

/* flags: bits of enum window_flag. */
RFS_MUST_USE enum rfs_err window_read(struct raftfs *fs, uint64_t ino,
				      uint64_t offset, struct window_room room,
				      unsigned int flags,
				      struct window_answer *answer);

#endif
