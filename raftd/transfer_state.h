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
#include "raftd/store/snapfile.h"

#define TRANSFER_PATH_BYTES 400
#define TRANSFER_IN_FLIGHT  16 /* chunks, at most */

/* A slow node makes or sends a base at this rate, 10 MB/s. Work on a base is
 * waited for as long as repeating it elsewhere would take. */
#define TRANSFER_NS_PER_BYTE 100

/* The stream to one peer. A read under way outlives it: fd and chunk are the
 * thread's until then, and the next stream waits for them. */
struct outgoing {
	struct work read; /* first: a read is its stream's */
	struct transfer *transfer;
	uint32_t node;
	bool active;
	bool for_raft; /* else it was asked for */
	struct snapfile_meta meta;
	int fd; /* a copy of ours */
	uint8_t *chunk;
	bool reading;
	uint64_t read_offset;
	ssize_t read_bytes;
	uint64_t sent;
	uint64_t acked;
	struct flow_window window; /* has the bytes from acked to sent */
	int64_t sent_raw_ns[TRANSFER_IN_FLIGHT]; /* by the chunk's number */
	bool asked_where; /* the first ack tells where to begin */
	bool begun;	  /* the peer has answered that it lacks some of it */
	bool complained;  /* since the last progress */
	int64_t patience_ns; /* without progress, until chunks count as lost */
	int64_t progress_raw_ns;
	int64_t again_raw_ns; /* after a failure: not before */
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
	uint64_t have; /* in the file */
	uint64_t next; /* has come */
	struct buffer gathered; /* of that: not being written yet */
	bool writing;
	uint64_t stream; /* rises: a write of an older one says nothing */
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
	uint64_t behind_index; /* storaged needs this entry; 0: it does not */
	uint64_t log_first_index; /* meanwhile: what it could go on with */
	uint32_t leader;
	uint32_t asked_node; /* for that storaged; 0: none yet */
	int64_t asked_raw_ns; /* for the first time */
	int64_t wanted_raw_ns; /* a peer last needed our base */
	int64_t sent_raw_ns;

	struct snapfile_meta noted; /* the newest checkpoint, in snapshot.meta */
	uint64_t noting_index;	    /* of the last note that was begun */
	struct snapfile_meta unnoted; /* its note failed; index 0: none */
	struct snapfile_meta beyond; /* storaged's, after the end of the log */
	struct snapfile_meta announced; /* storaged makes a base there */

	/* Our newest base; fd -1: none at hand. */
	struct snapfile_meta newest;
	int newest_fd;
	uint64_t useless_index; /* the base there is damaged, or its members
				 * are not known */

	struct outgoing out[ROSTER_NODES_MAX];
	uint32_t sending_count; /* of these are active */
	struct incoming in;
	struct check_job check;
};

/* A snapshot's description on the wire; it borrows from meta, and from window, which
 * is room for that image. */
void transfer_meta_to_wire(const struct snapfile_meta *meta,
			   uint8_t window[RAFT_WINDOW_BYTES_MAX],
			   DistributedFs__SnapshotMeta *wire);
/* False: a field that every snapshot has is missing. storaged's own descriptions
 * name neither members nor leases. */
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
/* This snapshot is this node's newest from now on; fd is owned from here. */
void transfer_take_newest(struct transfer *transfer,
			  const struct snapfile_meta *meta, int fd);

/* transfer_send.c: give up streams without progress; all of them, at the end. */
void transfer_send_tick(struct transfer *transfer, int64_t now_raw_ns);
/* Take back the offers to peers that the log serves again. */
void transfer_send_follow(struct transfer *transfer,
			  const struct raft_view *view);
void transfer_send_fini(struct transfer *transfer);

/* transfer_receive.c */
void transfer_receive_forget(struct transfer *transfer);
/* Nothing comes in, or its sender has gone away. */
bool transfer_receive_is_idle(const struct transfer *transfer);
void transfer_receive_tick(struct transfer *transfer);

#endif
