/* The state of the snapshots that are being sent or received. transfer.c,
 * transfer_send.c and transfer_receive.c share it. */
#ifndef RAFTFS_RAFTD_TRANSFER_STATE_H
#define RAFTFS_RAFTD_TRANSFER_STATE_H

#include <ev.h>
#include <sys/types.h>

#include "common/flow_window.h"
#include "common/os/work.h"
#include "proto/buffer.h"
#include "raftd/storage.h"
#include "raftd/peers.h"
#include "raftd/disk/snapfile.h"

#define TRANSFER_PATH_BYTES 400
/* the most unacknowledged chunks of one snapshot */
#define TRANSFER_IN_FLIGHT  16

/* The time that a slow node is assumed to need for each byte of a snapshot
 * file, to make or send it (10 MB/s). The timeouts of a transfer grow by this
 * much per byte. Giving up on a peer sooner would not help, because another
 * peer may need as long. */
#define TRANSFER_NS_PER_BYTE 100

/* A snapshot that is being sent to one peer (a stream). A file read on the
 * worker thread may outlast the stream. The worker owns `fd` and `chunk` until
 * that read ends, and the next stream waits for them. */
struct outgoing {
	struct work read; /* first, because it is cast to struct outgoing */
	struct transfer *transfer;
	uint32_t node;
	bool active;
	/* True if the raft core has asked for this transfer; false if the
	 * receiving peer has asked for it. */
	bool for_raft;
	struct snapfile_meta meta;
	int fd; /* a dup() of the snapshot file's descriptor */
	uint8_t *chunk;
	bool reading;
	uint64_t read_offset;
	ssize_t read_bytes;
	uint64_t sent;
	uint64_t acked;
	struct flow_window window; /* counts the bytes from acked to sent */
	/* When each unacknowledged chunk was sent, indexed by the chunk's
	 * number. */
	int64_t sent_raw_ns[TRANSFER_IN_FLIGHT];
	/* True once the peer's first acknowledgement has said at which offset
	 * to begin. */
	bool asked_where;
	/* True once the peer has answered that it still needs data of this
	 * snapshot. */
	bool begun;
	bool complained;  /* A stall was logged since the last progress. */
	/* After this long without progress, the sent chunks count as lost. */
	int64_t patience_ns;
	int64_t progress_raw_ns;
	/* After a failure, no new stream begins before this time. */
	int64_t again_raw_ns;
};

enum incoming_state {
	INCOMING_NONE,
	INCOMING_RECEIVING,
	INCOMING_CHECKING,
	INCOMING_WAITING,
	INCOMING_RESTORING,
	INCOMING_NOTING,
};

struct incoming {
	enum incoming_state state;
	uint32_t from;
	struct snapfile_meta meta;
	int fd;
	uint64_t have; /* bytes written to the file */
	uint64_t next; /* bytes received */
	struct buffer gathered; /* received bytes that wait to be written */
	bool writing;
	/* Counts the incoming transfers. A disk write that finishes after its
	 * transfer was replaced has an older number, and is ignored. */
	uint64_t stream;
	int64_t progress_raw_ns;
};

struct check_job {
	struct work work;
	struct transfer *transfer;
	enum rfs_err err;
};

struct transfer {
	struct ev_loop *ev;
	const struct roster *roster;
	char meta_path[TRANSFER_PATH_BYTES + 32];
	char incoming_path[TRANSFER_PATH_BYTES + 32];
	struct work_pool *worker, *bulk_worker;
	struct peers *peers;
	struct storage *storage;
	const struct transfer_events *events;
	void *ctx;
	ev_timer tick;
	uint64_t commit_index;
	/* The index of a log entry that storaged needs, but that the log no
	 * longer has; 0 if there is none. */
	uint64_t behind_index;
	/* The index of the log's first entry. A snapshot for storaged must
	 * include all earlier entries, so that storaged can continue from the
	 * log. */
	uint64_t log_first_index;
	uint32_t leader;
	/* The peer that was asked for a snapshot for storaged; 0 if none was
	 * yet. */
	uint32_t asked_node;
	int64_t asked_raw_ns; /* when that peer was first asked */
	int64_t wanted_raw_ns; /* when a peer last needed our snapshot file */
	int64_t sent_raw_ns;

	/* The newest checkpoint that the file snapshot.meta describes. */
	struct snapfile_meta noted;
	/* The log index of the checkpoint in the most recently started write of
	 * snapshot.meta. */
	uint64_t noting_index;
	/* A checkpoint whose write to snapshot.meta has failed and will be
	 * retried; its index is 0 if there is none. */
	struct snapfile_meta unnoted;
	/* storaged's checkpoint, if it is newer than the last entry of the log.
	 */
	struct snapfile_meta beyond;
	/* The checkpoint for which storaged is writing a snapshot file. */
	struct snapfile_meta announced;

	/* This node's newest snapshot file. newest_fd is -1 if the file is not
	 * open. */
	struct snapfile_meta newest;
	int newest_fd;
	/* The log index of a snapshot file that must not be sent, because it is
	 * damaged or its list of members is not known. */
	uint64_t useless_index;

	struct outgoing out[ROSTER_NODES_MAX];
	uint32_t sending_count; /* the number of active streams in `out` */
	struct incoming in;
	struct check_job check;
};

/* Converts a snapshot's description into its protobuf message. `window` is a
 * buffer for the encoded lease durations. *wire points into *meta and into that
 * buffer. */
void transfer_meta_to_wire(const struct snapfile_meta *meta,
			   uint8_t window[RAFT_WINDOW_BYTES_MAX],
			   DistributedFs__SnapshotMeta *wire);
/* Converts the protobuf message into a snapshot's description. Returns false if
 * a required field is missing. The members and the lease durations may be
 * missing, because descriptions that come from storaged have neither. */
bool transfer_meta_from_wire(const DistributedFs__SnapshotMeta *wire,
			     struct snapfile_meta *meta);
const char *transfer_node_name(const struct transfer *transfer, uint32_t node);
bool transfer_is_connected(const struct transfer *transfer, uint32_t node);
/* Closes a snapshot file on a worker thread. The last close of a deleted file
 * frees all its blocks, which would stall the loop. */
void transfer_close(struct transfer *transfer, int fd);

/* transfer_note() writes `meta` to the file snapshot.meta on a worker thread,
 * and then calls noted() with the result. */
typedef void transfer_noted(struct transfer *transfer,
			    const struct snapfile_meta *meta, enum rfs_err err);
void transfer_note(struct transfer *transfer, const struct snapfile_meta *meta,
		   transfer_noted *noted);
/* Makes this snapshot this node's newest, and takes ownership of fd. */
void transfer_take_newest(struct transfer *transfer,
			  const struct snapfile_meta *meta, int fd);

/* Defined in transfer_send.c. transfer_send_tick() aborts outgoing snapshots
 * that make no progress, and transfer_send_fini() closes all of them. */
void transfer_send_tick(struct transfer *transfer, int64_t now_raw_ns);
/* Cancels each outgoing snapshot that has not begun yet, if its peer can catch
 * up from the log again. */
void transfer_send_follow(struct transfer *transfer,
			  const struct raft_view *view);
void transfer_send_fini(struct transfer *transfer);

/* Discards the snapshot that is being received, and deletes its file. This
 * function and the next two are defined in transfer_receive.c. */
void transfer_receive_forget(struct transfer *transfer);
/* Returns true if no snapshot is coming in, or its sender has been silent for
 * too long. */
bool transfer_receive_is_idle(const struct transfer *transfer);
void transfer_receive_tick(struct transfer *transfer);

#endif
