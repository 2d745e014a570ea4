/* The clock readings that a holder gets, and the effects that it asks for. */
#include "client/mount/delegation/deleg_state.h"

#include <inttypes.h>

#include "client/mount/condwait.h"
#include "common/os/clock.h"
#include "common/os/log.h"

/* On a node, the commit takes processor time from the program. So a burst of
 * this size is sent only when it is due. */
#define BACKGROUND_BYTES ((size_t)8 * 1024 * 1024)

static void on_changed(void *lent, uint64_t ino)
{
	dir_attr_leases_changed(lent, ino);
}

void deleg_state_init(struct deleg_state *hold, struct cache *cache,
		      struct files *files, int64_t commit_ns)
{
	*hold = (struct deleg_state){
		.fs = cache->fs,
		.cache = cache,
		.files = files,
		.is_enabled = commit_ns != 0,
		.flush.kind = FLUSH_HELD,
		.slept_ns = clock_slept_ns(),
	};
	pthread_mutex_init(&hold->lock, NULL);
	pthread_cond_init(&hold->changed, NULL);
	holder_init(&hold->holder, commit_ns);
	hold->holder.is_remote = session_is_remote(hold->fs);
	hold->holder.background_bytes =
		hold->holder.is_remote ? 0 : BACKGROUND_BYTES;
	hold->holder.changed = on_changed;
	hold->holder.changed_ctx = &hold->lent;
}

struct holder_now deleg_state_now(struct deleg_state *hold)
{
	const int64_t raw_ns = clock_raw_ns();

	if (clock_slept_since(hold->slept_ns)) {
		hold->slept_ns = clock_slept_ns();
		hold->suspend_count++;
	}
	return (struct holder_now){raw_ns, hold->suspend_count};
}

static void log_effects(const struct holder *holder, unsigned int effects)
{
	if (effects & HOLDER_LEASE_OVER)
		log_warn("the cluster has not confirmed this mount's hold in "
			 "time: programs now wait for the cluster");
	if (effects & HOLDER_LOST)
		log_error("the cluster does not take changes that programs "
			  "made here within the last seconds: they are lost: "
			  "%s (%" PRIu64 " changes); the next fsync of each "
			  "file and directory that they changed fails with "
			  "EIO: check the files, then run sync(1) with the "
			  "mount point as argument",
			  rfs_err_text(holder->loss_err), holder->lost_changes);
}

static void carry_out(struct deleg_state *hold)
{
	const unsigned int effects = holder_take_effects(&hold->holder);

	if (effects == 0)
		return;
	log_effects(&hold->holder, effects);
	if (effects & HOLDER_REVOKE)
		dir_attr_leases_take_back(&hold->lent);
	if (effects & HOLDER_FLUSH)
		flush_queue_add(&hold->files->flushes, &hold->flush, 0);
	if (effects & HOLDER_LISTEN)
		recall_listener_wake(&hold->listener);
	if (effects & HOLDER_WAKE)
		pthread_cond_broadcast(&hold->changed);
}

void deleg_state_unlock(struct deleg_state *hold)
{
	carry_out(hold);
	pthread_mutex_unlock(&hold->lock);
}

bool deleg_state_wait(struct deleg_state *hold, int64_t until_raw_ns)
{
	carry_out(hold);
	return condwait_until(&hold->changed, &hold->lock, until_raw_ns);
}

void deleg_state_call_init(struct call *call)
{
	call_init(call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	call->mutation = true;
	call->first = true;
}
