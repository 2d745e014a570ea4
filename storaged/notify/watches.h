/* Answers OP_WATCH from the journal.
 *
 * A request names a position, and is answered with the changes after it, or
 * with none after a second at most. The node keeps nothing for a watcher
 * between requests, so a slow watcher costs no memory and any node can
 * continue. A position of another cluster is refused (W4), and so is a position
 * that a remote client got while its export had another root (X11). The index
 * of names (core/journal/nameindex.h) is freed a minute after the last request.
 */
#ifndef RAFTFS_STORAGED_NOTIFY_WATCHES_H
#define RAFTFS_STORAGED_NOTIFY_WATCHES_H

#include "storaged/runtime.h"
#include "storaged/request/request.h"

/* The most requests of one remote client that may wait at a node. Further
 * requests get LIMIT. */
#define WATCHES_PER_CLIENT 256u

struct watches;

struct watches_deps {
	const struct runtime *rt;
	struct state *state;
	struct read_barrier *read_barrier;
	struct ticketing *ticketing;
};

/* Returns NULL if out of memory. */
struct watches *watches_new(const struct watches_deps *deps);

/* Fails the waiting requests. Accepts NULL. */
void watches_free(struct watches *watches);

void watches_start(struct watches *watches, struct request *request);

/* Call it when entries were applied. */
void watches_wake(struct watches *watches);

#endif
