/* Answers a roll call, by which `raftfs locks` asks all mounts about their
 * files. The mount sends a note for each file whose locks have changed since
 * the last roll call, and for each deleted file that is open. This has its own
 * thread, because it may take longer than the session's renewal can wait. */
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
	/* Only the thread uses the remaining fields. */
	uint64_t answered_index;
	uint32_t failure_count;
};

void roll_call_init(struct roll_call *call, struct locks *locks,
		    struct files *files);

/* Implements the hook session_guard.roll_call. */
void roll_call_answer(struct roll_call *call, uint64_t index);

#endif
