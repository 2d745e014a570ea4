/* A cluster of Raft cores with a simulated network, disks and clocks, for
 * tests.
 *
 * It is deterministic: one virtual time, one queue, and fixed delays of 1 ms
 * for a message and 0.1 ms for a disk write. Every decision that a core reports
 * is kept as a line "NODE: text". Each node's clock page shows the timeline of
 * the newest leader that the node follows, within 0.1 ms.
 *
 * After every step, CHECK() verifies:
 * - A term has at most one leader.
 * - Committed entries never change, and stamps strictly rise.
 * - Nobody may read by lease while a command is committed that the reader would
 *   not see and that is outside its limbo region. This includes a reader that
 *   outlives its raftd and has only its last view.
 * - No read is answered from before the commands that were committed when it
 *   was asked.
 * - The membership and lease settings that a core holds for a snapshot are
 *   those that were committed at that index.
 */
#ifndef RAFTFS_TESTS_UNIT_RAFTD_CLUSTER_H
#define RAFTFS_TESTS_UNIT_RAFTD_CLUSTER_H

#include <stdio.h>

#include "raftd/core/raft.h"

/* The time for which cluster_settle() runs the cluster. */
#define CLUSTER_STEP_NS INT64_C(10000000)

struct cluster;

struct cluster_options {
	uint32_t node_count;
	/* The shortest election timeout; 0 means 100 ms. Heartbeats are at
	 * least 20 ms apart. */
	int64_t election_timeout_ns;
	/* The longest election timeout; 0 means equal to election_timeout_ns.
	 */
	int64_t election_timeout_max_ns;
	int64_t heartbeat_idle_ns;
	/* The lease duration that all nodes are configured with at first. */
	int64_t lease_ns;
	uint64_t log_entries_max;
	uint32_t inflight_entries_max;
	bool unfounded; /* all disks are empty, as when a cluster begins */
	/* The assumed limit for the rates of raw clocks (rho). The simulated
	 * clocks differ by almost that much. */
	uint32_t max_rate_ppb;
};

/* Makes the cluster. Like all functions here, it aborts if memory runs out. The
 * election timeout of node 1 passes first, then that of node 2, and so on. */
struct cluster *cluster_create(const struct cluster_options *options);
void cluster_destroy(struct cluster *cluster);

int64_t cluster_now_ns(const struct cluster *cluster);
void cluster_run(struct cluster *cluster, int64_t ns);
void cluster_settle(struct cluster *cluster);

void cluster_propose(struct cluster *cluster, uint32_t node, const char *text);
void cluster_read(struct cluster *cluster, uint32_t node);
void cluster_needed(struct cluster *cluster, uint32_t node);
/* Adds a line to the output of cluster_take_lines(). It says what storaged sees
 * on the page that this node's raftd publishes in shared memory. */
void cluster_page(struct cluster *cluster, uint32_t node);
void cluster_peer_lost(struct cluster *cluster, uint32_t node, uint32_t peer);
/* Simulates the supervisor of `peer` after its raftd has died. It revokes the
 * lease that raftd has published, and tells `node` of the death. */
void cluster_death(struct cluster *cluster, uint32_t node, uint32_t peer);
/* Sends `node` a notice that `peer` died as leader of term_led, authenticated
 * as coming from `peer`. The notice need not be true. */
void cluster_notice(struct cluster *cluster, uint32_t node, uint32_t peer,
		    uint64_t term_led);
/* Gives the node a measured round-trip time to each of its peers. */
void cluster_rtt(struct cluster *cluster, uint32_t node,
		 enum raft_rtt_from from, int64_t rtt_ns);
/* Sets the round-trip time that the clock daemons of all nodes report from now
 * on. */
void cluster_exchange(struct cluster *cluster, int64_t rtt_ns);
/* From now on, cluster_slow() adds more_ns to the delay of each message.
 * cluster_blur() widens the node's interval for the cluster's time by more_ns.
 */
void cluster_slow(struct cluster *cluster, int64_t more_ns);
void cluster_blur(struct cluster *cluster, uint32_t node, int64_t more_ns);
/* Makes the link to the node slow: from now on, each log entry for it occupies
 * the link for entry_ns. The link begins idle. */
