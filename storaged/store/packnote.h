/* A node's evidence about its chunks, so that a start need not look at all of
 * them. Each sync of the packs stores the note as it was when the sync began,
 * after the records are durable (STORAGE.md D15). */
#ifndef RAFTFS_STORAGED_STORE_PACKNOTE_H
#define RAFTFS_STORAGED_STORE_PACKNOTE_H

#include "storaged/core/copies/id_spans.h"

/* Without a stored note, all ids are unproven and the rest is zero. */
struct packnote {
	/* The node has each chunk with another id that it needs, as long as the
	 * object store keeps the mode that it got at this index, and the node
	 * its role. The role is in the upper two bits. */
	struct id_spans unproven;
	uint64_t store_mode_index;
	uint64_t chunk_file_bytes; /* as chunks_bytes() */
	int64_t swept_wall_ns;	   /* the end of the last sweep */
};

#endif
