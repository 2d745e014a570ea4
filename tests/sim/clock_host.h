/* timesyncd around its core: exchanges, timeouts, the clock page. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_HOST_H
#define RAFTFS_TESTS_SIM_CLOCK_HOST_H

#include "tests/sim/node.h"

void clock_host_start(struct world *world, struct node *node);
/* Call it when machines were added, so that timesyncd asks them too. */
void clock_host_reload(struct world *world, struct node *node);
void clock_host_stop(struct node *node);

/* The machine wakes: its raw clock goes on from raw_ns. timesyncd notices when it
 * looks, up to 20 ms later; until then the pages are as they were. */
void clock_host_woken(struct world *world, struct node *node, int64_t raw_ns);

/* The raw clock jumps by jump_ns. That is noticed at once; if no timesyncd
 * runs, the page's readers notice it. */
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
