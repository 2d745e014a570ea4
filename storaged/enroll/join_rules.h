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
	/* What the joining host says. For a client, only the key in `node` is
	 * set. */
	bool is_node;
	struct config_node node; /* join_rules_place() sets its id */
	/* the host has a configuration of this cluster */
	bool is_configured;
	/* The earlier key that the host gives up, together with its data; or
	 * NULL. */
	const uint8_t *previous_key;
	bool replaces;
	bool is_forced;
	bool has_role;	  /* If false, node.role is taken from `leaving`. */
	bool is_detached; /* no node on the host is linked to a member */
	/* Of the data of the host's earlier node, only old_chunks are left. */
	bool has_lost_data;
	bool has_other_history; /* the host's log is of another lineage */
	/* NULL if the host has no chunks from an earlier node. */
	const DistributedFs__OldChunks *old_chunks;
	/* What the cluster knows. */
	struct invitation invitation;
	uint32_t version;
	struct config_members members;
	bool is_member; /* the host is a member, by a committed entry */
	bool was_removed;
	/* The element of `members` that must leave first, or NULL. */
	const struct config_node *leaving;
	bool is_leaving_linked; /* `leaving` has a link to the leader */
	bool keeps_chunks;	/* old_chunks are of this cluster */
	char reason[JOIN_REASON_BYTES];
};

/* Writes the text for a refusal by invitations_judge() or REDEEM into
 * join->reason. Returns `err`. */
enum rfs_err join_rules_explain(struct join_case *join, enum rfs_err err);

struct join_sizes {
	/* Free space on the host's disks; 0 skips the check. */
	uint64_t room_bytes;
	/* The part of room_bytes that is in chunk_dir; 0 without a
	 * chunk_dir. */
	uint64_t chunk_room_bytes;
	uint64_t chunk_bytes;
	/* The part of chunk_bytes that stays in data_dir. */
	uint64_t packed_bytes;
	uint64_t metadata_bytes; /* including the log */
	uint64_t reserve_bytes;
	/* The reserves of the host's own disks. They count if they exceed
	 * reserve_bytes, as on a disk that copies on write (D25). */
	uint64_t data_reserve_bytes, chunk_reserve_bytes;
	bool has_store; /* chunks go to an object store */
};

/* Returns RANGE if a disk is too small for the least that a node of this role
 * needs. */
RFS_MUST_USE enum rfs_err join_rules_room(struct join_case *join,
					  const struct join_sizes *sizes);

/* Returns OK if the host can have a place among the members, according to the
 * leader's list. BUSY means that the host is being added; other errors are
 * final. Each error sets join->reason. */
RFS_MUST_USE enum rfs_err
join_rules_place(struct join_case *join, const struct config *config,
		 const DistributedFs__MembersStatus *status);

/* Returns true if the host is join->leaving itself, and gives up no data. In
 * that case no copies need to be counted. */
bool join_rules_loses_nothing(const struct join_case *join);

/* Returns OK if copy_count allows the removal of join->leaving, and BUSY if
 * that is not known yet. */
RFS_MUST_USE enum rfs_err
join_rules_removal(struct join_case *join,
		   const struct copy_count_removal *copy_count);

/* Returns the configuration for a host that has joined; the caller must free()
 * it. A node gets the first section_count clients of `config`. A client gets
 * itself and the relays. Returns NULL if `config` does not have that client. */
char *join_rules_config(const struct join_case *join,
			const struct config *config, uint32_t section_count);

#endif
