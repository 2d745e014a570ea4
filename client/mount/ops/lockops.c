/* The kernel's requests for fcntl and flock locks, and its pages under them. */
#include <stdlib.h>
#include <sys/file.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "client/mount/core/walindex.h"
#include "client/mount/mount.h"
#include "client/mount/ops/commit.h"
#include "common/check.h"
#include "common/pastino.h"
#include "common/treehash.h"

/* With more open files, checking each costs as much as reading a process's
 * mappings. */
#define OPEN_FILES_MAX 512u

/* --- pages --- */

static void visit_mappings(struct mount *mount, pid_t process,
			   void (*visit)(void *ctx,
					 struct caller_mapping mapping),
			   void *ctx)
{
	if (process != 0 && mount->files.count > 0)
		caller_visit_mappings(process, mountstate->head.device, visit,
				      ctx);
}

static void commit_mapping(void *ctx, struct caller_mapping mapping)
{
	struct mount *mount = ctx;

	if (!mapping.is_writable)
		return;
	data_forget_pages(mount, mapping.ino);
	while (files_show(&mount->files, mount->fs, mapping.ino) != RFS_ERR_OK)
		continue;
}

/* FUSE has one way to have dirty pages written: to drop them. A file that is
 * not open is not mapped. The lock stays until the data is committed or lost,
 * also data in other files that was written under a lock (F21) or that a
 * program has left (F33), and with -o commit everything else (F51). */
static void write_mapped(void *ctx, uint64_t ino,
			 const struct lock_takers *takers)
{
	struct mount *mount = ctx;

	for (size_t i = 0; i < LOCK_TAKERS_MAX; i++)
		if (takers->slots[i].was_exclusive)
			visit_mappings(mount, takers->slots[i].process,
				       commit_mapping, mount);
	if (files_is_open(&mount->files, ino))
		data_forget_pages(mount, ino);
	while (files_show(&mount->files, mount->fs, ino) != RFS_ERR_OK ||
	       !files_commit_guarded(&mount->files, mount->fs) ||
	       !files_commit_left(&mount->files, mount->fs) ||
	       commit_before_unlock(mount, mount->fs) == RFS_ERR_TIMEDOUT)
		continue;
}

static bool has_unsent(void *ctx)
{
	struct mount *mount = ctx;

	return deleg_has_unsent(&mount->deleg);
}

/* A granted request whose reply waits until old pages are dropped. */
struct grant {
	fuse_req_t req;
	uint64_t ino;
	_Atomic unsigned int user_count;
};

struct refresh {
	struct grant *grant;
	uint64_t ino;
	uint64_t version; /* of the file after the lock was granted */
};

static void release_grant(struct grant *grant)
{
	if (--grant->user_count > 0)
		return;
	fuse_reply_err(grant->req, 0);
	free(grant);
}

static void on_refreshed(void *ctx)
{
	struct refresh *refresh = ctx;
	struct mount *mount = fuse_req_userdata(refresh->grant->req);

	if (refresh->version != PAGE_CACHE_VERSION_UNKNOWN)
		(void)files_saw(&mount->files, refresh->ino, refresh->version);
	release_grant(refresh->grant);
	free(refresh);
}

/* Changes through this mount do not count: a drop writes dirty pages, so each
 * lock would cause the next drop. */
static void refresh_file(struct grant *grant, uint64_t ino)
{
	struct mount *mount = fuse_req_userdata(grant->req);
	struct raftfs fs = mount_fs(grant->req);
	struct raftfs_attr attr;

	if (mount_getattr(mount, &fs, ino, &attr) != RFS_ERR_OK)
		attr = (struct raftfs_attr){
			.ino = ino, .version = PAGE_CACHE_VERSION_UNKNOWN};
	if (files_has_seen(&mount->files, ino, attr.version))
		return;
	struct refresh *refresh = malloc(sizeof(*refresh));

	CHECK(refresh != NULL);
	*refresh = (struct refresh){grant, ino, attr.version};
	grant->user_count++;
	CHECK(page_cache_refresh(&mount->pages, page_cache_goal_of(&attr),
				 on_refreshed, refresh));
}

static void refresh_mapping(void *ctx, struct caller_mapping mapping)
{
	struct grant *grant = ctx;

	if (mapping.ino != grant->ino && !pastino_is(mapping.ino))
		refresh_file(grant, mapping.ino);
}

/* Returns true if no open file beside `ino` has a change that the kernel has
 * not seen (M1). A file that is not open is not mapped. */
static bool others_are_current(struct mount *mount, uint64_t ino)
{
	struct nodepages_stripe *stripe;
	struct files_seen *seen;

	if (mount->files.count > OPEN_FILES_MAX)
		return false;
	const size_t count = files_seen(&mount->files, &seen);
	bool are_current = count == 1 && seen[0].ino == ino;

	if (count > 1 && nodepages_begin(&mount->cache.pages, &stripe)) {
		are_current = true;
		for (size_t i = 0; i < count && are_current; i++)
			are_current =
				seen[i].ino == ino ||
				nodepages_same(stripe,
					       treehash_inode(seen[i].ino),
					       seen[i].index);
		nodepages_end(stripe, are_current);
	}
	free(seen);
	return are_current;
}

/* A mapping asks for nothing before it is read, so old pages must be gone when
 * the program has the lock (F21). */
