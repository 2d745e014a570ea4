/* References outside the cluster, as peers of the core.
 *
 * UTC is a timeline with an epoch of its own, which no node carries. Each NTP
 * server is a peer with a proven interval for UTC. So is the host's clock, if
 * another daemon keeps it.
 *
 * The interval of most references has the authority that the leader's claim has
 * in other epochs (core/select.h). The other nodes, and our own extrapolation,
 * only pass on what references said. So they can confirm or widen that
 * interval, but cannot outvote it (core/utc.h).
 *
 * References count only if most of those that answer agree (RFC 5905, section
 * 11.2). Otherwise the nodes are in holdover together. So it takes three
 * servers to outvote one liar. A host's own clock is one reference, and is
 * checked against the clocks of the other nodes.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_REFERENCE_H
#define RAFTFS_TIMESYNCD_CORE_REFERENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/select.h"

/* The epoch number that marks a clock as UTC. Other epochs are Raft terms, or
 * numbers that standalone nodes choose; all of those are lower. */
#define REFERENCE_EPOCH (UINT64_C(1) << 62)

/* The peer ids of references are above those of nodes: first the host's clock,
 * then server 1, 2, ... */
#define REFERENCE_SYSTEM_ID 2000000u
#define REFERENCE_SERVER_ID(number) (2000000u + (number))

static inline int reference_is_id(uint32_t id)
{
	return id >= REFERENCE_SYSTEM_ID;
}

/* The limit for a round trip if the setting utc_at_any_rtt lifts max_rtt. It
 * equals the longest timeout, so no answer exceeds it. */
#define REFERENCE_RTT_MAX_NS (60 * NS_PER_SEC)

/* After so many requests in a row without a usable answer, a reference has no
 * vote. */
#define REFERENCE_SILENT_MISSES 3u

/* The state of the references, apart from the times that they tell. All fields
 * but `least` have one bit for each peer index. */
struct reference_roll {
	/* References that have no usable answer now, but have not yet missed
	 * enough requests to count as silent. They count as votes against the
	 * references that agree, so that the first answer to arrive does not
	 * decide alone. This does not apply if one of the agreeing references
	 * is in `trusted`. */
	uint32_t awaited;
	/* References without an answer that always count as votes against those
	 * that agree. There are two kinds. The first kind is not asked, because
	 * another node asks it for us. The second kind has fallen silent, and
	 * no other reference has answered since. */
	uint32_t resting;
	/* References that have answered before, and are silent now. */
	uint32_t lost;
	/* References that agreed with the majority last time. */
	uint32_t trusted;
	/* References that a majority has contradicted. They do not become the
	 * majority when the other references fall silent. */
	uint32_t outvoted;
	uint32_t least;	   /* The least number of references that must agree. */
};

/* Finds the interval on which a majority of the references agrees. Picks the
 * agreeing reference with the narrowest interval, stores the majority's
 * interval in its element of `voices`, and returns its index. Without a
 * majority, returns -1 and marks all references as not heard. gap_ns is
 * peer_gap_ns of struct timesync_config, which is above 0 only for references.
 */
int reference_choose(struct select_voice *voices, const int64_t *gap_ns,
		     uint32_t count, const struct reference_roll *roll);

/* Checks the reference voices[chosen] against the nodes that have answered. The
 * reference must have answered too, and has one vote like a node. If most of
 * them agree on an interval that the reference contradicts, returns that
 * interval. Otherwise returns an empty interval. */
struct interval reference_opposition(const struct select_voice *voices,
				     const int64_t *gap_ns, uint32_t count,
				     int chosen);

/* Returns true if this host's wall clock, the reference voices[host], is not to
 * be believed. That voice must have `heard` set.
 *
 * Every other node follows the wall clock of its own host, so its answer has
 * the same weight as our wall clock. Our wall clock is not believed if most of
 * the nodes that answer agree on another time.
 *
 * `disrupted` means that our time has just jumped, perhaps because of this
 * clock. The clock is then believed only if a majority of all nodes agrees with
 * it.
 */
bool reference_denies_host(const struct select_voice *voices,
			   const int64_t *gap_ns, uint32_t count, int host,
			   bool disrupted);

/* No server is asked more often than this. core/polling.h has further limits
 * for public servers. */
#define REFERENCE_SERVER_GAP_NS (2 * NS_PER_SEC)
/* The least time between two readings of the host's clock. A reading costs only
 * one system call. */
#define REFERENCE_SYSTEM_GAP_NS (NS_PER_SEC / 4)

#endif
