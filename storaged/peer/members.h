/* The members of the cluster as storaged sees them: one value, replaced as a
 * whole by cluster_set_members().
 *
 * It begins as the configuration's nodes, all of them voters; from the first
 * LocalMembers on it is what raftd says. A chunk counts as stored when a
 * majority of the voters has it, while two sets rule jointly a majority of each
 * (STORAGE.md F1). A learner counts only in the place of a witness (N9).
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
	bool voter;	   /* of the set that rules, or is to rule */
	bool voter_before; /* joint: of the set it replaces */
	bool is_joining;   /* a learner that votes once it has caught up */
};

struct members {
	uint64_t index; /* of the entry that brought it; 0: the configuration */
	uint64_t lineage; /* of the cluster; a rescue changes it */
	bool joint;
	uint32_t count;
	struct member list[CONFIG_NODES_MAX];
};

void members_from_config(struct members *members, const struct config *config);

/* INVALID: it does not say of everyone how to reach and know it; *members is
 * as it was. */
RFS_MUST_USE enum rfs_err
members_from_message(struct members *members,
		     const DistributedFs__LocalMembers *message);

/* NULL: not one of them. Valid until the next change. */
const struct member *members_find(const struct members *members, uint32_t id);

/* Are those in `set` (a bit for each place in the list) enough to decide? */
bool members_decide(const struct members *members, uint32_t set);

/* Are copies of new data on `set` enough? See common/holders.h. */
bool members_hold(const struct members *members, uint32_t set);
struct holders members_holders(const struct members *members);

/* The set of one node; empty if it is no member. */
uint32_t members_bit(const struct members *members, uint32_t id);

/* A node that is no member has ROLE_DATA. */
enum role members_role(const struct members *members, uint32_t id);
bool members_is_witness(const struct members *members, uint32_t id);

/* These return sets. The voters are those of both sets. */
uint32_t members_witnesses(const struct members *members);
uint32_t members_excused(const struct members *members);
uint32_t members_data_voters(const struct members *members);

#endif
