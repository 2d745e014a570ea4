/* One stream to one node: connect, send, receive, without ever waiting.
 *
 * Not thread-safe but for link_wait(), which touches only the descriptor: the
 * channel holds its lock around everything else.
 */
#ifndef RAFTFS_CLIENT_LIB_LINK_H
#define RAFTFS_CLIENT_LIB_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "common/err.h"

#define LINK_FDS_MAX 64u

/* Memory from malloc(3). All zero: none yet. */
struct link_buffer {
	uint8_t *data;
	size_t capacity;
};

struct link {
	int fd;		       /* -1: not connected */
	struct ssl_st *ssl;    /* NULL: a unix socket */
	uint32_t key_records;  /* sent with the present TLS key */
	uint32_t delivered;    /* packets, at the last link_delivers() */
	bool is_uploading;     /* as link_set_uploading() has set it */
	int fds[LINK_FDS_MAX]; /* received, of frames not yet taken */
	size_t fd_count;
	int frame_fd;	 /* of the frame taken last; -1: none */
	uint8_t *buffer; /* received, not yet taken */
	size_t capacity;
	size_t start;
	size_t end;
};

void link_init(struct link *link);
void link_fini(struct link *link);

/* CLOSED with errno set when nobody listens there. */
RFS_MUST_USE enum rfs_err link_connect(struct link *link, const char *path);
void link_close(struct link *link);

/* Send from *offset of the parts on; *offset moves. BUSY: the socket took no
 * more; CLOSED: it broke. */
RFS_MUST_USE enum rfs_err link_send(struct link *link,
				    const struct iovec *parts, size_t count,
				    size_t *offset);

/* Receive what is there. BUSY: nothing; CLOSED: end or error; NOMEM. */
RFS_MUST_USE enum rfs_err link_receive(struct link *link);

/* Has link_receive() left input for which link_wait() would not wake? */
bool link_has_input(const struct link *link);

/* The next whole frame received: its type and body, valid until the next
 * link_receive(). BUSY: not there yet; VERSION, INVALID: not our protocol. */
RFS_MUST_USE enum rfs_err link_frame(struct link *link, uint16_t *type,
				     uint8_t **body, size_t *bytes);

/* The frame taken last stays where it is, in a buffer that becomes *spare. The
 * link goes on with the former spare. False: no memory; nothing has changed. */
RFS_MUST_USE bool link_trade(struct link *link, struct link_buffer *spare);

/* The descriptor that came with the frame taken last, the caller's from now on;
 * -1: none. One that is not taken is closed. */
int link_take_fd(struct link *link);

/* The bytes that were sent, and that the other host has not acknowledged. */
size_t link_queued_bytes(const struct link *link);

/* Has the other host reported packets since the last call? Those behind a lost
 * one count too, although they leave the queue later.
 * *is_window_shut: queued bytes wait for that host, and not for the link. */
bool link_delivers(struct link *link, bool *is_window_shut);

/* During an upload the caller decides when a TCP link is dead, and a close
 * discards the data in the socket. That data would delay the next connection,
 * which sends it again. */
void link_set_uploading(struct link *link, bool is_uploading);

/* The least and the smoothed round-trip time of a TCP link. The kernel measures
 * them, so busy processes do not count. */
void link_rtt(const struct link *link, int64_t *min_ns, int64_t *smoothed_ns);

/* Sleep until the descriptor is readable (or writable), wake_fd is, or
 * timeout_ns passed (rounded up to a millisecond). fd may be -1. */
void link_wait(int fd, bool writable, int wake_fd, int64_t timeout_ns);

#endif
