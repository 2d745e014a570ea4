/* The order in which children start and stop, and what the start of one child
 * means for the others. Pure. */
#ifndef RAFTFS_SUPERVISOR_CORE_ORDER_H
#define RAFTFS_SUPERVISOR_CORE_ORDER_H

#include <stdbool.h>

#include "supervisor/core/supervise.h"

/* The children in the order of starting: time, then consensus, then files. Last
 * come the optional services that only observe the others. */
enum order_child {
	ORDER_TIMESYNCD,
	ORDER_RAFTD,
	ORDER_OBJECTD, /* only if the configuration asks for it */
	ORDER_STORAGED,
	ORDER_GRPC,
	ORDER_MONITOR,
	ORDER_CHILDREN
};

/* Returns true if the node works without this child. The failure of such a
 * child only adds a line to the status. */
bool order_is_optional(enum order_child child);

/* The shared-memory pages and the socket pair that the supervisor makes for its
 * children. */
enum order_thing {
	ORDER_CLOCK_PAGE,
	ORDER_CONS_PAGE,
	ORDER_SHIFT_PAGE,
	ORDER_LINK, /* the stream between raftd and storaged */
	ORDER_THINGS
};

enum order_role {
	ORDER_NONE,
	ORDER_READER,
	/* The child writes the shared page. Each start of this child makes a
	 * new page, because the old page is sealed against new writable
	 * mappings. */
	ORDER_WRITER,
	/* The child has one end of the socket pair ORDER_LINK. Each start of
	 * such a child makes a new pair. */
	ORDER_END,
};

enum order_role order_role(enum order_child child, enum order_thing thing);

/* Returns true if each start of `child` needs a new instance of the shared page
 * or socket pair `thing`. The new instance then goes to all children that use
 * it. */
bool order_renews(enum order_child child, enum order_thing thing);

/* Returns the one child to stop now: the last in the order of starting that is
 * not down. Returns ORDER_CHILDREN when all are down. No other child waits for
 * the monitor to end. */
enum order_child
order_stop_next(const enum supervise_state states[ORDER_CHILDREN]);

enum order_health {
	ORDER_ALL_READY,
	ORDER_COMING_UP, /* some children start, or wait for a restart */
	/* Some children have crashed too often, and are not restarted. The
	 * others go on serving. */
	ORDER_DEGRADED,
	ORDER_STOPPED,
};

/* Returns the node's health from the states of its children. Optional children
 * are ignored. */
enum order_health
order_health(const enum supervise_state states[ORDER_CHILDREN]);

#endif
