/* Refuses the requests of a client that has talked to another cluster, or has
 * seen log entries that this cluster's log lacks (rule M10). The check comes
 * before all other handling of a request. core/session/landmarks.h makes the
 * decisions. */
#ifndef RAFTFS_STORAGED_REQUEST_FOREIGN_H
#define RAFTFS_STORAGED_REQUEST_FOREIGN_H

#include "storaged/core/machine.h"
#include "storaged/core/session/landmarks.h"
#include "storaged/request/request.h"
#include "storaged/runtime.h"

struct foreign {
	/* The owner sets these four before the first call. */
	const struct runtime *rt;
	struct state *state;
	struct read_barrier *read_barrier;
	void (*admitted)(struct request *request);

	struct landmarks landmarks;
};

/* Loads the landmarks from the state. Landmarks are selected log entries. By
 * comparing them, the node detects a client that has seen a different log. Call
 * it at the start, and after a snapshot has replaced the state. */
void foreign_follow_state(struct foreign *foreign);

/* Call it for each applied entry, before any answer that depends on the entry
 * is sent. */
void foreign_follow_result(struct foreign *foreign,
			   const struct machine_result *result, uint64_t index,
			   uint64_t term);

/* Sets the random number that identifies this cluster. Returns true if it
 * replaces a different number, as after an operator has rescued the cluster
 * from the loss of its majority. */
bool foreign_set_lineage(struct foreign *foreign, uint64_t lineage);

/* Refuses all further requests of this connection. */
void foreign_disown(struct client *client, enum landmarks_verdict verdict);

/* Refuses the request if its client belongs to another cluster or history.
 * Otherwise passes it to foreign->admitted(). Either may happen now or later.
 */
void foreign_check(struct foreign *foreign, struct request *request);

#endif
