/* Framing: how messages follow one another on a stream.
 *
 *	u32 body length | u16 type | u16 protocol version	little-endian
 *	body: one protobuf message of that type (or none)
 *
 * Sizes are checked before a byte of the body is parsed or stored.
 */
#ifndef RAFTFS_PROTO_FRAME_H
#define RAFTFS_PROTO_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define FRAME_HEAD_BYTES     8u
#define FRAME_BODY_BYTES_MAX (4u * 1024 * 1024)
#define FRAME_VERSION	     1u
/* a bit in `version`: the frame carries a file descriptor */
#define FRAME_WITH_FD 0x8000u

/* The frame types of all protocols. No number is used twice, so a message on
 * the wrong socket is recognized. Each .proto file has a block of 100 numbers.
 */
enum frame_type {
	/* peer.proto: raftd to raftd */
	FRAME_PEER_HELLO = 100,
	FRAME_PEER_HELLO_REPLY,
	FRAME_PEER_RAFT,
	FRAME_PEER_SNAPSHOT_CHUNK,
	FRAME_PEER_SNAPSHOT_ACK,
	FRAME_PEER_PING,
	FRAME_PEER_PONG,
	FRAME_PEER_MEMBERS,
	FRAME_PEER_CONTROL, /* control.proto: a question for the leader */
	FRAME_PEER_CONTROL_DONE,
	/* local.proto: storaged to raftd and back */
	FRAME_LOCAL_ATTACH = 200,
	FRAME_LOCAL_PROPOSE,
	FRAME_LOCAL_PROPOSE_DONE,
	FRAME_LOCAL_READ,
	FRAME_LOCAL_READ_DONE,
	FRAME_LOCAL_COMMITTED,
	FRAME_LOCAL_APPLIED,
	FRAME_LOCAL_SNAPSHOT_WANTED,
	/* carries the descriptor of the snapshot file */
	FRAME_LOCAL_SNAPSHOT_TAKEN,
	/* carries the descriptor of the snapshot file */
	FRAME_LOCAL_RESTORE,
	FRAME_LOCAL_RESTORE_DONE,
	FRAME_LOCAL_MEMBERS = 212,
	/* Tests whether storaged answers. The body is peer.proto's Ping. */
	FRAME_LOCAL_PING,
	FRAME_LOCAL_PONG,
	FRAME_LOCAL_FILLING,
	FRAME_LOCAL_HAND_OVER = 230,
	FRAME_LOCAL_VOUCH,
	FRAME_LOCAL_SCRUB,
	/* storage.proto: storaged to storaged */
	FRAME_STORAGE_HELLO = 300,
	FRAME_STORAGE_HELLO_REPLY,
	FRAME_STORAGE_FORWARD,
	FRAME_STORAGE_FORWARD_DONE,
	FRAME_STORAGE_CHUNK_PUT,
	FRAME_STORAGE_CHUNK_PUT_DONE,
	FRAME_STORAGE_CHUNK_GET,
	FRAME_STORAGE_CHUNK_GET_DONE,
	FRAME_STORAGE_CHUNK_SYNC = 320,
	FRAME_STORAGE_CHUNK_SYNC_DONE,
	/* forward.proto: asks a peer for its status */
	FRAME_STORAGE_CONTROL = 340,
	FRAME_STORAGE_CONTROL_DONE,
	/* files.proto: clients to storaged */
	FRAME_FILES_REQUEST = 400,
	FRAME_FILES_REPLY,
	FRAME_FILES_HELLO = 420, /* from a remote client; names its program */
	FRAME_FILES_WELCOME,
	/* the hello of a client that runs on another node */
	FRAME_FILES_GUEST_HELLO,
	/* membership.proto: storaged to timesyncd */
	FRAME_ROLL = 422,
	/* enroll.proto: from a host that wants to join the cluster, to storaged
	 */
	FRAME_JOIN_REQUEST = 440,
	FRAME_JOIN_REPLY,
	/* control.proto: raftfs(1) to any daemon */
	FRAME_CONTROL_REQUEST = 500,
	FRAME_CONTROL_REPLY,
	/* objects.proto: storaged to objectd. A PUT request also carries a file
	 * descriptor with the data. */
	FRAME_OBJECT_REQUEST = 700,
	FRAME_OBJECT_REPLY,
	/* relay.proto: storaged to storaged by way of their raftds */
	FRAME_RELAY = 600,
	/* links.h: the first frame on an extra connection for bulk data (a
	 * lane), in place of a hello. It has no body. */
	FRAME_LANE = 800,
	/* links.h: asks whether the peer's process still runs. It has no body.
	 */
	FRAME_LINK_CHECK,
	FRAME_LINK_ALIVE,
};

struct frame_head {
	uint32_t body_bytes;
	uint16_t type;
	uint16_t version;
};

void frame_head_encode(const struct frame_head *head,
		       uint8_t image[FRAME_HEAD_BYTES]);

/* Returns VERSION for another protocol version, and INVALID if the body is
 * larger than allowed. */
RFS_MUST_USE enum rfs_err
frame_head_decode(const uint8_t image[FRAME_HEAD_BYTES],
		  struct frame_head *head);

#endif
