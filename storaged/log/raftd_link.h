/* The link to this node's raftd: proposals and reads go out, the committed log
 * comes in and goes to applier.h.
 *
 * The supervisor hands both ends of a fresh socket out whenever one side was
 * restarted; each begins with LOCAL_ATTACH. While a state is being restored or
 * the link is gone, proposals and reads fail with CLOSED.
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
#include "storaged/store/snapshot.h"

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
	/* Entries came, or more of them are committed; of another term than
	 * before, if new_term. */
	void (*entries)(void *ctx, bool new_term);
	/* The log does not have the entries that the state has applied. No more
	 * come over this link: rebuild the state. */
	void (*contradicted)(void *ctx);
	/* These nodes are the cluster from here on. */
	void (*members)(void *ctx, const struct members *members);
	/* Make a checkpoint. Unless file_index is 0, a peer needs a base at
	 * that entry or later. */
	void (*snapshot_wanted)(void *ctx, uint64_t file_index);

	/* Replace the state by the snapshot in the file fd, which the callee
	 * owns. Answer with raftd_link_restored(). */
	void (*restore)(void *ctx, const struct snapshot_meta *meta, int fd);
	/* A message from another node's storaged. */
	void (*relay)(void *ctx, const DistributedFs__Relay *message);
	/* The link broke: nothing can be committed or read here until the next
	 * one. */
	void (*detached)(void *ctx);
};

/* NULL: out of memory. */
struct raftd_link *raftd_link_new(const struct raftd_link_deps *deps,
				  const struct raftd_link_events *events,
				  void *ctx);
/* Commit what is applied and close the link. Open requests end with CLOSED, and
 * so do later ones. Both take NULL. */
void raftd_link_stop(struct raftd_link *raftd);
void raftd_link_free(struct raftd_link *raftd); /* after the stop */

/* A new link; fd is owned from here on. The old one is closed. */
void raftd_link_set_link(struct raftd_link *raftd, int fd);
bool raftd_link_is_attached(const struct raftd_link *raftd);

/* Called once, never from inside raftd_link_propose(). OK: index and term of
 * the entry; NOT_LEADER, FULL, BUSY: it was not appended; CLOSED: it may have
 * been.
 */
typedef void raftd_link_proposed(void *ctx, enum rfs_err err, uint64_t index,
				 uint64_t term);
/* OK: the question is on its way, and proposed() will be called. CLOSED, FULL:
 * it is not, and will not be. */
RFS_MUST_USE enum rfs_err raftd_link_propose(struct raftd_link *raftd,
					     struct bytes command,
					     raftd_link_proposed *proposed,
					     void *ctx);

/* The same for a command that another node's storaged sent to this one, because
 * this node leads. INVALID: it is no command. Any result other than OK means
 * that it was certainly not appended. */
RFS_MUST_USE enum rfs_err
raftd_link_propose_for_peer(struct raftd_link *raftd, struct bytes command,
			    raftd_link_proposed *proposed, void *ctx);

/* Ask for a read index: a state that has applied that index may answer all
 * requests that came before this call. Answered as above. Unless limbo_term is
 * 0, the index is of the log in that term, and may never be committed (G5). */
typedef void raftd_link_read_point(void *ctx, enum rfs_err err, uint64_t index,
				   uint64_t limbo_term);
RFS_MUST_USE enum rfs_err raftd_link_read(struct raftd_link *raftd,
					  bool is_patient,
					  raftd_link_read_point *done,
					  void *ctx);

/* A checkpoint is durable: raftd may forget what it covers. */
void raftd_link_tell_checkpoint(struct raftd_link *raftd,
				const struct snapshot_meta *meta,
				bool base_follows);

/* The same for a base, which raftd can also send to peers. */
void raftd_link_tell_snapshot(struct raftd_link *raftd,
			      const struct snapshot_meta *meta);

/* Peers may get snapshots up to this entry. Told again at each attach. */
void raftd_link_vouch(struct raftd_link *raftd, uint64_t index);

/* More entries are applied: raftd may send more. */
void raftd_link_tell_applied(struct raftd_link *raftd);

/* A command went to the leader by another way, and its client waits here. */
void raftd_link_tell_needed(struct raftd_link *raftd, int64_t now_raw_ns);

/* The end of what events.restore began. */
void raftd_link_restored(struct raftd_link *raftd, uint64_t index,
			 enum rfs_err err);

/* See LocalFilling; true at first. Told again at each attach. */
void raftd_link_set_filling(struct raftd_link *raftd, bool filling);

/* Asks raftd to verify and repair its log now. It does so at each start too. */
void raftd_link_scrub(struct raftd_link *raftd);
bool raftd_link_is_scrubbing(const struct raftd_link *raftd);

/* Asks raftd to transfer leadership. It does so only if that node is fit. */
void raftd_link_hand_over(struct raftd_link *raftd, uint32_t node);

/* To another node's storaged, by way of raftd. CLOSED: there is no link; or
 * FULL. */
RFS_MUST_USE enum rfs_err raftd_link_relay(struct raftd_link *raftd,
					   const DistributedFs__Relay *message);

#endif
