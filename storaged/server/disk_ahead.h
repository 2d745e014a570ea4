/* Brings the next chunks of a file into the page cache while a client's first
 * reads are on their way.
 *
 * The client's kernel sends a file's first READ alone, and a larger one after
 * the answer. This node's kernel cannot foresee that, because each chunk has a
 * file of its own. A wrong guess costs disk reads, but nothing on the link. */
#ifndef RAFTFS_STORAGED_SERVER_DISK_AHEAD_H
#define RAFTFS_STORAGED_SERVER_DISK_AHEAD_H

#include <stdint.h>

#include "common/os/work.h"
#include "storaged/core/record/kv.h"

/* Set the first two members; the third begins as 0. Drain the pool before this
 * is freed. For the loop's thread only. */
struct disk_ahead {
	struct work_pool *pool;
	struct chunks *chunks;
	uint32_t plan_count;
};

struct disk_ahead_plan;

/* So many bytes behind this read are likely to be read next; often 0. */
uint64_t disk_ahead_bytes(uint64_t offset, uint32_t length);

/* Notes the chunks of this range. NULL: it has none. */
struct disk_ahead_plan *disk_ahead_plan(struct disk_ahead *ahead, struct kv *kv,
					uint64_t ino, uint64_t offset,
					uint64_t bytes);

/* Carries out the plan on a worker, unless the disk is busy with others, and
 * frees it. NULL is fine. */
void disk_ahead_start(struct disk_ahead_plan *plan);

#endif
