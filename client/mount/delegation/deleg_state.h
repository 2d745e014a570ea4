/* The lock around the delegation's core (core/deleg_core.h), and its effects.
 * The other files of this folder drive the core through it.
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
	bool is_enabled;     /* else commits are synchronous */
	struct flush_item flush;
	struct worker_thread storer, collector; /* deleg_store.h */
	struct recall_listener *listener;

	pthread_mutex_t lock; /* the rest */
	pthread_cond_t changed;
	struct deleg_core core;
	struct saved_outbox saved;
	struct deleg_store *stores; /* in flight, oldest first */
	int64_t slept_ns;   /* clock_slept_ns() after the last suspend */
	uint64_t vm_marker; /* vmclock_marker(), likewise */
	uint64_t suspend_count;
	pid_t walker; /* the thread that last changed a tree as it descended */
	unsigned int told_obstacles; /* a bit each: deleg_acquire.h */
};

void deleg_state_init(struct deleg_state *deleg, struct cache *cache,
		      struct files *files, int64_t commit_ns);

static inline void deleg_state_lock(struct deleg_state *deleg)
{
	pthread_mutex_lock(&deleg->lock);
}

/* Under the lock: the time for the next step. */
struct deleg_core_now deleg_state_now(struct deleg_state *deleg);

/* The next two carry out the effects of the steps first. */
void deleg_state_unlock(struct deleg_state *deleg);

/* One wait for DELEG_CORE_WAKE, which may end early. False: the time had come.
 */
bool deleg_state_wait(struct deleg_state *deleg, int64_t until_raw_ns);

/* Make a call for a request that the core fills in. It passes no barrier. */
void deleg_state_call_init(struct call *call);

#endif
