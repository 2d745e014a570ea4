/* Builds a directory tree in memory from the changes that a stopped mount could
 * not send, so that they can be saved as local files. The tree has the changed
 * inodes and the directories above them.
 *
 * The name of a new inode is in the changes. An "old" inode is one that the
 * cluster already has. Its name comes from the changes, the mount's inode
 * table, or the cluster. An old inode may have more names than are known, so it
 * counts as removed only if that is proven. If no name is known, it is saved
 * under the made-up name "inode-NUMBER".
 *
 * If memory runs out, the process ends, which loses no data. One thread at a
 * time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_TREE_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_TREE_H

#include <inttypes.h>
#include <stdio.h>

#include "client/mount/file/files.h"
#include "storaged/core/command.h"

/* A file whose name is unknown gets this name, in the tree's root. */
#define UNSENT_MADE_UP_NAME "inode-%" PRIu64
#define UNSENT_ACCESS_ACL   "system.posix_acl_access"
#define UNSENT_DEFAULT_ACL  "system.posix_acl_default"

/* One unsent change of an inode. `name` and `data` point into the mount's
 * shared memory, which keeps the changes across a crash. */
struct unsent_step {
	struct unsent_step *prev, *next;
	enum {
		UNSENT_WRITE,
		UNSENT_APPEND, /* `offset` is only the kernel's guess */
		UNSENT_RESIZE, /* `offset` is the new size */
		UNSENT_SET_XATTR,
		UNSENT_REMOVE_XATTR,
	} kind;
	uint64_t offset;
	struct bytes name, data;
};

struct unsent_name {
	struct unsent_name *prev, *next; /* in the list of the inode's names */
	struct table_link in_table;
	struct unsent_inode *dir, *inode;
	bool is_made_up;
	uint64_t dir_ino; /* dir_ino and `text` together are the table's key */
	char text[];
};

struct unsent_inode {
	struct table_link in_table;
	uint64_t ino;
	/* The inode's names in directories; NULL for the root, and for a
	 * removed inode. */
	struct unsent_name *names;
	struct unsent_step *steps; /* its unsent changes, oldest first */
	struct bytes target;	   /* the target of a symbolic link */
	/* The attributes that programs saw, as far as they are known. */
	struct raftfs_attr attr;
	/* COMMAND_SET_* bits of the attributes that have unsent changes. */
	uint32_t set_mask;
	bool is_new;
	bool lacks_acl; /* the inode has inherited an ACL that is unknown */
	/* The inode's ACLs before its unsent changes (`steps`), either
	 * inherited or read from the cluster; empty if there is none. This
	 * struct owns the data. */
	struct bytes access_acl, default_acl;
	/* This directory has a new inode or unsent data somewhere below it. */
	bool has_saved;

	/* The remaining fields are only for inodes that the cluster already
	 * has. */
	bool is_placed;
	bool has_new_name; /* an unsent link or rename gave it a name */
	/* The inode's names are being searched for in the cluster's
	 * directories. */
	bool is_sought;
	/* The number of this inode's names in the cluster that unsent changes
	 * remove. Only names that the search in the cluster has found are
	 * counted. */
	uint32_t removed_count;
	/* Its path before the unsent renames, owned by this struct; NULL if
	 * unknown. */
	char *old_path;
	bool has_data; /* its content has unsent changes */
	/* The file's content in the cluster is still valid up to this length;
	 * unsent truncations cut off the rest. UINT64_MAX if there is no unsent
	 * truncation. */
	uint64_t kept_bytes;
	bool is_found; /* in_cluster is valid */
	struct raftfs_attr in_cluster;
	/* If the inode's ctime in the cluster is later than this cluster time,
	 * another client may have changed the inode. */
	int64_t contact_ns;
	/* The latest log index that the mount knew when it accepted the file's
	 * first unsent write; 0 if unknown. A higher version of the file in the
	 * cluster may come from another client (core/resend.h). */
	uint64_t known_index;
};

struct unsent_tree {
	struct raftfs *fs;
	struct files *files;
	/* No request goes to the cluster after this time (CLOCK_MONOTONIC_RAW).
	 */
	int64_t ask_until_raw_ns;
	/* Some information from the cluster is missing, because
	 * ask_until_raw_ns had passed. */
	bool has_timed_out;
	struct table inodes, names;
	struct unsent_inode *root;
	struct table touched; /* the names that the changes mention */
	bool has_exchange;
	/* The text that lists unsent removals, renames and links. */
	char *record;
	size_t record_bytes;
	FILE *record_file;
};

/* Builds the tree from the mount's unsent changes. All requests to the cluster
 * together may take at most ask_ns. */
void unsent_tree_build(struct unsent_tree *tree, struct raftfs *fs,
		       struct files *files, int64_t ask_ns);
void unsent_tree_fini(struct unsent_tree *tree);

/* Returns the path as "./DIR/NAME", or "." if `name` is NULL. The caller frees
 * it. */
char *unsent_tree_path(const struct unsent_name *name);

bool unsent_tree_root_has(struct unsent_tree *tree, const char *text);

/* Returns the number of components in the inode's path. */
size_t unsent_tree_depth(const struct unsent_inode *inode);

/* Prints text as one word of a POSIX shell. */
void unsent_tree_quote(FILE *out, const char *text);

/* Returns false if another client may have changed the inode without this
 * mount's knowledge. */
bool unsent_tree_is_untouched(const struct unsent_inode *inode);

/* Reads at most RAFTFS_WINDOW_BYTES of a file from the cluster. Returns false
 * if no node answers in time, or if another client may have changed the file
 * since this mount wrote to it. */
bool unsent_tree_read(struct unsent_tree *tree,
		      const struct unsent_inode *inode, uint64_t offset,
		      void *data, size_t bytes);

#endif
