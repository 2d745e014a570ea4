/* Decides from a disk's free space when a node evicts chunks that the object
 * store has, and when writers must wait for uploads. */
#include "storaged/core/objects/room.h"

#include <sys/param.h>

/* A "margin" is 1/MARGIN_SHARE of the disk's size, not counting its reserved
 * space. Writers wait when free space is below the reserve plus one margin.
 * Eviction of uploaded chunks begins below the reserve plus two margins. */
#define MARGIN_SHARE	 8u
#define MARGIN_MAX_BYTES (1024 * MIB)
/* Writers do not wait for uploads if fewer bytes than this are waiting to be
 * uploaded. Something else fills the disk then. */
#define BACKLOG_BYTES (32 * MIB)
/* While uploads to the object store stall, writers are slowed down by two
 * limits. They must take at least LAST_MARGIN_SEC seconds to fill the last free
 * space above the disk's reserve (one margin, see MARGIN_SHARE). They may also
 * write at most STALLED_RATE bytes a second, because a full disk is noticed
 * only once a second. */
#define LAST_MARGIN_SEC 8u
#define STALLED_RATE	(16 * MIB)

static uint64_t beyond(uint64_t bytes, uint64_t limit)
{
	return bytes > limit ? bytes - limit : 0;
}

static uint64_t margin_bytes(const struct room *room)
{
	return MIN(beyond(room->total_bytes, room->reserve_bytes) /
			   MARGIN_SHARE,
		   MARGIN_MAX_BYTES);
}

uint64_t room_excess_bytes(const struct room *room)
{
	const uint64_t for_disk =
		beyond(room->reserve_bytes + 2 * margin_bytes(room),
		       room->free_bytes + room->leaving_bytes);
	const uint64_t for_limit =
		beyond(room->cached_bytes, room->cached_max_bytes);

	return MIN(for_disk > for_limit ? for_disk : for_limit,
		   room->cached_bytes);
}

bool room_is_ample(const struct room *room)
{
	return !room->is_full &&
	       room->free_bytes >= room->reserve_bytes + margin_bytes(room);
}

bool room_is_crowded(const struct room *room)
{
	if (room->is_full)
		return room->waiting_bytes > 0 || room->cached_bytes > 0 ||
		       room->free_bytes + room->leaving_bytes >
			       room->reserve_bytes;
	return !room_is_ample(room) &&
	       room->waiting_bytes >= MIN(margin_bytes(room), BACKLOG_BYTES);
}

void room_note_uploads(struct room *room, uint64_t oldest, uint64_t newest,
		       int64_t now_raw_ns)
{
	const int64_t still_ns = now_raw_ns - room->moved_raw_ns;

	if (still_ns < ROOM_STALL_NS)
		room->awaited_object = newest;
	room->awaits_upload = oldest != 0 && oldest <= room->awaited_object &&
			      still_ns < ROOM_UPLOAD_NS;
}

static bool is_nearly_full(const struct room *room)
{
	return room->is_full ||
	       room->free_bytes < room->reserve_bytes + margin_bytes(room) / 2;
}

enum room_answer room_admit(struct room *room, uint64_t bytes,
			    int64_t now_raw_ns)
{
	if (!room_is_crowded(room)) {
		room->moved_raw_ns = now_raw_ns;
		if (room->is_full)
			return now_raw_ns < room->arriving_raw_ns ? ROOM_WAIT
								  : ROOM_NO;
		if (bytes > 0)
			room->arriving_raw_ns = now_raw_ns + ROOM_STALL_NS;
		return ROOM_YES;
	}
	if (now_raw_ns - room->moved_raw_ns < ROOM_STALL_NS)
		return ROOM_WAIT;
	if (room->awaits_upload && is_nearly_full(room))
		return ROOM_WAIT;
	if (room->is_full)
		return ROOM_NO;
	if (now_raw_ns < room->next_write_raw_ns)
		return ROOM_WAIT;
	const uint64_t rate =
		MIN(margin_bytes(room) / LAST_MARGIN_SEC + 1, STALLED_RATE);

	room->next_write_raw_ns =
		now_raw_ns +
		(int64_t)MIN(bytes * NS_PER_SEC / rate, NS_PER_SEC / 4);
	return ROOM_YES;
}
