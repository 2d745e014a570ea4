/* Handles the requests of "raftfs invite" and "raftfs client" on the control
 * socket.
 *
 * Each request first waits until this node has applied all earlier changes
 * (read barrier). It is answered once this node has applied the request's own
 * log command. The answer BUSY tells the caller to ask again shortly.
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
	/* The control server is closed, so its held requests must not be
	 * answered. */
	bool has_stopped;
};

bool inviting_takes(DistributedFs__ControlKind kind);

/* Takes a request from the control server's answer callback (control_answer).
 * It keeps the request open, and answers it later. */
void inviting_answer(struct inviting *inviting, struct control_server *server,
		     const DistributedFs__ControlRequest *request);

#endif
