/* Requests a file's free space from the node, and counts writes against it. */
#include "client/mount/file/headroom.h"

#include <stdatomic.h>

#include "client/lib/core/lockcall.h"
#include "client/lib/session.h"
#include "common/os/clock.h"

#define SHARES	   8u /* one mount takes this part of the room */
#define ROOM_AMPLE (UINT64_C(1) << 40)

/* False: no node has answered. */
static bool ask_room(const struct write_cache *cache, struct raftfs *fs,
		     uint64_t *room_bytes)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ROOM);
	call.request.ino = cache->ino;
	const enum rfs_err err = session_run(fs, &call);

	*room_bytes = ROOM_AMPLE;
	if (err == RFS_ERR_OK && call.reply->free_bytes < ROOM_AMPLE)
		*room_bytes = call.reply->free_bytes;
	call_fini(&call);
	return !lockcall_is_outage(err);
}

/* The node's answer lacks the data that was uncommitted at the question. The
 * mount does not know which files share a quota, so all of them count. */
enum headroom_verdict headroom_judge(struct headroom *headroom,
				     struct raftfs *fs,
				     const struct write_cache *cache,
				     uint64_t bytes, uint64_t *room_bytes)
{
	const bool is_failing = cache->loss_count != headroom->losses_overcome;
	const struct write_cache_totals totals = write_cache_totals();
	const uint64_t held_bytes = totals.taken_bytes - totals.ended_bytes;

	if (!is_failing && clock_raw_ns() < headroom->until_raw_ns &&
	    totals.taken_bytes + bytes <= headroom->taken_bytes_max)
		return HEADROOM_CACHE;
	if (!ask_room(cache, fs, room_bytes))
		return HEADROOM_NO_ANSWER;
	const uint64_t share_bytes =
		is_failing || *room_bytes < HEADROOM_MARGIN_BYTES
			? 0
			: (*room_bytes - HEADROOM_MARGIN_BYTES) / SHARES;

	headroom->taken_bytes_max = totals.ended_bytes + share_bytes;
	headroom->until_raw_ns = clock_raw_ns() + HEADROOM_VALID_NS;
	if (held_bytes + bytes <= share_bytes)
		return HEADROOM_CACHE;
	/* A write that does not wait must leave room for those that do. */
	const bool may_displace =
		*room_bytes < held_bytes + bytes + HEADROOM_MARGIN_BYTES / 2;

	return held_bytes > 0 && (bytes <= share_bytes || may_displace)
		       ? HEADROOM_COMMIT
		       : HEADROOM_THROUGH;
}

void headroom_succeeded(struct headroom *headroom, uint64_t loss_count)
{
	headroom->losses_overcome = loss_count;
}
