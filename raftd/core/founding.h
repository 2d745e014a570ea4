/* Founding: a cluster begins once, and a founder that loses its disk is
 * noticed.
 *
 * A founder is a node that raftfs.conf names when the cluster begins. A founder
 * whose disk is empty cannot tell whether it is new or has lost a log, and with
 * it votes and acknowledged entries. The other founders can:
 *
 *	fresh ---- all others answered; none is founded ----> marked
 *	  |						        |
 *	  |			all others answered "marked", or  |
 *	  |			one is founded in our lineage	  v
 *	  '--- somebody is founded ----> shut out	     founded: votes
 *
 * Each mark is durable before another node hears of it. So once a node votes,
 * every founder has a mark on its disk, and a founder without a mark has lost
 * its disk. That founder is shut out: it neither votes nor takes entries under
 * its id again.
 *
 * A fresh founder may be marked although others are marked already. Votes and
 * acknowledgements count only with a quorum of founded nodes. While less than a
 * majority of disks is lost, one node of that quorum still answers "founded",
 * and every founder is asked before a mark is written. A crash at any moment
 * changes nothing: phases are durable and never go back.
 *
 * The lineage is a number that tells clusters apart. If the other founders have
 * begun a new cluster, an old disk that comes back must not count as part of
 * it. Every fresh founder draws a random number, and the greatest becomes the
 * lineage. If a founder is already marked, its lineage wins over the drawn
 * numbers. If crashes have left marks with different lineages, the greatest
 * wins.
 *
 * The single founder of a cluster asks nobody. Nodes that join a cluster take
 * the lineage of the first leader they hear.
 */
#ifndef RAFTFS_RAFTD_CORE_FOUNDING_H
#define RAFTFS_RAFTD_CORE_FOUNDING_H

#include "raftd/core/raft.h"

/* The answer of another founder (a node that the cluster begins with) to this
 * node's present question about its phase. */
struct founding_answer {
	bool heard;
	enum raft_founding_phase phase;
	/* The random number that identifies the cluster, according to the
	 * founder that has answered. That founder has either stored the number
	 * or proposes it. */
	uint64_t lineage;
	/* Founders ask each other for their phase, and number these questions.
	 * This is the number of the last question from this founder; 0 if it
	 * asked none. */
	uint64_t its_round;
};

struct founding {
	struct raft_founding state;
	/* The random number that this node proposes as the cluster's name
	 * (lineage). */
	uint64_t number;
	/* The number of the present question. It is random, so answers to a
	 * question from before a restart do not match. */
	uint64_t round;
	int64_t ask_again_raw_ns;
	bool shut_out;
	/* in the order of raft_config.members */
	struct founding_answer answers[RAFT_NODES_MAX];
};

/* Begins to ask the other founders, unless this node may vote already. Call it
 * after raft->founding.state was loaded from the disk. */
void founding_start(struct raft *raft);

/* Draws a new random number as the cluster's name (lineage), and enters the
 * given phase. */
void founding_renew(struct raft *raft, enum raft_founding_phase phase);

/* May this node vote, stand and take entries? */
bool founding_is_done(const struct raft *raft);

/* Handles a RAFT_MSG_FOUNDING from any node. */
void founding_receive(struct raft *raft, const struct raft_message *message);

/* Returns true if a message other than RAFT_MSG_FOUNDING comes from this node's
 * cluster. A joining node adopts the cluster of the first leader that it hears.
 */
bool founding_admits(struct raft *raft, const struct raft_message *message);

/* Call it after every event. Enters the next phase if the answers allow that,
 * or else repeats the question when it is due. */
void founding_advance(struct raft *raft);

/* Returns the raw time at which founding_advance() must ask again; RAFT_NEVER
 * if no answer is awaited. */
int64_t founding_deadline_ns(const struct raft *raft);

/* Does this node still wait for an answer of that founder? */
bool founding_awaits(const struct raft *raft, uint32_t id);

#endif
