/* Saves work on nodes where no client waits (CONSENSUS.md U-8, U-9).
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
 * tells all nodes, and their timeouts run from then on. If the leader failed
 * during the rest, that client waits no longer than if the leader had failed
 * when the request arrived.
 *
 * Resting affects only timing, never safety.
 */
#ifndef RAFTFS_RAFTD_CORE_IDLE_H
#define RAFTFS_RAFTD_CORE_IDLE_H

#include "raftd/core/raft.h"

enum idle_phase { IDLE_AWAKE, IDLE_DOZING, IDLE_RESTING };

struct idle {
	int64_t needed_raw_ns; /* when a client last needed the log */
	/* Used by a follower. */
	bool told; /* this follower's last answer said that it is idle */
	/* Used by the leader. */
	enum idle_phase phase;
	/* The leader numbers its rounds of heartbeats. This is the round in
	 * which it announced that its next heartbeat will come late. */
	uint64_t round;
	int64_t until_raw_ns;
};

/* Returns true if a client needed the log lately, or may read by a lease. */
bool idle_has_clients(const struct raft *raft);

bool idle_is(const struct raft *raft);

/* Ends this node's idle state. Call it when a client of this node needs the
 * log. */
void idle_end(struct raft *raft);

/* Notes whether the sender is idle. On a follower, a message from any node but
 * the leader ends the idle state. Call it for each message of a peer, before
 * the message is handled. */
void idle_hear(struct raft *raft, const struct raft_message *message);

/* A follower calls this after it has heard its leader and reset its election
 * timer. The leader has announced that its next heartbeat may come rest_ns
 * late. An idle follower delays its election timer by that time. */
void idle_follow(struct raft *raft, int64_t rest_ns);

/* A rest is an announced pause of heartbeats. The leader calls
 * idle_excuse_peers() before each event, so that a rest does not count as
 * silence of its peers. It calls idle_heartbeat() at each heartbeat, to begin,
 * continue or end a rest. */
void idle_excuse_peers(struct raft *raft);
void idle_heartbeat(struct raft *raft);

/* The leader calls this before it sends messages. Returns true if a pause of
 * heartbeats (rest) must end, and a heartbeat must announce that now. */
bool idle_advance(struct raft *raft);

/* How much later than usual the leader's next message may come. */
int64_t idle_rest_ns(const struct raft *raft);

#endif
