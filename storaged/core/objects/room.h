/* The rules for a node's disk while the object store is on.
 *
 *	free space
 *	  reserve + 2 margins	below it, copies of stored chunks are evicted
 *	  reserve + 1 margin	below it, writers wait for the uploads
 *	  reserve		the disk is full
 *
 * If the uploads stall, the last margin is given to writers slowly. So a short
 * outage of the object store causes no ENOSPC, and after a long outage the
 * reserve is still free for the log.
 *
 * On a slow link, the upload of one object takes longer than ROOM_STALL_NS.
 * During that upload, writers get only half of the last margin, and then wait
 * for the upload.
 */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_ROOM_H
#define RAFTFS_STORAGED_CORE_OBJECTS_ROOM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

#define ROOM_STALL_NS (5 * NS_PER_SEC)
/* Writers stop waiting for an upload after this time. */
#define ROOM_UPLOAD_NS (1000 * NS_PER_SEC)

struct room {
	uint64_t total_bytes; /* size of the disk */
	uint64_t free_bytes;
	uint64_t leaving_bytes; /* evicted chunks whose space is not free yet */
	uint64_t reserve_bytes;
	bool is_full;
	uint64_t waiting_bytes; /* the cluster's data that awaits its upload */
	uint64_t cached_bytes;
	uint64_t cached_max_bytes;
	/* The last time of progress in freeing space: an object was uploaded,
	 * or a chunk was evicted. While space is not short, it keeps advancing.
	 */
	int64_t moved_raw_ns;
	/* Until this time, data on the disk may await its log entry. Only after
	 * that entry does the data count in waiting_bytes. */
	int64_t arriving_raw_ns;
	/* While uploads stall, writes are spaced out. This is the earliest time
	 * for the next write. */
	int64_t next_write_raw_ns;
	/* Id of the newest object whose upload began before uploads stalled.
	 * Writers may wait for the upload of this object, but not for later
	 * ones. */
	uint64_t awaited_object;
	/* awaited_object or an older object is being uploaded */
	bool awaits_upload;
};

enum room_answer {
	ROOM_YES,
	ROOM_WAIT, /* ask again soon */
	ROOM_NO,   /* ENOSPC */
};

/* Returns how many bytes of cached chunks must be evicted. */
uint64_t room_excess_bytes(const struct room *room);
/* Returns true if the disk has space to spare for optional data, such as cached
 * copies of chunks in the object store. */
bool room_is_ample(const struct room *room);
/* Returns true if space is short, and uploads or evictions can free some. */
bool room_is_crowded(const struct room *room);
/* Updates awaits_upload. `oldest` and `newest` are the ids of the oldest and
 * newest object being uploaded, or 0 if there is no upload. An upload is
 * ignored if it begins after the uploads have stalled. Otherwise writers would
 * wait for ever, because refused uploads are retried without end. */
void room_note_uploads(struct room *room, uint64_t oldest, uint64_t newest,
		       int64_t now_raw_ns);
/* Decides whether `bytes` of new data may be written to this disk now. */
enum room_answer room_admit(struct room *room, uint64_t bytes,
			    int64_t now_raw_ns);

#endif
