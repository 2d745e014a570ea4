/* Reading the state: lookups, listings, the map of a file, the digest.
 *
 * Every call reads one state, in a transaction that the host began, usually a
 * read transaction. The host must first make sure that this state is fresh
 * enough, by a lease or a read index.
 *
 * NOENT, NOTDIR and similar errors have their POSIX meaning. CORRUPT or the
 * engine's own error means that the state cannot be read. Results are written
 * only on RFS_ERR_OK.
 *
 * A callback that returns false ends the walk, and the call returns OK. Names
 * and data are valid only inside the callback. It may call query_getattr,
 * query_lookup, query_readlink, query_getxattr and query_session on the same
 * transaction, but may start no other walk.
 */
#ifndef RAFTFS_STORAGED_CORE_QUERY_H
#define RAFTFS_STORAGED_CORE_QUERY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/filetime.h"
#include "storaged/core/machine.h"

/* The last applied entry, and the totals of the state. All zero for an empty
 * state. */
struct query_state {
	uint64_t applied_index;
	/* The Raft term of that entry. Its clock epoch and timestamp follow. */
	uint64_t term;
	uint64_t epoch;
	int64_t ts_ns;
	/* converts timestamps to the time that users see, as of ts_ns */
	struct filetime filetime;
	/* includes inodes that have no name but are still open */
	uint64_t inode_count;
	uint64_t chunk_count;
	/* total size of the chunks in use, including their unused parts */
	uint64_t chunk_bytes;
	uint64_t session_count;
	/* Number of items of cleanup that are left, such as deleted files whose
	 * records are not all removed. The unlinked inodes that wait for
	 * cleanup together count as one item. Each log entry removes a few
	 * records, and a NOOP removes many more. So an idle leader may propose
	 * COMMAND_NOOP while this is not 0. */
	uint64_t trash_count;
	/* The time at which the next kept past state expires, so that a NOOP
	 * has cleanup to do; 0 if none will expire. */
	int64_t history_work_ns;
};
RFS_MUST_USE enum rfs_err query_state(struct kv *kv,
				      struct query_state *state);

/* Gets an inode's attributes. It also finds an inode that is unlinked but still
 * open somewhere. */
RFS_MUST_USE enum rfs_err query_getattr(struct kv *kv, uint64_t ino,
					struct inode *attr);

/* Looks a name up in the directory `parent`, and gets its inode's attributes.
 * It accepts "." and ".."; the root is its own parent. Errors: NOENT, NOTDIR,
 * NAMETOOLONG, INVALID. */
RFS_MUST_USE enum rfs_err query_lookup(struct kv *kv, uint64_t parent,
				       struct bytes name, struct inode *attr);

/* *target is valid as long as the transaction is not written to.
 * INVALID: not a symbolic link. */
RFS_MUST_USE enum rfs_err query_readlink(struct kv *kv, uint64_t ino,
					 struct bytes *target);

/* Cookies below this value are reserved for the caller, for "." and "..". */
#define QUERY_COOKIE_FIRST 16u

struct query_name {
	uint64_t ino;
	uint32_t mode; /* the type bits only */
	uint64_t cookie; /* pass it to continue after this name */
	struct bytes name;
};

/* List a directory's names after `cookie`, in the order they were made, without
 * "." and "..". A cookie below QUERY_COOKIE_FIRST starts at the beginning. A
 * name that exists during the whole listing is given exactly once, whatever
 * else is created, renamed or unlinked meanwhile. *end is true if the last name
 * was given. Errors: NOENT, NOTDIR. */
RFS_MUST_USE enum rfs_err
query_readdir(struct kv *kv, uint64_t ino, uint64_t cookie,
	      bool (*each)(void *ctx, const struct query_name *name), void *ctx,
	      bool *end);

/* A range of a file. If `chunk` is 0, the range is a hole and reads as
 * zeros. */
struct query_extent {
	uint64_t offset; /* in the file */
	uint64_t length; /* > 0 */
	uint64_t chunk;
	uint32_t chunk_bytes; /* of the whole chunk */
	uint32_t chunk_offset; /* where the range starts in the chunk */
	uint8_t sha256[COMMAND_HASH_BYTES]; /* of the whole chunk */
};

/* List the extents and holes of [offset, offset + length) of a regular file, in
 * order and without gaps. The list stops at the end of the file, so it is empty
 * if offset is past the end. Errors: NOENT, ISDIR, and INVALID for any other
 * file that is not regular. */
