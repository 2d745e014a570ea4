/* Writes the mark of a rebuild, and acts on it at the next start. */
#include "storaged/log/rebuild.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/units.h"
#include "storaged/disk/disk.h"

#define MARK_NAME   "rebuild"
#define REASON_NAME "wrong.reason"
#define ASIDE_NAME  "wrong.snapshots"

static enum rfs_err open_dir(const struct rebuild *rebuild, int *dir_fd)
{
	char dir[CONFIG_PATH_MAX + 16];

	snprintf(dir, sizeof(dir), "%s/storaged", rebuild->data_dir);
	return disk_open_dir(AT_FDCWD, dir, dir_fd);
}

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
	int dir_fd;

	log_error("state: it is wrong and will be rebuilt: %s", reason);
	enum rfs_err err = open_dir(rebuild, &dir_fd);
	if (err == RFS_ERR_OK) {
		err = write_mark(dir_fd, reason);
		close(dir_fd);
	}
	if (err != RFS_ERR_OK)
		log_error("state: cannot write %s/storaged/" MARK_NAME
			  ": %s; the next "
			  "start may use a wrong checkpoint",
			  rebuild->data_dir, rfs_err_text(err));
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

/* A folder that does not exist counts as removed. */
static enum rfs_err remove_folder(int dir_fd, const char *name)
{
	const int fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *folder = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *entry;

	while (folder && (entry = readdir(folder)))
		if (entry->d_name[0] != '.')
			unlinkat(fd, entry->d_name, 0);
	if (folder)
		closedir(folder);
	else if (fd >= 0)
		close(fd);
	if (unlinkat(dir_fd, name, AT_REMOVEDIR) == 0 || errno == ENOENT)
		return RFS_ERR_OK;
	log_errno("state: remove %s", name);
	return RFS_ERR_IO;
}

static bool has_checkpoints_aside(int dir_fd)
{
	return faccessat(dir_fd, ASIDE_NAME, F_OK, 0) == 0;
}

/* The mark goes last, when nothing wrong can come back. A rebuild that has not
 * ended keeps the checkpoints from before it. */
static enum rfs_err set_aside(int dir_fd)
{
	log_notice("state: keeping the wrong one as wrong.mdb; rebuilding it "
		   "from the log or from a peer");
	enum rfs_err err =
		has_checkpoints_aside(dir_fd)
			? remove_folder(dir_fd, "snapshots")
			: rename_durably(dir_fd, "snapshots", ASIDE_NAME);

	if (err == RFS_ERR_OK)
		err = rename_durably(dir_fd, "state.mdb", "wrong.mdb");
	if (err == RFS_ERR_OK)
		err = rename_durably(dir_fd, MARK_NAME, REASON_NAME);
	return err;
}

enum rfs_err rebuild_resume(const char *dir)
{
	int dir_fd;
	enum rfs_err err = disk_open_dir(AT_FDCWD, dir, &dir_fd);

	if (err != RFS_ERR_OK)
		return err;
	if (faccessat(dir_fd, MARK_NAME, F_OK, 0) == 0) {
		err = set_aside(dir_fd);
	} else if (errno != ENOENT) {
		err = rfs_err_from_errno(errno);
		log_errno("state: look for %s/" MARK_NAME, dir);
	}
	close(dir_fd);
	return err;
}

static void read_reason(struct rebuild *rebuild, int dir_fd)
{
	const int fd = openat(dir_fd, REASON_NAME, O_RDONLY | O_CLOEXEC);
	char *reason = rebuild->reason;
	struct stat st;

	if (fd < 0)
		return;
	if (fstat(fd, &st) == 0)
		rebuild->began_wall_ns = st.st_mtim.tv_sec * NS_PER_SEC;
	if (read(fd, reason, sizeof(rebuild->reason) - 1) > 0)
		reason[strcspn(reason, "\n")] = '\0';
	close(fd);
	if (reason[0] == '\0')
		snprintf(reason, sizeof(rebuild->reason),
			 "the file storaged/" MARK_NAME " asked for it");
}

void rebuild_init(struct rebuild *rebuild, const struct runtime *rt,
		  const char *data_dir)
{
	int dir_fd;

	*rebuild = (struct rebuild){.rt = rt, .data_dir = data_dir};
	if (open_dir(rebuild, &dir_fd) != RFS_ERR_OK)
		return;
	rebuild->is_under_way = has_checkpoints_aside(dir_fd);
	read_reason(rebuild, dir_fd);
	close(dir_fd);
}

void rebuild_end(struct rebuild *rebuild)
{
	int dir_fd;

	if (!rebuild->is_under_way)
		return;
	rebuild->is_under_way = false;
	log_notice("state: it is rebuilt");
	if (open_dir(rebuild, &dir_fd) != RFS_ERR_OK)
		return;
	(void)remove_folder(dir_fd, ASIDE_NAME);
	close(dir_fd);
}
