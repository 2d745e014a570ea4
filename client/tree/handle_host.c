/* Handles of this host: descriptors. HANDLE_LOOK gives one with O_PATH, which
 * needs no permission and has no effect on a device. */
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "client/tree/handle.h"
#include "client/tree/interrupt.h"
#include "common/units.h"

#define PROC_FDS	   "/proc/self/fd/"
#define LOOK_FOR_SIGNAL_MS 100

static const struct handle_ops host_ops;

static enum rfs_err result_of(long returned)
{
	return returned < 0 ? handle_error_of_host() : RFS_ERR_OK;
}

/* Some system calls refuse a descriptor with O_PATH, but take this path. */
struct fd_path {
	char text[sizeof(PROC_FDS) + 12];
};

static const char *path_of(const struct handle *file, struct fd_path *path)
{
	snprintf(path->text, sizeof(path->text), PROC_FDS "%d", file->fd);
	return path->text;
}

static struct raftfs_attr attr_of(const struct stat *st)
{
	return (struct raftfs_attr){
		.ino = st->st_ino,
		.mode = st->st_mode,
		.nlink = (uint32_t)st->st_nlink,
		.uid = st->st_uid,
		.gid = st->st_gid,
		.rdev = st->st_rdev,
		.size = (uint64_t)st->st_size,
		.blocks = (uint64_t)st->st_blocks,
		.atime_ns = units_from_timespec(st->st_atim),
		.mtime_ns = units_from_timespec(st->st_mtim),
		.ctime_ns = units_from_timespec(st->st_ctim),
	};
}

static enum rfs_err host_refresh(struct handle *file)
{
	struct stat st;

	if (fstat(file->fd, &st) != 0)
		return handle_error_of_host();
	file->attr = attr_of(&st);
	file->dev = st.st_dev;
	return RFS_ERR_OK;
}

/* Takes the result of open(2). type: the S_IFMT that it must have, or 0. */
static enum rfs_err adopt(int fd, struct raftfs_who who, uint32_t type,
			  struct handle *file)
{
	struct handle opened = {.ops = &host_ops, .who = who, .fd = fd};

	if (fd < 0)
		return handle_error_of_host();
	enum rfs_err err = host_refresh(&opened);

	if (err == RFS_ERR_OK && type != 0 &&
	    (opened.attr.mode & S_IFMT) != type)
		err = handle_refuse(RFS_ERR_STALE,
				    "it was replaced meanwhile; try again");
	if (err == RFS_ERR_OK)
		*file = opened;
	else
		close(fd);
	return err;
}

/* --- opening --- */

static struct raftfs_who caller(void)
{
	return (struct raftfs_who){geteuid(), getegid()};
}

static int flags_of(enum handle_use use)
{
	return O_CLOEXEC | O_NOCTTY |
	       (use == HANDLE_LOOK   ? O_PATH
		: use == HANDLE_READ ? O_RDONLY
				     : O_WRONLY);
}

static enum rfs_err host_open(const struct handle *dir, const char *name,
			      const struct raftfs_attr *seen,
			      enum handle_use use, struct handle *file)
{
	/* A FIFO may have taken the name, and must not block the open. */
	const int flags = flags_of(use) | O_NOFOLLOW | O_NONBLOCK;
	/* With O_PATH, only O_DIRECTORY triggers an automount. */
	const bool tries_dir =
		use == HANDLE_LOOK && (seen == NULL || S_ISDIR(seen->mode));
	int fd = openat(dir->fd, name, flags | (tries_dir ? O_DIRECTORY : 0));

	if (fd < 0 && tries_dir && errno == ENOTDIR)
		fd = openat(dir->fd, name, flags);
	/* Another program has a lease on the file, and is giving it up. */
	if (fd < 0 && errno == EWOULDBLOCK)
		fd = openat(dir->fd, name, flags & ~O_NONBLOCK);
	return adopt(fd, dir->who, seen != NULL ? seen->mode & S_IFMT : 0,
		     file);
}

static void host_close(struct handle *file)
{
	close(file->fd);
}

enum rfs_err handle_open_start(struct raftfs *fs, bool is_absolute,
			       struct handle *dir)
{
	struct raftfs_attr root;

	if (fs == NULL)
		return adopt(
			open(is_absolute ? "/" : ".", flags_of(HANDLE_LOOK)),
			caller(), S_IFDIR, dir);
	enum rfs_err err = raftfs_walk(fs, "/", true, &root);

	if (err == RFS_ERR_OK)
		*dir = handle_of_inode(fs, caller(), &root);
	return handle_error_of_cluster(err);
}

