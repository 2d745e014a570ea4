/* The poll for recalls, and the pauses around it. */
#include "client/mount/core/recall.h"

#include <sys/param.h>

#define RETRY_NS (100 * NS_PER_MS)
/* The node repeats a recall at once while the return is under way. */
#define REPEATED_NS (10 * NS_PER_MS)

void recall_request(const struct recall *recall,
		    DistributedFs__FileRequest *request)
{
	request->op = DISTRIBUTED_FS__FILE_OP__OP_LOCK_EVENTS;
	if (recall->kind == RECALL_HOLDS)
		request->flags = DISTRIBUTED_FS__EVENTS_FLAG__EVENTS_HOLDS;
	else if (recall->kind == RECALL_LEASE)
		request->flags = DISTRIBUTED_FS__EVENTS_FLAG__EVENTS_LEASE;
	else if (recall->kind == RECALL_FILES)
		request->flags = DISTRIBUTED_FS__EVENTS_FLAG__EVENTS_FILES;
	else
		request->cookie = recall->index;
}

int64_t recall_heard(struct recall *recall, enum rfs_err err,
		     const DistributedFs__FileReply *reply,
		     struct recall_notice *notice)
{
	const uint64_t before = recall->recalled;

	*notice = (struct recall_notice){.object = 0};
	if (err != RFS_ERR_OK)
		return RETRY_NS;
	if (recall->kind != RECALL_LOCKS) {
		notice->object = reply->value;
		notice->recalled = reply->value != 0;
		notice->wanted = reply->locks_ino;
	} else {
		notice->object = reply->locks_ino;
		notice->recalled = reply->locks_lent;
		recall->index = reply->raft_index;
	}
	/* A lease keeps its number, and its listener waits for each return. */
	if (recall->kind == RECALL_LEASE)
		return 0;
	recall->recalled = notice->recalled ? notice->object : 0;
	if (recall->kind == RECALL_FILES && notice->wanted != 0)
		recall->recalled = notice->wanted;
	return before != 0 && before == recall->recalled ? REPEATED_NS : 0;
}

int64_t recall_pause_ns(struct recall_pause *pause, int64_t held_ns)
{
	const int64_t wanted_ns =
		held_ns > pause->max_ns ? 0 : 2 * pause->last_ns;

	pause->last_ns = MIN(MAX(wanted_ns, pause->min_ns), pause->max_ns);
	return pause->last_ns;
}
