/* Inode numbers for snapshots and other earlier states of the file tree. Such a
 * state is called a "moment", and has a number, its tag:
 *
 *	bit 63 set | tag of a moment, 23 bits | the inode's own number, 40 bits
 *
 * Such an inode number names an inode as it was at that moment (STORAGE.md). So
 * requests, access checks and the kernel's caches need no other way to tell
 * moments apart. Tag 0 is for /.raftfs and the other directories that lead to
 * the moments.
 */
#ifndef RAFTFS_COMMON_PASTINO_H
#define RAFTFS_COMMON_PASTINO_H

#include <stdbool.h>
#include <stdint.h>

#define PASTINO_BIT	  (UINT64_C(1) << 63)
#define PASTINO_TAG_SHIFT 40
#define PASTINO_TAG_MAX	  ((UINT64_C(1) << 23) - 1)
#define PASTINO_OWN_MAX	  ((UINT64_C(1) << PASTINO_TAG_SHIFT) - 1)

#define PASTINO_TOP_NAME  ".raftfs"
#define PASTINO_TOP	  (PASTINO_BIT | 1) /* /.raftfs */
#define PASTINO_SNAPSHOTS (PASTINO_BIT | 2) /* /.raftfs/snapshots */
#define PASTINO_AT	  (PASTINO_BIT | 3) /* /.raftfs/at */

/* This prefix and a tag in decimal name the moment that has the tag. */
#define PASTINO_BY_TAG "moment-"

/* /.raftfs/at has a symbolic link from each time to the earlier tree of that
 * time. The inode number of such a link has this value in the bits that
 * normally hold the inode's own number. */
#define PASTINO_LINK 0u

static inline bool pastino_is(uint64_t ino)
{
	return ino & PASTINO_BIT;
}

static inline bool pastino_is_fixed(uint64_t ino)
{
	return ino >= PASTINO_TOP && ino <= PASTINO_AT;
}

static inline uint64_t pastino_make(uint64_t tag, uint64_t own)
{
	return PASTINO_BIT | tag << PASTINO_TAG_SHIFT | own;
}

static inline uint64_t pastino_tag(uint64_t ino)
{
	return ino >> PASTINO_TAG_SHIFT & PASTINO_TAG_MAX;
}

/* Returns the number that an inode of an earlier tree, such as a snapshot, has
 * without that tree's tag. A number of the present tree is returned unchanged.
 */
static inline uint64_t pastino_own(uint64_t ino)
{
	return pastino_is(ino) ? ino & PASTINO_OWN_MAX : ino;
}

#endif
