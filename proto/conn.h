/* A connection: framed messages over a unix socket or over TLS 1.3, on libev.
 * The process must ignore SIGPIPE (process_harden() does).
 *
 * Non-blocking throughout; every call and callback is on the thread that runs
 * the loop. Over TLS both ends prove their node key (there is no CA: the
 * pinned Ed25519 key of the expected node is the whole verification). Over a
 * unix socket a frame may carry one descriptor.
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
	void *block; /* for arena_unpack_in(); may be NULL */
};

#define CONN_BEGUN_BYTES 16u

struct conn_events {
	/* Ready to carry frames (TLS handshake done, key verified). Called
	 * from the loop, never from inside conn_dial() or conn_adopt(). May be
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
	/* Called once for a frame of which only the first bytes have arrived,
	 * to ask whether it may be kept in memory. `frame` has the length of
	 * the whole body. arrived_bytes of the body can be read: at least
	 * CONN_BEGUN_BYTES, unless the body is shorter. If it returns false,
	 * the body is dropped as it arrives, and frame() is not called. If it
	 * is NULL, all frames are kept. Use it only together with
	 * conn_refuse_fds(). */
	bool (*begun)(struct conn *conn, void *ctx, const struct frame *frame,
		      uint32_t arrived_bytes);
	/* Called when more of a large frame has arrived, but not all. The body
	 * stays at this place in frame->block, which the callback may hold. It
	 * must call no conn_...() of this connection. May be NULL. */
	void (*grown)(void *ctx, const struct frame *frame,
		      uint32_t arrived_bytes);
	/* Reports a change of the memory that the connection uses: frames that
	 * have begun to arrive, counted whole, and data that waits to be sent.
	 * Any conn_...() may call it, and it must call none of them. The
	 * changes add up to 0 when the connection ends. May be NULL. */
	void (*held)(struct conn *conn, void *ctx, int64_t change_bytes);
};

struct tls; /* proto/tls.h */

/* Takes ownership of a connected unix stream socket. queue_max_bytes limits the
 * data that waits to be sent. If memory is lacking, it closes fd and returns
 * NULL. */
struct conn *conn_adopt(struct ev_loop *loop, int fd, size_t queue_max_bytes,
			const struct conn_events *events, void *ctx);

/* Connect to numeric address:port and expect exactly peer_key there. Returns at
 * once; opened or closed follows. Returns NULL for a bad address, or if memory
 * is lacking. */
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

/* Valid once opened, TLS only. */
const uint8_t *conn_peer_key(const struct conn *conn);

/* Queues one message, which is then sent unless the connection breaks. Returns
 * FULL if nothing was queued, so wait for drained(), and CLOSED if the
 * connection is broken already. fd is duplicated and sent along; it is -1 for
 * none, and only works on a unix socket. message may be NULL for an empty body.
 * Never calls back. Frames are written in batches at the end of the loop
 * iteration. */
RFS_MUST_USE enum rfs_err conn_send(struct conn *conn, enum frame_type type,
				    const ProtobufCMessage *message, int fd);

/* Like conn_send(), but the data of `loan` (proto/outqueue.h) is not copied.
 * loan may be NULL. */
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

/* From now on, the kernel holds at most about 256 KiB that it has not sent. */
void conn_limit_unsent(struct conn *conn);

/* From now on, frames with a loan that have not begun to leave are overtaken by
 * other frames. Loans must not be empty. It has no effect on a unix socket. */
void conn_defer_loans(struct conn *conn);

/* Tells the connection whether it now relays data as that arrives. BBR at times
 * mistakes the pauses for a slow link, and then sends nothing for up to 200 ms.
 * So on a LAN, Reno replaces BBR while data is relayed; choosing Reno needs no
 * privilege. */
void conn_set_relaying(struct conn *conn, bool relays);

/* Connections of higher priority send first at the end of a turn: EV_MINPRI
 * (the default) to EV_MAXPRI. Only for a new connection. */
void conn_set_priority(struct conn *conn, int priority);

/* From now on, an incoming frame with a larger body is INVALID. The default and
 * the maximum is FRAME_BODY_BYTES_MAX. */
void conn_limit_frames(struct conn *conn, uint32_t body_bytes_max);

/* Close every descriptor that comes; a frame that claims one is INVALID. */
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

/* Detect bulk data on a TCP connection, each in one direction. They return
 * true, and set *mark again, if 8 KiB or more have crossed since *mark was set.
 * *mark begins at 0. Sent bytes count when the peer's kernel has acknowledged
 * them, and only while at least 8 KiB still wait. */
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
