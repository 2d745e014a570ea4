/* One buffer of copied bytes, and a list of loans that belong between them. */
#include "proto/outqueue.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "proto/block.h"

struct outqueue_loan {
	struct outqueue_loan *prev, *next;
	uint64_t at; /* so many copied bytes leave before it */
	struct loan rest;
};

struct outqueue_deferred {
	struct outqueue_deferred *prev, *next;
	struct outqueue frame; /* with one loan */
};

/* Receives a message from protobuf-c, piece by piece. */
struct packer {
	ProtobufCBuffer base; /* first: a ProtobufCBuffer is its packer */
	struct outqueue *queue;
	struct outqueue_loan *loan; /* NULL once it is queued */
};

static void pack_piece(ProtobufCBuffer *base, size_t bytes, const uint8_t *data)
{
	struct packer *packer = (struct packer *)base;
	struct outqueue *queue = packer->queue;
	struct outqueue_loan *loan = packer->loan;

	if (loan && data == loan->rest.data.data &&
	    bytes == loan->rest.data.bytes) {
		loan->at = queue->copied_sent + buffer_bytes(&queue->copied);
		block_hold(loan->rest.block);
		DL_APPEND(queue->loans, loan);
		queue->lent_bytes += bytes;
		packer->loan = NULL;
	} else if (bytes > 0) {
		uint8_t *at = buffer_reserve(&queue->copied, bytes);

		CHECK(at != NULL); /* outqueue_add() has made room */
		memcpy(at, data, bytes);
		buffer_commit(&queue->copied, bytes);
	}
}

bool outqueue_add(struct outqueue *queue, const struct frame_head *head,
		  const ProtobufCMessage *message, const struct loan *loan)
{
	const size_t lent = loan ? loan->data.bytes : 0;
	const size_t copied = FRAME_HEAD_BYTES + head->body_bytes - lent;
	uint8_t *at = buffer_reserve(&queue->copied, copied);

	if (!at)
		return false;
	frame_head_encode(head, at);
	if (lent == 0) {
		if (message)
			protobuf_c_message_pack(message, at + FRAME_HEAD_BYTES);
		buffer_commit(&queue->copied, copied);
		return true;
	}
	struct packer packer = {
		{pack_piece}, queue, malloc(sizeof(*packer.loan))};

	if (!packer.loan)
		return false;
	packer.loan->rest = *loan;
	buffer_commit(&queue->copied, FRAME_HEAD_BYTES);
	protobuf_c_message_pack_to_buffer(message, &packer.base);
	CHECK(packer.loan == NULL);
	return true;
}

bool outqueue_defer(struct outqueue *queue, const struct frame_head *head,
		    const ProtobufCMessage *message, const struct loan *loan)
{
	CHECK(loan->data.bytes > 0);
	if (!queue->loans)
		return outqueue_add(queue, head, message, loan);
	struct outqueue_deferred *deferred = calloc(1, sizeof(*deferred));

	if (!deferred)
		return false;
	if (!outqueue_add(&deferred->frame, head, message, loan)) {
		buffer_fini(&deferred->frame.copied);
		free(deferred);
		return false;
	}
	DL_APPEND(queue->deferred, deferred);
	queue->deferred_bytes += outqueue_bytes(&deferred->frame);
	return true;
}

static void append_deferred(struct outqueue *queue)
{
	struct outqueue_deferred *deferred = DL_SHIFT(queue->deferred);
	struct outqueue *frame = &deferred->frame;
	const size_t copied = buffer_bytes(&frame->copied);
	uint8_t *at = buffer_reserve(&queue->copied, copied);

	CHECK(at != NULL);
	queue->loans = frame->loans;
	queue->loans->at += queue->copied_sent + buffer_bytes(&queue->copied);
	memcpy(at, buffer_front(&frame->copied), copied);
	buffer_commit(&queue->copied, copied);
	queue->lent_bytes += frame->lent_bytes;
	queue->deferred_bytes -= outqueue_bytes(frame);
	buffer_fini(&frame->copied);
	free(deferred);
}

size_t outqueue_bytes(const struct outqueue *queue)
{
	return buffer_bytes(&queue->copied) + queue->lent_bytes +
	       queue->deferred_bytes;
}

static bool is_loan_next(const struct outqueue *queue)
{
	return queue->loans && queue->loans->at == queue->copied_sent;
}

struct bytes outqueue_front(const struct outqueue *queue)
{
	CHECK(outqueue_bytes(queue) > 0);
	if (is_loan_next(queue))
		return queue->loans->rest.data;
	return (struct bytes){
		buffer_front(&queue->copied),
		queue->loans ? (size_t)(queue->loans->at - queue->copied_sent)
			     : buffer_bytes(&queue->copied),
	};
}

static void return_loan(struct outqueue *queue)
{
	struct outqueue_loan *loan = DL_SHIFT(queue->loans);

	block_give(loan->rest.block);
	free(loan);
	if (!queue->loans && queue->deferred)
		append_deferred(queue);
}

void outqueue_consume(struct outqueue *queue, size_t bytes)
{
	CHECK(bytes <= outqueue_front(queue).bytes);
	if (!is_loan_next(queue)) {
		buffer_consume(&queue->copied, bytes);
		queue->copied_sent += bytes;
		return;
	}
	struct bytes *rest = &queue->loans->rest.data;

	rest->data += bytes;
	rest->bytes -= bytes;
	queue->lent_bytes -= bytes;
	if (rest->bytes == 0)
		return_loan(queue);
}

void outqueue_fini(struct outqueue *queue)
{
	while (queue->loans)
		return_loan(queue);
	buffer_fini(&queue->copied);
	*queue = (struct outqueue){0};
}
