/* The clients of the Raft scenarios. Each runs one operation at a time, and
 * retries it until it has an answer.
 *
 * A client opens a session before its first write. A write whose outcome is
 * unknown is retried with the same session and sequence number. Some clients
 * give up for ever: their write keeps an unknown outcome, and they come back
 * with a new session. Partitions between nodes do not affect clients, so a
 * deposed leader still hears them.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENTS_H
#define RAFTFS_TESTS_SIM_CLIENTS_H

#include "tests/sim/node.h"

/* The number of ordinary clients. The remaining slots up to NODE_CLIENTS are
 * for clients_probe(). */
#define CLIENTS_COUNT 6

/* Starts the clients; they run until clients_stop(). */
void clients_init(struct world *world);
void clients_stop(struct world *world);

/* Draws the one-way delay between a client and a node, in ns. */
int64_t clients_delay(struct world *world);

/* Starts the check that the cluster has recovered from the faults: one write
 * through any node, and one read on every node. */
void clients_probe(struct world *world);
bool clients_probes_done(const struct world *world);

/* Event handlers, one for each kind of event. */
void clients_next(struct world *world, struct event *event);
void clients_reply(struct world *world, struct event *event);
void clients_timeout(struct world *world, struct event *event);

#endif
