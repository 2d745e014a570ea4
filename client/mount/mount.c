/* Start and end of a FUSE session, and helpers of all operations. */
#include "client/mount/mount.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/base/saved_changes.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/base/opens.h"
#include "client/mount/lease/gate.h"
#include "client/lib/failure_text.h"
#include "client/mount/lease/own.h"
#include "client/mount/lock/regions.h"
#include "client/mount/ops/next_session.h"
#include "common/os/log.h"

/* From here on, the kernel reads only what programs ask for. */
#define CONGESTED_FROM 48u

static enum rfs_err before_call(void *ctx, struct raftfs *fs, struct call *call)
{
	struct mount *mount = ctx;
	const enum rfs_err err =
		mount->deleg.is_enabled
			? deleg_let_pass(&mount->deleg, fs, call)
			: RFS_ERR_OK;

	if (call->mutation && mount->leases.is_enabled)
		own_before_command(&mount->leases, call);
	return err;
}

static void note_contact(const struct call *call)
{
	const DistributedFs__FileReply *reply = call->reply;

	if (call->err != RFS_ERR_OK || reply == NULL || mountstate == NULL)
		return;
	if (call->mutation && reply->ts_ns != 0)
		saved_changes_hear(reply->ts_ns, true);
	if (reply->attr != NULL)
		saved_changes_hear(reply->attr->ctime_ns, false);
}

static void after_call(void *ctx, const struct call *call)
{
	struct mount *mount = ctx;

	note_contact(call);
	if (mount->cache.table != NULL)
		snapshots_hear(&mount->cache.snapshots, call);
	if (mount->deleg.is_enabled)
		deleg_time_commit(&mount->deleg, call);
	if (call->mutation && mount->leases.is_enabled)
		own_after_command(&mount->leases, call);
	leases_time_call(&mount->leases, call);
}

static enum rfs_err before_session(void *ctx, struct raftfs *fs,
				   struct session_change *change)
{
	struct mount *mount = ctx;

	return next_session_prepare(&mount->locks, &mount->deleg, fs, change);
}

static void on_roll_call(void *ctx, uint64_t index)
{
	struct mount *mount = ctx;

	roll_call_answer(&mount->roll_call, index);
}

void mount_guard_calls(struct mount *mount, bool delegates_or_lends)
{
	struct session_guard *guard = &mount->fs->shared->guard;

	*guard = (struct session_guard){.before_session = before_session,
					.after_call = after_call,
					.roll_call = on_roll_call,
					.ctx = mount};
	mount->fs->shared->reading.gives_way = true;
	if (delegates_or_lends)
		guard->before_call = before_call;
}

static bool is_remarkable(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_IO:
	case RFS_ERR_CORRUPT:
	case RFS_ERR_UNKNOWN:
	case RFS_ERR_TIMEDOUT:
	case RFS_ERR_CLOSED:
	case RFS_ERR_NO_QUORUM:
	case RFS_ERR_NO_SESSION:
	case RFS_ERR_NOMEM:
		return true;
	default:
		return false;
	}
}

static void log_failure(const char *what, uint64_t ino, enum rfs_err err)
{
	const char *reason = raftfs_reason();
	const char *text = failure_text(err, reason);

	if (err == RFS_ERR_NO_QUORUM && strcmp(text, reason) == 0)
		reason = "the node may also be behind; see raftfs status";
	const bool says_more = failure_reason_adds(text, reason);

	log_warn("%s, inode %llu: %s%s%s", what, (unsigned long long)ino, text,
		 says_more ? ": " : "", says_more ? reason : "");
}

bool mount_set_aside(fuse_req_t req, enum rfs_err err)
{
	if (err != RFS_ERR_TIMEDOUT ||
	    !asker_will_repeat(&mount_request(req)->caller))
		return false;
	requests_set_aside(mount_request(req)->id, fuse_req_interrupted(req));
	fuse_reply_none(req);
	return true;
}

void mount_reply(fuse_req_t req, const char *what, uint64_t ino,
		 enum rfs_err err)
{
	if (mount_set_aside(req, err))
		return;
	if (err == RFS_ERR_TIMEDOUT &&
	    mount_request(req)->caller.wait->is_met) {
		fuse_reply_err(req, EINTR);
		return;
	}
	if (is_remarkable(err))
		log_failure(what, ino, err);
	fuse_reply_err(req, rfs_err_errno(err));
}

