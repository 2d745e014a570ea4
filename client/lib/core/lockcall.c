/* Requests about locks, each bound to the session that has them. */
#include "client/lib/core/lockcall.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "proto/request_fields.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

/* Flags of storaged/core/command.h. */
enum { RELEASE = 1, CANCEL = 2, WAIT = 4 };
enum { BORROWS = 1 };
enum { UNTOUCHED = 1 };

enum payload { NO_LOCK, ONE_LOCK, ONE_TICKET, ALL_LOCKS };

static const struct form {
	DistributedFs__FileOp op;
	uint32_t flags;
	enum payload payload;
	bool has_no_seq;
} forms[] = {
	[LOCKCALL_TAKE] = {OP(LOCK), 0, ONE_LOCK, false},
	[LOCKCALL_WAIT] = {OP(LOCK), WAIT, ONE_LOCK, false},
	[LOCKCALL_RELEASE] = {OP(LOCK), RELEASE, ONE_LOCK, false},
	[LOCKCALL_TEST] = {OP(LOCKS), 0, ONE_LOCK, true},
	[LOCKCALL_POLL] = {OP(LOCKS), 0, NO_LOCK, true},
	[LOCKCALL_CANCEL] = {OP(LOCK), CANCEL, ONE_TICKET, false},
	[LOCKCALL_BORROW] = {OP(LOCK_BORROW), 0, NO_LOCK, false},
	[LOCKCALL_SHARE] = {OP(LOCK_SHARE), 0, NO_LOCK, false},
	[LOCKCALL_RETURN] = {OP(LOCK_RETURN), 0, ALL_LOCKS, false},
	[LOCKCALL_RESET] = {OP(LOCK_RESET), 0, ALL_LOCKS, false},
	[LOCKCALL_RESET_BORROW] = {OP(LOCK_RESET), BORROWS, ALL_LOCKS, false},
	[LOCKCALL_CLEAR] = {OP(LOCK_RESET), 0, NO_LOCK, false},
	[LOCKCALL_RECLAIM] = {OP(LOCK_RECLAIM), 0, ALL_LOCKS, true},
	[LOCKCALL_RECLAIM_UNTOUCHED] = {OP(LOCK_RECLAIM), UNTOUCHED, ALL_LOCKS,
					true},
	[LOCKCALL_READ_MAGIC] = {OP(READ), 0, NO_LOCK, true},
};

bool lockcall_is_outage(enum rfs_err err)
{
	return err == RFS_ERR_UNKNOWN || err == RFS_ERR_TIMEDOUT ||
	       err == RFS_ERR_CLOSED || err == RFS_ERR_NO_QUORUM ||
	       err == RFS_ERR_NOT_LEADER || err == RFS_ERR_FULL;
}

/* --- requests --- */

static enum rfs_err encode(struct lockcall *lockcall, enum payload payload,
			   ProtobufCBinaryData *data)
{
	struct lock lock = lockcall->lock;
	const struct locktable one = {.locks = &lock, .count = 1};
	const struct locktable *table =
		payload == ALL_LOCKS ? lockcall->table : &one;
	struct writer w;

	if (payload == NO_LOCK || table->count == 0)
		return RFS_ERR_OK;
	if (payload == ONE_TICKET)
		lock = (struct lock){.ticket = lockcall->lock.ticket,
				     .last = LOCKTABLE_END};
	data->len = table->count * LOCKTABLE_LOCK_BYTES;
	data->data = lockcall->image = malloc(data->len);
	if (data->data == NULL)
		return RFS_ERR_NOMEM;
	writer_init(&w, data->data, data->len);
	locktable_write(&w, table);
	return RFS_ERR_OK;
}

enum rfs_err lockcall_fill(struct lockcall *lockcall, struct call *call)
{
	const struct form *form = &forms[lockcall->next];

	call->request.op = form->op;
	call->request.ino = lockcall->ino;
	call->request.flags = form->flags;
	if (form->has_no_seq) {
		call->request.session = lockcall->session;
	} else {
		call->mutation = true;
		call->takes_busy = true;
		call->fence = lockcall->session;
	}
	if (form->op == OP(LOCK_RECLAIM))
		call->request.cookie = lockcall->expired;
	if (lockcall->next == LOCKCALL_POLL)
		request_set_lock_ticket(&call->request, lockcall->lock.ticket);
	if (lockcall->next == LOCKCALL_READ_MAGIC)
		call->request.length = sizeof(uint32_t);
	return encode(lockcall, form->payload, &call->request.data);
}

/* --- answers --- */

static bool go_on(struct lockcall *lockcall, enum lockcall_op next)
{
	lockcall->next = next;
	return false;
}

static bool take_test(struct lockcall *lockcall,
		      const DistributedFs__FileReply *reply)
{
	struct locktable in_way;
	struct reader r;

	/* Cancelling nothing recalls the delegation. */
	if (reply->locks_lent)
		return go_on(lockcall, LOCKCALL_CANCEL);
	reader_init(&r, reply->data.data, reply->data.len);
	lockcall->err = locktable_read(&r, &in_way);
	lockcall->value = lockcall->err == RFS_ERR_OK && in_way.count == 1;
	if (lockcall->value != 0)
		lockcall->in_way = in_way.locks[0];
	locktable_fini(&in_way);
	return true;
}

static bool take_reply(struct lockcall *lockcall,
		       const DistributedFs__FileReply *reply)
{
	uint32_t magic = 0;

	switch (lockcall->next) {
	case LOCKCALL_TEST:
		return take_test(lockcall, reply);
	case LOCKCALL_POLL:
		/* The end of its session also takes a request off the queue. */
		lockcall->value = reply->lock_waits;
		return reply->lock_waits || go_on(lockcall, LOCKCALL_CONFIRM);
	case LOCKCALL_READ_MAGIC:
		if (reply->data.len > 0)
			memcpy(&magic, reply->data.data,
			       MIN(reply->data.len, sizeof(magic)));
		lockcall->value = magic;
		return true;
	default:
		if (lockcall->op == LOCKCALL_TEST)
			lockcall->err = RFS_ERR_BUSY;
		else
			lockcall->value = reply->ticket;
		return true;
	}
}

bool lockcall_step(struct lockcall *lockcall, enum rfs_err err,
		   const struct call *call, uint64_t in_use)
{
	free(lockcall->image);
	lockcall->image = NULL;
	lockcall->err = err;
	if (call == NULL)
		return true;
	if (in_use != lockcall->session)
		lockcall->err = RFS_ERR_NO_SESSION;
	/* BUSY is not recorded, so an earlier attempt may still take effect. */
	else if (err == RFS_ERR_BUSY && call->mutation && call->maybe_done)
		lockcall->err = RFS_ERR_UNKNOWN;
	return lockcall->err != RFS_ERR_OK || take_reply(lockcall, call->reply);
}
