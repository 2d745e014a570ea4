/* Dead reckoning of cluster time: what a node knows of it without timesyncd.
 *
 * A reckoning is an interval for one timeline at one instant of the node's
 * steady clock: the raw clock plus the time that the machine slept. Only the
 * start of a new timeline uses it (CONSENSUS.md, I13). Leases never do, so it
 * may outlive what ends a lease: a suspend, a disruption, a restart of raftd.
 */
#ifndef RAFTFS_RAFTD_CORE_RECKONING_H
#define RAFTFS_RAFTD_CORE_RECKONING_H

#include "raftd/core/raft.h"

static inline bool reckoning_is_bounded(const struct raft_reckoning *reckoning)
{
	return reckoning->trust >= RAFT_TRUST_DOUBTED;
}

/* A timeline may lose or gain so much on the steady clock. */
struct reckoning_rates {
	int64_t loss_ppb, gain_ppb;
};

/* The same at a later instant of the steady clock. It widens by the rates, only
 * for config->holdover_ns: no page shows the timeline after that, and a cluster
 * that stood for a week should not start two minutes ahead. Then it is doubted.
 */
struct raft_reckoning reckoning_at(struct raft_reckoning reckoning,
				   int64_t steady_ns,
				   struct reckoning_rates rates,
				   const struct raft_config *config);

/* The steady clock may have missed some time, or jumped. */
void reckoning_doubt(struct raft_reckoning *reckoning);

/* The better of two reckonings of the same instant: the one that is bounded,
 * of the later epoch, sure, lower. If they contradict each other, the later
 * time holds, unless the earlier one is more trustworthy. */
struct raft_reckoning reckoning_merge(struct raft_reckoning a,
				      struct raft_reckoning b);

/* False: no correct node has sent or stored this. */
bool reckoning_makes_sense(const struct raft_reckoning *reckoning);

#endif
