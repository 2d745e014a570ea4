/* libraftfs: the file tree of a raftfs cluster, from any program.
 *
 * A struct raftfs has one session with the cluster, and one connection at a
 * time, to any of the known nodes that answers. Every function may be called
 * from any thread and blocks until it is answered. Requests of several threads
 * share the connection.
 *
 * Results of changes:
 *	RFS_ERR_OK	the change is on a majority of disks, and every later
 *			read on any node sees it
 *	RFS_ERR_UNKNOWN	the change may or may not have happened: there was no
 *			answer before the time limit
 *	anything else	nothing has changed
 *
 * After a lost connection, during an election, or when a node is busy, the
 * request is sent again until the time limit (RAFTFS_TIMEOUT_NS unless
 * changed), with the same (session, seq), so that it takes effect once. The
 * time that a write waits for a slow object store does not count. Nothing is
 * cached.
 *
 * A handle belongs to the cluster that has first answered it. After a restore,
 * a rescue or a recovery its calls fail with RFS_ERR_OTHER_CLUSTER permanently,
 * because its inode numbers would mean other files.
 *
 * Pointers passed in are borrowed for the call. Results are written only on
 * RFS_ERR_OK. Inode 1 is the root. Names are bytes without '/' and NUL.
 */
#ifndef RAFTFS_CLIENT_LIB_RAFTFS_H
#define RAFTFS_CLIENT_LIB_RAFTFS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "common/err.h"

