/* The tree that a restore makes, in memory. Each name of a backup's manifest
 * has a node, with its parent and the inode that was created for it. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TREE_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TREE_H

#include "client/cli/backup/manifest.h"

/* How a restore treats a directory; restore_plan.h decides it. */
enum restore_role {
	RESTORE_LEFT_OUT, /* not restored, nor is anything below it */
	/* The directory exists and may be in use. It only gets the names that
	 * it lacks. */
	RESTORE_SHARED,
	/* Only the restore writes into this directory, and it closes the
	 * directory to other users meanwhile. The parent directory stays open
	 * to them. */
	RESTORE_TOP,
	RESTORE_INNER, /* below a RESTORE_TOP directory */
};

/* A value of restore_node.exposed_ns: other users could reach the file at an
 * unknown time, so they may have changed it. */
#define RESTORE_EXPOSED_BEFORE (-1)

struct restore_node {
	const struct manifest_entry *entry;
	const char *name;	     /* the last component of the path */
	struct restore_node *parent; /* NULL for the root */
	/* For a further hard link (entry->again), the node of the file's first
	 * name. */
	struct restore_node *first;
	uint32_t depth;
	uint64_t ino; /* inode number in this cluster; 0 until it is created */
	bool seen;    /* the name exists already, or is not to be restored */
	/* The ctime that the restored file had when it became accessible to
	 * other users; 0 while it is not accessible to them. */
	int64_t exposed_ns;
	/* Mode and owner of the file that has this name in the cluster now. The
	 * mode is 0 if there is no such file. */
	uint32_t present_mode;
	uint32_t present_uid;
	/* Only for directories: */
	enum restore_role role;
	/* True if all below this directory is restored; false if only the paths
	 * of --only are. */
	bool wants_all;
	/* An interrupted restore has already made some names in this directory.
	 */
	bool is_continued;
	/* The gates of this directory and those above it (common/reach.h): in
	 * the backup, and in the cluster if the directory is shared. NULL until
	 * they are needed. */
	const struct reach_gate *saved_way, *present_way;
	uint64_t new_bytes; /* size of the files that will be created in it */
};

struct restore_tree {
	/* in the manifest's order; the root is first */
	struct restore_node *nodes;
	size_t count;
	struct restore_node **dirs; /* sorted by depth */
	struct restore_node **dirs_by_path;
	size_t dir_count;
	/* The files that have data, sorted by the place of the data in the
	 * backups. */
	struct restore_node **contents;
	size_t content_count;
};

/* Builds the tree of a manifest, which it borrows. Returns NOMEM, or CORRUPT if
 * the manifest has a name without its directory. */
RFS_MUST_USE enum rfs_err restore_tree_new(const struct manifest *manifest,
					   struct restore_tree *tree);
/* Like restore_tree_new(), for a batch of further files whose directories are
 * in the existing tree `frame`. The new tree has no root. */
RFS_MUST_USE enum rfs_err
restore_tree_new_batch(const struct manifest *manifest,
		       const struct restore_tree *frame,
		       struct restore_tree *tree);

/* Makes the hard link `later` the first name of its file, by exchanging the two
 * names. Only the first name carries attributes and content. manifest must be
 * the one that the tree was made from. */
void restore_tree_promote(struct manifest *manifest, struct restore_tree *tree,
			  struct restore_node *later);

/* Returns true if another user may have created this directory under the name
 * of a lost one, in order to receive the restored files (STORAGE.md, B14). A
 * directory that belongs to its saved owner, to root or to the caller is
 * trusted. The parent must have passed this check. */
bool restore_tree_may_be_planted(const struct restore_node *dir,
				 uint32_t caller_uid);

/* Returns NULL if the entry has no extended attribute of this name. */
struct manifest_xattr *
restore_tree_find_xattr(const struct manifest_entry *entry, const char *name);

void restore_tree_free(struct restore_tree *tree);

#endif