bool mount_holds_up(fuse_req_t req, uint64_t ino, bool opens)
{
	const enum rfs_err err = mount_admit(req, opens);

	if (err != RFS_ERR_OK)
		mount_reply(req, "lock of a directory", ino, err);
	return err != RFS_ERR_OK;
}

enum rfs_err mount_check(fuse_req_t req, const struct fuse_file_info *fi,
			 enum loss_call call)
{
	struct mount *mount = fuse_req_userdata(req);
	struct mountstate_open *open = fi != NULL ? opens_find(fi->fh) : NULL;

	if (open == NULL)
		return RFS_ERR_OK;
	return stops_check(&mount->files.stops, open,
			   fi->writepage ? LOSS_BACKGROUND : call,
			   mount_request(req)->caller.thread,
			   mount_request(req)->id);
}

enum rfs_err mount_check_read(fuse_req_t req, struct raftfs *fs, uint64_t ino,
			      const struct fuse_file_info *fi)
{
	const enum rfs_err err = locks_confirm(&mount_of(req)->locks, fs, ino);

	return err != RFS_ERR_OK ? err : mount_check(req, fi, LOSS_USE);
}

void mount_close(struct mount *mount, struct raftfs *fs, uint64_t ino,
		 uint64_t handle)
{
	const struct mountstate_open *open = opens_find(handle);

	/* Another host may ask for the file while its data is committed. */
	if (open != NULL)
		programs_end(&mount->programs, ino, open->program_use);
	files_close_handle(&mount->files, fs, handle);
	regions_closed(&mount->locks, ino);
}

enum rfs_err mount_getattr(struct mount *mount, struct raftfs *fs, uint64_t ino,
			   struct raftfs_attr *attr)
{
	enum rfs_err err =
		deleg_getattr(&mount->deleg, ino, attr)
			? RFS_ERR_OK
			: cache_getattr(&mount->cache, fs, ino, attr);

	orphans_excuse(&mount->orphans, ino, &err, attr);
	return orphans_look_again(err);
}

static enum rfs_err get_committed(void *mount, struct raftfs *fs, uint64_t ino,
				  struct raftfs_attr *attr)
{
	return mount_getattr(mount, fs, ino, attr);
}

bool mount_overlay(struct mount *mount, struct raftfs *fs, uint64_t ino,
		   struct raftfs_attr *attr)
{
	return overlay_getattr(&mount->overlay, fs, ino, get_committed, mount,
			       attr);
}

enum rfs_err mount_fresh(struct mount *mount, struct raftfs *fs,
			 struct raftfs_attr *attr)
{
	struct raftfs_attr shown;

	if (deleg_getattr(&mount->deleg, attr->ino, attr))
		return RFS_ERR_OK;
	if (mount_overlay(mount, fs, attr->ino, &shown)) {
		*attr = shown;
		return RFS_ERR_OK;
	}
	const bool wrote = files_has_dirty(&mount->files, attr->ino);

	if (wrote && files_show(&mount->files, fs, attr->ino) != RFS_ERR_OK)
		return RFS_ERR_TIMEDOUT;
	/* A write-back of data that was shown may have ended meanwhile. */
	if (!wrote && !overlay_is_right(&mount->overlay, attr->ino))
		return RFS_ERR_OK;
	return orphans_look_again(
		cache_getattr(&mount->cache, fs, attr->ino, attr));
}

static bool has_changed(void *deleg, uint64_t ino)
{
	return deleg_has_changed(deleg, ino);
}

static bool get_delegated(void *deleg, uint64_t ino, struct raftfs_attr *attr)
{
	return deleg_getattr(deleg, ino, attr);
}

static void drop_lost_attributes(void *ctx, uint64_t ino)
{
	struct mount *mount = ctx;

	(void)fuse_compat_drop_attributes(mount->session, ino, NULL);
}

static void drop_lost_pages(void *ctx, uint64_t ino)
{
	struct mount *mount = ctx;

	page_cache_discard(&mount->pages, ino);
}

