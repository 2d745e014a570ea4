/* The clock readings that the core gets, and the effects that it asks for. */
#include "client/mount/delegation/deleg_state.h"

#include <stdio.h>

#include "client/mount/base/condwait.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/vmclock.h"

static void on_changed(void *ctx, uint64_t ino)
{
	struct deleg_state *deleg = ctx;

	if (deleg->atime != NULL)
		atime_cancel(deleg->atime, ino);
}

static bool has_cached(void *files, int64_t raw_ns)
{
	return files_have_older(files, raw_ns);
}

static int64_t bypassed_raw_ns(void *files, uint64_t ino)
{
	return files_bypassed_raw_ns(files, ino);
}

void deleg_state_init(struct deleg_state *deleg, struct cache *cache,
		      struct files *files, int64_t commit_ns)
{
	*deleg = (struct deleg_state){
		.fs = cache->fs,
		.cache = cache,
		.files = files,
		.is_enabled = commit_ns != 0,
		.flush.kind = FLUSH_HELD,
		.slept_ns = clock_slept_ns(),
		.vm_marker = vmclock_marker(),
	};
	pthread_mutex_init(&deleg->lock, NULL);
	pthread_cond_init(&deleg->changed, NULL);
	deleg_core_init(&deleg->core, commit_ns);
	deleg->core.is_remote = session_is_remote(deleg->fs);
	deleg->core.has_cached = has_cached;
	deleg->core.has_cached_ctx = files;
	deleg->core.bypassed_raw_ns = bypassed_raw_ns;
	deleg->core.bypassed_ctx = files;
	deleg->core.changed = on_changed;
	deleg->core.changed_ctx = deleg;
}

struct deleg_core_now deleg_state_now(struct deleg_state *deleg)
{
	const int64_t raw_ns = clock_raw_ns();

	if (clock_slept_since(deleg->slept_ns) ||
	    vmclock_moved_since(deleg->vm_marker)) {
		deleg->vm_marker = vmclock_marker();
		deleg->slept_ns = clock_slept_ns();
		deleg->suspend_count++;
	}
	return (struct deleg_core_now){raw_ns, deleg->suspend_count};
}

/* Under the lock, so no program that waits for the lost changes goes on first.
 */
static void stop_mount(struct deleg_state *deleg)
{
	const enum rfs_err err = deleg->core.loss_err;
	char reason[CALL_REASON_MAX];

	snprintf(reason, sizeof(reason),
		 "its unsent changes are lost to the cluster: %s",
		 lockcall_is_outage(err) ? "it has ended while no node answered"
		 : err == RFS_ERR_HOLD_LOST
			 ? "another client has changed their directories "
			   "while they could not be sent, or 7 days have passed"
		 : err == RFS_ERR_NOT_OWNER
			 ? "`raftfs sessions end` has ended it, or another "
			   "mount has taken over its directory"
			 : rfs_err_text(err));
	owner_stop(&deleg->fs->shared->owner, reason);
}

static void carry_out(struct deleg_state *deleg)
{
	const unsigned int effects = deleg_core_take_effects(&deleg->core);

	if (effects == 0)
		return;
	if (effects & DELEG_CORE_LEASE_OVER)
		log_warn("the cluster has not confirmed this mount's hold in "
			 "time: programs now wait for the cluster");
	if (effects & DELEG_CORE_NO_ROOM)
		log_warn("the nodes' disks are full, so written files wait in "
			 "this mount. Remove older files, here or on another "
			 "host, or free space on the nodes");
	if (effects & DELEG_CORE_LOST)
		stop_mount(deleg);
	if ((effects & DELEG_CORE_SAVE) && deleg->core.save != NULL)
		saved_outbox_update(&deleg->saved, &deleg->core);
	if (effects & DELEG_CORE_FLUSH)
		flush_queue_add(&deleg->files->flushes, &deleg->flush, 0);
	if (effects & DELEG_CORE_DEPOSIT)
		(void)worker_thread_wake(&deleg->depositor);
	if (effects & DELEG_CORE_LISTEN)
		recall_listener_wake(deleg->listener, RECALL_HOLDS);
	if (effects & DELEG_CORE_WAKE)
		pthread_cond_broadcast(&deleg->changed);
}

void deleg_state_unlock(struct deleg_state *deleg)
{
	carry_out(deleg);
	pthread_mutex_unlock(&deleg->lock);
}

bool deleg_state_wait(struct deleg_state *deleg, int64_t until_raw_ns)
{
	carry_out(deleg);
	return condwait_until(&deleg->changed, &deleg->lock, until_raw_ns);
}

void deleg_state_call_init(struct call *call)
{
	call_init(call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	call->mutation = true;
	call->first = true;
}
