/* The tree that a restore makes: the names of a manifest, each with its place,
 * its parent, and the inode it became. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TREE_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TREE_H

#include "client/cli/backup/manifest.h"

/* The fate of a directory; restore_plan.h decides it. */
enum restore_role {
	RESTORE_LEFT_OUT, /* with all below it */
	RESTORE_SHARED,	  /* it exists, may be in use, and only gets names */
	RESTORE_TOP,	  /* private; its parent is not */
	RESTORE_INNER,	  /* below a top */
};

#define RESTORE_EXPOSED_BEFORE (-1) /* it may have been changed already */

struct restore_node {
	const struct manifest_entry *entry;
	const char *name;	     /* the last of the path */
	struct restore_node *parent; /* NULL: the root */
	struct restore_node *first;  /* of entry.again: the name before */
	uint32_t depth;
	uint64_t ino; /* in this cluster; 0: not made */
	bool seen;    /* its name is there, or is not to be restored */
	/* Its ctime when other users could first reach it; 0: they cannot. */
	int64_t exposed_ns;
	/* The file that has this name in the cluster now; mode 0: none. */
	uint32_t present_mode;
	uint32_t present_uid;
	/* Only for directories: */
	enum restore_role role;
	bool wants_all;	    /* otherwise only the named paths below it */
	bool is_continued;  /* an earlier run has made some names in it */
	uint64_t new_bytes; /* of the files that are to be made in it */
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

/* Only the first name of a file has its attributes and content. Exchange that
 * name with a later one. manifest is the tree's. */
void restore_tree_promote(struct manifest *manifest, struct restore_tree *tree,
			  struct restore_node *later);

/* Could its present owner, who is neither the saved one nor root nor the
 * caller, have put this directory in the place of a lost one (STORAGE.md, B14)?
 * Its parent must have passed this check. */
bool restore_tree_may_be_planted(const struct restore_node *dir,
				 uint32_t caller_uid);

/* NULL: it has none of this name. */
struct manifest_xattr *
restore_tree_find_xattr(const struct manifest_entry *entry, const char *name);

void restore_tree_free(struct restore_tree *tree);

#endif
