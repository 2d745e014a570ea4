/* Snapshots: whole states as files whose names contain their hash.
 *
 *	DIR/<index>.<term>.<epoch>.<ts>.<SHA-256>.snap		all in hex
 *
 * A snapshot is a compacted copy of the environment. It appears under its name
 * only when it is durable and a scan found every record of it sound, and no
 * byte of it is believed before its hash was checked. Only the newest is kept:
 * it is the base of the change files beside it (deltas.h). A snapshot of an
 * older version gets its checksums when it is restored.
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
	uint64_t index; /* 0 if there is no snapshot */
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

/* Index, term, epoch and stamp of the committed state. */
RFS_MUST_USE enum rfs_err snapshots_describe(struct lmdbkv *env,
					     struct snapshot_meta *meta);

/* Copies the pinned state to a temporary name, and fills *meta. Errors are
 * logged: IO, NOSPC; CORRUPT if the copy, and therefore the state, is damaged.
 * Returns BUSY once *stop is set. `stop` may be NULL. */
RFS_MUST_USE enum rfs_err snapshots_copy(struct snapshots *snapshots,
					 const struct lmdbkv_pin *pin,
					 const atomic_bool *stop,
					 struct snapshot_meta *meta);

/* Give the last copy its name, durably, and remove the other snapshots and the
 * changes before it. */
RFS_MUST_USE enum rfs_err snapshots_publish(struct snapshots *snapshots,
					    const struct snapshot_meta *meta);

/* Remove all snapshots and changes. */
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

/* Open that snapshot for reading; the caller closes it. It stays readable when
 * newer ones replace it. NOENT, IO, CORRUPT. */
RFS_MUST_USE enum rfs_err
snapshots_open_env(struct snapshots *snapshots,
		   const struct snapshot_meta *meta, struct lmdbkv **env);

/* Read that snapshot from the disk and compare its hash. NOENT, IO, CORRUPT;
 * BUSY: *stop was set; stop may be NULL. */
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
