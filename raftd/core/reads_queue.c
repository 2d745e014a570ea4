/* Keeps the queue of waiting read requests, oldest first, and answers them. */
#include "raftd/core/internal.h"

#include <string.h>

#include "common/check.h"

struct raft_read_done *reads_done(struct raft *raft, uint64_t id,
				  enum rfs_err err, uint64_t index,
				  bool by_lease)
{
	CHECK(raft->read_done_count < RAFT_READS_MAX + 1);
	if (err != RFS_ERR_OK)
		raft_story(raft, "no read  %s", rfs_err_name(err));
	raft->reads_done[raft->read_done_count] = (struct raft_read_done){
		.id = id,
		.err = err,
		.index = index,
		.by_lease = by_lease,
	};
	return &raft->reads_done[raft->read_done_count++];
}

/* Answers a read: to our own host, or to the follower that asked. */
void reads_answer(struct raft *raft, uint32_t from, uint64_t id,
		  enum rfs_err err, uint64_t index, bool by_lease)
{
	const bool in_limbo = index > raft->commit_index;

	if (from == raft->config.self) {
		reads_done(raft, id, err, index, by_lease)->limbo_term =
			in_limbo ? raft->term : 0;
		return;
	}

	struct raft_message *reply =
		raft_send(raft, RAFT_MSG_READ_INDEX_REPLY, from);

	reply->read_index_reply.id = id;
	reply->read_index_reply.err = err;
	reply->read_index_reply.index = index;
	reply->read_index_reply.in_limbo = in_limbo;
	readers_grant(raft, reply);
}

struct read *reads_push(struct raft *raft, uint32_t from, uint64_t id)
{
	if (raft->read_count == RAFT_READS_MAX)
		return NULL;

	struct read *read = &raft->reads[raft->read_count++];

	*read = (struct read){.id = id, .from = from};
	return read;
}

void reads_pop(struct raft *raft, uint32_t count)
{
	raft->read_count -= count;
	memmove(raft->reads, raft->reads + count,
		raft->read_count * sizeof(*raft->reads));
}

void reads_expire(struct raft *raft)
{
	uint32_t count = 0;

	while (count < raft->read_count &&
	       raft->reads[count].until_raw_ns <= raft->now.raw_ns)
		reads_done(raft, raft->reads[count++].id, RFS_ERR_NOT_LEADER, 0,
			   false);
	reads_pop(raft, count);
}

void reads_fail(struct raft *raft)
{
	uint32_t count = raft->read_count;

	raft->read_count = 0;
	for (uint32_t i = 0; i < count; i++)
		reads_answer(raft, raft->reads[i].from, raft->reads[i].id,
			     RFS_ERR_NOT_LEADER, 0, false);
}

int64_t reads_deadline_ns(const struct raft *raft)
{
	if (raft->read_count == 0 || raft->role == RAFT_LEADER)
		return RAFT_NEVER;
	return raft->reads[0].until_raw_ns;
}
