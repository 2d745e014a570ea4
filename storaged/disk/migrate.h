/* Converts a state database that an older release wrote to the present format.
 */
#ifndef RAFTFS_STORAGED_DISK_MIGRATE_H
#define RAFTFS_STORAGED_DISK_MIGRATE_H

#include "common/err.h"
#include "storaged/disk/changeset.h"
#include "storaged/disk/lmdbkv.h"

/* Adds checksums to the records of the LMDB file at `path`, which has storage
 * format 1, and replaces the file durably. The content must have been verified
 * in another way, as a snapshot is by its hash. Blocks. A crash leaves either
 * the old or the new file, complete. Errors are logged: IO, NOSPC, CORRUPT. */
RFS_MUST_USE enum rfs_err migrate_add_checksums(const char *path);

/* Receives one portion of the changes that migrate_difference() finds. For the
 * last portion, `index` and `totals` are the log index and the record totals of
 * the later state. All other portions have the log index of the base, and no
 * totals. An error ends migrate_difference(). */
typedef enum rfs_err migrate_take(void *ctx, const struct changeset *set,
				  uint64_t index, struct totals totals);

/* Computes the record changes that lead from the snapshot `base` (NULL: the
 * empty state) to the later `state`, and passes them to take(). It is needed
 * because earlier releases wrote no change files. Reads both databases, and
 * blocks. Returns CORRUPT if the records of `state` do not match its stored
 * totals (totals.h). */
RFS_MUST_USE enum rfs_err migrate_difference(struct lmdbkv *base,
					     struct lmdbkv *state,
					     migrate_take *take, void *ctx);

#endif
