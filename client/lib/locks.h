/* Running an operation of core/lockcall.h on the calling thread. */
#ifndef RAFTFS_CLIENT_LIB_LOCKS_H
#define RAFTFS_CLIENT_LIB_LOCKS_H

#include "client/lib/core/lockcall.h"
#include "client/lib/raftfs.h"

/* Blocks until it has ended. The result is in the operation. */
void locks_run(struct raftfs *fs, struct lockcall *lockcall);

struct locks_event {
	uint64_t index; /* of the log; 0 at first, then left as it is */
	uint64_t ino;	/* 0: nothing happened */
	bool recalled;	/* the borrowed table of ino is wanted back; else a lock
			 * of it may have been granted */
};

/* Wait a second at most for the next event about locks of this program. */
RFS_MUST_USE enum rfs_err locks_next_event(struct raftfs *fs,
					   struct locks_event *event);

#endif
