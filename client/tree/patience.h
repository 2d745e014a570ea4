/* Reads for commands that go through many files (STORAGE.md, E9j).
 *
 * A read waits until its time limit for a node or an object store that has its
 * data. After one read has waited in vain, the next reads of this process take
 * only data that is available at once. Any thread may call.
 */
#ifndef RAFTFS_CLIENT_TREE_PATIENCE_H
#define RAFTFS_CLIENT_TREE_PATIENCE_H

#include "client/lib/raftfs.h"

/* As raftfs_read(). IO also means that the data is not available at once;
 * raftfs_reason() says why. */
RFS_MUST_USE enum rfs_err patience_read(struct raftfs *fs, uint64_t ino,
					uint64_t offset, void *data,
					size_t bytes, size_t *got);

/* A read with this result has waited in vain. */
static inline bool patience_has_run_out(enum rfs_err err)
{
	return err == RFS_ERR_NO_QUORUM || err == RFS_ERR_TIMEDOUT;
}

#endif
