/* Answers a roll call, by which `raftfs locks` asks all mounts about their
 * files. The mount sends a note for each file whose locks have changed since
 * the last roll call, and for each deleted file that is open. A separate thread
 * sends the notes, because sending them could otherwise delay the session's
 * renewal for too long. */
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

/* Makes the thread answer the roll call with this log index. Does not block.
 * This implements the hook session_guard.roll_call. */
void roll_call_answer(struct roll_call *call, uint64_t index);

#endif
