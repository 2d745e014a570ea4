/* raftfs-mount shows the cluster's file tree as a FUSE file system.
 *
 * Inode numbers are those of the cluster. The kernel asks for names and
 * attributes at every access. The mount answers from its cache (cache.h) or
 * asks the cluster. With -o lease, the kernel may cache them itself
 * (lease/leases.h).
 *
 * Only the kernel caches the pages of files. Before every read it asks for the
 * attributes, and drops its pages if mtime or size has changed. Where that is
 * not enough, the mount compares the file's version and makes the kernel drop
 * them (page_cache.h). Written data may stay in the mount's write cache for a
 * short time (write_cache.h).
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
#include "client/mount/broker/broker.h"
#include "client/mount/file/atime.h"
#include "client/mount/cache/cache.h"
#include "client/mount/file/roll_call.h"
#include "client/mount/inotify/event_replay.h"
#include "client/mount/file/files.h"
#include "client/mount/delegation/deleg.h"
#include "client/mount/lease/lend.h"
#include "client/mount/lease/prefetch.h"
#include "client/mount/lease/suspend.h"
#include "client/mount/lock/dir_flocks.h"
#include "client/mount/lock/flock_mirrors.h"
#include "client/mount/lock/locks.h"
#include "client/mount/lock/programs.h"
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
	/* The handle for calls that the mount makes by itself. Calls on behalf
	 * of a program use mount_fs(). */
	struct raftfs *fs;
	struct cache cache;
	struct invalidate invalidate;
	struct event_replay event_replay;
	struct files files;
	struct recall_listener recalls;
	struct overlay overlay;
	struct deleg_state deleg;
	struct leases leases;
	struct prefetch prefetch;
	struct suspend suspend;
	struct locks locks;
	struct dir_flocks dir_flocks;
	struct flock_mirrors mirrors;
	struct programs programs;
	struct fuse_session *session; /* for notifications to the kernel */
	struct orphans orphans;
	struct page_cache pages;
	struct chunk_fds chunk_fds;
	struct readahead readahead;
	struct slow_reads slow_reads;
	struct stop_reports stop_reports;
	struct roll_call roll_call;
	struct atime atime;
	struct broker broker;
	/* The thread that commits all unsent changes when the node is about to
	 * stop (commit.h). */
	struct worker_thread committer;
	/* For how many seconds the kernel may cache attributes; with 0 it asks
	 * every time. */
	double attr_timeout_s;
	bool is_root;  /* the process runs as root */
	bool sync_dio; /* do not use FUSE_CAP_ASYNC_DIO */
	/* -o window: the default window has a path (ops/earlier.h). */
	bool shows_window;
	/* The mount runs on a host that is not a node of the cluster
	 * (remotemount.h). */
	bool remote;
	/* The cluster maps all users of this remote mount to one user, so the
	 * kernel checks no permissions. */
	bool anonymous;
};

/* All FUSE operations. They get the struct mount from fuse_req_userdata(). */
extern const struct fuse_lowlevel_ops mount_ops;

/* FUSE's init and destroy; userdata is the mount. */
void mount_init(void *userdata, struct fuse_conn_info *conn);
void mount_destroy(void *userdata);

/* Installs hooks that run around all calls to the node. Before a new session is
 * used, a hook checks whether other clients have changed files that have cached
 * writes (Q9).
 *
 * Set delegates_or_lends if the mount makes changes locally (-o commit), or
 * lets the kernel cache attributes (-o lease). Each call then first waits until
 * the earlier local changes are committed (H7). It also makes the kernel drop
 * the cached attributes that the call changes (K12).
 */
void mount_guard_calls(struct mount *mount, bool delegates_or_lends);

static inline struct mount *mount_of(fuse_req_t req)
{
	return fuse_req_userdata(req);
}

/* Returns who has sent the request. Use this in place of fuse_req_ctx(), whose
 * pid field holds only the mount's key for the request (base/requests.h). */
static inline const struct request_info *mount_request(fuse_req_t req)
{
	return requests_find(fuse_req_ctx(req)->pid);
}

/* Returns a libraftfs handle that makes calls on behalf of the request's
 * caller. It stays valid after the reply. */
static inline struct raftfs mount_fs(fuse_req_t req)
{
	return (struct raftfs){.shared = mount_of(req)->fs->shared,
			       .asker = mount_request(req)->caller};
}

/* Returns the user and group of the request's caller. */
static inline struct raftfs_who mount_who(fuse_req_t req)
{
	const struct asker *caller = &mount_request(req)->caller;

	return (struct raftfs_who){caller->uid, caller->gid};
}

/* Sets the request aside if `err` means that it must wait for another host's
 * exclusive right (delegation) to a directory. The request is served again
 * later (M11). Returns true in that case, and `req` has then been freed. */
