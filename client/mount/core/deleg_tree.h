/* The part of the tree that this mount holds
 * (storaged/core/session/delegations.h), as it is with everything that programs
 * did here, sent or not.
 *
 * It is a small state of storaged/core: delegated directories with all their
 * names, and the files in them. A change is carried out by the rules that the
 * cluster will apply later (storaged/core/local_apply.h). One thread at a time.
 *
 * Files that were there before, and large ones, have their content in the
 * cluster alone: they are away. Here are their type and number of names. Such a
 * file can be adopted (H4): then all its attributes are here, and it changes
 * here. Only a read of its old content needs the cluster, until it is emptied.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_TREE_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "storaged/core/command.h"
#include "storaged/core/record/reservation.h"

/* Larger files are away, and so are the oldest ones when all have so much. */
#define DELEG_TREE_FILE_BYTES_MAX (512u * 1024)
#define DELEG_TREE_DATA_BYTES_MAX (32u * 1024 * 1024)

struct deleg_tree;

/* Changes are numbered from after `changes` on. NULL: out of memory. */
struct deleg_tree *deleg_tree_new(uint64_t changes);
void deleg_tree_free(struct deleg_tree *tree);
size_t deleg_tree_bytes(const struct deleg_tree *tree);

/* A directory that is delegated from now on, then each of its names. terms:
 * storaged/core/session/hold_terms.h. */
void deleg_tree_add_dir(struct deleg_tree *tree, const struct raftfs_attr *dir,
			struct bytes terms);
void deleg_tree_add_name(struct deleg_tree *tree, uint64_t dir,
			 const struct raftfs_entry *entry);

enum deleg_tree_place {
	DELEG_TREE_OUTSIDE = 0, /* not delegated */
	DELEG_TREE_HERE,
	DELEG_TREE_AWAY,
};

/* AWAY: the cluster knows the inode as it is once it has had all changes up to
 * *change. */
enum deleg_tree_place deleg_tree_place(struct deleg_tree *tree, uint64_t ino,
				       uint64_t *change);

/* No later change here concerns the inode; 0: none does. */
uint64_t deleg_tree_last_change(struct deleg_tree *tree, uint64_t ino);

/* From now on the inode is AWAY: the cluster is going to change it otherwise.
 */
void deleg_tree_send_away(struct deleg_tree *tree, uint64_t ino);

/* The inode is AWAY, and these are its attributes and terms in the cluster
 * after all its changes. deleg_tree_send_away() ends the adoption. */
void deleg_tree_adopt(struct deleg_tree *tree, const struct raftfs_attr *attr,
		      struct bytes terms);
bool deleg_tree_is_adopted(struct deleg_tree *tree, uint64_t ino);
/* Each adoption has a number of its own; 0: the file is not adopted. */
uint64_t deleg_tree_adoption(struct deleg_tree *tree, uint64_t ino);

/* Before deleg_tree_judge() of a write at the end of a file: lets a file that
 * was HERE grow beyond its limit. It then counts as adopted, but cannot be read
 * here. is_seam: the write begins a chunk within a window. A file with several
 * seams is left to the write cache, which joins its writes. */
void deleg_tree_stream(struct deleg_tree *tree, const struct command *write,
		       bool is_seam);
bool deleg_tree_is_streamed(struct deleg_tree *tree, uint64_t ino);

/* Was this file last changed or removed here? */
bool deleg_tree_has_changed(struct deleg_tree *tree, uint64_t ino);

/* A name outside the tree is going to change. Any file that was adopted with
 * several names may have it, so their adoptions end. */
void deleg_tree_disown_linked(struct deleg_tree *tree);

/* The file that should be adopted before this command; 0: none. */
uint64_t deleg_tree_to_adopt(struct deleg_tree *tree,
			     const struct command *command);

/* The decision about a command. */
enum deleg_tree_verdict {
	DELEG_TREE_LEAVE =
		0, /* nothing of it is delegated, or what it changes is away */
	DELEG_TREE_DO,	   /* deleg_tree_do() can */
	DELEG_TREE_WANTS,  /* can, with directory *dir, or that of file *dir */
	DELEG_TREE_CANNOT, /* the delegation must end first */
};
enum deleg_tree_verdict deleg_tree_judge(struct deleg_tree *tree,
					 const struct command *command,
					 uint64_t *dir);

/* Before deleg_tree_do(). True: the delegation must reserve *lack in a quota
 * first. The value of the cluster's answer goes to deleg_tree_add_room(). */
bool deleg_tree_lacks_room(struct deleg_tree *tree,
			   const struct command *command,
			   struct reservation *lack);
void deleg_tree_add_room(struct deleg_tree *tree,
			 const struct reservation *lack, uint64_t value);

/* Carry it out, as change number *change, one more than the last. An error: it
 * is refused, nothing changed. attr: of the subject; may be NULL. */
struct deleg_tree_change {
	const struct command *command;
	uint64_t new_ino; /* if it makes an inode */
	int64_t ts_ns;
	/* For each inode that it changes. May be NULL. */
	void (*changed)(void *ctx, uint64_t ino);
	void *ctx;
};
RFS_MUST_USE enum rfs_err deleg_tree_do(struct deleg_tree *tree,
					const struct deleg_tree_change *what,
					struct raftfs_attr *attr,
					uint64_t *change);

/* For the functions of storaged/core that only read. */
struct kv *deleg_tree_records(struct deleg_tree *tree);

/* The copy could not be read or written: it is of no use any more. */
bool deleg_tree_is_broken(const struct deleg_tree *tree);

/* All changes are in the cluster. */
void deleg_tree_settled(struct deleg_tree *tree);

/* --- looking --- */

/* dir is delegated. mode: the type bits. NOENT. */
RFS_MUST_USE enum rfs_err deleg_tree_lookup(struct deleg_tree *tree,
					    uint64_t dir, const char *name,
					    uint64_t *ino);

/* The inode is HERE or adopted. */
void deleg_tree_getattr(struct deleg_tree *tree, uint64_t ino,
			struct raftfs_attr *attr);
/* The rest is for inodes that are HERE. As raftfs_readlink(). */
RFS_MUST_USE enum rfs_err deleg_tree_readlink(struct deleg_tree *tree,
					      uint64_t ino, char **target);
/* As raftfs_read(). Also of an adopted file, if `data` has this range as the
 * cluster had it at any time since the adoption. */
RFS_MUST_USE enum rfs_err deleg_tree_read(struct deleg_tree *tree, uint64_t ino,
					  uint64_t offset, void *data,
					  size_t bytes, size_t *got);
/* As raftfs_getxattr() and raftfs_listxattr(); also of adopted files. */
RFS_MUST_USE enum rfs_err deleg_tree_getxattr(struct deleg_tree *tree,
					      uint64_t ino, const char *name,
					      void *value, size_t bytes,
					      size_t *got);
RFS_MUST_USE enum rfs_err deleg_tree_listxattr(struct deleg_tree *tree,
					       uint64_t ino, char *names,
					       size_t bytes, size_t *got);
/* Every name, with its inode and type. */
RFS_MUST_USE enum rfs_err
deleg_tree_list(struct deleg_tree *tree, uint64_t dir,
		void (*each)(void *ctx, const struct raftfs_entry *entry),
		void *ctx);

#endif
