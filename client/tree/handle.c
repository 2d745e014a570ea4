/* The parts of handles that are the same for both sides. */
#include "client/tree/handle.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <linux/magic.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "client/lib/session.h"
#include "common/root_settings.h"
#include "common/volume_layout.h"

enum rfs_err handle_copy(const struct handle *file, struct handle *copy)
{
	const int fd =
		file->fs == NULL ? fcntl(file->fd, F_DUPFD_CLOEXEC, 0) : -1;

	if (file->fs == NULL && fd < 0)
		return handle_error_of_host();
	*copy = *file;
	copy->fd = fd;
	copy->is_pinned = false;
	return RFS_ERR_OK;
}

void handle_close(struct handle *file)
{
	if (handle_is_open(file))
		file->ops->close(file);
	file->ops = NULL;
}

static bool is_on_fuse(const struct handle *local)
{
	struct statfs space;

	return fstatfs(local->fd, &space) == 0 &&
	       space.f_type == FUSE_SUPER_MAGIC;
}

bool handle_may_meet(const struct handle *dir, const struct handle *top)
{
	return dir->fs == NULL || top->fs != NULL || is_on_fuse(top);
}

/* A mount shows the cluster's inode numbers. The ctime, in nanoseconds, tells a
 * mount of this cluster from other file systems. */
static bool is_on_mount(struct handle local, struct handle remote)
{
	return is_on_fuse(&local) && local.ops->refresh(&local) == RFS_ERR_OK &&
	       remote.ops->refresh(&remote) == RFS_ERR_OK &&
	       local.attr.ctime_ns == remote.attr.ctime_ns;
}

bool handle_is_same(const struct handle *a, const struct handle *b)
{
	if (!handle_is_open(a) || !handle_is_open(b) ||
	    a->attr.ino != b->attr.ino)
		return false;
	if (a->fs == b->fs)
		return a->dev == b->dev;
	return a->fs == NULL ? is_on_mount(*a, *b) : is_on_mount(*b, *a);
}

enum rfs_err handle_match_attr(struct handle *file,
			       const struct raftfs_attr *want)
{
	const struct raftfs_attr *is = &file->attr;
	uint32_t set = 0;

	if (is->uid != want->uid)
		set |= RAFTFS_SET_UID;
	if (is->gid != want->gid)
		set |= RAFTFS_SET_GID;
	/* A new owner costs the set-id bits. */
	if (!S_ISLNK(want->mode) &&
	    (set != 0 || (is->mode & 07777) != (want->mode & 07777)))
		set |= RAFTFS_SET_MODE;
	if (is->atime_ns != want->atime_ns)
		set |= RAFTFS_SET_ATIME;
	if (is->mtime_ns != want->mtime_ns)
		set |= RAFTFS_SET_MTIME;
	if (set == 0)
		return RFS_ERR_OK;
	enum rfs_err err = file->ops->set(file, want, set);

	if (err == RFS_ERR_OK && !S_ISLNK(want->mode) &&
	    (is->mode & 07777) != (want->mode & 07777))
		err = file->ops->set(file, want, RAFTFS_SET_MODE);
	return err;
}

/* --- extended attributes --- */

struct xattr_room {
	char names[2 * XATTR_LIST_MAX];
	char value[XATTR_SIZE_MAX];
	char present[XATTR_SIZE_MAX];
};

static bool vouches_for_content(const char *name)
{
	return strcmp(name, "security.capability") == 0 ||
	       strcmp(name, "security.ima") == 0 ||
	       strcmp(name, "security.evm") == 0;
}

static bool has_prefix(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0;
}

/* Directories carry these, but they are no part of the tree. */
static bool is_state_of_cluster(const char *name)
{
	return has_prefix(name, MUTE_PREFIX) ||
	       has_prefix(name, SCHEDULES_PREFIX) ||
	       has_prefix(name, POOL_MOUNT_PREFIX);
}

/* An equal value is not set again: a user may not set a security label. */
static enum rfs_err match_xattr(const struct handle *from,
				const struct handle *to, const char *name,
				struct xattr_room *room)
{
	size_t bytes, present_bytes;
	enum rfs_err err = from->ops->getxattr(from, name, room->value,
					       sizeof(room->value), &bytes);

	if (err == RFS_ERR_NODATA)
		return to->ops->setxattr(to, name, NULL, 0);
	if (err != RFS_ERR_OK)
		return err;
	if (to->ops->getxattr(to, name, room->present, sizeof(room->present),
			      &present_bytes) == RFS_ERR_OK &&
	    present_bytes == bytes &&
	    memcmp(room->value, room->present, bytes) == 0)
		return RFS_ERR_OK;
	return to->ops->setxattr(to, name, room->value, bytes);
}

static enum rfs_err match_xattrs(const struct handle *from,
				 const struct handle *to, bool keeps_privileges,
				 const char *spared)
{
	const struct handle *const both[] = {to, from};
	struct xattr_room *room = malloc(sizeof(*room));
	enum rfs_err err = room != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;

	for (size_t i = 0; i < 2 && err == RFS_ERR_OK; i++) {
		size_t bytes = 0;

		err = both[i]->ops->listxattr(both[i], room->names,
					      sizeof(room->names), &bytes);
		for (const char *name = room->names;
		     err == RFS_ERR_OK && name < room->names + bytes;
		     name += strlen(name) + 1)
			if (!is_state_of_cluster(name) &&
			    strcmp(name, spared) != 0 &&
			    (keeps_privileges || !vouches_for_content(name)))
				err = match_xattr(from, to, name, room);
	}
	free(room);
	return err;
}

enum rfs_err handle_match_xattrs(const struct handle *from,
				 const struct handle *to, bool keeps_privileges)
{
	return match_xattrs(from, to, keeps_privileges, "");
}

enum rfs_err handle_match_xattrs_but(const struct handle *from,
				     const struct handle *to,
				     const char *spared)
{
	return match_xattrs(from, to, true, spared);
}

/* --- errors --- */

/* The calls that clean up after an error replace errno and raftfs_reason(). */
static _Thread_local struct {
	enum rfs_err err;
	bool is_whole; /* the text stands for the error, not beside it */
	char text[512];
} cause;

enum rfs_err handle_refuse(enum rfs_err err, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(cause.text, sizeof(cause.text), format, args);
	va_end(args);
	cause.err = err;
	cause.is_whole = true;
	return err;
}

enum rfs_err handle_error_of_host(void)
{
	const enum rfs_err err = rfs_err_from_errno(errno);

	return handle_refuse(err != RFS_ERR_OK ? err : RFS_ERR_IO, "%s",
			     strerror(errno));
}

enum rfs_err handle_error_of_cluster(enum rfs_err err)
{
	if (err != RFS_ERR_OK) {
		handle_refuse(err, "%s", raftfs_reason());
		cause.is_whole = false;
	}
	return err;
}

const char *handle_take_cause(enum rfs_err err)
{
	const bool is_known = cause.err == err;

	cause.err = RFS_ERR_OK;
	if (is_known && cause.is_whole)
		return cause.text;
	session_set_reason(is_known ? cause.text : "");
	return NULL;
}
