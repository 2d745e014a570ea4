/* Transfers snapshots: to peers that lag, from a leader, and into storaged.
 *
 * Sending: 256 KiB chunks, read beside the loop, within a window; each is
 * acknowledged with the offset the receiver holds, so a broken stream goes on
 * where it was, with the same base, whatever newer ones there are (D12). Only a
 * stream without progress for RAFT_CATCHUP_SILENCE_NS is given up and
 * reported. The last chunk waits until storaged vouches for the snapshot, so
 * that a wrong state reaches no peer (rule E6).
 *
 * Receiving: into incoming.snap, written, hashed and synced beside the loop, then
 * handed to storaged; only when that has made it its state is the raft told.
 *
 * Asking: a storaged that needs entries nobody's log holds any more (its data
 * was wiped) makes this node ask its peers for a snapshot: an acknowledgement
 * of snapshot 0, with the lowest index that is of use as its offset.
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
#include "raftd/store/snapfile.h"

#define TRANSFER_CHUNK_BYTES (256u * 1024)
#define TRANSFER_STALL_NS    (10 * NS_PER_SEC)

struct transfer;

/* Called on the loop. */
struct transfer_events {
	/* storaged's checkpoint is noted durably: RAFT_EV_SNAPSHOT_TAKEN. */
	void (*taken)(void *ctx, const struct raft_snapshot_meta *meta);
	/* storaged runs on a received one, and it is noted durably. */
	void (*installed)(void *ctx, const struct raft_snapshot_meta *meta,
			  const struct raft_membership *membership,
			  const struct raft_window *window);
	/* The members at that index, and what the log said about leases:
	 * raft_membership_at(), raft_window_at(). */
	bool (*log_at)(void *ctx, uint64_t index,
		       struct raft_membership *membership,
		       struct raft_window *window);
	void (*failed)(void *ctx, uint32_t node); /* sending broke off */
	/* The node holds so many bytes of the snapshot that it is sent. */
	void (*moved)(void *ctx, uint32_t node, uint64_t bytes);
};

/* dir: where snapshot.meta and incoming.snap live. noted: what snapshot.meta
 * says, index 0 if there is none; copied. Everything else passed is borrowed
 * for its life. worker writes notes; bulk_worker reads, writes and hashes bases.
 * NULL: out of memory. */
struct transfer *transfer_new(struct ev_loop *ev, const struct roster *roster,
			      const char *dir, struct work_pool *worker,
			      struct work_pool *bulk_worker,
			      struct peers *peers, struct storage *storage,
			      const struct snapfile_meta *noted,
			      const struct transfer_events *events, void *ctx);

/* The raft wants `node` to have a snapshot at min_index or later. Told again
 * and again. */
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
/* storaged needs entry `index`, the log starts behind it. */
void transfer_behind(struct transfer *transfer, uint64_t index);

/* How much of a snapshot that is being sent to node has arrived there. False:
 * none is. */
bool transfer_progress(const struct transfer *transfer, uint32_t node,
		       uint64_t *sent_bytes, uint64_t *bytes);

/* storage_lag_facts(), and the progress of the snapshots that are being sent. */
struct lag_facts transfer_lag_facts(const struct transfer *transfer,
				    const struct raft_view *view);

/* storaged still waits for a snapshot it needs. */
bool transfer_is_awaited(const struct transfer *transfer);

/* storaged's checkpoint after the end of the log; index 0: none. */
const struct raft_snapshot_meta *transfer_beyond(const struct transfer *transfer);
/* For a rescue: install that checkpoint, with the members and leases as of
 * last_index. Blocks. BUSY: another note is being written. IO, NOSPC (logged). */
RFS_MUST_USE enum rfs_err transfer_adopt_beyond(struct transfer *transfer,
						uint64_t last_index);

/* Call it after each step. */
void transfer_follow(struct transfer *transfer, const struct raft_view *view);

/* About the size of a base, as of the newest checkpoint. */
uint64_t transfer_base_bytes(const struct transfer *transfer);
/* When a peer last acknowledged a new part of a base; 0: never. */
int64_t transfer_sent_raw_ns(const struct transfer *transfer);

/* Free the workers first. transfer may be NULL. */
void transfer_free(struct transfer *transfer);

#endif
