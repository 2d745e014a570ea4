/* Takes a state that an older version wrote into the present format. */
#ifndef RAFTFS_STORAGED_STORE_MIGRATE_H
#define RAFTFS_STORAGED_STORE_MIGRATE_H

#include "common/err.h"
#include "storaged/store/changeset.h"
#include "storaged/store/lmdbkv.h"

/* Storage format 1 had no checksums in its LMDB files: write the records of the
 * file at path with theirs, durably, and replace it. Its content must have been
 * proven otherwise, as a snapshot is by its hash. Blocks. A death leaves one of
 * the two, whole. IO, NOSPC, CORRUPT (logged). */
RFS_MUST_USE enum rfs_err migrate_add_checksums(const char *path);

/* Takes a part of a difference. All parts but the last have the index of the
 * base, and no totals. An error ends the work. */
typedef enum rfs_err migrate_take(void *ctx, const struct changeset *set,
				  uint64_t index, struct totals totals);

/* Earlier releases kept no changes. Find those that lead from the base (NULL:
 * the empty state) to a later state. Reads both, and blocks. CORRUPT: the
 * records of the state do not fit its totals. */
RFS_MUST_USE enum rfs_err migrate_difference(struct lmdbkv *base,
					     struct lmdbkv *state,
					     migrate_take *take, void *ctx);

#endif
