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
	/* From the host. A client has only the key of `node`. */
	bool is_node;
	struct config_node node; /* join_rules_place() sets its id */
	bool is_configured;	 /* it has a configuration of this cluster */
	/* The key that it gives up, with its data. NULL: none. */
	const uint8_t *previous_key;
	bool replaces;
	bool is_forced;
	bool has_role;	    /* else node.role becomes that of `leaving` */
	bool is_detached;   /* no node on the host is linked to a member */
	bool has_lost_data; /* the host's earlier node has only old_chunks */
	bool has_other_history; /* its log is of another lineage */
	const DistributedFs__OldChunks *old_chunks; /* NULL: none */
	/* From the cluster. */
	struct invitation invitation;
	uint32_t version;
	struct config_members members;
	bool is_member; /* and that is committed */
	bool was_removed;
	/* The member that has to leave first; NULL: none. One of `members`. */
	const struct config_node *leaving;
	bool is_leaving_linked; /* to the leader */
	bool keeps_chunks;	/* old_chunks are of this cluster */
	char reason[JOIN_REASON_BYTES];
};

/* Put a refusal of invitations_judge() or of REDEEM into words. Returns err. */
enum rfs_err join_rules_explain(struct join_case *join, enum rfs_err err);

struct join_sizes {
	uint64_t room_bytes; /* free on the host's disk; 0: not to be checked */
	uint64_t chunk_room_bytes; /* the part of it in chunk_dir; 0: none */
	uint64_t chunk_bytes;
	uint64_t packed_bytes;	 /* the part of them that stays in data_dir */
	uint64_t metadata_bytes; /* with the log */
	uint64_t reserve_bytes;
	/* Of the host's disks; they count if they are larger (D25). */
	uint64_t data_reserve_bytes, chunk_reserve_bytes;
	bool has_store; /* chunks go to an object store */
};

/* RANGE: a disk cannot hold what a node of this role needs at least. */
RFS_MUST_USE enum rfs_err join_rules_room(struct join_case *join,
					  const struct join_sizes *sizes);

/* Is there a place for the host among these members, by the leader's list?
 * BUSY: it is being added. Other errors are final. All have a reason. */
RFS_MUST_USE enum rfs_err
join_rules_place(struct join_case *join, const struct config *config,
		 const DistributedFs__MembersStatus *status);

/* The host is join->leaving, and gives up no data. So no copies need counting.
 */
bool join_rules_loses_nothing(const struct join_case *join);

/* May join->leaving be removed, by this copy_count? BUSY: it is not known yet.
 */
RFS_MUST_USE enum rfs_err
join_rules_removal(struct join_case *join,
		   const struct copy_count_removal *copy_count);

/* The configuration of a host that has joined; free() it. A node gets the first
 * section_count clients of `config`; a client gets itself and the relays. NULL:
 * `config` does not have that client. */
char *join_rules_config(const struct join_case *join,
			const struct config *config, uint32_t section_count);

#endif
