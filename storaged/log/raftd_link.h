/* storaged's connection to the raftd on the same node. Proposals and requests
 * for a read index go out. Committed log entries come in, and are passed to
 * applier.h.
 *
 * Whenever one of the two daemons was restarted, the supervisor gives each an
 * end of a new socket pair. Each new connection begins with LOCAL_ATTACH.
 * Proposals and reads fail with CLOSED while there is no connection, or while a
 * snapshot is being restored.
 */
#ifndef RAFTFS_STORAGED_LOG_RAFTD_LINK_H
#define RAFTFS_STORAGED_LOG_RAFTD_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"
#include "relay.pb-c.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"
#include "storaged/disk/snapshot.h"

struct raftd_link;

struct raftd_link_deps {
	const struct runtime *rt;
	struct state *state;
	struct snapshots *snapshots;
	struct applier *applier;
	const bool *restoring;
};

/* Callbacks for the messages that raftd sends on its own, not as answers.
 * Arguments are borrowed. */
struct raftd_link_events {
	/* New entries came, or more entries are committed. new_term says that
	 * they belong to another term than before. */
	void (*entries)(void *ctx, bool new_term);
	/* Called if the state has applied entries that differ from those in
	 * raftd's log. No more entries come over this link, and the callee must
	 * rebuild the state. */
	void (*contradicted)(void *ctx);
	/* These nodes are the cluster's members from now on. */
	void (*members)(void *ctx, const struct members *members);
	/* raftd asks for a checkpoint. If file_index is not 0, a peer needs a
	 * full snapshot file at that log index or later. */
	void (*snapshot_wanted)(void *ctx, uint64_t file_index);

	/* Replace the state by the snapshot in the file fd, which the callee
	 * owns. Answer with raftd_link_restored(). */
	void (*restore)(void *ctx, const struct snapshot_meta *meta, int fd);
	/* A message from another node's storaged. */
	void (*relay)(void *ctx, const DistributedFs__Relay *message);
	/* The link broke. This node can commit and read nothing until it gets a
	 * new link. */
	void (*detached)(void *ctx);
};

/* Returns NULL if out of memory. */
struct raftd_link *raftd_link_new(const struct raftd_link_deps *deps,
				  const struct raftd_link_events *events,
				  void *ctx);
/* Commits the applied entries to the state database, and closes the link to
 * raftd. Open and later requests end with CLOSED. This function and
 * raftd_link_free() accept NULL. */
void raftd_link_stop(struct raftd_link *raftd);
/* Call it after raftd_link_stop(). */
void raftd_link_free(struct raftd_link *raftd);

/* Takes over `fd` as the new link, and closes the old link. */
void raftd_link_set_link(struct raftd_link *raftd, int fd);
bool raftd_link_is_attached(const struct raftd_link *raftd);

/* Called once, never from inside raftd_link_propose(). With OK, `index` and
 * `term` are those of the new entry. After NOT_LEADER, FULL or BUSY the command
 * was not appended. After CLOSED it may have been appended. */
typedef void raftd_link_proposed(void *ctx, enum rfs_err err, uint64_t index,
				 uint64_t term);
/* Returns OK if the proposal is on its way; proposed() will then be called.
 * After CLOSED or FULL, nothing was sent and proposed() is not called. */
RFS_MUST_USE enum rfs_err raftd_link_propose(struct raftd_link *raftd,
					     struct bytes command,
					     raftd_link_proposed *proposed,
					     void *ctx);

/* Like raftd_link_propose(), for a command that another node's storaged sent to
 * this one, because this node leads. Returns INVALID if the bytes are not a
 * command. Any result other than OK means that the command was certainly not
 * appended. */
RFS_MUST_USE enum rfs_err
raftd_link_propose_for_peer(struct raftd_link *raftd, struct bytes command,
			    raftd_link_proposed *proposed, void *ctx);

/* Asks raftd for a read index. A state that has applied that index may answer
 * all requests that came before this call. Returns OK if done() will be called,
 * else CLOSED or FULL.
 *
 * limbo_term is not 0 if the leader is new, and does not yet know whether the
 * last entries of earlier leaders will be committed. The index then refers to
 * the log of the term limbo_term, and may never be committed (rule G5).
 */
typedef void raftd_link_read_point(void *ctx, enum rfs_err err, uint64_t index,
				   uint64_t limbo_term);
RFS_MUST_USE enum rfs_err raftd_link_read(struct raftd_link *raftd,
					  bool is_patient,
					  raftd_link_read_point *done,
					  void *ctx);

/* Tells raftd that a checkpoint is durable, so raftd may delete the log that it
 * covers. */
void raftd_link_tell_checkpoint(struct raftd_link *raftd,
				const struct snapshot_meta *meta,
				bool base_follows);

/* Like raftd_link_tell_checkpoint(), for a full snapshot file, which raftd can
 * also send to peers. */
void raftd_link_tell_snapshot(struct raftd_link *raftd,
			      const struct snapshot_meta *meta);

/* Allows raftd to send peers any snapshot whose log index is at most `index`.
 * The permission is sent again on each new link to raftd. */
void raftd_link_vouch(struct raftd_link *raftd, uint64_t index);

/* Tells raftd that more entries are applied, so that it may send more. */
void raftd_link_tell_applied(struct raftd_link *raftd);

/* Tells raftd that a client of this node waits for a command to be committed.
 * The local raftd cannot know that, because storaged sent the command directly
 * to the leader's storaged. */
void raftd_link_tell_needed(struct raftd_link *raftd, int64_t now_raw_ns);

/* Reports the result of the restore that events.restore began. */
void raftd_link_restored(struct raftd_link *raftd, uint64_t index,
			 enum rfs_err err);

/* Tells raftd whether this node is still fetching the file data that it lacks
 * (LocalFilling). While it is, the node is not promoted from Raft learner to
 * voter. The value is true at first, and is sent again on each new link. */
void raftd_link_set_filling(struct raftd_link *raftd, bool filling);

/* Asks raftd to verify and repair its log now. raftd also does this at each
 * start. */
void raftd_link_scrub(struct raftd_link *raftd);
bool raftd_link_is_scrubbing(const struct raftd_link *raftd);

/* Asks raftd to transfer leadership to `node`. raftd does this only if `node`
 * is fit to lead. */
void raftd_link_hand_over(struct raftd_link *raftd, uint32_t node);

/* Sends a message to another node's storaged through raftd. Errors: CLOSED if
 * there is no link; FULL. */
RFS_MUST_USE enum rfs_err raftd_link_relay(struct raftd_link *raftd,
					   const DistributedFs__Relay *message);

#endif
