/* A connection that carries framed messages over a unix socket or over TLS 1.3.
 * It runs on libev. The process must ignore SIGPIPE (process_harden() does
 * that).
 *
 * No call blocks. All calls and callbacks are on the thread that runs the loop.
 * Over TLS, both ends prove that they own their Ed25519 key. There is no CA:
 * the only check is that the key equals that of the expected node. Over a unix
 * socket, a frame may carry one file descriptor.
 */
#ifndef RAFTFS_PROTO_CONN_H
#define RAFTFS_PROTO_CONN_H

#include <ev.h>
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/os/keys.h"
#include "proto/frame.h"

struct conn;

/* One received frame; all borrowed until the callback returns. */
struct frame {
	uint16_t type;
	const uint8_t *body;
	uint32_t body_bytes;
	/* The memory block that contains `body`. With it, arena_unpack_in() can
	 * avoid a copy. May be NULL. */
	void *block;
};

#define CONN_BEGUN_BYTES 16u

struct conn_events {
	/* Called when the connection is ready to carry frames: the TLS
	 * handshake is done and the peer's key is verified. It is called from
	 * the loop, never from inside conn_dial_tls() or conn_adopt(). May be
	 * NULL. */
	void (*opened)(struct conn *conn, void *ctx);
	void (*frame)(struct conn *conn, void *ctx, const struct frame *frame);
	/* Called when the queue has fallen below half of its limit, after
	 * conn_send() had returned FULL. May be NULL. */
	void (*drained)(struct conn *conn, void *ctx);
	/* The last callback; conn is freed when it returns. It is not called
	 * after conn_close(). `why` is CLOSED if the peer closed or reset the
	 * connection, DENIED for a wrong key, VERSION or INVALID for a bad
	 * frame, TIMEDOUT if connecting or the handshake took too long, or
	 * IO. */
	void (*closed)(struct conn *conn, void *ctx, enum rfs_err why);
	/* Asks whether a partly received frame may be kept in memory; called
	 * once for each such frame. frame->body_bytes is the length of the
	 * whole body, but only arrived_bytes can be read. These are at least
	 * CONN_BEGUN_BYTES, unless the body is shorter. If the callback returns
	 * false, the body is dropped as it arrives, and frame() is not called.
	 * If the callback is NULL, all frames are kept. Use it only together
	 * with conn_refuse_fds(). */
	bool (*begun)(struct conn *conn, void *ctx, const struct frame *frame,
		      uint32_t arrived_bytes);
	/* Called when more of a large frame has arrived, but not all. The body
	 * will not move within frame->block, so the callback may keep it with
	 * block_hold(). The callback must call no conn_...() function for this
	 * connection. May be NULL. */
	void (*grown)(void *ctx, const struct frame *frame,
		      uint32_t arrived_bytes);
	/* Reports that the connection's memory use has changed by change_bytes.
	 * That use is the data that waits to be sent, plus the full size of
	 * frames that have begun to arrive. Any conn_...() function may call
	 * this callback, so the callback must call none of them. The changes
	 * add up to 0 when the connection ends. May be NULL. */
	void (*held)(struct conn *conn, void *ctx, int64_t change_bytes);
};

struct tls; /* proto/tls.h */

/* Takes ownership of a connected unix stream socket. queue_max_bytes limits the
 * data that waits to be sent. If memory is lacking, it closes fd and returns
 * NULL. */
struct conn *conn_adopt(struct ev_loop *loop, int fd, size_t queue_max_bytes,
			const struct conn_events *events, void *ctx);

/* Connects to the numeric address and port, and accepts only a peer with
 * peer_key. Returns at once; the callback opened() or closed() follows. Returns
 * NULL for a bad address, or if memory is lacking. */
struct conn *conn_dial_tls(struct ev_loop *loop, struct tls *tls,
			   const char *address, uint16_t port,
			   const uint8_t peer_key[KEY_PUBLIC_BYTES],
			   size_t queue_max_bytes,
			   const struct conn_events *events, void *ctx);

/* Takes ownership of an accepted TCP socket. After the handshake, and before
 * opened(), allowed() decides by the peer's key. If it returns false, the
 * connection closes with DENIED. If `allowed` is NULL, any key is accepted.
 * conn_peer_key() returns the key afterwards. */
struct conn *conn_accept_tls(struct ev_loop *loop, struct tls *tls, int fd,
			     bool (*allowed)(void *ctx,
					     const uint8_t *peer_key),
			     size_t queue_max_bytes,
			     const struct conn_events *events, void *ctx);

/* Gives the connection to another owner. It may be called from inside frame().
 * The former owner must have no held() callback. */
void conn_hand_over(struct conn *conn, size_t queue_max_bytes,
		    const struct conn_events *events, void *ctx);

/* Returns the peer's public key. Call it only for a TLS connection that has
 * been opened. */
const uint8_t *conn_peer_key(const struct conn *conn);

/* Queues one message, which is then sent unless the connection breaks. Returns
 * FULL if the queue has no room; try again after the callback drained().
 * Returns CLOSED if the connection is broken already.
 *
 * `fd` is duplicated and sent along, which works only on a unix socket; pass -1
 * for none. `message` may be NULL for an empty body. This function calls no
 * callback. Frames are written in batches at the end of the loop iteration.
 */
RFS_MUST_USE enum rfs_err conn_send(struct conn *conn, enum frame_type type,
				    const ProtobufCMessage *message, int fd);