void cluster_thin(struct cluster *cluster, uint32_t node, int64_t entry_ns);
/* From now on, the node's disk needs sync_ns to make an entry durable. */
void cluster_disk(struct cluster *cluster, uint32_t node, int64_t sync_ns);
/* Makes the node's reading of the cluster's time wrong by wrong_ns, without
 * widening its error bound. */
void cluster_wrong_clock(struct cluster *cluster, uint32_t node,
			 int64_t wrong_ns);
/* Tells the node's Raft core why the node is unfit to lead. `unfit` has
 * RAFT_UNFIT_* flags. */
void cluster_host(struct cluster *cluster, uint32_t node, uint32_t unfit);
void cluster_transfer(struct cluster *cluster, uint32_t node, uint32_t to);
void cluster_force_transfer(struct cluster *cluster, uint32_t node,
			    uint32_t to);
/* Simulates an operator who rescues the cluster on this node, by declaring all
 * other nodes lost (RAFT_EV_RESCUE). */
void cluster_rescue(struct cluster *cluster, uint32_t node);
void cluster_filling(struct cluster *cluster, uint32_t node, bool filling);
void cluster_snapshot(struct cluster *cluster, uint32_t node);
/* Changes lease_ns in the node's configuration, also for later restarts. */
void cluster_lease(struct cluster *cluster, uint32_t node, int64_t lease_ns);
/* Asks a node to change the membership. cluster_last_proposal() gives its
 * answer. */
void cluster_configure(struct cluster *cluster, uint32_t node,
		       enum raft_change change, uint32_t member,
		       uint32_t replaces);
/* Adds a machine with the next number, which is not a member yet. */
void cluster_join(struct cluster *cluster);
void cluster_crash(struct cluster *cluster, uint32_t node);
/* The disk of a crashed node loses its entries after the index `after`. */
void cluster_rot(struct cluster *cluster, uint32_t node, uint64_t after);
/* cluster_image() copies the node's disk. cluster_restore() puts that copy back
 * while the node is crashed. Set `forks` if a majority thereby forgets
 * committed entries; that turns off the checks listed at the top of this
 * file. */
void cluster_image(struct cluster *cluster, uint32_t node);
void cluster_restore(struct cluster *cluster, uint32_t node, bool forks);
/* Empties the disk of a crashed node that was one of the cluster's first
 * members. */
void cluster_wipe(struct cluster *cluster, uint32_t node);
void cluster_restart(struct cluster *cluster, uint32_t node);
void cluster_link(struct cluster *cluster, uint32_t from, uint32_t to, bool up);
void cluster_isolate(struct cluster *cluster, uint32_t node, bool cut);
void cluster_clock(struct cluster *cluster, uint32_t node, bool usable);
void cluster_disrupt(struct cluster *cluster, uint32_t node);
/* The node wakes from a suspend of 1 s, which its clock daemon has not noticed
 * yet. */
void cluster_suspended(struct cluster *cluster, uint32_t node);
/* Drop this share of all messages from now on, by a seeded choice. */
void cluster_lossy(struct cluster *cluster, uint32_t percent, uint64_t seed);

bool cluster_has(const struct cluster *cluster, uint32_t node);
/* Returns NULL while the node is crashed. */
const struct raft *cluster_raft(const struct cluster *cluster, uint32_t node);
struct raft_view cluster_view(const struct cluster *cluster, uint32_t node);
/* Returns the highest index that any node has committed. */
uint64_t cluster_committed(const struct cluster *cluster);

/* Returns the leader, or 0 if no node leads. If several nodes think that they
 * lead, returns the one with the highest term. */
uint32_t cluster_leader(const struct cluster *cluster);

/* The node's last answer to a read or proposal; its id is 0 if there was none
 * yet. */
struct raft_read_done cluster_last_read(const struct cluster *cluster,
					uint32_t node);
struct raft_proposal_done cluster_last_proposal(const struct cluster *cluster,
						uint32_t node);
/* Counts of what all nodes have sent so far. */
uint64_t cluster_messages(const struct cluster *cluster);
uint64_t cluster_lazy_messages(const struct cluster *cluster);
uint64_t cluster_entries_sent(const struct cluster *cluster);

/* Returns the text lines about the cores' decisions since the last call. The
 * caller frees the result. */
char *cluster_take_lines(struct cluster *cluster);

#endif
