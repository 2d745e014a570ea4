/* A small summary of which chunks this node is known to have, called the note.
 * With it, storaged need not look at every chunk when it starts.
 *
 * Each sync of the pack files first makes their records durable. It then saves
 * the note as it was when that sync began (STORAGE.md D15).
 */
#ifndef RAFTFS_STORAGED_DISK_PACKNOTE_H
#define RAFTFS_STORAGED_DISK_PACKNOTE_H

#include "storaged/core/copies/id_spans.h"

/* If no note is saved on disk, `unproven` covers all chunk ids, and the other
 * fields are zero. */
struct packnote {
	/* The ids of the chunks that this node may lack. The node has all other
	 * chunks that it needs.
	 *
	 * Which chunks it needs depends on the object store's mode and on the
	 * node's role. So `unproven` is valid only while both match
	 * store_mode_index. That field has the log index at which the mode was
	 * set, and the role in its upper two bits.
	 */
	struct id_spans unproven;
	uint64_t store_mode_index;
	/* total size of the chunk files (chunks_bytes()) */
	uint64_t chunk_file_bytes;
	/* Wall-clock time at which the last sweep (search for unused chunks)
	 * ended. */
	int64_t swept_wall_ns;
};

#endif
