/* The only error type of raftfs. One list gives each error its code on the
 * wire, its errno and its text.
 *
 * Keep two kinds of failure apart. If an error says that the operation did not
 * happen, the caller may retry it freely. RFS_ERR_UNKNOWN says that the
 * operation may have happened, so a retry must use the same request id. */
#ifndef RAFTFS_COMMON_ERR_H
#define RAFTFS_COMMON_ERR_H

#include <errno.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The codes are sent to other programs: add new ones, but never change one.
 *      name         code errno         text                                 */
#define RFS_ERR_MAP(X)                                                         \
	X(OK, 0, 0, "success")                                                 \
	X(NOMEM, 1, ENOMEM, "out of memory")                                   \
	X(IO, 2, EIO, "storage I/O failed")                                    \
	X(CORRUPT, 3, EIO, "checksum or format mismatch")                      \
	X(FULL, 4, ENOSPC, "fixed capacity reached")                           \
	X(BUSY, 5, EAGAIN, "busy, try again")                                  \
	X(VERSION, 6, EPROTO, "layout or protocol version differs")            \
	X(NOT_LEADER, 7, EAGAIN, "this node is not the leader")                \
	X(UNKNOWN, 8, ETIMEDOUT, "outcome unknown: retry with the same id")    \
	X(INVALID, 9, EINVAL, "invalid argument or message")                   \
	X(NOENT, 10, ENOENT, "no such file or directory")                      \
	X(EXIST, 11, EEXIST, "already exists")                                 \
	X(NOTDIR, 12, ENOTDIR, "not a directory")                              \
	X(ISDIR, 13, EISDIR, "is a directory")                                 \
	X(NOTEMPTY, 14, ENOTEMPTY, "directory not empty")                      \
	X(PERM, 15, EPERM, "operation not permitted")                          \
	X(ACCESS, 16, EACCES, "permission denied")                             \
	X(NAMETOOLONG, 17, ENAMETOOLONG, "name too long")                      \
	X(NODATA, 18, ENODATA, "no such extended attribute")                   \
	X(LOOP, 19, ELOOP, "too many levels of symbolic links")                \
	X(FBIG, 20, EFBIG, "file too large")                                   \
	X(TIMEDOUT, 21, ETIMEDOUT, "timed out before anything was done")       \
	X(CLOSED, 22, ECONNRESET, "connection closed")                         \
	X(NO_QUORUM, 23, EHOSTUNREACH, "no leader, or no majority answers")    \
	X(RANGE, 24, ERANGE, "value or buffer out of range")                   \
	X(NOTSUP, 25, EOPNOTSUPP, "not supported")                             \
	X(STALE, 26, ESTALE, "the file of this handle no longer exists")       \
	X(MLINK, 27, EMLINK, "too many links")                                 \
	X(DENIED, 28, EACCES, "authentication failed")                         \
	X(NOSPC, 29, ENOSPC, "no space left on a majority of nodes")           \
	X(NO_SESSION, 30, ESTALE, "session expired: open a new one")           \
	X(NOT_WHOLE, 31, EAGAIN,                                               \
	  "this node is still fetching data from other nodes")                 \
	X(NOT_STORED, 32, EIO,                                                 \
	  "data stored beforehand is gone: store it again")                    \
	X(LIMIT, 33, EMFILE,                                                   \
	  "a limit of this user, or of all users, is reached")                 \
	X(DQUOT, 34, EDQUOT, "disk quota exceeded")                            \
	X(XDEV, 35, EXDEV, "this would cross the border of a quota")           \
	X(LOCKED, 40, EAGAIN, "locked by another process")                     \
	X(DEADLOCK, 41, EDEADLK,                                               \
	  "deadlock: the processes would wait for each other for ever")        \
	X(NO_LOCKS, 42, ENOLCK, "too many locks on this file")                 \
	X(HOLD_LOST, 50, EIO,                                                  \
	  "the cluster has taken back what this client held")                  \
	X(HELD, 51, EAGAIN, "held by another client, which is asked for it")   \
	X(CHANGED, 52, EIO, "another client has changed the file")             \
	X(FORGOTTEN, 90, ESTALE, "these changes are no longer recorded")       \
	X(ROFS, 100, EROFS, "read-only file system")                           \
	X(NOT_OWNER, 115, EIO, "this mount has lost its directory") \
	X(OTHER_CLUSTER, 116, ESTALE, "the cluster of this client was replaced")

enum rfs_err {
#define X(name, code, eno, text) RFS_ERR_##name = (code),
	RFS_ERR_MAP(X)
#undef X
};

#define RFS_MUST_USE __attribute__((warn_unused_result))

/* Returns a static text, never NULL; "unknown error" for an unknown code. */
const char *rfs_err_text(enum rfs_err err);

/* The short name, "NOT_LEADER"; for logs and JSON. Never NULL. */
const char *rfs_err_name(enum rfs_err err);

/* The errno a POSIX caller should see; EIO for an unknown code. */
int rfs_err_errno(enum rfs_err err);

/* Returns the error that best matches an errno; RFS_ERR_IO if none does. */
enum rfs_err rfs_err_from_errno(int eno);

#ifdef __cplusplus
}
#endif

#endif
