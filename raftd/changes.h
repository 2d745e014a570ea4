/* Applies a change of members in a safe order:
 *
 *	at once, committed or not: to the roster, the links to peers, storaged
 *	once it is committed and on this disk: to members.conf and the
 *	supervisor, which tells the other daemons of this node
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
	enum raft_standing standing; /* as last told */

	/* members.conf */
	struct work work;
	bool writing;
	char path[CONFIG_PATH_MAX + 16];
	uint64_t writing_index;
	struct config_members members;
	enum rfs_err err;
	int64_t failed_raw_ns;
	uint64_t written_index; /* 0: not since this process began */

	/* A peer reported that this node was removed; our own log may not have
	 * that entry. */
	uint64_t removed_index;
	bool forgotten; /* a peer reported that this node has lost its log */
	bool shut_out;	/* as in raft_view; peers were told by new hellos */
};

/* All pointers are borrowed for the life of *changes; changes->peers is set
 * later. */
void changes_setup(struct changes *changes, const struct config *config,
		   const struct raft *raft, struct storage *storage,
		   struct work_pool *worker);

/* Call it after each step. snapshot_index: a durable snapshot covers the log up
 * to here. */
void changes_follow(struct changes *changes, const struct raft_view *view,
		    bool membership_changed, uint64_t snapshot_index);

/* Call it when storaged has attached: it does not know the members yet. */
void changes_tell_storaged(struct changes *changes);

/* From peers_events. */
void changes_shown(struct changes *changes, uint32_t peer, const void *image,
		   size_t bytes, const struct raft_view *view);
void changes_forgotten(struct changes *changes, uint32_t peer);
void changes_removed(struct changes *changes, uint32_t peer, uint64_t index);

/* "voter". */
const char *changes_standing(const struct raft_view *view);
/* The action that this node's standing asks of an operator, or ""; valid until
 * the next call. */
const char *changes_why(const struct changes *changes,
			const struct raft_view *view);

/* This founder's disk held no log although its cluster has begun. */
bool changes_has_lost_log(const struct changes *changes,
			  const struct raft_view *view);

#endif
