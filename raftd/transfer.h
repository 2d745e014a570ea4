/* Transfers snapshots: to peers that lag, from a leader, and into storaged. A
 * base is the file of a snapshot, with storaged's whole state.
 *
 * Sending: a worker reads chunks of 256 KiB, within a window. The receiver
 * acknowledges each with the offset that it holds. So a broken stream goes on
 * where it was, and keeps its base even if there are newer ones (D12). A stream
 * is given up and reported only after RAFT_CATCHUP_SILENCE_NS without progress.
 * The last chunk waits until storaged vouches for the snapshot, so that a wrong
 * state reaches no peer (E6).
 *
 * Receiving: a worker writes, hashes and syncs incoming.snap, which is then
 * handed to storaged. The core is told only when storaged has made it its
 * state.
 *
 * Asking: a storaged whose data was wiped may need entries that no log holds
 * any more. This node then asks its peers for a snapshot. The request is an
 * acknowledgement of snapshot 0, whose offset is the lowest useful index.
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
	/* storaged's checkpoint is durably noted in snapshot.meta. Post
	 * RAFT_EV_SNAPSHOT_TAKEN. */
	void (*taken)(void *ctx, const struct raft_snapshot_meta *meta);
	/* storaged has restored a received snapshot, which is durably noted. */
	void (*installed)(void *ctx, const struct raft_snapshot_meta *meta,
			  const struct raft_membership *membership,
			  const struct raft_window *window);
	/* Gets the members and the lease window at `index`, as
	 * raft_membership_at() and raft_window_at() do. */
	bool (*log_at)(void *ctx, uint64_t index,
		       struct raft_membership *membership,
		       struct raft_window *window);
	void (*failed)(void *ctx, uint32_t node); /* sending broke off */
	/* The node holds `bytes` of the snapshot that is being sent to it. */
	void (*moved)(void *ctx, uint32_t node, uint64_t bytes);
};

/* `dir` holds snapshot.meta and incoming.snap. `noted` is the content of
 * snapshot.meta, with index 0 if there is none; it is copied. All other
 * arguments are borrowed for the result's life. `worker` writes notes;
 * bulk_worker reads, writes and hashes bases. Returns NULL if memory is
 * short. */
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
/* From peers_events. */
void transfer_ack(struct transfer *transfer, uint32_t node,
		  const DistributedFs__SnapshotAck *ack);
void transfer_chunk(struct transfer *transfer, uint32_t node,
		    const DistributedFs__SnapshotChunk *chunk);
void transfer_peer_lost(struct transfer *transfer, uint32_t node);

/* Stop sending the newest snapshot, and close it: storaged has given it up. */
void transfer_withdraw(struct transfer *transfer);

/* From storage_events; fd is owned from here. */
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

/* storage_lag_facts(), and the progress of the snapshots that are being sent. */
struct lag_facts transfer_lag_facts(const struct transfer *transfer,
				    const struct raft_view *view);

/* storaged still waits for a snapshot it needs. */
bool transfer_is_awaited(const struct transfer *transfer);

/* Returns storaged's checkpoint if that lies beyond the end of the log.
 * Otherwise the result's index is 0. */
const struct raft_snapshot_meta *transfer_beyond(const struct transfer *transfer);
/* For a rescue: installs the checkpoint of transfer_beyond(), with the members
 * and the lease window as of last_index. It blocks. Returns BUSY if another
 * note is being written. Other errors are IO and NOSPC (logged). */
RFS_MUST_USE enum rfs_err transfer_adopt_beyond(struct transfer *transfer,
						uint64_t last_index);

/* Call it after each step. */
void transfer_follow(struct transfer *transfer, const struct raft_view *view);

/* About the size of a base, as of the newest checkpoint. */
uint64_t transfer_base_bytes(const struct transfer *transfer);
/* Returns the raw time at which a peer last acknowledged a new part of a base;
 * 0 if none ever did. */
int64_t transfer_sent_raw_ns(const struct transfer *transfer);

/* Free the workers first. transfer may be NULL. */
void transfer_free(struct transfer *transfer);

#endif
