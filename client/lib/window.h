/* Reading a part of one window of a file, with what a cache of it must know. */
#ifndef RAFTFS_CLIENT_LIB_WINDOW_H
#define RAFTFS_CLIENT_LIB_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/lent.h"
#include "client/lib/link.h"
#include "client/lib/raftfs.h"

struct window_answer {
	struct lent *lent; /* the caller's; NULL: there is data */
	const void *data;
	size_t got; /* less than asked only at the end of the file */
	/* The file as it was when this was its content; 0: a node of an earlier
	 * version did not say. */
	uint64_t version;
	uint64_t file_bytes;
};

enum window_flag {
	WINDOW_LEND = 1 << 0,	 /* a chunk will do; one file descriptor each */
	WINDOW_NO_WAIT = 1 << 1, /* BUSY instead of a wait for the store */
	WINDOW_FIRST = 1 << 2,	 /* as `first` in struct call */
};

/* Memory for the data. With a spare, the data may be there afterwards, as in
 * struct wire_sink. */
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
