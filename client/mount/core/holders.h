/* The processes that have exclusive locks, or have lost them (rule F37).
 *
 * A lock often guards other files than its own. So all writes of a holder are
 * bound to the session of its locks. When it has lost one of them, the holder
 * cannot write through the descriptions that were open until then, also after
 * an unlock. Later descriptions work, so that a server recovers by itself.
 *
 * Sessions and handles are numbers that only grow. Processes that the mount
 * cannot see all have the id 0, and count as one.
 *
 * Pure; one thread at a time. All zero is the empty state. The layout is part
 * of base/mountstate.h, and is valid after each single store.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_HOLDERS_H
#define RAFTFS_CLIENT_MOUNT_CORE_HOLDERS_H

#include <stdbool.h>
#include <stdint.h>

#define HOLDERS_MAX 65536u /* further locks guard only their own files */
#define HOLDERS_SHARED_MAX                                                     \
	4u /* locks of one process that others can inherit                     \
	    */
#define HOLDERS_STOPPED UINT64_MAX

struct holder {
	_Atomic uint64_t session; /* 0: free */
	uint64_t last_handle;	  /* when it lost a lock; 0: it goes on */
	uint64_t shared_handle;	  /* of a lock by flock(2); else 0 */
	int32_t process;
	uint32_t lock_count;
};

struct holders {
	_Atomic uint64_t used; /* later entries are free */
	struct holder list[HOLDERS_MAX];
};

struct holders_write {
	int32_t process;
	int32_t opener; /* of the description */
	uint64_t handle;
	/* Has the process inherited the description of this holder's lock? */
	bool (*shares)(void *ctx, int32_t process, const struct holder *holder);
	void *ctx;
};

/* One more exclusive lock, until holders_release(). NULL: there is no room. */
struct holder *holders_add(struct holders *holders, uint64_t session,
			   int32_t process, uint64_t shared_handle);
void holders_release(struct holders *holders, struct holder *holder);

/* One of its locks is lost. last_handle: the latest description so far. */
void holders_lose(struct holder *holder, uint64_t last_handle);

/* All other holders go on in this session. */
void holders_move(struct holders *holders, uint64_t session);

/* The session in which the write must take effect, 0 for any, or
 * HOLDERS_STOPPED. */
uint64_t holders_fence(const struct holders *holders,
		       const struct holders_write *write);

/* For a holder without locks whose descriptions are closed. */
void holders_forget(struct holders *holders, struct holder *holder);

/* In the next process, which adds all locks again. */
void holders_resume(struct holders *holders);

#endif