#ifdef __cplusplus
extern "C" {
#endif

#define RAFTFS_ROOT_INO	    UINT64_C(1)
#define RAFTFS_NAME_MAX	    255
/* The most data that one request carries. */
#define RAFTFS_WINDOW_BYTES (1024u * 1024u)
#define RAFTFS_FILE_BYTES_MAX	(UINT64_C(1) << 50)
#define RAFTFS_APPEND_BYTES_MAX (64u * RAFTFS_WINDOW_BYTES)
#define RAFTFS_TIMEOUT_NS	INT64_C(30000000000)
#define RAFTFS_CONF	  "/etc/raftfs/raftfs.conf"

struct raftfs;

/* Make a struct raftfs. If several nodes are known, they are asked which one
 * leads, and that node is used first. Otherwise nothing is sent yet.
 *
 *   where  "SOCKET[,SOCKET...]", a configuration file, a directory made by
 *	    `raftfs cluster up`, or NULL: $RAFTFS_SOCKET if set, else
 *	    RAFTFS_CONF. With several sockets any of them may be used.
 *	    If `self` of the configuration is a client, its nodes are used
 *	    over TLS, and inode 1 is the directory that they allow it.
 *
 * NOENT: `where` does not exist; INVALID: not a valid configuration (errors are
 * logged); NOMEM. raftfs_reason() has details. */
RFS_MUST_USE enum rfs_err raftfs_open(const char *where, struct raftfs **fs);

/* Closes the session, and frees `fs`, which may be NULL. No other call may be
 * running. */
void raftfs_close(struct raftfs *fs);

/* Sets the time limit of every later call; at least 1 ms. The default limit is
 * extended while the cluster waits for a slow node that it needs for a
 * majority. A limit that is set here is not extended. */
void raftfs_set_timeout(struct raftfs *fs, int64_t timeout_ns);

/* Sets how old the data of later reads may be, up to 60 s. The default, 0,
 * means linearizable reads. With an age above 0, the node answers without
 * asking others while it knows that its state is at most that old. A later read
 * may then return older data than an earlier one. Nodes ignore the age for a
 * client that "raftfs client add" has registered, because the removal of such a
 * client must take effect at once. */
void raftfs_set_staleness(struct raftfs *fs, int64_t stale_ns);

/* Connect now, trying each node once; CLOSED if none answers; DENIED or LIMIT
 * if they refuse a remote client. Optional: every function connects if
 * necessary, and tries until its time limit. */
RFS_MUST_USE enum rfs_err raftfs_connect(struct raftfs *fs);

/* Returns the socket that is in use, or was tried last. The string is valid
 * until any thread makes its next call on fs. */
const char *raftfs_endpoint(const struct raftfs *fs);

/* Return the number of known node sockets, and the socket with a given index.
 * fs owns the strings. */
size_t raftfs_endpoint_count(const struct raftfs *fs);
const char *raftfs_endpoint_at(const struct raftfs *fs, size_t index);

/* The reason for this thread's last failed call, from the node or from the
 * library; "" if there is none besides the error. Never NULL. */
const char *raftfs_reason(void);

/* --- types --- */

struct raftfs_attr {
	uint64_t ino;
	uint32_t mode; /* type and permissions, as st_mode */
	uint32_t nlink;
	uint32_t uid;
	uint32_t gid;
	uint64_t rdev;
	uint64_t size;	  /* bytes */
	uint64_t blocks;  /* space used, in blocks of 512 bytes */
	int64_t atime_ns; /* since the epoch */
	int64_t mtime_ns;
	/* A change that is committed later gets a later ctime; see raftfs(7).
	 */
	int64_t ctime_ns;
	uint64_t version; /* Raft index of the last change */
};

void raftfs_attr_stat(const struct raftfs_attr *attr, struct stat *st);

struct raftfs_entry {
	uint64_t ino;
	/* as st_mode; only the type bits are certain to be set */
	uint32_t mode;
	/* Pass it to raftfs_readdir() to continue after this entry. */
	uint64_t cookie;
	const char *name;
	struct raftfs_attr attr; /* zero unless raftfs_readdir() got `plus` */
};

/* One page of a directory; owned by the caller, freed by
 * raftfs_page_free(). */
struct raftfs_page {
	struct raftfs_entry *entries;
	size_t count;
	bool end;    /* this is the last page */
	void *reply; /* private: the memory that the names point into */
};

struct raftfs_space {
	uint64_t total_bytes;
	uint64_t free_bytes;
	uint64_t files;
};

/* The user of a request. Only root may name others than itself. */
struct raftfs_who {
	uint32_t uid;
	uint32_t gid;
};

/* Attributes of a new file. */
struct raftfs_new {
	struct raftfs_who who;
	uint32_t mode;	/* permissions; the type too for mknod */
	uint64_t rdev;	/* the device number, for mknod of a device */
	/* For create and put: fail with EXIST if the name exists. */
	bool exclusive;
	bool dated;	/* use the times below, not the time of the commit */
	int64_t atime_ns;
	int64_t mtime_ns;
};

/* Bits of a setattr mask; the values of FUSE_SET_ATTR_*. */
enum raftfs_set {
	RAFTFS_SET_MODE = 1 << 0,
	RAFTFS_SET_UID = 1 << 1,
	RAFTFS_SET_GID = 1 << 2,
	RAFTFS_SET_SIZE = 1 << 3,
	RAFTFS_SET_ATIME = 1 << 4,
	RAFTFS_SET_MTIME = 1 << 5,
	RAFTFS_SET_ATIME_NOW = 1 << 7,
	RAFTFS_SET_MTIME_NOW = 1 << 8,
};

/* --- by inode ---
 *
 * Root, and the user that the node runs as, may use any inode number. Other
 * users may use the numbers that this struct raftfs received: from a look-up or
 * a walk, from listing a directory that the user may search, or from creating
 * the file. Other numbers fail with STALE, and a valid number may do so after
 * 262144 others were used; look the file up again then. A file that this struct
 * raftfs created can be written during the session, whatever its mode is.
 */

RFS_MUST_USE enum rfs_err raftfs_lookup(struct raftfs *fs, uint64_t parent,
					const char *name,
					struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err raftfs_getattr(struct raftfs *fs, uint64_t ino,
					 struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err raftfs_setattr(struct raftfs *fs,
					 struct raftfs_who who, uint64_t ino,
					 const struct raftfs_attr *want,
					 uint32_t set,
					 struct raftfs_attr *attr);

/* Reads a symbolic link. *target gets a NUL-terminated string, which the caller
 * frees with free(). */
RFS_MUST_USE enum rfs_err raftfs_readlink(struct raftfs *fs, uint64_t ino,
					  char **target);

/* Reads one page, from the start if cookie is 0. With `plus`, the entries have
 * attributes. */
RFS_MUST_USE enum rfs_err raftfs_readdir(struct raftfs *fs, uint64_t ino,
					 uint64_t cookie, bool plus,
					 struct raftfs_page *page);
void raftfs_page_free(struct raftfs_page *page);

/* *got is less than bytes only at the end of the file. A read of more than
 * RAFTFS_WINDOW_BYTES takes several requests at once, each linearizable by
 * itself. */
RFS_MUST_USE enum rfs_err raftfs_read(struct raftfs *fs, uint64_t ino,
				      uint64_t offset, void *data, size_t bytes,
				      size_t *got);

/* Writes all bytes, or fails. A write of more than RAFTFS_WINDOW_BYTES takes
 * several requests at once; after an error any of them may have taken
 * effect. */
RFS_MUST_USE enum rfs_err raftfs_write(struct raftfs *fs, struct raftfs_who who,
				       uint64_t ino, uint64_t offset,
				       const void *data, size_t bytes);

/* Appends at the end that the file has when the change is committed. The data
 * stays contiguous, up to RAFTFS_APPEND_BYTES_MAX. More than
 * RAFTFS_WINDOW_BYTES fails with PERM unless the user is root. */
RFS_MUST_USE enum rfs_err raftfs_append(struct raftfs *fs,
					struct raftfs_who who, uint64_t ino,
					const void *data, size_t bytes);

/* Starts a write without waiting. data (at most RAFTFS_WINDOW_BYTES) must
 * remain valid until raftfs_write_end(), which must follow and returns the
 * result. With `append`, offset is ignored. Returns NULL if memory is
 * lacking. */
struct raftfs_pending *raftfs_write_begin(struct raftfs *fs,
					  struct raftfs_who who, uint64_t ino,
					  uint64_t offset, bool append,
					  const void *data, size_t bytes);
RFS_MUST_USE enum rfs_err raftfs_write_end(struct raftfs_pending *pending);

RFS_MUST_USE enum rfs_err raftfs_create(struct raftfs *fs, uint64_t parent,
					const char *name,
					const struct raftfs_new *as,
					struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err raftfs_mkdir(struct raftfs *fs, uint64_t parent,
				       const char *name,
				       const struct raftfs_new *as,
				       struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err raftfs_mknod(struct raftfs *fs, uint64_t parent,
				       const char *name,
				       const struct raftfs_new *as,
				       struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err raftfs_symlink(struct raftfs *fs, uint64_t parent,
					 const char *name, const char *target,
					 const struct raftfs_new *as,
					 struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err raftfs_link(struct raftfs *fs, struct raftfs_who who,
				      uint64_t ino, uint64_t parent,
				      const char *name,
				      struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err raftfs_unlink(struct raftfs *fs,
					struct raftfs_who who, uint64_t parent,
					const char *name);
RFS_MUST_USE enum rfs_err raftfs_rmdir(struct raftfs *fs, struct raftfs_who who,
				       uint64_t parent, const char *name);
/* flags: RENAME_NOREPLACE or RENAME_EXCHANGE of renameat2(2), or 0. */
RFS_MUST_USE enum rfs_err raftfs_rename(struct raftfs *fs,
					struct raftfs_who who, uint64_t parent,
					const char *name, uint64_t new_parent,
					const char *new_name, uint32_t flags);

/* Create or replace a whole file (at most RAFTFS_WINDOW_BYTES) in one step: a
 * reader sees the old content or the new one. */
RFS_MUST_USE enum rfs_err raftfs_put(struct raftfs *fs, uint64_t parent,
				     const char *name, const void *data,
				     size_t bytes, const struct raftfs_new *as,
				     struct raftfs_attr *attr);

/* Values are bytes. raftfs_getxattr() fails with RANGE if the value does not
 * fit; if `bytes` is 0, it only sets *got to the value's size.
 * raftfs_listxattr() does the same for the names, each followed by NUL. */
RFS_MUST_USE enum rfs_err raftfs_getxattr(struct raftfs *fs, uint64_t ino,
					  const char *name, void *value,
					  size_t bytes, size_t *got);
RFS_MUST_USE enum rfs_err raftfs_listxattr(struct raftfs *fs, uint64_t ino,
					   char *names, size_t bytes,
					   size_t *got);
/* flags: XATTR_CREATE, XATTR_REPLACE or 0. */
RFS_MUST_USE enum rfs_err raftfs_setxattr(struct raftfs *fs,
					  struct raftfs_who who, uint64_t ino,
					  const char *name, const void *value,
					  size_t bytes, uint32_t flags);
RFS_MUST_USE enum rfs_err raftfs_removexattr(struct raftfs *fs,
					     struct raftfs_who who,
					     uint64_t ino, const char *name);

/* A pin keeps an inode alive for this session, even after its last name is
 * removed. Each pin is ended by one raftfs_unpin(), or by the end of the
 * session. */
RFS_MUST_USE enum rfs_err raftfs_pin(struct raftfs *fs, uint64_t ino);
RFS_MUST_USE enum rfs_err raftfs_unpin(struct raftfs *fs, uint64_t ino);

/* Locks a whole file or directory, against all programs in the cluster that
 * lock it with this function or with flock(2) on a mount. Returns LOCKED if
 * another program still has the lock after wait_ns. If wait_ns is 0, the answer
 * can take 3 s when a mount does not respond. A conversion from shared to
 * exclusive that has to wait gives up the shared lock first.
 *
 * The lock is lost when the session ends, which raftfs_session() shows. Changes
 * of the inode then fail with IO until it is unlocked or locked again.
 */
RFS_MUST_USE enum rfs_err raftfs_lock(struct raftfs *fs, uint64_t ino,
				      bool exclusive, int64_t wait_ns);
RFS_MUST_USE enum rfs_err raftfs_unlock(struct raftfs *fs, uint64_t ino);

/* Returns the id of the session, to which pins and locks belong. Returns 0 if
 * there is no session, or if it was not renewed in time and may have ended.
 * After a pause of the virtual machine it asks the cluster, for up to 2 s. */
uint64_t raftfs_session(struct raftfs *fs);

/* Callbacks for a program, such as a mount, that keeps files open without a
 * raftfs_pin() for each. An inode that loses its last name, on any node, stays
 * until removed() was called for it. A thread of the library makes the calls,
 * one at a time. The callbacks may call every function except raftfs_close().
 */
struct raftfs_keeper {
	/* Called when `ino` has lost its last name, at least a second ago. If
	 * the file is open, call raftfs_pin() before returning. After an error
	 * the call is repeated soon. */
	enum rfs_err (*removed)(void *ctx, uint64_t ino);
	/* Called when a new session has been opened, because the old one ended
	 * or because the first attempt to open one failed. All pins are lost,
	 * and removed files may be gone. The callback should check every open
	 * file, and pin those that have no name. */
	void (*reopened)(void *ctx);
	void *ctx;
};

/* Registers the callbacks of `keeper`. Call this before any file is open, and
 * after fork(2), because it starts a thread. A session is opened within two
 * seconds, or later in the background. The only error is NOMEM. */
RFS_MUST_USE enum rfs_err raftfs_keep_files(struct raftfs *fs,
					    const struct raftfs_keeper *keeper);

/* Returns true if the callbacks of raftfs_keep_files() are in effect now.
 * Without a session they are not, and only raftfs_pin() keeps a removed inode.
 */
bool raftfs_keeps_files(const struct raftfs *fs);

/* Creates a regular file without a name for the directory `parent`, like
 * O_TMPFILE. The file is pinned once, and is removed when the pin or the
 * session ends. raftfs_link() can give it a name, unless as->exclusive was
 * set. */
RFS_MUST_USE enum rfs_err raftfs_make_unnamed(struct raftfs *fs,
					      uint64_t parent,
					      const struct raftfs_new *as,
					      struct raftfs_attr *attr);

struct raftfs_copy {
	uint64_t from_ino;
	uint64_t from_offset;
	uint64_t ino;
	uint64_t offset;
	uint64_t bytes;
};

/* Clones a range of from_ino, at most up to its end, to `offset` of ino. No
 * data is copied: both files share it until either is written to. *copied may
 * be less than asked for if an error came after a part. Returns INVALID if two
 * ranges of one file overlap. */
RFS_MUST_USE enum rfs_err raftfs_copy_range(struct raftfs *fs,
					    struct raftfs_who who,
					    const struct raftfs_copy *copy,
					    uint64_t *copied);

/* Like fallocate(2). `flags` may have FALLOC_FL_KEEP_SIZE, _PUNCH_HOLE,
 * _ZERO_RANGE, _COLLAPSE_RANGE and _INSERT_RANGE. The last two work at any
 * offset, not only at whole blocks. While a node runs a release that limits
 * them to moving 32768 extents, they fail with FBIG above that limit. */
RFS_MUST_USE enum rfs_err raftfs_fallocate(struct raftfs *fs,
					   struct raftfs_who who, uint64_t ino,
					   uint64_t offset, uint64_t bytes,
					   uint32_t flags);

RFS_MUST_USE enum rfs_err raftfs_statfs(struct raftfs *fs,
					struct raftfs_space *space);

/* Like raftfs_statfs(), for the place of one inode. If the inode is charged to
 * a quota, the result is the space of that quota. *free_files is UINT64_MAX if
 * there is no limit. */
RFS_MUST_USE enum rfs_err raftfs_statfs_at(struct raftfs *fs, uint64_t ino,
					   struct raftfs_space *space,
					   uint64_t *free_files);

/* How much of the cluster's file data is in the S3 object store, and how much
 * still waits for its upload. */
struct raftfs_objects {
	uint64_t stored_bytes;	/* in the object store */
	/* The part of stored_bytes that is also on the node that answered. */
	uint64_t cached_bytes;
	uint64_t waiting_bytes; /* not uploaded yet */
};

/* Returns NOTSUP if the cluster keeps no data in an object store. */
RFS_MUST_USE enum rfs_err raftfs_objects(struct raftfs *fs,
					 struct raftfs_objects *objects);

/* --- change notification --- */

/* A point in the history of the cluster, valid on all its nodes. Store it
 * together with raftfs_watch_cluster(). */
struct raftfs_position {
	uint64_t index; /* log index */
	/* Which change of that log entry: 1, 2, ...; 0 stands for the whole
	 * entry. */
	uint32_t part;
};

enum raftfs_change_kind {
	RAFTFS_CHANGE_NONE = 0,
	RAFTFS_CHANGE_CREATE = 1, /* a new name; the file may have content */
	RAFTFS_CHANGE_REMOVE = 2,
	RAFTFS_CHANGE_MOVE = 3,
	RAFTFS_CHANGE_EXCHANGE = 4,
	RAFTFS_CHANGE_MODIFY = 5, /* content or size, perhaps attributes too */
	RAFTFS_CHANGE_ATTRIB = 6, /* also extended attributes and ACLs */
};

/* Where a file was in the watched tree at the time of a change. */
struct raftfs_place {
	/* Relative to the watched directory; "" for that directory itself. NULL
	 * if the file is outside of it, or hidden from this user. */
	const char *path;
	/* For each name in path, the inode of the directory that has the
	 * name. */
	const uint64_t *dirs;
	size_t depth;
};

struct raftfs_change {
	struct raftfs_position position;
	int64_t ts_ns;	  /* when the change was made, in cluster time */
	/* The raftfs_session() of the client that made the change. A remote
	 * client gets 0 for changes by clients with another key. */
	uint64_t session;
	enum raftfs_change_kind kind;
	uint32_t mode;
	uint64_t ino;
	struct raftfs_place at;
	/* For MOVE and EXCHANGE: the new place. other_ino is the inode that was
	 * there before, or 0. */
	struct raftfs_place to;
	uint64_t other_ino;
	uint32_t other_mode;
};

/* A subscription to changes. Only one thread at a time may use it. Close it
 * before its struct raftfs. */
struct raftfs_watch;

/* Watch the tree below dir; with a name, only that name in dir, which need not
 * exist. The watch gives each change after `since` (with NULL, from now on)
 * once, in the order of the log, also if nodes fail. Users get the changes of
 * the names that they could list at the time. To mirror a tree, watch it before
 * reading it.
 *
 * Errors: FORGOTTEN if `since` is too old; RANGE if it is in the future;
 * ACCESS; NOTDIR.
 */
RFS_MUST_USE enum rfs_err raftfs_watch_open(struct raftfs *fs, uint64_t dir,
					    const char *name,
					    const struct raftfs_position *since,
					    struct raftfs_watch **watch);

/* Like raftfs_watch_open(), to continue from a position that the program has
 * stored. `cluster` is raftfs_watch_cluster() of the watch that gave the
 * position. The call also fails with FORGOTTEN if this is another cluster, for
 * example after a restore. If `cluster` is 0, that check is skipped. */
RFS_MUST_USE enum rfs_err
raftfs_watch_resume(struct raftfs *fs, uint64_t dir, const char *name,
		    uint64_t cluster, const struct raftfs_position *since,
		    struct raftfs_watch **watch);
void raftfs_watch_close(struct raftfs_watch *watch); /* NULL is allowed */

/* Gets the next change, whose places are valid until the next call. Its kind is
 * NONE if the node has no change after wait_ns (0 or more).
 *
 * FORGOTTEN means that changes are lost, because the caller was too slow or
 * another cluster answers now. NOENT means that dir is removed, and that all
 * changes were given. LIMIT means that the tree has too many names. After other
 * errors, call it again: nothing is lost.
 */
RFS_MUST_USE enum rfs_err raftfs_watch_next(struct raftfs_watch *watch,
					    int64_t wait_ns,
					    struct raftfs_change *change);

/* Returns the position that this watch has reached. Pass it as `since` to
 * continue with another watch. */
struct raftfs_position raftfs_watch_position(const struct raftfs_watch *watch);

/* Returns a number that identifies the cluster to which this watch's positions
 * belong. A newly founded cluster gets another number, even under the same
 * name. */
uint64_t raftfs_watch_cluster(const struct raftfs_watch *watch);

/* --- quotas --- */

struct raftfs_quota {
	uint64_t ino; /* the directory; 0 for the quota of the user `uid` */
	uint32_t uid;
	bool counting;	    /* existing files are still being counted */
	uint64_t bytes_max; /* 0 for no limit */
	uint64_t files_max;
	uint64_t bytes; /* used */
	uint64_t files;
};

/* Sets the limits of a directory or user. If both limits are 0, it removes the
 * quota. Errors: PERM if the caller is not root; NODATA if there is no quota to
 * remove. */
RFS_MUST_USE enum rfs_err raftfs_set_quota(struct raftfs *fs,
					   const struct raftfs_quota *quota);

#define RAFTFS_KEEP_BYTES 1u
#define RAFTFS_KEEP_FILES 2u

/* Like raftfs_set_quota(), but can leave one of the two limits unchanged.
 * `keep` is 0, or the RAFTFS_KEEP_ flag of that limit. The kept limit is not
 * overwritten even if another client changes it meanwhile. If no limit is left,
 * the quota is removed. */
RFS_MUST_USE enum rfs_err raftfs_change_quota(struct raftfs *fs,
					      const struct raftfs_quota *quota,
					      unsigned keep);

/* Gets the quota to which an inode is charged, if any. With ino 0, root gets
 * all quotas, and other users get their own. The caller frees *quotas. */
RFS_MUST_USE enum rfs_err raftfs_quotas(struct raftfs *fs, uint64_t ino,
					struct raftfs_quota **quotas,
					size_t *count);

/* Waits until the connected node has applied every change that the cluster
 * acknowledged before this call. */
RFS_MUST_USE enum rfs_err raftfs_sync_point(struct raftfs *fs);

/* --- the tree at one moment --- */

#define RAFTFS_CLUSTER_MAX 64

/* Describes a view: the tree frozen at one log index by raftfs_view_open(). */
struct raftfs_view {
	/* The view has every entry up to this log index, and no other. */
	uint64_t index;
	int64_t ts_ns;	/* cluster time of that entry */
	uint64_t inodes;
	/* the `id` in the cluster section of raftfs.conf */
	char cluster[RAFTFS_CLUSTER_MAX];
};

/* Opens a view: from now on every read by fs shows the tree as it is at this
 * moment. This is for long reads, such as a backup. The node keeps deleted data
 * while the view is open.
 *
 * fs must know only one socket. The view ends with raftfs_close(), or with the
 * connection; reads then fail with STALE. The node makes a checkpoint first, so
 * set a time limit of minutes.
 *
 * Errors: PERM if the caller is neither root nor the user that the node runs
 * as; NOT_WHOLE if the node lacks data, so ask another node or try later. After
 * OK, raftfs_reason() names the hosts whose mounts may have unsent changes, and
 * is empty if there are none.
 */
RFS_MUST_USE enum rfs_err raftfs_view_open(struct raftfs *fs,
					   struct raftfs_view *view);

/* The bytes [start, end) of a file that are not a hole. */
struct raftfs_stretch {
	uint64_t start;
	uint64_t end;
};

/* Lists all ranges of a regular file that are not holes, in order. The caller
 * frees *list with free(). */
RFS_MUST_USE enum rfs_err raftfs_map(struct raftfs *fs, uint64_t ino,
				     struct raftfs_stretch **list,
				     size_t *count);

/* Gets the first range of data (not a hole) that ends after `offset`. Its start
 * and end are 0 if there is none. */
RFS_MUST_USE enum rfs_err raftfs_next_data(struct raftfs *fs, uint64_t ino,
					   uint64_t offset,
					   struct raftfs_stretch *next);

/* Returns the size of the extended attributes of page->entries[index], or 0 if
 * it has none. raftfs_readdir() must have read the page with `plus`. */
uint32_t raftfs_page_xattr_bytes(const struct raftfs_page *page, size_t index);

/* --- snapshots and earlier times ---
 *
 * An earlier tree has inode numbers of its own. All functions that read accept
 * these numbers, and raftfs_copy_range() accepts one as its source. The
 * permissions of that time apply. Changes fail with ROFS. Reads fail with STALE
 * once the snapshot is removed, or the time is older than the retention window
 * (raftfs_set_window()).
 */

struct raftfs_snapshot {
	uint64_t root;	/* inode of the snapshot's root directory */
	uint64_t index; /* index of the last log entry that it includes */
	/* The snapshot has the changes up to this cluster time. */
	int64_t ts_ns;
	/* The next three fields are set if the tree was found by a time.
	 * Otherwise they are 0, 0 and -1. */
	int64_t at_ns;	   /* the time that was asked for */
	/* The tree is older than asked for: it lacks the changes of this many
	 * nanoseconds before at_ns. */
	int64_t behind_ns;
	/* How far cluster time may differ from the node's system clock; -1 if
	 * unknown. It is the sum of two parts: the difference between the two
	 * clocks now, and any known error of cluster time at at_ns. */
	int64_t clock_error_ns;
	/* The snapshot's name; "" for an unnamed tree from the retention
	 * window. */
	char name[RAFTFS_NAME_MAX + 1];
};

/* Reasons why a search by time may have found the wrong tree, because cluster
 * time was not correct at that time. */
enum raftfs_doubt {
	RAFTFS_DOUBT_NONE = 0,
	RAFTFS_DOUBT_SLEWING = 1,  /* cluster time is or was being corrected */
	/* Cluster time jumped over the time that was asked for. */
	RAFTFS_DOUBT_SKIPPED = 2,
	/* Cluster time passed the time asked for, and was then set back. */
	RAFTFS_DOUBT_SET_BACK = 3,
	/* An earlier release recorded the tree's time, so the error of that
	 * time can only be guessed. */
	RAFTFS_DOUBT_STAMPS = 4,
};

/* How well a tree matches the time that was asked for. It is exact if `doubt`
 * is RAFTFS_DOUBT_NONE and raftfs_snapshot.behind_ns is 0. */
struct raftfs_accuracy {
	enum raftfs_doubt doubt; /* later releases may add values */
	/* The size of the correction of cluster time that `doubt` refers to.
	 * With RAFTFS_DOUBT_STAMPS it is only a guess. */
	int64_t doubt_ns;
	/* The possible difference between cluster time and its time reference,
	 * such as NTP. If there is no reference, the median of the voting
	 * nodes' wall clocks takes its place. In other respects this field is
	 * like raftfs_snapshot.clock_error_ns. */
	int64_t reference_error_ns;
};

struct raftfs_history {
	/* How long the cluster keeps past states of the tree (the window); 0 if
	 * it keeps none. */
	int64_t window_ns;
	int64_t step_ns;
	int64_t oldest_ns; /* the time of the oldest past state that is kept */
	uint64_t snapshots;
	/* File data that is kept only for snapshots and past states. */
	uint64_t kept_bytes;
};

/* Creates a snapshot of the whole tree, with all changes that were acknowledged
 * before the call. Errors: PERM if the caller is not root; EXIST; FULL if there
 * are 65536 snapshots; INVALID if the name is a time, or begins with '.' or
 * '-'.
 *
 * A mount with `-o fast` that is cut off or slow may not have sent all its
 * changes. After OK, raftfs_reason() names the hosts of such mounts, and is
 * empty if there are none.
 */
RFS_MUST_USE enum rfs_err raftfs_snapshot_create(struct raftfs *fs,
						 const char *name);
RFS_MUST_USE enum rfs_err raftfs_snapshot_remove(struct raftfs *fs,
						 const char *name);

/* Lists all snapshots, oldest first. The caller frees *list. A user other than
 * root must call raftfs_snapshot_find() before reading a snapshot. */
RFS_MUST_USE enum rfs_err raftfs_snapshots(struct raftfs *fs,
					   struct raftfs_snapshot **list,
					   size_t *count);

/* Finds a snapshot by its name, or the tree at a time within the retention
 * window. A time is in RFC 3339 form, a local time without a zone, or relative
 * such as "-5min". After NOENT, raftfs_reason() says why. */
RFS_MUST_USE enum rfs_err
raftfs_snapshot_find(struct raftfs *fs, const char *name_or_time,
		     struct raftfs_snapshot *snapshot);
RFS_MUST_USE enum rfs_err
raftfs_snapshot_find_accuracy(struct raftfs *fs, const char *name_or_time,
			      struct raftfs_snapshot *snapshot,
			      struct raftfs_accuracy *accuracy);

/* Sets the retention window: the cluster saves the tree's state every step_ns,
 * and keeps each state for window_ns. A window of 0 keeps none. Errors: PERM if
 * the caller is not root; RANGE if the step is under 100 ms, or if the window
 * does not have 1 to 3000000 steps. */
RFS_MUST_USE enum rfs_err raftfs_set_window(struct raftfs *fs,
					    int64_t window_ns, int64_t step_ns);
RFS_MUST_USE enum rfs_err raftfs_history(struct raftfs *fs,
					 struct raftfs_history *history);

/* --- by path --- */

/* Sets the directory from which later calls resolve paths, such as the root of
 * a snapshot. */
void raftfs_set_root(struct raftfs *fs, uint64_t ino);

/* Resolves a path from the root. Symbolic links inside the tree are followed,
 * absolute ones from the tree's root. A link in the last component is followed
 * only if `follow` is true. */
RFS_MUST_USE enum rfs_err raftfs_walk(struct raftfs *fs, const char *path,
				      bool follow, struct raftfs_attr *attr);

/* Splits a path: *parent gets the directory that holds (or would hold) its last
 * name, and `name` gets that name. Returns INVALID for the root itself, and for
 * the names "." and "..". */
RFS_MUST_USE enum rfs_err raftfs_walk_parent(struct raftfs *fs,
					     const char *path,
					     struct raftfs_attr *parent,
					     char name[RAFTFS_NAME_MAX + 1]);

#ifdef __cplusplus
}
#endif

#endif
