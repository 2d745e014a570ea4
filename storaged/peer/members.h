/* The members of the cluster as storaged sees them: one value, replaced as a
 * whole by cluster_set_members().
 *
 * At first the members are the configuration's nodes, all as voters. From the
 * first LocalMembers on, they are what raftd reports. A chunk counts as stored
 * when a majority of the voters has it. During a joint configuration, it needs
 * a majority of the old and of the new voters (STORAGE.md F1). A learner counts
 * only in the place of a witness (N9).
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
	uint64_t lineage; /* the cluster's lineage; a rescue changes it */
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

/* Are copies of new data on `set` enough? See common/holders.h. */
bool members_hold(const struct members *members, uint32_t set);
struct holders members_holders(const struct members *members);

/* Returns the set with only this node, or the empty set if it is not a
 * member. */
uint32_t members_bit(const struct members *members, uint32_t id);

/* Returns ROLE_DATA for a node that is not a member. */
enum role members_role(const struct members *members, uint32_t id);
bool members_is_witness(const struct members *members, uint32_t id);

/* These return sets of members. During a joint configuration, both old and new
 * voters count as voters. */
uint32_t members_witnesses(const struct members *members);
uint32_t members_excused(const struct members *members);
uint32_t members_data_voters(const struct members *members);

#endif
