/* The state of snapshots on their way, and what transfer.c, transfer_send.c and
 * transfer_receive.c share. */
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
#define TRANSFER_IN_FLIGHT  16 /* chunks, at most */

/* The rate at which a slow node makes or sends a base: 10 MB/s. This node waits
 * for a peer's work on a base as long as another peer would need to repeat that
 * work. */
#define TRANSFER_NS_PER_BYTE 100

/* The stream to one peer. A running read may outlive the stream. The worker
 * owns fd and chunk until that read ends, and the next stream waits for
 * them. */
struct outgoing {
	struct work read; /* first, because it is cast to struct outgoing */
	struct transfer *transfer;
	uint32_t node;
	bool active;
	/* True if the core wants this transfer; false if the peer asked for
	 * it. */
	bool for_raft;
	struct snapfile_meta meta;
	int fd; /* a dup() of the base's descriptor */
	uint8_t *chunk;
	bool reading;
	uint64_t read_offset;
	ssize_t read_bytes;
	uint64_t sent;
	uint64_t acked;
	struct flow_window window; /* counts the bytes from acked to sent */
	int64_t sent_raw_ns[TRANSFER_IN_FLIGHT]; /* by the chunk's number */
	/* The peer's first acknowledgement has said where to begin. */
	bool asked_where;
	/* The peer has answered that it lacks part of the base. */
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
	/* The stream's number. It rises, so that a finished write of an older
	 * stream is ignored. */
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
	/* The entry that storaged needs and the log lacks; 0 if there is
	 * none. */
	uint64_t behind_index;
	/* The log's first entry. A snapshot for storaged must reach up to
	 * there. */
	uint64_t log_first_index;
	uint32_t leader;
	/* The peer that was asked for a snapshot for storaged; 0 if none was
	 * yet. */
	uint32_t asked_node;
	int64_t asked_raw_ns; /* when that peer was first asked */
	int64_t wanted_raw_ns; /* when a peer last needed our base */
	int64_t sent_raw_ns;

	struct snapfile_meta noted; /* the newest checkpoint, in snapshot.meta */
	/* the index of the last note that was begun */
	uint64_t noting_index;
	/* A checkpoint whose note failed and is tried again; index 0 if there
	 * is none. */
	struct snapfile_meta unnoted;
	/* storaged's checkpoint, if it lies beyond the end of the log. */
	struct snapfile_meta beyond;
	/* The checkpoint for which storaged is making a base. */
	struct snapfile_meta announced;

	/* Our newest base. newest_fd is -1 if its file is not open. */
	struct snapfile_meta newest;
	int newest_fd;
	/* The base at this index is damaged, or its members are not known. */
	uint64_t useless_index;

	struct outgoing out[ROSTER_NODES_MAX];
	uint32_t sending_count; /* the number of active streams in `out` */
	struct incoming in;
	struct check_job check;
};

/* Converts a snapshot's description for the wire. `window` is a buffer for the
 * encoded lease window. *wire borrows from meta and from that buffer. */
void transfer_meta_to_wire(const struct snapfile_meta *meta,
			   uint8_t window[RAFT_WINDOW_BYTES_MAX],
			   DistributedFs__SnapshotMeta *wire);
/* Returns false if a field that every snapshot has is missing. Members and the
 * lease window may be missing, because storaged's own descriptions have
 * neither. */
bool transfer_meta_from_wire(const DistributedFs__SnapshotMeta *wire,
			     struct snapfile_meta *meta);
const char *transfer_node_name(const struct transfer *transfer, uint32_t node);
bool transfer_is_connected(const struct transfer *transfer, uint32_t node);
/* Close a base beside the loop: the last close of a deleted file frees all its
 * blocks. */
void transfer_close(struct transfer *transfer, int fd);

/* Write meta to snapshot.meta beside the loop, then call noted(). */
typedef void transfer_noted(struct transfer *transfer,
			    const struct snapfile_meta *meta, enum rfs_err err);
void transfer_note(struct transfer *transfer, const struct snapfile_meta *meta,
		   transfer_noted *noted);
/* Makes this snapshot this node's newest, and takes ownership of fd. */
void transfer_take_newest(struct transfer *transfer,
			  const struct snapfile_meta *meta, int fd);

/* transfer_send.c. The tick gives up streams without progress, and
 * transfer_send_fini() closes all streams. */
void transfer_send_tick(struct transfer *transfer, int64_t now_raw_ns);
/* Cancels streams that have not begun, to peers that can catch up from the log
 * again. */
void transfer_send_follow(struct transfer *transfer,
			  const struct raft_view *view);
void transfer_send_fini(struct transfer *transfer);

/* transfer_receive.c */
void transfer_receive_forget(struct transfer *transfer);
/* Returns true if no snapshot is coming in, or its sender has been silent for
 * too long. */
bool transfer_receive_is_idle(const struct transfer *transfer);
void transfer_receive_tick(struct transfer *transfer);

#endif
