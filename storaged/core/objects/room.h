/* The rules for a node's disk while the object store is on.
 *
 *	free space
 *	  reserve + 2 margins	below it, copies of stored chunks are evicted
 *	  reserve + 1 margin	below it, writers wait for the uploads
 *	  reserve		the disk is full
 *
 * If the uploads stall, the last margin is given to writers slowly. So a short
 * failure of the store causes no ENOSPC, and a long one leaves the reserve to
 * the log.
 *
 * On a slow link, one object takes longer than ROOM_STALL_NS. While it is on
 * its way, writers get only half of the last margin, and then wait for it.
 */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_ROOM_H
#define RAFTFS_STORAGED_CORE_OBJECTS_ROOM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

#define ROOM_STALL_NS (5 * NS_PER_SEC)
/* Writers do not wait for an upload that takes even longer. */
#define ROOM_UPLOAD_NS (1000 * NS_PER_SEC)

struct room {
	uint64_t total_bytes; /* of the disk */
	uint64_t free_bytes;
	uint64_t leaving_bytes; /* evicted, and not free yet */
	uint64_t reserve_bytes;
	bool is_full;
	uint64_t waiting_bytes; /* in the cluster, not uploaded */
	uint64_t cached_bytes;
	uint64_t cached_max_bytes;
	/* An object was stored or a chunk evicted, or there was room. */
	int64_t moved_raw_ns;
	int64_t next_write_raw_ns; /* while stalled */
	uint64_t awaited_object;   /* the newest that began before the stall */
	bool awaits_upload;	   /* it, or an older one, is on its way */
};

enum room_answer {
	ROOM_YES,
	ROOM_WAIT, /* ask again soon */
	ROOM_NO,   /* ENOSPC */
};

/* So much of the cache must go. */
uint64_t room_excess_bytes(const struct room *room);
/* There is space for data that this node can do without. */
bool room_is_ample(const struct room *room);
/* Space is short, and uploads or evictions can make more. */
bool room_is_crowded(const struct room *room);
/* Updates awaits_upload from the ids of the objects that are on their way; 0:
 * there is none. An object that begins during a stall does not count, because
 * refused uploads are repeated without end. */
void room_note_uploads(struct room *room, uint64_t oldest, uint64_t newest,
		       int64_t now_raw_ns);
/* May so much new data go to this disk now? */
enum room_answer room_admit(struct room *room, uint64_t bytes,
			    int64_t now_raw_ns);

#endif
