/* Refuses the requests of a client that belongs to another cluster or history
 * (M10), before anything else looks at them. The decisions are those of
 * core/session/landmarks.h.
 */
#ifndef RAFTFS_STORAGED_REQUEST_FOREIGN_H
#define RAFTFS_STORAGED_REQUEST_FOREIGN_H

#include "storaged/core/machine.h"
#include "storaged/core/session/landmarks.h"
#include "storaged/request/request.h"

struct foreign {
	/* The owner sets these three before the first call. */
	struct state *state;
	struct read_barrier *read_barrier;
	void (*admitted)(struct request *request);

	struct landmarks landmarks;
};

/* Call it at the start, and after the state has skipped entries. */
void foreign_follow_state(struct foreign *foreign);

/* Call it for each applied entry, before any answer that depends on the entry
 * is sent. */
void foreign_follow_result(struct foreign *foreign,
			   const struct machine_result *result, uint64_t index,
			   uint64_t term);

/* Returns true if `lineage` replaces another lineage, as after a rescue. */
bool foreign_set_lineage(struct foreign *foreign, uint64_t lineage);

/* Refuses all further requests of this connection. */
void foreign_disown(struct client *client, enum landmarks_verdict verdict);

/* Answers the request, or passes it to admitted(), now or later. */
void foreign_check(struct foreign *foreign, struct request *request);

#endif
