/* Compares the chunks of two copies of the replicated state.
 *
 * A node remembers which chunks on its disk match the hashes in its state. A
 * state from a peer may stem from another history of the cluster, which has
 * used the same chunk ids for other data. Neither log index nor term shows
 * that, so the hashes must be compared (STORAGE.md E10a).
 */
#ifndef RAFTFS_STORAGED_DISK_CHUNK_DIFF_H
#define RAFTFS_STORAGED_DISK_CHUNK_DIFF_H

#include "storaged/core/copies/id_spans.h"

/* Adds to *ids the chunks of the new state that the old state lacks, or has
 * with another hash. After an error it adds all ids. The paths are LMDB files
 * that nobody writes meanwhile. Blocks; any thread. */
void chunk_diff_find(const char *old_path, const char *new_path,
		     struct id_spans *ids);

#endif
