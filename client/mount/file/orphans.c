/* Pins open files that have lost their last name, and acknowledges the others.
 */
#include "client/mount/file/orphans.h"

#include <stdlib.h>

#include "client/lib/session.h"
#include "common/os/log.h"

#define LOST_LINES_MAX 20u

static bool kernel_has_dir(struct orphans *orphans, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock_dir(orphans->inodes, ino);

	if (entry != NULL)
		inodes_unlock(orphans->inodes, entry);
	return entry != NULL;
}

static void remember_removed(struct orphans *orphans,
			     const struct raftfs_attr *attr)
{
	struct inodes_entry *entry =
		inodes_lock_dir(orphans->inodes, attr->ino);

	if (entry == NULL)
		return;
	if (entry->dir.removed == NULL)
		entry->dir.removed = malloc(sizeof(*attr));
	if (entry->dir.removed != NULL)
		*entry->dir.removed = *attr;
	inodes_save_dir(entry, DIR_NOTES_REMOVED);
	inodes_unlock(orphans->inodes, entry);
}

/* A program may be in the directory. After an error the cluster asks again. */
static enum rfs_err keep_directory(struct orphans *orphans, uint64_t ino)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_getattr(orphans->fs, ino, &attr);

	if (err == RFS_ERR_OK && attr.nlink == 0)
		remember_removed(orphans, &attr);
	return err == RFS_ERR_TIMEDOUT ? err : RFS_ERR_OK;
}

static enum rfs_err removed(void *ctx, uint64_t ino)
{
	struct orphans *orphans = ctx;

	if (kernel_has_dir(orphans, ino))
		return keep_directory(orphans, ino);
	enum rfs_err err = files_pin(orphans->files, orphans->fs, ino);

	/* Gone with a session of ours that ended meanwhile. */
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

/* Is it still there? If it has no name, pin it in the new session. */
static enum rfs_err keep_again(struct orphans *orphans, uint64_t ino)
{
	struct raftfs passing = session_past_guards(orphans->fs);
	struct raftfs_attr attr;

	files_forget_pin(orphans->files, ino);
	enum rfs_err err = raftfs_getattr(&passing, ino, &attr);

	if (err == RFS_ERR_OK && attr.nlink == 0)
		err = files_pin(orphans->files, orphans->fs, ino);
	return err;
}

static void report_lost(uint64_t ino, unsigned int lost)
{
	if (lost <= LOST_LINES_MAX)
		log_error("inode %llu is open here, but had no name while the "
			  "mount had no session: its data is gone, and "
			  "programs that use it get ESTALE or EIO",
			  (unsigned long long)ino);
}

static void reopened(void *ctx)
{
	struct orphans *orphans = ctx;
	unsigned int lost = 0;
	uint64_t *inos;

	size_t count = files_list(orphans->files, &inos);

	for (size_t i = 0; i < count; i++)
		if (keep_again(orphans, inos[i]) == RFS_ERR_NOENT)
			report_lost(inos[i], ++lost);
	free(inos);
	if (lost == 0)
		log_notice("new session with the cluster; all %zu open files "
			   "are still there",
			   count);
	else
		log_error("the cluster had not heard of this mount for longer "
			  "than session_timeout: %u of %zu open files are lost",
			  lost, count);
}

enum rfs_err orphans_start(struct orphans *orphans, struct files *files,
			   struct inodes *inodes, struct raftfs *fs)
{
	const struct raftfs_keeper keeper = {
		.removed = removed,
		.reopened = reopened,
		.ctx = orphans,
	};

	orphans->files = files;
	orphans->fs = fs;
	orphans->inodes = inodes;
	return raftfs_keep_files(fs, &keeper);
}

/* Without a session so far, the keeper thread does it. */
void orphans_pin_again(struct orphans *orphans)
{
	if (orphans->fs != NULL && session_in_use(orphans->fs) != 0)
		reopened(orphans);
}

enum rfs_err orphans_keep(struct orphans *orphans, struct raftfs *fs,
			  const struct raftfs_attr *attr)
{
	/* Version 0: the file is held, and the cluster may not know it yet. */
	if (attr->nlink > 0 || attr->version == 0)
		return RFS_ERR_OK;
	return orphans_look_again(files_pin(orphans->files, fs, attr->ino));
}

bool orphans_is_removed_dir(struct orphans *orphans, uint64_t ino,
			    struct raftfs_attr *attr)
{
	struct inodes_entry *entry = inodes_lock_dir(orphans->inodes, ino);

	if (entry == NULL)
		return false;
	const bool is_removed = entry->dir.removed != NULL;

	if (is_removed)
		*attr = *entry->dir.removed;
	inodes_unlock(orphans->inodes, entry);
	return is_removed;
}

void orphans_excuse(struct orphans *orphans, uint64_t ino, enum rfs_err *err,
		    struct raftfs_attr *attr)
{
	if ((*err == RFS_ERR_NOENT || *err == RFS_ERR_STALE) &&
	    orphans_is_removed_dir(orphans, ino, attr))
		*err = RFS_ERR_OK;
}
