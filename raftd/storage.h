/* The link to this node's storaged: proposals and reads come in, entries go
 * out.
 *
 * There is at most one link; the supervisor hands out a new one whenever either
 * side was restarted. Entries are streamed in order from what storaged said it
 * has applied, at most STORAGE_WINDOW_BYTES ahead of its acknowledgements.
 * First, the last entry that storaged has applied is compared with the leader's
 * log, because a restored disk may differ from it (E7). Proposals of one loop
 * iteration are handed over together, so that they become one append, one
 * message to each peer and one sync.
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
	/* storaged has attached. No entry is streamed before this callback
	 * returns. */
	void (*attached)(void *ctx, uint64_t applied_index);
	/* storaged attached without a checkpoint. It may have deleted the
	 * checkpoints that it offered before, because they were wrong. May be
	 * NULL. */
	void (*no_snapshot)(void *ctx);
	/* Answer each with storage_answer_proposal(). */
	void (*propose)(void *ctx, const struct raft_proposal *proposals,
			uint32_t count);
	/* Answer with storage_read_done(). */
	void (*read)(void *ctx, uint64_t id, bool is_patient);
	/* A checkpoint is durable. file_follows says that storaged is making a
	 * base at this index, which may come later. */
	void (*checkpoint_taken)(void *ctx,
				 const DistributedFs__SnapshotMeta *meta,
				 bool file_follows);
	/* storaged offers its newest base, a file with its whole state. The
	 * callee owns fd. */
	void (*snapshot_taken)(void *ctx,
			       const DistributedFs__SnapshotMeta *meta, int fd);
	/* storage_vouches_for() may have changed. May be NULL. */
	void (*vouched)(void *ctx);
	void (*restore_done)(void *ctx, uint64_t index, enum rfs_err err);
	/* storaged reports whether it still fetches file data that commands
	 * name. */
	void (*filling)(void *ctx, bool filling);
	/* storaged asks that `node` lead instead of this node. May be NULL. */
	void (*hand_over)(void *ctx, uint32_t node);
	/* storaged asks for a scrub of the log (LocalScrub). Answer with
	 * storage_scrubbed(). May be NULL. */
	void (*scrub)(void *ctx, uint64_t number);
	/* A client waits for a command that went to the leader. */
	void (*needed)(void *ctx);
	/* storaged reports a time point; see timepoints.h. */
	void (*time_point)(void *ctx, uint64_t index, struct bytes image);
	/* A message to another node's storaged, for relay_out(). */
	void (*relay)(void *ctx, DistributedFs__Relay *relay);
	/* storaged needs entry `index`, which the log no longer holds. */
	void (*behind)(void *ctx, uint64_t index);
	/* The log contradicts what storaged applied up to `index`. storaged was
	 * told to rebuild, and gets nothing more over this link. */
	void (*contradicted)(void *ctx, uint64_t index);
};

/* Returns NULL if memory is short. */
struct storage *storage_new(struct ev_loop *ev,
			    const struct storage_events *events, void *ctx);

/* Takes ownership of a connected stream socket, which replaces the old link. */
void storage_link(struct storage *storage, int fd);

/* Tell storaged the members; dropped when it is not attached. */
void storage_members(struct storage *storage,
		     const DistributedFs__LocalMembers *members);

bool storage_attached(const struct storage *storage);
/* Attached, and not busy with a restore. */
bool storage_serving(const struct storage *storage);
/* The last index that storaged reported as applied; 0 when not attached. */
uint64_t storage_applied(const struct storage *storage);
/* Returns true while the leader's log is not known to have what storaged has
 * applied. Meanwhile storaged's reads are refused, and it must not be shown a
 * lease. */
bool storage_is_in_doubt(const struct storage *storage);
struct lag_facts storage_lag_facts(const struct storage *storage);
/* Ask storaged for a sign of life; one question at a time. */
void storage_ask(struct storage *storage, int64_t now_raw_ns);
/* Returns the raw time of the question that storaged has not answered yet; 0 if
 * none is open. */
int64_t storage_asked_raw_ns(const struct storage *storage);

void storage_answer_proposal(struct storage *storage,
			     const struct raft_proposal_done *done);
void storage_read_done(struct storage *storage,
		       const struct raft_read_done *done);

/* Sends entries as far as the window allows: the committed ones, and
 * uncommitted ones up to view->early_index. Call it after each step. This
 * module calls it itself when storaged acknowledges entries. */
void storage_stream(struct storage *storage, const struct raft *raft,
		    const struct raft_view *view);

/* Returns false if storaged is not attached, or its queue is full. */
bool storage_relay(struct storage *storage, const DistributedFs__Relay *relay);

/* Ask for a checkpoint. */
void storage_want_snapshot(struct storage *storage, uint64_t log_bytes);

void storage_scrubbed(struct storage *storage, uint64_t number);

/* Asks storaged for a base at this index or later, because a peer needs one. */
void storage_want_file(struct storage *storage, uint64_t index);

/* Returns true if storaged has vouched for its state at this entry
 * (LocalVouch), so that a peer may get a snapshot of it. */
bool storage_vouches_for(const struct storage *storage, uint64_t index);

/* Has storaged replace its state by the snapshot in fd, which is borrowed.
 * Streaming pauses until restore_done, and then goes on after meta->index.
 * Returns CLOSED if storaged is not attached, or has to rebuild first. */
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