RFS_MUST_USE enum rfs_err
query_map(struct kv *kv, uint64_t ino, uint64_t offset, uint64_t length,
	  bool (*each)(void *ctx, const struct query_extent *extent),
	  void *ctx);

/* *value is valid as long as the transaction is not written to. NOENT: no such
 * inode; NODATA: no such attribute. */
RFS_MUST_USE enum rfs_err query_getxattr(struct kv *kv, uint64_t ino,
					 struct bytes name,
					 struct bytes *value);
RFS_MUST_USE enum rfs_err
query_listxattr(struct kv *kv, uint64_t ino,
		bool (*each)(void *ctx, struct bytes name), void *ctx);

/* What the state says about a chunk id. A node may delete an UNKNOWN chunk once
 * a checkpoint of this state is durable, as with machine_effects.freed. */
enum query_chunk_state {
	/* No file uses the chunk id, and none ever will. */
	QUERY_CHUNK_UNKNOWN = 0,
	/* The id was handed out to a node, and a log entry may still add the
	 * chunk to a file. Keep data that arrives for it. */
	QUERY_CHUNK_GRANTED = 1,
	QUERY_CHUNK_USED = 2,
};
struct query_chunk {
	enum query_chunk_state state;
	/* Number of extents of present files that use the chunk. This and the
	 * next fields are set only for a USED chunk. */
	uint32_t refs;
	/* number of old extents, kept for past states (undo.h), that use it */
	uint32_t kept;
	uint32_t bytes;
	uint8_t sha256[COMMAND_HASH_BYTES];
};
RFS_MUST_USE enum rfs_err query_chunk(struct kv *kv, uint64_t chunk,
				      struct query_chunk *answer);

/* Calls `each` for every chunk in use whose id is at least `from`, in ascending
 * order. The scrub and the fetching of missing chunks use this. */
RFS_MUST_USE enum rfs_err
query_chunks(struct kv *kv, uint64_t from,
	     bool (*each)(void *ctx, uint64_t chunk,
			  const struct query_chunk *chunk_state),
	     void *ctx);

struct query_session {
	uint64_t session;
	uint32_t node;
	int64_t opened_ts_ns;
	int64_t renewed_ts_ns;
	int64_t lease_ns;
	struct bytes label;
};
RFS_MUST_USE enum rfs_err
query_sessions(struct kv *kv,
	       bool (*each)(void *ctx, const struct query_session *session),
	       void *ctx);
/* Returns NO_SESSION for an unknown session. answer->label is valid as long as
 * the transaction is not written to. */
RFS_MUST_USE enum rfs_err query_session(struct kv *kv, uint64_t session,
					struct query_session *answer);

/* Some sessions open files without telling the cluster. When a file loses its
 * last name, such a session must say whether it has the file open
 * (orphan_acks.h). Gets the log index up to which the session has done so.
 * Returns NOENT for any other kind of session. */
RFS_MUST_USE enum rfs_err query_settled(struct kv *kv, uint64_t session,
					uint64_t *index);

/* query_orphans() lists inodes that have lost their last name, but are kept
 * because some session has not yet said whether it has them open
 * (orphan_acks.h). It lists those that lost the name after the log index
 * `after`, in log order. */
struct query_orphan {
	uint64_t index; /* the entry that removed its last name */
	uint64_t ino;
};
RFS_MUST_USE enum rfs_err
query_orphans(struct kv *kv, uint64_t after,
	      bool (*each)(void *ctx, const struct query_orphan *orphan),
	      void *ctx);

struct query_grant {
	uint64_t first;
	uint32_t count;
	/* how many of the range's chunk ids log entries have used */
	uint32_t used;
	uint32_t node;
	int64_t ts_ns;
};
RFS_MUST_USE enum rfs_err
query_grants(struct kv *kv,
	     bool (*each)(void *ctx, const struct query_grant *grant),
	     void *ctx);

/* Feed the whole replicated state to the host's hash function, in key order.
 * For each record, it gets the lengths of key and value (u32, little-endian),
 * then the key and the value. At the same applied index all nodes get the same
 * hash, unless a state is wrong. */
RFS_MUST_USE enum rfs_err
query_digest(struct kv *kv,
	     void (*update)(void *ctx, const void *data, size_t bytes),
	     void *ctx);

#endif
