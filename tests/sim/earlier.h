/* Makes a Raft core act like a release before 0.18.0, by changing the messages
 * that it sends and receives. Such a release knows no "promises", the answers
 * by which followers renew the leader's lease (raftd/core/renewal.h). */
#ifndef RAFTFS_TESTS_SIM_EARLIER_H
#define RAFTFS_TESTS_SIM_EARLIER_H

#include "raftd/core/raft.h"

static inline void earlier_send(struct raft_message *m)
{
	if (m->type == RAFT_MSG_VOTE) {
		m->vote.promises = false;
	} else if (m->type == RAFT_MSG_VOTE_REPLY) {
		m->vote_reply.promise_age_ns = 0;
	} else if (m->type == RAFT_MSG_APPEND) {
		m->append.renewal_ns = 0;
	} else if (m->type == RAFT_MSG_APPEND_REPLY) {
		m->append_reply.promises = false;
		m->append_reply.renewal_ns = 0;
	}
}

static inline void earlier_receive(struct raft_message *m)
{
	if (m->type == RAFT_MSG_VOTE)
		/* The earlier release votes at once, even while a lease runs
		 * that it has helped to renew (G10). The present core votes at
		 * once only if the request has `promises` set, which says that
		 * the candidate knows about renewals. So set that flag. */
		m->vote.promises = true;
	else
		earlier_send(m);
}

#endif
