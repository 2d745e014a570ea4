/* The kernel's requests for fcntl and flock locks. */
#include <sys/file.h>

#include "client/mount/mount.h"
#include "common/pastino.h"

void lockops_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   struct flock *lock)
{
	if (pastino_is(ino)) {
		lock->l_type = F_UNLCK;
		fuse_reply_lock(req, lock);
		return;
	}
	locks_get(&mount_of(req)->locks, req, ino, fi->lock_owner, lock);
}

/* The next owner of the lock, on any node, sees the data written under it. */
static void show_written(struct mount *mount, uint64_t ino)
{
	bool wrote;

	(void)files_drain(&mount->files, mount->fs, ino, &wrote);
}

/* Nobody can write to a file of the past, so its locks need no record. */
static bool grant_if_past(fuse_req_t req, uint64_t ino)
{
	if (pastino_is(ino))
		fuse_reply_err(req, 0);
	return pastino_is(ino);
}

void lockops_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   struct flock *lock, int sleep)
{
	struct mount *mount = mount_of(req);

	if (grant_if_past(req, ino))
		return;
	if (lock->l_type != F_WRLCK)
		show_written(mount, ino);
	locks_set(&mount->locks, req, ino, fi, lock, sleep != 0);
}

void lockops_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi,
		   int operation)
{
	struct mount *mount = mount_of(req);

	if (grant_if_past(req, ino))
		return;
	if (!(operation & LOCK_EX))
		show_written(mount, ino);
	locks_flock(&mount->locks, req, ino, fi, operation);
}
