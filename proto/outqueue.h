/* The queue of bytes that a connection has yet to send. Small messages are
 * copied. Large data may instead stay in its reference-counted memory block
 * (proto/block.h). Such data is called a *loan*. The queue keeps a reference to
 * the block until the data is sent. */
#ifndef RAFTFS_PROTO_OUTQUEUE_H
#define RAFTFS_PROTO_OUTQUEUE_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "proto/buffer.h"
#include "proto/frame.h"

/* All zero is an empty queue. */
struct outqueue {
	struct buffer copied;
	uint64_t copied_sent; /* bytes of `copied` that were sent so far */
	struct outqueue_loan *loans;
	size_t lent_bytes;
	/* Frames from outqueue_defer() that wait until `loans` is empty. */
	struct outqueue_deferred *deferred;
	size_t deferred_bytes;
};

/* Data that is sent without a copy: the value of one `bytes` field of a
 * message, and the memory block that contains it. The data must not change
 * while anybody has a reference to the block. */
struct loan {
	void *block;
	struct bytes data;
};

/* Appends a frame. message is NULL for an empty body, and loan may be NULL.
 * Returns false, and appends nothing, if memory is lacking. */
bool outqueue_add(struct outqueue *queue, const struct frame_head *head,
		  const ProtobufCMessage *message, const struct loan *loan);

/* Like outqueue_add(), for a frame that later frames may overtake. The frame
 * joins the queue only when the queue has no other uncopied data (struct loan).
 * `loan` must not be empty. */
bool outqueue_defer(struct outqueue *queue, const struct frame_head *head,
		    const ProtobufCMessage *message, const struct loan *loan);

size_t outqueue_bytes(const struct outqueue *queue);

/* Returns the next contiguous bytes, valid until the queue changes. The queue
 * must not be empty. */
struct bytes outqueue_front(const struct outqueue *queue);
/* `bytes` must not exceed the length of outqueue_front(). */
void outqueue_consume(struct outqueue *queue, size_t bytes);

void outqueue_fini(struct outqueue *queue);

#endif
