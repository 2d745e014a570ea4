/* Requests about the members, which any node forwards to the leader. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_MEMBERS_H
#define RAFTFS_CLIENT_CLI_ADMIN_MEMBERS_H

#include "client/cli/cli.h"
#include "health/collect.h"

/* One request that only a leader can answer (MEMBERS, CONFIGURE, TRANSFER), to
 * the first raftd of `nodes` that knows one. While there is no leader it is
 * asked again, for limit_ns at most. *reply as from collect_one(). */
RFS_MUST_USE enum rfs_err
members_ask(const struct collect_nodes *nodes,
	    const DistributedFs__ControlRequest *request, int64_t limit_ns,
	    DistributedFs__ControlReply **reply);

/* By name or number; NULL: not a member. */
const DistributedFs__MemberStatus *
members_named(const DistributedFs__MembersStatus *members, const char *name);
const DistributedFs__MemberStatus *
members_by_id(const DistributedFs__MembersStatus *members, uint32_t id);

/* Its name, or "?". */
const char *members_name(const DistributedFs__MemberStatus *member);

enum role members_role_of(const DistributedFs__MemberStatus *member);

/* CLI_OK: the cluster's version allows roles. Otherwise it has said why not. */
RFS_MUST_USE int members_check_roles(const struct cli *cli, const char *what,
				     const struct collect_nodes *nodes);

/* By the collected status of any storaged; this needs no leader. NULL: all
 * members have the default role, or no storaged has answered. */
const DistributedFs__MemberRole *
members_find_role(const struct collect_nodes *nodes, const char *name);
bool members_has_witness_role(const struct collect_nodes *nodes,
			      const char *name);

/* "voter", "learner (joins)", ... */
const char *members_kind(const DistributedFs__MembersStatus *members,
			 const DistributedFs__MemberStatus *member);

/* "raftfs: WHAT: text: reason" on stderr; the exit code for err. */
int members_fail(const char *what, enum rfs_err err,
		 const DistributedFs__ControlReply *reply);

/* How its members are reached; false: it cannot be a node's description. */
bool members_describe(const DistributedFs__MemberStatus *member,
		      struct config_node *node);

/* members rescue, argv[0] being that word. */
int members_rescue(struct cli *cli, int argc, char **argv);

/* members add|remove|replace|promote|update|role|one-copy, argv[0] being that
 * word. */
int members_change(struct cli *cli, int argc, char **argv);

/* The same for who has the description at hand: take that node in, and wait
 * until it votes. */
int members_add_node(struct cli *cli, const struct config_node *node);
int members_remove_node(struct cli *cli, const char *name);

/* As "members remove" and "members update --key", without the final line. */
int members_remove_checked(struct cli *cli, const char *name, bool is_forced);
int members_update_key(struct cli *cli, const char *name,
		       const uint8_t key[CONFIG_KEY_BYTES]);

/* On a node that was added: show its progress until it votes. Fails silently if
 * no leader has reached it within the time limit of a request, or when
 * goes_on() returns false. */
int members_await_voter(struct cli *cli, const struct config_node *node,
			bool (*goes_on)(void *ctx), void *ctx);

#endif
