/* Asynchronous commits, -o commit=SECONDS: while this mount holds directories,
 * programs get their answers from here, and the cluster gets the changes later,
 * in order (rules H1 to H15, MOUNT.md).
 *
 * The decisions are those of core/deleg_core.h. These functions drive it for
 * the FUSE workers; all are thread-safe.
 *
 * An operation need not know of delegations to be right. Every call of
 * libraftfs first waits for the delegated changes that it depends on
 * (deleg_let_pass()), and the cache gives no answer that lacks them (H7). The
 * reads below only save that wait.
 *
 * If the cluster does not hear of the mount for too long, the delegation
 * lapses, and the changes are sent late (H12). If the cluster refuses one, the
 * mount stops (F50).
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_H

#include "client/mount/core/deleg_core_ops.h"
#include "client/mount/delegation/deleg_state.h"

/* cache->fs has had no call yet. */
void deleg_init(struct deleg_state *deleg, struct cache *cache,
		struct files *files, struct recall_listener *listener,
		int64_t commit_ns);

/* End the present delegation, and wait for that. False: changes still wait. */
bool deleg_give_up(struct deleg_state *deleg, struct raftfs *fs);

/* With -o commit: do delegated changes wait, or data of open files? */
bool deleg_has_unsent(struct deleg_state *deleg);

/* After a stop: returns the last delegation through another connection. If that
 * fails, or a crash has lost the number, the cluster keeps a record for 7 days,
 * which nobody uses. */
void deleg_return_lost(struct deleg_state *deleg, struct raftfs *other);

/* How many changes were lost since the last call. */
uint64_t deleg_take_lost(struct deleg_state *deleg);

/* Has the cluster no delegation of this mount, and is none being taken? */
bool deleg_is_idle(struct deleg_state *deleg);

/* Keep the outbox in the shared state from now on. After a crash, take over the
 * one that is there (H14). Returns how many changes are lost instead. */
uint64_t deleg_attach(struct deleg_state *deleg, bool has_crashed);

/* In the next process, once it may use the session: send that outbox. */
void deleg_resume(struct deleg_state *deleg);

/* No more changes come: wait until all are sent. False: some are lost. */
bool deleg_finish(struct deleg_state *deleg);

/* Send everything, and end the delegation. */
void deleg_stop(struct deleg_state *deleg);

/* A change of names or attributes. True: done, *err is the answer, *attr its
 * subject. False: do it outside, then call deleg_leave(). */
bool deleg_change(struct deleg_state *deleg, struct raftfs *fs,
		  const struct command *command, struct deleg_origin origin,
		  struct raftfs_attr *attr, enum rfs_err *err);
void deleg_leave(struct deleg_state *deleg);

/* A write or a fallocate. False: it goes outside; there is nothing to leave. */
bool deleg_write(struct deleg_state *deleg, struct raftfs *fs,
		 const struct command *write, struct deleg_origin origin,
		 enum rfs_err *err);

/* Something that only the cluster can do is going to happen to the inode. */
void deleg_send_away(struct deleg_state *deleg, uint64_t ino);

/* Answers from here. False: ask the cache or the cluster. */
bool deleg_lookup(struct deleg_state *deleg, struct raftfs *fs, uint64_t dir,
		  const char *name, struct raftfs_attr *attr,
		  enum rfs_err *err);
bool deleg_getattr(struct deleg_state *deleg, uint64_t ino,
		   struct raftfs_attr *attr);
bool deleg_permits(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		   uint32_t wanted,
		   enum rfs_err *err); /* wanted: as in access(2) */
bool deleg_getxattr(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		    const char *name, void *value, size_t bytes, size_t *got,
		    enum rfs_err *err);
bool deleg_listxattr(struct deleg_state *deleg, uint64_t ino, char *names,
		     size_t bytes, size_t *got, enum rfs_err *err);
bool deleg_readlink(struct deleg_state *deleg, uint64_t ino, char **target,
		    enum rfs_err *err);
bool deleg_read(struct deleg_state *deleg, uint64_t ino, uint64_t offset,
		void *data, size_t bytes, size_t *got);
/* flags and *version: as in window_read(). */
bool deleg_read_adopted(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_read *read, unsigned int flags,
			uint64_t *version);
bool deleg_list(struct deleg_state *deleg, struct raftfs *fs, uint64_t dir,
		void (*each)(void *ctx, const struct raftfs_entry *entry),
		void *ctx);

/* Is the inode delegated, with its content here? */
bool deleg_has(struct deleg_state *deleg, uint64_t ino);
/* The same for its attributes. */
bool deleg_knows(struct deleg_state *deleg, uint64_t ino);

/* Has the present delegation changed or removed this file? */
bool deleg_has_changed(struct deleg_state *deleg, uint64_t ino);

/* Wait until all delegated changes are in the cluster. TIMEDOUT; HOLD_LOST. */
RFS_MUST_USE enum rfs_err deleg_sync(struct deleg_state *deleg,
				     struct raftfs *fs);

/* Waits for the delegated changes that must come before this call. Its deadline
 * limits the wait. */
RFS_MUST_USE enum rfs_err deleg_let_pass(struct deleg_state *deleg,
					 struct raftfs *fs, struct call *call);

/* For each call that has ended: the core needs the time of a commit (H19). */
void deleg_time_commit(struct deleg_state *deleg, const struct call *call);

#endif
