/* Less work where no client waits (CONSENSUS.md U-8, U-9).
 *
 * A node is idle when none of its clients has needed the log for a while. A
 * follower says so in each answer, and then gets commit indexes lazily.
 *
 * When all nodes are idle and have the whole log, the cluster rests:
 *
 *	        a heartbeat announces          all have answered it
 *	awake ------------------------> dozing --------------------> resting
 *	  ^                              |  ^     the next heartbeat   | |
 *	  |                              |  '--------------------------' |
 *	  '------------------------------'-------------------------------'
 *	       a client on any node, a lost link, a missing answer
 *
 * The time of a rest does not count as silence. A follower that gets a client
 * tells all nodes, and their timeouts run from then on. So that client waits no
 * longer for a new leader than if the old one had failed at its request.
 *
 * Only timing depends on this.
 */
#ifndef RAFTFS_RAFTD_CORE_IDLE_H
#define RAFTFS_RAFTD_CORE_IDLE_H

#include "raftd/core/raft.h"

enum idle_phase { IDLE_AWAKE, IDLE_DOZING, IDLE_RESTING };

struct idle {
	int64_t needed_raw_ns; /* when a client last needed the log */
	/* A follower's: */
	bool told; /* the last answer said "idle" */
	/* The leader's: */
	enum idle_phase phase;
	uint64_t round; /* that announced the rest */
	int64_t until_raw_ns;
};

/* A client needed the log of late, or may read by a lease. */
bool idle_has_clients(const struct raft *raft);

bool idle_is(const struct raft *raft);

/* A client of this node needs the log. */
void idle_end(struct raft *raft);

/* Any message of a peer, before it is handled. */
void idle_hear(struct raft *raft, const struct raft_message *message);

/* The follower has heard its leader, and has reset its election timer. */
void idle_follow(struct raft *raft, int64_t rest_ns);

/* The leader: before an event; at a heartbeat. */
void idle_excuse_peers(struct raft *raft);
void idle_heartbeat(struct raft *raft);

/* The leader, before messages are sent. True: the rest is over, and a heartbeat
 * must say so now. */
bool idle_advance(struct raft *raft);

/* How much later than usual the leader's next message may come. */
int64_t idle_rest_ns(const struct raft *raft);

#endif
