/* Snapshots as files: the note that describes the newest snapshot, and a
 * snapshot that is being received.
 *
 * The snapshots themselves belong to storaged. raftd keeps a small note,
 * snapshot.meta, so that it knows after a restart up to which entry its log was
 * compacted. It receives a leader's snapshot into incoming.snap. Formats in
 * raftfs-wal(5).
 *
 * Threads: any, one at a time for one file. Everything may block.
 */
#ifndef RAFTFS_RAFTD_DISK_SNAPFILE_H
#define RAFTFS_RAFTD_DISK_SNAPFILE_H

#include <stdint.h>

#include "common/err.h"
#include "raftd/core/raft.h"

#define SNAPFILE_HASH_BYTES 32

struct snapfile_meta {
	struct raft_snapshot_meta at;
	uint64_t bytes;
	uint8_t sha256[SNAPFILE_HASH_BYTES];
	/* The cluster's members as of the snapshot, encoded by
	 * raft_membership_encode(). The length is 0 on a node that had no
	 * membership yet. */
	uint32_t membership_bytes;
	uint8_t membership[RAFT_MEMBERSHIP_BYTES_MAX];
	struct raft_window window; /* the lease setting at that index */
};

/* Decodes meta's membership. The result has no members if meta has no
 * membership. */
void snapfile_membership(const struct snapfile_meta *meta,
			 struct raft_membership *membership);
/* Checks an encoded membership from elsewhere, and copies it into meta. Returns
 * CORRUPT or VERSION if it is not valid. */
RFS_MUST_USE enum rfs_err snapfile_set_membership(struct snapfile_meta *meta,
						  const void *image,
						  size_t bytes);

/* Durably saves *meta, the note that describes the newest snapshot. After a
 * crash, the file has either the old or the new note. The file is written in
 * place, so it needs no free space (D13). Until the file can be created, the
 * note is kept in the unused part of the file `hardstate` beside it. Errors are
 * IO and NOSPC (logged). */
RFS_MUST_USE enum rfs_err snapfile_save_meta(const char *path,
					     const struct snapfile_meta *meta);
/* Reads the note that describes the newest snapshot. Returns NOENT if no note
 * was saved. Other errors are CORRUPT, IO and NOSPC (logged). */
RFS_MUST_USE enum rfs_err snapfile_load_meta(const char *path,
					     struct snapfile_meta *meta);
/* Reads both copies of the note from the disk, and repairs a bad copy from the
 * other. It may run at the same time as snapfile_save_meta(). Errors are those
 * of snapfile_load_meta(). */
RFS_MUST_USE enum rfs_err snapfile_scrub_meta(const char *path, bool *was_bad);
/* Durably removes the note that describes the newest snapshot. Returns 0, or -1
 * with errno. */
RFS_MUST_USE int snapfile_remove_meta(const char *path);

/* Computes the length and the hash of a whole file, without moving its offset.
 * Returns IO on failure (logged). */
RFS_MUST_USE enum rfs_err snapfile_hash(int fd, uint64_t *bytes,
					uint8_t sha256[SNAPFILE_HASH_BYTES]);

/* Creates an empty file in place of any old one, and returns its descriptor; -1
 * on failure (logged). */
int snapfile_create(const char *path);

/* Makes the file durable, and compares it with meta. Returns CORRUPT if the
 * length or the hash differs. Other errors are IO and NOSPC (logged). */
RFS_MUST_USE enum rfs_err snapfile_finish(int fd,
					  const struct snapfile_meta *meta);

#endif
