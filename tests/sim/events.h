/* Passes each event of the simulator to its handler, in the simulated process
 * that it belongs to. */
#ifndef RAFTFS_TESTS_SIM_EVENTS_H
#define RAFTFS_TESTS_SIM_EVENTS_H

struct world;
struct event;

/* Serve the event. If its process is paused, keep it for later; if the process
 * is dead, drop it. */
void events_serve(struct world *world, struct event *event);

#endif
