/* Every reply that gives the kernel an inode or its attributes goes through
 * here. These functions raise the lookup count (inodes.h), check the reply
 * against the kernel's pages (page_cache.h), and add access times that the
 * cluster does not know yet (atime.h). */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_REPLY_H
#define RAFTFS_CLIENT_MOUNT_OPS_REPLY_H

#include "client/mount/mount.h"

/* Answers a LOOKUP with the inode that was found, and records its name unless
 * that is NULL. */
void reply_entry(fuse_req_t req, uint64_t parent, const char *name,
		 const struct raftfs_attr *attr);

/* Like reply_entry(), but the kernel must ask again before it uses `attr`. */
void reply_uncached_entry(fuse_req_t req, uint64_t parent, const char *name,
			  const struct raftfs_attr *attr);

/* Answers a LOOKUP with -o lease, which may let the kernel cache the result.
 * name->attr is NULL if the name does not exist. */
void reply_lent_entry(fuse_req_t req, struct lend *lend,
		      const struct lend_entry *name);

/* Fills in *entry with the cache timeouts that the mount's lease allows.
 * Otherwise it works like reply_prepare_entry() below. */
RFS_MUST_USE bool reply_prepare_lent(struct mount *mount, struct raftfs *fs,
				     struct lend *lend,
				     const struct lend_entry *name,
				     struct fuse_entry_param *entry);

/* Fills in *entry for READDIRPLUS or CREATE; the kernel may keep it for
 * timeout_s. After true the inode's lookup count is raised, so call
 * inodes_forget() if the kernel does not get the entry. Returns false if memory
 * runs out. */
RFS_MUST_USE bool reply_prepare_entry(struct mount *mount, struct raftfs *fs,
				      uint64_t parent,
				      const struct raftfs_attr *attr,
				      double timeout_s,
				      struct fuse_entry_param *entry);

/* Answers a GETATTR. `fi` is the request's open file, or NULL. The kernel
 * passes one when it is going to use the pages or the size of the file. The
 * reply then waits until the kernel has dropped outdated pages. */
void reply_getattr(fuse_req_t req, const struct raftfs_attr *attr,
		   double timeout_s, const struct fuse_file_info *fi);
void reply_setattr(fuse_req_t req, const struct raftfs_attr *attr,
		   double timeout_s);

/* Answers the last request of a write(2) with direct_io. The reply waits until
 * the kernel caches no page that lacks the written data. */
void reply_direct_write(fuse_req_t req, const struct command *write);

#endif
