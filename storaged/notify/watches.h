/* Answers OP_WATCH, by which a client asks for recent file changes, from this
 * node's journal of changes.
 *
 * A request names a position in the journal. The answer has the changes after
 * that position; if there are none, an empty answer comes within a second. The
 * node keeps nothing for a client between requests, so a slow client costs no
 * memory and can continue at any node.
 *
 * A position from another cluster is refused (rule W4). So is a position that a
 * remote client got while another directory was exported to it (rule X11). The
 * index of names (core/journal/nameindex.h) is freed a minute after the last
 * request.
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

/* Call it when log entries were applied. The waiting requests then look for new
 * changes. */
void watches_wake(struct watches *watches);

#endif
