/* The processes that have exclusive locks, or have lost them (rule F37).
 *
 * A lock often guards other files than the locked one. So all changes of such a
 * process, a "holder", and of its children are bound to the session of its
 * locks. If another host has taken a lock, these processes change nothing until
 * the lock is released.
 *
 * After the release, and in a file server at once, only the descriptions fail
 * that the holder had open at the loss. Later descriptions work, so that a
 * server recovers by itself.
 *
 * Sessions and handles are numbers that only grow. Processes that the mount
 * cannot see all have the id 0, and count as one.
 *
 * No I/O; one thread at a time. All zero is the empty state. The layout is part
 * of base/mountstate.h, and is valid after each single write to memory.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_HOLDERS_H
#define RAFTFS_CLIENT_MOUNT_CORE_HOLDERS_H

#include <stdbool.h>
#include <stdint.h>

/* The size of the list of processes with exclusive locks. Further processes are
 * not recorded. If such a process loses a lock, only its writes to the locked
 * file fail, and not all its writes. */
#define HOLDERS_MAX 65536u
/* A process gets a separate entry for each open file description with a
 * flock(2) lock, because other processes can inherit that lock. This is the
 * most such entries for one process. */
#define HOLDERS_SHARED_MAX 4u
/* Two results of holders_fence(). The change belongs to a job that still has a
 * lost lock; or it uses a description that was open when a lock was lost. */
#define HOLDERS_STOPPED UINT64_MAX
#define HOLDERS_STALE	(UINT64_MAX - 1)

struct holder {
	/* The session of the locks; 0 if this entry is free. */
	_Atomic uint64_t session;
	/* The mount's newest handle at the time when the holder lost a lock; 0
	 * if it has lost none. The holder's writes through handles up to this
	 * one fail. */
	uint64_t last_handle;
	/* For a lock by flock(2): the handle of its description. Otherwise
	 * 0. */
	uint64_t shared_handle;
	int32_t process;
	uint32_t lock_count;
};

struct holders {
	_Atomic uint64_t used; /* entries from this index on are free */
	struct holder list[HOLDERS_MAX];
};

/* Questions about processes. They are slow, so they are asked only if the
 * answer matters. */
struct holders_kin {
	/* Returns true if the process is a child of the holder, or shares the
	 * open file description that has the holder's flock(2) lock. */
	bool (*works_for)(int32_t process, const struct holder *holder);
	bool (*is_file_server)(int32_t process);
};

struct holders_change {
	int32_t process;
	/* The description through which the change is made, and the process
	 * that opened it. `handle` is 0 if there is no description. */
	uint64_t handle;
	int32_t opener;
	/* The caller can ask again if the fence refuses the change. Such a
	 * change gets the fence of any holder, which saves the search for its
	 * job. */
	bool is_repeatable;
};

/* Counts one more exclusive lock of the process, until holders_release().
 * Returns NULL if the list is full. */
struct holder *holders_add(struct holders *holders, uint64_t session,
			   int32_t process, uint64_t shared_handle);
void holders_release(struct holders *holders, struct holder *holder);

/* Records that one of the holder's locks is lost. last_handle is the newest
 * handle that the mount has given out. */
void holders_lose(struct holder *holder, uint64_t last_handle);

/* Moves all holders that have lost no lock to this new session. */
void holders_move(struct holders *holders, uint64_t session);

/* Returns the session in which the change must take effect, or 0 if any session
 * will do. Returns HOLDERS_STOPPED or HOLDERS_STALE if the change must fail. */
uint64_t holders_fence(const struct holders *holders,
		       const struct holders_kin *kin,
		       const struct holders_change *change);

/* Frees the entry of a holder that has no locks, and whose descriptions are
 * closed. */
void holders_forget(struct holders *holders, struct holder *holder);

/* Resets the lock counts after a restart of the mount. The new process then
 * adds all locks again. */
void holders_resume(struct holders *holders);

#endif
