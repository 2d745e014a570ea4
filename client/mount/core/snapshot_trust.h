/* Decides for how long a mount may use what it has cached of a snapshot (rule
 * V22, STORAGE.md).
 *
 * A snapshot never changes, so the only question is whether it still exists.
 * Each reply about one of its inodes says so, and thereby "confirms" all cached
 * answers about that snapshot for SNAPSHOT_TRUST_NS. Replies about other
 * earlier trees confirm nothing.
 *
 * The directories /.raftfs and /.raftfs/snapshots have the tag 0
 * (common/pastino.h). They do change, so their answers expire instead.
 *
 * No I/O and no lock. Times are of a clock that counts suspends.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_SNAPSHOT_TRUST_H
#define RAFTFS_CLIENT_MOUNT_CORE_SNAPSHOT_TRUST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/units.h"

#define SNAPSHOT_TRUST_NS NS_PER_SEC
/* A further snapshot replaces the one with the oldest confirmation. */
#define SNAPSHOT_TRUST_MAX 64u

/* The facts that one reply gives about an earlier tree. */
struct snapshot_trust_word {
	uint64_t tag;
	/* Tells the snapshot from all others that have had this tag. It is 0 if
	 * the tree is gone, or is not a snapshot. */
	uint64_t id;
	uint64_t index;	  /* the log index of the state that answered */
	int64_t asked_ns; /* a time before the request was sent */
};

/* All zero at first. */
struct snapshot_trust {
	size_t count;
	struct snapshot_trust_record {
		uint64_t tag;
		uint64_t id;
		/* Answers from before this log index are not confirmed. */
		uint64_t since_index;
		uint64_t newest_index; /* of all confirming replies */
		int64_t until_ns;
	} records[SNAPSHOT_TRUST_MAX];
};

void snapshot_trust_hear(struct snapshot_trust *trust,
			 const struct snapshot_trust_word *word);

/* Returns for how many more ns the tree of this inode is confirmed; 0 if it is
 * not. */
int64_t snapshot_trust_left_ns(const struct snapshot_trust *trust, uint64_t ino,
			       int64_t now_ns);

/* Judges a cached answer about `ino` that was read at log index `index`.
 * Returns the latest log index at which it is known to have been right, or 0 if
 * the answer must not be used. */
uint64_t snapshot_trust_proves(const struct snapshot_trust *trust, uint64_t ino,
			       uint64_t index, int64_t now_ns);

#endif
