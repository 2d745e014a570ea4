/* Decides whether a write to an open file may be cached, or whether write(2)
 * must wait for the cluster's answer. Cached data can overdraw a quota (Q10),
 * and is lost if a disk is full. So a write is cached only while all cached
 * data of the mount fits into a small part of the file's room (free disk space
 * and quota). After a loss, the file's writes are not cached until one has
 * succeeded (F10). */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_HEADROOM_H
#define RAFTFS_CLIENT_MOUNT_FILE_HEADROOM_H

#include "client/mount/file/write_cache.h"

/* The mount subtracts this margin from the free space before it decides how
 * much data may be cached. The margin is for writes that this and other mounts
 * are accepting at the same moment. */
#define HEADROOM_MARGIN_BYTES (UINT64_C(32) << 20)

/* The node's answer about free space is used for this time. The node is then
 * asked again, because other clients use the space too. */
#define HEADROOM_VALID_NS INT64_C(100000000)

/* What the mount knows about the free space for one file. It is all zero until
 * the mount has asked the node. No lock is needed: if threads race, the only
 * effect is that the node is asked twice. */
struct headroom {
	/* Writes to this file may be cached until
	 * write_cache_totals().taken_bytes reaches this value. That counter
	 * sums all bytes that the mount has ever accepted for writing. */
	_Atomic uint64_t taken_bytes_max;
	_Atomic int64_t until_raw_ns;
	_Atomic uint64_t losses_overcome;
};

enum headroom_verdict {
	HEADROOM_CACHE,
	HEADROOM_THROUGH,
	/* Commit the data of all files, and call headroom_judge() again. */
	HEADROOM_COMMIT,
	HEADROOM_NO_ANSWER, /* the node has not answered in time */
};

/* Returns whether a write of `bytes` to the file of `cache` may be cached. If
 * this function asks the node, it also sets *room_bytes to the file's free
 * space, on disk and in quotas. */
enum headroom_verdict headroom_judge(struct headroom *headroom,
				     struct raftfs *fs,
				     const struct write_cache *cache,
				     uint64_t bytes, uint64_t *room_bytes);

/* Records that an uncached write has succeeded. loss_count is how often the
 * file had lost cached data before that write. Writes may then be cached again,
 * unless more data was lost since. */
void headroom_succeeded(struct headroom *headroom, uint64_t loss_count);

#endif
