/* Runs a lock operation (core/lockcall.h) on the calling thread. */
#ifndef RAFTFS_CLIENT_LIB_LOCKS_H
#define RAFTFS_CLIENT_LIB_LOCKS_H

#include "client/lib/core/lockcall.h"
#include "client/lib/raftfs.h"

/* Blocks until the operation has ended. The result is in *lockcall. */
void locks_run(struct raftfs *fs, struct lockcall *lockcall);

#endif
