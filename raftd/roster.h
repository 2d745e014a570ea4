/* The roster: the nodes that may talk to this raftd, and how to reach them. It
 * combines four sources, the newest first:
 *
 * 1. A membership that a peer has sent, while it is newer than that of our own
 *    log. A lagging node may meet a leader that its log does not name yet.
 * 2. Our own membership, committed or not.
 * 3. raftfs.conf, while this node is no member. A joining node may ask the
 *    nodes listed there.
 * 4. Nodes that are being removed, until the removal is committed, or as long
 *    as the raft core has messages for them.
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
	/* index of the entry in our log that set the members */
	uint64_t index;
	uint32_t last_id; /* the highest node id known to have been used */
	bool settled;	  /* our membership is known to be committed */
	/* raft_view.peer_count at the last roster_update() */
	uint32_t peer_count;
	/* the voters' ids in our own membership */
	uint32_t voters[RAFT_NODES_MAX];
	uint32_t voter_count;
	bool fresh;	/* our disk has no log */
	/* True if this node is one of the first nodes of a new cluster, and may
	 * not vote yet (core/founding.h). */
	bool unfounded;
	/* the random number that identifies our cluster; 0 if not known */
	uint64_t lineage;
	/* A list of members that is newer than the one in our own log. The peer
	 * shown_by has sent it. Its count is 0 if there is no such list. */
	struct raft_membership shown;
	uint32_t shown_by;
};

/* config is borrowed for the roster's life. Until the first update, the roster
 * has the nodes of config. */
void roster_init(struct roster *roster, const struct config *config);

/* Returns true if the roster is out of date, so that roster_update() must be
 * called. */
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

/* Returns true if this node is a witness: a voter that normally keeps no file
 * data. */
bool roster_is_witness(const struct roster *roster);

/* Returns true if node `id` is a voter. During a joint membership change, the
 * voters of both the old and the new set count. */
bool roster_is_voter(const struct roster *roster, uint32_t id);

/* Encodes a node's description into member->about, as a packed Member
 * (peer.proto). */
void roster_about(const struct config_node *node, struct raft_member *member);
/* Decodes member->about. Returns INVALID if that is not a valid description of
 * a member. */
RFS_MUST_USE enum rfs_err roster_parse(const struct raft_member *member,
				       struct config_node *node);

#endif
