/* One stream socket to one node, with non-blocking connect, send and receive.
 *
 * Only link_wait() is thread-safe, because it touches only the descriptor. The
 * channel (channel.h) holds its lock around all other functions.
 */
#ifndef RAFTFS_CLIENT_LIB_LINK_H
#define RAFTFS_CLIENT_LIB_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "common/err.h"

#define LINK_FDS_MAX 64u

/* Memory from malloc(3). A zeroed struct has no memory yet. */
struct link_buffer {
	uint8_t *data;
	size_t capacity;
};

struct link {
	int fd;		      /* -1 while not connected */
	struct ssl_st *ssl;   /* NULL for a unix socket */
	uint32_t key_records; /* records sent with the present TLS key */
	/* The kernel's count of acknowledged TCP packets at the last call of
	 * link_delivers(). */
	uint32_t delivered;
	bool is_uploading; /* set by link_set_uploading() */
	/* Descriptors that the node has passed with frames that link_frame()
	 * has not returned yet. */
	int fds[LINK_FDS_MAX];
	size_t fd_count;
	/* The descriptor that came with the last frame of link_frame(), or -1.
	 */
	int frame_fd;
	/* Received data; link_frame() has not yet returned the bytes from
	 * `start` to `end`. */
	uint8_t *buffer;
	size_t capacity;
	size_t start;
	size_t end;
};

void link_init(struct link *link);
void link_fini(struct link *link);

/* Connects to the unix socket at `path`. Returns CLOSED, with errno set, if
 * nobody listens there. */
RFS_MUST_USE enum rfs_err link_connect(struct link *link, const char *path);
void link_close(struct link *link);

/* Sends the parts from byte *offset on, and advances *offset. Returns BUSY if
 * the socket takes no more, and CLOSED if it broke. */
RFS_MUST_USE enum rfs_err link_send(struct link *link,
				    const struct iovec *parts, size_t count,
				    size_t *offset);

/* Receives what has arrived. Returns BUSY if nothing has, CLOSED at the end or
 * after an error, or NOMEM. */
RFS_MUST_USE enum rfs_err link_receive(struct link *link);

/* Returns true if input is still buffered after link_receive(). link_wait()
 * would not wake for that input. */
bool link_has_input(const struct link *link);

/* Takes the next whole frame. Its body is valid until the next link_receive().
 * Returns BUSY if the frame has not arrived yet, and VERSION or INVALID if the
 * peer speaks another protocol. */
RFS_MUST_USE enum rfs_err link_frame(struct link *link, uint16_t *type,
				     uint8_t **body, size_t *bytes);

/* Exchanges the link's receive buffer with *spare, so that the caller can keep
 * the last frame of link_frame() without a copy. Returns false if memory is
 * lacking; nothing has changed then. */
RFS_MUST_USE bool link_trade(struct link *link, struct link_buffer *spare);

/* Returns the descriptor that came with the frame taken last, or -1. The caller
 * then owns it. A descriptor that is not taken is closed. */
int link_take_fd(struct link *link);

/* The bytes that were sent, and that the other host has not acknowledged. */
size_t link_queued_bytes(const struct link *link);

/* Returns true if the other host has acknowledged packets since the last call.
 * That includes selective acknowledgements of packets that follow a lost one,
 * although these packets stay in the send queue for now. Sets *is_window_shut
 * if the queued bytes wait for that host's TCP window, and not for the network.
 */
bool link_delivers(struct link *link, bool *is_window_shut);

/* Switches a TCP link into or out of the mode for sending much data. In that
 * mode the caller, and not the kernel, decides when the link is dead. A close
 * then discards the unsent data, which would only delay the next connection
 * that sends it again. */
void link_set_uploading(struct link *link, bool is_uploading);

/* Gets the minimum and the smoothed round-trip time of a TCP link. The kernel
 * measures them, so they exclude delays by busy processes. */
void link_rtt(const struct link *link, int64_t *min_ns, int64_t *smoothed_ns);

/* Sleeps until fd is readable (or writable, if `writable` is set), until
 * wake_fd is readable, or for timeout_ns, rounded up to a millisecond. fd may
 * be -1. */
void link_wait(int fd, bool writable, int wake_fd, int64_t timeout_ns);

#endif
