/* Helps tests to put files into different blocks of 1,024 inode numbers. The
 * cluster takes back (recalls) a mount's right to cache inodes for a whole
 * block at once. So files that are to be recalled one by one need a block each.
 */
#ifndef RAFTFS_TESTS_SYSTEM_PROGRAMS_BLOCKS_H
#define RAFTFS_TESTS_SYSTEM_PROGRAMS_BLOCKS_H

#include <unistd.h>

#include "client/lib/session.h"
#include "storaged/core/command.h"

#define BLOCK_INODES 1024

/* Runs the call as a change. Returns its log index, or 0 if it failed. */
static inline uint64_t blocks_commit(struct raftfs *fs, struct call *call)
{
	uint64_t index = 0;

	call->mutation = true;
	if (session_run(fs, call) == RFS_ERR_OK)
		index = call->reply->raft_index;
	call_fini(call);
	return index;
}

/* Uses up a block of inode numbers in three commits. It takes a delegation (the
 * exclusive right to change a directory) of an empty directory, reserves the
 * numbers for it, and returns the delegation. */
static inline bool blocks_skip(struct raftfs *fs, uint64_t empty_dir)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_HOLD_LEASED);
	call.request.ino = empty_dir;
	const uint64_t hold = blocks_commit(fs, &call);

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_HOLD_NUMBERS);
	call.request.target_ino = hold;
	call.request.length = BLOCK_INODES;
	if (blocks_commit(fs, &call) == 0)
		return false;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_BATCH);
	call.request.target_ino = hold;
	call.request.flags = COMMAND_HOLD_END;
	return blocks_commit(fs, &call) != 0;
}

#endif
