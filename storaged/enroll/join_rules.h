/* Decides whether a host may join, and writes its configuration. No I/O. */
#ifndef RAFTFS_STORAGED_ENROLL_JOIN_RULES_H
#define RAFTFS_STORAGED_ENROLL_JOIN_RULES_H

#include "common/config/config.h"
#include "proto/control.pb-c.h"
#include "proto/enroll.pb-c.h"
#include "storaged/core/auth/invitations.h"
#include "storaged/core/copies/copy_count.h"

#define JOIN_REASON_BYTES 512

struct join_case {
	/* The first group of fields is what the joining host says about itself.
	 * If it joins as a client and not as a node, only the key in `node` is
	 * set. */
	bool is_node;
	struct config_node node; /* join_rules_place() sets its id */
	/* The host already has a raftfs.conf of this cluster. */
	bool is_configured;
	/* The key of the host's earlier node, which the host gives up together
	 * with that node's data; NULL if there is none. */
	const uint8_t *previous_key;
	bool replaces;
	bool is_forced;
	/* The host names a role. If false, node.role is copied from the member
	 * that it replaces (`leaving`). */
	bool has_role;
	/* False only if the joining host runs a raftd that is connected to a
	 * member of the cluster. If true, the host may be a clone of a node's
	 * machine. */
	bool is_detached;
	/* The host's earlier node has lost its data, except for the chunks in
	 * old_chunks. */
	bool has_lost_data;
	/* The host has a Raft log with another cluster identity (lineage). */
	bool has_other_history;
	/* Describes the chunks that an earlier node left on the host; NULL if
	 * there are none. */
	const DistributedFs__OldChunks *old_chunks;
	/* The fields from here on are what the cluster knows about the host. */
	struct invitation invitation;
	struct config_members members;
	bool is_member; /* the host is a member, by a committed entry */
	bool was_removed;
	/* The element of `members` that must be removed before the host can
	 * join, or NULL. */
	const struct config_node *leaving;
	/* True if the member `leaving` has a connection to the leader. */
	bool is_leaving_linked;
	/* The host's old_chunks belong to this cluster, so it keeps them. */
	bool keeps_chunks;
	char reason[JOIN_REASON_BYTES];
};

/* Writes into join->reason why the host's token was refused. `err` is the error
 * of invitations_judge(), or of the log command REDEEM, which uses up the
 * token. Returns `err`. */
enum rfs_err join_rules_explain(struct join_case *join, enum rfs_err err);

struct join_sizes {
	/* Free space on the joining host's disks; 0 skips the check for enough
	 * space. */
	uint64_t room_bytes;
	/* The part of room_bytes that is in chunk_dir; 0 without a
	 * chunk_dir. */
	uint64_t chunk_room_bytes;
	uint64_t chunk_bytes;
	/* The part of chunk_bytes that is in pack files, which stay in data_dir
	 * even with a chunk_dir. */
	uint64_t packed_bytes;
	uint64_t metadata_bytes; /* including the log */
	uint64_t reserve_bytes;
	/* The space that the joining host would keep free in data_dir and in
	 * chunk_dir. Each value replaces reserve_bytes if it is larger, as on a
	 * copy-on-write file system (rule D25). */
	uint64_t data_reserve_bytes, chunk_reserve_bytes;
	bool has_store; /* chunks go to an object store */
};

/* Returns RANGE if a disk of the joining host has less free space than a node
 * of its role needs. */
RFS_MUST_USE enum rfs_err join_rules_room(struct join_case *join,
					  const struct join_sizes *sizes);

/* Decides whether the host can become a member, by the leader's member list in
 * `status`, and sets join->node.id. Returns OK if it can. BUSY means that the
 * host is being added; other errors are final. Each error sets join->reason. */
RFS_MUST_USE enum rfs_err
join_rules_place(struct join_case *join, const struct config *config,
		 const DistributedFs__MembersStatus *status);

/* Returns true if the member to be removed (join->leaving) is the joining host
 * itself, and the host keeps its data. Nobody then needs to check that other
 * nodes have copies of that data. */
bool join_rules_loses_nothing(const struct join_case *join);

/* Returns OK if the member join->leaving may be removed, because `copy_count`
 * shows that enough copies of its chunks remain. Returns BUSY if that is not
 * known yet. */
RFS_MUST_USE enum rfs_err
join_rules_removal(struct join_case *join,
		   const struct copy_count_removal *copy_count);

/* Returns the text of raftfs.conf for a host that has joined; the caller must
 * free() it. If the host is a node, the text includes the first section_count
 * clients of `config`. If the host is a client, the text includes its own
 * section and the relays. In that case the result is NULL if `config` does not
 * have this client. */
char *join_rules_config(const struct join_case *join,
			const struct config *config, uint32_t section_count);

#endif
