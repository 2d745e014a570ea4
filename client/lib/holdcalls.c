/* Four requests, and the lease of the session. */
#include "client/lib/holdcalls.h"

#include "client/lib/convert.h"
#include "client/lib/session.h"
#include "common/os/clock.h"
#include "common/units.h"

#define AWAIT_LIMIT_NS (5 * NS_PER_SEC)
#define HOLD_END       1u /* COMMAND_HOLD_END */

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

static void init(struct call *call, DistributedFs__FileOp op, uint64_t hold)
{
	call_init(call, op);
	call->mutation = true;
	call->first = true;
	call->request.target_ino = hold;
}

/* Some of its files. *cookie: of the last one, 0: that was all. */
static enum rfs_err take_some(struct raftfs *fs, uint64_t dir, uint64_t *hold,
			      uint64_t *cookie, struct raftfs_attr *attr)
{
	struct call call;

	init(&call, OP(HOLD_LEASED), *hold);
	call.request.ino = dir;
	call.request.cookie = *cookie;
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK) {
		if (*hold == 0)
			*hold = call.reply->raft_index;
		*cookie = call.reply->value;
		convert_stat(call.reply->attr, attr);
	}
	call_fini(&call);
	return err;
}

enum rfs_err holdcalls_take(struct raftfs *fs, uint64_t dir, uint64_t *hold,
			    struct raftfs_attr *attr)
{
	uint64_t cookie = 0;
	enum rfs_err err;

	do {
		err = take_some(fs, dir, hold, &cookie, attr);
	} while (err == RFS_ERR_OK && cookie != 0);
	return err;
}

int64_t holdcalls_session_ns(struct raftfs *fs)
{
	pthread_mutex_lock(&fs->opening);
	const int64_t life_ns = session_life_ns(fs);

	pthread_mutex_unlock(&fs->opening);
	return life_ns;
}

enum rfs_err holdcalls_numbers(struct raftfs *fs, uint64_t hold, uint32_t count,
			       uint64_t *first)
{
	struct call call;

	init(&call, OP(HOLD_NUMBERS), hold);
	call.request.length = count;
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK)
		*first = call.reply->value;
	call_fini(&call);
	return err;
}

enum rfs_err holdcalls_send(struct raftfs *fs,
			    const struct holdcalls_batch *batch, bool *full)
{
	struct call call;

	init(&call, OP(BATCH), batch->hold);
	call.request.offset = batch->done;
	call.request.flags = batch->end ? HOLD_END : 0;
	call.request.data.data = (uint8_t *)batch->data;
	call.request.data.len = batch->bytes;
	enum rfs_err err = session_run(fs, &call);

	*full = err == RFS_ERR_OK && call.reply->value != 0;
	call_fini(&call);
	return err;
}

enum rfs_err holdcalls_await(struct raftfs *fs, uint64_t *hold)
{
	struct call call;

	call_init(&call, OP(LOCK_EVENTS));
	call.request.flags = DISTRIBUTED_FS__EVENTS_FLAG__EVENTS_HOLDS;
	call.deadline_ns = units_add_sat(clock_raw_ns(), AWAIT_LIMIT_NS);
	enum rfs_err err = session_run_plain(fs, &call);

	if (err == RFS_ERR_OK)
		*hold = call.reply->value;
	call_fini(&call);
	return err;
}
