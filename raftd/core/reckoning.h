/* Dead reckoning of cluster time: what a node knows of it without timesyncd.
 *
 * A reckoning is an interval for one timeline at one instant of the node's
 * steady clock: the raw clock plus the time that the machine slept. Only the
 * start of a new timeline uses it (CONSENSUS.md, I13). Leases never do, so a
 * reckoning may outlive the events that end a lease: a suspend, a disruption, a
 * restart of raftd.
 */
#ifndef RAFTFS_RAFTD_CORE_RECKONING_H
#define RAFTFS_RAFTD_CORE_RECKONING_H

#include "raftd/core/raft.h"

static inline bool reckoning_is_bounded(const struct raft_reckoning *reckoning)
{
	return reckoning->trust >= RAFT_TRUST_DOUBTED;
}

/* The greatest rates at which cluster time may fall behind this node's steady
 * clock, or run ahead of it. */
struct reckoning_rates {
	int64_t loss_ppb, gain_ppb;
};

/* Returns the reckoning (an interval for cluster time) advanced to a later
 * instant, steady_ns.
 *
 * The interval widens by `rates`, but only for config->holdover_ns; after that
 * its trust falls to DOUBTED. By then no node publishes the time of that
 * leader's clock any longer. A new leader starts at the interval's upper end.
 * So without this limit, a cluster that was off for a week would start two
 * minutes ahead.
 */
struct raft_reckoning reckoning_at(struct raft_reckoning reckoning,
				   int64_t steady_ns,
				   struct reckoning_rates rates,
				   const struct raft_config *config);

/* Lowers the trust from SURE to DOUBTED. Call it when this node's clock may
 * have missed some time, or jumped. */
void reckoning_doubt(struct raft_reckoning *reckoning);

/* Returns the better of two intervals for cluster time at the same instant. The
 * criteria are, in this order: having an upper bound, the later epoch, more
 * trust, and the smaller upper bound. If the intervals do not overlap, the
 * later one wins, unless the earlier one is more trustworthy. */
struct raft_reckoning reckoning_merge(struct raft_reckoning a,
				      struct raft_reckoning b);

/* Returns false if no correct node can have sent or stored this reckoning. */
bool reckoning_makes_sense(const struct raft_reckoning *reckoning);

#endif
