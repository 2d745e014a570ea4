/* Counts quorums. A quorum is a majority of the voters and, in a joint
 * membership, also a majority of the previous voters (thesis 4.3).
 *
 * Positions are those in raft_membership.members: by id, ascending. Learners
 * have a position too, but never count.
 */
#ifndef RAFTFS_RAFTD_CORE_MEMBERS_H
#define RAFTFS_RAFTD_CORE_MEMBERS_H

#include <stdbool.h>
#include <stdint.h>

#include "raftd/core/raft.h"

#define MEMBERS_NONE UINT32_MAX

struct members {
	uint32_t ids[RAFT_NODES_MAX]; /* ascending */
	uint32_t count;
	uint32_t voters; /* one bit per position */
	uint32_t before; /* the previous voters, as bits; 0 if not joint */
};

void members_load(struct members *members,
		  const struct raft_membership *membership);

/* Position of a node among the members, or MEMBERS_NONE. */
uint32_t members_position(const struct members *members, uint32_t id);

/* Returns true if this member votes. In a joint membership, both the old and
 * the new voters do. */
bool members_votes(const struct members *members, uint32_t position);
uint32_t members_voter_count(const struct members *members);

/* Returns true if node `id` is the only voter. */
bool members_is_alone(const struct members *members, uint32_t id);

/* Takes one value per member position, and returns the highest value that a
 * quorum has reached. */
uint64_t members_reached(const struct members *members, const uint64_t *values);

/* Returns true if the members whose bit (1 << position) is set form a
 * quorum. */
bool members_is_quorum(const struct members *members, uint32_t bits);

/* members_text() writes the ids for the given bits into `text`, such as "1,2",
 * and returns `text`. */
#define MEMBERS_TEXT_MAX (RAFT_NODES_MAX * 11 + 1)
const char *members_text(const struct members *members, uint32_t bits,
			 char text[MEMBERS_TEXT_MAX]);

#endif
