/* The simulated timesyncd around the real clock core: it sends the time
 * exchanges, runs their timeouts, and publishes the clock. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_HOST_H
#define RAFTFS_TESTS_SIM_CLOCK_HOST_H

#include "tests/sim/node.h"

void clock_host_start(struct world *world, struct node *node);
/* Call it when machines were added, so that timesyncd asks them too. */
void clock_host_reload(struct world *world, struct node *node);
void clock_host_stop(struct node *node);

/* Wakes the machine from a suspend; its raw clock goes on from raw_ns.
 * timesyncd notices the suspend up to 20 ms later. Until then, the
 * shared-memory pages keep their old content. */
void clock_host_woken(struct world *world, struct node *node, int64_t raw_ns);

/* Makes the raw clock jump by jump_ns. timesyncd notices that at once. If no
 * timesyncd runs, the readers of its shared-memory page notice it. */
void clock_host_disrupt(struct world *world, struct node *node,
			int64_t jump_ns);

/* Event handlers, one for each kind of event. */
void clock_host_tick(struct world *world, struct event *event);
void clock_host_epoch(struct world *world, struct event *event);
void clock_host_look(struct world *world, struct event *event);
void clock_host_request(struct world *world, struct event *event);
void clock_host_reply(struct world *world, struct event *event);
void clock_host_reference(struct world *world, struct event *event);
void clock_host_timeout(struct world *world, struct event *event);
void clock_host_wander(struct world *world, struct event *event);

#endif
