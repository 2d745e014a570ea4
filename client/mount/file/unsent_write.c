/* Each file is made under a temporary name, and gets its names when it is
 * whole. No path is resolved through a saved name without O_NOFOLLOW. Functions
 * return an errno, or 0. */
#include "client/mount/file/unsent_write.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "client/mount/file/unsent_script.h"
#include "common/list.h"
#include "common/os/log.h"
#include "common/units.h"

#define WHOLE	  "files"
#define PARTIAL	  "partial"
#define MARKER	  "INCOMPLETE"
#define TEMPORARY "INCOMPLETE.tmp"

/* The cluster's part of a larger file is not worth its time and space. */
#define FETCH_BYTES_MAX (1024 * MIB)

static int outcome(int result)
{
	return result >= 0 ? 0 : errno;
}

static void keep_first(int *eno, int next)
{
	if (*eno == 0)
		*eno = next;
}

/* Makes the directory below `top` if it is missing. -1: see errno. */
static int open_dir(int fd, const char *top, const struct unsent_inode *dir)
{
	const char *name = dir->names != NULL ? dir->names->text : top;
	const int parent = dir->names != NULL
				   ? open_dir(fd, top, dir->names->dir)
				   : fcntl(fd, F_DUPFD_CLOEXEC, 0);

	if (parent < 0)
		return -1;
	const int opened = mkdirat(parent, name, 0700) == 0 || errno == EEXIST
				   ? openat(parent, name,
					    O_RDONLY | O_DIRECTORY |
						    O_NOFOLLOW | O_CLOEXEC)
				   : -1;
	const int eno = errno;

	close(parent);
	errno = eno;
	return opened;
}

/* --- attributes: a user's mount or the local disk may refuse each --- */

static struct timespec timespec_of(int64_t ns)
{
	const int64_t rest = (ns % NS_PER_SEC + NS_PER_SEC) % NS_PER_SEC;

	return (struct timespec){ns / NS_PER_SEC - (ns % NS_PER_SEC < 0), rest};
}

/* An empty one removes the ACL that the local directory may have given. */
static bool set_acl(const char *path, const char *name, struct bytes acl)
{
	if (acl.bytes > 0)
		return lsetxattr(path, name, acl.data, acl.bytes, 0) == 0;
	(void)lremovexattr(path, name);
	return true;
}

