/* Every reply that gives the kernel an inode or its attributes goes through
 * here. It is counted (inodes.h), checked against the kernel's pages
 * (page_cache.h), and shows access times that the cluster does not know yet
 * (atime.h).
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_REPLY_H
#define RAFTFS_CLIENT_MOUNT_OPS_REPLY_H

#include "client/mount/mount.h"

/* For LOOKUP. */
void reply_entry(fuse_req_t req, uint64_t parent,
		 const struct raftfs_attr *attr);

/* For a LOOKUP under a lease. name->attr NULL: the name is absent. */
void reply_lent_entry(fuse_req_t req, struct lend *lend,
		      const struct lend_entry *name);

/* As reply_prepare_entry(), under a lease. */
RFS_MUST_USE bool reply_prepare_lent(struct mount *mount, struct raftfs *fs,
				     struct lend *lend,
				     const struct lend_entry *name,
				     struct fuse_entry_param *entry);

/* For READDIRPLUS and CREATE; the kernel may keep *entry for timeout_s. True:
 * it is counted; call inodes_forget() if the kernel does not get it. False: out
 * of memory. */
RFS_MUST_USE bool reply_prepare_entry(struct mount *mount, struct raftfs *fs,
				      uint64_t parent,
				      const struct raftfs_attr *attr,
				      double timeout_s,
				      struct fuse_entry_param *entry);

/* fi: of the request. The kernel names a description when it is going to use
 * the pages or the size of the file; then the reply waits until old pages are
 * gone. */
void reply_getattr(fuse_req_t req, const struct raftfs_attr *attr,
		   double timeout_s, const struct fuse_file_info *fi);
void reply_setattr(fuse_req_t req, const struct raftfs_attr *attr,
		   double timeout_s);

/* For the last part of a write with direct_io. The reply waits until the kernel
 * has no page that lacks the data. */
void reply_direct_write(fuse_req_t req, const struct command *write);

#endif
