/* Remembers the latest processes that have got a lock of one file. The lock may
 * protect other files that those processes have mapped (F21). Not thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_LOCK_TAKERS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_LOCK_TAKERS_H

#include <stdbool.h>
#include <sys/types.h>

#define LOCK_TAKERS_MAX 8u

/* All zero is the empty state. */
struct lock_takers {
	struct lock_taker {
		pid_t process; /* 0 if the slot is free */
		bool was_exclusive;
		bool is_current; /* no other host has had a lock since */
	} slots[LOCK_TAKERS_MAX];
	unsigned int count; /* of all that were added */
};

/* Returns true if another host may have had the lock since this process last
 * had it. */
bool lock_takers_add(struct lock_takers *takers, pid_t process,
		     bool is_exclusive);

/* Records that another host may have had the lock. */
void lock_takers_outdate(struct lock_takers *takers);

#endif
