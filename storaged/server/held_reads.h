/* Decides whether a request may see inodes that another session holds or
 * guards, and tells its client to wait (rules H1, H25 and H26, MOUNT.md). */
#ifndef RAFTFS_STORAGED_SERVER_HELD_READS_H
#define RAFTFS_STORAGED_SERVER_HELD_READS_H

#include "storaged/peer/members.h"
#include "storaged/request/recalls.h"
#include "storaged/request/request.h"
#include "storaged/server/space.h"

struct held_reads {
	struct recalls *recalls;
	const struct members *members;
	const struct space_deps *space;
};

/* Returns true if the read must wait for another session, because of an inode
 * that `ask` names. An intact delegation is recalled. If the wait has no time
 * limit, request->awaited says for whom. If the read may see an old state
 * instead of waiting, request->shows_old is set. */
RFS_MUST_USE bool held_reads_must_wait(const struct held_reads *reads,
				       struct request *request, struct kv *kv,
				       const struct delegations_ask *ask);

/* Ends a request that has had no effect, and that waits for request->awaited.
 * The client sends it again. If may_know is false, the client has not shown its
 * right to the inode. It then learns no name, and its wait is not recorded. */
void held_reads_defer(const struct held_reads *reads, struct request *request,
		      struct kv *kv, bool may_know);

#endif
