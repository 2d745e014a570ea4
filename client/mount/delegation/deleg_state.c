/* The states, and waiting for them. */
#include "client/mount/delegation/deleg_state.h"

#include <time.h>

#include "client/mount/condwait.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

void hold_init(struct hold *hold, struct cache *cache, struct files *files,
	       int64_t commit_ns)
{
	pthread_rwlockattr_t fair;
	pthread_condattr_t by_uptime;

	*hold = (struct hold){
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

bool hold_wait(struct hold *hold, int64_t deadline_raw_ns)
{
	return condwait_until(&hold->changed, &hold->lock, deadline_raw_ns);
}

bool hold_is_active(struct hold *hold)
{
	if (hold->state == HOLD_ACTIVE && !holdlease_is_valid(&hold->lease)) {
		log_warn("the cluster has not confirmed this mount's hold in "
			 "time: programs now wait for the cluster");
		hold_begin_end(hold);
	}
	return hold->state == HOLD_ACTIVE;
}

/* A tree that ends may be broken, so then every change counts. */
uint64_t hold_change_of(struct hold *hold, uint64_t ino)
{
	uint64_t change;

	if (hold_is_settled(hold, hold->change) || hold->state != HOLD_ACTIVE ||
	    heldtree_place(hold->tree, ino, &change) == HELDTREE_HERE)
		return hold->change;
	return change;
}

bool hold_is_settled(const struct hold *hold, uint64_t change)
{
	return hold->committed >= change || outbox_is_empty(&hold->outbox);
}

enum rfs_err hold_settle(struct hold *hold, uint64_t change,
			 int64_t deadline_raw_ns)
{
	if (change > hold->change)
		change = hold->change;
	if (hold_is_settled(hold, change))
		return RFS_ERR_OK;
	if (hold->wanted < change)
		hold->wanted = change;
	pthread_cond_broadcast(&hold->changed);
	while (!hold_is_settled(hold, change))
		if (!hold_wait(hold, deadline_raw_ns))
			return RFS_ERR_TIMEDOUT;
	return RFS_ERR_OK;
}

void hold_begin(struct hold *hold, uint64_t number, struct heldtree *tree,
		const struct holdlease *lease)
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

void hold_begin_end(struct hold *hold)
{
	if (hold->state != HOLD_ACTIVE)
		return;
	hold->state = HOLD_ENDING;
	/* A mount that stops has no kernel to tell. */
	if (!hold->stopping)
		lentdirs_take_back(&hold->lent);
	pthread_cond_broadcast(&hold->changed);
}

void hold_pause(struct hold *hold, int64_t pause_ns)
{
	hold->not_before_ns = clock_raw_ns() + pause_ns;
	hold_begin_end(hold);
}

/* Change numbers go on, so that nobody waits for one of an earlier hold. */
void hold_end(struct hold *hold)
{
	heldtree_free(hold->tree);
	hold->tree = NULL;
	outbox_fini(&hold->outbox);
	hold->committed = hold->change;
	hold->number = 0;
	hold->state = HOLD_NONE;
	pthread_cond_broadcast(&hold->changed);
}

void hold_lose(struct hold *hold, enum rfs_err err)
{
	if (hold->state == HOLD_NONE)
		return;
	if (!outbox_is_empty(&hold->outbox)) {
		failures_add(&hold->failures, RFS_ERR_HOLD_LOST);
		hold->lost_changes += outbox_count(&hold->outbox);
		log_error("the cluster does not take changes that programs "
			  "made here within the last seconds: they are lost: "
			  "%s (%llu changes); further changes fail with EIO "
			  "until an fsync has reported this: check the files, "
			  "then run sync(1) with the mount point as argument",
			  rfs_err_text(err),
			  (unsigned long long)outbox_count(&hold->outbox));
	}
	hold_begin_end(hold);
	hold_end(hold);
}

uint64_t hold_take_lost(struct hold *hold)
{
	const uint64_t lost = hold->lost_changes;

	if (lost > 0)
		log_notice("the loss of %llu changes is reported to a program; "
			   "the mount accepts changes again",
			   (unsigned long long)lost);
	hold->lost_changes = 0;
	return lost;
}
