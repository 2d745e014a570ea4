/* Compares the chunks of two states.
 *
 * A node's evidence about its copies refers to the hashes in its state. A base
 * from a peer may stem from another history, which has used the same ids for
 * other data. Neither index nor term shows that (STORAGE.md E10a).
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
