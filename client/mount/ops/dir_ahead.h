/* With -o lease, gets the lease of listed inodes before a program looks at them
 * (rule K2). The lease lets the kernel cache their attributes. Without it, each
 * stat(2) after a listing causes several FUSE requests, and on a remote mount
 * each of those goes to the node.
 *
 * If a program lists a subdirectory soon after its parent, the mount assumes
 * that it walks the tree. The mount then also reads the directories that the
 * program has seen but not listed yet. So one log entry leases the inodes of
 * many directories.
 *
 * A wrong guess does no harm: the kernel and the mount's cache still keep only
 * answers that the lease covers (K3, K14). Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_DIR_AHEAD_H
#define RAFTFS_CLIENT_MOUNT_OPS_DIR_AHEAD_H

#include "client/mount/mount.h"

/* Puts the whole listing of a directory into the cache. */
typedef void dir_ahead_keep(struct mount *mount, uint64_t dir,
			    const struct raftfs_page *page);

/* The entries of a directory that programs will probably look at next. */
struct dir_ahead_part {
	uint64_t dir;
	const struct raftfs_entry *entries; /* only `ino` and `mode` are used */
	size_t count;
	bool is_missed; /* they come from dir_ahead_lookup() */
	dir_ahead_keep *keep;
};

/* Returns true if dir_ahead() is of use in this directory. A snapshot needs no
 * lease, but a remote mount still gains by reading its directories ahead. */
bool dir_ahead_helps(struct mount *mount, uint64_t dir);

/* Requests the lease of the entries' inodes, and waits a short time for it. */
void dir_ahead(struct mount *mount, struct raftfs *fs,
	       const struct dir_ahead_part *part);

/* Call before a LOOKUP. If a remote mount's cache lacks the answer, this may
 * regain the lease (K17), or list the directory (K18). */
void dir_ahead_lookup(struct mount *mount, struct raftfs *fs, uint64_t dir,
		      const char *name, dir_ahead_keep *keep);

#endif
