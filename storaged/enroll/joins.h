/* Answers hosts that join with a token (proto/token.h), on the storage port.
 *
 *	request -> read barrier -> raftd: the members -> REDEEM -> answer
 *					   a new node: REDEEM -> raftd: add it
 *-> BUSY
 *
 * A connection carries one request. Each step does only what is still missing,
 * so the host repeats its request, to any node, until it gets its
 * configuration. Nothing enters the log before the token and the node's
 * description have passed all checks (join_rules.h).
 */
#ifndef RAFTFS_STORAGED_ENROLL_JOINS_H
#define RAFTFS_STORAGED_ENROLL_JOINS_H

#include "proto/conn.h"
#include "storaged/runtime.h"

struct joins;

struct joins_deps {
	const struct runtime *rt;
	struct state *state;
	struct packs *packs;
	const struct snapshot_sizes *sizes;
	struct submit *submit;
	struct read_barrier *read_barrier;
	struct ticketing *ticketing;
	const struct roll *roll;
	struct bad_chunks_collect *collect;
};

/* Returns NULL if out of memory. */
struct joins *joins_new(const struct joins_deps *deps);
/* Ends the join requests that are already answered or wait for raftd. The other
 * requests end when the modules read_barrier and submit are stopped.
 * joins_stop() and joins_free() accept NULL. */
void joins_stop(struct joins *joins);
void joins_free(struct joins *joins);

/* Handles a new connection whose first frame is FRAME_JOIN_REQUEST. It is
 * called through links_kind.take_client. */
bool joins_take(struct joins *joins, struct conn *conn,
		const struct frame *frame);

#endif
