/* The nodes that may talk to this raft, and how to reach them.
 *
 * The list combines, newest first:
 *	the membership that a peer has shown, while it is newer than our own log's:
 *		a node that lags meets a leader that its log does not name yet
 *	our own membership, committed or not
 *	raftfs.conf, while this node is no member: a joiner may ask these nodes
 *	nodes that are being removed: until that is committed, or as long as the
 *		raft still has messages for them
 */
#ifndef RAFTFS_RAFTD_ROSTER_H
#define RAFTFS_RAFTD_ROSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/config/config.h"
#include "raftd/core/raft.h"

#define ROSTER_NODES_MAX 32u

struct roster {
	const struct config *config;
	struct config_node nodes[ROSTER_NODES_MAX]; /* including this node */
	uint32_t count;
	uint64_t index;	  /* log index of our own membership */
	uint32_t last_id; /* the highest node id known to have been used */
	bool settled;	  /* our membership is known to be committed */
	uint32_t peer_count; /* raft_view.peer_count at the last update */
	/* the voters' ids in our own membership */
	uint32_t voters[RAFT_NODES_MAX];
	uint32_t voter_count;
	bool fresh;	/* our disk has no log */
	bool unfounded; /* this founder may not vote yet (core/founding.h) */
	uint64_t lineage; /* our cluster's random number; 0 if not known */
	/* A newer membership that the peer shown_by has sent; its count is 0 if
	 * there is none. */
	struct raft_membership shown;
	uint32_t shown_by;
};

/* config is borrowed for the roster's life. Until the first update, the roster
 * has the nodes of config. */
void roster_init(struct roster *roster, const struct config *config);

/* Whether anything has changed on which the roster depends. */
bool roster_is_due(const struct roster *roster, const struct raft_view *view,
		   bool membership_changed);
void roster_update(struct roster *roster,
		   const struct raft_membership *membership,
		   const struct raft_view *view);

/* Takes the encoded membership that a known peer has sent. Returns true if it
 * is newer than ours; the caller must then call roster_update(). */
bool roster_show(struct roster *roster, uint32_t peer, const void *image,
		 size_t bytes);

/* Returns NULL if the node is not known. */
const struct config_node *roster_find(const struct roster *roster, uint32_t id);
/* Returns the node's name for messages, never NULL. */
const char *roster_name(const struct roster *roster, uint32_t id);

/* Returns true if this node is a witness. */
bool roster_is_witness(const struct roster *roster);

/* In a joint membership, the voters of both sets count. */
bool roster_is_voter(const struct roster *roster, uint32_t id);

/* Encodes a node's description into member->about, as a packed Member
 * (peer.proto). */
void roster_about(const struct config_node *node, struct raft_member *member);
/* Decodes member->about. Returns INVALID if that is not a valid description of
 * a member. */
RFS_MUST_USE enum rfs_err roster_parse(const struct raft_member *member,
				       struct config_node *node);

#endif
