/* Two effects that any part of the core may cause: sending a message, and
 * advancing the commit index. */
#include "raftd/core/internal.h"

#include <string.h>

#include "common/check.h"

struct raft_message *raft_send(struct raft *raft, enum raft_message_type type,
			       uint32_t to)
{
	if (raft->send_count == RAFT_SEND_MAX) {
		raft->counters.messages_dropped++;
		raft->send_count--;
	}

	struct raft_message *m = &raft->send[raft->send_count++];

	memset(m, 0, sizeof(*m));
	m->type = type;
	m->from = raft->config.self;
	m->to = to;
	m->term = raft->term;
	m->lineage = raft->founding.state.lineage;
	return m;
}

void raft_set_commit(struct raft *raft, uint64_t index)
{
	if (index <= raft->commit_index)
		return;
	CHECK(index <= log_last_index(&raft->log));
	raft->commit_index = index;
	raft_story(raft, "commit %llu", (unsigned long long)index);
}
