/* raftfs-mount: the file tree as a FUSE file system.
 *
 * Inode numbers are those of the cluster. The kernel asks for names and
 * attributes at every look, and gets them from the cache (cache.h) or from the
 * cluster; with -o lease it keeps them (lease/leases.h). The pages of files are
 * cached by the kernel alone, and that is checked at every read: the kernel
 * asks for the attributes and drops its pages when mtime or size moved; where
 * that is not enough, the version decides (page_cache.h). Writes may wait in an
 * open file (write_cache.h) until anything looks at it.
 */
#ifndef RAFTFS_CLIENT_MOUNT_MOUNT_H
#define RAFTFS_CLIENT_MOUNT_MOUNT_H

#ifndef FUSE_USE_VERSION
#define FUSE_USE_VERSION 312
#endif

#include <fuse3/fuse_lowlevel.h>

#include "client/lib/asker.h"
#include "client/lib/change.h"
#include "client/lib/session.h"
#include "client/mount/base/requests.h"
#include "client/mount/file/atime.h"
#include "client/mount/cache/cache.h"
#include "client/mount/file/roll_call.h"
#include "client/mount/inotify/event_replay.h"
#include "client/mount/file/files.h"
#include "client/mount/delegation/deleg.h"
#include "client/mount/lease/lend.h"
#include "client/mount/lease/suspend.h"
#include "client/mount/lock/locks.h"
#include "client/mount/cache/chunk_fds.h"
#include "client/mount/file/orphans.h"
#include "client/mount/file/overlay.h"
#include "client/mount/file/slow_reads.h"
#include "client/mount/file/stop_reports.h"
#include "client/mount/cache/page_cache.h"
#include "client/mount/setup/readahead.h"
#include "client/mount/file/invalidate.h"
#include "client/mount/base/subdir.h"

struct mount {
	struct inodes inodes;
	struct raftfs *fs; /* for the mount's own calls; see mount_fs() */
	struct cache cache;
	struct invalidate invalidate;
	struct event_replay event_replay;
	struct files files;
	struct recall_listener recalls;
	struct overlay overlay;
	struct deleg_state deleg;
	struct leases leases;
	struct suspend suspend;
	struct locks locks;
	struct fuse_session *session; /* for what the kernel is told unasked */
	struct orphans orphans;
	struct page_cache pages;
	struct chunk_fds chunk_fds;
	struct readahead readahead;
	struct slow_reads slow_reads;
	struct stop_reports stop_reports;
	struct roll_call roll_call;
	struct atime atime;
	struct worker_thread committer; /* for a node that stops: commit.h */
	double attr_timeout_s;		/* 0: ask every time */
	bool sync_dio;			/* no FUSE_CAP_ASYNC_DIO */
	bool remote;			/* remotemount.h */
	bool anonymous; /* all users are squashed: the kernel checks nothing */
};

/* Every operation; the mount is fuse_req_userdata(). */
extern const struct fuse_lowlevel_ops mount_ops;

/* FUSE's init and destroy; userdata is the mount. */
void mount_init(void *userdata, struct fuse_conn_info *conn);
void mount_destroy(void *userdata);

/* Makes all calls to the node keep rules H7, K12 and Q9. The first two concern
 * only -o commit and -o lease. */
void mount_guard_calls(struct mount *mount, bool delegates_or_lends);

static inline struct mount *mount_of(fuse_req_t req)
{
	return fuse_req_userdata(req);
}

/* Use it in place of fuse_req_ctx(), whose pid is no thread's. */
static inline const struct request_info *mount_request(fuse_req_t req)
{
	return requests_find(fuse_req_ctx(req)->pid);
}

/* A handle that asks for the request's caller. It outlasts the reply. */
static inline struct raftfs mount_fs(fuse_req_t req)
{
	return (struct raftfs){.shared = mount_of(req)->fs->shared,
			       .asker = mount_request(req)->caller};
}

/* For whom the request is. */
static inline struct raftfs_who mount_who(fuse_req_t req)
{
	const struct asker *caller = &mount_request(req)->caller;

	return (struct raftfs_who){caller->uid, caller->gid};
}

/* True: the request has given way to another host's delegation, and will come
 * again (M11). `req` is gone then. */
bool mount_set_aside(fuse_req_t req, enum rfs_err err);

/* Answer with err's errno (0 too); what is not an everyday error is logged. A
 * request that has given way is set aside, or gets EINTR after a signal. */
void mount_reply(fuse_req_t req, const char *what, uint64_t ino,
		 enum rfs_err err);

/* The error of a request through a stopped description (F11), or OK. fi may be
 * NULL. A request that waits must ask afterwards: the wait can end in a loss.
 */
RFS_MUST_USE enum rfs_err mount_check(fuse_req_t req,
				      const struct fuse_file_info *fi,
				      enum loss_call call);

/* The same for a request that reads the file. It also fails if a lock of the
 * file is lost (F19), because the data may then be the next holder's. */
