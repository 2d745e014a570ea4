/* One READ request. */
#include "client/lib/window.h"

#include "client/lib/session.h"

static enum rfs_err take_answer(struct call *call, struct window_answer *answer)
{
	const DistributedFs__FileReply *reply = call->reply;

	if (reply->attr != NULL) {
		answer->version = reply->attr->version;
		answer->file_bytes = reply->attr->size;
	}
	if (reply->lent == NULL)
		return RFS_ERR_OK;
	answer->lent = lent_new(reply->lent, call->fd);
	call->fd = -1;
	return answer->lent != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

enum rfs_err window_read(struct raftfs *fs, uint64_t ino, uint64_t offset,
			 struct window_room room, unsigned int flags,
			 struct window_answer *answer)
{
	const bool lend = (flags & WINDOW_LEND) != 0;
	struct wire_sink sink = {
		.data = room.data, .bytes = room.bytes, .spare = room.spare};
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_READ);
	call.sink = &sink;
	call.request.ino = ino;
	call.request.offset = offset;
	call.request.length = room.bytes;
	call.request.lend = lend;
	call.request.lend_holes = lend && !session_is_remote(fs);
	call.first = (flags & WINDOW_FIRST) != 0;
	call.takes_busy = (flags & WINDOW_NO_WAIT) != 0;
	call.request.no_wait = call.takes_busy;
	*answer = (struct window_answer){.lent = NULL};
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK)
		err = take_answer(&call, answer);
	answer->data = sink.found;
	answer->got = sink.got;
	call_fini(&call);
	return err;
}
