/* A handle is an open file or directory, either on this host or in the cluster.
 * Commands that copy files use the same operations for both.
 *
 * A handle stays with its inode, whatever happens to the names that led to it.
 * Every operation takes one name in an open directory, and none follows a
 * symbolic link. place.h turns paths into handles.
 *
 * Any thread may use a handle; only set() and refresh() change it. Results are
 * written only on RFS_ERR_OK. handle_take_cause() explains errors.
 */
#ifndef RAFTFS_CLIENT_TREE_HANDLE_H
#define RAFTFS_CLIENT_TREE_HANDLE_H

#include "client/tree/listing.h"
#include "client/lib/raftfs.h"

struct handle {
	const struct handle_ops *ops; /* NULL if not open */
	struct raftfs_who who;
	struct raftfs_attr attr;
	struct raftfs *fs; /* NULL for a file of this host */
	bool is_pinned;
	/* If set, write() queues its data in this pipeline. */
	struct pipeline *pipeline;
	/* Only for a file of this host: */
	int fd;
	uint64_t dev;
	/* The file is read or written in order; offsets are ignored. */
	bool is_stream;
};

enum handle_use {
	/* only to read attributes, a link's target, or a directory's names */
	HANDLE_LOOK,
	HANDLE_READ,
	HANDLE_WRITE,
};

/* Some byte ranges of a file, in order, with their data. */
struct handle_data {
	const uint8_t
		*bytes; /* The file's content from offset parts[0].start on. */
	const struct raftfs_stretch *parts;
	size_t count;
};

/* The operations on a handle. They are implemented for files of this host and
 * for files of the cluster. Unless stated, an operation behaves as the function
 * of raftfs.h with that name. */
struct handle_ops {
	/* Opens `name` in `dir`. `seen`, if not NULL, has the attributes that a
	 * directory listing gave for the name. The result is then STALE unless
	 * the file still has that type. */
	enum rfs_err (*open)(const struct handle *dir, const char *name,
			     const struct raftfs_attr *seen,
			     enum handle_use use, struct handle *file);
	void (*close)(struct handle *file);
	enum rfs_err (*list)(const struct handle *dir, struct listing *listing);

	/* Creates and opens a file of the type in as->mode. Returns EXIST if
	 * the name is taken. Without a name, it creates a regular file that
	 * disappears with its handle unless link() names it; NOTSUP if that is
	 * not possible. For a file of this host, the owner and times in `as`
	 * are ignored. */
	enum rfs_err (*make)(const struct handle *dir, const char *name,
			     const struct raftfs_new *as,
			     const char *link_target, struct handle *file);
	enum rfs_err (*link)(const struct handle *file,
			     const struct handle *dir, const char *name);
	enum rfs_err (*rename)(const struct handle *dir, const char *name,
			       const char *new_name, bool replaces);
	enum rfs_err (*remove)(const struct handle *dir, const char *name,
			       bool is_dir);

	enum rfs_err (*refresh)(struct handle *file); /* reads attr again */
	enum rfs_err (*set)(struct handle *file, const struct raftfs_attr *want,
			    uint32_t set);
	enum rfs_err (*may_write)(const struct handle *dir, const char *name,
				  const struct handle *file);
	enum rfs_err (*readlink)(const struct handle *link, char **target);
	enum rfs_err (*listxattr)(const struct handle *file, char *names,
				  size_t bytes, size_t *got);
	enum rfs_err (*getxattr)(const struct handle *file, const char *name,
				 void *value, size_t bytes, size_t *got);
	/* Sets an extended attribute, or removes it if `value` is NULL. */
	enum rfs_err (*setxattr)(const struct handle *file, const char *name,
				 const void *value, size_t bytes);