static enum rfs_err adopt_stream(int fd, struct handle *file)
{
	enum rfs_err err = adopt(fd, caller(), 0, file);

	if (err == RFS_ERR_OK)
		file->is_stream = true;
	return err;
}

enum rfs_err handle_open_stream(int fd, struct handle *file)
{
	return adopt_stream(fcntl(fd, F_DUPFD_CLOEXEC, 0), file);
}

enum rfs_err handle_reopen(const struct handle *file, enum handle_use use,
			   struct handle *stream)
{
	const int flags = flags_of(use) | (use == HANDLE_WRITE ? O_TRUNC : 0);
	struct fd_path path;

	return adopt_stream(open(path_of(file, &path), flags), stream);
}

bool handle_is_of_proc(const struct handle *dir)
{
	struct statfs space;

	return dir->fs == NULL && fstatfs(dir->fd, &space) == 0 &&
	       space.f_type == PROC_SUPER_MAGIC;
}

enum rfs_err handle_open_through(const struct handle *dir, const char *name,
				 struct handle *file)
{
	return adopt(openat(dir->fd, name, flags_of(HANDLE_LOOK)), dir->who, 0,
		     file);
}

/* --- names --- */

/* Without attributes the name is still listed; opening it says why. */
static enum rfs_err list_name(const struct handle *dir, const char *name,
			      struct listing *listing)
{
	struct raftfs_attr attr = {.mode = S_IFREG};
	struct stat st;

