/* Answers reads of a file with uncommitted data, without committing that data
 * (rules Q2 and Q5, MOUNT.md):
 *
 *	1. overlay_begin() copies what the write cache has
 *	2. the caller reads the cluster's state
 *	3. overlay_is_right(); then the caller lays the copy over that state
 *
 * In this order, data that is committed meanwhile is never missed. If step 1 or
 * 3 returns false, the caller commits the file's data and reads the cluster
 * alone.
 *
 * This module drives core/file_deleg.h. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_OVERLAY_H
#define RAFTFS_CLIENT_MOUNT_FILE_OVERLAY_H

#include "client/mount/base/recall_listener.h"
#include "client/mount/core/file_deleg.h"
#include "client/mount/file/files.h"

struct overlay {
	struct raftfs *fs;
	struct files *files;
	struct recall_listener *listener;
	struct worker_thread returner;
	_Atomic bool is_in_use; /* a file delegation has been requested */
	pthread_mutex_t lock;
	struct file_deleg deleg;
};

void overlay_init(struct overlay *overlay, struct raftfs *fs,
		  struct files *files, struct recall_listener *listener);
/* Returns to the cluster those file delegations that an earlier process of the
 * mount had in this session. */
void overlay_resume(struct overlay *overlay);
/* Stops the thread `returner`. The mount's file delegations are not given back
 * here, because the end of the session releases them. */
void overlay_stop(struct overlay *overlay);

/* Copies the file's uncommitted data into *view, before the caller reads from
 * the cluster. The caller sets view->offset and view->bytes, and zeroes the
 * rest. This function may wait for the cluster. After true, call
 * write_cache_view_fini(). */
RFS_MUST_USE bool overlay_begin(struct overlay *overlay, struct raftfs *fs,
				uint64_t ino, struct write_cache_view *view);
RFS_MUST_USE bool overlay_is_right(struct overlay *overlay, uint64_t ino);

/* Gets the cluster's attributes of a file for overlay_getattr(), which then
 * adds the effect of the file's uncommitted data. If overlay_getattr() returns
 * false, *attr is undefined. */
typedef enum rfs_err overlay_get(void *ctx, struct raftfs *fs, uint64_t ino,
				 struct raftfs_attr *attr);
RFS_MUST_USE bool overlay_getattr(struct overlay *overlay, struct raftfs *fs,
				  uint64_t ino, overlay_get *get, void *ctx,
				  struct raftfs_attr *attr);

/* Returns true if the file is delegated to this mount. *version then gets the
 * file's version at the start of the delegation. Only this mount has changed
 * the file since. */
RFS_MUST_USE bool overlay_is_alone(struct overlay *overlay, uint64_t ino,
				   uint64_t *version);

#endif