RFS_MUST_USE enum rfs_err mount_check_read(fuse_req_t req, struct raftfs *fs,
					   uint64_t ino,
					   const struct fuse_file_info *fi);

/* From the delegation, the cache or the cluster; data that waits in an open
 * file does not count. STALE: the inode is gone. */
RFS_MUST_USE enum rfs_err mount_getattr(struct mount *mount, struct raftfs *fs,
					uint64_t ino, struct raftfs_attr *attr);

/* The same with the data that waits in an open file (Q2). False: commit that
 * data first; *attr is undefined. */
RFS_MUST_USE bool mount_overlay(struct mount *mount, struct raftfs *fs,
				uint64_t ino, struct raftfs_attr *attr);

/* Adds to *attr the data that waits in an open file: by the overlay, or by a
 * commit. *attr is valid only after RFS_ERR_OK. */
RFS_MUST_USE enum rfs_err mount_fresh(struct mount *mount, struct raftfs *fs,
				      struct raftfs_attr *attr);

/* Operations by file: names.c, attr.c, lockops.c, data.c, ranges.c, dir.c,
 * xattr.c. */
void names_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void names_mknod(fuse_req_t req, fuse_ino_t parent, const char *name,
		 mode_t mode, dev_t rdev);
void names_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name,
		 mode_t mode);
void names_symlink(fuse_req_t req, const char *target, fuse_ino_t parent,
		   const char *name);
void names_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent,
		const char *name);
void names_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
void names_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);
void names_rename(fuse_req_t req, fuse_ino_t parent, const char *name,
		  fuse_ino_t new_parent, const char *new_name,
		  unsigned int flags);
void names_readlink(fuse_req_t req, fuse_ino_t ino);

void attr_getattr(fuse_req_t req, fuse_ino_t node_id,
		  struct fuse_file_info *fi);
void attr_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int bits,
		  struct fuse_file_info *fi);
void attr_forget(fuse_req_t req, fuse_ino_t ino, uint64_t lookups);
void attr_forget_multi(fuse_req_t req, size_t count,
		       struct fuse_forget_data *forgotten);
/* lentdirs.drop, with the mount as ctx. */
void attr_drop(void *ctx, uint64_t ino);
void attr_statfs(fuse_req_t req, fuse_ino_t ino);

void lockops_init(struct mount *mount);
void lockops_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   struct flock *lock);
void lockops_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   struct flock *lock, int sleep);
void lockops_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   int operation);

/* Sets up mount->pages. */
void data_init(struct mount *mount);
/* files.forget_pages, with the mount as ctx. */
void data_forget_pages(void *ctx, uint64_t ino);
/* deleg.lost: the same for all open files, and for all that is lent. */
void data_forget_open(void *ctx);
/* These two make the object of a record that an earlier process has left. */
void data_resume(struct mount *mount, struct mountstate_open *record);
void dir_resume(struct mountstate_open *record);
/* Afterwards, as dir_notes_adopt, for the note of a listing. */
bool dir_adopt(struct mountstate_note *note);
void data_create(fuse_req_t req, fuse_ino_t parent, const char *name,
		 mode_t mode, struct fuse_file_info *fi);
void data_tmpfile(fuse_req_t req, fuse_ino_t parent, mode_t mode,
		  struct fuse_file_info *fi);
void data_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void data_read(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
	       struct fuse_file_info *fi);
void data_write(fuse_req_t req, fuse_ino_t ino, const char *data, size_t bytes,
		off_t offset, struct fuse_file_info *fi);
void data_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void data_fsync(fuse_req_t req, fuse_ino_t ino, int datasync,
		struct fuse_file_info *fi);
void data_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void data_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t offset,
		    off_t bytes, struct fuse_file_info *fi);

void ranges_seek(fuse_req_t req, fuse_ino_t ino, off_t offset, int whence,
		 struct fuse_file_info *fi);
void ranges_copy(fuse_req_t req, fuse_ino_t from_ino, off_t from_offset,
		 struct fuse_file_info *from_fi, fuse_ino_t ino, off_t offset,
		 struct fuse_file_info *fi, size_t bytes, int flags);

void dir_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void dir_read(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
	      struct fuse_file_info *fi);
void dir_readplus(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
		  struct fuse_file_info *fi);
void dir_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void dir_fsync(fuse_req_t req, fuse_ino_t ino, int datasync,
	       struct fuse_file_info *fi);

/* access(2) and chdir(2); the kernel asks only an anonymous mount. */
void remotemount_access(fuse_req_t req, fuse_ino_t ino, int mask);

void xattr_set(fuse_req_t req, fuse_ino_t ino, const char *name,
	       const char *value, size_t bytes, int flags);
void xattr_get(fuse_req_t req, fuse_ino_t node_id, const char *name,
	       size_t bytes);
void xattr_list(fuse_req_t req, fuse_ino_t ino, size_t bytes);
void xattr_remove(fuse_req_t req, fuse_ino_t ino, const char *name);

#endif
