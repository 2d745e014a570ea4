/* Reads that only a mount needs: read-ahead of directories, reads beside other
 * hosts' delegations, and lookups that avoid the default window. Not part of
 * the interface of libraftfs. */
#ifndef RAFTFS_CLIENT_LIB_LOOK_H
#define RAFTFS_CLIENT_LIB_LOOK_H

#include "client/lib/session.h"

#define LOOK_PAGE_ENTRIES 1024u

/* A request for one value of an inode: READLINK, GETXATTR or LISTXATTR, or a
 * READ from the file's start. */
struct look_question {
	DistributedFs__FileOp op;
	const char *name; /* for GETXATTR; else NULL */
};

/* Initializes *call, also after an error. The caller sets a READ's length. */
RFS_MUST_USE enum rfs_err look_prepare(const struct look_question *question,
				       uint64_t ino, struct call *call);

/* Returns the length of the value in the reply to such a request, and copies
 * the value unless `to` is NULL. Each name of a list ends with NUL. */
size_t look_copy_value(const DistributedFs__FileReply *reply, void *to);

/* Asks for up to `count` names of a directory after `cookie`, with attributes.
 * If it returns true, look_ahead_end() must follow. */
RFS_MUST_USE bool look_ahead_begin(struct raftfs *fs, uint64_t dir,
				   uint64_t cookie, uint32_t count,
				   struct call *call);

/* Waits for the listing that look_ahead_begin() has requested. Returns false if
 * there is none, for example because another client has the exclusive right to
 * the directory (a delegation). */
RFS_MUST_USE bool look_ahead_end(struct raftfs *fs, struct call *call,
				 struct raftfs_page *page);

/* Like raftfs_readdir() with `plus`, but does not wait for the holders of the
 * listed inodes. Such an entry has no attributes. */
RFS_MUST_USE enum rfs_err look_sparse_page(struct raftfs *fs, uint64_t dir,
					   uint64_t cookie,
					   struct raftfs_page *page);

/* Reads the first page of a directory with attributes, if the delegation `hold`
 * has that directory. page->reply then has its attributes and terms too. */
RFS_MUST_USE enum rfs_err look_held_page(struct raftfs *fs, uint64_t dir,
					 uint64_t hold,
					 struct raftfs_page *page);

/* Like raftfs_lookup(), but does not wait for the holder of a directory that it
 * finds. Only the number and the type in *attr are then sure to be current. */
RFS_MUST_USE enum rfs_err look_up_held_dir(struct raftfs *fs, uint64_t parent,
					   const char *name,
					   struct raftfs_attr *attr);

/* Like raftfs_lookup() in /.raftfs/at or /.raftfs/snapshots. Returns PERM if
 * the name leads to the default window, or to an undo point made under it. */
RFS_MUST_USE enum rfs_err look_up_public(struct raftfs *fs, uint64_t parent,
					 const char *name,
					 struct raftfs_attr *attr);

/* Returns PERM if the earlier tree with this tag is of that kind, and NOENT if
 * there is no such tree. */
RFS_MUST_USE enum rfs_err look_at_public(struct raftfs *fs, uint64_t tag);

#endif
