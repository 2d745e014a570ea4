/* Passes on a change of the cluster's members, in two stages.
 *
 * The list of peers (the roster), the links to the peers and storaged get the
 * change at once, committed or not. The file members.conf gets it only when it
 * is committed and on this node's disk. The supervisor is then told too, and
 * tells the other daemons of this node.
 *
 * So members.conf never names members that this node's own log would not name
 * after a crash.
 */
#ifndef RAFTFS_RAFTD_CHANGES_H
#define RAFTFS_RAFTD_CHANGES_H

#include <stdbool.h>

#include "common/os/work.h"
#include "raftd/storage.h"
#include "raftd/peers.h"
#include "raftd/roster.h"

struct changes {
	const struct config *config;
	const struct raft *raft;
	struct roster roster;
	struct peers *peers;
	struct storage *storage;
	struct work_pool *worker;
	/* whether this node is a voter, a learner and so on, as last logged */
	enum raft_standing standing;

	/* The job that writes members.conf on the worker thread. */
	struct work work;
	bool writing;
	char path[CONFIG_PATH_MAX + 16];
	uint64_t writing_index;
	struct config_members members;
	enum rfs_err err;
	int64_t failed_raw_ns;
	/* Log index of the membership in members.conf; 0 if this process has
	 * not written the file yet. */
	uint64_t written_index;

	/* Index of the entry that removed this node, as a peer reported it; 0
	 * if no peer did. This node's own log may lack that entry. */
	uint64_t removed_index;
	bool forgotten; /* a peer reported that this node has lost its log */
	/* True once this node has found that it is one of the cluster's first
	 * nodes, and has lost its disk. It has then reconnected to its peers to
	 * tell them so. */
	bool shut_out;
};

/* All pointers are borrowed for the life of *changes; changes->peers is set
 * later. */
void changes_setup(struct changes *changes, const struct config *config,
		   const struct raft *raft, struct storage *storage,
		   struct work_pool *worker);

/* Passes a change of members on to the peers, storaged and members.conf. Call
 * it after each step of the core. snapshot_index is the last entry that a
 * durable snapshot covers. */
void changes_follow(struct changes *changes, const struct raft_view *view,
		    bool membership_changed, uint64_t snapshot_index);

/* Sends the members to storaged. Call it when storaged has attached, because
 * storaged does not know them yet. */
void changes_tell_storaged(struct changes *changes);

/* Handlers for peers_events: a peer has shown its membership, has reported that
 * this node lost its log, or has reported that this node was removed. */
void changes_shown(struct changes *changes, uint32_t peer, const void *image,
		   size_t bytes, const struct raft_view *view);
void changes_forgotten(struct changes *changes, uint32_t peer);
void changes_removed(struct changes *changes, uint32_t peer, uint64_t index);

/* Returns this node's standing as a word, such as "voter". */
const char *changes_standing(const struct raft_view *view);
/* Explains why this node takes no part in the cluster, and what the operator
 * should do. Returns "" if there is nothing to explain. The text is valid until
 * the next call. */
const char *changes_why(const struct changes *changes,
			const struct raft_view *view);

/* Returns true if this node had a log and has lost it. There are two cases. One
 * of the cluster's first nodes has an empty disk, although the cluster has
 * begun. Or a node tries to join, although its peers already know it as a
 * voter. */
bool changes_has_lost_log(const struct changes *changes,
			  const struct raft_view *view);

#endif
