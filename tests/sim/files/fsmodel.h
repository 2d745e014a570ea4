/* A small model of the file system: the answer that each operation must get.
 *
 * It follows POSIX and proto/files.proto, and shares no code with storaged. A
 * tree is a value: a change makes a new tree, and the old one stays valid. So a
 * snapshot is a pointer. Nothing is ever freed.
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSMODEL_H
#define RAFTFS_TESTS_SIM_FILES_FSMODEL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"

#define FS_ROOT	     UINT64_C(1)
#define FS_NAMES     4 /* names in each directory: "a", "b", ... */
#define FS_SNAPSHOTS 2 /* snapshots, also named "a", "b", ... */

/* A flag for FS_CREATE, FS_PUT and FS_RENAME: fail if the name exists. */
#define FS_EXCLUSIVE (1u << 0)
#define FS_EXCHANGE  (1u << 1) /* for FS_RENAME: swap the two names */
#define FS_APPEND    (1u << 0) /* for FS_WRITE: append */

/* In brackets: the fields of struct fs_op that the operation uses. */
enum fs_kind {
	FS_CREATE = 0, /* [ino name flags] */
	FS_PUT,	       /* [ino name flags data] */
	FS_MKDIR,      /* [ino name] */
	FS_LINK,       /* [ino name other: the file] */
	FS_UNLINK,     /* [ino name] */
	FS_RMDIR,      /* [ino name] */
	FS_RENAME,     /* [ino name other other_name flags] */
	FS_WRITE,      /* [ino offset flags data] */
	FS_TRUNCATE,   /* [ino length] */
	FS_PUNCH,      /* [ino offset length] */
	FS_COPY,       /* [ino offset length other other_offset] */
	/* Makes `name` in the directory `ino` a copy of `other`, a file in a
	 * snapshot. [ino name other] */
	FS_CLONE,
	FS_SNAPSHOT,	    /* [name] */
	FS_REMOVE_SNAPSHOT, /* [name] */
	/* Saves the tree for a later undo. [length: how long to keep it, in ns]
	 */
	FS_UNDO_POINT,
	/* Sets for how long past states are kept. [length: that time, offset:
	 * the time between two states] */
	FS_SET_WINDOW,
	/* Like FS_SET_WINDOW, but sets the default, which applies until an
	 * administrator sets a value. [length offset] */
	FS_DEFAULT_WINDOW,
	/* The following operations only read. Their ino may name an inode in a
	 * snapshot (common/pastino.h). */
	FS_LOOKUP,	  /* [ino name] */
	FS_GETATTR,	  /* [ino] */
	FS_READDIR,	  /* [ino] */
	FS_READ,	  /* [ino offset length] */
	FS_FIND_SNAPSHOT, /* [name] */
	FS_KINDS
};

struct fs_op {
	enum fs_kind kind;
	uint64_t ino, other;
	uint32_t name, other_name;
	uint32_t flags;
	uint64_t offset, other_offset, length;
	uint64_t limit_bytes; /* of a default window; 0 is no limit */
	/* The bytes to write. Never empty in an operation that uses this field.
	 */
	struct bytes data;
};

/* The result of an operation. Fields that the operation does not set are 0. */
struct fs_answer {
	enum rfs_err err;
	uint64_t ino;
	bool is_dir;
	uint32_t nlink; /* nlink and size_bytes are only for files */
	uint64_t size_bytes;
	uint64_t copied;
	struct bytes data;
	uint64_t names[FS_NAMES];
};

struct fs_inode {
	uint64_t ino;
	bool is_dir;
	uint32_t nlink; /* names that it has */
	/* A directory's inode for each name; 0 if the name does not exist. */
	uint64_t names[FS_NAMES];
	struct bytes content;
};

struct fs_tree {
	struct fs_snapshot {
		/* NULL if no snapshot has this name */
		const struct fs_tree *tree;
		uint64_t tag;
	} snapshots[FS_SNAPSHOTS];
	uint32_t count;
	struct fs_inode inodes[]; /* the root is the first */
};

static inline bool fsmodel_is_read(enum fs_kind kind)
{
	return kind >= FS_LOOKUP;
}

static inline bool fsmodel_changes_content(enum fs_kind kind)
{
	return kind >= FS_WRITE && kind <= FS_COPY;
}

const struct fs_tree *fsmodel_empty(void);

/* Returns NULL if there is no such inode. */
const struct fs_inode *fsmodel_find(const struct fs_tree *tree, uint64_t ino);

/* Returns the tree after a change. The real file system chooses the number of a
 * new inode, the tag of a new snapshot, and how many bytes a copy does at once.
 * The caller passes the chosen value as `number`. */
const struct fs_tree *fsmodel_change(const struct fs_tree *tree,
				     const struct fs_op *op, uint64_t number,
				     struct fs_answer *answer);

struct fs_answer fsmodel_read(const struct fs_tree *tree,
			      const struct fs_op *op);

bool fsmodel_same(const struct fs_answer *a, const struct fs_answer *b);

#endif
