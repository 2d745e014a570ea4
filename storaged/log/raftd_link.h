/* The link to this node's raftd: proposals and reads go out, the committed log
 * comes in and goes to applier.h.
 *
 * The supervisor hands both ends of a fresh socket out whenever one side was
 * restarted; each new link begins with LOCAL_ATTACH. While a state is being
 * restored or the link is gone, proposals and reads fail with CLOSED.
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

/* Messages of raftd that are not answers. Arguments are borrowed. */
struct raftd_link_events {
	/* New entries came, or more entries are committed. new_term says that
	 * they belong to another term than before. */
	void (*entries)(void *ctx, bool new_term);
	/* The log does not have the entries that the state has applied. No more
	 * entries come over this link, and the callee must rebuild the
	 * state. */
	void (*contradicted)(void *ctx);
	/* These nodes are the cluster's members from now on. */
	void (*members)(void *ctx, const struct members *members);
	/* Make a checkpoint. Unless file_index is 0, a peer needs a base at
	 * that entry or later. */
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
/* Commit what is applied and close the link. Open and later requests end with
 * CLOSED. This function and raftd_link_free() accept NULL. */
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

/* Ask for a read index: a state that has applied that index may answer all
 * requests that came before this call. Return values are those of
 * raftd_link_propose(). Unless limbo_term is 0, the index is of the log in that
 * term, and may never be committed (G5). */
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

/* Like raftd_link_tell_checkpoint(), for a base, which raftd can also send to
 * peers. */
void raftd_link_tell_snapshot(struct raftd_link *raftd,
			      const struct snapshot_meta *meta);

/* Allows raftd to send peers snapshots up to this entry. This is repeated on
 * each new link. */
void raftd_link_vouch(struct raftd_link *raftd, uint64_t index);

/* Tells raftd that more entries are applied, so that it may send more. */
void raftd_link_tell_applied(struct raftd_link *raftd);

/* Tells raftd that a client waits here for a command that went to the leader by
 * another way. */
void raftd_link_tell_needed(struct raftd_link *raftd, int64_t now_raw_ns);

/* Reports the result of the restore that events.restore began. */
void raftd_link_restored(struct raftd_link *raftd, uint64_t index,
			 enum rfs_err err);

/* Tells raftd whether this node still fetches file data; a learner is not
 * promoted meanwhile (LocalFilling). The value is true at first, and is
 * repeated on each new link. */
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
