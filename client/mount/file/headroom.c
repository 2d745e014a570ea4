/* Requests a file's free space from the node, and counts writes against it. */
#include "client/mount/file/headroom.h"

#include <stdatomic.h>

#include "client/lib/session.h"
#include "common/os/clock.h"

#define SHARES	   8u /* one file takes this part of the room between questions */
#define ROOM_AMPLE (UINT64_C(1) << 40)

/* A node of an earlier version does not know the question. */
static uint64_t ask_room_bytes(struct raftfs *fs, uint64_t ino)
{
	uint64_t bytes = ROOM_AMPLE;
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ROOM);
	call.request.ino = ino;
	if (session_run(fs, &call) == RFS_ERR_OK &&
	    call.reply->free_bytes < bytes)
		bytes = call.reply->free_bytes;
	call_fini(&call);
	return bytes;
}

bool headroom_lets_wait(struct headroom *headroom, struct raftfs *fs,
			uint64_t ino, size_t bytes, uint64_t failures,
			uint64_t *room_bytes)
{
	const bool failing = failures != headroom->failures_overcome;

	if (!failing && clock_raw_ns() < headroom->until_raw_ns &&
	    atomic_fetch_sub(&headroom->share_bytes, (int64_t)bytes) >=
		    (int64_t)bytes)
		return true;
	*room_bytes = ask_room_bytes(fs, ino);
	if (failing || *room_bytes < HEADROOM_MARGIN_BYTES) {
		headroom->until_raw_ns = 0;
		return false;
	}
	headroom->share_bytes =
		(int64_t)((*room_bytes - HEADROOM_MARGIN_BYTES) / SHARES);
	headroom->until_raw_ns = clock_raw_ns() + HEADROOM_VALID_NS;
	return true;
}

void headroom_succeeded(struct headroom *headroom, uint64_t failures)
{
	headroom->failures_overcome = failures;
}
