/* The members of the cluster as storaged sees them. cluster_set_members()
 * replaces the list as a whole.
 *
 * At first the members are the nodes of raftfs.conf, all as voters. After
 * raftd's first LocalMembers message, they are what raftd reports.
 *
 * A chunk counts as stored when a majority of the voters has it. During a Raft
 * joint configuration, it needs a majority of the old voters and of the new
 * voters (STORAGE.md F1). A learner's copy counts only in place of a witness, a
 * voter that normally keeps no file data (rule N9).
 */
#ifndef RAFTFS_STORAGED_PEER_MEMBERS_H
#define RAFTFS_STORAGED_PEER_MEMBERS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/config/config.h"
#include "common/holders.h"
#include "proto/local.pb-c.h"

struct member {
	struct config_node node;
	/* A voter; during a joint configuration, one of the new voters. */
	bool voter;
	bool voter_before; /* one of the old voters of a joint configuration */
	bool is_joining;   /* a learner that votes once it has caught up */
};

struct members {
	/* The log index of this membership; 0 if it comes from the
	 * configuration. */
	uint64_t index;
	/* The random number that identifies the cluster. It changes when an
	 * operator rescues the cluster after the loss of its majority. */
	uint64_t lineage;
	bool joint;
	uint32_t count;
	struct member list[CONFIG_NODES_MAX];
};

void members_from_config(struct members *members, const struct config *config);

/* Returns INVALID, and leaves *members unchanged, if the message does not say
 * for each member how to reach and authenticate it. */
RFS_MUST_USE enum rfs_err
members_from_message(struct members *members,
		     const DistributedFs__LocalMembers *message);

/* Returns NULL if `id` is not a member. The result is valid until the members
 * change. */
const struct member *members_find(const struct members *members, uint32_t id);

/* Returns true if the members in `set` form a quorum. A set has a bit for each
 * place in the list. */
bool members_decide(const struct members *members, uint32_t set);

/* Returns true if copies on the members in `set` are enough for new file data
 * to count as safely stored. `set` has a bit for each position in the list.
 * common/holders.h has the rule. */
bool members_hold(const struct members *members, uint32_t set);
struct holders members_holders(const struct members *members);

/* Returns a mask with only the bit for the position of node `id` in the list,
 * or 0 if that node is not a member. */
uint32_t members_bit(const struct members *members, uint32_t id);

/* Returns the role of node `id`, which says what file data the node keeps.
 * Returns ROLE_DATA for a node that is not a member. */
enum role members_role(const struct members *members, uint32_t id);
bool members_is_witness(const struct members *members, uint32_t id);

/* These return masks with a bit for each position in the list. A witness keeps
 * only the file data that a data node lacks. An excused witness counts towards
 * a chunk's majority without keeping a copy. During a joint configuration, both
 * old and new voters count as voters. */
uint32_t members_witnesses(const struct members *members);
uint32_t members_excused(const struct members *members);
uint32_t members_data_voters(const struct members *members);

#endif