static void reply_granted(fuse_req_t req, uint64_t ino, pid_t newcomer)
{
	struct grant *grant = malloc(sizeof(*grant));

	CHECK(grant != NULL);
	*grant = (struct grant){.req = req, .ino = ino, .user_count = 1};
	refresh_file(grant, ino);
	if (newcomer != 0 && !others_are_current(fuse_req_userdata(req), ino))
		visit_mappings(fuse_req_userdata(req), newcomer,
			       refresh_mapping, grant);
	release_grant(grant);
}

static struct holder *add_holder(void *ctx, const struct lock *lock,
				 uint64_t handle, uint64_t session)
{
	struct mount *mount = ctx;

	return stops_add_holder(&mount->files.stops, session, (pid_t)lock->pid,
				lock->kind == LOCK_FILE ? handle : 0);
}

static void release_holder(void *ctx, struct holder *holder)
{
	struct mount *mount = ctx;

	stops_release_holder(&mount->files.stops, holder);
}

static void lose_holder(void *ctx, struct holder *holder)
{
	struct mount *mount = ctx;

	stops_lose_holder(&mount->files.stops, holder);
}

void lockops_init(struct mount *mount)
{
	locks_init(&mount->locks, mount->fs, &mount->recalls);
	mount->locks.inodes = &mount->inodes;
	mount->locks.writer =
		(struct locks_writer){write_mapped, has_unsent, mount};
	mount->locks.holders = (struct locks_holders){
		add_holder, release_holder, lose_holder, mount};
	mount->locks.reply_granted = reply_granted;
	dir_flocks_init(&mount->dir_flocks, &mount->locks);
	flock_mirrors_init(&mount->mirrors, mount->fs, &mount->inodes);
	programs_init(&mount->programs, mount->fs, &mount->recalls);
}

/* --- requests --- */

/* The kernel puts the id of the process into l_pid; the request has that of the
 * thread. */
static struct lock range_of(const struct fuse_file_info *fi,
			    const struct flock *flock)
{
	return (struct lock){
		.owner = fi->lock_owner,
		.first = (uint64_t)flock->l_start,
		.last = flock->l_len == 0
				? LOCKTABLE_END
				: (uint64_t)(flock->l_start + flock->l_len - 1),
		.pid = (uint32_t)flock->l_pid,
		.kind = LOCK_RANGE,
		.exclusive = flock->l_type == F_WRLCK,
	};
}

void lockops_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   struct flock *lock)
{
	const struct lockfile_request test = {.op = LOCKFILE_TEST,
					      .lock = range_of(fi, lock)};

	if (pastino_is(ino)) {
		lock->l_type = F_UNLCK;
		fuse_reply_lock(req, lock);
		return;
	}
	locks_ask(&mount_of(req)->locks, req, ino, fi->fh, &test);
}

static void change(fuse_req_t req, uint64_t ino, uint64_t handle,
		   struct lockfile_request asked)
{
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);

	/* Nobody can write to a file of the past, so its locks need no record.
	 */
	if (pastino_is(ino)) {
		fuse_reply_err(req, 0);
		return;
	}
	/* The next owner of the lock, on any node, sees what write(2) wrote. */
	enum rfs_err err = asked.lock.exclusive
				   ? RFS_ERR_OK
				   : files_show(&mount->files, &fs, ino);
	const bool may_yield = err == RFS_ERR_OK && !asked.lock.exclusive &&
			       locks_session(&mount->locks, ino) != 0;

	/* The lock table knows whether SQLite's commit may wait (F51). */
	if (may_yield && walindex_is_transaction_lock(&asked.lock))
		asked.sends_first = has_unsent(mount);
	else if (may_yield)
		err = commit_before_unlock(mount, &fs);
	if (err != RFS_ERR_OK)
		mount_reply(req, "lock", ino, err);
	else
		locks_ask(&mount->locks, req, ino, handle, &asked);
}

void lockops_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   struct flock *lock, int sleep)
{
	const bool releases = lock->l_type == F_UNLCK;
	const struct lockfile_request asked = {
		.op = releases ? LOCKFILE_RELEASE : LOCKFILE_TAKE,
		.lock = range_of(fi, lock),
		.blocks = !releases && sleep != 0,
	};
	const struct handle *handle = opens_object(fi->fh);

	/* SQLite and LMDB take such a lock on their shared memory. They rebuild
	 * that file, so its lost pages need no mark (Q14). */
	if (handle != NULL && lock->l_type == F_RDLCK &&
	    walindex_kind_of(&asked.lock) != WALINDEX_NONE)
		handle->file->cache.saved->is_index = true;
	change(req, ino, fi->fh, asked);
}

void lockops_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   int operation)
{
	const bool releases = (operation & LOCK_UN) != 0;
	const struct lockfile_request asked = {
		.op = releases ? LOCKFILE_RELEASE : LOCKFILE_TAKE,
		.lock = {.owner = fi->lock_owner,
			 .last = LOCKTABLE_END,
			 .pid = (uint32_t)caller_process(
				 mount_request(req)->caller.thread),
			 .kind = LOCK_FILE,
			 .exclusive = (operation & LOCK_EX) != 0},
		.blocks = !releases && !(operation & LOCK_NB),
	};

	change(req, ino, fi->fh, asked);
}
