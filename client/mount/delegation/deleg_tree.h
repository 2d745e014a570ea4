/* The part of the tree that this mount holds (storaged/core/session/delegations.h), as it is
 * with everything that programs did here, sent or not.
 *
 * It is a small state of storaged/core: held directories with all their names,
 * and the files in them. A change is carried out by the rules that the cluster
 * will apply later (storaged/core/local_apply.h). One thread at a time.
 *
 * Files that were there before, and large ones, have their attributes and
 * content in the cluster alone: they are away. Here are their type and number
 * of names. The attributes of such a file can be adopted, and then change here.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_TREE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "storaged/core/command.h"

/* Larger files are away, and so are the oldest ones when all have so much. */
#define HELDTREE_FILE_BYTES_MAX (512u * 1024)
#define HELDTREE_DATA_BYTES_MAX (32u * 1024 * 1024)

struct heldtree;

/* Changes are numbered from after `changes` on. NULL: out of memory. */
struct heldtree *heldtree_new(uint64_t changes);
void heldtree_free(struct heldtree *tree);
size_t heldtree_bytes(const struct heldtree *tree);

/* A directory that is held from now on, then each of its names. */
void heldtree_add_dir(struct heldtree *tree, const struct raftfs_attr *dir);
void heldtree_add_name(struct heldtree *tree, uint64_t dir,
		       const struct raftfs_entry *entry);

enum heldtree_place {
	HELDTREE_OUTSIDE = 0, /* not held */
	HELDTREE_HERE,
	HELDTREE_AWAY,
};

/* AWAY: the cluster knows the inode as it is once it has had all changes up to
 * *change. */
enum heldtree_place heldtree_place(struct heldtree *tree, uint64_t ino,
				   uint64_t *change);

/* From now on the inode is AWAY: the cluster is going to change it otherwise.
 */
void heldtree_send_away(struct heldtree *tree, uint64_t ino);

/* The inode is AWAY, and these are its attributes in the cluster after all its
 * changes. A file with several names is not adopted: one may be outside. */
void heldtree_adopt(struct heldtree *tree, const struct raftfs_attr *attr);
bool heldtree_is_adopted(struct heldtree *tree, uint64_t ino);
/* End the adoption: the attributes may change outside the hold. */
void heldtree_disown(struct heldtree *tree, uint64_t ino);

/* The decision about a command. */
enum heldtree_verdict {
	HELDTREE_LEAVE =
		0,	 /* nothing of it is held, or what it changes is away */
	HELDTREE_DO,	 /* heldtree_do() can */
	HELDTREE_WANTS,	 /* can, if directory *dir is held as well */
	HELDTREE_CANNOT, /* the hold must end first */
};
enum heldtree_verdict heldtree_judge(struct heldtree *tree,
				     const struct command *command,
				     uint64_t *dir);

/* Carry it out, as change number *change, one more than the last. An error: it
 * is refused, nothing changed. attr: of the subject; may be NULL. */
struct heldtree_change {
	const struct command *command;
	uint64_t new_ino; /* if it makes an inode */
	int64_t ts_ns;
	/* For each inode that it changes. May be NULL. */
	void (*changed)(void *ctx, uint64_t ino);
	void *ctx;
};
RFS_MUST_USE enum rfs_err heldtree_do(struct heldtree *tree,
				      const struct heldtree_change *what,
				      struct raftfs_attr *attr,
				      uint64_t *change);

/* The copy could not be read or written: it is of no use any more. */
bool heldtree_is_broken(const struct heldtree *tree);

/* All changes are in the cluster. */
void heldtree_settled(struct heldtree *tree);

/* --- looking --- */

/* dir is held. mode: the type bits. NOENT. */
RFS_MUST_USE enum rfs_err heldtree_lookup(struct heldtree *tree, uint64_t dir,
					  const char *name, uint64_t *ino);

/* The inode is HERE or adopted. */
void heldtree_getattr(struct heldtree *tree, uint64_t ino,
		      struct raftfs_attr *attr);
/* The rest is for inodes that are HERE. As raftfs_readlink(), raftfs_read(). */
RFS_MUST_USE enum rfs_err heldtree_readlink(struct heldtree *tree, uint64_t ino,
					    char **target);
RFS_MUST_USE enum rfs_err heldtree_read(struct heldtree *tree, uint64_t ino,
					uint64_t offset, void *data,
					size_t bytes, size_t *got);
/* Every name, with its inode and type. */
RFS_MUST_USE enum rfs_err
heldtree_list(struct heldtree *tree, uint64_t dir,
	      void (*each)(void *ctx, const struct raftfs_entry *entry),
	      void *ctx);

#endif
