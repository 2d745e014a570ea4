/* Chunk id ranges ("grants"): a node gets one for the data that it stores
 * before it proposes the command.
 *
 * A chunk id is never reused (F2), so the range's record has a bit for each id
 * that an entry has named. The record is deleted when all ids are used, or when
 * an entry expires the range. After that, no entry can name an unused id of the
 * range, so nodes may delete such chunks (F7).
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_ID_RANGES_H
#define RAFTFS_STORAGED_CORE_RECORD_ID_RANGES_H

#include "storaged/core/apply.h"
#include "storaged/core/query.h"

/* Applies COMMAND_GRANT, which gives a node a new range of chunk ids. It is
 * never refused. */
enum rfs_err id_ranges_make(struct apply *a);

/* Applies COMMAND_EXPIRE_GRANT, which ends a range of chunk ids. Returns NOENT
 * if there is no such range, perhaps because it has ended already. */
enum rfs_err id_ranges_expire(struct apply *a);

/* Returns OK if the id is unused and in a live range, otherwise NOENT. */
RFS_MUST_USE enum rfs_err id_ranges_check(struct kv *kv, uint64_t chunk);

/* Mark the id as used. id_ranges_check() must have returned OK. */
void id_ranges_use(struct apply *a, uint64_t chunk);

/* Decode a range's record; `last` is its key. Returns CORRUPT for an invalid
 * key or value. */
RFS_MUST_USE enum rfs_err id_ranges_decode(struct kv *kv, uint64_t last,
					   struct bytes value,
					   struct query_grant *grant);

#endif
