/* A node's evidence about its chunks, so that a start need not look at all of
 * them. Each sync of the packs stores the note as it was when the sync began,
 * after the records are durable (STORAGE.md D15). */
#ifndef RAFTFS_STORAGED_DISK_PACKNOTE_H
#define RAFTFS_STORAGED_DISK_PACKNOTE_H

#include "storaged/core/copies/id_spans.h"

/* Without a stored note, all ids are unproven and the rest is zero. */
struct packnote {
	/* The node has every chunk that it needs, except perhaps those with an
	 * id in `unproven`. That holds while the object store's mode and the
	 * node's role stay the same. store_mode_index has the log index at
	 * which that mode was set, and the role in its upper two bits. */
	struct id_spans unproven;
	uint64_t store_mode_index;
	uint64_t chunk_file_bytes; /* as chunks_bytes() */
	int64_t swept_wall_ns;	   /* when the last sweep ended */
};

#endif
