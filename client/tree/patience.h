/* Reads file data for commands that go through many files, so that they do not
 * wait anew for each unreachable file (STORAGE.md, E9j).
 *
 * Normally a read waits until its time limit for the node or object store that
 * has its data. After one read has timed out, the later reads of this process
 * take only data that is available at once. Any thread may call.
 */
#ifndef RAFTFS_CLIENT_TREE_PATIENCE_H
#define RAFTFS_CLIENT_TREE_PATIENCE_H

#include "client/lib/raftfs.h"

/* Reads like raftfs_read(), but waits for unreachable data only until one read
 * of this process has timed out. After that, such data gives IO at once, and
 * raftfs_reason() says why. */
RFS_MUST_USE enum rfs_err patience_read(struct raftfs *fs, uint64_t ino,
					uint64_t offset, void *data,
					size_t bytes, size_t *got);

/* Returns true if a read with this error has waited for its data without
 * getting it. */
static inline bool patience_has_run_out(enum rfs_err err)
{
	return err == RFS_ERR_NO_QUORUM || err == RFS_ERR_TIMEDOUT;
}

#endif