/* Like conn_send(), but one large `bytes` field of the message is not copied.
 * `loan` names that field's data and its memory block, which the queue
 * references until the data is sent (proto/outqueue.h). `loan` may be NULL. */
struct loan;
RFS_MUST_USE enum rfs_err conn_send_lent(struct conn *conn,
					 enum frame_type type,
					 const ProtobufCMessage *message,
					 const struct loan *loan);

/* conn_send_lazily() is for a message that nobody waits for. It leaves with the
 * next other message, or after CONN_LAZY_MS at the latest. The order of all
 * messages is kept. */
#define CONN_LAZY_MS 2
RFS_MUST_USE enum rfs_err conn_send_lazily(struct conn *conn,
					   enum frame_type type,
					   const ProtobufCMessage *message);

/* From now on, the socket's send buffer in the kernel holds at most about 256
 * KiB of unsent data. */
void conn_limit_unsent(struct conn *conn);

/* From now on, frames from conn_send_lent() have a low priority. Other frames
 * overtake such a frame until its sending has begun. Each call of
 * conn_send_lent() must then pass a `loan` with data. This has no effect on a
 * unix socket. */
void conn_defer_loans(struct conn *conn);

/* Tells the connection whether it now forwards data while that data is still
 * arriving from elsewhere. Such a stream has pauses. TCP's congestion control
 * BBR may mistake them for a slow link, and then sends nothing for up to 200
 * ms. So on a LAN, Reno replaces BBR while `relays` is true. Choosing Reno
 * needs no privilege. */
void conn_set_relaying(struct conn *conn, bool relays);

/* Sets the order in which connections send at the end of a loop iteration, the
 * highest priority first. The range is EV_MINPRI (the default) to EV_MAXPRI.
 * Call it only for a new connection. */
void conn_set_priority(struct conn *conn, int priority);

/* From now on, an incoming frame with a larger body is INVALID. The default and
 * the maximum is FRAME_BODY_BYTES_MAX. */
void conn_limit_frames(struct conn *conn, uint32_t body_bytes_max);

/* From now on, closes every file descriptor that the peer sends. A frame whose
 * header announces a descriptor is INVALID. */
void conn_refuse_fds(struct conn *conn);

/* For TLS: renew the sending key after records_max records. The default is
 * TLS_RECORDS_PER_KEY. */
void conn_limit_key(struct conn *conn, uint32_t records_max);

/* conn_pause() stops reading and delivering frames until conn_resume(); sending
 * goes on. A frame that is being delivered is finished. The connection must be
 * open. */
void conn_pause(struct conn *conn);
void conn_resume(struct conn *conn);

size_t conn_queued_bytes(const struct conn *conn);
/* conn_queued_bytes(), plus the bytes that the other host has not
 * acknowledged. */
size_t conn_undelivered_bytes(const struct conn *conn);

/* Returns the bytes sent and received so far. If this count stands still while
 * there is something to send or to receive, the peer does nothing. */
uint64_t conn_moved_bytes(const struct conn *conn);
/* Adds the bytes sent and received so far to two sums. */
void conn_add_traffic(const struct conn *conn, uint64_t *sent_bytes,
		      uint64_t *received_bytes);

/* These two return true if a TCP connection is in a bulk transfer: it has moved
 * at least 8 KiB since *mark was set. They then update *mark. The caller keeps
 * *mark between calls, and starts it at 0. conn_has_received() counts incoming
 * bytes. conn_has_delivered() counts the outgoing bytes that the peer's kernel
 * has acknowledged, but only while at least 8 KiB more are waiting. */
bool conn_has_delivered(const struct conn *conn, uint64_t *mark);
bool conn_has_received(const struct conn *conn, uint64_t *mark);

/* Returns true if a frame of more than 64 KiB has partly arrived. */
bool conn_is_amid_large_frame(const struct conn *conn);

/* Returns the descriptor that came with the frame being delivered, or -1. The
 * caller then owns it. A descriptor that is not taken is closed. */
int conn_take_fd(struct conn *conn);

/* Closes and frees the connection, without a callback. It tries once more to
 * send what is queued, without waiting. Safe inside a callback of the same
 * conn. */
void conn_close(struct conn *conn);

/* Returns the socket, for SO_* options and TCP_INFO. The conn still owns it. */
int conn_fd(const struct conn *conn);

/* Parse a frame's body; NULL when it is not such a message (an input error,
 * to be counted by the caller). Free with frame_free(), never with the
 * message's own _free_unpacked(): it lies in an arena (proto/arena.h). */
ProtobufCMessage *frame_unpack(const struct frame *frame,
			       const ProtobufCMessageDescriptor *descriptor);
void frame_free(void *message); /* may be NULL */

/* Listening sockets. The callback accepted() gets a non-blocking descriptor,
 * and owns it. A unix socket is created with `mode`, and replaces a stale one
 * at `path`. After a failure, the functions log it with the address or path,
 * and return NULL. */
struct listener;
struct listener *listener_tcp(struct ev_loop *loop, const char *address,
			      uint16_t port,
			      void (*accepted)(void *ctx, int fd), void *ctx);
struct listener *listener_unix(struct ev_loop *loop, const char *path,
			       unsigned int mode,
			       void (*accepted)(void *ctx, int fd), void *ctx);
void listener_free(struct listener *listener);

#endif
