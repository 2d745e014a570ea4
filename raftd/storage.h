/* raftd's connection to this node's storaged. Proposals and read requests come
 * in, and log entries go out.
 *
 * There is at most one connection. The supervisor provides a new one whenever
 * either daemon was restarted. storaged first says which entry it has applied
 * last. That entry is compared with the leader's log, because a disk restored
 * from an image may differ from that log (E7). The following entries are then
 * sent in order, at most STORAGE_WINDOW_BYTES ahead of storaged's
 * acknowledgements.
 *
 * The proposals of one loop iteration are passed on together. So they become
 * one append, one message to each peer and one sync.
 */
#ifndef RAFTFS_RAFTD_STORAGE_H
#define RAFTFS_RAFTD_STORAGE_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "local.pb-c.h"
#include "relay.pb-c.h"
#include "common/bytes.h"
#include "raftd/core/raft.h"
#include "raftd/lag.h"

#define STORAGE_WINDOW_BYTES (8u * 1024 * 1024)

struct storage;

/* Called on the loop; arguments are borrowed. */
struct storage_events {
	/* storaged has connected, and has applied the log up to applied_index.
	 * No entry is sent to it before this callback returns. */
	void (*attached)(void *ctx, uint64_t applied_index);
	/* storaged attached without a checkpoint. It may have deleted the
	 * checkpoints that it offered before, because they were wrong. May be
	 * NULL. */
	void (*no_snapshot)(void *ctx);
	/* storaged proposes commands for the log. Answer each with
	 * storage_answer_proposal(). */
	void (*propose)(void *ctx, const struct raft_proposal *proposals,
			uint32_t count);
	/* storaged asks up to which index it must apply the log before it may
	 * serve a read. Answer with storage_read_done(). */
	void (*read)(void *ctx, uint64_t id, bool is_patient);
	/* storaged has made its state durable up to meta->index (a checkpoint).
	 * file_follows says that storaged is also writing its whole state at
	 * this index to a snapshot file, which may come later. */
	void (*checkpoint_taken)(void *ctx,
				 const DistributedFs__SnapshotMeta *meta,
				 bool file_follows);
	/* storaged offers its newest snapshot file, which has its whole state.
	 * The callback owns `fd`. */
	void (*snapshot_taken)(void *ctx,
			       const DistributedFs__SnapshotMeta *meta, int fd);
	/* storaged has reported up to which log entry its state is verified.
	 * The result of storage_vouches_for() may have changed. May be NULL. */
	void (*vouched)(void *ctx);
	void (*restore_done)(void *ctx, uint64_t index, enum rfs_err err);
	/* storaged reports whether it is still fetching file data that log
	 * entries refer to. */
	void (*filling)(void *ctx, bool filling);
	/* storaged asks that `node` lead instead of this node. May be NULL. */
	void (*hand_over)(void *ctx, uint32_t node);
	/* storaged asks raftd to check its log files for damage (LocalScrub).
	 * Answer with storage_scrubbed(). May be NULL. */
	void (*scrub)(void *ctx, uint64_t number);
	/* storaged reports that a client waits for a command that was sent to
	 * the leader. */
	void (*needed)(void *ctx);
	/* storaged reports how to convert the time stamps of log entries into
	 * the time that users see. `image` is the encoded conversion, as of
	 * entry `index`. raftd keeps it for `raftfs log` (timepoints.h). */
	void (*time_point)(void *ctx, uint64_t index, struct bytes image);
	/* storaged wants raftd to forward a message to another node's storaged.
	 * Pass it to relay_out(). */
	void (*relay)(void *ctx, DistributedFs__Relay *relay);
	/* storaged needs entry `index`, which the log no longer holds. */
	void (*behind)(void *ctx, uint64_t index);
	/* The log contradicts the entries that storaged has applied up to
	 * `index`. storaged was told to rebuild its state, and gets nothing
	 * more over this connection. */
	void (*contradicted)(void *ctx, uint64_t index);
};

/* Returns NULL if memory is short. */
struct storage *storage_new(struct ev_loop *ev,
			    const struct storage_events *events, void *ctx);

/* Takes ownership of a connected stream socket, which replaces the old link. */
void storage_link(struct storage *storage, int fd);

/* Sends storaged the list of members. The message is dropped if storaged is not
 * connected. */
void storage_members(struct storage *storage,
		     const DistributedFs__LocalMembers *members);

bool storage_attached(const struct storage *storage);
/* Returns true if storaged is connected, and is not replacing its state by a
 * snapshot. */
bool storage_serving(const struct storage *storage);
/* The last index that storaged reported as applied; 0 when not attached. */
uint64_t storage_applied(const struct storage *storage);
/* Returns true until raftd has confirmed that the entries that storaged has
 * applied are in the leader's log. Until then, raftd refuses storaged's read
 * requests. raftd must also publish no lease, because with a lease storaged
 * would answer reads without asking raftd. */
bool storage_is_in_doubt(const struct storage *storage);
struct lag_facts storage_lag_facts(const struct storage *storage);
/* Sends storaged a ping, unless an earlier ping is still unanswered. */
void storage_ask(struct storage *storage, int64_t now_raw_ns);
/* Returns the raw clock time of the ping that storaged has not answered yet; 0
 * if there is none. */
int64_t storage_asked_raw_ns(const struct storage *storage);

void storage_answer_proposal(struct storage *storage,
			     const struct raft_proposal_done *done);
void storage_read_done(struct storage *storage,
		       const struct raft_read_done *done);

/* Sends storaged the next log entries, at most STORAGE_WINDOW_BYTES ahead of
 * its acknowledgements. It sends committed entries, and uncommitted ones up to
 * view->early_index. Call it after each step of the raft core. It also runs
 * automatically when storaged acknowledges entries. */
void storage_stream(struct storage *storage, const struct raft *raft,
		    const struct raft_view *view);

/* Passes storaged a message from another node's storaged. Returns false if
 * storaged is not connected, or its queue is full. */
bool storage_relay(struct storage *storage, const DistributedFs__Relay *relay);

/* Asks storaged to make its state durable (a checkpoint), so that the log can
 * be shortened. */
void storage_want_snapshot(struct storage *storage, uint64_t log_bytes);

void storage_scrubbed(struct storage *storage, uint64_t number);

/* Asks storaged for a snapshot file of its whole state at `index` or later,
 * because a peer needs one. */
void storage_want_file(struct storage *storage, uint64_t index);

/* Returns true if storaged has declared its state at entry `index` sound
 * (LocalVouch). Only then may a peer get a snapshot of that state. */
bool storage_vouches_for(const struct storage *storage, uint64_t index);

/* Tells storaged to replace its state by the snapshot in `fd`, which is
 * borrowed. No entries are sent until the callback restore_done(); then they go
 * on after meta->index. Returns CLOSED if storaged is not connected, or has to
 * rebuild its state first. */
RFS_MUST_USE enum rfs_err
storage_restore(struct storage *storage,
		const DistributedFs__SnapshotMeta *meta, int fd);

/* From storage_pause() to storage_resume(), messages of storaged stay
 * unread. */
void storage_pause(struct storage *storage);
void storage_resume(struct storage *storage);

/* storage may be NULL. */
void storage_free(struct storage *storage);

#endif
