/* The processes that have exclusive locks, or have lost them (rule F37).
 *
 * A lock often guards other files than the locked one. So all writes of such a
 * process, a "holder", are bound to the session of its locks. After losing a
 * lock, the holder cannot write through the descriptions that were open until
 * then, also after an unlock. Later descriptions work, so that a server
 * recovers by itself.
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
#define HOLDERS_STOPPED	   UINT64_MAX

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

struct holders_write {
	int32_t process;
	int32_t opener; /* the process that opened the description */
	uint64_t handle;
	/* Returns true if `process` has inherited the open file description
	 * that has this holder's flock(2) lock. */
	bool (*shares)(void *ctx, int32_t process, const struct holder *holder);
	void *ctx;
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

/* Returns the session in which the write must take effect, or 0 if any session
 * will do. Returns HOLDERS_STOPPED if the write must fail, because a lock is
 * lost. */
uint64_t holders_fence(const struct holders *holders,
		       const struct holders_write *write);

/* Frees the entry of a holder that has no locks, and whose descriptions are
 * closed. */
void holders_forget(struct holders *holders, struct holder *holder);

/* Resets the lock counts after a restart of the mount. The new process then
 * adds all locks again. */
void holders_resume(struct holders *holders);

#endif
