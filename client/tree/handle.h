/* An open file or directory, of this host or of the cluster.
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
	HANDLE_LOOK, /* attributes, a link's target, a directory's names */
	HANDLE_READ,
	HANDLE_WRITE,
};

/* Some stretches of a file, in order, with their data. */
struct handle_data {
	const uint8_t
		*bytes; /* the byte at parts[0].start, and those after it */
	const struct raftfs_stretch *parts;
	size_t count;
};

/* Each side of a copy implements these. Unless stated, an operation behaves as
 * the function of raftfs.h with that name. */
struct handle_ops {
	/* `seen`, if not NULL, is what a listing said of the name. The handle
	 * has that type then, or the result is STALE. */
	enum rfs_err (*open)(const struct handle *dir, const char *name,
			     const struct raftfs_attr *seen,
			     enum handle_use use, struct handle *file);
	void (*close)(struct handle *file);
	enum rfs_err (*list)(const struct handle *dir, struct listing *listing);

	/* Make and open a file of the type in as->mode. EXIST if the name is
	 * taken. With no name, it makes a regular file that disappears with its
	 * handle unless link() names it, or fails with NOTSUP. On this host,
	 * owner and times are ignored. */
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
	/* Without a value the attribute is removed. */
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
	/* Report the errors that close(2) would; sync() is fsync(2). */
	enum rfs_err (*flush)(const struct handle *file);
	enum rfs_err (*sync)(const struct handle *file);
};

/* An inode of the cluster. It needs no handle_close(). Only attr->ino is
 * needed for a directory in which names are made. */
struct handle handle_of_inode(struct raftfs *fs, struct raftfs_who who,
			      const struct raftfs_attr *attr);

/* Opens the directory at which a path starts; on this host if fs is NULL. */
RFS_MUST_USE enum rfs_err handle_open_start(struct raftfs *fs, bool is_absolute,
					    struct handle *dir);

/* A stream for a copy of the descriptor, such as standard input. */
RFS_MUST_USE enum rfs_err handle_open_stream(int fd, struct handle *file);

/* Whether the links in this directory are the kernel's, as in /proc/self/fd.
 * Their text need not be a path; only handle_open_through() follows them. */
bool handle_is_of_proc(const struct handle *dir);
RFS_MUST_USE enum rfs_err handle_open_through(const struct handle *dir,
					      const char *name,
					      struct handle *file);

/* Opens a stream on a file of this host that was opened with HANDLE_LOOK. */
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

/* Whether both are one inode, also if one is seen through a mount. */
bool handle_is_same(const struct handle *a, const struct handle *b);

/* Give a file of the cluster this owner, mode and times, where file->attr
 * differs. A new owner removes capabilities, so set extended attributes
 * afterwards. */
RFS_MUST_USE enum rfs_err handle_match_attr(struct handle *file,
					    const struct raftfs_attr *want);

/* Give `to` the extended attributes of `from`, and no others. With
 * `keeps_privileges` false, the attributes that vouch for the content, such as
 * capabilities, are left out. */
RFS_MUST_USE enum rfs_err handle_match_xattrs(const struct handle *from,
					      const struct handle *to,
					      bool keeps_privileges);

/* --- errors: each thread remembers the cause of its last one --- */

/* Each returns the error, for the caller to pass on. */
enum rfs_err handle_error_of_host(void); /* reads errno */
enum rfs_err handle_error_of_cluster(enum rfs_err err);
enum rfs_err handle_refuse(enum rfs_err err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Returns a text to print instead of the error's own. If it returns NULL,
 * raftfs_reason() has any further details. */
const char *handle_take_cause(enum rfs_err err);

#endif
