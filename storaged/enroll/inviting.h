/* The requests of "raftfs invite" and "raftfs client" on the control socket.
 *
 * Each request passes the read barrier, so it sees all earlier changes, and is
 * answered once this node has applied its command. The answer BUSY means: ask
 * again in a moment.
 */
#ifndef RAFTFS_STORAGED_ENROLL_INVITING_H
#define RAFTFS_STORAGED_ENROLL_INVITING_H

#include "proto/control_server.h"
#include "storaged/runtime.h"

struct inviting {
	const struct runtime *rt;
	struct state *state;
	const struct members *members;
	struct submit *submit;
	struct read_barrier *read_barrier;
	struct ticketing *ticketing;
	const struct roll *roll;
	bool has_stopped; /* the control server is gone, with its questions */
};

bool inviting_takes(DistributedFs__ControlKind kind);

/* Call it from control_answer. It holds the request, and answers it later. */
void inviting_answer(struct inviting *inviting, struct control_server *server,
		     const DistributedFs__ControlRequest *request);

#endif