static void report_stops(void *ctx)
{
	struct mount *mount = ctx;

	(void)worker_thread_wake(&mount->stop_reports.thread);
}

/* The bases of these pages have ended with an earlier process (Q11). */
static void drop_inherited_pages(struct mount *mount)
{
	uint64_t *inos;
	const size_t count = files_list(&mount->files, &inos);

	for (size_t i = 0; i < count; i++)
		if (files_may_fill_hole(&mount->files, inos[i]))
			page_cache_discard(&mount->pages, inos[i]);
	free(inos);
}

void mount_init(void *userdata, struct fuse_conn_info *conn)
{
	struct mount *mount = userdata;

	conn->max_write = RAFTFS_WINDOW_BYTES;
	conn->max_read = RAFTFS_WINDOW_BYTES;
	conn->max_readahead = RAFTFS_WINDOW_BYTES;
	conn->max_background = FUSE_COMPAT_BACKGROUND_MAX;
	conn->congestion_threshold = CONGESTED_FROM;
	/* A write acknowledged by the kernel alone is no write. */
	conn->want &= ~(unsigned int)FUSE_CAP_WRITEBACK_CACHE;
	if (mount->sync_dio)
		conn->want &= ~(unsigned int)FUSE_CAP_ASYNC_DIO;
	/* Attributes that may not be kept are not worth sending. */
	if (mount->attr_timeout_s <= 0 && !mount->leases.is_enabled)
		conn->want &= ~(unsigned int)FUSE_CAP_READDIRPLUS;
	/* The target of a symbolic link never changes. */
	if (mount->leases.is_enabled)
		conn->want |=
			conn->capable & (unsigned int)FUSE_CAP_CACHE_SYMLINKS;
	conn->want |= conn->capable & (unsigned int)FUSE_CAP_EXPORT_SUPPORT;
	/* The kernel checks ACLs. A default ACL replaces the umask, so that is
	 * applied here. */
	conn->want |= conn->capable &
		      (unsigned int)(FUSE_CAP_POSIX_ACL | FUSE_CAP_DONT_MASK);
	/* With ACLs the kernel would check all permissions. */
	if (mount->anonymous)
		conn->want &= ~(unsigned int)FUSE_CAP_POSIX_ACL;
	cache_start(&mount->cache);
	page_cache_start(&mount->pages);
	drop_inherited_pages(mount);
	mount->invalidate.polls = mount->remote;
	mount->atime.has_changed = mount->deleg.is_enabled ? has_changed : NULL;
	mount->atime.ctx = &mount->deleg;
	mount->deleg.atime = &mount->atime;
	mount->invalidate.get_delegated = get_delegated;
	mount->invalidate.ctx = &mount->deleg;
	mount->invalidate.pages = &mount->pages;
	mount->invalidate.session = mount->session;
	mount->invalidate.overlay = &mount->overlay;
	stops_start(&mount->files.stops,
		    &(struct stops_effects){drop_lost_attributes,
					    drop_lost_pages, report_stops,
					    mount});
	slow_reads_init(&mount->slow_reads);
	invalidate_start(&mount->invalidate, &mount->cache, &mount->files);
	/* Here nothing is open yet, and the process is in the background. */
	if (orphans_start(&mount->orphans, &mount->files, &mount->inodes,
			  mount->fs) != RFS_ERR_OK)
		log_error("out of memory: files removed through other nodes "
			  "will not stay for programs that have them open");
}

/* commit_last() has run before. */
void mount_destroy(void *userdata)
{
	struct mount *mount = userdata;

	stops_stop(&mount->files.stops);
	worker_thread_stop(&mount->stop_reports.thread);
	worker_thread_stop(&mount->roll_call.thread);
	slow_reads_stop(&mount->slow_reads);
	worker_thread_stop(&mount->committer);
	invalidate_stop(&mount->invalidate);
	overlay_stop(&mount->overlay);
	page_cache_stop(&mount->pages);
	atime_stop(&mount->atime);
	flock_mirrors_stop(&mount->mirrors);
	programs_stop(&mount->programs);
	dir_flocks_stop(&mount->dir_flocks);
	locks_stop(&mount->locks);
	gate_fini(&mount->leases);
	deleg_stop(&mount->deleg);
}
