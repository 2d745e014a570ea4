/* A whole directory in memory, in name order. */
#ifndef RAFTFS_CLIENT_TREE_LISTING_H
#define RAFTFS_CLIENT_TREE_LISTING_H

#include <stddef.h>

#include "client/lib/raftfs.h"

struct listing_entry {
	char *name; /* owned by the listing */
	struct raftfs_attr attr;
	/* True if the file certainly has no extended attributes; false if it
	 * may have some. */
	bool lacks_xattrs;
	bool was_asked_ahead; /* by walk_ahead.h */
	/* The directory's first page, or NULL. The listing owns it. */
	struct listing_ahead *ahead;
};

struct listing {
	struct listing_entry *entries;
	size_t count;
	size_t room;
	/* The directory has further entries. They follow after `cookie`. */
	bool has_more;
	uint64_t cookie;
};

struct listing_ahead {
	struct listing names;
	size_t *total_names; /* includes names.count while this struct exists */
};

/* Reads every entry with its attributes. If attr.version is 0, only inode and
 * type are known, because this user may not search the directory. Free the
 * result with listing_free(). */
RFS_MUST_USE enum rfs_err listing_read(struct raftfs *fs, uint64_t ino,
				       struct listing *listing);
/* Replaces the entries by the next pages of the directory, until there are at
 * least count_min entries. Begin with a zeroed listing. */
RFS_MUST_USE enum rfs_err listing_read_more(struct raftfs *fs, uint64_t ino,
					    size_t count_min,
					    struct listing *listing);
void listing_free(struct listing *listing);
/* For an entry that is taken out of its listing. */
void listing_free_entry(const struct listing_entry *entry);

/* Keeps the first page of a directory, and counts its names in *total_names.
 * Returns NULL after any error. */
struct listing_ahead *listing_ahead_new(struct raftfs *fs,
					const struct raftfs_page *page,
					size_t *total_names);
/* Like listing_read(), but begins with dir->ahead, which it takes. */
RFS_MUST_USE enum rfs_err listing_read_rest(struct raftfs *fs,
					    struct listing_entry *dir,
					    struct listing *listing);

/* To build a listing from another source than the cluster, call listing_add()
 * for each name, and then listing_sort(). */
RFS_MUST_USE enum rfs_err listing_add(struct listing *listing, const char *name,
				      const struct raftfs_attr *attr);
void listing_sort(struct listing *listing);

#endif
