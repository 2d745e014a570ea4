/* The mount's copy of the directories that are delegated to it
 * (storaged/core/session/delegations.h). The copy includes all changes that
 * programs have made through this mount, whether sent or not.
 *
 * The copy is a small instance of storaged's state, with the delegated
 * directories, all their names, and the files in them. A change is made by the
 * same code that the cluster will run later (storaged/core/local_apply.h). One
 * thread at a time.
 *
 * Only the cluster has the content of large files, and of files that existed
 * before the delegation. Such a file is AWAY: the copy has only its type and
 * link count. An AWAY file can be adopted (H4). The copy then has all its
 * attributes, and the file can be changed in the copy. Only reading its old
 * content still needs the cluster, until the file is emptied.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_TREE_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "storaged/core/command.h"
#include "storaged/core/record/reservation.h"

/* The mount's copy keeps no content of a file that is larger than the first
 * limit. When all content together exceeds the second limit, the copy drops the
 * files with the oldest data. Such files are read from the cluster. */
#define DELEG_TREE_FILE_BYTES_MAX (512u * 1024)
#define DELEG_TREE_DATA_BYTES_MAX (32u * 1024 * 1024)

struct deleg_tree;

/* Returns an empty tree, whose first change gets the number changes + 1.
 * Returns NULL if memory runs out. */
struct deleg_tree *deleg_tree_new(uint64_t changes);
void deleg_tree_free(struct deleg_tree *tree);
size_t deleg_tree_bytes(const struct deleg_tree *tree);

/* The first function adds a newly delegated directory; the second then adds
 * each of its names. `terms` has the directory's quota and extended attributes
 * (storaged/core/session/hold_terms.h). */
void deleg_tree_add_dir(struct deleg_tree *tree, const struct raftfs_attr *dir,
			struct bytes terms);
void deleg_tree_add_name(struct deleg_tree *tree, uint64_t dir,
			 const struct raftfs_entry *entry);

enum deleg_tree_place {
	DELEG_TREE_OUTSIDE = 0, /* not delegated */
	DELEG_TREE_HERE,
	DELEG_TREE_AWAY,
};

/* Returns whether the inode's content is in this copy (HERE), or only in the
 * cluster (AWAY). For AWAY, the cluster has the inode's present state once it
 * has all changes up to number *change. */
enum deleg_tree_place deleg_tree_place(struct deleg_tree *tree, uint64_t ino,
				       uint64_t *change);

/* Returns an upper bound for the number of the last change that concerns the
 * inode; 0 if no change does. */
uint64_t deleg_tree_last_change(struct deleg_tree *tree, uint64_t ino);

/* Makes the inode AWAY, and ends its adoption: the copy no longer answers for
 * its content or attributes. Call it before the cluster changes the inode
 * outside the delegation. */
void deleg_tree_send_away(struct deleg_tree *tree, uint64_t ino);

/* Adopts an inode that is AWAY: copies its attributes into the tree, so that it
 * can be changed there. `attr` and `terms` (its quota and extended attributes)
 * must be the cluster's values after all changes of the inode.
 * deleg_tree_send_away() ends the adoption. */
void deleg_tree_adopt(struct deleg_tree *tree, const struct raftfs_attr *attr,
		      struct bytes terms);
bool deleg_tree_is_adopted(struct deleg_tree *tree, uint64_t ino);
/* A file is "adopted" while the tree has a copy of its attributes from the
 * cluster. Each adoption gets a unique number. Returns that number, or 0 if the
 * file is not adopted. */
uint64_t deleg_tree_adoption(struct deleg_tree *tree, uint64_t ino);

/* Adds and adopts a "loose" file: a new file that has joined the delegation
 * without its directory (H28). Any removal or rename outside the delegation may
 * concern that file, so deleg_tree_disown_linked() ends its adoption too. */
void deleg_tree_add_loose(struct deleg_tree *tree,
			  const struct raftfs_attr *attr, struct bytes terms);
bool deleg_tree_is_loose(struct deleg_tree *tree, uint64_t ino);

/* Lets a file whose content is in this copy grow beyond
 * DELEG_TREE_FILE_BYTES_MAX. Call it before deleg_tree_judge() for a write at
 * the file's end. The file is then "streamed": the copy keeps its attributes,
 * but its data cannot be read from the copy.
 *
 * is_seam says that the write begins a new chunk at an offset that is not a
 * multiple of the chunk size. After several such writes the file bypasses the
 * delegation, because the write cache merges writes better.
 */
void deleg_tree_stream(struct deleg_tree *tree, const struct command *write,
		       bool is_seam);
bool deleg_tree_is_streamed(struct deleg_tree *tree, uint64_t ino);

/* Returns true if the file's latest change, or its removal, was made in this
 * copy. */
bool deleg_tree_has_changed(struct deleg_tree *tree, uint64_t ino);

