/* The states, and waiting for them. */
#include "client/mount/delegation/deleg_state.h"

#include <time.h>

#include "client/mount/condwait.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

void deleg_state_init(struct deleg_state *hold, struct cache *cache,
		      struct files *files, int64_t commit_ns)
{
	pthread_rwlockattr_t fair;
	pthread_condattr_t by_uptime;

	*hold = (struct deleg_state){
		.fs = cache->fs,
		.cache = cache,
		.files = files,
		.commit_ns = commit_ns,
	};
	pthread_mutex_init(&hold->lock, NULL);
	pthread_condattr_init(&by_uptime);
	pthread_condattr_setclock(&by_uptime, CLOCK_MONOTONIC);
	pthread_cond_init(&hold->changed, &by_uptime);
	/* Else who takes would wait for ever beside busy programs. */
	pthread_rwlockattr_init(&fair);
	pthread_rwlockattr_setkind_np(
		&fair, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
	pthread_rwlock_init(&hold->outside, &fair);
}

bool deleg_state_wait(struct deleg_state *hold, int64_t deadline_raw_ns)
{
	return condwait_until(&hold->changed, &hold->lock, deadline_raw_ns);
}

bool deleg_state_is_active(struct deleg_state *hold)
{
	if (hold->state == HOLD_ACTIVE && !deleg_lease_is_valid(&hold->lease)) {
		log_warn("the cluster has not confirmed this mount's hold in "
			 "time: programs now wait for the cluster");
		deleg_state_begin_end(hold);
	}
	return hold->state == HOLD_ACTIVE;
}

/* A tree that ends may be broken, so then every change counts. */
uint64_t deleg_state_change_of(struct deleg_state *hold, uint64_t ino)
{
	uint64_t change;

	if (deleg_state_is_settled(hold, hold->change) ||
	    hold->state != HOLD_ACTIVE ||
	    deleg_tree_place(hold->tree, ino, &change) == DELEG_TREE_HERE)
		return hold->change;
	return change;
}

bool deleg_state_is_settled(const struct deleg_state *hold, uint64_t change)
{
	return hold->committed >= change || outbox_is_empty(&hold->outbox);
}

enum rfs_err hold_settle(struct deleg_state *hold, uint64_t change,
			 int64_t deadline_raw_ns)
{
	if (change > hold->change)
		change = hold->change;
	if (deleg_state_is_settled(hold, change))
		return RFS_ERR_OK;
	if (hold->wanted < change)
		hold->wanted = change;
	pthread_cond_broadcast(&hold->changed);
	while (!deleg_state_is_settled(hold, change))
		if (!deleg_state_wait(hold, deadline_raw_ns))
			return RFS_ERR_TIMEDOUT;
	return RFS_ERR_OK;
}

void deleg_state_begin(struct deleg_state *hold, uint64_t number,
		       struct deleg_tree *tree, const struct deleg_lease *lease)
{
	hold->state = HOLD_ACTIVE;
	hold->number = number;
	hold->lease = *lease;
	hold->asked.raw_ns = 0;
	hold->tree = tree;
	hold->done = 0;
	hold->next_ino = hold->end_ino = 0;
	hold->taken_raw_ns = hold->used_raw_ns = clock_raw_ns();
	pthread_cond_broadcast(&hold->changed);
}

void deleg_state_begin_end(struct deleg_state *hold)
{
	if (hold->state != HOLD_ACTIVE)
		return;
	hold->state = HOLD_ENDING;
	/* A mount that stops has no kernel to tell. */
	if (!hold->stopping)
		dir_attr_leases_take_back(&hold->lent);
	pthread_cond_broadcast(&hold->changed);
}

void deleg_state_pause(struct deleg_state *hold, int64_t pause_ns)
{
	hold->not_before_ns = clock_raw_ns() + pause_ns;
	deleg_state_begin_end(hold);
}

/* Change numbers go on, so that nobody waits for one of an earlier hold. */
void deleg_state_end(struct deleg_state *hold)
{
	deleg_tree_free(hold->tree);
	hold->tree = NULL;
	outbox_fini(&hold->outbox);
	hold->committed = hold->change;
	hold->number = 0;
	hold->state = HOLD_NONE;
	pthread_cond_broadcast(&hold->changed);
}

void deleg_state_lose(struct deleg_state *hold, enum rfs_err err)
{
	if (hold->state == HOLD_NONE)
		return;
	if (!outbox_is_empty(&hold->outbox)) {
		errseq_add(&hold->failures, RFS_ERR_HOLD_LOST);
		hold->lost_changes += outbox_count(&hold->outbox);
		log_error("the cluster does not take changes that programs "
			  "made here within the last seconds: they are lost: "
			  "%s (%llu changes); further changes fail with EIO "
			  "until an fsync has reported this: check the files, "
			  "then run sync(1) with the mount point as argument",
			  rfs_err_text(err),
			  (unsigned long long)outbox_count(&hold->outbox));
	}
	deleg_state_begin_end(hold);
	deleg_state_end(hold);
}

uint64_t deleg_state_take_lost(struct deleg_state *hold)
{
	const uint64_t lost = hold->lost_changes;

	if (lost > 0)
		log_notice("the loss of %llu changes is reported to a program; "
			   "the mount accepts changes again",
			   (unsigned long long)lost);
	hold->lost_changes = 0;
	return lost;
}
