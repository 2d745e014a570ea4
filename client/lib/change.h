/* Functions that change files, beyond the public ones of raftfs.h. Only the
 * mount and raftfs(1) use them. */
#ifndef RAFTFS_CLIENT_LIB_CHANGE_H
#define RAFTFS_CLIENT_LIB_CHANGE_H

#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "common/bytes.h"
#include "proto/files.pb-c.h"

/* Attributes to set, by change_setattr() or together with a write. */
struct change_set {
	struct raftfs_who who;
	struct raftfs_attr want;
	/* Which fields of `want` to set: bits of enum raftfs_set. With a write,
	 * RAFTFS_SET_SIZE is not allowed. */
	uint32_t set;
	bool by_descriptor; /* the caller has the file open for writing */
	/* If not 0, the id of a session: the change takes effect only while
	 * that session lasts. Only change_setattr() uses this field. */
	uint64_t fence;
};

struct change_range {
	uint64_t ino;
	uint64_t offset;
	uint64_t bytes;
	uint32_t flags;
};

/* Like raftfs_fallocate() and raftfs_copy_range(). If `fence` is not 0, the
 * change takes effect only while that session lasts. */
RFS_MUST_USE enum rfs_err change_fallocate(struct raftfs *fs,
					   struct raftfs_who who,
					   const struct change_range *range,
					   uint64_t fence);
RFS_MUST_USE enum rfs_err change_copy(struct raftfs *fs, struct raftfs_who who,
				      const struct raftfs_copy *copy,
				      uint64_t fence, uint64_t *copied);

/* Sets the attributes in *set, like raftfs_setattr(). set->set may include
 * RAFTFS_SET_SIZE. */
RFS_MUST_USE enum rfs_err change_setattr(struct raftfs *fs, uint64_t ino,
					 const struct change_set *set,
					 struct raftfs_attr *attr);

/* change_accessed() records that up to CHANGE_ACCESSED_MAX inodes were read,
 * for their atime. `inodes` has one of two formats, both of little-endian u64.
 * In the first, each item is an inode number and a version. In the second, each
 * item also has the time of the read, and the number of items must be odd. Only
 * root may call the function. */
#define CHANGE_ACCESSED_MAX 60u
RFS_MUST_USE enum rfs_err change_accessed(struct raftfs *fs, const void *inodes,
					  size_t bytes);

/* Creates a file with OP_CREATE, OP_MKDIR, OP_MKNOD or OP_MAKE_UNNAMED; for the
 * last, `name` is NULL. `masked` has the permission bits that the program's
 * umask has removed from as->mode. If the directory has a default ACL, the ACL
 * applies instead of the umask. */
RFS_MUST_USE enum rfs_err change_make(struct raftfs *fs,
				      DistributedFs__FileOp op, uint64_t parent,
				      const char *name, uint32_t masked,
				      const struct raftfs_new *as,
				      struct raftfs_attr *attr);

/* Creates the directory that is exported to a new remote client. Unlike
 * raftfs_mkdir(), it gives a member of the daemons' Unix group the rights of
 * root (proto/client_dir.h). */
RFS_MUST_USE enum rfs_err
change_mkdir_as_root(struct raftfs *fs, uint64_t parent, const char *name,
		     const struct raftfs_new *as, struct raftfs_attr *attr);

/* One write of at most RAFTFS_WINDOW_BYTES; COMMAND_WRITE_RANGES describes its
 * format in the log. An append may have up to RAFTFS_APPEND_BYTES_MAX
 * (append.h). */
struct change_write {
	struct raftfs_who who;
	uint64_t ino;
	uint64_t offset;
	bool append;
	struct bytes data;
	/* The file ranges over which `data` is spread. If empty, all data goes
	 * to `offset`. */
	struct bytes ranges;
	/* The mtime that the write gives the file; 0 if it names none. */
	int64_t stamp_ns;
	/* Attributes to set after the write, in the same log entry. If any are
	 * set, `ranges` must be empty and stamp_ns must be 0; `data` may be
	 * empty. The request then fails with INVALID if the user is not root.
	 */
	struct change_set set;

	/* If `session` is not 0, the write takes effect only while that session
	 * lasts. `saved`, if not NULL, records the write's progress for
	 * recovery after a crash. With `persists`, a write that is in flight
	 * does not fail at its time limit, but goes on waiting for its answer.
	 */
	uint64_t session;
	struct saved_call *saved;
	bool persists;
	bool is_retry;
	/* True if write(2) has already returned success for this data, because
	 * a node had reported enough free quota. The cluster must then not
	 * refuse the write, even if it exceeds a quota (Q10). */
	bool is_accepted;
	/* The data comes from a mapping, and may overdraw a quota (Q14). */
	bool is_mapped;
	/* If not 0, the write fails with CHANGED if the file has changed after
	 * this version, other than by this session's writes that name the same
	 * version (Q12). */
	uint64_t base_version;
	/* The write has no data. It records that data of a mapping is lost. */
	bool marks_loss;
	/* True if no program waits for this write yet. If the write also has
	 * the full size of RAFTFS_WINDOW_BYTES, the node may delay it, to
	 * commit it together with later writes. change_await_stream() ends that
	 * delay. */
	bool streams;
	/* The next write follows at once. So the node may delay this write,
	 * whatever its size, to commit both together. */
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

/* Starts a write without waiting, like raftfs_write_begin(). write->data and
 * write->ranges must stay valid until raftfs_write_end(). */
struct raftfs_pending *change_write_begin(struct raftfs *fs,
					  const struct change_write *write);

/* Waits for a write, frees `pending` and returns the result, like
 * raftfs_write_end(). The wait uses `fs`, and not the handle that began the
 * write. */
enum rfs_err change_write_end(struct raftfs *fs,
			      struct raftfs_pending *pending);

/* How many writes a fast sequential writer keeps in flight. The node commits 64
 * of them together; the others keep the network busy meanwhile. */
#define CHANGE_STREAM_WIDTH 72u

/* A node may delay writes, to commit many together. This function tells the
 * node that a program now waits for this file's writes, so that the node
 * commits them at once. Never blocks. */
void change_await_stream(struct raftfs *fs, uint64_t ino);

/* Returns true if the write's outcome is known. Never blocks. */
bool change_write_has_ended(const struct raftfs_pending *pending);

/* Extends the write's time limit by by_ns. */
void change_write_extend(struct raftfs_pending *pending, int64_t by_ns);

/* Begins the write and waits for its end. A large append sends its data in
 * advance (append.h), and sends it again if the cluster has dropped it. */
RFS_MUST_USE enum rfs_err change_write_run(struct raftfs *fs,
					   const struct change_write *write);

/* Returns false if the write failed before it was sent. */
bool change_write_has_left(const struct raftfs_pending *pending);

/* Waits a short time (about CHANNEL_ASK_NS) for the answer to a write that does
 * not end at its time limit (change_write.persists). Returns false if the write
 * is still in flight. raftfs_write_end() must follow in any case. */
bool change_write_try_end(struct raftfs_pending *pending);

#endif