	enum rfs_err (*map)(const struct handle *file,
			    struct raftfs_stretch **list, size_t *count);
	enum rfs_err (*read)(const struct handle *file, uint64_t offset,
			     void *data, size_t bytes, size_t *got);
	enum rfs_err (*write)(const struct handle *file,
			      const struct handle_data *data);
	/* Fail now if there is no room to give `file` the data of `from`. */
	enum rfs_err (*reserve)(const struct handle *file,
				const struct handle *from);
	/* Makes a range a hole. After NOTSUP the caller writes zeros
	 * instead. */
	enum rfs_err (*punch)(const struct handle *file,
			      struct raftfs_stretch stretch);
	/* flush() reports the write errors that close(2) would report. sync()
	 * is like fsync(2). */
	enum rfs_err (*flush)(const struct handle *file);
	enum rfs_err (*sync)(const struct handle *file);
};

/* Returns a handle for an inode of the cluster; it needs no handle_close(). If
 * it only serves as a directory in which names are created, attr->ino is the
 * only attribute needed. */
struct handle handle_of_inode(struct raftfs *fs, struct raftfs_who who,
			      const struct raftfs_attr *attr);

/* Opens the directory at which a path starts; on this host if fs is NULL. */
RFS_MUST_USE enum rfs_err handle_open_start(struct raftfs *fs, bool is_absolute,
					    struct handle *dir);

/* Duplicates a descriptor, such as standard input, and opens the copy as a
 * handle that is read or written in order. */
RFS_MUST_USE enum rfs_err handle_open_stream(int fd, struct handle *file);

/* Returns true if the symbolic links in this directory are made by the kernel,
 * as in /proc/self/fd. Their text need not be a path; only
 * handle_open_through() follows them. */
bool handle_is_of_proc(const struct handle *dir);
RFS_MUST_USE enum rfs_err handle_open_through(const struct handle *dir,
					      const char *name,
					      struct handle *file);

/* Opens a file of this host again, to read or write it in order. `file` was
 * opened with HANDLE_LOOK, which gives no access to the content. */
RFS_MUST_USE enum rfs_err handle_reopen(const struct handle *file,
					enum handle_use use,
					struct handle *stream);

/* A second handle for the same inode. */
RFS_MUST_USE enum rfs_err handle_copy(const struct handle *file,
				      struct handle *copy);

/* A handle that is not open is allowed. */
void handle_close(struct handle *file);

static inline bool handle_is_open(const struct handle *file)
{
	return file->ops != NULL;
}

/* Returns true if both handles refer to the same inode, also if one reaches it
 * through a raftfs mount. */
bool handle_is_same(const struct handle *a, const struct handle *b);

/* Returns false if `top` is certainly neither `dir` nor a directory above it.
 * Both are open. Asks nothing of the cluster. */
bool handle_may_meet(const struct handle *dir, const struct handle *top);

/* Gives a file of the cluster the owner, mode and times of *want, where
 * file->attr differs. A change of owner removes capabilities, so set extended
 * attributes afterwards. */
RFS_MUST_USE enum rfs_err handle_match_attr(struct handle *file,
					    const struct raftfs_attr *want);

/* Gives `to` the extended attributes of `from`, and no others. If
 * `keeps_privileges` is false, attributes that are valid only for the file's
 * present content, such as capabilities, are left out. */
RFS_MUST_USE enum rfs_err handle_match_xattrs(const struct handle *from,
					      const struct handle *to,
					      bool keeps_privileges);

/* The same with all privileges, but the attribute `spared` is left alone. */
RFS_MUST_USE enum rfs_err handle_match_xattrs_but(const struct handle *from,
						  const struct handle *to,
						  const char *spared);

/* --- errors: each thread remembers the cause of its last one --- */

/* These three record the cause of an error for handle_take_cause(). Each
 * returns the error, for the caller to pass on. */
enum rfs_err handle_error_of_host(void); /* reads errno */
enum rfs_err handle_error_of_cluster(enum rfs_err err);
enum rfs_err handle_refuse(enum rfs_err err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Returns the recorded cause of this thread's last error, to be printed instead
 * of the generic text for `err`. If it returns NULL, raftfs_reason() has any
 * further details. */
const char *handle_take_cause(enum rfs_err err);

#endif
