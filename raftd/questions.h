/* Forwards questions that only the leader can answer, and returns its answers.
 *
 *	raftfs(1) -> control socket -> this raftd -> leader's raftd
 *	          <-                <-            <-
 *
 * A question is forwarded only once. If the node that gets it does not lead,
 * that node says so.
 */
#ifndef RAFTFS_RAFTD_QUESTIONS_H
#define RAFTFS_RAFTD_QUESTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "proto/control_server.h"
#include "raftd/peers.h"

#define QUESTIONS_MAX	   16u
#define QUESTIONS_LIMIT_NS (1500 * NS_PER_MS)

struct questions {
	struct question {
		uint64_t id; /* 0 if this slot is free */
		uint32_t node;
		struct control_question *held;
		int64_t until_raw_ns;
	} waiting[QUESTIONS_MAX];
	uint64_t last_id;
};

/* Forwards the request to the leader. After OK, the answer comes later. After
 * an error, *reason says why the request was not sent. */
RFS_MUST_USE enum rfs_err
questions_pass_on(struct questions *questions, struct control_server *server,
		  struct peers *peers, uint32_t leader,
		  const DistributedFs__ControlRequest *request,
		  const char **reason);

/* Handlers for peers_events: a node has answered, or its link has broken. */
void questions_done(struct questions *questions, uint32_t node,
		    const DistributedFs__PeerControlDone *done);
void questions_lost(struct questions *questions, uint32_t node);

/* Answers each question that has waited for QUESTIONS_LIMIT_NS with the error
 * UNKNOWN, since the leader may have acted on it. */
void questions_expire(struct questions *questions, int64_t now_raw_ns);

#endif