	if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
		return RFS_ERR_OK;
	if (fstatat(dir->fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
		attr = attr_of(&st);
	return listing_add(listing, name, &attr);
}

static enum rfs_err host_list(const struct handle *dir, struct listing *listing)
{
	const int fd = openat(dir->fd, ".", flags_of(HANDLE_READ));
	DIR *stream = fd >= 0 ? fdopendir(fd) : NULL;
	enum rfs_err err = stream != NULL ? RFS_ERR_OK : handle_error_of_host();

	*listing = (struct listing){.count = 0};
	if (stream == NULL) {
		if (fd >= 0)
			close(fd);
		return err;
	}
	while (err == RFS_ERR_OK) {
		errno = 0;
		const struct dirent *entry = readdir(stream);

		if (entry == NULL && errno == 0)
			break;
		err = entry != NULL ? list_name(dir, entry->d_name, listing)
				    : handle_error_of_host();
	}
	closedir(stream);
	if (err == RFS_ERR_OK)
		listing_sort(listing);
	else
		listing_free(listing);
	return err;
}

/* host_link() needs /proc. */
static bool has_proc(void)
{
	static _Atomic bool was_seen;

	if (!was_seen && access(PROC_FDS, X_OK) == 0)
		was_seen = true;
	return was_seen;
}

static enum rfs_err host_make(const struct handle *dir, const char *name,
			      const struct raftfs_new *as,
			      const char *link_target, struct handle *file)
{
	const struct raftfs_attr type = {.mode = as->mode};
	const mode_t mode = as->mode & 07777;
	const int flags = O_RDWR | O_CLOEXEC;
	int made;

	if (name == NULL && !has_proc())
		return RFS_ERR_NOTSUP;
	if (name == NULL)
		return adopt(openat(dir->fd, ".", flags | O_TMPFILE, mode),
			     dir->who, 0, file);
	if (S_ISREG(as->mode))
		return adopt(
			openat(dir->fd, name, flags | O_CREAT | O_EXCL, mode),
			dir->who, 0, file);
	if (S_ISDIR(as->mode))
		made = mkdirat(dir->fd, name, mode);
	else if (S_ISLNK(as->mode))
		made = symlinkat(link_target, dir->fd, name);
	else
		made = mknodat(dir->fd, name, as->mode, as->rdev);
	return made != 0 ? handle_error_of_host()
			 : host_open(dir, name, &type, HANDLE_LOOK, file);
}

static enum rfs_err host_link(const struct handle *file,
			      const struct handle *dir, const char *name)
{
	struct fd_path path;

	/* This form is faster. Before Linux 6.10 it is only for root. */
	if (linkat(file->fd, "", dir->fd, name, AT_EMPTY_PATH) == 0)
		return RFS_ERR_OK;
	if (errno != ENOENT)
		return handle_error_of_host();
	return result_of(linkat(AT_FDCWD, path_of(file, &path), dir->fd, name,
				AT_SYMLINK_FOLLOW));
}

static enum rfs_err host_rename(const struct handle *dir, const char *name,
				const char *new_name, bool replaces)
{
	struct stat st;

	if (!replaces) {
		const int renamed = renameat2(dir->fd, name, dir->fd, new_name,
					      RENAME_NOREPLACE);

		if (renamed == 0 || errno != EINVAL)
			return result_of(renamed);
		/* The file system lacks the flag, as NFS does. */
		if (fstatat(dir->fd, new_name, &st, AT_SYMLINK_NOFOLLOW) == 0)
			return RFS_ERR_EXIST;
	}
	if (renameat(dir->fd, name, dir->fd, new_name) == 0)
		return RFS_ERR_OK;
	return errno == EBUSY ? handle_refuse(RFS_ERR_PERM, "it is mounted on")
			      : handle_error_of_host();
}

static enum rfs_err host_remove(const struct handle *dir, const char *name,
				bool is_dir)
{
	return result_of(unlinkat(dir->fd, name, is_dir ? AT_REMOVEDIR : 0));
}

/* --- attributes --- */

static int set_mode(const struct handle *file, mode_t mode)
{
	struct fd_path path;

	if (fchmod(file->fd, mode) == 0)
		return 0;
	if (errno != EBADF)
		return -1;
	if (S_ISDIR(file->attr.mode) && fchmodat(file->fd, ".", mode, 0) == 0)
		return 0;
	return chmod(path_of(file, &path), mode);
}

static int set_times(const struct handle *file, const struct raftfs_attr *want)
{
	struct stat st;

	raftfs_attr_stat(want, &st);
	const struct timespec times[2] = {st.st_atim, st.st_mtim};

	if (futimens(file->fd, times) == 0)
		return 0;
	return errno == EBADF ? utimensat(file->fd, "", times, AT_EMPTY_PATH)
			      : -1;
}

static enum rfs_err host_set(struct handle *file,
			     const struct raftfs_attr *want, uint32_t set)
{
	const uid_t uid = set & RAFTFS_SET_UID ? want->uid : (uid_t)-1;
	const gid_t gid = set & RAFTFS_SET_GID ? want->gid : (gid_t)-1;

	if (((set & RAFTFS_SET_SIZE) &&
	     ftruncate(file->fd, (off_t)want->size) != 0) ||
	    ((set & (RAFTFS_SET_UID | RAFTFS_SET_GID)) &&
	     fchownat(file->fd, "", uid, gid, AT_EMPTY_PATH) != 0) ||
	    ((set & RAFTFS_SET_MODE) &&
	     set_mode(file, want->mode & 07777) != 0) ||
	    ((set & RAFTFS_SET_MTIME) && set_times(file, want) != 0))
		return handle_error_of_host();
	return host_refresh(file);
}

static enum rfs_err host_may_write(const struct handle *dir, const char *name,
				   const struct handle *file)
{
	(void)file;
	return result_of(faccessat(dir->fd, name, W_OK, AT_EACCESS));
}

static enum rfs_err host_readlink(const struct handle *link, char **target)
{
	char text[PATH_MAX];
	const ssize_t bytes = readlinkat(link->fd, "", text, sizeof(text));

	if (bytes < 0)
		return handle_error_of_host();
	*target = strndup(text, (size_t)bytes);
	return *target != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

static enum rfs_err host_listxattr(const struct handle *file, char *names,
				   size_t bytes, size_t *got)
{
	struct fd_path path;
	const ssize_t found = listxattr(path_of(file, &path), names, bytes);

	if (found < 0 && errno != ENOTSUP)
		return handle_error_of_host();
	*got = found < 0 ? 0 : (size_t)found;
	return RFS_ERR_OK;
}

static enum rfs_err host_getxattr(const struct handle *file, const char *name,
				  void *value, size_t bytes, size_t *got)
{
	struct fd_path path;
	const ssize_t found =
		getxattr(path_of(file, &path), name, value, bytes);

	if (found >= 0)
		*got = (size_t)found;
	return result_of(found);
}

static enum rfs_err host_setxattr(const struct handle *file, const char *name,
				  const void *value, size_t bytes)
{
	struct fd_path path;

	path_of(file, &path);
	return result_of(value == NULL
				 ? removexattr(path.text, name)
				 : setxattr(path.text, name, value, bytes, 0));
}

/* --- content --- */

static enum rfs_err host_map(const struct handle *file,
			     struct raftfs_stretch **list, size_t *count)
{
	struct raftfs_stretch *found = NULL;
	size_t used = 0, room = 0;
	off_t start, end = 0;

	while ((start = lseek(file->fd, end, SEEK_DATA)) >= 0 &&
	       (end = lseek(file->fd, start, SEEK_HOLE)) > start) {
		if (used == room) {
			room = 2 * room + 16;
			void *more = realloc(found, room * sizeof(*found));

			if (more == NULL) {
				free(found);
				return RFS_ERR_NOMEM;
			}
			found = more;
		}
		found[used++] =
			(struct raftfs_stretch){(uint64_t)start, (uint64_t)end};
	}
	if ((start >= 0 && end >= 0) || errno != ENXIO) {
		free(found);
		return RFS_ERR_NOTSUP;
	}
	*list = found;
	*count = used;
	return RFS_ERR_OK;
}

/* A signal reaches only one thread, so a reader of a pipe has to look for it.
 */
static bool await_input(const struct handle *file)
{
	struct pollfd input = {.fd = file->fd, .events = POLLIN};

	while (poll(&input, 1, LOOK_FOR_SIGNAL_MS) <= 0)
		if (interrupt_is_pending())
			return false;
	return true;
}

static enum rfs_err host_read(const struct handle *file, uint64_t offset,
			      void *data, size_t bytes, size_t *got)
{
	size_t done = 0;

	while (done < bytes) {
		uint8_t *to = (uint8_t *)data + done;

		if (file->is_stream && !await_input(file))
			return RFS_ERR_BUSY;
		const ssize_t part = file->is_stream
					     ? read(file->fd, to, bytes - done)
					     : pread(file->fd, to, bytes - done,
						     (off_t)(offset + done));

		if (part == 0)
			break;
		if (part > 0)
			done += (size_t)part;
		else if (errno != EINTR)
			return handle_error_of_host();
	}
	*got = done;
	return RFS_ERR_OK;
}

static enum rfs_err host_write(const struct handle *file,
			       const struct handle_data *data)
{
	for (size_t i = 0; i < data->count; i++) {
		const uint64_t end = data->parts[i].end;

		for (uint64_t at = data->parts[i].start; at < end;) {
			const uint8_t *from =
				data->bytes + (at - data->parts[0].start);
			const ssize_t part =
				file->is_stream
					? write(file->fd, from, end - at)
					: pwrite(file->fd, from, end - at,
						 (off_t)at);

			if (part >= 0)
				at += (uint64_t)part;
			else if (errno != EINTR)
				return handle_error_of_host();
		}
	}
	return RFS_ERR_OK;
}

static enum rfs_err allocate(const struct handle *file, int flags,
			     struct raftfs_stretch stretch)
{
	return result_of(fallocate(file->fd, flags | FALLOC_FL_KEEP_SIZE,
				   (off_t)stretch.start,
				   (off_t)(stretch.end - stretch.start)));
}

static enum rfs_err host_reserve(const struct handle *file,
				 const struct handle *from)
{
	struct raftfs_stretch *list = NULL;
	size_t count = 0;
	enum rfs_err err = from->ops->map(from, &list, &count);

	for (size_t i = 0; i < count && err == RFS_ERR_OK; i++)
		err = allocate(file, 0, list[i]);
	free(list);
	return err == RFS_ERR_NOTSUP ? RFS_ERR_OK : err;
}

static enum rfs_err host_punch(const struct handle *file,
			       struct raftfs_stretch stretch)
{
	return allocate(file, FALLOC_FL_PUNCH_HOLE, stretch);
}

static enum rfs_err host_sync(const struct handle *file)
{
	if (!S_ISDIR(file->attr.mode))
		return result_of(fsync(file->fd));
	const int fd = openat(file->fd, ".", flags_of(HANDLE_READ));
	const enum rfs_err err = result_of(fd < 0 ? fd : fsync(fd));

	if (fd >= 0)
		close(fd);
	return err;
}

/* A network file system reports failed writes when a descriptor is closed. */
static enum rfs_err host_flush(const struct handle *file)
{
	const int fd = fcntl(file->fd, F_DUPFD_CLOEXEC, 0);

	return result_of(fd < 0 ? fd : close(fd));
}

static const struct handle_ops host_ops = {
	.open = host_open,
	.close = host_close,
	.list = host_list,
	.make = host_make,
	.link = host_link,
	.rename = host_rename,
	.remove = host_remove,
	.refresh = host_refresh,
	.set = host_set,
	.may_write = host_may_write,
	.readlink = host_readlink,
	.listxattr = host_listxattr,
	.getxattr = host_getxattr,
	.setxattr = host_setxattr,
	.map = host_map,
	.read = host_read,
	.write = host_write,
	.reserve = host_reserve,
	.punch = host_punch,
	.flush = host_flush,
	.sync = host_sync,
};
