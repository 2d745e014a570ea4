/* Transfers Raft snapshots: to peers that lag, from a leader, and into
 * storaged. The file of a snapshot, with storaged's whole state, is called a
 * base.
 *
 * Sending: a worker thread reads the file in chunks of 256 KiB, under flow
 * control. The receiver acknowledges each chunk with the offset that it has
 * reached. So a broken stream resumes where it was, and with the same file even
 * if newer ones exist (D12). A stream is given up and reported only after
 * RAFT_CATCHUP_SILENCE_NS without progress. The last chunk waits until storaged
 * has declared the snapshot sound, so that a wrong state reaches no peer (E6).
 *
 * Receiving: a worker thread writes, hashes and syncs incoming.snap, which is
 * then handed to storaged. The raft core is told only when storaged has loaded
 * that snapshot.
 *
 * Asking: a storaged whose data was wiped may need entries that no log holds
 * any more. This node then asks its peers for a snapshot. The request is sent
 * as an acknowledgement of snapshot 0, whose offset is the lowest useful index.
 */
#ifndef RAFTFS_RAFTD_TRANSFER_H
#define RAFTFS_RAFTD_TRANSFER_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/os/work.h"
#include "common/units.h"
#include "local.pb-c.h"
#include "raftd/storage.h"
#include "raftd/peers.h"
#include "raftd/disk/snapfile.h"

#define TRANSFER_CHUNK_BYTES (256u * 1024)
#define TRANSFER_STALL_NS    (10 * NS_PER_SEC)

struct transfer;

/* Called on the loop. */
struct transfer_events {
	/* storaged has made a checkpoint, and its description is durable in the
	 * file snapshot.meta. The callback must post RAFT_EV_SNAPSHOT_TAKEN. */
	void (*taken)(void *ctx, const struct raft_snapshot_meta *meta);
	/* storaged has loaded a snapshot from a peer, and the snapshot's
	 * description is durable in snapshot.meta. */
	void (*installed)(void *ctx, const struct raft_snapshot_meta *meta,
			  const struct raft_membership *membership,
			  const struct raft_window *window);
	/* Gets the members and the lease durations that were in force at log
	 * entry `index`, as raft_membership_at() and raft_window_at() do. */
	bool (*log_at)(void *ctx, uint64_t index,
		       struct raft_membership *membership,
		       struct raft_window *window);
	/* sending a snapshot to `node` has failed */
	void (*failed)(void *ctx, uint32_t node);
	/* The node holds `bytes` of the snapshot that is being sent to it. */
	void (*moved)(void *ctx, uint32_t node, uint64_t bytes);
};

/* `dir` holds snapshot.meta and incoming.snap. `noted` is the content of
 * snapshot.meta, with index 0 if there is none; it is copied. All other
 * arguments are borrowed for the result's life. `worker` writes snapshot.meta;
 * bulk_worker reads, writes and hashes snapshot files. Returns NULL if memory
 * is short. */
struct transfer *transfer_new(struct ev_loop *ev, const struct roster *roster,
			      const char *dir, struct work_pool *worker,
			      struct work_pool *bulk_worker,
			      struct peers *peers, struct storage *storage,
			      const struct snapfile_meta *noted,
			      const struct transfer_events *events, void *ctx);

/* The core wants `node` to get a snapshot at min_index or later. It repeats
 * this call until the node has one. */
void transfer_send(struct transfer *transfer, uint32_t node,
		   uint64_t min_index);
/* Handlers for peers_events: a peer has acknowledged a part of our snapshot,
 * has sent a part of its own, or was disconnected. */
void transfer_ack(struct transfer *transfer, uint32_t node,
		  const DistributedFs__SnapshotAck *ack);
void transfer_chunk(struct transfer *transfer, uint32_t node,
		    const DistributedFs__SnapshotChunk *chunk);
void transfer_peer_lost(struct transfer *transfer, uint32_t node);

/* Stops sending this node's newest snapshot to peers, and closes its file. Call
 * it when storaged has discarded that snapshot. */
void transfer_withdraw(struct transfer *transfer);

/* Handlers for the callbacks of storage_events, by which storaged reports on
 * its snapshots. transfer_taken() takes ownership of `fd`. */
void transfer_taken(struct transfer *transfer,
		    const DistributedFs__SnapshotMeta *meta, int fd);
void transfer_checkpoint(struct transfer *transfer,
			 const DistributedFs__SnapshotMeta *meta,
			 bool file_follows);
void transfer_vouched(struct transfer *transfer);
void transfer_attached(struct transfer *transfer);
void transfer_restore_done(struct transfer *transfer, uint64_t index,
			   enum rfs_err err);
/* Call it when storaged needs entry `index`, which the log no longer holds. */
void transfer_behind(struct transfer *transfer, uint64_t index);

/* Gets the size of the snapshot that is being sent to `node`, and how much of
 * it has arrived. Returns false if none is being sent. */
bool transfer_progress(const struct transfer *transfer, uint32_t node,
		       uint64_t *sent_bytes, uint64_t *bytes);

/* Returns the figures for estimating how long nodes need to catch up: those of
 * storage_lag_facts(), plus the progress of the snapshots that are being sent.
 */
struct lag_facts transfer_lag_facts(const struct transfer *transfer,
				    const struct raft_view *view);

/* Returns true if this node's storaged still waits for a snapshot that it
 * needs. */
bool transfer_is_awaited(const struct transfer *transfer);

/* Returns storaged's checkpoint if its index is higher than that of the last
 * entry in this node's log. Otherwise the result's index is 0. */
const struct raft_snapshot_meta *transfer_beyond(const struct transfer *transfer);
/* Makes the checkpoint of transfer_beyond(), which is newer than the whole log,
 * this node's Raft snapshot. Call it when this node is to go on as the only
 * member. The members and the lease durations are taken from entry last_index.
 * It blocks. Returns BUSY if snapshot.meta is just being written. Other errors
 * are IO and NOSPC (logged). */
RFS_MUST_USE enum rfs_err transfer_adopt_beyond(struct transfer *transfer,
						uint64_t last_index);

/* Tells this module the raft core's new state. Call it after each step of the
 * core. */
void transfer_follow(struct transfer *transfer, const struct raft_view *view);

/* Returns the approximate size of a snapshot file, as of storaged's newest
 * checkpoint. */
uint64_t transfer_base_bytes(const struct transfer *transfer);
/* Returns the raw clock time at which a peer last acknowledged a new part of a
 * snapshot; 0 if no peer ever did. */
int64_t transfer_sent_raw_ns(const struct transfer *transfer);

/* Free the workers first. transfer may be NULL. */
void transfer_free(struct transfer *transfer);

#endif