bool mount_set_aside(fuse_req_t req, enum rfs_err err);

/* Replies with the errno for `err`, or with 0, and logs unusual errors. A
 * request that must wait for another host's delegation is set aside instead, or
 * gets EINTR after a signal. */
void mount_reply(fuse_req_t req, const char *what, uint64_t ino,
		 enum rfs_err err);

/* Call before a request looks at names or content, or changes them. Returns an
 * error for mount_reply() until the cluster has granted the locks on
 * directories under which the caller works (M16). Set `opens` if the request
 * opens an inode that the kernel has found by a path. */
static inline enum rfs_err mount_admit(fuse_req_t req, bool opens)
{
	struct mount *mount = mount_of(req);

	return dir_flocks_admit(&mount->dir_flocks, mount_request(req),
				opens && (mount->leases.is_enabled ||
					  mount->attr_timeout_s > 0));
}

/* Like mount_admit(), and passes an error to mount_reply(). Returns true in
 * that case, and `req` has then been freed. */
bool mount_holds_up(fuse_req_t req, uint64_t ino, bool opens);

/* Returns an error if written data was lost, so that calls through the open
 * file `fi` must fail (F11); otherwise RFS_ERR_OK. `fi` may be NULL. A request
 * that waits must call this afterwards, because data can be lost during the
 * wait. */
RFS_MUST_USE enum rfs_err mount_check(fuse_req_t req,
				      const struct fuse_file_info *fi,
				      enum loss_call call);

/* Like mount_check(), for a request that reads the file. It also fails if a
 * lock of the file is lost (F19), because the data may then come from the next
 * lock holder. */
RFS_MUST_USE enum rfs_err mount_check_read(fuse_req_t req, struct raftfs *fs,
					   uint64_t ino,
					   const struct fuse_file_info *fi);

/* Closes a description of a file. */
void mount_close(struct mount *mount, struct raftfs *fs, uint64_t ino,
		 uint64_t handle);

/* Gets an inode's attributes: from the mount's own copy under a directory
 * delegation, from the cache, or from the cluster. They do not reflect
 * uncommitted data in the write cache. Returns STALE if the inode is gone. */
RFS_MUST_USE enum rfs_err mount_getattr(struct mount *mount, struct raftfs *fs,
					uint64_t ino, struct raftfs_attr *attr);

/* Like mount_getattr(), but the attributes include the data in the write cache
 * (Q2). After false, *attr is undefined, and the caller must commit that data
 * first. */
RFS_MUST_USE bool mount_overlay(struct mount *mount, struct raftfs *fs,
				uint64_t ino, struct raftfs_attr *attr);

/* Updates *attr for the data in the write cache, either by mount_overlay() or
 * by committing that data. *attr is valid only after RFS_ERR_OK. */
RFS_MUST_USE enum rfs_err mount_fresh(struct mount *mount, struct raftfs *fs,
				      struct raftfs_attr *attr);

/* The FUSE operations, grouped by their file in ops/: names.c, attr.c,
 * lockops.c, data.c, ranges.c, dir.c, xattr.c. */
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
/* Makes the kernel drop the inode's attributes. `ctx` is the mount. */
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
/* Makes the kernel drop its pages of an inode, because they show data that was
 * lost (files.forget_pages). `ctx` is the mount. */
void data_forget_pages(void *ctx, uint64_t ino);
/* These two rebuild the object of an open file or directory from the record
 * that an earlier process has left. */
void data_resume(struct mount *mount, struct mountstate_open *record);
void dir_resume(struct mountstate_open *record);
/* The mount's earlier process has saved a note about the listing of an open
 * directory. This gives the note to that directory; call it after dir_resume().
 * Returns true if the directory exists and has taken the note. */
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

/* Call before a LOOKUP; see dir_ahead_lookup(). */
void dir_prepare_lookup(struct mount *mount, struct raftfs *fs, uint64_t dir,
			const char *name);
void dir_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void dir_read(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
	      struct fuse_file_info *fi);
void dir_readplus(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
		  struct fuse_file_info *fi);
void dir_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void dir_fsync(fuse_req_t req, fuse_ino_t ino, int datasync,
	       struct fuse_file_info *fi);

/* Serves access(2) and chdir(2). The kernel sends this request only if
 * mount->anonymous is set. */
void remotemount_access(fuse_req_t req, fuse_ino_t ino, int mask);

void xattr_set(fuse_req_t req, fuse_ino_t ino, const char *name,
	       const char *value, size_t bytes, int flags);
void xattr_get(fuse_req_t req, fuse_ino_t node_id, const char *name,
	       size_t bytes);
void xattr_list(fuse_req_t req, fuse_ino_t ino, size_t bytes);
void xattr_remove(fuse_req_t req, fuse_ino_t ino, const char *name);

#endif
