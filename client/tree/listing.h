/* A whole directory in memory, in name order. */
#ifndef RAFTFS_CLIENT_TREE_LISTING_H
#define RAFTFS_CLIENT_TREE_LISTING_H

#include <stddef.h>

#include "client/lib/raftfs.h"

struct listing_entry {
	char *name; /* owned by the listing */
	struct raftfs_attr attr;
	bool lacks_xattrs; /* false: it may have some */
};

struct listing {
	struct listing_entry *entries;
	size_t count;
	size_t room;
};

/* Every entry with its attributes; version 0: only inode and type are known,
 * because this user may not search the directory. Freed by listing_free(). */
RFS_MUST_USE enum rfs_err listing_read(struct raftfs *fs, uint64_t ino,
				       struct listing *listing);
void listing_free(struct listing *listing);

/* For listings from elsewhere: add each name, then sort. */
RFS_MUST_USE enum rfs_err listing_add(struct listing *listing, const char *name,
				      const struct raftfs_attr *attr);
void listing_sort(struct listing *listing);

#endif
