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
 * costs more. Twice as many heartbeats must then be late before a follower
 * gives its leader up.
 *
 * Clocks can only shorten the interval, and no timeout follows them (I12).
 *
 * Each message announces the interval. A follower waits for two of them in any
 * case, and does not learn a long one as a silence (detector.h).
 */
#ifndef RAFTFS_RAFTD_CORE_HEARTBEAT_H
#define RAFTFS_RAFTD_CORE_HEARTBEAT_H

#include "raftd/core/raft.h"

struct peer;

/* The leader: at a heartbeat, for the time until the next one. */
void heartbeat_choose(struct raft *raft);
/* The leader: an answer of a follower. May make the next heartbeat due. */
void heartbeat_hear(struct raft *raft, struct peer *peer,
		    const struct raft_message *reply);

/* The follower: a message of its leader, before the election timer is reset. */
void heartbeat_follow(struct raft *raft, int64_t interval_ns);
/* The follower: completes an answer. */
void heartbeat_tell(const struct raft *raft, struct raft_message *reply);

/* In force: as chosen, or as announced. Else what this node would begin with.
 */
struct raft_heartbeat heartbeat_now(const struct raft *raft);

/* Of so many heartbeats one is answered: `most`, or fewer if they are rare. */
uint32_t heartbeat_per_round(const struct raft *raft, uint32_t most);

#endif
