/* The tree that a restore makes: the names of a manifest, each with its place,
 * its parent, and the inode it became. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TREE_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TREE_H

#include "client/cli/backup/manifest.h"

/* The fate of a directory; restore_plan.h decides it. */
enum restore_role {
	RESTORE_LEFT_OUT, /* not restored, nor is anything below it */
	RESTORE_SHARED,	  /* it exists, may be in use, and only gets names */
	RESTORE_TOP,	  /* private during the restore; its parent is not */
	RESTORE_INNER,	  /* below a top */
};

/* A value of exposed_ns: other users may have changed the file already. */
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
	/* The file's ctime when other users could first reach it; 0 while they
	 * cannot. */
	int64_t exposed_ns;
	/* Mode and owner of the file that has this name in the cluster now. The
	 * mode is 0 if there is no such file. */
	uint32_t present_mode;
	uint32_t present_uid;
	/* Only for directories: */
	enum restore_role role;
	/* If false, only the named paths below it are restored. */
	bool wants_all;
	bool is_continued;  /* an earlier run has made some names in it */
	uint64_t new_bytes; /* size of the files that will be created in it */
};

struct restore_tree {
	struct restore_node *nodes; /* as in the manifest; the root first */
	size_t count;
	struct restore_node **dirs; /* sorted by depth */
	struct restore_node **dirs_by_path;
	size_t dir_count;
	/* The files that have data, sorted by the place of the data in the
	 * backups. */
	struct restore_node **contents;
	size_t content_count;
};

/* Borrows manifest. Returns NOMEM, or CORRUPT if the manifest has a name
 * without its directory. */
RFS_MUST_USE enum rfs_err restore_tree_new(const struct manifest *manifest,
					   struct restore_tree *tree);
/* Like restore_tree_new(), for further files whose directories are in `frame`.
 * The new tree has no root. */
RFS_MUST_USE enum rfs_err
restore_tree_new_batch(const struct manifest *manifest,
		       const struct restore_tree *frame,
		       struct restore_tree *tree);

/* Makes the hard link `later` the first name of its file, by exchanging the two
 * names. Only the first name carries attributes and content. manifest must be
 * the one that the tree was made from. */
void restore_tree_promote(struct manifest *manifest, struct restore_tree *tree,
			  struct restore_node *later);

/* Returns true if another user may have put this directory in the place of a
 * lost one, to receive its files (STORAGE.md, B14). That is not suspected of
 * its saved owner, of root or of the caller. The parent must have passed this
 * check. */
bool restore_tree_may_be_planted(const struct restore_node *dir,
				 uint32_t caller_uid);

/* Returns NULL if the entry has no extended attribute of this name. */
struct manifest_xattr *
restore_tree_find_xattr(const struct manifest_entry *entry, const char *name);

void restore_tree_free(struct restore_tree *tree);

#endif
