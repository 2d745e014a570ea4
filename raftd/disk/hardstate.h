/* Raft's hard state on disk: term, vote, the last entry that a damaged log once
 * held, and whether this node may vote. It is one record in two copies.
 *
 * Both copies are written, then synced, before anything else may happen. So an
 * unreadable copy loses nothing: either the other copy says the same, or nobody
 * has acted on the difference. (Copies written in turns would let damage to the
 * newer one bring back an older vote.) A record fits one disk sector, so it is
 * never half written. Layout in raftfs-wal(5).
 *
 * The record names the log it belongs to, so that a node whose log was lost or
 * replaced is noticed: it must not vote as if it had forgotten nothing.
 */
#ifndef RAFTFS_RAFTD_DISK_HARDSTATE_H
#define RAFTFS_RAFTD_DISK_HARDSTATE_H

#include <stdint.h>

#include "common/err.h"
#include "raftd/core/raft.h"

struct hardstate {
	/* the random id of the log that this record belongs to */
	uint64_t log_id;
	uint32_t node; /* the id of the node that owns the record */
	uint32_t voted_for;
	uint64_t term;
	/* The last term in which this node voted for another node, or led. */
	uint64_t supported_term;
	/* The last entry that was durable before the log was damaged; index 0
	 * if the log has lost nothing. */
	struct raft_floor floor;
	struct raft_founding founding;
};

struct hardstate_file;

/* Opens or creates the file at path. *state gets its content, which is all zero
 * for a new file. Returns CORRUPT if neither copy is good (logged, with what to
 * do). Other errors are VERSION, IO (logged), NOSPC and NOMEM. */
RFS_MUST_USE enum rfs_err hardstate_open(const char *path,
					 struct hardstate_file **file,
					 struct hardstate *state);

/* Writes the state durably, and blocks for one sync. Returns NOSPC if the disk
 * is full; nothing may depend on the state until a later call succeeds. After
 * IO (logged), the caller must exit. */
RFS_MUST_USE enum rfs_err hardstate_write(struct hardstate_file *file,
					  const struct hardstate *state);

/* Reads both copies from the disk. If one is bad, sets *was_bad, repeats the
 * last write, and may fail as hardstate_write() does. It may run at the same
 * time as hardstate_write(). */
RFS_MUST_USE enum rfs_err hardstate_scrub(struct hardstate_file *file,
					  bool *was_bad);

uint64_t hardstate_syncs(const struct hardstate_file *file);

/* file may be NULL. */
void hardstate_close(struct hardstate_file *file);

#endif
