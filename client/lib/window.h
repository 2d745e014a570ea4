/* Reads a part of one window (RAFTFS_WINDOW_BYTES) of a file, together with the
 * version and size that a cache needs. */
#ifndef RAFTFS_CLIENT_LIB_WINDOW_H
#define RAFTFS_CLIENT_LIB_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/lent.h"
#include "client/lib/link.h"
#include "client/lib/raftfs.h"

struct window_answer {
	/* A lent chunk, which the caller frees; NULL if `data` has the
	 * bytes. */
	struct lent *lent;
	const void *data;
	size_t got; /* less than asked only at the end of the file */
	/* The file's version and size when it had this content; 0 from a node
	 * of an earlier release. */
	uint64_t version;
	uint64_t file_bytes;
};

enum window_flag {
	/* Accept a lent chunk instead of data. Each takes a file descriptor. */
	WINDOW_LEND = 1 << 0,
	/* Fail with BUSY instead of waiting for the object store. */
	WINDOW_NO_WAIT = 1 << 1,
	WINDOW_FIRST = 1 << 2,	 /* as `first` in struct call */
};

/* Memory for the data. If `spare` is set, the data may end up in that buffer
 * instead; see struct wire_sink. */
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
