/* Changes that only the mount and raftfs(1) make. */
#ifndef RAFTFS_CLIENT_LIB_CHANGE_H
#define RAFTFS_CLIENT_LIB_CHANGE_H

#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "common/bytes.h"
#include "proto/files.pb-c.h"

/* Attributes that are set after a write. */
struct change_set {
	struct raftfs_who who;
	struct raftfs_attr want;
	uint32_t set; /* as for raftfs_setattr(), without RAFTFS_SET_SIZE */
	bool by_descriptor; /* the caller has the file open for writing */
	/* as call.fence in core/call.h; only for change_setattr() */
	uint64_t fence;
};

struct change_range {
	uint64_t ino;
	uint64_t offset;
	uint64_t bytes;
	uint32_t flags;
};

/* raftfs_fallocate() and raftfs_copy_range() with the fence of call.h. */
RFS_MUST_USE enum rfs_err change_fallocate(struct raftfs *fs,
					   struct raftfs_who who,
					   const struct change_range *range,
					   uint64_t fence);
RFS_MUST_USE enum rfs_err change_copy(struct raftfs *fs, struct raftfs_who who,
				      const struct raftfs_copy *copy,
				      uint64_t fence, uint64_t *copied);

/* As raftfs_setattr(), and also with RAFTFS_SET_SIZE. */
RFS_MUST_USE enum rfs_err change_setattr(struct raftfs *fs, uint64_t ino,
					 const struct change_set *set,
					 struct raftfs_attr *attr);

/* change_accessed() records that up to CHANGE_ACCESSED_MAX inodes were read.
 * Each item is ino and version, as u64 little-endian. If the number of items is
 * odd, all of them may also have the time of the read. Only root may call
 * it. */
#define CHANGE_ACCESSED_MAX 60u
RFS_MUST_USE enum rfs_err change_accessed(struct raftfs *fs, const void *inodes,
					  size_t bytes);

/* OP_CREATE, OP_MKDIR, OP_MKNOD or OP_MAKE_UNNAMED (name: NULL) for a program
 * whose umask has removed the permissions `masked` from as->mode. If the
 * directory has a default ACL, the ACL applies instead of the umask. */
RFS_MUST_USE enum rfs_err change_make(struct raftfs *fs,
				      DistributedFs__FileOp op, uint64_t parent,
				      const char *name, uint32_t masked,
				      const struct raftfs_new *as,
				      struct raftfs_attr *attr);

/* raftfs_mkdir() for the directory of a new client: proto/client_dir.h. */
RFS_MUST_USE enum rfs_err
change_mkdir_as_root(struct raftfs *fs, uint64_t parent, const char *name,
		     const struct raftfs_new *as, struct raftfs_attr *attr);

/* A write of at most RAFTFS_WINDOW_BYTES, as COMMAND_WRITE_RANGES describes it.
 * An append may have RAFTFS_APPEND_BYTES_MAX: append.h. */
struct change_write {
	struct raftfs_who who;
	uint64_t ino;
	uint64_t offset;
	bool append;
	struct bytes data;
	struct bytes ranges; /* if empty, all data goes to one offset */
	/* The mtime that the write gives the file; 0 if it names none. */
	int64_t stamp_ns;
	/* Attributes to set after a plain write, in the same log entry. The
	 * write may have no data. It fails with INVALID if the user is not
	 * root. */
	struct change_set set;

	/* The next three fields become fence, saved and persists of struct
	 * call. */
	uint64_t session;
	struct saved_call *saved;
	bool persists;
	bool is_retry;
	/* write(2) has accepted the data within the room that a node had named,
	 * so no quota may refuse it (Q10). */
	bool is_accepted;
	/* No program waits for this write yet. If it fills a window, the node
	 * may hold it back to commit it with others, until
	 * change_await_stream(). */
	bool streams;
	/* The next write follows at once, so the node may hold back a write of
	 * any size. */
	bool is_followed;
	bool is_synced; /* a program waits until the write is durable */
	/* The most writes that the sender keeps in flight; 0 if it does not
	 * say. */
	uint32_t width;
};

static inline bool change_write_is_plain(const struct change_write *write)
{
	return write->ranges.bytes == 0 && write->stamp_ns == 0;
}

/* As raftfs_write_begin(). Data and ranges must stay until raftfs_write_end().
 */
struct raftfs_pending *change_write_begin(struct raftfs *fs,
					  const struct change_write *write);

/* As raftfs_write_end(), in the context of fs. */
enum rfs_err change_write_end(struct raftfs *fs,
			      struct raftfs_pending *pending);

/* A stream needs this many writes in flight: a group of 64 that the node
 * commits together, and further writes that keep the links busy meanwhile. */
#define CHANGE_STREAM_WIDTH 72u

/* Tells the node that a program waits for the writes of this file that are in
 * flight. Never waits. */
void change_await_stream(struct raftfs *fs, uint64_t ino);

/* Is the outcome here? Never waits. */
bool change_write_has_ended(const struct raftfs_pending *pending);

/* Lengthens the time limit. */
void change_write_extend(struct raftfs_pending *pending, int64_t by_ns);

/* Begins the write and waits for its end. The deposits of a large append are
 * sent again if the cluster asks for that. */
RFS_MUST_USE enum rfs_err change_write_run(struct raftfs *fs,
					   const struct change_write *write);

/* Returns false if the write failed before it was sent. */
bool change_write_has_left(const struct raftfs_pending *pending);

/* As channel_try_end(). raftfs_write_end() must follow in any case. */
bool change_write_try_end(struct raftfs_pending *pending);

#endif
