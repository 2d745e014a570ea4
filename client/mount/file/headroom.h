/* May a write of this open file wait, or must write(2) itself hear the answer
 * of the cluster? Many programs ignore the result of close(2). So writes wait
 * only while they are unlikely to fail: the file is far from every limit, and
 * none of its writes has failed since one succeeded.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_HEADROOM_H
#define RAFTFS_CLIENT_MOUNT_FILE_HEADROOM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"

/* Left for the writes that wait in other files and mounts. */
#define HEADROOM_MARGIN_BYTES (UINT64_C(32) << 20)
/* The node is asked again after this time, because others fill the quota too.
 */
#define HEADROOM_VALID_NS INT64_C(100000000)

/* All zero: not asked yet. Threads may race; the node is then asked twice. */
struct headroom {
	_Atomic int64_t
		share_bytes; /* may still wait before the next question */
	_Atomic int64_t until_raw_ns;
	_Atomic uint64_t failures_overcome;
};

/* failures: how many writes of the file have failed so far. If the result is
 * false, *room_bytes is what the node said is left. May wait for the node. */
bool headroom_lets_wait(struct headroom *headroom, struct raftfs *fs,
			uint64_t ino, size_t bytes, uint64_t failures,
			uint64_t *room_bytes);

/* A write that did not wait has succeeded after so many failures. */
void headroom_succeeded(struct headroom *headroom, uint64_t failures);

#endif
