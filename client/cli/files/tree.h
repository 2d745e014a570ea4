/* Reads a tree of the cluster in order, one directory at a time, for commands
 * that print it. copy/walk.h is faster, but has no order. No symbolic link is
 * followed, and only memory limits the depth.
 *
 *	visit(dir) -> listed(dir) -> visit() of each name in it -> leave(dir)
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_TREE_H
#define RAFTFS_CLIENT_CLI_FILES_TREE_H

#include "client/cli/cli.h"
#include "client/tree/listing.h"

/* Valid during a call. */
struct tree_name {
	const char *path;
	const struct raftfs_attr *attr; /* as in listing.h */
	size_t depth;			/* 0: the operand */
	/* The caller's, of tree_visitor.level_bytes: at first zero, and the
	 * same for visit() and leave(). */
	void *level;
	void *level_above; /* that of its directory; NULL for the operand */
};

struct tree_visitor {
	size_t level_bytes;
	/* True: go into this directory. leave() follows, also if the directory
	 * cannot be read. */
	bool (*visit)(void *ctx, const struct tree_name *name);
	/* These may be NULL. listed() may change the order. */
	void (*listed)(void *ctx, const struct tree_name *dir,
		       struct listing *listing);
	void (*leave)(void *ctx, const struct tree_name *dir);
};

/* Starts at the operand `top`. Failures are printed, and the walk goes on; it
 * ends early if stdout has failed. Returns the exit code. */
RFS_MUST_USE int tree_read(struct cli *cli, const struct listing_entry *top,
			   const struct tree_visitor *visitor, void *ctx);

/* A node remembers a limited number of the inodes that a user other than root
 * has reached (raftfs.h, "by inode"). After STALE this reaches one again.
 * `path` is the operand `top` with names added. */
RFS_MUST_USE enum rfs_err tree_reach_again(struct raftfs *fs, const char *top,
					   const char *path);

/* "DIR/NAME", owned by the caller. NULL: out of memory. */
char *tree_join(const char *dir, const char *name);

#endif
