/* Takes a state that an older version wrote into the present format. */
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

/* Takes a part of a difference. All parts but the last have the index of the
 * base, and no totals. An error ends the work. */
typedef enum rfs_err migrate_take(void *ctx, const struct changeset *set,
				  uint64_t index, struct totals totals);

/* Earlier releases kept no changes. This finds the changes that lead from the
 * base (NULL: the empty state) to a later state. Reads both, and blocks.
 * Returns CORRUPT if the records of the state do not fit its totals. */
RFS_MUST_USE enum rfs_err migrate_difference(struct lmdbkv *base,
					     struct lmdbkv *state,
					     migrate_take *take, void *ctx);

#endif
