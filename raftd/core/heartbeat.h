/* The interval of heartbeats (CONSENSUS.md U-10).
 *
 * Network: each follower reports its patience, the election timeout that its
 * round trips give. The interval is a fifth of the least patience, the leader's
 * included, and at least heartbeat_min. A follower that has reported none yet
 * gets a short interval (rtt_heartbeat_ns()).
 *
 * Clocks: the interval is halved while a voter has no error bound, or one that
 * is wider than the interval and a fifth of its patience. That voter has no
 * election slot (slots.c), so an election may collide and a false suspicion
 * costs more. With half the interval, twice as many heartbeats must be late
 * before a follower gives its leader up.
 *
 * Clocks can only shorten the interval, and no timeout depends on them (I12).
 *
 * Each message announces the interval. A follower always waits for at least two
 * intervals, and does not count a long interval as a silence (detector.h).
 */
#ifndef RAFTFS_RAFTD_CORE_HEARTBEAT_H
#define RAFTFS_RAFTD_CORE_HEARTBEAT_H

#include "raftd/core/raft.h"

struct peer;

/* The leader calls this at each heartbeat, to choose the time until the next
 * heartbeat. */
void heartbeat_choose(struct raft *raft);
/* Records the election timeout and the clock's error bound from a follower's
 * answer. This may make the next heartbeat due at once. */
void heartbeat_hear(struct raft *raft, struct peer *peer,
		    const struct raft_message *reply);

/* Records the heartbeat interval that the leader announced. A follower calls
 * this for each message of its leader, before it resets the election timer. */
void heartbeat_follow(struct raft *raft, int64_t interval_ns);
/* A follower adds two values to its answer: the election timeout computed from
 * its measured round trips, and its clock's error bound. */
void heartbeat_tell(const struct raft *raft, struct raft_message *reply);

/* Returns the interval in force: the one that this leader chose, or that our
 * leader announced. Without either, returns the interval that this node would
 * begin with. */
struct raft_heartbeat heartbeat_now(const struct raft *raft);

/* Returns the number of heartbeats after which the leader asks its followers
 * for an answer. The number is `most`, or less if the heartbeat interval is
 * long. */
uint32_t heartbeat_per_round(const struct raft *raft, uint32_t most);

#endif
