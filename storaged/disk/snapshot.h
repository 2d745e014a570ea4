/* Manages snapshots: files that each hold a whole copy of storaged's state,
 * with their hash in their name.
 *
 *	DIR/<index>.<term>.<epoch>.<ts>.<SHA-256>.snap		all in hex
 *
 * A snapshot is a compacted copy of the LMDB database. It gets its name only
 * when it is durable and a scan has found all its records sound. Its hash is
 * checked before its content is trusted. Only the newest snapshot is kept. The
 * change files beside it (deltas.h) hold the changes made since. A snapshot
 * from an older release gets its record checksums when it is restored.
 *
 * Calls block; the loop leaves them to a worker, one at a time.
 */
#ifndef RAFTFS_STORAGED_DISK_SNAPSHOT_H
#define RAFTFS_STORAGED_DISK_SNAPSHOT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/disk/hash.h"
#include "storaged/disk/lmdbkv.h"

struct snapshot_meta {
	/* last log index in the snapshot; 0 if there is no snapshot */
	uint64_t index;
	uint64_t term;
	uint64_t epoch;
	int64_t ts_ns;
	uint64_t bytes;
	uint8_t sha256[HASH_BYTES];
};

struct snapshots;

/* dir is made if absent; leftovers of unfinished work are removed. */
RFS_MUST_USE enum rfs_err snapshots_open(const char *dir,
					 struct snapshots **snapshots);
void snapshots_close(struct snapshots *snapshots);

int snapshots_dir_fd(const struct snapshots *snapshots);

/* Fills *meta with the index, term, clock epoch and timestamp of the last log
 * entry whose changes are committed in `env`. */
RFS_MUST_USE enum rfs_err snapshots_describe(struct lmdbkv *env,
					     struct snapshot_meta *meta);

/* Copies the pinned state to a temporary name, and fills *meta. Errors are
 * logged: IO, NOSPC; CORRUPT if the copy, and therefore the state, is damaged.
 * Returns BUSY once *stop is set. `stop` may be NULL. */
RFS_MUST_USE enum rfs_err snapshots_copy(struct snapshots *snapshots,
					 const struct lmdbkv_pin *pin,
					 const atomic_bool *stop,
					 struct snapshot_meta *meta);

/* Durably renames the file that snapshots_copy() has made to its final name.
 * Then removes all other snapshots, and the change files from before this
 * snapshot. */
RFS_MUST_USE enum rfs_err snapshots_publish(struct snapshots *snapshots,
					    const struct snapshot_meta *meta);

/* Removes all snapshots and all change files (deltas.h). */
void snapshots_remove_all(struct snapshots *snapshots);

/* Copies a snapshot that came from elsewhere, verifies it against `meta`, and
 * publishes it in place of all snapshots and changes. Returns CORRUPT if it
 * does not match `meta`. `fd` is borrowed. */
RFS_MUST_USE enum rfs_err snapshots_receive(struct snapshots *snapshots, int fd,
					    const struct snapshot_meta *meta);

/* Describes the newest snapshot by its file name, without reading its content.
 * Returns NOENT, with *meta all zero, if there is no snapshot. Other error: IO
 * (logged). */
RFS_MUST_USE enum rfs_err snapshots_newest(struct snapshots *snapshots,
					   struct snapshot_meta *meta);

/* Opens the snapshot's file read-only. The caller closes *fd. Errors: NOENT,
 * IO. */
RFS_MUST_USE enum rfs_err
snapshots_open_file(struct snapshots *snapshots,
		    const struct snapshot_meta *meta, int *fd);

/* Opens the snapshot that `meta` names as a read-only database; the caller
 * closes *env. It stays readable when newer snapshots replace it. Errors:
 * NOENT, IO, CORRUPT. */
RFS_MUST_USE enum rfs_err
snapshots_open_env(struct snapshots *snapshots,
		   const struct snapshot_meta *meta, struct lmdbkv **env);

/* Reads the snapshot that `meta` names from the disk, and checks its hash.
 * Errors: NOENT, IO, CORRUPT; BUSY once *stop is set. `stop` may be NULL. */
RFS_MUST_USE enum rfs_err snapshots_verify(struct snapshots *snapshots,
					   const struct snapshot_meta *meta,
					   const atomic_bool *stop);

/* snapshots_verify() and then snapshots_open_env(), for a snapshot that may
 * have been damaged since it was made. */
RFS_MUST_USE enum rfs_err
snapshots_open_checked(struct snapshots *snapshots,
		       const struct snapshot_meta *meta, struct lmdbkv **env);

/* Copies the newest sound snapshot to `path`, and replaces any file there.
 * Damaged snapshots are skipped. Returns NOENT if no snapshot is sound, and IO,
 * NOSPC or NOMEM if a sound snapshot could not be copied. Errors are logged. */
RFS_MUST_USE enum rfs_err snapshots_restore(struct snapshots *snapshots,
					    const char *path,
					    struct snapshot_meta *meta);

#endif