/* Returns false if the copy lacks its access ACL. */
static bool set_xattrs(int dir_fd, const char *file,
		       const struct unsent_inode *inode)
{
	const struct unsent_step *step;
	char name[XATTR_NAME_MAX + 1], path[NAME_MAX + 32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", dir_fd, file);
	bool has_acl = set_acl(path, UNSENT_ACCESS_ACL, inode->access_acl);

	(void)set_acl(path, UNSENT_DEFAULT_ACL, inode->default_acl);
	DL_FOREACH (inode->steps, step) {
		if (step->name.bytes == 0)
			continue;
		snprintf(name, sizeof(name), "%.*s", (int)step->name.bytes,
			 (const char *)step->name.data);
		if (step->kind != UNSENT_SET_XATTR)
			(void)lremovexattr(path, name);
		else if (lsetxattr(path, name, step->data.data,
				   step->data.bytes, 0) != 0 &&
			 strcmp(name, UNSENT_ACCESS_ACL) == 0)
			has_acl = false;
	}
	return has_acl;
}

/* An inode with unknown attributes stays private. */
static void set_attributes(int dir_fd, const char *name,
			   const struct unsent_inode *inode)
{
	const struct raftfs_attr *attr = &inode->attr;
	const bool is_known = inode->is_new || inode->is_found;
	const bool is_owned = fchownat(dir_fd, name, attr->uid, attr->gid,
				       AT_SYMLINK_NOFOLLOW) == 0;
	mode_t mode = attr->mode & (is_owned ? 07777 : 01777);
	const bool has_mode =
		(is_known || inode->set_mask & COMMAND_SET_MODE) &&
		!S_ISLNK(attr->mode);
	struct timespec times[2] = {timespec_of(attr->atime_ns),
				    timespec_of(attr->mtime_ns)};

	/* Extended attributes need the permission to write. */
	const bool takes_modes =
		has_mode && fchmodat(dir_fd, name, mode | S_IWUSR, 0) == 0;

	if (!set_xattrs(dir_fd, name, inode)) {
		mode &= ~(mode_t)(S_IRWXG | S_IRWXO);
		log_warn("the saved copy of inode %" PRIu64
			 " lacks its ACL, and is private",
			 inode->ino);
	}
	if (has_mode && (!takes_modes || fchmodat(dir_fd, name, mode, 0) != 0))
		log_warn("the saved copy of inode %" PRIu64
			 " lacks its mode %04o",
			 inode->ino, (unsigned)mode);
	if (!is_known)
		times[0].tv_nsec = UTIME_OMIT;
	if (is_known || (inode->set_mask & COMMAND_SET_MTIME))
		(void)utimensat(dir_fd, name, times, AT_SYMLINK_NOFOLLOW);
}

/* --- files --- */

static int write_at(int fd, struct bytes data, uint64_t offset)
{
	for (size_t done = 0; done < data.bytes;) {
		const ssize_t bytes =
			pwrite(fd, data.data + done, data.bytes - done,
			       (off_t)(offset + done));

		if (bytes < 0 && errno != EINTR)
			return errno;
		done += (size_t)MAX(bytes, 0);
	}
	return 0;
}

static uint64_t base_bytes(const struct unsent_inode *inode)
{
	return MIN(inode->kept_bytes, inode->in_cluster.size);
}

/* The content that the cluster has. Zeros stay holes. */
static int fetch_base(struct unsent_tree *tree,
		      const struct unsent_inode *inode, int fd)
{
	const uint64_t end = base_bytes(inode);
	uint8_t *data = malloc(RAFTFS_WINDOW_BYTES);
	uint64_t at = 0;
	int eno = data != NULL ? 0 : ENOMEM;

	/* Even an empty file is read once, to see that it is unchanged. */
	while (eno == 0) {
		const size_t bytes = MIN(end - at, RAFTFS_WINDOW_BYTES);

		if (!unsent_tree_read(tree, inode, at, data, bytes))
			eno = EIO;
		else if (bytes > 0 && (data[0] != 0 ||
				       memcmp(data, data + 1, bytes - 1) != 0))
			eno = write_at(fd, (struct bytes){data, bytes}, at);
		if ((at += bytes) == end)
			break;
	}
	free(data);
	return eno != 0 ? eno : outcome(ftruncate(fd, (off_t)end));
}

static int write_steps(int fd, const struct unsent_inode *inode)
{
	const struct unsent_step *step;
	int eno = 0;

	for (step = inode->steps; step != NULL && eno == 0; step = step->next)
		if (step->kind == UNSENT_RESIZE)
			eno = outcome(ftruncate(fd, (off_t)step->offset));
		else if (step->name.bytes == 0)
			eno = write_at(fd, step->data, step->offset);
	return eno;
}

static int make_special(int top_fd, const struct unsent_inode *inode)
{
	char target[PATH_MAX + 1];

	if (!S_ISLNK(inode->attr.mode))
		return outcome(mknodat(top_fd, TEMPORARY,
				       (inode->attr.mode & S_IFMT) | 0600,
				       inode->attr.rdev));
	snprintf(target, sizeof(target), "%.*s", (int)inode->target.bytes,
		 (const char *)inode->target.data);
	return outcome(symlinkat(target, top_fd, TEMPORARY));
}

/* `tree` is NULL unless the content begins with the cluster's. */
static int make_temporary(int top_fd, const struct unsent_inode *inode,
			  struct unsent_tree *tree)
{
	int fd = -1, eno;

	(void)unlinkat(top_fd, TEMPORARY, 0);
	if (S_ISREG(inode->attr.mode)) {
		fd = openat(top_fd, TEMPORARY,
			    O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		eno = outcome(fd);
		if (eno == 0 && tree != NULL)
			eno = fetch_base(tree, inode, fd);
		if (eno == 0)
			eno = write_steps(fd, inode);
		if (eno == 0 && tree != NULL)
			eno = outcome(fsync(fd));
	} else {
		eno = make_special(top_fd, inode);
	}
	if (eno == 0)
		set_attributes(top_fd, TEMPORARY, inode);
	if (fd >= 0)
		keep_first(&eno, outcome(close(fd)));
	return eno;
}

enum action {
	ACTION_UPDATE, /* the attributes; ENOENT */
	ACTION_LINK,   /* these two: the temporary file */
	ACTION_RENAME,
	ACTION_REMOVE,
};

static int act_in(int top_fd, int fd, const struct unsent_name *name,
		  enum action action)
{
	struct stat st;

	switch (action) {
	case ACTION_UPDATE:
		if (fstatat(fd, name->text, &st, AT_SYMLINK_NOFOLLOW) != 0)
			return errno;
		if ((st.st_mode ^ name->inode->attr.mode) & S_IFMT)
			return EEXIST;
		set_attributes(fd, name->text, name->inode);
		return 0;
	case ACTION_LINK:
		(void)unlinkat(fd, name->text, 0);
		return outcome(linkat(top_fd, TEMPORARY, fd, name->text, 0));
	case ACTION_RENAME:
		return outcome(renameat(top_fd, TEMPORARY, fd, name->text));
	default:
		return outcome(unlinkat(fd, name->text, 0));
	}
}

static int act(int top_fd, const char *top, const struct unsent_name *name,
	       enum action action)
{
	const int fd = open_dir(top_fd, top, name->dir);

	if (fd < 0)
		return errno;
	const int eno = act_in(top_fd, fd, name, action);

	close(fd);
	return eno;
}

/* The first name comes last, so it shows a later attempt that all is done. */
static int write_file(int top_fd, const char *top,
		      const struct unsent_inode *inode,
		      struct unsent_tree *tree)
{
	if (act(top_fd, top, inode->names, ACTION_UPDATE) == 0)
		return 0;
	int eno = make_temporary(top_fd, inode, tree);

	for (const struct unsent_name *name = inode->names->next;
	     name != NULL && eno == 0; name = name->next)
		eno = act(top_fd, top, name, ACTION_LINK);
	if (eno == 0)
		eno = act(top_fd, top, inode->names, ACTION_RENAME);
	if (eno != 0)
		(void)unlinkat(top_fd, TEMPORARY, 0);
	return eno;
}

static bool is_partial(const struct unsent_inode *inode)
{
	return inode->names != NULL && inode->has_data && inode->kept_bytes > 0;
}

static int write_inode(int top_fd, const struct unsent_inode *inode)
{
	if (inode->names == NULL || !(inode->is_new || inode->has_data))
		return 0;
	if (!S_ISDIR(inode->attr.mode))
		return write_file(top_fd, is_partial(inode) ? PARTIAL : WHOLE,
				  inode, NULL);
	const int fd = open_dir(top_fd, WHOLE, inode);

	return fd >= 0 ? outcome(close(fd)) : errno;
}

/* An append has its place only if the cluster's file ends there. */
static bool may_complete(int top_fd, const struct unsent_inode *inode)
{
	const struct unsent_step *step = inode->steps;
	struct statvfs disk;

	while (step != NULL && step->kind != UNSENT_APPEND)
		step = step->next;
	return is_partial(inode) && inode->is_found &&
	       (step == NULL || step->offset == inode->in_cluster.size) &&
	       fstatvfs(top_fd, &disk) == 0 &&
	       base_bytes(inode) <=
		       MIN(FETCH_BYTES_MAX, disk.f_bavail * disk.f_frsize / 2);
}

/* A failure loses nothing: the file stays partial. */
static void complete(struct unsent_tree *tree, int top_fd,
		     const struct unsent_inode *inode)
{
	const struct unsent_name *name;

	if (!may_complete(top_fd, inode) ||
	    write_file(top_fd, WHOLE, inode, tree) != 0 || syncfs(top_fd) != 0)
		return;
	DL_FOREACH (inode->names, name)
		(void)act(top_fd, PARTIAL, name, ACTION_REMOVE);
}

/* An earlier attempt may have lacked the file's name, or the proof that the
 * file is removed. */
static void drop_made_up(struct unsent_tree *tree, int top_fd,
			 const struct unsent_inode *inode)
{
	char name[32], path[64];

	snprintf(name, sizeof(name), UNSENT_MADE_UP_NAME, inode->ino);
	if (!inode->has_data || inode->is_new ||
	    unsent_tree_root_has(tree, name))
		return;
	snprintf(path, sizeof(path), WHOLE "/%s", name);
	(void)unlinkat(top_fd, path, 0);
	snprintf(path, sizeof(path), PARTIAL "/%s", name);
	(void)unlinkat(top_fd, path, 0);
}

/* --- the whole directory --- */

/* The deepest come first, because a mode may shut a user's mount out. */
static void finish_directories(const struct unsent_tree *tree, int top_fd)
{
	const struct unsent_inode *dir;
	size_t depth = 0;

	table_for_each (&tree->inodes, dir)
		depth = MAX(depth, unsent_tree_depth(dir));
	for (; depth > 0; depth--)
		table_for_each (&tree->inodes, dir) {
			if (!S_ISDIR(dir->attr.mode) ||
			    !(dir->is_new ||
			      (dir->has_saved && dir->is_found)) ||
			    unsent_tree_depth(dir) != depth)
				continue;
			(void)act(top_fd, WHOLE, dir->names, ACTION_UPDATE);
		}
}

/* `print` may be NULL. A failure leaves the text of an earlier attempt. */
static int write_text(const struct unsent_tree *tree, int top_fd,
		      const char *name,
		      void (*print)(const struct unsent_tree *tree, FILE *out))
{
	(void)unlinkat(top_fd, TEMPORARY, 0);
	const int fd = openat(top_fd, TEMPORARY,
			      O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	FILE *out = fd >= 0 ? fdopen(fd, "w") : NULL;
	int eno = out != NULL ? 0 : errno;

	if (out == NULL) {
		if (fd >= 0)
			close(fd);
		return eno;
	}
	if (print != NULL)
		print(tree, out);
	if (fflush(out) != 0 || ferror(out))
		eno = errno != 0 ? errno : EIO;
	keep_first(&eno, outcome(fclose(out)));
	return eno != 0 ? eno
			: outcome(renameat(top_fd, TEMPORARY, top_fd, name));
}

int unsent_write(const struct unsent_tree *tree, int fd)
{
	const struct unsent_inode *inode;
	const int whole_fd = open_dir(fd, WHOLE, tree->root);
	int eno = whole_fd >= 0 ? outcome(close(whole_fd)) : errno;

	keep_first(&eno, write_text(tree, fd, MARKER, NULL));
	keep_first(&eno, write_text(tree, fd, "removed-and-renamed.txt",
				    unsent_script_names));
	keep_first(&eno,
		   write_text(tree, fd, "restore.sh", unsent_script_restore));
	table_for_each (&tree->inodes, inode)
		keep_first(&eno, write_inode(fd, inode));
	keep_first(&eno, outcome(syncfs(fd)));
	return eno;
}

int unsent_write_finish(struct unsent_tree *tree, int fd)
{
	const struct unsent_inode *inode;

	table_for_each (&tree->inodes, inode) {
		complete(tree, fd, inode);
		drop_made_up(tree, fd, inode);
	}
	finish_directories(tree, fd);
	if (!mountstate->head.unsent.lacks_changes)
		(void)unlinkat(fd, MARKER, 0);
	return outcome(syncfs(fd));
}
