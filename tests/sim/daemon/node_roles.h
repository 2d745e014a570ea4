/* The roles of members with --roles, and raftd's part in them: the product's
 * raftd/roles.c judges each change. Without that option, all are data nodes.
 *
 *  data-majority  N1: at most half of the voters are witnesses in any log,
 *                 and no witness is to replace a data node
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_NODE_ROLES_H
#define RAFTFS_TESTS_SIM_DAEMON_NODE_ROLES_H

#include "common/config/config.h"
#include "tests/sim/node.h"

/* For RAFT_CHANGE_ABOUT, the last argument of changes_ask() is an enum role or
 * one of these. */
enum { NODE_ROLES_EXCUSE = ROLE_COUNT, NODE_ROLES_END_EXCUSE };

/* Sets of members, with a bit for each node's index. */
struct node_roles {
	uint32_t data; /* includes keep_all */
	uint32_t keep_all;
	uint32_t witnesses; /* includes excused */
	uint32_t excused;
};

/* Draws the roles of the founders, and of the nodes that may join. */
void node_roles_draw(struct world *world);

/* Puts the roles of the node's log into the configuration of its storaged. */
void node_roles_configure(const struct node *node, struct config *config);

struct config_node node_roles_describe(const struct world *world,
				       const struct raft_member *member);

/* The roles at a committed entry, and at the newest one. */
struct node_roles node_roles_at(const struct world *world, uint64_t index);
struct node_roles node_roles_now(const struct world *world);

/* As prepare() in raftd/configure.c. The change then points into `member`.
 * Returns false if the change is refused. A refused joiner asks as a data node
 * next time. */
bool node_roles_prepare(struct node *node, struct raft_configure *change,
			struct raft_member *member);

/* For the regular check of a raftd. A leader ends a needless excuse. Returns
 * RAFT_UNFIT_WITNESS or 0. */
uint32_t node_roles_look(struct node *node);

void node_roles_check(const struct node *node,
		      const struct raft_membership *membership);

/* Returns true if answers to this node's last question could still let it drop
 * chunks. A question is void after a restart of its storaged, and after a
 * change of the members. */
bool node_roles_awaits_answers(const struct node *node);

#endif
