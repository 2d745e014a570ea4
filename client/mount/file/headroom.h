/* May a write of this open file wait, or must write(2) itself hear the answer
 * of the cluster? Data that waits can overdraw a quota (Q10), and is lost if a
 * disk is full. So a write waits only while all cached data of the mount fits
 * into a small part of the file's room, and the file has had no loss since a
 * write succeeded (F10).
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_HEADROOM_H
#define RAFTFS_CLIENT_MOUNT_FILE_HEADROOM_H

#include "client/mount/file/write_cache.h"

/* Left for the writes that are being taken, here and on other mounts. */
#define HEADROOM_MARGIN_BYTES (UINT64_C(32) << 20)

/* The node is asked again after this time, because others fill the quota too.
 */
#define HEADROOM_VALID_NS INT64_C(100000000)

/* All zero: not asked yet. Threads may race; the node is then asked twice. */
struct headroom {
	_Atomic uint64_t taken_bytes_max; /* for write_cache_totals() */
	_Atomic int64_t until_raw_ns;
	_Atomic uint64_t losses_overcome;
};

enum headroom_verdict {
	HEADROOM_CACHE,
	HEADROOM_THROUGH,
	HEADROOM_COMMIT,    /* commit the data of all files, and ask again */
	HEADROOM_NO_ANSWER, /* the time limit has passed */
};

/* For so many more bytes in the cache's file. It may ask the node, and then
 * sets *room_bytes. */
enum headroom_verdict headroom_judge(struct headroom *headroom,
				     struct raftfs *fs,
				     const struct write_cache *cache,
				     uint64_t bytes, uint64_t *room_bytes);

/* A write that did not wait has succeeded after so many losses. */
void headroom_succeeded(struct headroom *headroom, uint64_t loss_count);

#endif
