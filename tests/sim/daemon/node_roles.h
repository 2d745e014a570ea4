/* The roles of members under the simulator's option --roles. A data node keeps
 * file data, and a witness keeps only what a data node lacks. The product's
 * raftd/roles.c judges each change. Without that option, all members are data
 * nodes. The invariant:
 *
 *  data-majority  N1: at most half of the voters are witnesses in any log,
 *                 and no witness is to replace a data node
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_NODE_ROLES_H
#define RAFTFS_TESTS_SIM_DAEMON_NODE_ROLES_H

#include "common/config/config.h"
#include "tests/sim/node.h"

/* For RAFT_CHANGE_ABOUT, the last argument of changes_ask() is an enum role or
 * one of these. They begin and end an "excuse", during which a witness counts
 * towards a chunk's majority without keeping a copy. */
enum { NODE_ROLES_EXCUSE = ROLE_COUNT, NODE_ROLES_END_EXCUSE };

/* The members by role. Each set has a bit for each node's index. */
struct node_roles {
	/* nodes that keep file data, including those in keep_all */
	uint32_t data;
	uint32_t keep_all;
	/* The witnesses, including those in `excused`. A witness keeps only the
	 * file data that a data node lacks. */
	uint32_t witnesses;
	uint32_t excused;
};

/* Draws the roles of the cluster's first nodes, and of the nodes that may join.
 */
void node_roles_draw(struct world *world);

/* Puts the members' roles, as the node's log has them, into the configuration
 * of its storaged. */
void node_roles_configure(const struct node *node, struct config *config);

struct config_node node_roles_describe(const struct world *world,
				       const struct raft_member *member);

/* Return the roles as of the committed entry `index`, and as of the newest
 * committed entry. */
struct node_roles node_roles_at(const struct world *world, uint64_t index);
struct node_roles node_roles_now(const struct world *world);

/* Checks a change of the membership against the rules for roles and completes
 * it, as prepare() in raftd/configure.c does. The change then points into
 * `member`. Returns false if the change is refused. A node that was refused as
 * a new member asks as a data node next time. */
bool node_roles_prepare(struct node *node, struct raft_configure *change,
			struct raft_member *member);

/* Call it in raftd's periodic check. Returns RAFT_UNFIT_WITNESS if the node
 * should not lead because it is a witness, otherwise 0. A witness may be
 * "excused" from keeping copies of file data. On a leader, this function also
 * ends an excuse that is no longer needed. */
uint32_t node_roles_look(struct node *node);

void node_roles_check(const struct node *node,
		      const struct raft_membership *membership);

/* Before a witness drops chunks, it asks the data nodes whether they have them.
 * Returns true if this node's last such question is still valid, so that the
 * answers could make it drop chunks. A question becomes invalid when the node's
 * storaged restarts, or when the members change. */
bool node_roles_awaits_answers(const struct node *node);

#endif
