/* Writes the mark of a rebuild, and acts on it at the next start. */
#include "storaged/log/rebuild.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "common/os/log.h"
#include "storaged/store/disk.h"

#define MARK_NAME "rebuild"

/* The name alone counts, so the mark needs no free block. */
static enum rfs_err write_mark(int dir_fd, const char *reason)
{
	int fd = openat(dir_fd, MARK_NAME,
			O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	if (fd < 0)
		return rfs_err_from_errno(errno);
	if (dprintf(fd, "%s\n", reason) < 0 || fsync(fd) != 0)
		log_errno("state: write the reason of the rebuild");
	close(fd);
	return fsync(dir_fd) == 0 ? RFS_ERR_OK : rfs_err_from_errno(errno);
}

void rebuild_begin(struct rebuild *rebuild, const char *reason)
{
	char dir[CONFIG_PATH_MAX + 16];
	int dir_fd;

	log_error("state: it is wrong and will be rebuilt: %s", reason);
	snprintf(dir, sizeof(dir), "%s/storaged", rebuild->data_dir);
	enum rfs_err err = disk_open_dir(AT_FDCWD, dir, &dir_fd);
	if (err == RFS_ERR_OK) {
		err = write_mark(dir_fd, reason);
		close(dir_fd);
	}
	if (err != RFS_ERR_OK)
		log_error("state: cannot write %s/" MARK_NAME ": %s; the next "
			  "start may use a wrong checkpoint",
			  dir, rfs_err_text(err));
	runtime_fail(rebuild->rt, RFS_ERR_CORRUPT);
}

/* An earlier start may have renamed it already. */
static enum rfs_err rename_durably(int dir_fd, const char *from, const char *to)
{
	if ((renameat(dir_fd, from, dir_fd, to) == 0 || errno == ENOENT) &&
	    fsync(dir_fd) == 0)
		return RFS_ERR_OK;
	enum rfs_err err = rfs_err_from_errno(errno);

	log_errno("state: rename %s to %s", from, to);
	return err;
}

/* The mark goes last, when nothing wrong can come back. */
static enum rfs_err set_aside(int dir_fd, struct snapshots *snapshots)
{
	log_notice("state: keeping the wrong one as wrong.mdb; rebuilding it "
		   "from the log or from a peer");
	enum rfs_err err = snapshots_remove_all(snapshots);

	if (err == RFS_ERR_OK)
		err = rename_durably(dir_fd, "state.mdb", "wrong.mdb");
	if (err == RFS_ERR_OK)
		err = rename_durably(dir_fd, MARK_NAME, "wrong.reason");
	return err;
}

enum rfs_err rebuild_resume(const char *dir, struct snapshots *snapshots)
{
	int dir_fd;
	enum rfs_err err = disk_open_dir(AT_FDCWD, dir, &dir_fd);

	if (err != RFS_ERR_OK)
		return err;
	if (faccessat(dir_fd, MARK_NAME, F_OK, 0) == 0) {
		err = set_aside(dir_fd, snapshots);
	} else if (errno != ENOENT) {
		err = rfs_err_from_errno(errno);
		log_errno("state: look for %s/" MARK_NAME, dir);
	}
	close(dir_fd);
	return err;
}
