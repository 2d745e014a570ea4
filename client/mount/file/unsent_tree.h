/* The tree that results from the saved changes of a stopped mount: the inodes
 * that they concern, and the directories above them.
 *
 * The changes name new inodes. An *old* inode is one that the cluster has; its
 * name comes from the changes, the inode table, or the cluster. It may have
 * more names than are known. So its data counts as removed only with proof, and
 * else gets the made-up name "inode-NUMBER". Without memory the process ends,
 * which loses no data. One thread at a time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_TREE_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_TREE_H

#include <inttypes.h>
#include <stdio.h>

#include "client/mount/file/files.h"
#include "storaged/core/command.h"

#define UNSENT_MADE_UP_NAME "inode-%" PRIu64 /* in the root */
#define UNSENT_ACCESS_ACL   "system.posix_acl_access"
#define UNSENT_DEFAULT_ACL  "system.posix_acl_default"

/* A change of one inode. Its views lie in the shared state. */
struct unsent_step {
	struct unsent_step *prev, *next;
	enum {
		UNSENT_WRITE,
		UNSENT_APPEND, /* the offset is the kernel's guess */
		UNSENT_RESIZE, /* to the offset */
		UNSENT_SET_XATTR,
		UNSENT_REMOVE_XATTR,
	} kind;
	uint64_t offset;
	struct bytes name, data;
};

struct unsent_name {
	struct unsent_name *prev, *next; /* of the same inode */
	struct table_link in_table;
	struct unsent_inode *dir, *inode;
	bool is_made_up;
	uint64_t dir_ino; /* these two are the key */
	char text[];
};

struct unsent_inode {
	struct table_link in_table;
	uint64_t ino;
	struct unsent_name *names; /* NULL: the root, or it is removed */
	struct unsent_step *steps; /* oldest first */
	struct bytes target;	   /* of a symbolic link */
	struct raftfs_attr attr;   /* as programs saw it, as far as known */
	uint32_t set_mask;	   /* COMMAND_SET_*: unsent attributes */
	bool is_new;
	bool lacks_acl; /* it has inherited an ACL that is not known */
	/* Before the steps: inherited, or the cluster's. Empty: none. Owned. */
	struct bytes access_acl, default_acl;
	bool has_saved; /* a directory with a new inode or unsent data below */

	/* The rest is for old inodes. */
	bool is_placed;
	bool has_new_name;	/* by an unsent link or rename */
	bool is_sought;		/* in the cluster's directories */
	uint32_t removed_count; /* of the names found there */
	char *old_path; /* before the unsent renames; owned; NULL: not known */
	bool has_data;	/* its content has unsent changes */
	uint64_t kept_bytes; /* of the cluster's content; UINT64_MAX: all */
	bool is_found;	     /* the next member is valid */
	struct raftfs_attr in_cluster;
	int64_t contact_ns;   /* a later ctime may be from another client */
	uint64_t known_index; /* at the first change, if known: core/resend.h */
};

struct unsent_tree {
	struct raftfs *fs;
	struct files *files;
	int64_t ask_until_raw_ns; /* the cluster gets no later question */
	bool has_timed_out;	  /* an answer is missing for that reason */
	struct table inodes, names;
	struct unsent_inode *root;
	struct table touched; /* the names that the changes mention */
	bool has_exchange;
	/* The text that lists unsent removals, renames and links. */
	char *record;
	size_t record_bytes;
	FILE *record_file;
};

/* ask_ns limits all questions to the cluster together. */
void unsent_tree_build(struct unsent_tree *tree, struct raftfs *fs,
		       struct files *files, int64_t ask_ns);
void unsent_tree_fini(struct unsent_tree *tree);

/* "./DIR/NAME", or "." for NULL. The caller frees it. */
char *unsent_tree_path(const struct unsent_name *name);

bool unsent_tree_root_has(struct unsent_tree *tree, const char *text);

/* The number of names in its path. */
size_t unsent_tree_depth(const struct unsent_inode *inode);

/* Prints text as one word of a POSIX shell. */
void unsent_tree_quote(FILE *out, const char *text);

/* False: another client may have changed the old inode unnoticed. */
bool unsent_tree_is_untouched(const struct unsent_inode *inode);

/* Reads at most a window of an old file. False: no node answers in time, or
 * another client may have changed the file since this mount wrote to it. */
bool unsent_tree_read(struct unsent_tree *tree,
		      const struct unsent_inode *inode, uint64_t offset,
		      void *data, size_t bytes);

#endif
