/* Locks the delegation's core (core/deleg_core.h), and carries out the effects
 * that the core asks for. The other files of this folder use the core only
 * under this lock.
 *
 * Under the lock, only these are taken: an entry of the inode table,
 * files.lock, the channel's lock, and the leaf locks of the flush queue, the
 * access times and the listener. No request to the cluster is made under it.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_STATE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_STATE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/session.h"
#include "client/mount/cache/cache.h"
#include "client/mount/core/deleg_core.h"
#include "client/mount/delegation/saved_outbox.h"
#include "client/mount/file/atime.h"
#include "client/mount/file/files.h"
#include "client/mount/base/recall_listener.h"

struct deleg_state {
	struct raftfs *fs;
	struct cache *cache;
	struct files *files;
	struct inodes *inodes;
	struct atime *atime; /* may be NULL */
	bool is_enabled;     /* if false, all commits are synchronous */
	struct flush_item flush;
	/* `depositor` sends the data of large writes before their batches
	 * (deposits), and `collector` waits for the answers (deleg_deposit.h).
	 */
	struct worker_thread depositor, collector;
	struct recall_listener *listener;

	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t changed;
	struct deleg_core core;
	struct saved_outbox saved;
	/* The deposits in flight, oldest first. */
	struct deleg_deposit *deposits;
	/* The host's total time in suspend (clock_slept_ns()) when the mount
	 * last noticed a suspend. A higher value shows a new suspend. */
	int64_t slept_ns;
	/* The value of vmclock_marker() when slept_ns was stored. A different
	 * value shows that the virtual machine has migrated since. */
	uint64_t vm_marker;
	uint64_t suspend_count;
	/* The thread that last made a change while descending into a tree. */
	pid_t walker;
	/* One bit for each enum deleg_core_obstacle that has been logged. */
	unsigned int told_obstacles;
};

void deleg_state_init(struct deleg_state *deleg, struct cache *cache,
		      struct files *files, int64_t commit_ns);

static inline void deleg_state_lock(struct deleg_state *deleg)
{
	pthread_mutex_lock(&deleg->lock);
}

/* Returns the time to pass to the core's next step. Call it with the lock
 * held. */
struct deleg_core_now deleg_state_now(struct deleg_state *deleg);

/* Releases the lock. Before that, it does what the core has asked for in
 * core.effects, such as waking threads. deleg_state_wait() does so too. */
void deleg_state_unlock(struct deleg_state *deleg);

/* Waits once for DELEG_CORE_WAKE, and may return early. Returns false if
 * until_raw_ns had already come. */
bool deleg_state_wait(struct deleg_state *deleg, int64_t until_raw_ns);

/* Initializes a call whose request the delegation's core will fill in. The call
 * may overtake delegated changes that are not sent yet. */
void deleg_state_call_init(struct call *call);

#endif