/* Call it before a name in a directory that is not delegated is removed or
 * replaced. That name may be a hard link to any file with several names. So the
 * tree stops using the attributes that it has copied from the cluster for all
 * such files. */
void deleg_tree_disown_linked(struct deleg_tree *tree);

/* Returns the file that should be adopted before this command; 0 if there is
 * none. To adopt a file is to copy its attributes from the cluster, so that it
 * can be changed locally. */
uint64_t deleg_tree_to_adopt(struct deleg_tree *tree,
			     const struct command *command);

/* The decision about a command. */
enum deleg_tree_verdict {
	/* Leave the command to the cluster. The copy lacks its inodes, or
	 * cannot change their content. */
	DELEG_TREE_LEAVE = 0,
	DELEG_TREE_DO, /* deleg_tree_do() can make the change */
	/* First acquire the directory *dir, which deleg_tree_judge() sets. If
	 * *dir is a file, acquire the file's directory. */
	DELEG_TREE_WANTS,
	DELEG_TREE_CANNOT, /* the delegation must end first */
};
enum deleg_tree_verdict deleg_tree_judge(struct deleg_tree *tree,
					 const struct command *command,
					 uint64_t *dir);

/* Call it before deleg_tree_do(). Returns true if the command needs more room
 * in a quota than the delegation has reserved. The caller must then ask the
 * cluster to reserve *lack, and pass the `value` of the answer to
 * deleg_tree_add_room(). */
bool deleg_tree_lacks_room(struct deleg_tree *tree,
			   const struct command *command,
			   struct reservation *lack);
void deleg_tree_add_room(struct deleg_tree *tree,
			 const struct reservation *lack, uint64_t value);

/* deleg_tree_do() makes this change in the copy, and sets *change to the
 * change's number, which is one more than that of the previous change. If the
 * change is refused, it returns the error and changes nothing. Unless it is
 * NULL, `attr` receives the attributes of the changed or new inode. */
struct deleg_tree_change {
	const struct command *command;
	/* If the command creates an inode, that inode gets this number. */
	uint64_t new_ino;
	int64_t ts_ns;
	/* Called for each inode that the command changes. May be NULL. */
	void (*changed)(void *ctx, uint64_t ino);
	void *ctx;
};
RFS_MUST_USE enum rfs_err deleg_tree_do(struct deleg_tree *tree,
					const struct deleg_tree_change *what,
					struct raftfs_attr *attr,
					uint64_t *change);

/* Returns the copy's records, for those functions of storaged/core that only
 * read. */
struct kv *deleg_tree_records(struct deleg_tree *tree);

/* Returns true if reading or writing the copy has failed, so that it must not
 * be used any more. */
bool deleg_tree_is_broken(const struct deleg_tree *tree);

/* Call when all changes are committed, so that records of removed inodes can be
 * freed. */
void deleg_tree_settled(struct deleg_tree *tree);

/* --- reading --- */

/* Sets *ino to the inode of `name` in `dir`, which must be delegated. Returns
 * NOENT if there is no such name. */
RFS_MUST_USE enum rfs_err deleg_tree_lookup(struct deleg_tree *tree,
					    uint64_t dir, const char *name,
					    uint64_t *ino);

/* Gets the inode's attributes. The copy must have them: the inode is
 * DELEG_TREE_HERE, or adopted. */
void deleg_tree_getattr(struct deleg_tree *tree, uint64_t ino,
			struct raftfs_attr *attr);
/* Sets *target to a copy of the symbolic link's target, which the caller frees.
 * This function and those below need an inode whose content the copy has
 * (DELEG_TREE_HERE), unless they say otherwise. */
RFS_MUST_USE enum rfs_err deleg_tree_readlink(struct deleg_tree *tree,
					      uint64_t ino, char **target);
/* Reads file data from the copy, and sets *got to its length. This also works
 * for a file whose older content only the cluster has (an "adopted" file). The
 * caller must then first read the same range from the cluster into `data`, at
 * any time after deleg_tree_adopt(). This function puts the newer writes over
 * it. */
RFS_MUST_USE enum rfs_err deleg_tree_read(struct deleg_tree *tree, uint64_t ino,
					  uint64_t offset, void *data,
					  size_t bytes, size_t *got);
/* These work like getxattr(2) and listxattr(2), and set *got to the length. The
 * inode may also be an adopted file. */
RFS_MUST_USE enum rfs_err deleg_tree_getxattr(struct deleg_tree *tree,
					      uint64_t ino, const char *name,
					      void *value, size_t bytes,
					      size_t *got);
RFS_MUST_USE enum rfs_err deleg_tree_listxattr(struct deleg_tree *tree,
					       uint64_t ino, char *names,
					       size_t bytes, size_t *got);
/* Calls each() for every name in the directory, with its inode number and
 * type. */
RFS_MUST_USE enum rfs_err
deleg_tree_list(struct deleg_tree *tree, uint64_t dir,
		void (*each)(void *ctx, const struct raftfs_entry *entry),
		void *ctx);

#endif
