/* The tree that a restore makes: the names of a manifest, each with its place,
 * its parent, and the inode it became. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TREE_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TREE_H

#include "client/cli/backup/manifest.h"

struct restore_node {
	const struct manifest_entry *entry;
	const char *name;	     /* the last of the path */
	struct restore_node *parent; /* NULL: the root */
	struct restore_node *first;  /* of entry.again: the name before */
	uint32_t depth;
	uint64_t ino; /* in this cluster; 0: not made */
	bool seen;    /* its name is there, or its content was read */
};

struct restore_tree {
	struct restore_node *nodes; /* as in the manifest; the root first */
	size_t count;
	struct restore_node **dirs; /* by depth */
	struct restore_node **dirs_by_path;
	size_t dir_count;
	struct restore_node **contents; /* files that have one, by place */
	size_t content_count;
};

/* manifest is borrowed. CORRUPT: a name without its directory; NOMEM. */
RFS_MUST_USE enum rfs_err restore_tree_new(const struct manifest *manifest,
					   struct restore_tree *tree);
/* The same for further files in the directories of `frame`. It has no root. */
RFS_MUST_USE enum rfs_err
restore_tree_new_batch(const struct manifest *manifest,
		       const struct restore_tree *frame,
		       struct restore_tree *tree);
void restore_tree_free(struct restore_tree *tree);

#endif
