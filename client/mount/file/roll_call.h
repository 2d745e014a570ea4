/* Answers a roll call (raftfs locks): sends the notes of all files whose locks
 * have changed since the last one, and of all deleted files that are open.
 * It has a thread, because it may take longer than a renewal can wait. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_ROLL_CALL_H
#define RAFTFS_CLIENT_MOUNT_FILE_ROLL_CALL_H

#include "client/mount/base/worker_thread.h"
#include "client/mount/file/files.h"
#include "client/mount/lock/locks.h"

struct roll_call {
	struct locks *locks;
	struct files *files;
	struct worker_thread thread;
	_Atomic uint64_t index;
	/* The thread's own. */
	uint64_t answered_index;
	uint32_t failure_count;
};

void roll_call_init(struct roll_call *call, struct locks *locks,
		    struct files *files);

/* As session_guard.roll_call. */
void roll_call_answer(struct roll_call *call, uint64_t index);

#endif
