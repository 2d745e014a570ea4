/* Asynchronous commits, -o commit=SECONDS: while directories are delegated to
 * this mount, the mount answers programs itself, and the cluster gets the
 * changes later, in order (rules H1 to H15, MOUNT.md).
 *
 * The decisions are those of core/deleg_core.h. These functions drive it for
 * the FUSE workers; all are thread-safe.
 *
 * An operation is correct even if it ignores delegations. Every call of
 * libraftfs first waits for the delegated changes that it depends on
 * (deleg_let_pass()), and the cache gives no answer that lacks them (H7). The
 * reads below only save that wait.
 *
 * If the cluster does not hear of the mount for too long, it breaks the
 * delegation, but the mount may still send its changes (H12). If the cluster
 * refuses a change, the mount stops (F50).
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_H

#include "client/mount/core/deleg_core_ops.h"
#include "client/mount/delegation/deleg_state.h"

/* Initializes *deleg. Call it before the first request is sent through
 * cache->fs. */
void deleg_init(struct deleg_state *deleg, struct cache *cache,
		struct files *files, struct recall_listener *listener,
		int64_t commit_ns);

/* Ends the present delegation, and waits until it has ended. Returns false if
 * changes are still unsent. */
bool deleg_give_up(struct deleg_state *deleg, struct raftfs *fs);

/* Returns true if the mount commits asynchronously (-o commit), and has
 * uncommitted delegated changes or cached data of open files. */
bool deleg_has_unsent(struct deleg_state *deleg);

/* Call when the mount has stopped after a failure. Gives the mount's last
 * delegation back to the cluster, through the separate connection `other`. That
 * may fail, and is impossible if a crash has lost the delegation's number. The
 * cluster then keeps an unused record for 7 days. */
void deleg_return_lost(struct deleg_state *deleg, struct raftfs *other);

/* How many changes were lost since the last call. */
uint64_t deleg_take_lost(struct deleg_state *deleg);

/* Returns true if the cluster has no delegation of this mount, and none is
 * being acquired. */
bool deleg_is_idle(struct deleg_state *deleg);

/* From now on, keeps the unsent delegated changes (the outbox) in shared memory
 * that survives a crash. After a crash, takes over the changes that the dead
 * process has left there (H14). Returns the number of changes that could not be
 * taken over, and are lost. */
uint64_t deleg_attach(struct deleg_state *deleg, bool has_crashed);

/* Starts sending the outbox that deleg_attach() has taken over. Call it once
 * the new process may use the session. */
void deleg_resume(struct deleg_state *deleg);

/* Waits until all changes are sent. Call it when no more changes can come.
 * Returns false if some changes are lost. */
bool deleg_finish(struct deleg_state *deleg);

/* Sends all delegated changes, and ends the delegation. */
void deleg_stop(struct deleg_state *deleg);

/* Tries a change of names or attributes under the delegation. After true, *err
 * is the result, and *attr has the attributes of the changed or new inode.
 * After false, the caller has the cluster make the change, and then calls
 * deleg_leave(). */
bool deleg_change(struct deleg_state *deleg, struct raftfs *fs,
		  const struct command *command, struct deleg_origin origin,
		  struct raftfs_attr *attr, enum rfs_err *err);
void deleg_leave(struct deleg_state *deleg);

/* Like deleg_change(), for a write or a fallocate. If it returns false, the
 * caller has the cluster make the change. Unlike after deleg_change(), the
 * caller must not call deleg_leave() afterwards. */
bool deleg_write(struct deleg_state *deleg, struct raftfs *fs,
		 const struct command *write, struct deleg_origin origin,
		 enum rfs_err *err);

/* Stops answering for the inode from the mount's copy; for a directory, this
 * ends the delegation. Call it before the inode is changed in a way that only
 * the cluster can carry out. */
void deleg_send_away(struct deleg_state *deleg, uint64_t ino);

/* Call before the cluster makes a file without a name in `dir`. */
void deleg_note_unnamed(struct deleg_state *deleg, const struct raftfs *fs,
			uint64_t dir);

/* The functions from here to deleg_list() answer from the mount's copy of the
 * delegated directories. If they return false, ask the cache or the cluster. */
bool deleg_lookup(struct deleg_state *deleg, struct raftfs *fs, uint64_t dir,
		  const char *name, struct raftfs_attr *attr,
		  enum rfs_err *err);
bool deleg_getattr(struct deleg_state *deleg, uint64_t ino,
		   struct raftfs_attr *attr);
bool deleg_permits(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		   uint32_t wanted,
		   enum rfs_err *err); /* `wanted` is a mode of access(2) */
bool deleg_getxattr(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		    const char *name, void *value, size_t bytes, size_t *got,
		    enum rfs_err *err);
bool deleg_listxattr(struct deleg_state *deleg, uint64_t ino, char *names,
		     size_t bytes, size_t *got, enum rfs_err *err);
bool deleg_readlink(struct deleg_state *deleg, uint64_t ino, char **target,
		    enum rfs_err *err);
bool deleg_read(struct deleg_state *deleg, uint64_t ino, uint64_t offset,
		void *data, size_t bytes, size_t *got);
/* Reads a range from the cluster, and copies the file's delegated writes over
 * it. `flags` are bits of enum window_flag. *version gets the file's version in
 * the cluster's answer. After false, make an ordinary read. */
bool deleg_read_adopted(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_read *read, unsigned int flags,
			uint64_t *version);
bool deleg_list(struct deleg_state *deleg, struct raftfs *fs, uint64_t dir,
		void (*each)(void *ctx, const struct raftfs_entry *entry),
		void *ctx);

/* Returns true if the inode is delegated, and the mount's copy has its
 * content. */
bool deleg_has(struct deleg_state *deleg, uint64_t ino);
/* Returns true if the inode is delegated, and the mount's copy has its
 * attributes. */
bool deleg_knows(struct deleg_state *deleg, uint64_t ino);

/* Has the present delegation changed or removed this file? */
bool deleg_has_changed(struct deleg_state *deleg, uint64_t ino);

/* Returns true if the mount's copy has the file's content, and the cluster
 * lacks some of its changes. The cluster may not even have the file. */
bool deleg_is_unsent(struct deleg_state *deleg, uint64_t ino);

/* Waits until all delegated changes are committed. Returns TIMEDOUT, or
 * HOLD_LOST if changes are lost. */
RFS_MUST_USE enum rfs_err deleg_sync(struct deleg_state *deleg,
				     struct raftfs *fs);

/* Waits for the delegated changes that must be committed before this call is
 * sent. The call's deadline limits the wait. */
RFS_MUST_USE enum rfs_err deleg_let_pass(struct deleg_state *deleg,
					 struct raftfs *fs, struct call *call);

/* Call for each request to the cluster that has ended. This measures the
 * duration of commits, which the core needs to recognise bursts of changes
 * (H19). */
void deleg_time_commit(struct deleg_state *deleg, const struct call *call);

#endif
